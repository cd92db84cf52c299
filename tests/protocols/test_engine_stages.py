"""Each setting of the stages Flink, Spark and KafkaStreams does what its vendor describes.

A case names a stage with its arguments, and what then goes wrong with its committed results.
The expectations come from the vendors' documentation, which the stages cite. Most cases have no
failures and a few dozen states, so the reference engine is quicker than a compilation.
"""

from __future__ import annotations

from typing import Any

import pytest

import modelcheck
from modelcheck.language.loading.file import File
from tests.loading import load
from tests.searching import plain_search

from .mechanisms import outcome

PIPELINE = """\
protocol OneStage

import "pipeline/stream.model"
import "pipeline/flink.model"
import "pipeline/spark.model"
import "pipeline/kafka_streams.model"

let events = stream_of(2)
let bounded = events with (is_bounded = true)
let expiring = events with (retention = Expires)
let socket = events with (retention = NoReplay)
let unkeyed = events with (partitioning = RoundRobin)
let growing = events with (partitioning = Growing)
let keyed = events with (partitioning = ByKey)
let repeated = events with (writer = Topic,
    entries = [Committed(Event(1)), Committed(Event(1)), Committed(Event(2))])
let with_abort = events with (writer = Topic,
    entries = [Aborted(Event(1)), Committed(Event(1)), Committed(Event(2))])

use STAGE as job

let ends = job.output.is_complete
let rows = records_of(job.output.entries, true)
let held = job.output.waiting union {e.record.event | e in job.output.entries where e is Pending}
let copies(event: int) = count r in rows: r.event == event
let has_each_once = ends and copies(1) == 1 and copies(2) == 1

invariant Duplicate
  not ends or copies(1) <= 1 and copies(2) <= 1

invariant Loss
  not ends or forall event in 1..2: copies(event) > 0 or event in held

invariant Held
  not ends or forall event in 1..2: copies(event) > 0 or event not in held

invariant Order
  not has_each_once or rows[1].event == 1

invariant WrongSum
  not has_each_once or total_of(rows[1]) == none or total_of(rows[1]) == value_of(rows[1])
      and total_of(rows[2]) == value_of(rows[1]) + value_of(rows[2])

check all
  expect holds
"""
"""Each invariant is named after what has gone wrong if it fails."""

SYMPTOMS = ("Duplicate", "Loss", "Held", "Order", "WrongSum")

FLINK = "Flink(enable_checkpointing = true, "
CALM_FLINK = f"{FLINK}failures = 0, "
STREAMS = "KafkaStreams(processing_guarantee = ExactlyOnceV2, "
CALM_STREAMS = f"{STREAMS}failures = 0, "
CALM_SPARK = "Spark(failures = 0, "
LATE = "windows = true, longest_delay_ms = 10"
DROPS = "allow_non_restored_state = true, changes_uid_of ="

