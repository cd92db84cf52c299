"""The repairs that `matrix` finds for ordinary pipelines are those that the vendors recommend."""

from __future__ import annotations

from functools import partial

import pytest

from modelcheck.checking.variants.arguments import ArgumentVariants
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.view import Change
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.dispatch import search
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import instance_for_verdicts
from modelcheck.pipelines.repairs.alternatives import list_repairs
from modelcheck.pipelines.repairs.result import RepairProposal
from modelcheck.support.source import Source

from .chains import text_of


def repairs_of(chain: str) -> tuple[RepairProposal, ...]:
    file = loader.load_source(Source("chain.model", text_of(chain)))
    variants = ArgumentVariants(lambda changes: file.instance("only", changes=changes), Variants())
    outcome = variants.outcome(())
    assert outcome is not None
    (sink,) = list_repairs(variants, outcome).modules
    assert not sink.unconfirmed
    return sink.repairs


def arguments(repair: RepairProposal) -> str:
    return ", ".join(f"{each.setting} = {each.value}" for each in repair.changes)


ONLY_REPAIRS = {
    "KafkaTopic(longest_lag_ms = 700000000) | Reader": "retention_ms = 700000001",
    "KafkaTopic(loses_disk = true) | Reader": "replication_factor = 3, min_insync_replicas = 2",
    "KafkaStreams | KafkaTopic | Reader": (
        "processing_guarantee = ExactlyOnceV2, isolation_level = ReadCommitted"
    ),
    "Flink(enable_checkpointing = true) | KafkaSink | KafkaTopic | Reader": (
        "delivery_guarantee = ExactlyOnce, transaction_timeout_ms = 900000, "
        "isolation_level = ReadCommitted"
    ),
    "KafkaProducer(acks = One, enable_idempotence = false, failures = 0) | KafkaTopic | Reader": (
        "acks = All, enable_idempotence = true"
    ),
    "KafkaProducer | KafkaTopic | Consumer(deduplicates = true) | JdbcSink": "resends = true",
    "KafkaProducer(largest_record_bytes = 2000000, failures = 0) | KafkaTopic | Reader": (
        "max_request_size = 2000100, max_message_bytes = 2000100"
    ),
}


@pytest.mark.nightly
@pytest.mark.parametrize("chain", ONLY_REPAIRS)
def test_a_pipeline_has_exactly_this_repair(chain: str) -> None:
    (repair,) = repairs_of(chain)
    assert arguments(repair) == ONLY_REPAIRS[chain] and not repair.remaining


@pytest.mark.nightly
def test_a_delay_stops_the_loss_of_a_jdbc_source_and_its_duplicates_remain() -> None:
    (repair,) = repairs_of("JdbcSource(mode = Incrementing) | KafkaTopic | Reader")
    assert arguments(repair) == "mode = TimestampIncrementing, timestamp_delay_interval_ms = 60000"
    assert repair.remaining == {"sink.NoDuplicates"}
    assert repair.properties[0] == "sink.NoLoss", "no repair may accept a loss in exchange"


@pytest.mark.nightly
def test_a_consumer_without_automatic_commits_is_told_what_its_code_must_do() -> None:
    chain = "Consumer(client = Librdkafka) | JdbcSink(insert_mode = Upsert, primary_key = EventId)"
    assert [(e.vendor, e.code) for each in repairs_of(chain) for e in each.changes.values()] == [
        ("enable.auto.commit=false", "commit the offset after the write"),
        ("enable.auto.offset.store=false", "store the offset after the write"),
    ]


@pytest.mark.nightly
@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    "chain", ["KafkaProducer | KafkaTopic | Reader", "Consumer(failures = 0) | JdbcSink"]
)
def test_a_shared_search_gives_what_the_variants_own_search_gives(chain: str) -> None:
    file = loader.load_source(Source("chain.model", text_of(chain)))
    model = file["only"].model
    incidents = [
        tuple(Change(e.stage, *each) for each in e.arguments) for e in model.pipeline.incidents
    ]
    options = SearchOptions(engine="reference", keep_going=True)
    build = partial(instance_for_verdicts, file, "only", Settings(), is_described=False)
    assert {each.is_assumed_away for each in build(()).model.pipeline.incidents} == {None}, (
        "it is unknown"
    )
    variants = ArgumentVariants(build, Variants(options))
    tried = [*incidents, *((each,) for each in model.changes)]
    outcomes = {e: outcome for e in tried if (outcome := variants.outcome(e)) is not None}
    assert len({id(each.stats) for each in outcomes.values()}) < len(outcomes), "some are shared"
    for changes, shared in outcomes.items():
        own = search(file.instance("only", changes=changes), options)
        assert shared.stats.enabled == own.stats.enabled
        assert [each.verdict for each in shared.results] == [each.verdict for each in own.results]
