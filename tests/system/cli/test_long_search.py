"""A long search tries kept messages by itself. Here counts make a search long, and no clock."""

from __future__ import annotations

import json
import os
import signal
import sys
from collections.abc import Callable
from math import inf
from pathlib import Path

import pytest
from attrs import evolve

from modelcheck.checking import long_search
from modelcheck.checking.hangs import real_hangs
from modelcheck.checking.kept_messages import search_with_kept_messages, whole_verdict
from modelcheck.checking.long_search import KeptMessagesAttempt
from modelcheck.checking.options import CheckOptions
from modelcheck.core.analysis.exits import with_exits
from modelcheck.core.model.model import Model
from modelcheck.core.results import control
from modelcheck.core.results.conclude import broken_off
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.progress import NOTHING, Decided, Snapshot
from modelcheck.engines.native.options import SearchOptions
from modelcheck.frontends.commands import terminal
from modelcheck.support.limits import Limits
from tests.command import Ran, run
from tests.forking import finish, start
from tests.keeping import with_kept_messages
from tests.loading import load

from .test_kept_messages import HOLDS_CHECK, OVER_NETWORK, TAKING

pytestmark = pytest.mark.usefixtures("here", "interruptible")

QUORUM_LOCK = """\
protocol QuorumLock

sort Server, Client
type Ask(by: Client, to: Server)
type Answer(from: Server, to: Client, granted: bool)

state
  each Server
    given_to: Client? = none
  each Client
    grants: set of Server = {}
  channel net
    asks: set of Ask = {}
    answers: set of Answer = {}

action ask(c in Client, s in Server)
  net.asks += Ask(c, s)

action answer(m in net.asks)
  net.asks -= m
  net.answers += Answer(m.to, m.by, m.to.given_to == none or m.to.given_to == m.by)
  if m.to.given_to == none
    m.to.given_to := m.by

action hear(m in net.answers)
  net.answers -= m
  if m.granted
    m.to.grants += m.from

invariant OneOwner
  forall a in Client, b in Client: majority(a.grants) and majority(b.grants) implies a == b

check six
  Server = 6, Client = 2
  expect holds
"""
"""The search would take many minutes, and the one with kept messages takes a second."""

WITH_LIVENESS = QUORUM_LOCK.replace(
    "check six", "always possible Owned\n  exists c in Client: majority(c.grants)\n\ncheck six"
)

SMALL = OVER_NETWORK.replace("1..5", "1..4")
"""It has 256 states, and 81 if messages stay."""

HANG_AT_LIMIT = """\
action finish
  limit len(server.log) < 1
  server.up := false
always possible Done
  not server.up
"""

LONG = evolve(NOTHING, distinct=10**6, generated=10**7, depth=5, frontier=100)
FEW_FAILS = (PropertyResult("Few", "invariant", Verdict.FAILS, 3),)

NOTE = (
    "OneOwner holds at this size, and only Owned is still open; "
    "to let this check pass, add `without Owned` to it, and check it at a smaller size"
)
REPORTED = "OneOwner holds at this size, even if messages are never removed"
PASSED = "states if messages are never removed"


LONG_AFTER_A_WHILE = """
from modelcheck.checking import long_search
long_search.WORK_BEFORE_ATTEMPT = 10**6
"""


def make_long(monkeypatch: pytest.MonkeyPatch, work: float = 1) -> None:
    monkeypatch.setattr(long_search, "WORK_BEFORE_ATTEMPT", work)


