"""Threads that share a sweep and a walk find what the reference engine finds, whatever is full."""

from __future__ import annotations

import pytest

from modelcheck.engines.native.passes import components, edges, passes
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


@pytest.mark.nightly
@pytest.mark.parametrize("kept", [0, 1 << 18])
def test_a_protocol_with_many_components(kept: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(edges, "_CHUNK_BYTES", kept)
    check = loader.load(FENCED).instance("three", {"Node": 2, "WRITES": 1})
    assert plain_search(check, threads=4).results == plain_search(check, threads=1).results
