"""Random models whose memory is full after a few states agree with the search in memory."""

from __future__ import annotations

import random
from itertools import chain

import pytest
from attrs import evolve

from modelcheck.checking.search import search
from modelcheck.core.model.model import Check, ExpectHolds
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.reasons import NeedsAllInMemory, Stopped
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits, StopReason
from tests.fuzz.generate.drawn import draft
from tests.markers import release_after
from tests.outcomes import written_once
from tests.seeds import NewSeeds


def open_hangs(outcome: Outcome) -> set[str]:
    """The hangs at a limit whose second search, for one that needs no limit, has no answer."""
    at_limits = {each.name: each.at_limit for each in outcome.results if each.at_limit}
    return {name for name, at_limit in at_limits.items() if at_limit.all_rely_on_limit is None}


@written_once()
def agrees(seed: int) -> bool:
    """Compare the two searches of a model; return false if neither went to disk."""
    if (model := draft(seed)) is None:
        return False
    chance = random.Random(seed)
    check = Check("drawn", model, (ExpectHolds(),))
    tuning = Tuning(buffer=2, block=2, segment=16, lines=2, wide=chance.choice([2, 5]))
    how = SearchOptions(limits=Limits(states=3000), keep_going=True, tuning=tuning)
    try:
        right = search(check, how)
    except SpecError:
        return False
    assert right.stats.measured is not None
    threads = chance.choice([1, 2, 3])
    capacity = 4 + right.stats.measured.stored // chance.choice([2, 4, 10])
    while True:
        cramped = evolve(tuning, capacity=capacity)
        found = search(check, evolve(how, tuning=cramped, threads=threads, disk=True))
        stopped = (each.reason.stops for each in found.results if isinstance(each.reason, Stopped))
        fits = all(stop.reason is not StopReason.MEMORY for stop in chain(found.limits, *stopped))
        if fits and open_hangs(found) <= open_hangs(right):
            break
        # The initial states, the successors of one state, or a search for hangs did not fit.
        assert found.stats.distinct <= right.stats.distinct, seed
        capacity += capacity // 2
    assert (found.stats, found.limits) == (right.stats, right.limits), seed
    is_open = any(isinstance(each.reason, NeedsAllInMemory) for each in found.results)
    for ours, other in zip(found.results, right.results, strict=True):
        if isinstance(ours.reason, NeedsAllInMemory):
            assert ours.verdict is Verdict.UNDECIDED, seed
        elif is_open and ours.failure is not None:  # an open property may have a nearer error
            assert other.verdict is Verdict.FAILS, seed
        else:
            assert (ours, ours.trace) == (other, other.trace), seed
    return found.stats.measured is not None and found.stats.measured.disk is not None


@pytest.mark.nightly
@pytest.mark.sample(4)
@pytest.mark.parametrize("block", release_after(4, range(40)))
def test_generated_models_agree(block: int) -> None:
    on_disk = [agrees(seed) for seed in range(1 + 6 * block, 7 + 6 * block)]
    assert any(on_disk) or block > 0


def test_new_generated_models_agree(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        agrees(seed)