CASES = [
    (FLINK, "events, sums = true", ""),
    (FLINK, "events, sums = true, checkpointing_mode = AtLeastOnce", "Duplicate"),
    (FLINK, "events, starting_offsets = Latest", "Loss"),
    (FLINK, "events, starting_offsets = CommittedOffsets, enable_auto_commit = true", "Loss"),
    (FLINK, "events, sums = true, managed_state = false", "WrongSum"),
    (FLINK, "events, deduplicates = true, external_state = true", "Loss"),
    (FLINK, "socket", "Loss"),
    ("Flink(failures = 0, ", "events", "Held"),
    ("Flink(", "bounded, runtime_mode = BatchMode", "Held"),
    ("Flink(", "bounded, runtime_mode = BatchMode, restart_strategy = true", ""),
    (CALM_FLINK, "bounded, checkpoints_after_tasks_finish = false", "Held"),
    (CALM_FLINK, "events, cancels_at_end = true", "Held"),
    (CALM_FLINK, "events, starts_late = true", ""),
    (CALM_FLINK, "events, starts_late = true, starting_offsets = Latest", "Loss"),
    (CALM_FLINK, "expiring", "Loss"),
    (CALM_FLINK, "expiring, starting_offsets = CommittedOffsets", "Held"),
    (CALM_FLINK, "keyed", ""),
    (CALM_FLINK, "unkeyed", "Order"),
    (CALM_FLINK, "events, reorders = true", "Order"),
    (CALM_FLINK, "with_abort", "Duplicate"),
    (CALM_FLINK, "with_abort, isolation_level = ReadCommitted", ""),
    (CALM_FLINK, "repeated, deduplicates = true", ""),
    (CALM_FLINK, "repeated, deduplicates = true, state_ttl = true", "Duplicate"),
    (CALM_FLINK, f"events, {LATE}", "Loss"),
    (CALM_FLINK, f"events, {LATE}, out_of_orderness_ms = 4, allowed_lateness_ms = 6", ""),
    (CALM_FLINK, "events, windows = true, has_idle_partition = true", "Held"),
    (CALM_FLINK, "events, windows = true, has_idle_partition = true, with_idleness = true", ""),
    (CALM_FLINK, "growing, partition_discovery = false", "Held"),
    (CALM_FLINK, "events, ignore_parse_errors = true", "Loss"),
    (CALM_FLINK, "events, restarts_without_state = true", "Duplicate"),
    (CALM_FLINK, "events, restarts_without_state = true, starting_offsets = Latest", "Loss"),
    (FLINK, "events, restarts_without_state = true, starting_offsets = SpecificOffsets", ""),
    (CALM_FLINK, "events, restores_older_savepoint = true", "Duplicate"),
    (CALM_FLINK, "events, changes_uid_of = SourceOperator", ""),
    (CALM_FLINK, f"events, {DROPS} SourceOperator", "Duplicate"),
    (CALM_FLINK, f"events, sums = true, {DROPS} StatefulOperator", "WrongSum"),
    (CALM_FLINK, f"events, {DROPS} SinkOperator", "Loss"),
    (CALM_FLINK, "events, sums = true, windows = true, resumes_after_drain = true", "WrongSum"),
    (STREAMS, "events, sums = true", ""),
    (STREAMS, "events, sums = true, logging_enabled = false", "WrongSum"),
    (STREAMS, "events, auto_offset_reset = Latest", "Loss"),
    ("KafkaStreams(", "events", "Duplicate"),
    ("KafkaStreams(", "events, deduplicates = true", "Duplicate Loss"),
    (CALM_STREAMS, "with_abort", ""),
    (CALM_STREAMS, "expiring, auto_offset_reset = NoReset", "Held"),
    (CALM_STREAMS, f"events, {LATE}", "Loss"),
    (CALM_STREAMS, f"events, {LATE}, grace_ms = 10", ""),
    (CALM_STREAMS, "events, suppresses = true", "Held"),
    (CALM_STREAMS, "events, sums = true, has_null_keys = true", "Loss"),
    (CALM_STREAMS, "events, production_exception_handler = Continue", "Loss"),
    (CALM_STREAMS, "events, offsets_expire = true", "Duplicate"),
    (CALM_STREAMS, "events, offsets_expire = true, auto_offset_reset = Latest", "Loss"),
    (CALM_STREAMS, "events, sums = true, renames_store = true", "WrongSum"),
    (CALM_STREAMS, "events, changes_application_id = true", "Duplicate"),
    (CALM_STREAMS, "events, shares_application_id = true", "Loss"),
    (CALM_STREAMS, "events, deduplicates = true, resets_application = true", ""),
    (CALM_STREAMS, "events, resets_application = true, cleans_up = true", "Duplicate"),
    ("Spark(", "events", "Duplicate"),
    ("Spark(", "socket", "Duplicate Loss"),
    ("Spark(", "events, checkpoint_location = false", "Duplicate Loss"),
    ("Spark(", "events, async_progress_tracking = true", "Duplicate"),
    (CALM_SPARK, "events, sums = true", ""),
    (CALM_SPARK, "events, starts_late = true", "Loss"),
    (CALM_SPARK, "events, starts_late = true, starting_offsets = Earliest", ""),
    (CALM_SPARK, "expiring", "Loss Held"),
    (CALM_SPARK, "expiring, fail_on_data_loss = false", "Loss"),
    (CALM_SPARK, "unkeyed", "Order"),
    (CALM_SPARK, "events, reorders = true", "Order"),
    (CALM_SPARK, "repeated, deduplicates = true", ""),
    (CALM_SPARK, "repeated, deduplicates = true, state_ttl = true", "Duplicate"),
    (CALM_SPARK, f"events, {LATE}", "Loss"),
    (CALM_SPARK, "events, windows = true, input_pauses = true", "Held"),
    (CALM_SPARK, "events, windows = true, input_pauses = true, output_mode = Update", ""),
    (CALM_SPARK, "events, ignores_errors = true", "Loss"),
    (CALM_SPARK, "events, shares_progress = true", "Loss"),
    (CALM_SPARK, "events, deletes_checkpoint = true", "Loss"),
    (CALM_SPARK, "events, deletes_checkpoint = true, starting_offsets = Earliest", "Duplicate"),
    (CALM_SPARK, "events, restores_older_checkpoint = true", "Duplicate"),
]
"""The beginning of a `use`, its input and further arguments, and the symptoms."""

IN_CI = ("events, sums = true", "expiring")


def cases() -> list[Any]:
    """One case for each line of `CASES`. CI runs those of `IN_CI`."""
    return [
        pytest.param(
            f"{start}input = {arguments})",
            set(symptoms.split()),
            id=f"{start}{arguments})".replace(" ", ""),
            marks=[] if arguments in IN_CI else [pytest.mark.nightly],
        )
        for start, arguments, symptoms in CASES
    ]


def pipeline_with(stage: str) -> File:
    return load(PIPELINE.replace("STAGE", stage), "one_stage.model")


@pytest.mark.nightly
@pytest.mark.parametrize(("stage", "symptoms"), cases())
def test_a_setting_has_exactly_these_symptoms(stage: str, symptoms: set[str]) -> None:
    found = plain_search(pipeline_with(stage)["all"], engine="reference", keep_going=True)
    assert {name for name in SYMPTOMS if found[name].trace} == symptoms
    assert {each.name for each in found.results if each.trace} <= symptoms


@pytest.mark.parametrize(
    ("stage", "reason"),
    [
        ("Flink(input = events, runtime_mode = BatchMode)", "only if its input is bounded"),
        ("Flink(input = events with (writer = SparkQuery))", "put a KafkaTopic before it"),
        ("Spark(input = events, sums = true, trigger = Continuous)", "rejects a query with state"),
    ],
)
def test_what_the_vendor_rejects_is_an_error(stage: str, reason: str) -> None:
    with pytest.raises(modelcheck.SpecError, match=reason):
        pipeline_with(stage)["all"]


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("file", "stage"),
    [
        ("streams/kafka_streams_v2", "KafkaStreams"),
        ("streams/spark_structured", "Spark"),
        ("streams/flink_2pc_db", "Flink"),
    ],
)
@pytest.mark.xdist_group("shipped")
def test_a_proved_model_refines_its_stage(file: str, stage: str) -> None:
    """The nightly run has the other checks of these files, with their broken variants."""
    found = outcome(file, "stage")
    assert found.as_expected is True
    assert stage in {each.name for each in found.results}
