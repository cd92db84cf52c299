"""A pipeline has the failures that every deployment meets, or its result says that it has not."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

import modelcheck
from modelcheck.pipelines.faults import missing_failures, routine_faults
from tests.command import run
from tests.loading import load
from tests.protocols.pipelines.chains import check_of, text_of
from tests.searching import plain_search

from .files import edited, path_of

CASE = "producer_crash"


EDIT = re.compile(r"`(\w+ = \w+)` in (\w+)")


def edits_in(report: str) -> list[tuple[str, str]]:
    """Return the arguments that a report proposes, each with its stage."""
    return EDIT.findall(" ".join(report.split()).partition("to accept that risk")[2])


def applied(text: str, edits: list[tuple[str, str]]) -> str:
    for argument, stage in edits:
        text = text.replace(f") as {stage}\n", f", {argument}) as {stage}\n")
    return text


@pytest.mark.slow
def test_the_crash_of_a_producer_fails_the_command_pytest_and_the_api(
    project: pytest.Pytester,
) -> None:
    (project.path / "clicks.model").write_bytes(path_of(CASE).read_bytes())
    ran = run("check", "clicks.model")
    assert ran.code == 1 and "this happens only if web crashes" in ran.out
    assert "only with `resends = false`" in ran.out
    tested = project.runpytest("clicks.model")
    tested.assert_outcomes(failed=1)
    outcome = modelcheck.check(edited(CASE), "deployed")
    assert not outcome and outcome["table.NoLoss"].faults == ("web.crash",)
    edits = edits_in(ran.out)
    assert edits == [("failures = 0", "web")]
    for report in (tested.stdout.str(), modelcheck.describe(outcome)):
        assert edits_in(report)[:1] == edits
    text = applied(path_of(CASE).read_text("utf-8"), edits)
    (project.path / "clicks.model").write_text(text, "utf-8")
    assert run("check", "clicks.model").code == 0


DEFAULT_FAULTS = {
    "KafkaProducer(client = Librdkafka) | KafkaTopic | Reader": ["failures", "loses_responses"],
    "KafkaProducer(resends = true) | KafkaTopic | Reader": ["failures"],
    "KafkaProducer | KafkaTopic | Consumer | JdbcSink": ["failures", "failures"],
    "KafkaTopic | ConnectSink(errors_tolerance = All) | JdbcSink": ["failures", "has_bad_record"],
    "KafkaTopic | KafkaStreams | KafkaTopic | Reader": ["failures"],
    "Debezium | KafkaTopic | Reader": ["failures"],
    "Flink | JdbcSink": ["failures"],
    "Spark | JdbcSink": ["failures"],
}


@pytest.mark.nightly
@pytest.mark.parametrize("chain", DEFAULT_FAULTS)
def test_the_edit_against_default_faults_makes_the_check_pass(chain: str) -> None:
    edits = edits_in(modelcheck.describe(modelcheck.check(load(text_of(chain)), "only")))
    assert sorted(argument.split()[0] for argument, _ in edits) == DEFAULT_FAULTS[chain]
    assert modelcheck.check(load(applied(text_of(chain), edits)), "only")


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("chain", "added"),
    [
        ("Dataflow | JdbcSink", ""),  # it also fails without a fault
        ("KafkaProducer | KafkaTopic(loses_disk = true) | Reader", ""),  # the file asks for this
        ("Consumer(client = Librdkafka) | JdbcSink", "  expect sink.NoLoss fails\n"),
    ],
)
def test_no_edit_is_named_after_which_the_check_would_still_fail(chain: str, added: str) -> None:
    result = modelcheck.check(load(text_of(chain) + added), "only")
    assert not result and not edits_in(modelcheck.describe(result))


@pytest.mark.nightly
def test_the_proof_and_the_audit_have_that_crash_too() -> None:
    assert not modelcheck.prove(edited(CASE), threads=1)
    audit = modelcheck.audit(load(text_of("KafkaProducer | KafkaTopic | Reader")))
    text = " ".join(modelcheck.describe(audit).split())
    assert "In the check `only`, sink loses events" in text
    assert "stage_2: resends = true else sink loses events if stage_2 crashes" in text


@pytest.mark.slow
def test_a_retry_of_librdkafka_reorders_records_without_a_producer_stage() -> None:
    chain = "Consumer(client = Librdkafka, failures = 0) | KafkaTopic | Reader"
    outcome = plain_search(check_of(chain), engine="reference", keep_going=True)
    assert outcome["sink.InOrder"].faults == ("stage_3.retry_late",)


ASSUMED = {
    "KafkaProducer(failures = 0) | KafkaTopic | Reader": "KafkaProducer.producer_stays_up",
    "KafkaTopic | Reader": "KafkaTopic.producer_stays_up",
    "Consumer(failures = 0) | JdbcSink": "Task.no_crashes_or_restarts",
}


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("chain", ASSUMED)
def test_a_crash_that_is_left_out_is_named_as_assumed(chain: str, tmp_path: Path) -> None:
    (tmp_path / "mine.model").write_text(text_of(chain), "utf-8")
    command = ("check", "mine.model", "--engine", "reference")
    ran = run(*command, cwd=tmp_path)
    name = ASSUMED[chain].partition(".")[2]
    assert ran.code == 0 and f"assumed: {name}, for `stage_2`\n" in ran.out
    (file,) = json.loads(run(*command, "--format", "json", cwd=tmp_path).out)["files"]
    assumptions = file["assumptions"]
    assert ASSUMED[chain] in [each["description"] for each in assumptions]


@pytest.mark.parametrize("writer", ["KafkaProducer", "Debezium", "Consumer | KafkaProducer"])
@pytest.mark.slow
def test_the_defaults_of_a_writer_leave_out_no_routine_failure(writer: str) -> None:
    model = check_of(f"{writer} | KafkaTopic | Reader").model
    assert not missing_failures(model)
    assert not [stage.name for stage in model.pipeline.stages if stage.assumed_failures]


@pytest.mark.nightly
def test_a_crash_that_the_file_accepts_is_one_incident_of_the_audit() -> None:
    file = load(text_of("KafkaProducer(failures = 0) | KafkaTopic | Reader"))
    model = file["only"].model
    assert "stage_2.crash" not in routine_faults(model) and not missing_failures(model)
    text = " ".join(modelcheck.describe(modelcheck.audit(file)).split())
    assert "stage_2: resends = true else sink loses events if stage_2 crashes" in text
    assert "undecided" not in text
