"""A long search gives turns to the covering search. Here work makes it long, and no clock."""

from __future__ import annotations

import os
import re
import signal
import sys
from collections.abc import Callable
from math import inf
from pathlib import Path

import pytest

from modelcheck.checking import covering
from modelcheck.core.results import control
from modelcheck.engines.native.covering.store import CoveringStore
from modelcheck.frontends.browse.server import Server
from modelcheck.frontends.commands import terminal
from tests.command import Ran, run
from tests.forking import finish, start

from .test_covering import LATE_BUG, NO_RETRY, adding, entry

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
"""The search would take many minutes, and the covering search takes a moment."""

WITH_LIVENESS = QUORUM_LOCK.replace(
    "check six", "always possible Owned\n  exists c in Client: majority(c.grants)\n\ncheck six"
)

FORGETFUL = QUORUM_LOCK.replace(
    "invariant OneOwner",
    "fault forget(s in Server) at most 1\n  s.given_to := none\n\ninvariant OneOwner",
).replace("Server = 6", "Server = 7")
"""Two majorities of seven share a server, which must forget its first client."""

TWO_CHECKS = "check two\n  Server = 2, Client = 2\n  expect holds\n"
NOTE = (
    "OneOwner holds at this size, and only Owned is still open; "
    "to let this check pass, add `without Owned` to it, and check it at a smaller size"
)
REPORTED = "OneOwner holds at this size: "
PASSED = " counted without `"

LONG_AT_ONCE = """
from modelcheck.checking import covering
covering.WORK_ALONE = 0
"""


