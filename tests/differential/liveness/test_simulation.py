"""Liveness violations that random runs find, compared with the exhaustive search."""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Iterable

import pytest
from attrs import evolve

from modelcheck.checking.simulation import run_simulation
from modelcheck.core.model.model import Check
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import Or
from modelcheck.core.results.outcome import VIOLATED, Outcome, Verdict
from modelcheck.core.results.reasons import NotInRuns, RecoveryUntested
from modelcheck.engines.native.simulation import verdicts
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from tests.samples import Sample
from tests.searching import plain_search
from tests.unit.engines.native.simulation import texts
from tests.unit.engines.reference.build import eq, read

from .check_lasso import complaint
from .test_native import random_case

FORMULAS = 8


@pytest.fixture(autouse=True)
def kernel_is_never_refuted(monkeypatch: pytest.MonkeyPatch) -> None:
    """Fail if Python confirms no claim of a property that the kernel has reported as violated."""
    of_liveness = verdicts.Verdicts._of_liveness

    def confirmed(*arguments):
        result = of_liveness(*arguments)
        assert result.verdict is Verdict.FAILS
        return result

    monkeypatch.setattr(verdicts.Verdicts, "_of_liveness", confirmed)


def restricted(check: Check, size: int, seed: int) -> Check:
    """Give a third of the models a constraint, and a third a `limit` on one action."""
    chance, model = random.Random(-seed), check.model
    allowed = chance.sample(range(size), size - 1)
    condition = Or(tuple(eq(read(model.variables[0]), at) for at in sorted(allowed)))
    if seed % 3 == 1:
        model = evolve(model, constraint=condition)
    elif seed % 3 == 2:
        first, *others = model.actions
        body = (*first.guards, Guard(condition, "allowed"), *first.updates)
        model = evolve(model, actions=(evolve(first, body=body), *others))
    return evolve(check, model=model)


def compare(seed: int) -> Counter[str]:
    """Require that every violation of a simulation is real; count those found and missed."""
    graph, _, check = random_case(seed, FORMULAS)
    check = restricted(check, graph.size, seed)
    sampled = run_simulation(check, SimulationOptions(300, seed, 40, keep_going=True)).outcome
    # A search decides no liveness under a constraint, so it searches the whole model.
    whole = evolve(check, model=evolve(check.model, constraint=None))
    right = plain_search(whole, engine="reference", keep_going=True)
    seen = Counter[str]()
    for each in check.model.properties:
        ours, is_violated = sampled[each.name], right[each.name].verdict in VIOLATED
        if ours.verdict is Verdict.FAILS:
            assert is_violated, (seed, each.name)
            # As a livelock, the trace must be fair. Replaying it also checks the constraint.
            livelock = evolve(ours, verdict=Verdict.LIVELOCKS)
            assert complaint(check.model, each.obligations[0], livelock) is None, (seed, each.name)
            if ours.steps > ours.origin.steps:  # only to do without a fault of the run as found
                assert any(action.fault for action in check.model.actions)
                seen["longer"] += 1
            seen["stutters" if ours.trace.loop == len(ours.trace.steps) else "loops"] += 1
        else:
            assert ours.verdict is Verdict.UNDECIDED
            if check.model.limits and not isinstance(ours.reason, NotInRuns):
                seen["in doubt"] += 1  # a loop on which a limit stops an action is no violation
            elif check.model.constraint is None:
                seen["missed" if is_violated else "holds"] += 1
    return seen


def compare_all(seeds: Iterable[int]) -> None:
    seen = sum(map(compare, seeds), Counter[str]())
    assert seen.pop("longer", 0) <= 0.01 * seen.total(), seen
    assert min(seen["stutters"], seen["loops"], seen["holds"]) > 0, seen
    assert seen["missed"] <= 0.02 * seen.total(), seen


def test_runs_of_random_graphs_violate_only_what_the_search_finds_violated() -> None:
    compare_all(range(18))


@pytest.mark.release
def test_the_same_on_many_more_graphs(sample: Sample) -> None:
    compare_all(sample(range(18, 400), 100))


def outcome_of(text: str, runs: int = 200) -> Outcome:
    return run_simulation(texts.check_of(text), SimulationOptions(runs, steps=300)).outcome


def test_a_run_that_ends_with_a_pending_goal_is_a_violation() -> None:
    outcome = outcome_of(texts.COUNTDOWN)
    assert (outcome["One"].verdict, outcome["One"].steps) == (Verdict.FAILS, 5)
    assert outcome["Zero"].verdict is Verdict.UNDECIDED
    assert outcome.as_expected is None


@pytest.mark.parametrize(
    ("expected", "as_expected"),
    [("fails", True), ("blocks", None), ("livelocks", None), ("holds", False)],
)
def test_a_run_does_not_tell_blocking_from_a_livelock(
    expected: str, as_expected: bool | None
) -> None:
    text = texts.COUNTDOWN.replace("Zero holds, One fails", f"One {expected}")
    assert outcome_of(text).as_expected is as_expected


BLINK = """\
protocol Blink

state
  lamp
    lit: bool = false
    served: set of 1..2 = {{}}
    ghost seen: bool = false

fair action blink
  lamp.lit := not lamp.lit

{fairness} action serve(k in 1..2)
  when lamp.lit
  {effect}

liveness Served
  eventually 2 in lamp.served

check c
  expect Served fails
"""

TOGGLES = "lamp.served := if k in lamp.served then {} else {k}"


@pytest.mark.parametrize(
    ("fairness", "effect", "fails"),
    [
        ("fair", TOGGLES, True),
        ("strongly fair", TOGGLES, False),
        ("strongly fair", "lamp.seen := not lamp.seen", True),
    ],
)
def test_a_loop_is_fair_as_the_model_declares(fairness: str, effect: str, fails: bool) -> None:
    text = BLINK.format(fairness=fairness, effect=effect)
    assert plain_search(texts.check_of(text), engine="reference").as_expected is fails
    assert outcome_of(text).as_expected is (True if fails else None)


GROWS = """\
protocol Grows

state
  store
    log: seq of bool = []

fair action append
  {limit}
  store.log += true

liveness Long
  eventually len(store.log) > 280

check c
  expect Long fails
"""


def test_a_step_that_outgrows_an_inferred_bound_is_still_enabled() -> None:
    outcome = outcome_of(GROWS.format(limit="when true"), runs=3)
    assert outcome["Long"].verdict is Verdict.UNDECIDED


def test_a_hang_at_a_limit_is_no_violation_and_no_recovery() -> None:
    result = outcome_of(GROWS.format(limit="limit len(store.log) < 3"))["Long"]
    assert result.verdict is Verdict.UNDECIDED and isinstance(result.reason, RecoveryUntested)


def test_an_action_with_weight_zero_is_still_fair() -> None:
    check = texts.check_of(texts.COUNTDOWN)
    outcome = run_simulation(check, SimulationOptions(5, weights=(("down", 0),))).outcome
    assert outcome.verdict == "undecided"


def test_a_line_that_is_undefined_on_a_run_is_not_violated_by_it() -> None:
    text = texts.COUNTDOWN.replace("always box.x == 1", "always [1, 2, 3][box.x + 1] == 7")
    assert outcome_of(text)["One"].verdict is Verdict.UNDECIDED
