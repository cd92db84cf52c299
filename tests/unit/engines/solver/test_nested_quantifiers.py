"""Lines with several nested `forall`, whose bodies could be undefined."""

from __future__ import annotations

import pytest

from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.solver.formulas.algebra import NUMBER, applied, either, equal, excludes
from modelcheck.engines.solver.induction import Induction, Situation
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import Query
from modelcheck.language.resolve.proof import open_proof

from .tokens import opened

FILE = """\
protocol Nested
param N: int
sort Node
type Slot = 1..N
state
  each Node
    logs: map Slot to seq of int = [1]
action clear(n in Node, s in Slot)
  n.logs[s] := []
let starts_with_one(n: Node): bool = forall s in Slot: first(n.logs[s]) == 1
let fits(x: int): bool = forall s in Slot: s <= N or x > 0
let is_slot(x: Slot): bool = forall s in Slot: s <= N or x > 0
lemma Line
  {line}
invariant Goal
  {goal}
proof Any
  for any Node, N
  Line by induction
  Goal by induction
"""


def consequence(line: str, goal: str) -> Query:
    """The query that derives `goal` from the assumption that `line` is defined and true."""
    text = FILE.format(line=line, goal=goal)
    proof = open_proof(opened(text).resolved, "Any")
    first, second = proof.steps
    known = Induction(proof, first).invariants
    induction = Induction(proof, second, known)
    (query,) = induction.consequence_queries(induction.invariants)
    return query


NOT_EMPTY = "forall n in Node, s in Slot: not empty(n.logs[s])"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "follows"),
    [
        ("forall n in Node, s in Slot: first(n.logs[s]) == 1", True),
        ("forall n in Node: forall s in Slot where first(n.logs[s]) > 1: false", True),
        # One case decides each of these inner quantifiers, so other cases may be undefined.
        ("forall s in Slot: exists n in Node: first(n.logs[s]) == 1", False),
        ("forall s in Slot: not (forall n in Node: first(n.logs[s]) != 1)", False),
        ("forall s in Slot: (forall n in Node: first(n.logs[s]) != 1) implies s > N", False),
        ("forall n in Node, s in Slot where s > 1: first(n.logs[s]) == 1", False),
    ],
)
def test_an_assumed_line_is_defined_only_where_it_must_be(line: str, follows: bool) -> None:
    status = ask(consequence(line, NOT_EMPTY), ProofOptions()).status
    assert status == ("unsat" if follows else "sat")


def test_one_item_of_a_set_literal_may_decide_an_assumed_line_while_another_is_undefined() -> None:
    line = "forall n in Node, s in Slot: exists i in {s, 1}: first(n.logs[i]) == 1"
    assert ask(consequence(line, NOT_EMPTY), ProofOptions()).status == "sat"


@pytest.mark.parametrize(
    ("goal", "follows"),
    [
        # Each is true wherever it is defined. The body, a filter or a domain may be undefined.
        ("forall n in Node, s in Slot: first(n.logs[s]) == first(n.logs[s])", False),
        ("forall n in Node, s in Slot where first(n.logs[s]) > 0: true", False),
        ("forall n in Node, s in Slot where first(n.logs[s]) > 0 and false: true", False),
        ("forall n in Node, s in Slot, i in 1..first(n.logs[s]): i > 0", False),
        (
            "forall n in Node, s in Slot where n.logs[s] != [], i in 1..first(n.logs[s]): i > 0",
            True,
        ),
        ("forall n in Node, s in Slot, i in 1..len(n.logs[s]): n.logs[s][i] in n.logs[s]", True),
    ],
)
def test_a_goal_must_be_defined_in_every_case(goal: str, follows: bool) -> None:
    status = ask(consequence("N > 0", goal), ProofOptions()).status
    assert status == ("unsat" if follows else "sat")


