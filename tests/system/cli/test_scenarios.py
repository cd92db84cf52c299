"""A scenario that fails makes its check fail, whichever command or report is used."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck import describe
from modelcheck.language.loading import loader
from modelcheck.support.limits import Limits
from tests.command import Ran, run
from tests.searching import plain_search

GATE = """protocol Gate

axis OPEN: bool
sort Guest

state
  gate
    inside: set of Guest = {}

action enter(g in Guest)
  when OPEN
  gate.inside += g

action clear
  gate.inside := {}

stops when true

invariant Known
  gate.inside subset Guest

check open
  Guest = 1, OPEN = true
  scenario
    enter(g1)
    then gate.inside == Guest
  expect holds

check closed like open
  OPEN = false
  scenario
    enter(g1)
"""
STUCK = "scenario-1 fails in the initial state: `enter(g1)` is disabled: `OPEN` is false"


def ran(folder: Path, command: str, *words: str) -> Ran:
    (folder / "gate.model").write_text(GATE)
    return run(command, "gate.model", *words, cwd=folder, COLUMNS="200")


def test_check_shows_the_step_and_the_guard_again_with_a_cache(tmp_path: Path) -> None:
    for _ in range(2):
        result = ran(tmp_path, "check")
        assert result.code == 1 and "1 failed, 1 passed" in result.out
        assert STUCK in result.out and "when OPEN" in result.out


def test_json_and_junit(tmp_path: Path) -> None:
    result = ran(tmp_path, "check", "--format", "json", "--junit", "out.xml")
    passed, failed = json.loads(result.out)["files"][0]["checks"]
    assert (result.code, passed["status"], failed["status"]) == (1, "pass", "fail")
    assert STUCK in failed["summary"] and failed["unexpected"][0]["place"]["line"] == 11
    junit = (tmp_path / "out.xml").read_text()
    assert 'failures="1"' in junit and "`OPEN` is false" in junit


@pytest.mark.parametrize(
    ("words", "shown"),
    [
        (["check", "open", "-D", "Guest=2"], "`gate.inside == Guest` is false"),
        (["check", "open", "--grow", "600s"], "FAILS for Guest = 2"),
        (["matrix"], STUCK),
        (["trace", "closed"], STUCK),
        (["simulate", "closed"], STUCK),
        (["prove", "closed", "--bounded", "1"], STUCK),
    ],
    ids=["override", "grow", "matrix", "trace", "simulate", "bounded"],
)
def test_other_commands_fail_too(tmp_path: Path, words: list[str], shown: str) -> None:
    result = ran(tmp_path, *words)
    assert result.code == 1 and shown in result.out, result


def test_a_scenario_that_holds_has_a_trace(tmp_path: Path) -> None:
    result = ran(tmp_path, "trace", "open", "scenario-1")
    assert result.code == 0 and "1  enter(g1)" in result.out


def test_a_scenario_that_a_time_limit_stops_is_undecided(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("modelcheck.support.stopping._BETWEEN_CHECKS_SECONDS", 0)
    (tmp_path / "gate.model").write_text(GATE)
    outcome = plain_search(loader.load(tmp_path / "gate.model")["closed"], Limits(seconds=0))
    assert outcome.as_expected is None
    assert "scenario-1 is undecided" in describe(outcome)
