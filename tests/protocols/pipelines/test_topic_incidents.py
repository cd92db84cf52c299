"""No reader of a topic passes over what happens to that topic.

The readers never crash, so each symptom comes from the topic. The expectations follow from where a
reader continues if it has no valid offset, which its stage cites from the vendor.
"""

from __future__ import annotations

from itertools import product

import pytest

from tests.markers import nightly_after

from .test_verdicts import failing_properties

LOSS, ORDER, HELD = "sink.NoLoss", "sink.InOrder", "sink.AllArrive"


def into_table(stage: str, *settings: str) -> str:
    return f"{stage}({', '.join(['failures = 0', *settings])}) | JdbcSink"


READERS = {
    "S3Sink(flush_size = 2, failures = 0)": ({ORDER}, {LOSS}),
    into_table("Dataflow", "keeps_order = true"): ({HELD}, {LOSS}),
    "Reader": ({ORDER}, {LOSS}),
    into_table("Consumer"): ({ORDER, LOSS}, {LOSS}),
    into_table("Consumer", "auto_offset_reset = NoReset"): ({ORDER, HELD}, {HELD}),
    into_table("ConnectSink"): ({ORDER}, {LOSS}),
    into_table("Flink"): ({ORDER}, {LOSS}),
    into_table("Spark"): ({ORDER}, {LOSS, HELD}),
    into_table("KafkaStreams"): ({ORDER}, {LOSS}),
    into_table("KafkaStreams", "auto_offset_reset = NoReset"): ({ORDER, HELD}, {HELD}),
}
"""What fails after a new partition, and after the broker has deleted the reader's next record."""

DELETIONS = ("is_recreated = true", "longest_lag_ms = 604800000")

UNNOTICED = {
    "loses_disk = true": {LOSS},
    "replication_factor = 3, unclean_leader_election_enable = true": {LOSS},
    "cleanup_policy = Compact": {LOSS},
    "partitions = 2, has_keys = false": {ORDER},
}


@pytest.mark.parametrize("reader", nightly_after(1, READERS))
def test_a_new_partition_affects_every_reader(reader: str) -> None:
    expected, _ = READERS[reader]
    assert failing_properties(f"KafkaTopic(adds_partitions = true) | {reader}") == expected


@pytest.mark.nightly
@pytest.mark.parametrize(("incident", "reader"), list(product(DELETIONS, READERS)))
def test_deleted_records_affect_every_reader(incident: str, reader: str) -> None:
    _, expected = READERS[reader]
    assert failing_properties(f"KafkaTopic({incident}) | {reader}") == expected


@pytest.mark.nightly
@pytest.mark.parametrize(("incident", "reader"), list(product(UNNOTICED, READERS)))
def test_what_no_reader_notices_affects_all_alike(incident: str, reader: str) -> None:
    assert failing_properties(f"KafkaTopic({incident}) | {reader}") == UNNOTICED[incident]
