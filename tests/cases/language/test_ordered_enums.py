"""Ordered enums: comparisons, `min` and `max`, and ranges."""

from __future__ import annotations

import pytest

from modelcheck import describe
from modelcheck.checking.search import ENGINES
from modelcheck.proving.decide import decide
from tests.searching import plain_search

from .small import refused, run, small_protocol, verdicts

STATE = """
type Stage = Old < Dual < New
type Colour = Red | Green
type Size = Small < Large
type Step(stage: Stage, n: 0..1)
state
  box
    a: Stage in Stage
    b: Stage in Dual..New
    some: set of Stage in subset of Stage
let number(s: Stage) = if s == Old then 0 elif s == Dual then 1 else 2
stops when true
"""


@pytest.mark.parametrize("engine", ENGINES)
def test_the_order_is_that_of_the_declaration(engine: str) -> None:
    text = """
invariant I
  Old < Dual and not New <= Dual
  (box.a < box.b) == (number(box.a) < number(box.b))
  (box.a >= box.b) == (number(box.a) >= number(box.b))
  number(min(box.a, max(box.b, Old))) == min(number(box.a), number(box.b))
  empty(box.some) or number(max(box.some)) == max({number(s) | s in box.some})
  empty(box.some) or min(box.some) == (min s in box.some by s)
  {number(s) | s in box.a..box.b} == {n | n in number(box.a)..number(box.b)}
  (Step(box.a, 1) < Step(box.b, 0)) == (box.a < box.b)
  ((0, box.a) <= (0, box.b)) == (box.a <= box.b)
"""
    outcome = plain_search(small_protocol(STATE + text)["only"], engine=engine)
    assert verdicts(outcome) == {"I": "holds"}
    assert outcome.stats.distinct == 3 * 2 * 8


@pytest.mark.parametrize("engine", ENGINES)
def test_an_empty_set_has_no_greatest_variant(engine: str) -> None:
    check = small_protocol(STATE + "invariant I\n  max(box.some) >= Old\n")["only"]
    assert verdicts(plain_search(check, engine=engine))["undefined"] == "fails"


@pytest.mark.parametrize("line", ["box.a <= box.b", "max(box.a, box.b) <= box.b"])
def test_a_violation_shows_variants_and_not_their_positions(line: str) -> None:
    report = describe(run(f"{STATE}invariant I\n  {line}\n"))
    assert "| = New = Dual" in " ".join(report.split())


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("Red < Green", "not-ordered"),
        ("box.a < 1", "not-ordered"),
        ("box.a < Large", "not-ordered"),
        ("(box.a, 1) < (1, 1)", "not-ordered"),
        ("min(box.a, 1) == 1", "builtin-type"),
        ("min(1, box.a) == 1", "builtin-type"),
        ("max(Red, Green) == Red", "builtin-type"),
        ("exists s in Old..Large: true", "type-mismatch"),
        ("exists s in 0..New: true", "not-a-number"),
    ],
)
def test_only_values_of_one_ordered_enum_are_compared(line: str, error: str) -> None:
    assert refused(f"{STATE}invariant I\n  {line}\n") == [error]


@pytest.mark.parametrize("line", ["box.plain < box.ranked", "box.ranked < box.plain"])
def test_an_enum_gets_no_order_from_another_with_the_same_variants(line: str) -> None:
    text = f"""
type Plain = Low | High
type Ranked = Low < High
state
  box
    plain: Plain in Plain
    ranked: Ranked in Ranked
invariant I
  {line}
"""
    assert refused(text) == ["not-ordered"]


@pytest.mark.parametrize(("goal", "is_proved"), [("<=", True), ("<", False)])
def test_a_proof_knows_the_order(goal: str, is_proved: bool) -> None:
    text = f"""
sort Node
type Stage = Old < Dual < New
state
  schema
    stage: Stage = Dual
  each Node
    stage: Stage = Old
action migrate(s in schema.stage..New)
  schema.stage := s
action deploy(n in Node)
  n.stage := max(n.stage, schema.stage)
invariant Behind
  forall n in Node: n.stage {goal} schema.stage
proof AnySize
  for any Node
  Behind by induction
"""
    (result,) = decide(small_protocol(text))
    assert (result.verdict.value == "proved") == is_proved
