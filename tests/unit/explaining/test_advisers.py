"""Advisers can mislead, fail or take a pass away. None of them can give one."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from attrs import evolve

import modelcheck
from benchmarks.search.advisers import counting
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.advice import Advice
from modelcheck.core.results.check_result import CheckResult, LargerInstances, SmallerInstances
from modelcheck.core.results.outcome import AtLimit, Verdict
from modelcheck.explaining import advisers, file_advisers
from modelcheck.explaining.file_advisers import FileAdvice
from modelcheck.support.stopping import OutOfTime
from tests.command import run
from tests.corpus import ROOT
from tests.markers import nightly_after, release_after

from .test_grow import protocol

BROKEN = re.findall(r"```model\n(.*?)```", (ROOT / "README.md").read_text("utf-8"), re.DOTALL)[0]
REPAIRED = BROKEN.replace("volatile voted_for", "durable voted_for")

OF_A_CHECK = [adviser.name for _, adviser in advisers.OF_A_CHECK]
OF_A_FILE = [adviser.name for adviser in file_advisers.OF_A_FILE]
every_adviser = pytest.mark.parametrize("name", [*OF_A_CHECK, *OF_A_FILE])


@pytest.fixture
def check_with(tmp_path, monkeypatch):
    """Check a model with one adviser replaced by a function, which is called for any verdict."""

    def check(text, name, advise, *options):
        calls = []

        def counted(case, deadline):
            calls.append(case)
            return advise(case)

        def replaced(adviser):
            return (
                evolve(adviser, advise=counted, applies=None) if adviser.name == name else adviser
            )

        of_a_check = tuple((topic, replaced(each)) for topic, each in advisers.OF_A_CHECK)
        monkeypatch.setattr(advisers, "OF_A_CHECK", of_a_check)
        monkeypatch.setattr(
            file_advisers, "OF_A_FILE", tuple(map(replaced, file_advisers.OF_A_FILE))
        )
        (tmp_path / "election.model").write_text(text, "utf-8")
        ran = run("check", "election.model", "-j1", *options, cwd=tmp_path)
        assert calls
        return ran

    return check


def raising(error):
    def advise(case):
        raise error

    return advise


def passing_result(case) -> CheckResult:
    """The check's own result, with every verdict turned into `holds`."""
    result = case.result if isinstance(case, advisers.CheckCase) else case.outcomes[0]
    holding = tuple(evolve(each, verdict=Verdict.HOLDS, trace=None) for each in result.results)
    passing = evolve(
        result, results=holding, complete=True, as_expected=True, unmet_expectations=()
    )
    assert passing
    return passing


def best_advice(case) -> Advice | FileAdvice:
    """All that advice can say in favour of a check."""
    if not isinstance(case, advisers.CheckCase):
        return FileAdvice(vacuity=())
    return Advice(
        stopped_actions={"OneLeader": AtLimit(("a limit",))},
        causes=(),
        smaller_instances=SmallerInstances(),
        larger_instances=LargerInstances(Settings({"N": 3}), ((4,),), None, ()),
    )


def test_no_two_advisers_have_the_same_name():
    assert len({*OF_A_CHECK, *OF_A_FILE}) == len(OF_A_CHECK) + len(OF_A_FILE)


@every_adviser
@pytest.mark.slow
def test_an_adviser_that_raises_is_reported_beside_the_verdict(name, check_with):
    ran = check_with(BROKEN, name, raising(ValueError("planted")))
    assert ran.code == 70 and name in ran.err
    assert "FAIL  three_nodes  expected to hold, but OneLeader fails" in ran.out


@every_adviser
@pytest.mark.slow
def test_an_adviser_cannot_return_a_verdict(name, check_with):
    ran = check_with(BROKEN, name, passing_result)
    assert ran.code == 70 and "FAIL  three_nodes" in ran.out and "PASS" not in ran.out