ONES = "(forall s in Slot: first(n.logs[s]) == 1)"
SAME = "(forall s in Slot: first(n.logs[s]) == first(n.logs[s]))"
TRUE = "(forall s in Slot: s <= N)"
SOME_LOG = "forall s in Slot: exists n in Node: not empty(n.logs[s])"
FIRST_LOGS = "forall n in Node: not empty(n.logs[1])"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "goal", "follows"),
    [
        (f"N > 0 and {ONES}", NOT_EMPTY, True),
        (f"N > 1 implies {ONES}", NOT_EMPTY, False),
        (f"N > 1 implies {ONES}", f"N > 1 implies {NOT_EMPTY}", True),
        (f"first(n.logs[1]) > 0 implies {TRUE}", FIRST_LOGS, True),
        # A true operand of `or`, or a false one of a premise, hides what comes after it.
        (f"N > 1 or {ONES}", NOT_EMPTY, False),
        (f"(N > 1 and {ONES}) implies {TRUE}", NOT_EMPTY, False),
        ("starts_with_one(n)", NOT_EMPTY, True),
        ("not starts_with_one(n)", NOT_EMPTY, False),
        ("fits(first(n.logs[1]))", FIRST_LOGS, True),
        ("is_slot(len(n.logs[1]))", FIRST_LOGS, True),
        ("exists s in Slot: first(n.logs[s]) == 1", NOT_EMPTY, False),
        ("exists s in Slot where first(n.logs[s]) == 1: true", NOT_EMPTY, False),
        ("exists i in 1..first(n.logs[1]): true", FIRST_LOGS, True),
        ("forall s in Slot: exists m in Node: first(m.logs[s]) == 1", SOME_LOG, True),
        ("forall s in Slot: exists m in Node where first(m.logs[s]) == 1: true", SOME_LOG, True),
        # The numbers of a fixed range have an order, so the first case is always evaluated.
        ("exists i in 1..2: i == 2 or first(n.logs[1]) == 1", FIRST_LOGS, True),
        ("exists i in 1..2: i == 1 or first(n.logs[1]) == 1", FIRST_LOGS, False),
    ],
)
def test_a_hypothesis_is_defined_below_an_operator_only_where_it_must_be(
    body: str, goal: str, follows: bool
) -> None:
    status = ask(consequence(f"forall n in Node: {body}", goal), ProofOptions()).status
    assert status == ("unsat" if follows else "sat")


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        f"N > 0 and {SAME}",
        f"{TRUE} and first(n.logs[1]) == first(n.logs[1])",
        f"N > 1 implies {SAME}",
        f"first(n.logs[1]) > 0 implies {TRUE}",
        f"{SAME} implies {TRUE}",
        "starts_with_one(n) implies starts_with_one(n)",
        "fits(first(n.logs[1]))",
        "is_slot(min(len(n.logs[1]), N))",
        "exists m in Node: first(m.logs[1]) == first(m.logs[1])",
        "exists m in Node where first(m.logs[1]) == first(m.logs[1]): true",
        "exists m in Node, i in 0..max(0, first(m.logs[1])): true",
        "exists s in Slot: s == N or first(n.logs[s]) == 1",
        "exists i in 1..2: i == 2 or first(n.logs[1]) == 1",
    ],
)
def test_a_goal_must_be_defined_below_every_operator(body: str) -> None:
    """Each goal is true wherever it is defined, which it is if no log is empty."""
    goal = f"forall n in Node: {body}"
    assert ask(consequence("N > 0", goal), ProofOptions()).status == "sat"
    assert ask(consequence(NOT_EMPTY, goal), ProofOptions()).status == "unsat"


def test_the_value_of_a_let_must_be_defined_even_if_nothing_reads_it() -> None:
    line = f"let x = forall n in Node: first(n.logs[1]) == first(n.logs[1])\n  {TRUE} or x"
    assert ask(consequence("N > 0", line), ProofOptions()).status == "sat"
    assert ask(consequence(line, FIRST_LOGS), ProofOptions()).status == "unsat"


