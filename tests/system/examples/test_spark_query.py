"""What Spark 4.3.0 does is a run of Structured Streaming's model, but not of that of DStreams."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from examples.spark_query.study import TIE
from examples.support.ties import read_log, write_log

STAGES = [{"step": name} for name in ("construct_next_batch", "run_map_stage", "run_state_stage")]
CHECKPOINT = {"step": "checkpoint"}
WRITE = {"step": "run_result_task", "args": {"k": 1}}

LOGS = {
    "saves_state_first": [*STAGES, CHECKPOINT],
    "retries_task": [*STAGES, CHECKPOINT, WRITE, WRITE],
}


@pytest.mark.nightly
@pytest.mark.parametrize("name", LOGS)
def test_structured_streaming_explains_what_spark_does(name: str, tmp_path: Path) -> None:
    log = tmp_path / "run.jsonl"
    write_log(log, LOGS[name])
    unlogged = ["latest_offset", "fail_result_task"]
    result = modelcheck.conform(TIE.model, "correct", log, unlogged=unlogged)
    assert result, str(result)


@pytest.mark.nightly
def test_dstreams_do_not_save_the_state_before_the_commit(tmp_path: Path) -> None:
    log = tmp_path / "run.jsonl"
    write_log(log, LOGS["saves_state_first"])
    assert modelcheck.conform("streams/spark_microbatch", "correct", log).verdict == "rejected"


def test_the_recorded_runs_take_every_action_and_have_real_kills() -> None:
    events = [event for log in TIE.recorded_runs for event in read_log(log) if "step" in event]
    actions = modelcheck.load(TIE.model)[TIE.check].model.actions
    assert {event["step"] for event in events} == {action.name for action in actions}
    assert any(event.get("cause") == "SIGKILL" for event in events)
