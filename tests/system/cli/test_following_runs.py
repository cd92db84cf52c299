"""Whatever follows a run step by step ends it where the search does: at the constraint."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.nearest_enabled import nearest_from
from modelcheck.frontends.browse.disabled_steps import disabled_steps
from modelcheck.frontends.browse.stepping import ManualStepper
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from tests.command import Ran, run
from tests.searching import plain_search

pytestmark = pytest.mark.usefixtures("here")

CUT = """\
protocol Cut

state
  s
    n: 0..3 = 0

action up
  when s.n < 3
  s.n += 1

action at_two
  when s.n == 2
  s.n := 3

invariant Low
  s.n < 2

reachable Two
  s.n == 2

check c
  expect Low fails
"""
UNDEFINED = "(the k in 0..1: k == s.n)"
"""Has no value from `s.n == 2` on."""


def call(line: str) -> Ran:
    ran = run(*line.split())
    assert ran.usage_error is None
    return ran


def saved(text: str) -> File:
    Path("cut.model").write_text(text, "utf-8")
    return loader.load("cut.model")


def replayed(before: str, after: str) -> Ran:
    """Record one text, and replay the record against the other."""
    saved(before)
    assert call("record cut").code == 0
    assert call("replay counterexamples").code == 0
    saved(after)
    return call("replay counterexamples")


@pytest.mark.parametrize("expected", ["Low fails", "Low fails, Two holds"])
@pytest.mark.parametrize(
    ("constraint", "step"),
    [
        ("constraint s.n > 0", 1),
        ("constraint s.n < 1", 2),
        ("  constraint s.n < 1", 2),  # a line of the check
        ("constraint (the k in 0..0: k == s.n) == 0", 2),  # undefined
        ("constraint s.n < 2", None),  # only the last state, which is still checked
    ],
)
def test_replay_differs_at_the_first_step_from_outside_the_constraint(
    expected: str, constraint: str, step: int | None
) -> None:
    text = CUT.replace("Low fails", expected)
    result = replayed(text, f"{text}{constraint}\n")
    assert result.code == (0 if step is None else 1)
    if step is not None:
        assert f"step {step}: `up` starts in a state that violates the constraint" in result.both


@pytest.mark.parametrize(("bound", "code"), [(3, 1), (4, 0)])
def test_a_state_outside_the_constraint_is_no_deadlock(bound: int, code: int) -> None:
    text = CUT.replace("Low fails", "deadlock")
    assert replayed(text, f"{text}constraint s.n < {bound}\n").code == code


def test_an_error_in_a_guard_is_replayed_unless_the_constraint_ends_the_run_before_it() -> None:
    text = CUT.replace("Low fails", "undefined").replace("when s.n == 2", f"when {UNDEFINED} < 0")
    assert replayed(text, f"{text}constraint s.n < 2\n").code == 1


def test_an_error_in_the_constraint_is_replayed() -> None:
    text = CUT.replace("Low fails", "undefined")
    assert replayed(f"{text}constraint {UNDEFINED} >= 0\n", text).code == 1


@pytest.mark.parametrize(("bound", "steps"), [(1, 1), (2, 2)])
def test_browse_and_the_reference_engine_stop_at_the_constraint(bound: int, steps: int) -> None:
    free = saved(CUT)["c"]
    trace = plain_search(free, engine="reference")["Low"].trace
    cut = saved(f"{CUT}constraint s.n < {bound}\n")["c"]
    assert trace is not None
    assert (replay(cut.model, trace) is None) == (steps == 2)

    stepper = ManualStepper(cut.model)
    by_hand = stepper.follow(trace.states[0], ["up", "up", "up"])
    assert len(by_hand.steps) == steps
    possible, _ = stepper.possible(by_hand.states[-1], 10)
    stopped, _ = disabled_steps(Semantics(cut.model), by_hand.states[-1], 10)
    assert stopped
    assert not possible and all("violates the constraint" in each["detail"] for each in stopped)


@pytest.mark.parametrize(("bound", "enabled"), [(2, False), (3, True)])
def test_why_not_takes_no_step_from_outside_the_constraint(bound: int, enabled: bool) -> None:
    model = saved(f"{CUT}constraint s.n < {bound}\n")["c"].model
    answer = json.loads(call("why-not cut c at_two --trace Low --format json").both)["why_not"]
    assert answer["enabled"] is answer["within_constraint"] is enabled
    assert ("violates the constraint" in call("why-not cut c at_two --trace Low").both) != enabled
    way, _ = nearest_from(Semantics(model), (1,), model.actions[1], (), 100)
    assert (way is not None) == enabled


def test_why_not_counts_no_state_outside_the_constraint_as_enabling() -> None:
    saved(f"{CUT}constraint s.n < 2\n")
    output = call("why-not cut c at_two").both
    assert "cannot be taken in any reachable state" in output
    assert "the closest attempt in 2 states is `at_two`" in output


def test_why_not_without_an_initial_state_is_an_error() -> None:
    saved(f"{CUT}  init (the k in 1..2: k == s.n) == 1\n")
    result = call("why-not cut c up")
    assert result.code == 2 and "error[no-initial-state]" in result.both


# --- lassos ----------------------------------------------------------------------------

LASSO = """\
protocol Lasso

state
  s
    n: 0..2 = 0

action one
  when s.n == 0
  s.n := 1

action two
  when s.n == 1
  s.n := 2

action back
  when s.n == 2
  s.n := 0

liveness Goal
  eventually s.n == 2

check c
  expect Goal livelocks
"""
"""The recorded run stays in the initial state for ever."""


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("eventually s.n == 1", "PASS"),
        ("always eventually s.n == 1", "PASS"),
        ("always eventually s.n == 0", "this run no longer violates"),
        ("eventually always s.n == 1", "PASS"),
        ("eventually always s.n == 0", "this run no longer violates"),
        ("s.n == 0 ~> s.n == 2", "PASS"),
        ("s.n == 1 ~> s.n == 2", "this run no longer violates"),
        ("forall k in 0..1: s.n == k ~> s.n == 2", "PASS"),
        ("forall k in 1..2: s.n == k ~> s.n == 0", "this run no longer violates"),
    ],
)
def test_a_recorded_lasso_must_itself_still_violate_the_property(line: str, said: str) -> None:
    result = replayed(LASSO, LASSO.replace("eventually s.n == 2", line))
    assert said in result.both
    assert result.code == (0 if said == "PASS" else 1)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("action", "code"), [("one", 1), ("two", 0)])
def test_a_recorded_loop_must_still_be_fair(action: str, code: int) -> None:
    result = replayed(LASSO, LASSO.replace(f"action {action}", f"fair action {action}"))
    assert result.code == code
    assert ("its loop is not fair any more" in result.both) == bool(code)


@pytest.mark.parametrize("damage", ["no findings", "no such loop"])
def test_a_damaged_record_does_not_fit(damage: str) -> None:
    replayed(LASSO, LASSO)
    path = Path("counterexamples/cut/c.json")
    record = json.loads(path.read_text("utf-8"))
    if damage == "no findings":
        record["findings"] = []
    else:
        record["findings"][0]["loop"] = 1
    path.write_text(json.dumps(record), "utf-8")
    assert call("replay counterexamples").code == 2
