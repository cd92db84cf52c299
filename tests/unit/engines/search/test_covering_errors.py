"""The covering search rules out deadlock and runtime errors only where the model has none.

Each trap has one, which a state with more messages would hide.
"""

from __future__ import annotations

import pytest
from attrs import evolve

from modelcheck.core.analysis.covering.updates import Updates
from modelcheck.core.analysis.covering.variant import choose
from modelcheck.core.model.model import Check
from modelcheck.core.model.terms import Function
from modelcheck.core.model.visit import walk
from modelcheck.core.results.outcome import Verdict, violated_in
from tests.covering_alone import (
    covered_names,
    covering_search,
    decided_by,
    differences,
    whole_search,
)
from tests.loading import load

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
"""Every run gets to `p.x == 1`, and has then taken the message 1."""
NEXT = "action next\n  when p.x == 1\n"
DONE = "\n  p.x := 2\nstops when p.x == 2\n"
BAD = "p.log[1]"
BOXES = "action open(k in 1..2, m in net.box[k] where m == 0)\n  net.box[k] -= m\n"


def guarded(condition: str) -> str:
    return f"action a\n  when {condition}\n  p.n := 0\n"


ERRORS = {
    # code that reads a covered set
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
    # removals
    "removal": f"action a\n  when p.x == 1\n  net.s -= {BAD}\n",
    "if of a removal": f"action a\n  if {BAD} > 0\n    net.s -= 1\n",
    "removal in an if": f"action a\n  if p.x == 1\n    p.n := 0\n    net.s -= {BAD}\n",
    "removal in an else": f"action a\n  if p.x == 0\n    p.n := 0\n  else\n    net.s -= {BAD}\n",
    "removal in a for": f"action a\n  for k in 0..1\n    p.n := 0\n    net.s -= {BAD}\n",
    "removal in an effect": f"effect e()\n  p.n := 0\n  net.s -= {BAD}\naction a\n  e()\n",
    "missing set": "action a\n  net.box[p.x] -= 1\n",
    "loss": f"fault drop(m in net.s)\n  when {BAD} > 0\n  net.s -= m\n",
    # assignments
    "two writes": "action a\n  if p.x == 1\n    net.s := {}\n  if p.n == 1\n    net.s -= 2\n",
    "two assignments": "action a\n  net.s := net.s union {2}\n  if p.x == 1\n    net.s := {1, 2}\n",
    "assignments in two calls": "effect e(k: 0..2)\n  net.s := net.s union {k}\n"
    "action a\n  when p.x == 1\n  e(1)\n  e(2)\naction b\n  net.s += 2\n",
    "assignment in a loop": "action a\n  for k in 1..2\n    net.s := net.s union {1, 2} minus {k} "
    "union net.s union {2}\n",
    # properties
    "goal": f"reachable G\n  p.x == 0 or {BAD} > 0\n",
    "goal with messages": f"reachable G\n  1 in net.s or {BAD} > 0\n",
    "invariant that needs a message": f"invariant I\n  1 in net.s or {BAD} > 0\n",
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
    # changes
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
    # messages
    "assignment to messages": NEXT + "  net.s := {}\n",
    "removal of what is gone": NEXT + "  net.s += 2\naction b\n  when p.x == 1\n  net.s -= 1\n",
    "echo": NEXT + "  net.s += 2\naction b(m in net.s where m == 2)\n  net.s -= m\n  net.s += 2\n",
    # reasons to rest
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


@pytest.mark.slow
@pytest.mark.ci_cases(6)
@pytest.mark.parametrize("trap", TRAPS)
def test_a_trap_is_not_ruled_out(trap: str) -> None:
    check = check_of(TRAPS[trap])
    plain = whole_search(check)
    is_deadlock = trap in DEADLOCKS and BAD not in TRAPS[trap]
    found = violated_in(plain)
    assert "deadlock" in found if is_deadlock else found & {"undefined", "range", "two-writes"}
    assert differences(covering_search(check), plain) == []


@pytest.mark.slow
@pytest.mark.ci_cases(4)
@pytest.mark.parametrize("reason", CORRECT)
def test_each_reason_to_move_or_rest_rules_out_deadlock(reason: str) -> None:
    check = check_of(CORRECT[reason])
    plain, search = whole_search(check), covering_search(check)
    assert plain.verdict == "holds" and differences(search, plain) == []
    assert "net.s" in covered_names(search) and len(decided_by(search)) == len(plain.results)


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
    assert covering_search(load(text)["c"]).found.keys() == {"range"}
    smaller = covering_search(load(text.replace("1500", "500").replace("3000", "500"))["c"])
    assert decided_by(smaller)["range"].verdict is Verdict.HOLDS


def test_a_changed_condition_for_deadlock_is_the_one_that_counts() -> None:
    check = check_of(CORRECT["it stops"]).with_model(lambda model: evolve(model, stops=None))
    assert "deadlock" in covering_search(check).found


def test_a_chain_of_functions_and_effects_is_copied_only_once(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    calls = []
    of_call = Updates._of_call
    monkeypatch.setattr(Updates, "_of_call", lambda *given: calls.append(1) or of_call(*given))
    links = 14  # the work must not double with each
    text = f"let f0 = 2 in net.s and {BAD} > 0\neffect e0()\n  net.s += 2\n"
    for n in range(1, links):
        text += f"let f{n} = f{n - 1} and f{n - 1}\neffect e{n}()\n  e{n - 1}()\n  e{n - 1}()\n"
    model = check_of(f"{text}action b\n  e{links - 1}()\n{guarded(f'f{links - 1}')}").model
    variant = choose(model).variant
    assert variant is not None
    functions = sum(isinstance(node, Function) for node in walk(variant.model.actions))
    assert links <= functions < 20 * links and len(calls) < 20 * links
