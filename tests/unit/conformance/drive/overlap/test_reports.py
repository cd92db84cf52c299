"""The report of a race, its picture, and its schedule as a regression test."""

from __future__ import annotations

import json
from xml.etree import ElementTree

import pytest

import modelcheck
from modelcheck import SpecError, Status
from modelcheck.conformance.drive.report import record

from .subjects import COUNTER, JOBS, Counter, Jobs
from .test_races import InMemory


@pytest.mark.slow
def test_the_report_shows_the_line_the_statement_and_why_each_order_fails(drive):
    text = " ".join(str(drive(JOBS, Jobs, "cancel")).split())
    for part in (
        "a race: cancel is not atomic",
        "1 cancel is paused before `update job set status = 'Cancelled' where True`",
        "subjects.py:",
        'in change self.db.execute(f"update job set',
        "2 claim(w1) 3 cancel continues",
        "if cancel, then claim(w1): claim(w1) would change nothing, but it set job.status to",
        "if claim(w1), then cancel: job.status would be Running, but is Cancelled",
        'schedule=["cancel [pause 2] claim(w1)"]',
    ):
        assert part in text


@pytest.mark.slow
def test_the_picture_and_json_have_the_overlapping_calls(drive, tmp_path):
    result = drive(JOBS, Jobs, "claim", svg=tmp_path / "race.svg")
    texts = list(ElementTree.parse(tmp_path / "race.svg").getroot().itertext())
    assert {"w1", "claim(w1)", result.failure.timeline[1].call} <= set(texts)
    failure = json.loads(json.dumps(record(result)))["failure"]
    assert [each["role"] for each in failure["timeline"]] == ["paused", "during pause", "continues"]
    assert "self.db.execute" in failure["timeline"][0]["stack"][-1]["source"]


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("racy", ["claim", "rescue"])
def test_a_schedule_fails_in_its_first_run_and_passes_after_the_fix(drive, racy):
    schedule = list(drive(JOBS, Jobs, racy).failure.schedule)
    again = drive(JOBS, Jobs, racy, schedule=schedule)
    assert (again.status, again.runs) == (Status.FAIL, 1)
    assert list(again.failure.schedule) == schedule
    assert drive(JOBS, Jobs, schedule=schedule)


@pytest.mark.slow
def test_a_schedule_still_finds_a_race_whose_pause_has_moved(drive):
    result = drive(JOBS, Jobs, "claim", schedule=["claim(w1) [pause 7] claim(w2)"])
    assert result.failure.schedule == ("claim(w1) [pause 2] claim(w2)",)


def test_a_schedule_whose_call_cannot_pause_does_not_pass(drive):
    class Plain(Counter):
        def add(self, c):
            self.value += 1

    result = drive(COUNTER, Plain, schedule=["add(c1) [pause 1] add(c2)"])
    assert result.status is Status.UNDECIDED


@pytest.mark.slow
def test_a_report_in_python_suggests_a_keyword_and_no_option(drive):
    class NeverCancelled(InMemory):
        interrupts = {"add": "cancellation"}
        atomic = ("add",)

    text = " ".join(str(drive(COUNTER, NeverCancelled)).split())
    assert 'add `waive=["add.interrupts"]`' in text and "--" not in text
    assert drive(COUNTER, NeverCancelled, waive=["add.interrupts"])


def test_a_failure_without_an_overlap_has_a_schedule_too(drive):
    class Stuck(Counter):
        def add(self, c):
            self.value = 1

    schedule = drive(COUNTER, Stuck).failure.schedule
    assert len(schedule) == 2
    assert drive(COUNTER, Stuck, schedule=schedule).status is Status.FAIL


@pytest.mark.slow
@pytest.mark.parametrize(
    "schedule",
    [
        ["add(c3)"],
        ["add(c1) [pause 0] add(c2)"],
        ["add(c1) [pause 1] subtract"],
        ["add(c1)"] * 4,
        ["add(c1)", "add(c1)", "add(c1) [pause 1] add(c2)"],
        ["[initial state 2]", "add(c1)"],
    ],
)
def test_a_schedule_that_does_not_fit_the_model_is_an_error(drive, schedule):
    with pytest.raises(SpecError, match="in the schedule"):
        drive(COUNTER, InMemory, schedule=schedule)


def test_a_reason_that_rules_out_every_order_is_given_once(drive):
    result = drive(COUNTER, InMemory)
    assert len(result.failure.orders) == 2
    text = " ".join(str(result).split())
    assert "in every order of these calls: counter.value would be 2, but is 1" in text
    assert text.count("would be") == 1


def test_the_report_shows_the_users_line_and_not_those_of_an_orm(drive):
    orm = {"__name__": "sqlalchemy.engine"}
    source = "def execute(run, n=5):\n    return execute(run, n - 1) if n else run()"
    exec(compile(source, "/site-packages/sqlalchemy/engine.py", "exec"), orm)
    library = {"__name__": "locks", "execute": orm["execute"]}
    exec(
        compile("def take(run, **_):\n    execute(run)", "/site-packages/locks.py", "exec"), library
    )
    take = library["take"]

    class Layered(Counter):
        def add(self, c):
            value = self.value
            take(modelcheck.pause, password="hunter2")
            self.value = value + 1

    result = drive(COUNTER, Layered)
    assert [each.function for each in result.failure.timeline[0].stack] == ["add", "take"]
    assert 'password="..."' in str(result) and "hunter2" not in str(result) + str(record(result))
