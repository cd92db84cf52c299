"""`replay` confirms the recorded run itself, and not only that its property still fails somehow."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.explaining.diagnose import recorded_hangs
from modelcheck.frontends.commands.check_reporter import terminal_runner
from modelcheck.frontends.commands.replay import Replay
from modelcheck.support.limits import Limits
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
    monkeypatch.setattr(Replay, "_search", lambda *_, **__: pytest.fail("a search"))
    assert "Done fails, as recorded" in replayed(SAMPLED).out
    mend = "fair action mend\n  when s.x > 1\n  s.x := 1\n"
    assert replayed(SAMPLED + mend).code == 1
    ran = replayed(SAMPLED + mend.replace("  s.x :=", "  limit s.x < 2\n  s.x :="))
    assert ran.code == 1 and "only at a limit" in ran.out


QUITTING = """\
protocol Quitting
state
  s
    done: set of 0..1 = {{}}
    lost: bool = false
    quit: bool = false
fair action quit
  when s.lost and not s.quit
  s.quit := true
fair action first
  when 0 not in s.done and not s.quit
  s.done += 0
fair action second
  when 1 not in s.done and not s.lost
  s.done += 1
fair action lose
  when 1 not in s.done and not s.lost
  s.lost := true
stops when true
liveness Done
{lines}
check c
  expect Done blocks
"""


@pytest.mark.parametrize(
    "lines",
    [
        "  eventually 0 in s.done\n  eventually 1 in s.done",
        "  forall n in 0..1: eventually n in s.done",
    ],
    ids=["lines", "forall"],
)
def test_a_blocked_run_may_go_on_to_miss_a_goal_that_was_within_reach(lines):
    """`lose` blocks the second goal, and the recorded run then quits before it meets the first."""
    record(QUITTING.format(lines=lines))
    assert run("replay", "counterexamples").code == 0
    (path,) = Path("counterexamples").rglob("*.json")
    shown = run("trace", str(path))
    assert shown.code == 0 and "quit" in shown.out


def test_a_run_that_the_constraint_cuts_off_is_no_hang():
    record(SAMPLED)
    ran = replayed(SAMPLED + "  constraint s.x < 2\n")
    assert ran.code == 1 and "outside the constraint" in ran.out


REFINING = """\
protocol Refining
import "./spec.model" (Spec)
state
  s
    x: 0..3 = 0
    y: 0..2 = 0
fair action up
  when s.x < 3 and s.y == 0
  s.x += 1
fair action go_wrong(to in 1..2)
  when s.x == 0 and s.y == 0
  s.y := to
stops when true
refines Spec with (world.n = s.x) and its liveness
check c
  expect Spec blocks
"""


@pytest.mark.parametrize(
    ("recorded", "reason"),
    [
        (REFINING, "can be reached after step 1 now"),
        (
            REFINING.replace("blocks", "livelocks") + "action push\n  when s.x < 3\n  s.x += 1\n",
            "its loop is not fair any more",
        ),
    ],
    ids=["blocks", "livelocks"],
)
def test_a_mended_hang_of_a_refinement_fails_although_another_one_remains(recorded, reason):
    Path("spec.model").write_text(SPEC, "utf-8")
    record(recorded)
    assert replayed(recorded).code == 0
    ran = replayed(recorded + "fair action mend\n  when s.y == 1\n  s.y := 0\n")
    assert ran.code == 1 and reason in ran.out


LONG = """\
protocol Long
state
  s
    x: 0..3 = 0
    waited: 0..1500 = 0
fair action start
  when s.x == 0
  s.x := 1
fair action go_wrong(to in {wrong})
  when s.x == 0
  s.x := to
stops when true
liveness Done
  eventually s.x == 1
check c
  expect Done blocks
"""

WAIT = "fair action wait\n  when s.x == 3 and s.waited < 1500\n  s.waited += 1\n"


def mend_after(steps):
    return f"fair action mend\n  when s.waited == {steps}\n  s.x := 1\n"


def test_a_distant_goal_counts_if_the_search_finds_another_run():
    record(LONG.format(wrong="3..3") + WAIT)
    wider = LONG.format(wrong="2..3") + WAIT
    assert replayed(wider).code == 0
    ran = replayed(wider + mend_after(1500))
    assert ran.code == 1 and "can be reached after step 1 now" in ran.out


def test_a_run_with_too_many_states_after_it_needs_a_proof(monkeypatch):
    monkeypatch.setattr(recorded_hangs, "MOST_STATES", 600)
    record(LONG.format(wrong="3..3") + WAIT)
    wider = LONG.format(wrong="2..3") + WAIT
    assert replayed(wider).code == 0
    ran = replayed(wider + mend_after(1500))
    assert ran.code == 3 and "UNDECIDED" in ran.out and "record it again" in ran.out


TRAPPED = """\
protocol Trapped
param MAX: int = 2
state
  s
    n: int = 0
    done: bool = false
    wedged: 0..2 = 0
fair action tick
  limit s.n < MAX
  s.n += 1
fair action finish
  when s.wedged == 0 and s.n >= 1
  s.done := true
action reset
  s.wedged := 0
fault wedge(to in 1..2) at most 1
  s.wedged := to
stops when true
liveness Done
  eventually s.done
check c
  expect Done livelocks
