"""What a result says about a writer beside its verdict. The verdicts are in `verdicts.txt`."""

from __future__ import annotations

import pytest

from modelcheck.checking.search import search
from modelcheck.core.model.view import ModuleSetting
from modelcheck.engines.native.options import SearchOptions
from modelcheck.report.caveats import file_notes
from modelcheck.support.diagnostics import SpecError
from tests.searching import plain_search

from .chains import check_of

IS_IDLE = {
    "Debezium(failures = 0, snapshot_mode = NoData, fails_in_snapshot = true)": True,
    "KafkaProducer(largest_record_bytes = 2000000, max_request_size = 3000000)": False,
    "KafkaProducer(longest_outage_ms = 119999)": True,
    "KafkaProducer(longest_outage_ms = 1, client = Librdkafka, loses_responses = false)": False,
    "KafkaProducer(longest_response_ms = 1000)": True,
    "KafkaProducer(longest_response_ms = 120000)": False,
    "Flink(failures = 0) | KafkaSink(longest_delay_ms = 0)": False,
    "Consumer(failures = 0, longest_record_ms = 599)": True,
    "Consumer(failures = 0, longest_record_ms = 600)": False,
    "Consumer(failures = 0, is_new_group = true, auto_offset_reset = NoReset)": False,
    "Debezium(failures = 0, has_existing_rows = true)": True,
    "Debezium(failures = 0, has_existing_rows = true, snapshot_mode = NoData)": False,
    "Debezium(failures = 0, database = MySql, recovers_schema_history = true)": True,
    "KafkaStreams(failures = 0, cleans_up = true)": True,
    "KafkaStreams(failures = 0, cleans_up = true, resets_application = true)": False,
    "KafkaStreams(failures = 0, offsets_expire = true)": False,
}


@pytest.mark.nightly
@pytest.mark.parametrize("writer", IS_IDLE)
def test_only_a_fault_that_no_run_has_gets_a_note(writer: str) -> None:
    check = check_of(f"{writer} | KafkaTopic | Reader")
    outcome = plain_search(check, engine="reference", keep_going=True)
    assert outcome.complete
    assert any(each.id == "idle-fault" for each in outcome.warnings) == IS_IDLE[writer]


def assumed_by(writer: str) -> set[str]:
    return {each.name for each in check_of(f"{writer} | KafkaTopic | Reader").model.assumptions}


@pytest.mark.nightly
@pytest.mark.parametrize("connector", ["Debezium", "ConnectSource"])
def test_an_exactly_once_source_assumes_distributed_workers(connector: str) -> None:
    def named(support: str) -> list[str]:
        source = f"{connector}(failures = 0, exactly_once_source_support = {support})"
        check = check_of(f"{source} | KafkaTopic | Reader")
        outcome = search(check, SearchOptions(engine="reference"))
        return [note for note in file_notes([outcome]) if note.startswith("assumed")]

    (always,) = named("false")
    first, note = named("true")
    assert first == always and "no_crashes_or_restarts" in always
    assert "distributed_workers" in note


@pytest.mark.nightly
def test_the_retries_of_a_producer_without_idempotence_are_tried_or_named() -> None:
    assert "no_producer_retries" in assumed_by("Debezium")
    assert "no_producer_retries" not in assumed_by("Debezium | KafkaProducer")
    assert "no_producer_retries" not in assumed_by("Consumer(client = Librdkafka)")


def settings_of(chain: str, template: str) -> dict[str, ModuleSetting]:
    (view,) = (each for each in check_of(chain).model.views if each.template == template)
    return {each.name: each for each in view.settings}


PREFIXES = {"Debezium": "producer.override.", "Spark | SparkKafkaSink": "kafka.", "Consumer": ""}


@pytest.mark.nightly
@pytest.mark.parametrize("writer", PREFIXES)
def test_the_settings_of_a_producer_have_the_prefix_of_its_writer(writer: str) -> None:
    settings = settings_of(f"{writer} | KafkaProducer | KafkaTopic | Reader", "KafkaProducer")
    del settings["socket_timeout_ms"]  # only librdkafka has it
    del settings["transactional"]  # only valid directly after Events, which has no prefix
    with pytest.raises(SpecError, match="follows Events"):
        check_of(f"{writer} | KafkaProducer(transactional = true) | KafkaTopic | Reader")
    spellings = {name: each.vendor for name, each in settings.items() if each.vendor}
    assert "acks" in spellings
    for name, spelling in spellings.items():
        assert spelling.startswith(PREFIXES[writer] + name.replace("_", "."))


def test_compaction_is_not_proposed_for_records_without_keys() -> None:
    settings = settings_of("KafkaTopic(has_keys = false) | Reader", "KafkaTopic")
    assert "Compact" not in settings["cleanup_policy"].others
