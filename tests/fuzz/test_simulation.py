"""What random runs find in generated protocols, compared with the reference engine's search."""

from __future__ import annotations

from collections import Counter

import pytest
from attrs import evolve

from modelcheck.checking.simulation import run_simulation
from modelcheck.core.model.model import ExpectHolds
from modelcheck.core.results.outcome import VIOLATED, Verdict
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native.options import Hunting, SearchOptions
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.engines.reference.replay import replay
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests.differential.liveness.check_lasso import complaint
from tests.fuzz.generate.loading import resolve_files
from tests.fuzz.generate.population import FEW_STATES, model
from tests.markers import nightly_after
from tests.samples import Sample
from tests.searching import plain_search, search_with_runs


def compare(seed: int) -> Counter[str]:
    """Require that every verdict of a simulation is true, and count their kinds."""
    check = evolve(resolve_files(model(seed).files).checks()[0], expectations=(ExpectHolds(),))
    try:
        right = plain_search(check, FEW_STATES, "reference", keep_going=True)
    except SpecError:  # it has no initial state, or grows for ever
        return Counter()
    sampled = run_simulation(check, SimulationOptions(100, seed, 30, keep_going=True)).outcome
    simulated, seen = sampled.check.model, Counter[str]()
    for ours in sampled.results:
        if ours.verdict is Verdict.UNDECIDED or ours.kind == "scenario":
            continue
        seen[ours.kind] += 1
        theirs = right[ours.name].verdict
        if theirs is not Verdict.UNDECIDED:
            assert (ours.verdict in VIOLATED) == (theirs in VIOLATED), (seed, ours.name)
        if ours.kind == "liveness":
            line = ours.part or simulated.property(ours.name).obligations[0]
            if not any(binder.lets for binder in line.binders):
                livelock = evolve(ours, verdict=Verdict.LIVELOCKS)
                assert complaint(simulated, line, livelock) is None, (seed, ours.name)
        elif ours.trace is not None and ours.trace.steps:
            assert replay(simulated, ours.trace) is None, (seed, ours.name)
    return seen


def test_runs_of_generated_protocols_find_only_real_violations() -> None:
    assert len(sum(map(compare, range(6)), Counter[str]())) > 1


@pytest.mark.release
def test_the_same_on_many_more_protocols(sample: Sample) -> None:
    seen = sum(map(compare, sample(range(6, 200), 50)), Counter[str]())
    assert {"liveness", "invariant", "deadlock", "range"} <= seen.keys(), seen


def compare_hunt(seed: int) -> int:
    """Require that a whole search has each violation that a hunt adds; return their number."""
    check = evolve(resolve_files(model(seed).files).checks()[0], expectations=(ExpectHolds(),))
    options = SearchOptions(limits=Limits(states=1), hunt=Hunting(after=0, runs=50))
    try:
        right = plain_search(check, FEW_STATES, "reference", keep_going=True)
        hunted = [each for each in search_with_runs(check, options).results if each.origin]
    except SpecError:
        return 0
    for ours in hunted:
        theirs = right[ours.name]
        is_excused = right.limits or theirs.reason in (
            UndecidedReason.NO_VALUE,
            UndecidedReason.CAPACITY_UNKNOWN,
        )
        assert theirs.verdict in VIOLATED or is_excused, (seed, ours.name)
    return len(hunted)


@pytest.mark.parametrize("seeds", nightly_after(1, [range(6), range(6, 30)]), ids=str)
def test_the_runs_beside_a_search_add_only_what_it_would_find(seeds: range) -> None:
    assert sum(map(compare_hunt, seeds)) > len(seeds) / 8