"""


def test_a_trap_of_the_fair_actions_fails_if_a_fair_action_now_leaves_it():
    record(TRAPPED)
    (path,) = Path("counterexamples").rglob("*.json")
    assert '"trap"' in path.read_text("utf-8") and replayed(TRAPPED).code == 0
    mend = "fair action mend\n  when s.wedged == {}\n  s.wedged := 0\n"
    assert replayed(TRAPPED + mend.format(2)).code == 0
    ran = replayed(TRAPPED + mend.format(1))
    assert ran.code == 1 and "can be reached" in ran.out


CRASHING = """\
protocol Crashing
state
  s
    x: 0..3 = 0
    a: 0..1000 = 0
    b: 0..1000 = 0
fair action begin
  when s.x == 0
  s.x := 1
fair action finish
  when s.x == 1 or s.a > s.b
  s.x := 3
fair action go_wrong
  when s.x == 1
  s.x := 2
fault crash at most 1
  when s.x == 0
  s.x := 2
fair action wait
  when s.x == 2 and s.a < 1000 and s.b < 1000
  s.a += 1
  s.b += 1
stops when true
liveness Done
  eventually s.x == 3
check c
  expect Done blocks
"""


def test_a_trap_of_the_fair_actions_is_not_confirmed_by_a_limit_behind_it():
    record(TRAPPED)
    mend = "fair action mend\n  when s.wedged == 1 and s.n >= 4\n  s.wedged := 0\n"
    assert replayed(TRAPPED.replace("int = 2", "int = 3") + mend).code == 3


def test_the_run_that_the_search_finds_needs_no_proof(monkeypatch):
    monkeypatch.setattr(recorded_hangs, "MOST_STATES", 600)
    text = CRASHING.replace("fault crash at most 1\n  when s.x == 0\n  s.x := 2\n", "")
    record(text)
    assert replayed(text).code == 0


def test_a_search_that_is_stopped_refutes_no_record(monkeypatch):
    record(CRASHING)

    def stopping(options, out):
        return terminal_runner(options.with_search(limits=Limits(states=1)), out)

    monkeypatch.setattr("modelcheck.frontends.commands.replay.terminal_runner", stopping)
    ran = replayed(CRASHING)
    assert ran.code == 3 and "UNDECIDED" in ran.out


def test_a_run_without_faults_replays_although_the_shortest_one_has_a_fault(monkeypatch):
    monkeypatch.setattr(recorded_hangs, "MOST_STATES", 600)
    record(CRASHING)
    (path,) = Path("counterexamples").rglob("*.json")
    assert "go_wrong" in path.read_text("utf-8")
    assert replayed(CRASHING).code == 0


JOBS = """\
protocol Spec
template Job()
  state
    j
      done: bool = false
  fair action finish
    when not j.done
    j.done := true
  liveness Finishes
    eventually j.done
use Job() as a
use Job() as b
stops when true
"""

LOSING = """\
protocol Losing
import "./spec.model" (Spec)
state
  s
    a: bool = false
    b: bool = false
    lost: bool = false
fair action first
  when not s.a
  s.a := true
fair action second
  when not s.b and not s.lost
  s.b := true
fair action lose
  when not s.b and not s.lost
  s.lost := true
stops when true
refines Spec with (a.done = s.a, b.done = s.b) and its liveness
check c
  expect Spec blocks
"""


def test_the_goals_of_two_uses_of_a_template_are_told_apart():
    Path("spec.model").write_text(JOBS, "utf-8")
    record(LOSING)
    assert replayed(LOSING).code == 0


COUNTING = FORK.replace("    x: int = 0\n", "    x: int = 0\n    n: int = 0\n")
POSSIBLE = COUNTING.replace("liveness Done\n  eventually", "always possible Done\n ").replace(
    "blocks", "fails"
)
MEND = "fair action mend\n  when s.x == 2 and s.n == 3\n  s.x := 1\n"
COUNT = "fair action step\n  when s.x == 2 and s.n < 3\n{}  s.n += 1\n"


@pytest.mark.parametrize(
    ("recorded", "cut"),
    [
        (POSSIBLE, "  constraint s.n < 2\n" + COUNT.format("")),
        (COUNTING, COUNT.format("  limit s.n < 2\n")),
    ],
    ids=["constraint", "limit"],
)
def test_a_way_out_that_is_cut_off_does_not_confirm_a_record(recorded, cut):
    record(recorded)
    assert replayed(recorded + cut + MEND).code == 3


def test_a_limit_that_cannot_help_leaves_a_record_valid():
    record(COUNTING.replace("to in 2..3", "to in 3..3"))
    tick = "fair action tick\n  when s.x == 3\n  limit s.n < 2\n  s.n += 1\n"
    assert replayed(COUNTING + tick).code == 0


def test_a_trace_that_fails_outranks_one_that_is_not_confirmed():
    two = COUNTING.replace(
        "check c\n", "liveness Late\n  eventually s.x != 3 and s.x != 0\ncheck c\n"
    )
    two += "  expect Late blocks\n"
    record(two)
    cut = COUNT.format("  limit s.n < 2\n") + MEND
    assert replayed(two + cut).code == 3
    assert replayed(two + cut + "fair action help\n  when s.x == 3\n  s.x := 4\n").code == 1
