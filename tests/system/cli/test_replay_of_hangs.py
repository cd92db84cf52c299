"""`replay` confirms the recorded run itself, and not only that its property still fails somehow."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.frontends.commands.replay import Replay
from tests.command import run

pytestmark = pytest.mark.usefixtures("here")

FORK = """\
protocol Fork
state
  s
    x: int = 0
fair action start
  when s.x == 0
  s.x := 1
fair action go_wrong(to in 2..3)
  when s.x == 0
  s.x := to
stops when true
liveness Done
  eventually s.x == 1
check c
  expect Done blocks
"""

SAMPLED = FORK.replace("Done blocks", "Done fails in 100 runs")

SPEC = """\
protocol Spec
state
  world
    n: 0..3 = 0
fair action up
  when world.n < 3
  world.n += 1
stops when true
liveness Finishes
  eventually world.n == 3
"""

JUMP = """\
protocol Jump
import "./spec.model" (Spec)
state
  s
    x: 0..3 = 0
fair action jump
  when s.x == 0
  s.x := 2
stops when true
refines Spec with (world.n = s.x) and its liveness
check c
  expect Spec fails
"""


def record(text):
    Path("m.model").write_text(text, "utf-8")
    assert run("record", "m.model").code == 0


def replayed(text, path="m.model"):
    Path(path).write_text(text, "utf-8")
    return run("replay", "counterexamples")


def test_a_run_that_no_longer_blocks_fails_although_another_one_does():
    record(FORK)
    assert replayed(FORK).code == 0
    ran = replayed(FORK + "fair action mend\n  when s.x == 2\n  s.x := 1\n")
    assert ran.code == 1 and "the goal of `Done` can be reached after step 1 now" in ran.out


def test_a_step_that_a_specification_now_allows_fails_although_its_liveness_is_violated():
    Path("spec.model").write_text(SPEC, "utf-8")
    record(JUMP)
    assert replayed(SPEC, "spec.model").code == 0
    skip = "fair action skip\n  when world.n == 0\n  world.n := 2\n"
    assert replayed(SPEC + skip, "spec.model").code == 1


def test_the_hang_of_a_random_run_needs_no_search(monkeypatch):
    """Such a check is usually too large for one."""
    record(SAMPLED)
    monkeypatch.setattr(Replay, "_search", lambda *_: pytest.fail("a search"))
    assert "Done fails, as recorded" in replayed(SAMPLED).out
    mend = "fair action mend\n  when s.x > 1\n  s.x := 1\n"
    assert replayed(SAMPLED + mend).code == 1
    ran = replayed(SAMPLED + mend.replace("  s.x :=", "  limit s.x < 2\n  s.x :="))
    assert ran.code == 1 and "only at a limit" in ran.out
