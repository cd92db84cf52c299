"""A history of a real Redis list is linearizable without a search, and a changed one is not."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from benchmarks.real_code.workloads import record_queue
from examples.support.servers import running_redis
from tests.random_logs import write_log

from .availability import require

QUEUE = "Queue(Value = int, CAPACITY = 1000)"


@pytest.mark.nightly
def test_a_redis_list_is_a_queue(tmp_path: Path) -> None:
    require("redis-server")
    with running_redis() as server:
        lines = record_queue(server.port, clients=8, operations=1000)
    result = modelcheck.check_history(write_log(tmp_path / "queue.jsonl", lines), QUEUE)
    assert result, modelcheck.describe(result)
    assert (result.operations, result.states) == (1000, 0)

    first, *_, last = (each for each in lines if each.get("return") is not None)
    last["return"] = first["return"]
    changed = modelcheck.check_history(write_log(tmp_path / "queue.jsonl", lines), QUEUE)
    assert changed.verdict == "not linearizable"
