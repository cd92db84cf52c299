"""No property is proved that a search violates.

The check and the random runs are switched off, so only a declared gap or the solver can object.
Each proof claims just the violated properties. With `-s`, each case prints how it has ended.
"""

from __future__ import annotations

from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

import pytest
from attrs import evolve

import modelcheck
from modelcheck.core.analysis.antecedent import lines_of
from modelcheck.core.analysis.equations import least_value
from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.model.constant import constant
from modelcheck.core.model.model import Initial
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import VIOLATED
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.proving.proof_search import model_to_search
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading import loader, shipped
from modelcheck.language.resolve.proof import instances
from modelcheck.pipelines.proofs.model import SinkProof
from modelcheck.pipelines.proofs.run import claimed_check, pipeline_plan, prove_pipeline
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.source import Source
from tests.loading import load
from tests.searching import plain_search

from .chains import check_of, text_of
from .test_verdicts import cases


def attempt(chain: str, properties: Collection[str]) -> SinkProof:
    file = load(text_of(chain))
    settings = Settings(properties={e: False for e in file.properties if e not in properties})
    options = ProofOptions(checks_first=False, self_check=False)
    (result,) = prove_pipeline(file, None, options, None, settings)
    (sink,) = result.sinks
    ending = "declared gap" if all(each.is_declared for each in sink.gaps) else "solver"
    reasons = "; ".join(each.reason for each in sink.gaps)
    print(f"\n{'PROVED' if sink.properties else ending}: {chain}: {reasons}")
    return sink


FAILING = {chain: failing for chain, failing in (each.values for each in cases()) if failing}


@pytest.mark.release
@pytest.mark.sample(60)
@pytest.mark.parametrize("chain", FAILING)
def test_a_pipeline_that_fails_is_not_proved(chain: str) -> None:
    assert not attempt(chain, FAILING[chain]).properties


def test_a_snapshot_of_repeated_keys_is_a_named_gap() -> None:
    source = "Debezium(snapshot_mode = WhenNeeded, fails_over = true)"
    sink = attempt(f"{source} | KafkaTopic | ConnectSink | {UPSERT}", ["sink.NoLoss"])
    assert not sink.properties and "only the last version of a row" in sink.gaps[0].reason


class Mistake(NamedTuple):
    """A change of one file of the library, and a pipeline that is correct without it."""

    chain: str
    file: str
    old: str
    new: str


UPSERT = "JdbcSink(insert_mode = Upsert, primary_key = EventId)"
COMMITTED = "KafkaTopic | Reader(isolation_level = ReadCommitted)"
CONSUMER = f"Consumer | {UPSERT}"
FLINK = "Flink(enable_checkpointing = true) | JdbcSink(transactional = true)"
FLINK_SUM = f"Flink(enable_checkpointing = true, sums = true) | {UPSERT}"
STREAMS = f"KafkaStreams(processing_guarantee = ExactlyOnceV2) | {COMMITTED}"
SPARK = "Spark.batches | DeltaSink"

