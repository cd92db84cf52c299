"""The module `Topic` allows everything that a real broker does on random schedules."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from examples.support.kafka import running_kafka
from examples.support.ties import NoHints
from modelcheck.conformance.logs.result import LogResult
from tests.differential.servers.mutants import beside_mutant
from tests.system.examples.availability import require

from .schedules import CHECKS, record, sample

MODEL = Path(__file__).with_name("group.model")

UNLOGGED = [
    "kafka.assign",
    "kafka.reset_offset",
    "kafka.pass_gap",
    "kafka.auto_commit",
    "kafka.rebalance",
    "kafka.revoke",
    "kafka.arrive_late",
]
"""What the broker and the client library do by themselves. The application does not see it."""

# Each mutant is the check whose sample detects it, a text of `topic.model`, and its replacement.
MUTANTS = {
    "no rebalance": ("manual", "when not empty(partitions) and", "when false and"),
    "a batch has one record": ("manual", "< MAX_POLL_RECORDS", "< 1"),
    "no commit arrives late": ("manual", "offset) and can_commit(c)", "offset) and false"),
    "no record arrives late": (
        "manual",
        "if request is Produce(p, v)",
        "if request is Produce(p, v) and false",
    ),
    "offsets are consecutive": ("manual", "then broker.record_offsets[p][n + 1]", "then n"),
    "a position stays at a gap": ("manual", "and is_gap(p, offset)\n", "and false\n"),
    "no record is deleted": ("manual", "broker.log_start[p] := offset", "broker.log_start[p] := 0"),
    "no automatic commit": ("automatic", "when AUTO_COMMIT != NoAutoCommit and", "when false and"),
    "a new group starts at the beginning": (
        "automatic",
        "if RESET == Latest then end_offset(p)",
        "if RESET == Latest then 0",
    ),
}


def conform(model: Path, check: str, log: Path) -> LogResult:
    return modelcheck.conform(model, check, log, unlogged=UNLOGGED, reporter=NoHints())


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("check", CHECKS)
def test_the_module_explains_the_recorded_sample(check: str) -> None:
    result = conform(MODEL, check, sample(check))
    assert result, modelcheck.describe(result)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("name", MUTANTS)
def test_a_module_that_differs_from_kafka_is_noticed(name: str, tmp_path: Path) -> None:
    check, old, new = MUTANTS[name]
    mutant = beside_mutant(MODEL, "topic.model", old, new, tmp_path)
    assert conform(mutant, check, sample(check)).verdict == "rejected"


@pytest.mark.release
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("check", CHECKS)
@pytest.mark.parametrize(
    ("seeds", "changes_log"),
    [(range(200, 250), False), (range(300, 310), True)],
    ids=["50 plain", "10 with gaps and retention"],
)
def test_the_module_explains_new_schedules(
    check: str, seeds: range, changes_log: bool, tmp_path: Path
) -> None:
    require("java", "mvn")
    with running_kafka() as broker:
        log = record(broker, check, seeds, tmp_path / "many.jsonl", changes_log=changes_log)
    result = conform(MODEL, check, log)
    assert result, modelcheck.describe(result)
