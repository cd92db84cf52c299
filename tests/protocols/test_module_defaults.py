"""With their default budgets, the modules of servers show each kind of failure in small searches.

Each file in `module_defaults/` has two clients, two keys or messages, and a crash. Its `reachable`
properties are what the failures look like to a client. Where all faults together make too many
states, each of several checks disables some of them.
"""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from tests.markers import nightly_if
from tests.searching import plain_search

FOLDER = Path(__file__).with_name("module_defaults")

MOST_STATES = 500_000
"""What one core searches in a few seconds."""

FAULTS = {
    "object_store": ["s3.conflict", "s3.time_out", "s3.arrive_late"],
    "redis": ["redis.time_out", "redis.failover"],
    "rpc": ["rpc.time_out", "rpc.drop"],
    "sql": ["db.abort", "db.time_out"],
    "topic": ["kafka.rebalance", "kafka.time_out", "kafka.gap", "kafka.retention"],
    "watch": ["api.time_out", "api.stale_list", "api.relist", "api.resync"],
    "work_queue": ["sqs.time_out", "sqs.duplicate", "sqs.lose_response"],
}


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("name", nightly_if(lambda name: name not in ("sql", "topic"), FAULTS))
def test_every_fault_happens_by_default_in_a_small_search(name: str) -> None:
    file = modelcheck.load(FOLDER / f"{name}.model")
    assert file.warnings == ()
    happened: set[str] = set()
    for check in file.checks:
        assert set(check.settings.budgets.values()) <= {0}, "the other budgets are the defaults"
        outcome = plain_search(file[check.name])
        report = modelcheck.describe(outcome)
        assert outcome.as_expected, report
        assert outcome.stats.distinct <= MOST_STATES
        happened |= {action for action, count in outcome.stats.enabled if count}
        (assumed,) = (line for line in report.splitlines() if "rests on " in line)
        assert "assumption" in assumed and len(assumed.strip()) <= 100
    assert happened >= set(FAULTS[name])
    assert not set.intersection(*(set(check.settings.left_out) for check in file.checks))
