"""Search and bounded search meet the same things, after the same number of steps.

They are compared for every property that both can judge, for deadlock and the
four errors; and every run that the solver finds is taken again by the referee.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from modelcheck.core.model.model import Check, ExpectHolds
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.engines.proving import bounded as bounding
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.solver import bounded
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading import loader
from modelcheck.report.reasons import reason_text, stop_texts
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from modelcheck.support.source import Source
from tests import corpus
from tests.corpus import expensive_sweep
from tests.fuzz.generate.drawn import draft
from tests.searching import plain_search
from tests.seeds import NewSeeds
from tests.unit.engines.solver.test_deadlines import FILE as SLOW
from tests.unit.engines.solver.tokens import opened

from .corpus import FILES
from .cross_check import Agreement, Disagreement, cross_check

MOST_STEPS = 4
FIRST = 1
QUICK_MODELS = 6


def searched(check: Check, steps: int) -> Outcome:
    """By the referee, as far as it takes to know all that is met in so many steps."""
    return plain_search(check, Limits(depth=steps + 2), "reference", keep_going=True)


def compare(check: Check, steps: int = MOST_STEPS) -> None:
    if check.model.history is not None:
        return
    agreed = cross_check(searched(check, steps), most=steps)
    assert isinstance(agreed, Agreement), f"{check.name}: {agreed}"
    assert not agreed.open
    assert agreed.steps == steps or agreed.reason is not None


def of_draft(seed: int) -> None:
    """Compare a model of which nobody knows how large it is; but so many steps are few."""
    model = draft(seed)
    try:
        if model is not None:
            compare(Check("draft", model, (ExpectHolds(),)))
    except SpecError:
        return  # no initial state
    except AssertionError as different:
        raise AssertionError(f"seed {seed}: {different}") from different


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize("path", FILES)
def test_the_first_check_of_a_file(path: Path) -> None:
    file = loader.load(path)
    for name in list(file)[:1]:
        compare(file[name], 2)


@pytest.mark.nightly
@pytest.mark.sample(3)
@pytest.mark.parametrize("path", expensive_sweep())
def test_the_first_checks_of_a_file(path: Path) -> None:
    file = loader.load(path)
    for name in list(file)[:3]:
        compare(file[name], MOST_STEPS)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("seed", range(FIRST, FIRST + QUICK_MODELS))
def test_generated_models(seed: int) -> None:
    of_draft(seed)


def test_new_generated_models(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        of_draft(seed)


# --- fixed examples --------------------------------------------------------------------

COUNTER = """
protocol Counter

param LAST: 0..9

state
  it
    n: 0..3 = 0
    s: set of 0..3 up to 2 = {}
    m: map 0..1 to 0..1 = 0

action up
  when it.n < LAST
  it.n += 1
  it.s += it.n

action put(i in 0..1, j in 0..1)
  when it.n == 2
  it.m[i] := 0
  it.m[j] := 1

invariant Below
  it.n < 2

step Small
  it.n' - it.n <= it.n + 1
  it.n' != 3

reachable Two
  it.n == 2

always possible Zero
  it.n == 0

check short
  LAST = 1
  expect holds

check full
  LAST = 3
  expect Below fails in 2 steps
  expect Two holds
  expect two-writes
  expect capacity

check long
  LAST = 9
  expect holds
"""


def counter(name: str) -> Check:
    return loader.load_source(Source("counter.model", COUNTER))[name]


def steps_of(outcome: Outcome) -> dict[str, int]:
    return {each.name: each.steps for each in outcome.results if each.steps is not None}


def test_what_is_met_and_after_how_many_steps() -> None:
    # The third step makes the set too large, and so it is not taken: 3 is never reached.
    outcome = bounding.check(counter("long"), 5)
    assert steps_of(outcome) == {"Below": 2, "Two": 2, "capacity": 3, "two-writes": 3}


def test_nothing_is_met_in_fewer_steps() -> None:
    assert steps_of(bounding.check(counter("long"), 1)) == {}
    assert set(steps_of(bounding.check(counter("long"), 2))) == {"Below", "Two"}


def test_a_deadlock_counts_the_steps_to_its_state() -> None:
    outcome = bounding.check(counter("short"), 4)
    assert steps_of(outcome) == {"deadlock": 1}


def test_a_bounded_search_never_says_that_something_holds() -> None:
    outcome = bounding.check(counter("short"), 6)
    assert not outcome.complete
    assert outcome.as_expected is False  # of the deadlock
    below = outcome["Below"]
    assert (below.verdict, reason_text(below.reason)) == (
        Verdict.UNDECIDED,
        "not found within 6 steps",
    )
    assert outcome["Zero"].verdict is Verdict.UNDECIDED
    assert reason_text(outcome["Zero"].reason) == "a bounded search cannot check it"


def test_traces_are_runs_and_end_where_the_property_does() -> None:
    outcome = bounding.check(counter("long"), 5)
    for each in outcome.results:
        if each.trace is not None:
            assert replay(outcome.check.model, each.trace) is None
            assert len(each.trace.steps) == each.steps
    assert outcome["capacity"].failure is not None
    assert outcome["Below"].trace == searched(counter("long"), 5)["Below"].trace


def test_what_the_solver_does_not_know_is_not_decided(monkeypatch: pytest.MonkeyPatch) -> None:
    unknown: Any = lambda self, conditions: (None, "no reason")  # noqa: E731
    monkeypatch.setattr(bounded._Unrolling, "_any_of", unknown)
    outcome = bounding.check(counter("long"), 5)
    assert {each.verdict for each in outcome.results} == {Verdict.UNDECIDED}
    assert "no reason" in reason_text(outcome["Below"].reason)
    assert outcome.as_expected is None


def test_the_time_may_be_up() -> None:
    found = bounded.search(counter("long"), 5, ProofOptions(), seconds=0.0)
    assert stop_texts(found.limits) == ("seconds: 0",)
    assert found.steps == -1


def test_the_time_counts_for_building_the_formulas_too() -> None:
    check = opened(SLOW.format(top=5, method="induction") + "check c\n  N = 5\n  expect holds\n")[
        "c"
    ]
    assert bounded.search(check, 5, ProofOptions(), seconds=0.2).steps == -1


def test_a_history_has_no_formula() -> None:
    file = loader.load(corpus.QUORUM_REGISTER)
    outcome = bounding.check(file[next(iter(file))], 3)
    assert {each.verdict for each in outcome.results} == {Verdict.UNDECIDED}
    assert "does not support" in reason_text(outcome.results[0].reason)


def test_a_run_that_the_referee_does_not_know_is_a_bug(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        "modelcheck.engines.solver.formulas.next_state._put", lambda old, *rest: old
    )
    found = bounded.search(counter("full"), 3, ProofOptions())
    assert found.met["deadlock"].steps == 0
    with pytest.raises(bounding.NotARun):
        bounding.outcome(counter("full"), found)
    assert isinstance(cross_check(plain_search(counter("full"))), Disagreement)