MISTAKES = {
    "a consumer commits before it writes": Mistake(
        CONSUMER,
        "consumer",
        "not task.has_pending\n    task.commit_results(Offset, 0, 0)\n    save(task.now",
        "true\n    save(task.now",
    ),
    "a consumer restarts where it crashed": Mistake(
        CONSUMER,
        "consumer",
        "task.can_fail\n    task.restart(task.saved, 0)",
        "task.can_fail\n    task.restart(task.now, 0)",
    ),
    "a consumer finishes early": Mistake(
        CONSUMER,
        "consumer",
        "when task.has_read_all and not task.has_pending and",
        "when task.is_running and not task.has_pending and",
    ),
    "a transactional consumer has no fence": Mistake(
        f"Consumer(transactional_id = true) | {COMMITTED}",
        "consumer",
        "drawn, is_fenced)",
        "drawn, false)",
    ),
    "a checkpoint saves the current offsets": Mistake(
        FLINK, "flink", "checkpoint(mark.progress,", "checkpoint(task.now,"
    ),
    "a checkpoint commits results behind its barrier": Mistake(
        FLINK, "flink", "mark.progress, mark.length)", "mark.progress, len(task.log))"
    ),
    "a restart keeps the sum": Mistake(
        FLINK_SUM, "flink", "restored(p.state)", "restored(task.now.state)"
    ),
    "a zombie of Flink commits": Mistake(FLINK, "flink", "value, true)", "value, false)"),
    "a restart forgets the checkpoint, which only a second crash shows": Mistake(
        "Flink(enable_checkpointing = true, failures = 2) | JdbcSink(transactional = true)",
        "flink",
        "      restore(task.saved)\n",
        "      restore(task.saved)\n      task.saved := beginning\n",
    ),
    "a rebalance commits the open transaction": Mistake(
        STREAMS, "kafka_streams", "if is_exactly_once then 0 else len", "len"
    ),
    "Streams finishes without a commit": Mistake(
        STREAMS, "kafka_streams", "has_read_all and task.marks == []", "has_read_all"
    ),
    "Spark commits an unwritten batch": Mistake(
        SPARK, "spark", "commit_log and empty(query.runs[r].unwritten)", "commit_log"
    ),
    "a table takes the same batch again": Mistake(
        SPARK, "table_sinks", "batch.id >= own.id", "batch.id > own.id"
    ),
    "a task reads in any order": Mistake(
        CONSUMER, "task", "if reorders then offsets minus", "if true then offsets minus"
    ),
    "a task drops its third record": Mistake(
        f"Events(events = 3) | {CONSUMER}", "task", "let emits = ", "let emits = offset != 3 and "
    ),
    "a sum stops at two": Mistake(
        f"Events(events = 3) | {FLINK_SUM}",
        "task",
        "let own = total_in(s) + value",
        "let own = min(2, total_in(s) + value)",
    ),
    "a job remembers only the last event": Mistake(
        "Events(has_duplicate = true) | Flink(enable_checkpointing = true, deduplicates = true)"
        " | JdbcSink(transactional = true)",
        "task",
        "seen_in(s) union {r.event}",
        "{r.event}",
    ),
    "a table compares versions the wrong way": Mistake(
        "Consumer"
        " | JdbcSink(insert_mode = Upsert, primary_key = EntityKey, compares_version = true)",
        "row_sinks",
        "version(ws[j]) >= version(ws[i])",
        "version(ws[j]) <= version(ws[i])",
    ),
    "a service remembers only the last call": Mistake(
        "Consumer | HttpCall(idempotency_key = EventId)",
        "outcome",
        "exists j in 1..i - 1: is_same_row",
        "exists j in 1..i - 1: j == i - 1 and is_same_row",
    ),
    "a retry loses the write": Mistake(
        "Consumer(failures = 0)"
        " | HttpCall(idempotency_key = EventId, retries_after_timeout = true)",
        "row_sinks",
        "network.suffer(Repeated(offset))",
        "network.suffer(Lost(offset))",
    ),
}


def path_of(mistake: Mistake) -> Path:
    return shipped.specs_directory() / "pipeline" / f"{mistake.file}.model"


def test_each_mistake_has_one_place_in_the_library() -> None:
    places = {name: path_of(e).read_text("utf-8").count(e.old) for name, e in MISTAKES.items()}
    assert places == dict.fromkeys(MISTAKES, 1)


