"""A smaller instance is advice: it follows the verdict, and has little time."""

from __future__ import annotations

import json
import re
import shlex
from pathlib import Path

import pytest

from modelcheck.checking import too_large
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


def check(text: str, *options: str) -> Ran:
    Path("m.model").write_text(text)
    return run("check", "m.model", "-j1", "--engine", "reference", *options)


def test_a_check_that_finishes_tries_no_smaller_instance() -> None:
    ran = check(TWO_CRASHES)
    assert ran.code == 0 and "holds: 512 states" in ran.out  # 16 sets of crashes, 32 logs
    assert MAY_NEED not in ran.both


def test_three_members_are_tried_first_and_with_all_faults() -> None:
    ran = check(TWO_CRASHES, "--states", "100", "--format", "json")
    smaller = json.loads(ran.out)["files"][0]["checks"][0]["smaller_instances"]
    assert ran.code == 3 and (smaller["tried"], smaller["fails"]["sizes"]) == (1, {"Node": 3})


@pytest.mark.parametrize("limit", [(), ("--states", "20")], ids=str)
def test_fewer_members_than_the_quorum_are_no_failure(limit: tuple[str, ...]) -> None:
    assert "deadlock after" in check(QUORUM_OF_FOUR, "-D", "Node=3").out
    ran = check(QUORUM_OF_FOUR, *limit)
    assert ran.code == (3 if limit else 0) and "instance fails" not in ran.both


def test_without_time_for_advice_the_instance_is_offered(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(too_large, "LEAST_SECONDS_OF_ADVICE", 0)
    monkeypatch.setattr(too_large, "_SHARE_OF_ADVICE", 0)
    ran = check(TWO_CRASHES, "--states", "100")
    (command,) = re.findall(r"time for advice; try\n +modelcheck (.*)", ran.out)
    assert ran.code == 3 and MAY_NEED not in ran.out
    assert "-D Node=" in command and run(*shlex.split(command), "--engine", "reference").code < 2
