"""The states that can reach a goal: the right ones, for work in proportion to the steps."""

from __future__ import annotations

import random
from collections.abc import Iterable
from pathlib import Path

import pytest

from modelcheck.core.results.outcome import Verdict
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.graph import liveness
from modelcheck.engines.native.passes import possible
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.searching import plain_search
from tests.seeds import NewSeeds

CYCLE = Path(__file__).resolve().parents[4] / "cases" / "always_possible_on_a_long_cycle.model"
BLOCKING = CYCLE.read_text("utf-8").replace(
    "always possible Zero\n  s.n == 0", "liveness Zero\n  always eventually s.n == 0"
)


@pytest.fixture
def work(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """Gets, for each call of `spread_back`, how many steps the model's code has generated."""
    counted, spread_back = list[int](), possible.spread_back

    def counting(bits, passes) -> None:
        before = sum(sum(place.counts) for place in passes.places)
        spread_back(bits, passes)
        counted.append(sum(sum(place.counts) for place in passes.places) - before)

    monkeypatch.setattr(possible, "spread_back", counting)
    monkeypatch.setattr(liveness, "spread_back", counting)
    return counted


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "check", "verdict"),
    [
        (CYCLE.read_text("utf-8"), "cycle", Verdict.HOLDS),
        (CYCLE.read_text("utf-8"), "trapped", Verdict.FAILS),
        (BLOCKING.replace("fails in 0 steps", "blocks"), "trapped", Verdict.BLOCKS),
    ],
    ids=["holds", "fails", "blocks"],
)
def test_each_state_is_stepped_a_few_times(
    text: str, check: str, verdict: Verdict, work: list[int]
) -> None:
    states = 1 << 15  # several chunks, and each state has one step
    instance = loader.load_source(Source("cycle.model", text)).instance(check, {"N": states})
    assert plain_search(instance, threads=2)["Zero"].verdict is verdict
    assert len(work) == 1 and states - 2 <= work[0] <= 5 * states


def test_without_memory_for_the_search_the_sweeps_go_on(
    monkeypatch: pytest.MonkeyPatch, work: list[int]
) -> None:
    class NoRegion:
        @staticmethod
        def of(size: int, *, reserved: bool) -> None:
            raise OutOfMemory("none is left")

    monkeypatch.setattr(possible, "Region", NoRegion)
    assert plain_search(loader.load_file(CYCLE)["cycle"])["Zero"].verdict is Verdict.HOLDS
    assert work[0] > 5 * 256


GRAPH = """\
protocol Graph

state
  s
    n: 1..{size} in 1..{size}

action go(to in {successors}[s.n])
  s.n := to

stops when true

{properties}
check all
  expect holds
"""


def random_successors(chance: random.Random, size: int) -> dict[int, set[int]]:
    """Mostly few for each state, which gives long paths and many components; now and then many."""
    states = range(1, size + 1)
    degrees = chance.choices([0, 1, 2, 3, 20], [2, 20, 10, 2, chance.randint(0, 1)], k=size)
    return {n: set(chance.sample(states, degrees[n - 1])) for n in states}


def ancestors(successors: dict[int, set[int]], goal: int) -> set[int]:
    found = {goal}
    while more := {n for n, after in successors.items() if after & found} - found:
        found |= more
    return found


@pytest.mark.slow
def test_the_depth_first_search_finds_exactly_the_states_that_reach_a_goal(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    compare_with_ancestors(range(3), monkeypatch)


@pytest.mark.nightly
def test_the_depth_first_search_is_right_on_new_graphs(
    new_seeds: NewSeeds, monkeypatch: pytest.MonkeyPatch
) -> None:
    compare_with_ancestors(new_seeds, monkeypatch)


def compare_with_ancestors(seeds: Iterable[int], monkeypatch: pytest.MonkeyPatch) -> None:
    size, found, spread_back = 40, list[set[int]](), possible.spread_back

    def noting(bits, passes) -> None:
        spread_back(bits, passes)
        # One thread stores the initial states in their order.
        found.append({index + 1 for index in range(size) if bits[index]})

    monkeypatch.setattr(possible, "SWEEPS", 1)
    monkeypatch.setattr(possible, "spread_back", noting)
    goals = range(1, size + 1)
    properties = "".join(f"always possible To{n}\n  s.n == {n}\n" for n in goals)
    for seed in seeds:
        successors = random_successors(random.Random(seed), size)
        sets = ", ".join(f"{{{', '.join(map(str, each))}}}" for each in successors.values())
        text = GRAPH.format(size=size, successors=f"[{sets}]", properties=properties)
        found.clear()
        plain_search(loader.load_source(Source("graph.model", text))["all"], threads=1)
        assert found == [ancestors(successors, goal) for goal in goals], seed
