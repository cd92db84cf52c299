"""Kept messages rule out deadlock and runtime errors only where the model has none.

Each trap has one, which the variant loses or which a weaker argument would overlook. There is a
trap for every condition in `core/analysis/kept_messages/__init__.py`.
"""

from __future__ import annotations

import pytest
from attrs import evolve

from modelcheck.checking.kept_messages import may_exclude_errors, whole_verdict
from modelcheck.core.analysis.kept_messages.deadlock import never_stuck
from modelcheck.core.analysis.kept_messages.variant import kept_sets
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.statements import Bind
from modelcheck.core.model.terms import Function
from modelcheck.core.model.visit import walk
from modelcheck.core.results.outcome import Outcome, Verdict, violated_in
from modelcheck.support.limits import Limits
from tests.keeping import excludes_errors, with_kept_messages
from tests.loading import load
from tests.searching import plain_search

HEAD = """protocol P
sort Node
type Slot = 1..2
state
  p
    x: 0..2 = 0
    volatile n: 0..2 = 1
    log: seq of 0..2 up to 1 = []
    volatile own: set of 0..2 = {}
    coins: bag of 0..2 up to 1 = []
    ghost beats: bool = false
  each Node
    inbox: set of 0..2 = {}
  each Slot
    used: bool = false
  channel net
    s: set of 0..2 = {1}
    box: map 1..2 to set of 0..2 = {}
let positive(k: 1..3) = k > 0
let ignore(unused: bool) = true
invariant Trivial
  p.x <= 2
"""
TAKE = """action first
  when p.x == 0
  net.s += 1
action take(m in net.s where m == 1)
  net.s -= m
  p.x := 1
"""
"""Every run gets to `p.x == 1`. The variant then still has the message 1, and the model has not."""
NEXT = "action next\n  when p.x == 1\n"
DONE = "\n  p.x := 2\nstops when p.x == 2\n"
BAD = "p.log[1]"
BOXES = "action open(k in 1..2, m in net.box[k] where m == 0)\n  net.box[k] -= m\n"


def guarded(condition: str) -> str:
    return f"action a\n  when {condition}\n  p.n := 0\n"


ERRORS = {
    # 4: code that reads a kept set
    "or": guarded(f"1 in net.s or {BAD} > 0"),
    "implies": guarded(f"empty(net.s) implies {BAD} > 0"),
    "and": guarded(f"not (empty(net.s) and {BAD} > 0)"),
    "second operand": guarded(f"true and (1 in net.s or {BAD} > 0)"),
    "exists": "action send\n  net.s += 2\n" + guarded("exists q in net.s: [1][q] == 1"),
    "argument": guarded("positive(size(net.s))"),
    "argument of a function that fails": f"let f(has: bool) = has or {BAD} > 0\n"
    + guarded("f(1 in net.s)"),
    "result": "let amount: 1..3 = size(net.s)\n" + guarded("amount > 0"),
    "body of a function": f"let f = 1 in net.s or {BAD} > 0\n" + guarded("f"),
    "where": f"action a(k in 0..1 where 1 in net.s or {BAD} > 0)\n  p.n := 0\n",
    "let in an expression": f"let f =\n  let has = 1 in net.s\n  has or {BAD} > 0\n" + guarded("f"),
    "after a let": f"let f =\n  let k = p.x\n  k in net.s or k == 0 or {BAD} > 0\n" + guarded("f"),
    "let in an action": f"action a\n  let has = 1 in net.s\n  when has or {BAD} > 0\n  p.n := 0\n",
    "key": "reachable G\n  empty(net.box[size(net.s)])\n",
    "member": "reachable G\n  not (size(net.s)).used\n",
    "map": f"let boxes = if 1 in net.s or {BAD} > 0 then net.box else net.box\n"
    "reachable G\n  empty(boxes[1])\n",
    "condition of an if": f"action a\n  if ignore(1 in net.s or {BAD} > 0)\n    p.n := 0\n",
    "domain of a for": f"action a\n  for k in 0..0 where ignore(1 in net.s or {BAD} > 0)\n"
    "    p.n := 0\n",
    "value that is sent": f"action a\n  net.s += {{k | k in 1..1 where 1 in net.s or {BAD} > 0}}\n",
    "argument of an effect": "effect e(has: bool)\n"
    f"  net.s += {{k | k in 1..1 where has or {BAD} > 0}}\naction a\n  e(1 in net.s)\n",
    # 5: what the variant deletes
    "removal": f"action a\n  when p.x == 1\n  net.s -= {BAD}\n",
    "if of a removal": f"action a\n  if {BAD} > 0\n    net.s -= 1\n",
    "removal in an if": f"action a\n  if p.x == 1\n    p.n := 0\n    net.s -= {BAD}\n",
    "removal in an else": f"action a\n  if p.x == 0\n    p.n := 0\n  else\n    net.s -= {BAD}\n",
    "removal in a for": f"action a\n  for k in 0..1\n    p.n := 0\n    net.s -= {BAD}\n",
    "removal in an effect": f"effect e()\n  p.n := 0\n  net.s -= {BAD}\naction a\n  e()\n",
    "missing set": "action a\n  net.box[p.x] -= 1\n",
    "loss": f"fault drop(m in net.s)\n  when {BAD} > 0\n  net.s -= m\n",
    # 6: assignments
    "two writes": "action a\n  if p.x == 1\n    net.s := {}\n  if p.n == 1\n    net.s -= 2\n",
    "two assignments": "action a\n  net.s := net.s union {2}\n  if p.x == 1\n    net.s := {1, 2}\n",
    "assignment in a loop": "action a\n  for k in 1..2\n    net.s := net.s union {1, 2} minus {k} "
    "union net.s union {2}\n",
    # 7: properties
    "goal": f"reachable G\n  p.x == 0 or {BAD} > 0\n",
    "goal with messages": f"reachable G\n  1 in net.s or {BAD} > 0\n",
    "invariant that does not carry over": f"invariant I\n  1 in net.s or {BAD} > 0\n",
    "history": "object Cell\n  state\n    value: 0..2 = 0\n  operation read(): 0..2\n"
    "    returns value\nlinearizable cell: Cell\naction a(o in Node)\n  call cell.read() by o\n",
}