@pytest.fixture(autouse=True)
def _every_search_is_long(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(covering, "WORK_ALONE", 0)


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


@pytest.mark.nightly
@pytest.mark.parametrize("options", [(), ("--seconds", "10000"), ("--memory", "200M")], ids=str)
def test_a_long_search_ends_when_nothing_is_open(options: tuple[str, ...]) -> None:
    goal = "reachable Owned\n  exists c in Client: size(c.grants) == 6\n"
    ran = check(adding(QUORUM_LOCK, goal), "-j2", "--format", "json", *options)
    said = entry(ran.out)
    assert ran.code == 0 and said["covering"]["gave_counts"] and not said["limits"]
    # Six requests, six answers and six receipts.
    assert [prop["steps"] for prop in said["properties"] if prop["name"] == "Owned"] == [18]


@pytest.mark.nightly
@pytest.mark.parametrize("text", [QUORUM_LOCK, FORGETFUL], ids=["pass", "failure"])
def test_neither_threads_nor_the_speed_of_the_machine_change_the_report(
    text: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    reports = []
    for threads, seconds_between_reports in ("-j1", inf), ("-j2", inf), ("-j2", -1):
        monkeypatch.setattr(control, "_BETWEEN_REPORTS_SECONDS", seconds_between_reports)
        reports.append(check(text, threads))
    first = reports[0]
    assert PASSED in first.out or "the covering search found `OneOwner`" in first.both
    assert all((ran.code, ran.out) == (first.code, first.out) for ran in reports)


@pytest.mark.nightly
def test_a_search_that_must_count_its_states_takes_no_turns() -> None:
    ran = check(NO_RETRY.replace("holds", "holds, distinct 364"), "--format", "json")
    assert ran.code == 0 and entry(ran.out)["covering"] is None


@pytest.mark.nightly
def test_an_expected_length_comes_from_the_plain_search() -> None:
    text = adding(NO_RETRY, LATE_BUG).replace("expect holds", "expect NotAll fails in 10 steps")
    ran = check(text)
    assert ran.code == 0 and "shorter trace" not in ran.both


@pytest.mark.nightly
def test_skipping_it_leaves_the_plain_search_and_no_gap() -> None:
    ran = check(NO_RETRY, "--skip", "covering-search")
    assert ran.code == 0 and "holds: 364 states, depth" in ran.out


@pytest.mark.nightly
def test_a_scenario_that_fails_still_fails_the_check() -> None:
    ran = check(f"{NO_RETRY}  scenario\n    receive(1)\n", "--states", "20", "--format", "json")
    said = entry(ran.out)
    assert (ran.code, said["verdict"]) == (1, "violated")


@pytest.mark.nightly
def test_a_second_run_takes_the_covering_search_from_the_cache(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    first = check(QUORUM_LOCK, "--cache", "cache")
    monkeypatch.delattr(CoveringStore, "advance")
    second = check(QUORUM_LOCK, "--cache", "cache")
    assert PASSED in first.out and second.out.splitlines()[0] == first.out.splitlines()[0]


@pytest.mark.nightly
def test_the_cache_keeps_a_pass_from_a_check_that_skips_the_covering_search() -> None:
    assert check(NO_RETRY, "--states", "20", "--cache", "cache").code == 0
    ran = check(NO_RETRY, "--states", "20", "--cache", "cache", "--skip", "covering-search")
    assert ran.code == 3


@pytest.mark.nightly
def test_a_covering_search_without_memory_decides_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    # The receiver's set stays in the core, so there are 2^17 cores of 40 bytes or more.
    text = NO_RETRY.replace("1..5", "1..16").replace("5", "16")
    text = adding(text, "step Grows\n  size(receiver.got') >= size(receiver.got)\n")
    sizes = []
    advance = CoveringStore.advance

    def measuring(store: CoveringStore, *arguments: int) -> object:
        sizes.append(store.c.bytes)
        return advance(store, *arguments)

    monkeypatch.setattr(CoveringStore, "advance", measuring)
    ran = check(text, "--memory", "4M", "--disk", "off")
    assert ran.code == 3 and "at this size" not in ran.out and "a bug" not in ran.err
    assert 0 < max(sizes) <= 4 << 20


# --- notes, and Ctrl-C ---


@pytest.mark.nightly
def test_a_note_says_what_holds_and_so_does_the_report_after_ctrl_c(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    report_always(monkeypatch)
    interrupt_after(monkeypatch, terminal, "_decided_note")
    ran = check(WITH_LIVENESS, "-j2")
    assert ran.code == 130 and ran.err.count(f"note: six: {NOTE}") == 1
    assert ran.out.count(REPORTED) == 1 and "not decided: Owned\n" in ran.out
    assert "--seconds 60" not in ran.both


@pytest.mark.nightly
@pytest.mark.parametrize("options", [(), ("--states", "100")], ids=["in a turn", "after a limit"])
def test_ctrl_c_during_the_covering_search_ends_both_searches(
    options: tuple[str, ...], monkeypatch: pytest.MonkeyPatch
) -> None:
    interrupt_after(monkeypatch, CoveringStore, "begin")
    ran = check(QUORUM_LOCK, *options)
    assert ran.code == 130 and PASSED not in ran.both and "at this size" not in ran.both


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has workers")
def test_a_long_search_passes_in_a_worker_process() -> None:
    Path("m.model").write_text(QUORUM_LOCK + TWO_CHECKS)
    ran = finish(start("check", "m.model", "-j2", before=LONG_AT_ONCE))
    assert Path("forked").exists() and ran.code == 0
    assert re.search(f"six .*{PASSED}", ran.out) and "stopped" not in ran.both


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has workers")
def test_the_note_comes_from_a_worker_process_too() -> None:
    Path("m.model").write_text(WITH_LIVENESS + TWO_CHECKS)
    process = start("check", "m.model", "-j2", before=LONG_AT_ONCE)
    assert process.stderr is not None
    note = process.stderr.readline()
    os.killpg(process.pid, signal.SIGINT)
    ran = finish(process)
    assert Path("forked").exists() and NOTE in note
    assert ran.code == 130 and REPORTED in ran.out and "--seconds 60" not in ran.both


# --- a counterexample in other commands ---


@pytest.mark.nightly
def test_a_counterexample_is_recorded_and_replayed() -> None:
    Path("m.model").write_text(FORGETFUL.replace("expect holds", "expect OneOwner fails"))
    ran = run("record", "m.model", "-j1")
    assert ran.code == 0, ran.both
    assert "the covering search found" in ran.both
    assert "forget" in Path("counterexamples/m/six.json").read_text("utf-8")
    replayed = run("replay", "counterexamples/m/six.json")
    assert replayed.code == 0, replayed.both


@pytest.mark.nightly
def test_a_counterexample_is_browsed(monkeypatch: pytest.MonkeyPatch) -> None:
    pages = []

    def serve_one(server, answer, _) -> None:
        pages.append(answer("run", "file=m.model&check=six"))
        server.server_close()

    monkeypatch.setattr(Server, "serve", serve_one)
    Path("m.model").write_text(FORGETFUL)
    run("browse", "m.model", "six", "--no-open")
    assert "OneOwner fails" in pages[0] and "forget" in pages[0]
