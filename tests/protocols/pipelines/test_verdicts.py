"""Each setting fails as its vendor warns, and not after the repair: see `verdicts.txt`."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from modelcheck.core.results.outcome import Verdict
from modelcheck.support.limits import Limits
from tests.markers import release_if
from tests.searching import plain_search

from .chains import check_from_shared_file


def cases() -> Iterator[Any]:
    text = Path(__file__).with_name("verdicts.txt").read_text("utf-8")
    for line in text.replace("\n    ", " ").splitlines():
        if line and not line.startswith("#"):
            chain, failing = line.removeprefix("* ").split(" -> ")
            names = {f"sink.{name}" for name in failing.split(", ") if name != "none"}
            marks = () if line.startswith("*") else pytest.mark.nightly
            yield pytest.param(chain, names, id=chain, marks=marks)


def failing_properties(chain: str) -> set[str]:
    """Search a chain completely. Most searches are shorter than a compilation."""
    check = check_from_shared_file(chain)
    outcome = plain_search(check, Limits(states=500), engine="reference", keep_going=True)
    if any(each.verdict != Verdict.HOLDS and not each.trace for each in outcome.results):
        outcome = plain_search(check, threads=1, keep_going=True)
    assert not any(outcome.stats.at_limits)
    # No verdict rests on an assumption that the chain contradicts.
    incidents = outcome.check.model.pipeline.incidents
    happening = (each for each in incidents if each.is_switched_on and each.needs_step)
    assert not [each.name for each in happening if each.is_assumed_away]
    return {each.name for each in outcome.results if each.verdict != Verdict.HOLDS}


@pytest.mark.ci_cases(5)
@pytest.mark.parametrize(("chain", "failing"), list(cases()))
def test_exactly_the_predicted_properties_fail(chain: str, failing: set[str]) -> None:
    assert failing_properties(chain) == failing


@pytest.mark.parametrize(
    "start",
    [
        "Debezium(snapshot_mode = WhenNeeded, drops_slot = true, failures = 0) | KafkaTopic",
        "Events(deletes = true) | KafkaTopic",
        "KafkaTopic(retention_ms = 59999)",
    ],
)
def test_a_table_of_all_events_lacks_what_real_runs_have_lost(start: str) -> None:
    connector = "ConnectSink(failures = 0, longest_downtime_minutes = 1)"
    table = "JdbcSink(insert_mode = Upsert, primary_key = EventId)"
    assert failing_properties(f"{start} | {connector} | {table}") == {"sink.NoLoss"}


FAILS_WITH_A_THIRD_EVENT: dict[str, set[str]] = {}
"""The chains that are exactly-once only with two events, each below a comment with the reason."""


def with_three_events(chain: str) -> str:
    if chain.startswith("Events("):
        return chain.replace("Events(", "Events(events = 3, ", 1)
    return f"Events(events = 3) | {chain}"


def exactly_once_with_two_events() -> list[Any]:
    """The lines are ordered by stage, so the nightly run takes every fourth."""
    lines = (each.values for each in cases())
    chains = [chain for chain, failing in lines if not failing and "events = " not in chain]
    return release_if(lambda chain: chain not in chains[::4], chains)


@pytest.mark.nightly
@pytest.mark.sample(15)
@pytest.mark.parametrize("chain", exactly_once_with_two_events())
def test_exactly_once_also_holds_with_a_third_event(chain: str) -> None:
    failing = failing_properties(with_three_events(chain))
    assert failing == FAILS_WITH_A_THIRD_EVENT.get(chain, set())
