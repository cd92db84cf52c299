"""Explore goes round a loop, and each step does what its preview has said."""

from __future__ import annotations

from pathlib import Path

import pytest

from .serving import serving

pytestmark = pytest.mark.nightly

LIMITS = Path(__file__).parents[2] / "cases" / "limits"

BLINK = """protocol Blink
state
  lamp
    lit: bool = false
fair action flip
  lamp.lit := not lamp.lit
liveness Stays
  eventually always lamp.lit
check it
  expect Stays livelocks
"""


def explore_from_the_end(tab, address: str) -> int:
    tab.goto(address)
    tab.keyboard.press("End")
    tab.click("#explore")
    return int(tab.get_attribute("#run .row.on", "data-step"))


def go_round(tab, number: int) -> None:
    assert tab.inner_text(".offer:focus .tag") == "repeats the loop"
    tab.keyboard.press("Enter")
    tab.wait_for_selector(f"h1:text-is('{number} steps taken by hand')")


def test_a_loop_that_counts_upwards_goes_on_with_the_values_of_its_preview(tab, tmp_path):
    with serving(tmp_path, "fencing/stable_leader", "flaps", "-j", "1") as address:
        assert explore_from_the_end(tab, address) == 5
        for number, token in (6, 4), (8, 5), (10, 6):
            assert f"granted={token}" in tab.inner_text(".offer:focus")
            go_round(tab, number)
            assert f"service.granted={token}" in tab.inner_text("#did")
            go_round(tab, number + 1)


def test_a_loop_that_fills_a_map_does_not_run_out_of_keys(tab):
    with serving(LIMITS, "map_of_owners.model", "with_history", "-j", "1") as address:
        last = explore_from_the_end(tab, address)
        for number in range(last + 1, last + 13):
            go_round(tab, number)


def test_a_loop_that_returns_to_its_state_stays_in_the_trace(tab, tmp_path):
    (tmp_path / "it.model").write_text(BLINK, "utf-8")
    with serving(tmp_path, "it.model", "-j", "1") as address:
        assert explore_from_the_end(tab, address) == 2
        assert tab.inner_text(".offer:focus .tag") == "in the trace"
        tab.keyboard.press("Enter")
        assert tab.get_attribute("#run .row.on", "data-step") == "1"
        assert "livelocks" in tab.inner_text("h1")