@pytest.mark.parametrize("is_goal", [False, True])
@pytest.mark.parametrize(
    "body", [f"N > 1 implies {ONES}", f"N > 1 and {ONES}", "starts_with_one(n)"]
)
def test_a_quantifier_below_an_operator_is_not_repeated(body: str, is_goal: bool) -> None:
    def quantifiers(line: str) -> int:
        text = (consequence(NOT_EMPTY, line) if is_goal else consequence(line, NOT_EMPTY)).text()
        return text.count("(forall") + text.count("(exists")

    assert quantifiers(f"forall n in Node: {body}") == quantifiers(f"forall n in Node: {ONES}")


@pytest.mark.parametrize("is_goal", [False, True])
def test_a_line_has_one_quantifier_for_each_binder(is_goal: bool) -> None:
    def quantifiers(binders: int) -> int:
        more = "".join(f", s{i} in Slot" for i in range(binders))
        line = f"forall n in Node{more}: n.logs[s0][s{binders - 1}] == 1"
        text = (consequence(NOT_EMPTY, line) if is_goal else consequence(line, NOT_EMPTY)).text()
        return text.count("(forall") + text.count("(exists")

    assert quantifiers(4) - quantifiers(3) == quantifiers(3) - quantifiers(2) == 1


HOLDERS = """\
protocol Holders
sort Worker, Key
type Part = First | Second(key: Key) | Third(keys: Keys)
type Keys = set of Key
type Write(key: Key, old: Part?, new: Part?, other: Key?)
state
  v
    used: set of Key = {{}}
    late: bag of Write = {{}}
    last: Part? = none
process work(w in Worker)
  action take(k in Key where k not in v.used)
    v.used += k
  action wait
    v.last := none
  action send
    v.late += Write(k, none, Second(k), none)
action arrive(r in v.late)
  v.late -= r
  v.last := r.{field}
lemma Held
  forall w in Worker: w at {{wait, send}} implies w.k in v.used
  forall a in Worker, b in Worker:
      a at {{wait, send}} and b at {{wait, send}} and a.k == b.k implies a == b
  forall r in v.late: r.key in v.used and r.old == none
  forall w in Worker, r in v.late: w at {{wait, send}} implies r.key != w.k
invariant Goal
  v.last == none
proof Any
  for any Worker, Key
  Goal by induction using Held
"""


def holders(action: str, name: str, line: int, field: str = "old") -> Situation:
    """The query whether an action of `HOLDERS` preserves a line."""
    proof = open_proof(opened(HOLDERS.format(field=field)).resolved, "Any")
    situation = Induction(proof, proof.steps[0]).situation_of(InductiveStep(action), name, line)
    assert situation is not None
    return situation


@pytest.mark.slow
@pytest.mark.parametrize(("field", "is_preserved"), [("old", True), ("new", False)])
def test_a_parameter_of_many_skeletons_has_one_step(field: str, is_preserved: bool) -> None:
    situation = holders("arrive", "Goal", 0, field)
    assert len(situation.ends) == 1
    answer = ask(situation.query, ProofOptions(effort=SolverEffort.LITTLE))
    assert (answer.status == "unsat") is is_preserved


@pytest.mark.slow
def test_a_line_may_compare_a_bound_variable_with_a_local_of_several_actions() -> None:
    query = holders("take", "Held", 3).query
    assert ask(query, ProofOptions(effort=SolverEffort.LITTLE)).status == "unsat"


def test_a_local_is_defined_after_a_test_of_several_actions() -> None:
    form = applied("form", NUMBER, ())
    premise = either(equal(form, 1), equal(form, 3))
    assert [excludes(premise, equal(form, n)) for n in range(4)] == [True, False, True, False]
    other = applied("other", NUMBER, ())
    assert not excludes(either(equal(form, 1), equal(other, 3)), equal(form, 2))
