"""The search for bounded liveness beside a long search. Here every search counts as long."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from modelcheck.checking import covering
from modelcheck.checking.hangs import goal_verdicts
from modelcheck.engines.native.bounded.graphs import Graphs
from tests.command import run

from .test_covering_turns import check, interrupt_after

pytestmark = [pytest.mark.usefixtures("here", "interruptible"), pytest.mark.nightly]

CASES = Path(__file__).parents[2] / "cases" / "recovery" / "bounded"

PUBLISH = """\
protocol Publish

import "network.model" (Network)

param MAX: int = 3
sort Follower
type Epoch = 0..MAX
type Update(to: Follower, epoch: Epoch)

use Network(Message = Update) as net

state
  leader
    epoch: Epoch = 0
  each Follower
    epoch: Epoch = 0

fault fail_over finitely often
  limit leader.epoch < MAX
  leader.epoch += 1

fair action publish(f in Follower)
  net.send(Update(f, leader.epoch))

fair action follow(m in net.ready)
  net.take(m)
  if m.epoch > m.to.epoch and (rule skips or m.epoch == m.to.epoch + 1)
    m.to.epoch := m.epoch

invariant NeverAhead
  forall f in Follower: f.epoch <= leader.epoch

liveness CatchUp
  forall f in Follower: eventually always f.epoch == leader.epoch

check main
  Follower = 5, MAX = 5
  faults net.lose = finite
  expect holds