def report_always(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the engines report their progress at every chance, as on a very slow machine."""
    monkeypatch.setattr(control, "_BETWEEN_REPORTS_SECONDS", -1)


def interrupt_after(monkeypatch: pytest.MonkeyPatch, owner: object, name: str) -> None:
    """Press Ctrl-C whenever a function has been called."""
    original: Callable[..., object] = getattr(owner, name)

    def interrupting(*arguments: object, **named: object) -> object:
        result = original(*arguments, **named)
        signal.raise_signal(signal.SIGINT)
        return result

    monkeypatch.setattr(owner, name, interrupting)


def check(text: str, *options: str) -> Ran:
    Path("m.model").write_text(text)
    return run("check", "m.model", *options)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("options", [(), ("--seconds", "10000")], ids=str)
def test_a_long_search_ends_when_nothing_is_open(
    options: tuple[str, ...], monkeypatch: pytest.MonkeyPatch
) -> None:
    make_long(monkeypatch)
    goal = "reachable Owned\n  exists c in Client: size(c.grants) == 3\n\ncheck six"
    ran = check(QUORUM_LOCK.replace("check six", goal), "-j2", "--format", "json", *options)
    (said,) = json.loads(ran.out)["files"][0]["checks"]
    assert ran.code == 0 and said["kept_messages"]["gave_verdict"] and not said["limits"]
    # Three requests, three answers and three receipts.
    assert [prop["steps"] for prop in said["properties"] if prop["name"] == "Owned"] == [9]


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has workers")
def test_a_long_search_passes_in_a_worker_process() -> None:
    Path("m.model").write_text(
        QUORUM_LOCK + "check two\n  Server = 2, Client = 2\n  expect holds\n"
    )
    ran = finish(start("check", "m.model", "-j2", before=LONG_AFTER_A_WHILE))
    assert Path("forked").exists() and ran.code == 0
    assert ran.out.count(PASSED) == 1 and "stopped" not in ran.both


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("before", "allowed", "line"),
    [
        (1, inf, f"holds: 81 {PASSED}"),
        (inf, inf, "holds: 256 states, depth"),
        (1, 1, "holds: 256 states, depth"),
    ],
)
@pytest.mark.parametrize("engine", ["reference", "native"])
def test_work_decides_the_report_and_the_speed_of_the_machine_does_not(
    before: float, allowed: float, line: str, engine: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    make_long(monkeypatch, before)
    monkeypatch.setattr(long_search, "WORK_OF_ATTEMPT", allowed)
    for seconds_between_reports in (-1, inf):
        monkeypatch.setattr(control, "_BETWEEN_REPORTS_SECONDS", seconds_between_reports)
        ran = check(SMALL, "--engine", engine)
        assert ran.code == 0 and line in ran.out and "note" not in ran.err


def test_a_search_goes_on_until_it_has_reached_its_goals(monkeypatch: pytest.MonkeyPatch) -> None:
    make_long(monkeypatch)
    report_always(monkeypatch)
    goal = "reachable Six\n  size(receiver.got) == 6\ncheck main"
    ran = check(OVER_NETWORK.replace("check main", goal), "--engine", "reference")
    assert ran.code == 1 and "only Six is still open; the search continues" in ran.err


@pytest.mark.nightly
def test_a_note_says_what_holds_and_so_does_the_report_after_ctrl_c(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    make_long(monkeypatch)
    interrupt_after(monkeypatch, terminal, "_decided_note")
    ran = check(WITH_LIVENESS, "-j2")
    assert ran.code == 130 and ran.err.count(f"note: six: {NOTE}") == 1
    assert ran.out.count(REPORTED) == 1 and "not decided: Owned\n" in ran.out
    assert "--seconds 60" not in ran.both


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has workers")
def test_the_same_in_a_worker_process() -> None:
    Path("m.model").write_text(
        WITH_LIVENESS + "check two\n  Server = 2, Client = 2\n  expect holds\n"
    )
    process = start("check", "m.model", "-j2", before=LONG_AFTER_A_WHILE)
    assert process.stderr is not None
    note = process.stderr.readline()
    os.killpg(process.pid, signal.SIGINT)
    ran = finish(process)
    assert Path("forked").exists() and NOTE in note
    assert ran.code == 130 and REPORTED in ran.out and "--seconds 60" not in ran.both


def test_ctrl_c_during_the_attempt_ends_both_searches(monkeypatch: pytest.MonkeyPatch) -> None:
    make_long(monkeypatch)
    interrupt_after(monkeypatch, long_search, "broken_off")
    ran = check(QUORUM_LOCK)
    assert ran.code == 130 and "stopped by an interruption" in ran.out
    assert "never removed" not in ran.both and "note:" not in ran.err


def test_an_attempt_that_decides_nothing_advises_a_proof(monkeypatch: pytest.MonkeyPatch) -> None:
    make_long(monkeypatch)
    monkeypatch.setattr(Snapshot, "is_long", property(lambda so_far: so_far.checking is None))
    report_always(monkeypatch)
    interrupt_after(monkeypatch, long_search, "search_with_kept_messages")
    ran = check(OVER_NETWORK.replace("<= 5", "<= 1"), "--engine", "reference")
    assert "try `modelcheck prove`" in ran.err
    assert "at this size" not in ran.out and ran.out.count("help: try `modelcheck prove`") == 1


@pytest.mark.parametrize("limit", [(), ("--states", "100"), ("--depth", "11")], ids=str)
def test_a_search_that_the_attempt_cannot_replace_has_the_same_report(
    limit: tuple[str, ...], monkeypatch: pytest.MonkeyPatch
) -> None:
    text = SMALL.replace("holds", "holds, distinct 256")
    report_always(monkeypatch)
    make_long(monkeypatch, inf)
    short = check(text, "--engine", "reference", *limit)
    make_long(monkeypatch)
    long = check(text, "--engine", "reference", *limit)
    assert "Few holds at this size; Ctrl-C" in long.err
    assert (long.code, long.out) == (short.code, short.out)


@pytest.mark.parametrize("limit", [(), ("--seconds", "10000")], ids=str)
def test_a_bug_in_the_attempt_does_not_change_the_result(
    limit: tuple[str, ...], monkeypatch: pytest.MonkeyPatch
) -> None:
    make_long(monkeypatch)
    report_always(monkeypatch)
    monkeypatch.delattr("modelcheck.checking.kept_messages.kept_sets")
    ran = check(SMALL, "--engine", "reference", *limit)
    assert ran.code == 0 and ran.err.count("a bug in modelcheck") == 1


@pytest.mark.parametrize(
    ("so_far", "limits", "holding"),
    [
        pytest.param(LONG, Limits(), ("Few",), id="long"),
        pytest.param(evolve(LONG, generated=10**5, seconds=600.0), Limits(), (), id="short"),
        pytest.param(evolve(LONG, violated=FEW_FAILS), Limits(), (), id="violated"),
        pytest.param(evolve(LONG, sampled=FEW_FAILS), Limits(), (), id="violated in a random run"),
        pytest.param(LONG, Limits(seconds=600), ("Few",), id="with --seconds"),
        pytest.param(LONG, Limits(seconds=600, depth=99), (), id="with --seconds, and no pass"),
    ],
)
def test_when_the_attempt_is_made(
    so_far: Snapshot, limits: Limits, holding: tuple[str, ...]
) -> None:
    options = SearchOptions(engine="reference", limits=limits)
    reports: list[Snapshot] = []
    attempt = KeptMessagesAttempt(
        load(OVER_NETWORK)["main"], CheckOptions(search=options), Control(observer=reports.append)
    )
    assert attempt.with_findings(so_far) == so_far
    assert attempt.result is None  # reporting starts no search
    if attempt.is_due(so_far):
        attempt.make(so_far)
    assert attempt.with_findings(so_far).decided == (Decided(holding, ()) if holding else None)
    # The progress line goes on during the attempt, and there is no second one.
    assert {report.checking for report in reports} == (
        {"with messages that stay"} if holding else set()
    )
    assert not attempt.is_due(so_far)


def test_a_search_from_the_cache_has_the_same_report(monkeypatch: pytest.MonkeyPatch) -> None:
    make_long(monkeypatch)
    monkeypatch.setattr(KeptMessagesAttempt, "is_due", lambda *_: False)  # as in its last level
    first, second = (
        check(SMALL, "main", "--engine", "reference", "--cache", "cache") for _ in range(2)
    )
    assert f"81 {PASSED}" in first.out and "from the cache" not in first.out
    assert f"81 {PASSED}" in second.out and "1 from the cache" in second.out


def test_ctrl_c_after_a_limit_leaves_no_result(monkeypatch: pytest.MonkeyPatch) -> None:
    interrupt_after(monkeypatch, long_search, "Variants")
    ran = check(OVER_NETWORK, "--engine", "reference", "--states", "300")
    assert ran.code == 130 and "never removed" not in ran.out


def test_a_later_search_without_a_result_keeps_the_earlier_one(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    make_long(monkeypatch)
    monkeypatch.setattr(long_search, "WORK_OF_ATTEMPT", 1)
    searches = iter([search_with_kept_messages, lambda *_, **__: None])
    monkeypatch.setattr(
        long_search,
        "search_with_kept_messages",
        lambda *arguments, **named: next(searches)(*arguments, **named),
    )
    ran = check(OVER_NETWORK, "--engine", "reference", "--states", "300", "--format", "json")
    (entry,) = json.loads(ran.out)["files"][0]["checks"]
    assert next(searches, None) is None and entry["kept_messages"] is not None


def test_a_pass_that_repeats_its_own_search_is_not_from_the_cache(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    make_long(monkeypatch)
    report_always(monkeypatch)
    for _ in range(2):
        ran = check(SMALL, "main", "--engine", "reference", "--cache", "cache")
        assert PASSED in ran.out and "from the cache" not in ran.out


@pytest.mark.parametrize(("is_nested", "seconds"), [(True, 30), (False, 32)])
def test_the_time_of_a_pass_counts_each_search_once(is_nested: bool, seconds: int) -> None:
    small = load(SMALL)["main"]
    kept = with_kept_messages(small)
    assert kept is not None
    variant = evolve(kept.outcome, stats=evolve(kept.outcome.stats, seconds=2))
    first = broken_off(small, evolve(LONG, seconds=30))
    whole = whole_verdict(first, evolve(kept, outcome=variant), is_nested=is_nested)
    assert whole is not None and whole.stats.seconds == seconds


def test_the_remedy_for_liveness_is_named_while_a_goal_is_open(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    make_long(monkeypatch)
    report_always(monkeypatch)
    both = "reachable Full\n  receiver.got == Id\nalways possible All\n  receiver.got == Id\n"
    text = SMALL.replace("check main", f"{both}check main").replace("holds", "holds, Full holds")
    remedy = "to let this check pass if it reaches Full, add `without All` to it, and check it at"
    assert remedy in check(text, "--engine", "reference").err


def test_a_scenario_that_fails_still_fails_the_check(monkeypatch: pytest.MonkeyPatch) -> None:
    make_long(monkeypatch)
    report_always(monkeypatch)
    ran = check(f"{SMALL}  scenario\n    receive(1)\n", "--engine", "reference", "--format", "json")
    (said,) = json.loads(ran.out)["files"][0]["checks"]
    assert said["kept_messages"] == {"holding": ["Few"], "distinct": 81, "gave_verdict": True}
    assert ran.code == 1 and said["verdict"] == "violated"


def test_the_attempt_does_not_start_in_the_search_for_real_hangs(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def long_from_here(model: Model) -> Model:
        make_long(monkeypatch)
        return with_exits(model)

    report_always(monkeypatch)
    monkeypatch.setattr(real_hangs, "with_exits", long_from_here)
    ran = check(TAKING + HANG_AT_LIMIT + HOLDS_CHECK, "--engine", "reference")
    assert long_search.WORK_BEFORE_ATTEMPT == 1 and "at this size" not in ran.both
