"""The smallest logs of ordinary behaviour of Flink 2.3.0 that its model once rejected."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from examples.support.ties import Event, NoHints, write_log


def step(name: str, **arguments: object) -> Event:
    return {"step": name, "args": arguments}


def txn(checkpoint: int) -> dict[str, int]:
    return {"attempt": 0, "checkpoint": checkpoint}


def verdict(folder: Path, events: list[Event], **settings: bool) -> str:
    log = folder / "log.jsonl"
    write_log(log, events)
    options = {
        "settings": {"IDLE_UNTIL": 5, "ENDLESS_FAULTS": True} | settings,
        "reporter": NoHints(),
    }
    return modelcheck.conform("streams/flink_2pc_db", "every_fault", log, **options).verdict


pytestmark = pytest.mark.slow

TWO_SNAPSHOTS = [
    step("invoke"),
    step("snapshot_state", id=1),
    step("invoke"),
    step("snapshot_state", id=2),
]


@pytest.mark.nightly
def test_an_idle_task_takes_a_checkpoint(tmp_path: Path) -> None:
    log = tmp_path / "log.jsonl"
    write_log(log, [step("snapshot_state")])
    # IDLE_UNTIL is also in a guard, for the proof of progress, so `conform` may not raise it.
    assert modelcheck.conform("streams/flink_2pc_db", "correct", log).verdict == "undecided"
    assert modelcheck.conform("streams/flink_2pc_db", "correct", log, settings={"IDLE_UNTIL": 1})


@pytest.mark.nightly
@pytest.mark.parametrize(("is_concurrent", "expected"), [(True, "explained"), (False, "rejected")])
def test_only_concurrent_checkpoints_complete_one_after_the_other(
    tmp_path: Path, is_concurrent: bool, expected: str
) -> None:
    events = [*TWO_SNAPSHOTS, step("complete_checkpoint", id=1), step("complete_checkpoint", id=2)]
    assert verdict(tmp_path, events, CONCURRENT=is_concurrent) == expected


@pytest.mark.nightly
@pytest.mark.parametrize(("is_legacy", "expected"), [(True, "explained"), (False, "rejected")])
def test_only_the_legacy_sink_goes_on_after_a_failed_commit(
    tmp_path: Path, is_legacy: bool, expected: str
) -> None:
    events = [
        *TWO_SNAPSHOTS,
        step("complete_checkpoint", id=2),
        step("notify_checkpoint_complete"),
        step("commit_fails", t=txn(1)),
        step("commit", t=txn(2)),
        step("restart"),
        step("commit", t=txn(1)),
    ]
    assert verdict(tmp_path, events, LEGACY=is_legacy) == expected


@pytest.mark.nightly
@pytest.mark.parametrize(("fault", "expected"), [("resubmit", "explained"), ("crash", "rejected")])
def test_only_a_resubmitted_job_uses_a_checkpoint_id_again(
    tmp_path: Path, fault: str, expected: str
) -> None:
    events = [
        *TWO_SNAPSHOTS,
        step("complete_checkpoint", id=1),
        step(fault),
        step("abort_lingering", t=txn(2)),
        step("commit", t=txn(1)),
        step("invoke"),
        step("snapshot_state", id=2),
    ]
    assert verdict(tmp_path, events) == expected