"""
"""Model-written. Its 30 messages have a billion subsets."""

CLOCK = PUBLISH.replace("fault fail_over finitely often", "action fail_over")
"""The epochs need never stop, so some run waits at every limit."""


@pytest.fixture(autouse=True)
def _every_search_is_long(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(covering, "WORK_ALONE", 0)


def said(text: str, *options: str) -> tuple[int, dict[str, Any]]:
    ran = check(text, "--format", "json", "--stats", *options)
    return ran.code, json.loads(ran.out)["files"][0]["checks"][0]


def decided_by(report: dict[str, Any], phase: str) -> list[str]:
    return next(done["decided"] for done in report["stats"]["phases"] if done["name"] == phase)


def test_the_two_searches_pass_a_check_that_its_own_search_cannot_finish() -> None:
    ran = check(PUBLISH)
    assert ran.code == 0 and "states counted without `net.sent`" in ran.out
    assert "`CatchUp` holds after any faults that end within the limit" in ran.out


def test_the_pass_waits_for_the_loops_and_the_random_runs() -> None:
    _, report = said(PUBLISH)
    names = [done["name"] for done in report["stats"]["phases"]]
    assert names.index("bounded liveness") < names.index("loops") < names.index("recovery runs")
    assert decided_by(report, "bounded liveness") == ["CatchUp holds"]
    assert decided_by(report, "covering search") == ["NeverAhead holds"]


@pytest.mark.parametrize("phase", ["loops", "recovery-runs"])
def test_without_one_of_them_it_is_no_pass(phase: str) -> None:
    assert check(PUBLISH, "--skip", phase).code == 3


def test_it_finds_a_hang_with_its_trace() -> None:
    code, report = said(PUBLISH, "--without", "skips")
    assert code == 1 and decided_by(report, "bounded liveness") == ["CatchUp fails"]
    ran = run("trace", "m.model", "main", "CatchUp", "--without", "skips")
    assert ran.out.count("! fail_over") == 2


def test_an_expected_hang_is_met() -> None:
    ran = check(PUBLISH.replace("expect holds", "without skips\n  expect CatchUp fails"))
    assert ran.code == 0 and "XFAIL" in ran.out


def test_a_record_with_the_kind_of_its_hang_replays_although_this_search_ends_first(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    text = PUBLISH.replace("expect holds", "expect CatchUp fails")
    text += "\nfault forget(f in Follower)\n  f.epoch := 0\n"
    Path("m.model").write_text(text.replace("5, MAX = 5", "3, MAX = 3"), "utf-8")
    with monkeypatch.context() as short:
        short.setattr(covering, "WORK_ALONE", float("inf"))
        assert "CatchUp livelocks" in run("record", "m.model").out
    assert "CatchUp fails" in run("check", "m.model").out
    assert "CatchUp livelocks, as recorded" in run("replay", "counterexamples").out


def test_an_expected_kind_of_hang_is_left_to_the_own_search() -> None:
    text = PUBLISH.replace("expect holds", "without skips\n  expect CatchUp livelocks")
    code, report = said(text, "--states", "300000")
    assert code == 3 and "bounded liveness" not in [
        done["name"] for done in report["stats"]["phases"]
    ]


def test_an_unfinished_check_says_why_it_has_no_bounded_claim() -> None:
    # The covering search has 462 states, and the other one also those beyond the limit.
    ran = check(
        CLOCK.replace("always f.epoch == leader.epoch", "always f.epoch >= 0"), "--states", "470"
    )
    assert ran.code == 3
    assert "every wait of `CatchUp` ends: the search for bounded liveness needs more" in ran.out


def test_a_bounded_claim_is_not_reported_while_an_invariant_is_open() -> None:
    text = PUBLISH.replace(
        "forall f in Follower: f.epoch <= leader.epoch", "size(net.sent) != 99 - leader.epoch"
    )
    code, report = said(text, "--states", "3000000")
    verdicts = {prop["name"]: prop["verdict"] for prop in report["properties"]}
    assert (code, verdicts["CatchUp"], verdicts["NeverAhead"]) == (3, "undecided", "undecided")


def test_ctrl_c_in_its_turn_leaves_the_check_undecided(monkeypatch: pytest.MonkeyPatch) -> None:
    interrupt_after(monkeypatch, Graphs, "grow")
    ran = check(PUBLISH)
    assert ran.code == 130 and "UNDECIDED" in ran.out


@pytest.mark.parametrize("name", ["gap_needs_more_faults", "wait_begins_beyond_the_limit"])
def test_a_hang_that_needs_higher_numbers_fails_after_an_unfinished_search(name: str) -> None:
    code, report = said(with_noise((CASES / f"{name}.model").read_text("utf-8")))
    assert code == 1 and "bounded liveness" in [done["name"] for done in report["stats"]["phases"]]


def with_noise(text: str) -> str:
    """Add messages that nothing reads, with which the plain search never ends."""
    noisy = text.replace("\nstate\n", "\nstate\n  channel chat\n    noise: set of 1..40 = {}\n")
    return noisy.replace("\ncheck ", "\naction chatter(m in 1..40)\n  chat.noise += m\ncheck ", 1)


def test_a_stream_leaves_its_goal_sampled() -> None:
    goal = "leader.epoch > 0 ~> f.epoch > 0"
    code, report = said(CLOCK.replace("eventually always f.epoch == leader.epoch", goal))
    verdicts = {prop["name"]: prop["verdict"] for prop in report["properties"]}
    assert (code, verdicts["CatchUp"], verdicts["NeverAhead"]) == (0, "sampled", "holds")


def test_a_deep_endless_retry_is_found_from_the_covered_runs_to_the_limit(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    text = with_noise((CASES.parents[1] / "phases" / "deep_retry.model").read_text("utf-8"))
    code, report = said(text)
    assert code == 1 and decided_by(report, "loops") == ["Done fails"]
    monkeypatch.setattr(goal_verdicts, "covered_runs_to_limits", lambda *_: [])
    assert decided_by(said(text)[1], "loops") == []


LOCK = """\
protocol Lock
param MAX: int = 2
state
  node
    stage: 0..60 = 0
    epoch: int = 0
    asked: bool = false
action dial(k in 0..60)
  when node.stage < 60 and not node.asked
  node.stage := if k == node.stage then node.stage + 1 else 0
action renew
  when node.stage == 60 and not node.asked
  limit node.epoch < MAX
  node.epoch += 1
action ask
  node.asked := true
fair action answer
  when node.asked and node.epoch < 3
  node.asked := false
stops when true
liveness Answered
  node.asked ~> not node.asked
check main
  expect holds
"""
"""Model-written. The hang begins beyond the limit, and no random run gets there."""


def test_the_proof_without_limits_still_meets_a_loop_beyond_the_claim() -> None:
    code, report = said(with_noise(LOCK))
    assert code == 1 and decided_by(report, "loops") == ["Answered fails"]


def test_the_random_runs_do_not_inherit_the_bounds_of_an_unfinished_search() -> None:
    text = """\
protocol Windows
param MAX: int = 100
state
  clock
    now: int = 0
fair action tick
  limit clock.now < MAX
  clock.now += 1
liveness Passes
  forall k in 1..2: eventually clock.now >= 3 * k
check main
  expect holds
"""
    assert check(with_noise(text)).code == 0
