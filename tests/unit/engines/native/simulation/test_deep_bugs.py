"""Models on which uniform random runs fail: wide actions, constraints and unbounded growth."""

from __future__ import annotations

from itertools import count
from unittest.mock import Mock

import pytest

from modelcheck.checking.simulation import run_simulation
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.sample import SimulationResult
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.engines.reference import confirm
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.search.simulate import Sampler
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import OutOfTime

from . import texts


def steps_of(sampled: SimulationResult, name: str) -> int:
    """Return the length of a violation's trace, after the reference engine has replayed it."""
    result = sampled.outcome[name]
    assert result.verdict is Verdict.FAILS and result.trace is not None
    assert replay(sampled.outcome.check.model, result.trace) is None
    return len(result.trace.steps)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_a_wide_action_and_an_unbounded_fault_do_not_hide_a_narrow_action(seed: int) -> None:
    sampled = run_simulation(texts.check_of(texts.WIDE_ACTION), SimulationOptions(100, seed))
    assert steps_of(sampled, "Low") == 12
    assert sum(times for _, times in sampled.taken) == sampled.steps


@pytest.mark.slow
def test_a_weight_changes_how_often_an_action_is_taken() -> None:
    check = texts.check_of(texts.WIDE_ACTION)

    def resets(weight: float) -> int:
        options = SimulationOptions(200, steps=50, keep_going=True, weights=(("reset", weight),))
        return dict(run_simulation(check, options).taken)["reset"]

    assert 0 == resets(0) < resets(0.01) < resets(1) < resets(100)
    with pytest.raises(ValueError, match="weight of reset"):
        resets(101)


def test_restarts_open_a_lock_that_single_runs_cannot() -> None:
    # One wrong digit of twelve ends a run, so a run from the start succeeds once in 12^12 times.
    sampled = run_simulation(texts.check_of(texts.LOCK))
    assert steps_of(sampled, "Closed") == 12
    assert sampled.restarts > 0


def test_a_run_takes_another_step_than_one_that_leaves_the_constraint() -> None:
    sampled = run_simulation(texts.check_of(texts.CONSTRAINED), SimulationOptions(1))
    assert steps_of(sampled, "Low") == 40


def test_a_state_outside_the_constraint_ends_a_trace() -> None:
    text = texts.CONSTRAINED.replace("box.x < 40", "box.x != -7")
    assert steps_of(run_simulation(texts.check_of(text), SimulationOptions(1)), "Low") == 8


def test_a_bug_in_a_growing_log_is_found() -> None:
    assert steps_of(run_simulation(texts.check_of(texts.GROWING_LOG)), "NotEight") == 8


@pytest.mark.parametrize(("steps", "outgrown"), [(255, 0), (256, 1)])
def test_a_run_that_outgrows_the_largest_capacity_ends_there(steps: int, outgrown: int) -> None:
    sampled = run_simulation(texts.check_of(texts.HEALTHY_LOG), SimulationOptions(1, steps=steps))
    assert (sampled.longest, sampled.outgrown) == (255, outgrown)
    assert all(each.verdict is Verdict.UNDECIDED for each in sampled.outcome.results)
    notes = [each.headline for each in sampled.outcome.warnings]
    assert len(notes) == outgrown
    assert all("1 run ended where `store.log`" in each and "--steps" in each for each in notes)


def test_the_other_runs_continue_after_one_has_outgrown_its_capacity() -> None:
    sampled = run_simulation(texts.check_of(texts.HEALTHY_LOG), SimulationOptions(50))
    assert sampled.runs == 50 and sampled.outgrown > 1


CLOCK = """\
protocol Clock

state
  clock
    now: int = 0
    spare: 0..1 = 0

action tick
  clock.now += 60000

action overflow
  when clock.now >= {late}
  clock.spare := clock.spare + 2

check c
  expect range
"""


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("ticks", "verdict"), [(99, Verdict.FAILS), (100, Verdict.UNDECIDED)])
def test_a_clock_in_milliseconds_is_no_range_error_and_hides_none(
    ticks: int, verdict: Verdict
) -> None:
    check = texts.check_of(CLOCK.format(late=60000 * ticks))
    sampled = run_simulation(check, SimulationOptions(1, steps=100))
    result = sampled.outcome["range"]
    assert (result.verdict, sampled.outgrown) == (verdict, 0)
    assert result.failure is None or "clock.spare" in result.failure.reason


BOTH = """\
protocol Both

state
  store
    log: seq of bool = []
    few: seq of bool up to {bound} = []

action append
  store.log += true

action copy
  store.few += true

check c
  expect capacity
"""


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("bound", [14, 15, 16])
def test_a_written_capacity_is_told_from_an_inferred_one_of_the_same_size(bound: int) -> None:
    sampled = run_simulation(texts.check_of(BOTH.format(bound=bound)))
    failure = sampled.outcome["capacity"].failure
    assert failure is not None and "store.few" in failure.reason


@pytest.mark.nightly
@pytest.mark.parametrize("threads", [1, 3])
def test_pauses_and_threads_do_not_change_the_result(threads: int) -> None:
    check = texts.check_of(texts.GROWING_LOG)
    whole = run_simulation(check, SimulationOptions(5000, steps=260, keep_going=True))
    sampler = Sampler(check, SimulationOptions(5000, 0, 260, None, threads, True), Deadline())
    pauses = count()
    while not sampler.is_finished:
        sampler.advance(0)
        next(pauses)
    paused = sampler.verdicts().result()
    assert next(pauses) > 100
    assert (paused.runs, paused.steps, paused.outgrown) == (5000, whole.steps, whole.outgrown)
    assert paused.outcome["NotEight"].origin == whole.outcome["NotEight"].origin


@pytest.mark.parametrize("text", [texts.COUNTER, texts.COUNTDOWN], ids=["invariant", "liveness"])
def test_no_violation_is_reported_unless_the_reference_engine_confirms_it(
    text: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    check, options = texts.check_of(text), SimulationOptions(20)
    assert run_simulation(check, options).outcome.verdict == "violated"
    monkeypatch.setattr(confirm, "replay", Mock(side_effect=OutOfTime))
    assert run_simulation(check, options).outcome.verdict == "undecided"
    monkeypatch.setattr(confirm, "replay", Mock(return_value="a step is not enabled"))
    with pytest.raises(confirm.NotConfirmed):
        run_simulation(check, options)
