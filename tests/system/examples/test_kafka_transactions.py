"""Single logs that the model of Kafka's transactions must explain, or must reject."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from examples.kafka_transactions.study import TIE
from examples.support.ties import NoHints, read_log, write_log


@pytest.mark.nightly
@pytest.mark.parametrize(("version", "verdict"), [(1, "rejected"), (2, "explained")])
def test_only_in_version_2_a_producer_aborts_before_it_has_added_a_partition(
    version: int, verdict: str, tmp_path: Path
) -> None:
    """KAFKA-18464."""
    steps = ["elect", "start", "init_producer_id", "fetch_offset", "send", "abort", "end_txn"]
    log = tmp_path / "empty_abort.jsonl"
    write_log(log, [{"step": step} for step in steps])
    settings = modelcheck.Settings({"TRANSACTION_VERSION": version}, budgets={"abort": None})
    result = modelcheck.conform(TIE.model, TIE.check, log, settings=settings, reporter=NoHints())
    assert result.verdict == verdict


@pytest.mark.nightly
def test_the_run_in_which_kafka_skipped_a_marker_is_rejected_at_the_completion() -> None:
    """KAFKA-20734. The consumer has got the first event twice."""
    log = TIE.folder / "recorded" / "leaderless.jsonl"
    reads = [event.get("after", {}).get("consumer.received") for event in read_log(log)]
    assert [1, 1, 2, 3, 4] in reads

    result = TIE.explain(log)
    assert result.verdict == "rejected"
    assert result.explained == 11  # ten lines, of which one has two steps
