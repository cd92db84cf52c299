"""The lemmas of the stages prove the pipelines that they should, and declare a gap for the others.

With `-s`, the tests for a release print their figures.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from benchmarks.proofs.files import PIPELINES
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading.file import File
from modelcheck.pipelines.proofs.model import SinkProof
from modelcheck.pipelines.proofs.run import prove_pipeline
from tests.loading import load, load_once
from tests.markers import nightly_if, release_if
from tests.samples import Sample
from tests.unit.engines.solver.second_solver import answer, entries

from .chains import text_of
from .test_verdicts import cases


def proved_sinks(file: File, options: ProofOptions) -> tuple[SinkProof, ...]:
    (result,) = prove_pipeline(file, None, options, None, None)
    assert result.sinks
    return result.sinks


def assert_exactly_once(name: str, options: ProofOptions) -> None:
    bounds = (("web", "it never crashes (failures = 0)"),) if name == "producer_retries" else ()
    for sink in proved_sinks(load_once(PIPELINES[name]), options):
        assert (sink.gaps, sink.bounds) == ((), bounds)
        assert len(sink.properties) == 5
        assert sink.covers == ("events", "crashes", "zombies")


SIMILAR = ("clicks", "debezium_upsert", "order_of_each_key", "spark_to_iceberg", "streams")
"""Each of these has the stages of another pipeline, or only stages that others have too."""


@pytest.mark.sample(1)
@pytest.mark.parametrize(
    "name",
    release_if(
        lambda case: case.values[0] in SIMILAR,
        nightly_if(lambda case: case.values[0] != "flink_to_kafka", map(pytest.param, PIPELINES)),
    ),
)
def test_a_pipeline_is_proved_without_a_lemma_of_its_own(name: str) -> None:
    assert_exactly_once(name, ProofOptions(checks_first=False))


@pytest.mark.release
@pytest.mark.parametrize("seed", [1, 2, 3])
@pytest.mark.parametrize("name", PIPELINES)
def test_it_is_proved_with_other_seeds(name: str, seed: int) -> None:
    assert_exactly_once(name, ProofOptions(seed=seed, checks_first=False, self_check=False))


@pytest.mark.release
@pytest.mark.sample(3)
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("name", PIPELINES)
def test_the_second_solver_contradicts_no_query(name: str, tmp_path: Path, sample: Sample) -> None:
    options = ProofOptions(certificate=tmp_path, checks_first=False, self_check=False)
    assert_exactly_once(name, options)
    folder = tmp_path / "correct"
    said = [answer(folder / each["file"]) for each in sample(entries(folder), 50)]
    print(f"\n{name}: {said.count('unsat')} of {len(said)} confirmed")
    assert all(each == "unsat" or each.startswith("unknown") for each in said)
    assert said.count("unsat") >= len(said) / 2


@pytest.mark.release
@pytest.mark.sample(20)
@pytest.mark.parametrize("chain", [each.id for each in cases() if not each.values[1]])
def test_a_correct_pipeline_is_proved_or_has_a_declared_gap(chain: str) -> None:
    (sink,) = proved_sinks(load(text_of(chain)), ProofOptions(checks_first=False))
    print(f"\n{chain}: {'; '.join(each.reason for each in sink.gaps) or 'PROVED'}")
    assert all(each.is_declared for each in sink.gaps)


UPSERT = "JdbcSink(insert_mode = Upsert, primary_key = EventId)"
WHOLE_ROW = "JdbcSink(insert_mode = Upsert, primary_key = WholeRow)"

OTHER_SETTINGS = [
    f"Flink(enable_checkpointing = true, checkpointing_mode = AtLeastOnce) | {UPSERT}",
    (
        "Flink(enable_checkpointing = true, sums = true, starting_offsets = CommittedOffsets,"
        f" auto_offset_reset = Earliest) | {WHOLE_ROW}"
    ),
    (
        "Events(is_bounded = true) | Flink(runtime_mode = BatchMode, restart_strategy = true)"
        " | FileSink"
    ),
    f"KafkaStreams | {UPSERT}",
    "KafkaStreams(failures = 0, sums = true, deterministic = false) | JdbcSink",
    (
        "Events(keys_repeat = false) | Dataflow(streaming_mode = AtLeastOnce, deduplicates = true,"
        " sums = true, stable_input = true) | HttpCall(idempotency_key = GeneratedId)"
    ),
    (
        "Events(has_duplicate = true) | KafkaTopic(partitions = 2) | Spark(deterministic = false,"
        f" skips_written_batches = true) | {UPSERT}"
    ),
    "Spark.batches | DeltaSink(merge_key = EntityKey, txn_app_id = FixedAppId)",
    (
        "KafkaProducer(client = Librdkafka, failures = 1, resends = true) | KafkaTopic"
        " | Consumer(thread_pool = true, finishes_batch = true, runs_twice = true)"
        " | JdbcSink(insert_mode = Upsert, primary_key = EntityKey, compares_version = true,"
        " retries_after_timeout = true)"
    ),
    (
        "Consumer(transactional_id = true, sums = true) | KafkaTopic"
        " | Consumer(deduplicates = true, sums = true) | JdbcSink"
    ),
]
"""These choose combinations of lemmas that neither `PIPELINES` nor `verdicts.txt` has."""


@pytest.mark.release
@pytest.mark.parametrize("chain", OTHER_SETTINGS)
def test_the_lemmas_cover_other_settings(chain: str) -> None:
    (sink,) = proved_sinks(load(text_of(chain)), ProofOptions(checks_first=False))
    assert not sink.gaps
