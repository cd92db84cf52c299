"""A run that passes has one line for each check, and still says what it rests on."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.command import run

CLOCK = """\
template Clock()
  assumption no_drift
  state
    clock
      now: 0..2 = 0
  action tick
    limit clock.now < 2
    clock.now += 1
"""

TANK = """\
protocol Tank
import "./clock.model"
param TOP: int
assumption no_leaks
use Clock() as time
state
  tank
    level: 0..9 = 0
    stirred: 0..1 = 0
action fill
  capped: when tank.level < TOP
  tank.level += 1
action stir
  limit tank.stirred < 1
  tank.stirred += 1
stops when true
invariant Low
  tank.level < 3
invariant Safe
  tank.level < 5
check correct
  TOP = 2
  expect holds
check uncapped like correct
  without capped
  expect Safe fails
"""

pytestmark = pytest.mark.usefixtures("here")


def checked(*arguments: str, text: str = TANK, code: int = 0) -> str:
    Path("clock.model").write_text(CLOCK, "utf-8")
    Path("tank.model").write_text(text, "utf-8")
    done = run("check", "tank.model", "--engine", "reference", *arguments)
    assert done.code == code, done.both
    return done.out


def test_a_check_names_only_what_it_expects_and_changes() -> None:
    *lines, library, counts = (" ".join(each.split()) for each in checked().splitlines())
    assert lines == [
        "PASS correct holds: 18 states, depth 6 TOP = 2",  # 3 levels, 3 times, stirred or not
        "note: with TOP = 3, Low fails after 3 steps; "
        "see `modelcheck trace tank.model correct Low -D TOP=3`",
        "XFAIL uncapped Safe fails after 5 steps without capped",
        "checked only within the limit `tank.stirred < 1`",
        "assumed: no_leaks",
    ]
    assert "1 assumption and 1 limit" in library and "--stats" in library
    assert counts.startswith("1 passed, 1 failed as expected in ")


def test_stats_has_all_that_was_left_out() -> None:
    text = checked("--stats")
    assert "also Low fails after 3 steps" in text and "TOP = 2, without capped" in text
    assert "`clock.now < 2` (6)" in text and "Clock: no_drift" in text


def test_a_counterexample_alone_has_all_its_settings_and_no_assumptions() -> None:
    line, command, _ = checked("uncapped").splitlines()
    assert command.lstrip().startswith("to see the run: modelcheck trace ")
    assert line.endswith("TOP = 2, without capped")


def test_an_expected_failure_has_passed_in_json_and_junit() -> None:
    (file,) = json.loads(checked("--format", "json", "--junit", "out.xml"))["files"]
    assert [each["status"] for each in file["checks"]] == ["pass", "pass"]
    junit = Path("out.xml").read_text("utf-8")
    assert "<failure" not in junit and "<skipped" not in junit


@pytest.mark.parametrize(
    ("expected", "word"),
    [("Full fails", "PASS"), ("Empty fails, Safe holds", "XFAIL"), ("Safe fails", "FAIL")],
)
def test_each_claim_about_all_runs_names_its_limits(expected: str, word: str) -> None:
    properties = "reachable Full\n  tank.level == 9\ninvariant Empty\n  tank.level == 0\n"
    model = f"{TANK}{properties}check other like correct\n  expect {expected}\n"
    text = checked("other", text=model, code=int(word == "FAIL"))
    assert text.split()[0] == word
    assert "checked only within the limit" in text and "assumed: no_leaks" in text


def test_a_control_is_not_called_redundant_because_its_base_has_failed() -> None:
    broken = TANK.replace("TOP = 2", "TOP = 6")
    assert "redundant-control" not in checked(text=broken, code=1)
    known = broken.replace("expect holds", "expect Safe fails")
    assert "redundant-control" in checked(text=known)
