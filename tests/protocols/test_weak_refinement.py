"""The comparison that ties the exactly-once matrix to the detailed models, on hand-made cases."""

from __future__ import annotations

from modelcheck import api
from modelcheck.source import Source

from .weak_refinement import Comparison, Observed, compare

HEAD = """\
protocol Small
state
  s
    x: 0..2 = 0
    y: 0..2 = 0
    hidden: 0..2 = 0
"""
REFINES = Comparison(unmatched=None, finishes=True)

BOTH_AT_ONCE = """
action set_both
  s.x := 2
  s.y := 2
"""
X_THEN_Y = """
action set_x
  s.x := 2
action set_y
  when s.x == 2
  s.y := 2
"""


def model(actions: str, finished: str = "s.x == 2") -> Observed:
    file = api.load_source(Source("small.model", f"{HEAD}{actions}check small\n  expect holds\n"))
    return Observed(file.instance("small", shown=[finished, "s.x", "s.y"]).model)


def test_an_atomic_step_refines_two_steps_but_not_the_reverse() -> None:
    assert compare(model(BOTH_AT_ONCE), model(X_THEN_Y)) == REFINES
    assert compare(model(X_THEN_Y), model(BOTH_AT_ONCE)).unmatched == ("set_x",)


def test_a_step_cannot_skip_an_observed_value() -> None:
    jumps = "action jump\n  s.x := 2\n"
    counts = "action increment\n  when s.x < 2\n  s.x += 1\n"
    assert compare(model(jumps), model(counts)).unmatched == ("jump",)


def test_the_abstract_model_may_choose_earlier_in_a_hidden_step() -> None:
    late = "action choose(n in 1..2)\n  when s.x == 0\n  s.x := n\n"
    early = (
        "action choose(n in 1..2)\n  when s.hidden == 0\n  s.hidden := n\n"
        "action reveal\n  s.x := s.hidden\n"
    )
    assert compare(model(late), model(early)) == REFINES


def test_a_run_is_matched_as_a_whole_and_not_step_by_step() -> None:
    # Both models have the same observations and steps, but the abstract one can start only once.
    start = "action start\n  when s.x == 0\n  s.x := 1\n"
    back = "action back\n  when s.x == 1\n  s.x := 0\n"
    once = "action start\n  when s.hidden == 0\n  s.x := 1\n  s.hidden := 1\n"
    assert compare(model(start + back), model(once + back)).unmatched == ("start", "back", "start")


def test_the_abstract_fault_budget_applies() -> None:
    counts = "action increment\n  when s.x < 2\n  s.x += 1\n"
    faults = "fault increment at most {}\n  when s.x < 2\n  s.x += 1\n"
    assert compare(model(counts), model(faults.format(2))) == REFINES
    assert compare(model(counts), model(faults.format(1))).unmatched == ("increment", "increment")


def test_a_finished_run_needs_a_finished_match() -> None:
    assert compare(model(X_THEN_Y), model(X_THEN_Y, "s.y == 2")).unmatched == ("set_x",)
    assert compare(model(X_THEN_Y, "s.y == 1"), model(X_THEN_Y)) == Comparison(None, finishes=False)
