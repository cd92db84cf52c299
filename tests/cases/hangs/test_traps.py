"""A hang beside a `limit` fails if no higher limit can end it, and the report shows its cause."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from modelcheck.checking.search import search
from modelcheck.core.results.result import Status
from modelcheck.engines.native.options import SearchOptions
from modelcheck.report.checks.recorded import trap_record
from tests.command import run
from tests.loading import load

CASES = {
    "lost_credit_behind_a_source": (
        "Forwarded blocks after 4 steps",
        "`forward` stays disabled, because `relay.credit` stays false",
        "`take_grant` stays disabled, because `link.grant` stays false",
    ),
    "only_an_operator_helps": ("Closes livelocks", "only `reset` could help, and it is not `fair`"),
    "source_limit_hides_hang": (
        "Consumed blocks after 2 steps",
        "`consume` stays disabled, because `sink.wedged` stays true",
    ),
    "only_one_reader_is_idle": (
        "Advances blocks",
        "`read` stays disabled for the arguments that could help, because for them "
        "`r.has_partition` stays false",
    ),
    "hang_without_a_cause": (
        "RollsOut blocks after 1 step",
        "`become_ready` stays disabled, because `old.runs` stays true",
        "`stop_old` stays disabled, because `fresh_pod.ready` stays false",
    ),
}
"""For each model: the words of its verdict and of its cause."""

ENGINES = ["reference", pytest.param("native", marks=pytest.mark.slow)]


def path_of(name):
    return Path(__file__).with_name(f"{name}.model")


def edited(name, old, new):
    text = path_of(name).read_text("utf-8")
    assert old in text
    return load(text.replace(old, new))


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("name", CASES)
def test_the_hang_fails_with_its_cause(name, engine):
    ran = run("check", str(path_of(name)), "--engine", engine)
    assert ran.code == 1
    for words in CASES[name]:
        assert words in " ".join(ran.out.split())


@pytest.mark.slow
def test_pytest_fails_it_too(project: pytest.Pytester):
    name = "source_limit_hides_hang"
    (project.path / "sink.model").write_bytes(path_of(name).read_bytes())
    tested = project.runpytest()
    tested.assert_outcomes(failed=1)
    assert all(words in tested.stdout.str() for words in CASES[name])


def test_a_trap_meets_the_expectation_of_a_hang():
    file = edited("source_limit_hides_hang", "expect holds", "expect Consumed blocks")
    assert modelcheck.check(file, "small", engine="reference")


@pytest.mark.parametrize(("verdict", "code"), [("fails", 0), ("livelocks", 0), ("blocks", 3)])
def test_a_trap_for_the_fair_actions_does_not_refute_that_the_goal_blocks(verdict, code, tmp_path):
    """The proof cannot tell whether an action that may break the facts would really help."""
    text = path_of("only_an_operator_helps").read_text("utf-8")
    text = text.replace("expect holds", f"expect Closes {verdict}")
    (tmp_path / "case.model").write_text(text, "utf-8")
    ran = run("check", "case.model", "--engine", "reference", cwd=tmp_path)
    assert ran.code == code
    assert ("write `expect Closes fails`" in " ".join(ran.out.split())) == (verdict == "blocks")


def test_json_has_the_trap():
    path = path_of("source_limit_hides_hang")
    ran = run("check", str(path), "--engine", "reference", "--format=json")
    (check,) = json.loads(ran.out)["files"][0]["checks"]
    result = check["properties"][0]
    assert (result["verdict"], result["at_limit"], result["beyond_limits"]) == (
        "blocks",
        None,
        True,
    )
    assert result["trap"]["facts"] == ["sink.wedged"]


def test_a_record_keeps_that_only_some_arguments_are_disabled():
    file = load(path_of("only_one_reader_is_idle").read_text("utf-8"))
    trap = search(file["two"], SearchOptions(engine="reference"))["Advances"].trap
    assert trap_record(trap)["disabled"] == [
        {"action": "read", "guard": "r.has_partition", "all_arguments": False}
    ]


@pytest.mark.parametrize("engine", ENGINES)
def test_a_goal_beyond_a_limit_is_undecided(engine):
    ran = run("check", str(path_of("reachable_fails_at_a_limit")), "--engine", engine)
    assert ran.code == 3 and "Decides is not reached within the limit" in ran.out


@pytest.mark.parametrize(
    ("bound", "status"),
    [
        ("when node.round < MAX\n  node.round += 1", Status.FAIL),
        ("node.round += 1\nconstraint node.round < MAX", Status.UNDECIDED),
    ],
)
def test_only_a_guard_of_the_design_refutes_a_goal(bound, status):
    file = edited("reachable_fails_at_a_limit", "limit node.round < MAX\n  node.round += 1", bound)
    assert modelcheck.check(file, "small", engine="reference").status is status


IDLE_BESIDE_A_CLOCK = """\
protocol Idle
state
  clock
    now: int = 0
  job
    done: bool = false
fair action tick
  limit clock.now < 2
  clock.now += 1
action finish
  job.done := true
liveness Done
  eventually job.done
check small
  expect holds
"""


def test_a_run_is_not_said_to_stand_still_if_its_clock_would_go_on():
    result = modelcheck.check(load(IDLE_BESIDE_A_CLOCK), "small", engine="reference")
    assert result.status is Status.FAIL
    assert "apart from `tick` beyond the limit, the run may stay" in " ".join(str(result).split())
