"""A long search changes over to better code while it runs, and finds the same."""

from __future__ import annotations

import math

import pytest

import modelcheck
from modelcheck.model.limits import Limits
from modelcheck.native import threads
from modelcheck.native.search import breadth_first
from modelcheck.native.search.engine import Run


@pytest.fixture
def change_over_early(monkeypatch: pytest.MonkeyPatch) -> None:
    """At the first look at a running kernel, it is stopped until there is better code."""
    tick = breadth_first._Search._tick

    def waiting_tick(own: breadth_first._Search) -> None:
        if own.program.better is not None and not own.growing:
            own._stop()
            assert not own.tier_up.is_ready(math.inf), "it is only ordered now"
            coming = own.tier_up._coming
            assert coming is not None
            assert coming.result() is not None
        tick(own)

    monkeypatch.setattr(breadth_first._Search, "_tick", waiting_tick)
    monkeypatch.setattr(threads, "_TICK_SECONDS", 0.0005)


@pytest.mark.parametrize(
    "file", ["commit/two_phase", "registers/quorum_register", "streams/flink_barrier"]
)
def test_what_is_found_does_not_depend_on_the_code(
    file: str, request: pytest.FixtureRequest
) -> None:
    check = modelcheck.load(file)["larger"]
    first = Run(check, Limits())
    request.getfixturevalue("change_over_early")
    second = Run(check, Limits())
    assert second.prepared.program.native is not first.prepared.program.native
    assert second.prepared.program.better is None, "it has not changed over"
    assert second.explored.counts == first.explored.counts
    assert second.explored.first_hit == first.explored.first_hit