DEADLOCKS = {
    "consumed": NEXT + "  when 1 in net.s" + DONE,
    "consumed parameter": "action b(m in net.s)\n  when p.x == 1" + DONE,
    "consumed, in a function": "let has = 1 in net.s\n" + NEXT + "  when has" + DONE,
    "lost": "  net.s += 2\nfault drop(m in net.s) at most 1\n  net.s -= m\n"
    "action b(m in net.s where m == 2)\n  net.s -= m" + DONE,
    "fault": "fault f\n  p.n := 1 - p.n\n",
    "updates that read messages": NEXT + "  net.s += {k | k in net.s}\n"
    "action b\n  when 1 in net.s and p.x == 1" + DONE,
    "let that reads messages": "  net.s += 0\n" + NEXT + "  net.s += 2\n"
    "action b\n  let has = 0 in net.s\n  when p.x == 1\n  if not has\n    net.s -= 2\n",
    # resent messages
    "resent, never taken": NEXT + "  net.s += 2\naction b\n  when 1 in net.s and p.x == 1" + DONE,
    "resent by a fault": "fault f\n  net.s += 1\naction b\n  when 1 in net.s and p.x == 1" + DONE,
    "resent only with a message": NEXT + "  when 1 in net.s\n  net.s += 1\n"
    "action b\n  when 1 in net.s and p.x == 1" + DONE,
    "resent in the other branch": NEXT + "  if p.n == 0\n    net.s += 1\n"
    "action b\n  when 1 in net.s and p.x == 1" + DONE,
    "other inbox": NEXT + "  for o in Node\n    o.inbox += 2\n"
    "action b(o in Node, m in o.inbox where m == 1)\n  o.inbox -= m\n",
    "other key": "  net.box[2] += 1\naction b\n  net.box[1] += 1\n"
    "action c(m in net.box[2])\n  net.box[2] -= m\n",
    "other set": BOXES
    + "action b\n  net.box[1] += 1\naction c\n  when 1 in net.s and p.x == 1"
    + DONE,
    # 8: changes
    "ghost": NEXT + "  p.beats := not p.beats\n",
    "ghost local": "process q\n  let flag = false\n  loop\n    action turn\n"
    "      p.beats := flag\n      let flag = not flag\n"
    "invariant Either\n  p.beats or not p.beats\n",
    "same value": NEXT + "  p.n := 1\n",
    "same element": NEXT + "  p.own += 1\n",
    "absent element": NEXT + "  p.own -= 1\n",
    "absent from a bag": NEXT + "  p.coins -= 1\n",
    "zero": NEXT + "  p.n += p.x - 1\n",
    "cancelled": NEXT + "  p.n += 1\n  p.n -= 1\n",
    "cancelled by a negative number": NEXT + "  p.n += 1\n  p.n += p.x - 2\n",
    "put back": NEXT + "  p.own -= 1\n  p.own += 1\n",
    "restored": "  p.n := 2\n" + NEXT + "  lose p\n  p.n += 1\n",
    # 9 and 10: messages
    "assignment to messages": NEXT + "  net.s := {}\n",
    "removal of what is gone": NEXT + "  net.s += 2\naction b\n  when p.x == 1\n  net.s -= 1\n",
    "echo": NEXT + "  net.s += 2\naction b(m in net.s where m == 2)\n  net.s -= m\n  net.s += 2\n",
    # 11: reasons to rest
    "stops with a message": "stops when 1 in net.s\n",
    "stops with one message": "stops when size(net.s) == 1\n",
    "stops without a message": NEXT + "  net.s += 2\nstops when empty(net.s)\n",
    "stops with a consumed message": NEXT + "  net.s += 2\nstops when size(net.s) != 1\n",
    "limit": NEXT + "  limit 2 in net.s\n  p.x := 1\naction b\n  net.s += 2\n",
    "limit after a message": NEXT + "  when 1 in net.s\n  limit p.n == 0\n  p.x := 2\n",
    "limit of a fault": "fault f\n  limit p.n == 0\n  p.x := 2\n",
    "stops when": f"stops when p.x == 0 or {BAD} > 0\n",
    "stops when, with messages": f"stops when 1 in net.s or {BAD} > 0\n",
    "stops when, skipped": f"stops when ignore(1 in net.s or {BAD} > 0)\n",
}

