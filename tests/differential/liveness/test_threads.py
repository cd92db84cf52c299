"""Threads that share a sweep and a walk find what the reference engine finds, whatever is full."""

from __future__ import annotations

import ctypes
from collections.abc import Sequence
from typing import Any

import pytest

from modelcheck.engines.native.passes import components, edges, passes
from modelcheck.engines.native.search.levels import Range
from modelcheck.language.loading import loader
from tests.differential.symmetry.systems import system
from tests.markers import nightly_after
from tests.outcomes import differences
from tests.searching import plain_search

from .test_kept_edges import FENCED, check_of
from .test_native import FORMULAS, random_case


@pytest.fixture(autouse=True)
def _small_pieces(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each level is a stage, all threads take part in it, and their batches must grow."""
    monkeypatch.setattr(passes, "_FEW", 0)
    monkeypatch.setattr(components, "_STAGE_STEPS", 0)
    monkeypatch.setattr(edges, "_FIRST_EDGES", 2)


@pytest.mark.parametrize("seed", nightly_after(1, range(12)))
@pytest.mark.parametrize("symmetric", [False, True])
def test_random_models(symmetric: bool, seed: int) -> None:
    """With many threads, each may own so few states that it has to give up."""
    check = check_of(system(seed)) if symmetric else random_case(500 + seed, FORMULAS)[2]
    right = plain_search(check, engine="reference", keep_going=True)
    for threads in (2, 7):
        found = plain_search(check, keep_going=True, threads=threads)
        assert not list(differences(found, right)), threads


TORUS = """protocol Torus
state
  s
    row: 0..299 = 0
    column: 0..299 = 0
    done: bool = false
fair action right
  when not s.done
  s.column := (s.column + 1) mod 300
action down
  when not s.done and ({wraps} or s.row < 299)
  s.row := (s.row + 1) mod 300
{mark} action finish
  when not s.done and s.column == 150
  s.done := true
stops when s.done
liveness Ends
  eventually s.done
check c
  expect holds
"""


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("wraps", ["false", "true"])
@pytest.mark.parametrize(("mark", "verdict"), [("strongly fair", "holds"), ("fair", "livelocks")])
def test_threads_that_meet_in_a_component(mark: str, verdict: str, wraps: str) -> None:
    """Each row is a component, or all are one. A part of one would have no fair loop."""
    check = check_of(TORUS.format(mark=mark, wraps=wraps))
    one, several = (plain_search(check, threads=threads)["Ends"] for threads in (1, 4))
    assert one.verdict.value == verdict
    assert (several, several.trace) == (one, one.trace)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("kept", [0, 1 << 18])
def test_a_protocol_with_many_components(kept: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(edges, "_CHUNK_BYTES", kept)
    check = loader.load(FENCED).instance("three", {"Node": 2, "WRITES": 1})
    assert plain_search(check, threads=4).results == plain_search(check, threads=1).results


@pytest.fixture
def open_states(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """For each pass of a walk, the number of allowed states that are not yet complete."""
    numbers = list[int]()
    go = passes.Passes.go

    def counting(self: passes.Passes, name: str, ranges: Sequence[Range], **options: Any) -> None:
        if name == "components":
            allowed = ctypes.string_at(self.places[0].c.allowed, -(-self.store.c.next // 8))
            numbers.append(int.from_bytes(allowed).bit_count())
        go(self, name, ranges, **options)

    monkeypatch.setattr(passes.Passes, "go", counting)
    return numbers


LADDER = """protocol Ladder
state
  s
    side: 0..3 = 0
    at: 0..999 = 0
fair action choose(to in 1..2)
  when s.side == 0
  s.side := to
action fall
  when s.side == 1 and s.at > 0
  s.at := s.at - 1
strongly fair action climb(n in 0..9)
  when s.side == 1 and s.at == n
  s.side := if n == 9 then 3 else 1
  s.at := n + 1
fair action circle
  when s.side == 2
  s.at := (s.at + 1) mod 1000
action escape
  when s.side == 2 and s.at == 5
  s.side := 3
stops when s.side == 3
liveness Ends
  eventually s.side == 3
check c
  expect Ends livelocks
"""


def test_a_fair_component_is_not_walked_in_every_round(open_states: list[int]) -> None:
    """The ladder loses one rung in each round, and the circle is fair from the first."""
    check = check_of(LADDER)
    found = plain_search(check, threads=1)
    assert len(open_states) >= 10 and sum(open_states) < 3 * 1000
    assert not list(differences(found, plain_search(check, engine="reference")))


FANS = """protocol Fans
state
  s
    stage: 0..5 = 0
    at: 0..2000 = 0
action idle
  when s.stage == 0
  s.at := 1 - s.at
action spread(to in 1..2000)
  when s.stage in {0, 2} and s.at == 0
  s.stage := s.stage + 1
  s.at := to
fair action gather
  when s.stage < 5
  s.stage := if s.stage in {1, 3} then s.stage + 1 else 5
  s.at := 0
stops when s.stage == 5
liveness Ends
  eventually s.stage == 5
check c
  expect holds
"""


def test_a_thread_whose_stack_is_full_leaves_the_states_to_one_with_more_room(
    open_states: list[int],
) -> None:
    """The first fan fills a thread's stack. The second would be expanded once for each leaf."""
    assert plain_search(check_of(FANS), threads=16).verdict == "holds"
    _, left_over = open_states
    assert left_over > 2000