@pytest.mark.slow
@every_adviser
def test_no_advice_makes_a_failure_pass(name, check_with):
    ran = check_with(BROKEN, name, best_advice)
    assert ran.code == 1 and "FAIL  three_nodes" in ran.out and "PASS" not in ran.out


def test_earlier_advice_does_not_silence_the_objection_of_grow(check_with):
    fails_when_larger = protocol(guard="node.term < MAX")
    ran = check_with(fails_when_larger, "notes", best_advice, "--grow", "1000s")
    assert ran.code == 1 and "Early fails" in ran.out


def test_an_error_in_choosing_the_advisers_is_reported_beside_the_verdict(tmp_path, monkeypatch):
    monkeypatch.setattr(advisers.CheckCase, "causes", property(raising(ValueError("planted"))))
    (tmp_path / "election.model").write_text(BROKEN, "utf-8")
    ran = run("check", "election.model", "-j1", cwd=tmp_path)
    assert ran.code == 70 and "runs without faults" in ran.err
    assert "FAIL  three_nodes  expected to hold, but OneLeader fails" in ran.out


def test_only_explanations_are_taken_from_the_code_that_explains_runs(tmp_path, monkeypatch):
    monkeypatch.setattr(
        advisers, "explain_runs", lambda result, _: passing_result(advisers.CheckCase(result, None))
    )
    (tmp_path / "election.model").write_text(BROKEN, "utf-8")
    assert modelcheck.check(tmp_path / "election.model", "three_nodes").status.name == "FAIL"


@pytest.mark.parametrize(
    ("name", "error", "code"),
    [
        ("notes", OutOfTime(), 0),
        ("claims of the base", OutOfTime(), 0),
        ("larger instances", OutOfTime(), 3),
        ("warnings", OutOfTime(), 3),
        ("notes", MemoryError(), 3),
    ],
)
def test_only_an_adviser_that_can_object_must_end_in_time(name, error, code, check_with):
    assert check_with(REPAIRED, name, raising(error)).code == code


def test_the_calls_and_results_of_each_adviser_are_counted(tmp_path):
    (tmp_path / "election.model").write_text(BROKEN, "utf-8")
    with counting() as usage:
        assert not modelcheck.check(tmp_path / "election.model")
    causes = usage["runs without faults"]
    assert (causes.calls, causes.results) == (1, 1) and causes.seconds > 0
    assert usage["notes"].calls and not usage["notes"].results
    assert "larger instances" not in usage


def verdicts(path: Path) -> object:
    ran = run("check", str(path), "-j1", "--states", "200000", "--format", "json")
    checks = [check for file in json.loads(ran.out)["files"] for check in file["checks"]]
    return ran.code, [
        (check["status"], [(each["name"], each["verdict"]) for each in check["properties"]])
        for check in checks
    ]


MODELS = [
    "modelcheck/frontends/starters/lease",
    "modelcheck/frontends/starters/queue",
    "modelcheck/frontends/starters/worker",
    "docs/examples/backup_log",
    "docs/examples/epoch_log",
    "docs/examples/file_sink",
    "docs/examples/leases",
    "docs/examples/terms",
    "examples/pipelines/spark_loss",
    "tests/corpus/alternating_bit",
    "tests/corpus/savepoint_failover",
    "tests/corpus/standby_master",
]
FURTHER_MODELS = [
    model
    for folder in sorted({Path(each).parent for each in MODELS})
    for path in sorted((ROOT / folder).rglob("*.model"))
    if (model := path.relative_to(ROOT).with_suffix("").as_posix()) not in MODELS
]


@pytest.mark.sample(10)
@pytest.mark.parametrize("model", [*nightly_after(1, MODELS), *release_after(0, FURTHER_MODELS)])
def test_without_advisers_every_property_keeps_its_verdict(model, monkeypatch):
    path = ROOT / f"{model}.model"
    advised = verdicts(path)
    monkeypatch.setattr(advisers, "OF_A_CHECK", ())
    monkeypatch.setattr(file_advisers, "OF_A_FILE", ())
    assert verdicts(path) == advised