TRAPS = {name: f"{text}stops when true\n" for name, text in ERRORS.items()} | DEADLOCKS

CORRECT = {
    "it stops": "stops when p.x == 1\n",
    "it stops without a message": "stops when p.x == 1 and 2 not in net.s\n",
    "it stops with a resent message": NEXT + "  net.s += 2\nstops when 2 in net.s\n",
    "its `stops when` may fail": "stops when p.x == 1 or p.log[1] > 0\n",
    "a limit": NEXT + "  limit p.n == 0\n  p.x := 2\n",
    "a variable changes": NEXT + "  p.n := 1 - p.n\n",
    "a number counts": "action up\n  when p.n < 2\n  p.n += 1\naction down\n  when p.n == 2\n"
    "  p.n -= 2\n",
    "a set changes": "action put\n  p.own += 1\naction get\n  p.own -= 1\n",
    "a resent message enables a step": NEXT + "  net.s += 2\naction b\n  when 2 in net.s" + DONE,
    "a resent message is removed": NEXT + "  for o in Node\n    o.inbox += 2\n"
    "action b(o in Node, m in o.inbox)\n  o.inbox -= m\n",
    "a guard protects an index": guarded("2 in net.s and p.log[1] > 0") + "stops when true\n",
    "a crash empties a set": "fault crash\n  net.s := {}\nstops when true\n",
}


def check_of(text: str) -> Check:
    return load(f"{HEAD}{TAKE}{text}check c\n  Node = 2\n  expect holds\n")["c"]


ENGINES = ["reference", pytest.param("native", marks=pytest.mark.nightly)]


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("trap", TRAPS)
def test_a_trap_is_not_ruled_out(trap: str, engine: str) -> None:
    check = check_of(TRAPS[trap])
    found = violated_in(plain_search(check, engine="reference"))
    is_deadlock = trap in DEADLOCKS and BAD not in TRAPS[trap]
    assert "deadlock" in found if is_deadlock else found & {"undefined", "range", "two-writes"}
    assert not excludes_errors(check, engine)


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("reason", CORRECT)
def test_each_case_of_the_argument_rules_out_deadlock(reason: str, engine: str) -> None:
    check = check_of(CORRECT[reason])
    assert plain_search(check, engine="reference").verdict == "holds"
    assert excludes_errors(check, engine)


