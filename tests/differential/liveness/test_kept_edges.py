"""Liveness gives the reference engine's results whether all, some or none of the edges are kept."""

from __future__ import annotations

import ctypes
from pathlib import Path

import pytest

from modelcheck.core.model.model import Check
from modelcheck.engines.native.passes import edges
from modelcheck.engines.native.passes.edges import KeptEdges
from modelcheck.language.loading import loader
from modelcheck.support.limits import Limits
from tests.differential.symmetry.systems import system
from tests.outcomes import NEVER, compare, differences
from tests.searching import plain_search

from .test_native import FORMULAS, random_case

FENCED = Path(__file__).parents[3] / "benchmarks/search/models/fenced_fair.model"


@pytest.fixture
def kept(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """For each sweep, the number of states whose edges it has kept."""
    numbers = list[int]()
    trim = KeptEdges.trim

    def counting(self: KeptEdges) -> None:
        assert self._store.bytes <= self._store.budget
        size = self._store.c.next if self.c.lists else 0
        numbers.append(sum(map(bool, (ctypes.c_uint32 * size).from_address(self.c.lists))))
        trim(self)

    monkeypatch.setattr(KeptEdges, "trim", counting)
    return numbers


def check_of(text: str) -> Check:
    return loader.load_source(loader.decode("p.model", text.encode()))["c"]


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("symmetric", "seed"), [(0, 400), (0, 401), (1, 0), (1, 3), (1, 5)])
def test_any_share_of_the_edges_may_be_kept(
    symmetric: int, seed: int, kept: list[int], monkeypatch: pytest.MonkeyPatch
) -> None:
    check = check_of(system(seed)) if symmetric else random_case(seed, FORMULAS)[2]
    right = plain_search(check, engine="reference", keep_going=True)
    totals = []
    # With small chunks, the long lists do not fit. One entry in the cache makes all misses collide.
    for chunk, recent in ((1 << 18, 1 << 12), (256, 1), (64, 8), (0, 1 << 12)):
        monkeypatch.setattr(edges, "_CHUNK_BYTES", chunk)
        monkeypatch.setattr(edges, "_RECENT_WORDS", recent)
        kept.clear()
        assert not list(differences(plain_search(check, keep_going=True), right)), chunk
        totals.append(sum(kept))
    assert totals[-1] == 0 < totals[0] and min(totals[1:-1]) < totals[0], totals


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(("symmetric", "seed"), [(0, 402), (0, 403), (1, 0), (1, 1), (1, 5)])
def test_kept_and_computed_edges_meet_in_one_component(
    symmetric: int, seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    def forgetting_every_second_list(self: KeptEdges) -> None:
        lists = (ctypes.c_uint32 * self._store.c.next).from_address(self.c.lists)
        lists[::2] = [0] * len(lists[::2])

    monkeypatch.setattr(KeptEdges, "trim", forgetting_every_second_list)
    check = check_of(system(seed)) if symmetric else random_case(seed, FORMULAS)[2]
    compare(check, NEVER, threads=(1,))


STAR = """protocol Star
state
  s
    at: 0..{leaves} = 0
fair action leave(to in 1..{leaves})
  when s.at == 0
  s.at := to
fair action back
  when s.at > 0
  s.at := 0
liveness Last
  always eventually (s.at == {leaves} and s.at == 0)
check c
  expect Last blocks
"""


@pytest.mark.parametrize("leaves", [127, 128, 129, 511, 512, 513, 1025])
def test_more_successors_and_states_than_are_handled_together(leaves: int, kept: list[int]) -> None:
    compare(check_of(STAR.format(leaves=leaves)), NEVER, threads=(1,))
    assert kept == [leaves + 1]


TWO_INSTANCES = """protocol Two
state
  s
    turn: bool = false
    done: bool = false
fair action work(n in {low}..{high} where n == {low} or n == {high})
  when not s.done
  s.turn := not s.turn
  s.done := n == {high}
stops when s.done
liveness Ends
  eventually s.done
check c
  expect holds
"""


@pytest.mark.parametrize(("low", "high"), [(0, 128), (0, 255), (0, 256), (-1, 127), (-1, 255)])
def test_instances_that_differ_only_in_high_bits(low: int, high: int, kept: list[int]) -> None:
    """If both instances had the same key, the first one's loop would count as fair."""
    check = check_of(TWO_INSTANCES.format(low=low, high=high))
    assert plain_search(check)["Ends"].verdict.value == "holds"
    assert kept == [2]


def test_edges_give_way_to_memory_that_is_needed(monkeypatch: pytest.MonkeyPatch) -> None:
    trim, seen = KeptEdges.trim, []

    def filling_the_budget(self: KeptEdges) -> None:
        trim(self)
        self._store.budget = self._store.bytes
        seen.append(self.bytes)

    monkeypatch.setattr(KeptEdges, "trim", filling_the_budget)
    assert plain_search(check_of(TWO_INSTANCES.format(low=0, high=1))).verdict == "holds"
    assert seen[0] > 0


def test_a_memory_limit_keeps_fewer_edges(kept: list[int]) -> None:
    check = loader.load(FENCED).instance("three", {"Node": 2, "WRITES": 1})
    ample = plain_search(check, threads=2)
    assert ample.stats.measured is not None and ample.verdict == "holds"
    # The walks need 23 bytes per state, and all edges about 50 more.
    needed = ample.stats.measured.bytes + 32 * ample.stats.measured.stored
    for memory in (needed, needed + 40 * ample.stats.measured.stored):
        assert plain_search(check, Limits(memory=memory), threads=2).results == ample.results
    assert kept[1] == 0 and 0 < kept[2] < kept[0], kept
