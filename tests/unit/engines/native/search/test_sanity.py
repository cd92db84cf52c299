"""Where every state has the same hash, and nothing has room, results are the same.

The sanity build: a constant hash, a tag of one bit, a first table of 16 slots, batches of two
successors, blocks of two indices, segments of eight states.
"""

from __future__ import annotations

from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from modelcheck.core.results.control import Control
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.search.breadth_first import BreadthFirstSearch
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.prepare import Prepared, combinations, prepare
from modelcheck.language.loading import loader
from modelcheck.support.limits import Limits
from tests import corpus
from tests.tuning import SANITY

ROOT = Path(__file__).resolve().parents[5]
TINY = [
    ("tests/differential/calibration/consensus.model", "v3"),
    ("tests/differential/calibration/handover.model", "d2"),
    ("tests/differential/calibration/transaction_commit.model", "rm3"),
    (corpus.ALTERNATING_BIT, "correct"),
    ("tests/differential/calibration/two_phase_classic.model", "rm3"),
]
"""Of up to 300 states."""

SMALL = [
    ("tests/differential/calibration/two_phase_classic.model", "rm4"),
    ("tests/differential/calibration/alternating_bit.model", "d2q2"),
    (corpus.FENCED_LEADER, "fenced"),
    ("benchmarks/search/models/paxos.model", "a3b2v2_bug"),
    ("benchmarks/search/models/kafka.model", "p1r1e3t1l2"),
]


def searched(prepared: Prepared, threads: int) -> Explored:
    first = combinations(prepared.lowered, prepared.program.native)
    with closing(
        BreadthFirstSearch(prepared.program, Limits(), lambda _: False, threads, Control())
    ) as search:
        return search.run(first)


def seen(explored: Explored) -> tuple[Any, ...]:
    """Counts, events, and the levels as sets of states."""
    store, levels = explored.store, explored.levels
    assert store is not None
    sets = tuple(
        frozenset(store.state(i) for first, stop in levels.ranges(d) for i in range(first, stop))
        for d in range(len(levels))
    )
    return explored.counts, explored.first_hit, explored.complete, sets


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("repeats", [2, pytest.param(30, marks=pytest.mark.nightly)])
@pytest.mark.parametrize(("path", "name"), TINY, ids=lambda value: Path(value).stem)
def test_the_sanity_build_sees_the_same(path: str, name: str, repeats: int) -> None:
    compare(path, name, repeats)


@pytest.mark.release
@pytest.mark.parametrize(("path", "name"), SMALL, ids=lambda value: Path(value).stem)
def test_the_sanity_build_sees_the_same_of_more_states(path: str, name: str) -> None:
    compare(path, name, repeats=2)


def compare(path: str, name: str, repeats: int) -> None:
    model = loader.load_file(ROOT / path)[name].model
    right = seen(searched(prepare(model, Tuning()), 1))
    for threads in (1, 2):
        prepared = prepare(model, SANITY)
        for _ in range(repeats):
            assert seen(searched(prepared, threads)) == right, threads
