"""The trial with fewer members is advice: it has its own time, and no report depends on a clock."""

from __future__ import annotations

import json
import re
import time
from math import inf
from pathlib import Path

import pytest
from attrs import evolve

import modelcheck
from modelcheck.core.results import control
from modelcheck.explaining import advisers, fewer_members
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import poll
from tests.command import Ran, run

pytestmark = pytest.mark.usefixtures("here")

MAY_NEED = "the design may need the larger size"

TWO_CRASHES = """\
protocol Quorum
sort Node
state
  each Node
    up: bool = true
    log: 0..1 = 0
action write(n in Node)
  when n.up
  n.log := 1 - n.log
fault crash(n in Node) at most 2
  when n.up
  n.up := false
invariant Majority
  2 * (count n in Node: n.up) > size(Node)
invariant Logs
  forall n in Node: n.log <= 1
check five
  Node = 5
  expect holds
"""
"""Five nodes survive two crashes, and three do not."""

QUORUM_OF_FOUR = """\
protocol Quorum
sort Node
state
  each Node
    has_voted: bool = false
  group
    done: bool = false
action vote(n in Node)
  when not n.has_voted
  n.has_voted := true
action finish
  when (count n in Node: n.has_voted) >= 4
  group.done := true
stops when group.done
check five
  Node = 5
  expect holds
"""
"""Three nodes never reach the quorum, which is a deadlock."""


@pytest.fixture(autouse=True)
def every_search_is_long(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fewer_members, "WORK_BEFORE_TRIAL", 1)
    monkeypatch.setattr(control, "_BETWEEN_REPORTS_SECONDS", -1)


def check(text: str, *options: str, engine: str = "reference") -> Ran:
    Path("m.model").write_text(text)
    return run("check", "m.model", "-j1", "--engine", engine, *options)


@pytest.fixture
def greedy_adviser(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """Let the trial move the clock until it is stopped; the list has the seconds that it took."""
    taken: list[float] = []
    real = time.monotonic

    def clock() -> float:
        return real() + sum(taken)

    def advise(_: object, deadline: Deadline) -> None:
        while sum(taken) < 100_000:
            taken.append(100)
            poll()

    (adviser,) = advisers.OF_A_LONG_SEARCH
    monkeypatch.setattr(advisers, "OF_A_LONG_SEARCH", (evolve(adviser, advise=advise),))
    monkeypatch.setattr(time, "monotonic", clock)
    monkeypatch.setattr(Deadline.__init__, "__kwdefaults__", {"clock": clock})
    monkeypatch.setattr("modelcheck.frontends.commands.interruption.interruption._clock", clock)
    return taken


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["reference", "native"])
def test_an_adviser_that_takes_all_the_time_it_can_get_changes_no_verdict(
    engine: str, greedy_adviser: list[float]
) -> None:
    ran = check(TWO_CRASHES, "--seconds", "1000", "--hunt", "off", engine=engine)
    assert 1000 <= sum(greedy_adviser) < 2000  # it has a time limit of its own
    assert ran.code == 0 and "holds: 512 states" in ran.out  # 16 sets of crashes, 32 logs


def test_the_same_in_the_api(greedy_adviser: list[float]) -> None:
    Path("m.model").write_text(TWO_CRASHES)
    assert modelcheck.check("m.model", "five", seconds=1000, engine="reference")
    assert sum(greedy_adviser) >= 1000


@pytest.mark.parametrize(("limit", "code"), [((), 0), (("--states", "100"), 3)], ids=str)
def test_the_trial_takes_nothing_from_the_time_limit_of_the_command(
    limit: tuple[str, ...], code: int, greedy_adviser: list[float]
) -> None:
    later = "check later\n  Node = 2\n  expect Majority fails\n"
    ran = check(TWO_CRASHES + later, "--total-seconds", "1000", *limit)
    assert ran.code == code and "XFAIL" in ran.out and not greedy_adviser


@pytest.mark.slow
@pytest.mark.parametrize(("limit", "code"), [((), 0), (("--states", "100"), 3)], ids=str)
@pytest.mark.parametrize("format_", ["text", "json"])
def test_a_slow_and_a_fast_machine_give_the_same_report(
    limit: tuple[str, ...], code: int, format_: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    slow = check(TWO_CRASHES, "--format", format_, *limit)
    monkeypatch.setattr(control, "_BETWEEN_REPORTS_SECONDS", inf)
    fast = check(TWO_CRASHES, "--format", format_, *limit)
    timing = re.compile(r'[\d.]+e-\d+|\d+\.\d+|(per_second|searches)": \d+')  # all in `stats`
    assert slow.code == fast.code == code and timing.sub("", slow.out) == timing.sub("", fast.out)
    assert (MAY_NEED in slow.out or '"fails": {' in slow.out) is bool(limit)
    assert MAY_NEED in slow.err and "smaller instance" not in fast.err


@pytest.mark.parametrize("limit", [(), ("--states", "20")], ids=str)
def test_fewer_members_than_the_quorum_are_no_failure(limit: tuple[str, ...]) -> None:
    assert "deadlock after" in check(QUORUM_OF_FOUR, "-D", "Node=3").out
    ran = check(QUORUM_OF_FOUR, *limit)
    assert ran.code == (3 if limit else 0) and "instance fails" not in ran.both


@pytest.mark.slow
def test_the_trial_takes_nothing_from_a_limit_on_memory() -> None:
    assert MAY_NEED in check(TWO_CRASHES).err
    ran = check(TWO_CRASHES, "--memory", "1G")
    assert ran.code == 0 and MAY_NEED not in ran.both
    assert MAY_NEED in check(TWO_CRASHES, "--memory", "1G", "--states", "100").out


def test_a_deadlock_does_not_hide_a_violation_and_is_not_said_to_be_absent() -> None:
    text = TWO_CRASHES.replace("when n.up\n  n.log", "when n.up and size(Node) > 3\n  n.log")
    (said,) = json.loads(check(text, "--states", "100", "--format", "json").out)["files"]
    smaller = said["checks"][0]["smaller_instances"]["fails"]
    verdicts = {each["name"]: each["verdict"] for each in smaller["check"]["properties"]}
    assert smaller["sizes"] == {"Node": 3}
    assert (verdicts["Majority"], verdicts["deadlock"]) == ("fails", "undecided")


def test_a_violation_beyond_the_budget_is_not_shown_on_a_fast_machine(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(fewer_members, "WORK_OF_TRIAL", 1)
    monkeypatch.setattr(control, "_BETWEEN_REPORTS_SECONDS", inf)
    assert "instance fails" not in check(TWO_CRASHES, "--depth", "3").both
    monkeypatch.setattr(fewer_members, "WORK_OF_TRIAL", inf)
    assert MAY_NEED in check(TWO_CRASHES, "--depth", "3").out