def test_the_conditions_are_tested_again_when_an_inferred_bound_grows() -> None:
    # With the first bounds, the number always fits the message that is removed.
    text = """protocol P
type Message(number: -2000..2000)
state
  p
    total: int = 0
  channel net
    s: set of Message = {}
action grow
  when p.total < 3000
  p.total += 1500
action clear
  net.s -= Message(p.total)
stops when true
check c
  expect holds
"""
    check = load(text)["c"]
    assert may_exclude_errors(check.model)
    assert violated_in(plain_search(check, engine="reference")) == {"range"}
    assert not excludes_errors(check)
    assert excludes_errors(load(text.replace("1500", "500").replace("3000", "500"))["c"])


def test_a_name_of_a_pattern_is_treated_like_a_let() -> None:
    # In a file, a pattern on messages comes with a test that breaks condition 1 anyway.
    def with_pattern(model: Model) -> Model:
        *others, action = model.actions
        let, *body = action.body
        assert isinstance(let, Bind)
        binder = evolve(action.binders[0], lets=((let.name, let.value),))
        return evolve(model, actions=(*others, evolve(action, binders=(binder,), body=(*body,))))

    text = DEADLOCKS["let that reads messages"].replace("action b", "action b(k in 0..0)")
    check = check_of(text).with_model(with_pattern)
    assert "deadlock" in violated_in(plain_search(check, engine="reference"))
    assert not excludes_errors(check)


def test_a_changed_condition_for_deadlock_is_the_one_that_counts() -> None:
    def without_stops(model: Model) -> Model:
        return evolve(model, stops=None)

    assert not excludes_errors(check_of(CORRECT["it stops"]).with_model(without_stops))


def test_a_chain_of_functions_and_effects_is_copied_only_once() -> None:
    links = 14
    text = "let f0 = 2 in net.s\neffect e0()\n  net.s += 2\n"
    for n in range(1, links):
        text += f"let f{n} = f{n - 1} and f{n - 1}\neffect e{n}()\n  e{n - 1}()\n  e{n - 1}()\n"
    model = check_of(f"{text}action b\n  e{links - 1}()\n{guarded(f'f{links - 1}')}").model
    invariant = never_stuck(model, kept_sets(model))
    assert links < sum(isinstance(node, Function) for node in walk(invariant)) < 20 * links


def test_errors_are_not_ruled_out_beside_a_property_that_the_last_step_violates() -> None:
    # The search of the variant is complete, so that its other verdicts are `holds`.
    check = check_of("step Moves\n  p.x == 0\nstops when true\n")
    kept = with_kept_messages(check)
    assert kept is not None and kept.holding == ("Trivial",) and not kept.excludes_errors


def verdict_after(check: Check, first: Outcome) -> Outcome | None:
    kept = with_kept_messages(check)
    assert kept is not None
    return whole_verdict(first, kept)


def stopped(check: Check, states: int) -> Outcome:
    return plain_search(check, Limits(states=states), "reference")


def test_a_goal_needs_a_witness_in_the_real_search() -> None:
    check = check_of(CORRECT["a variable changes"] + "reachable G\n  p.x == 1\n")
    assert verdict_after(check, stopped(check, 1)) is None
    whole = verdict_after(check, stopped(check, 2))
    assert whole is not None and whole.verdict == "holds" and whole["G"].steps == 1


@pytest.mark.parametrize(
    "text",
    [
        pytest.param(DEADLOCKS["consumed"], id="deadlock"),
        pytest.param(CORRECT["it stops"] + "always possible Ends\n  p.x == 2\n", id="possible"),
    ],
)
def test_there_is_no_verdict_while_something_is_open(text: str) -> None:
    check = check_of(text)
    assert verdict_after(check, stopped(check, 1)) is None


def test_a_violation_of_the_real_search_is_never_overruled() -> None:
    check = check_of(CORRECT["it stops"])
    first = stopped(check, 1)
    assert verdict_after(check, first) is not None
    results = (evolve(first.results[0], verdict=Verdict.FAILS), *first.results[1:])
    assert verdict_after(check, evolve(first, results=results)) is None


def test_a_model_without_a_step_does_not_pass() -> None:
    text = HEAD + "action a(m in net.s where m == 2)\n  net.s -= m\nstops when true\n"
    check = load(text + "check c\n  Node = 2\n  expect holds\n")["c"]
    assert excludes_errors(check) and verdict_after(check, stopped(check, 1)) is None