@pytest.mark.release
@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_in_a_stage_is_not_proved(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    mistake = MISTAKES[name]
    read_source = loader.read_source

    def planted(path: Path) -> Source:
        source = read_source(path)
        if path.samefile(path_of(mistake)):
            return Source(source.path, source.text.replace(mistake.old, mistake.new))
        return source

    monkeypatch.setattr(loader, "read_source", planted)
    outcome = plain_search(check_of(mistake.chain), engine="reference", keep_going=True)
    violated = [each.name for each in outcome.results_of("sink") if each.verdict in VIOLATED]
    assert violated
    sink = attempt(mistake.chain, violated)
    assert not sink.properties
    assert not any(each.is_declared for each in sink.gaps)


@pytest.mark.release
@pytest.mark.sample(2)
@pytest.mark.parametrize("chain", dict.fromkeys(each.chain for each in MISTAKES.values()))
def test_without_the_mistake_the_pipeline_is_proved(chain: str) -> None:
    assert modelcheck.prove(load(text_of(chain)), threads=1)


@pytest.mark.nightly
@pytest.mark.parametrize(
    "chain",
    [
        (
            "KafkaProducer(client = Librdkafka, max_in_flight = 1, failures = 0) | KafkaTopic"
            f" | {CONSUMER}"
        ),
        f"Debezium | KafkaTopic | {FLINK_SUM}",
        f"Dataflow | {UPSERT}",
        STREAMS,
        SPARK,
    ],
)
@deep_recursion()
def test_no_capacity_of_a_check_keeps_a_long_run_from_reaching_the_sink(chain: str) -> None:
    """The goals are about complete runs, so they would hold vacuously beyond such a capacity."""
    file = load(text_of(chain))
    plan = pipeline_plan(file, claimed_check(file, "only"))
    assert plan.file is not None
    instance = instances(plan.file, "only")({"EVENTS": 12, "ROOM": 14, "A": 11, "B": 12, "UNIT": 2})
    assert instance is not None
    model = model_to_search(instance, {})
    initial = list(model.initial)
    for position in instance.fixed:  # one assignment of keys, of 12 ** 12
        type_ = model.variables[position].type
        initial[position] = Initial(constant(type_, least_value(type_)))
    semantics = Semantics(evolve(model, initial=tuple(initial)))
    state = next(state for state, _ in semantics.initial_states())
    tests = lines_of(model.property("sink.Arrives"))
    is_complete = semantics.evaluators.of(next(e.triggered for e in tests if e.triggered))
    while not is_complete(Frame(state, {})):
        steps = (each for each in semantics.successors(state) if not each.action.fault)
        state = next(each.after for each in steps if each.after and each.after != state)


def test_an_overwrite_is_violated_although_the_user_has_a_parameter_for_the_events() -> None:
    chain = (
        "Events(events = EVENTS, keys = 2) | KafkaTopic | Consumer"
        " | JdbcSink(insert_mode = Upsert, primary_key = EntityKey)"
    )
    file = load(f"{text_of(chain)}param EVENTS: 1..3 = 2\n")
    (result,) = modelcheck.prove(file, threads=1)
    assert result.verdict is ProofVerdict.VIOLATED and "wrong order" in str(result)


DOUBLES_FROM_THREE = """\
template Doubles(input: Stream)
  let rows = records_of(input.entries, false)
  use Outcome(input = input, rows = rows, writes(_) = rows,
      rows_with(_) = if len(rows) > 2 then rows ++ rows else rows)

extend Doubles
  corollary Receives using input
    records_keep(perfect, rows, input.evidence)
"""


def test_a_goal_reads_the_same_argument_of_outcome_as_its_property() -> None:
    file = load(text_of("Doubles") + DOUBLES_FROM_THREE)
    (result,) = prove_pipeline(file, None, ProofOptions(checks_first=False), None, None)
    (gap,) = result.sinks[0].gaps
    assert gap.properties == ("sink.NoDuplicates",)
    assert "Events.no_deadlock" in result.caveats.declared


def test_the_help_for_a_setting_that_depends_on_a_size_needs_no_proof_block() -> None:
    file = load(text_of("Events(events = N) | Reader") + "param N: EventNumber = 2\n")
    with pytest.raises(modelcheck.SpecError) as raised:
        pipeline_plan(file, claimed_check(file, "only"))
    assert "write `1..3`" in raised.value.diagnostics[0].help[0]
