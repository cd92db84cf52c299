"""What `check` says once `--states` has stopped its own search, and the covering search goes on."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from modelcheck.frontends.commands.interruption import interruption
from tests.command import Ran, run

pytestmark = pytest.mark.usefixtures("here")

NO_RETRY = """protocol NoRetry
type Id = 1..5
state
  sender
    next: 0..5 = 0
  receiver
    got: set of Id = {}
  channel net
    msgs: set of Id = {}
action send
  limit sender.next < 5
  net.msgs += sender.next + 1
  sender.next += 1
action receive(m in net.msgs)
  net.msgs -= m
  receiver.got += m
fault drop(m in net.msgs)
  net.msgs -= m
invariant OnlySent
  forall m in receiver.got: m <= sender.next
check main
  expect holds
"""
"""A sent message is in flight, received or lost: 364 states. `sender.next` has 6 values."""

OVER_NETWORK = """protocol Pings
import "network.model" (Network)
type Id = 1..5
use Network(Message = Id) as net
state
  receiver
    got: set of 1..5 = {}
action send(m in 1..5)
  net.send(m)
action receive(m in net.ready)
  net.take(m)
  receiver.got += m
stops when true
invariant Few
  size(receiver.got) <= 5
check main
  expect holds
"""
"""It has 4^5 states, which differ only in two sets."""

TAKING = """protocol Taking
state
  server
    up: bool = true
    log: seq of 1..2 up to 1 = []
  channel net
    msgs: set of 1..6 = {1, 2, 3, 4, 5, 6}
let is_up = (alive: server.up)
action take(m in net.msgs)
  when is_up
  net.msgs -= m
  server.log := [1]
stops when true
"""
"""It has 64 states, and 2 apart from the messages."""

HOLDS_CHECK = "check c\n  expect holds\n"
ALL_ARRIVE = "always possible AllArrive\n  receiver.got == Id\n"
APART = "6 states counted without `receiver.got` and `net.msgs`"
LATE_BUG = "invariant NotAll\n  size(receiver.got) < 5\n"
"""A shortest run to it sends and receives five messages: 10 steps."""


def adding(text: str, declarations: str) -> str:
    """Return a design with further declarations before its first check."""
    return text.replace("\ncheck ", f"\n{declarations}check ", 1)


def stopped(text: str, *options: str, states: int = 20, command: str = "check") -> Ran:
    Path("m.model").write_text(text)
    return run(command, "m.model", *options, "--states", str(states))


def undecided(text: str, *options: str) -> str:
    ran = stopped(text, *options)
    assert ran.code == 3, ran.both
    return ran.out


def passed(text: str, *options: str) -> str:
    ran = stopped(text, *options)
    assert ran.code == 0 and "stopped" not in ran.both, ran.both
    return ran.both


def entry(output: str) -> dict[str, Any]:
    (said,) = json.loads(output)["files"][0]["checks"]
    return said


# --- passes ---


def test_a_pass_says_what_its_count_means_and_names_the_limit() -> None:
    out = passed(NO_RETRY)
    assert f"holds: {APART}" in out and "checked only within the limit `sender.next < 5`" in out


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("options", [["--keep-going"], ["--grow", "1"]], ids=str)
def test_a_pass_is_not_called_stopped_if_an_option_has_kept_the_search_going(
    options: list[str],
) -> None:
    out = passed(NO_RETRY, *options)
    assert f"holds: {APART}" in out and "skipped" not in out


def test_json_marks_the_counts_of_the_covering_search() -> None:
    said = entry(stopped(NO_RETRY, "--format", "json").out)
    covering = said["covering"]
    assert (said["verdict"], said["distinct"], said["limits"]) == ("holds", 6, [])
    assert covering["sets"] == ["receiver.got", "net.msgs"] and covering["distinct"] == 6
    assert covering["gave_counts"] and "OnlySent" in covering["decided"]
    assert covering["not_covered"] == [] and "kept_messages" not in said
    assert {prop["verdict"] for prop in said["properties"]} == {"holds"}


def test_a_check_that_finishes_is_not_analysed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr("modelcheck.core.analysis.covering.variant.sets_of_messages")
    ran = stopped(NO_RETRY, "--format", "json", states=1000)
    said = entry(ran.out)
    assert (ran.code, said["distinct"], said["covering"]) == (0, 364, None)
    assert "a bug" not in ran.err


@pytest.mark.nightly
def test_a_pass_warns_of_an_action_that_is_never_enabled_but_not_of_a_late_loss() -> None:
    late = "action never\n  when receiver.got == Id and sender.next == 0\n  sender.next := 1\n"
    late += "fault drop(m in net.msgs)\n  when size(receiver.got) >= 4\n"
    out = passed(NO_RETRY.replace("fault drop(m in net.msgs)\n", late))
    assert "`never` is not enabled" in out and "`drop`" not in out


@pytest.mark.nightly
def test_a_pass_says_that_a_removed_rule_changes_a_property() -> None:
    out = passed(f"{TAKING}invariant Up\n  is_up\n{HOLDS_CHECK}  without alive\n")
    assert out.count("`without alive` also changes `Up`") == 1


@pytest.mark.nightly
def test_a_fault_without_updates_is_no_loss() -> None:
    text = f"{TAKING}fault crash\n  fatal: server.up := false\n{HOLDS_CHECK}  without fatal\n"
    assert "is not enabled" not in passed(text)


@pytest.mark.nightly
def test_files_name_the_limit_and_do_not_take_the_counts_for_those_of_the_model() -> None:
    passed(NO_RETRY, "--junit", "j.xml", "--markdown", "m.md", "--tla", "tla")
    assert all("within the limit" in Path(name).read_text() for name in ("j.xml", "m.md"))
    assert "counts the same" not in Path("tla/m_main.tla").read_text()


@pytest.mark.nightly
def test_a_pass_does_not_count_the_cores_outside_the_constraint() -> None:
    again = "action again(m in net.msgs)\n  when len(server.log) == 1\n  server.up := false\n"
    out = passed(f"{TAKING}{again}{HOLDS_CHECK}  constraint server.up\n")
    assert "only states within the constraint" in out and "excluded" not in out


def test_a_model_without_a_step_does_not_pass() -> None:
    text = TAKING.replace("up: bool = true", "up: bool = false") + HOLDS_CHECK
    ran = stopped(text.replace("= []", "= []\n    spare: 1..40 in 1..40"))
    assert ran.code != 0 and "PASS" not in ran.out


# --- what a pass must not hide ---


def whole_and_covered(text: str, *options: str) -> tuple[Ran, Ran]:
    """Return a check with its whole search, and with the covering search in its place."""
    whole, covered = (stopped(text, *options, states=states) for states in (100_000, 20))
    assert "counted without" not in whole.out
    return whole, covered


def test_a_property_that_is_never_triggered_does_not_pass() -> None:
    idle = "invariant Idle\n  size(receiver.got) > sender.next implies sender.next == 0\n"
    whole, covered = whole_and_covered(adding(NO_RETRY, idle))
    assert covered.code == whole.code
    assert all("never" in ran.both and "Idle" in ran.both for ran in (whole, covered))


@pytest.mark.nightly
def test_a_property_that_only_the_covering_search_triggers_passes() -> None:
    out = passed(
        adding(NO_RETRY, "invariant Late\n  receiver.got == Id implies sender.next == 5\n")
    )
    assert "Late" not in out


@pytest.mark.nightly
@pytest.mark.parametrize("budget", [2, 7])
def test_a_budget_that_a_limit_stops_is_named(budget: int) -> None:
    skip = f"fault skip at most {budget}\n  limit sender.next < 5\n  sender.next += 1\n"
    Path("m.model").write_text(adding(NO_RETRY, skip))
    whole, covered = (run("check", "m.model", "--states", n) for n in ("100000", "50"))
    assert "counted without" in covered.out and covered.code == whole.code
    gap = f"not examined: `skip = {budget}`, because the limit `sender.next < 5` stops it earlier"
    assert (gap in covered.out) == (gap in whole.out) == (budget == 7)
    assert (whole.code == 0) == (budget == 2)


@pytest.mark.nightly
def test_a_limit_that_only_the_covering_search_reaches_is_named() -> None:
    text = NO_RETRY.replace("< 5\n", "< 5\n  limit sender.next != 4\n")
    assert "`sender.next != 4`" in passed(text)


# --- failures and goals ---


def test_a_counterexample_is_marked_and_explained() -> None:
    ran = stopped(adding(NO_RETRY, LATE_BUG))
    assert ran.code == 1 and "NotAll fails" in ran.out and "receive(5)" in ran.out
    assert "a shorter trace may exist" in ran.both


@pytest.mark.nightly
def test_trace_shows_a_counterexample() -> None:
    ran = stopped(adding(NO_RETRY, LATE_BUG), "main", "NotAll", command="trace")
    assert "receive(5)" in ran.out, ran.both


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    ("expected", "code"),
    [
        ("NotAll fails", 0),
        ("NotAll fails, OnlySent holds", 0),
        ("NotAll fails in 10 steps", 3),  # only the check's own search finds a shortest trace
        ("NotAll fails in 9 steps", 3),
        ("NotAll fails, OnlySent fails", 1),
    ],
)
def test_an_expected_failure(expected: str, code: int) -> None:
    ran = stopped(adding(NO_RETRY, LATE_BUG).replace("expect holds", f"expect {expected}"))
    assert ran.code == code, ran.both


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("goal", "code"), [("size(receiver.got) > sender.next", 1), ("receiver.got == Id", 0)]
)
def test_a_goal_needs_a_real_run(goal: str, code: int) -> None:
    text = NO_RETRY.replace("  limit sender.next < 5", "  when sender.next < 5")
    assert stopped(adding(text, f"stops when true\nreachable Goal\n  {goal}\n")).code == code


@pytest.mark.nightly
def test_a_violation_that_needs_a_duplicate_is_not_reported() -> None:
    text = NO_RETRY.replace("got += m\n", "got += m\n  receiver.total += 1\n")
    text = text.replace("  channel", "    total: int = 0\n  channel")
    text = text.replace("forall m in receiver.got: m <=", "receiver.total <=")
    assert stopped(text, states=100).code == 0


# --- what stays open ---


def test_a_check_with_liveness_says_what_holds_and_what_is_open() -> None:
    first, *others = map(str.strip, undecided(adding(NO_RETRY, ALL_ARRIVE)).splitlines())
    assert first.startswith("UNDECIDED")
    assert f"OnlySent holds at this size: {APART}" in others and "not decided: AllArrive" in others
    remedy = "to let this check pass, add `without AllArrive` to it, and check it at a smaller size"
    assert f"help: {remedy}" in others


@pytest.mark.nightly
def test_the_remedy_also_drops_the_expectation_of_the_property() -> None:
    # A check needs another property, or nothing would be left of it.
    other = "invariant OnlyOne\n  2 not in server.log\n"
    text = f"{TAKING}{other}always possible Up\n  server.up\ncheck c\n  expect Up holds\n"
    assert "add `without Up` to it, write `holds` in place of `Up holds`," in undecided(text)
    passed(text.replace("expect Up holds", "without Up\n  expect holds"))


@pytest.mark.nightly
def test_json_keeps_the_counts_of_an_unfinished_search() -> None:
    said = entry(undecided(adding(NO_RETRY, ALL_ARRIVE), "--format", "json"))
    verdicts = {prop["name"]: prop["verdict"] for prop in said["properties"]}
    assert (verdicts["OnlySent"], verdicts["AllArrive"]) == ("holds", "undecided")
    assert said["distinct"] >= 20 and said["limits"] and not said["covering"]["gave_counts"]


@pytest.mark.nightly
def test_the_errors_in_an_open_property_stay_open() -> None:
    logged = "always possible Logged\n  empty(server.log) or first(server.log) == 1\n"
    assert "not decided: Logged, runtime errors" in undecided(TAKING + logged + HOLDS_CHECK)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("expected", "options"),
    [
        ("holds, distinct 6", []),
        ("holds", ["--depth", "100"]),
        ("holds", ["--engine", "reference"]),
        ("holds", ["--skip", "covering-search"]),
    ],
    ids=str,
)
def test_what_asks_for_the_whole_search_stays_undecided(expected: str, options: list[str]) -> None:
    undecided(NO_RETRY.replace("expect holds", f"expect {expected}"), *options)


@pytest.mark.nightly
def test_a_covering_search_with_too_many_cores_decides_nothing() -> None:
    ran = stopped(NO_RETRY, states=4)
    assert ran.code == 3 and "at this size" not in ran.out and "another state" not in ran.out


@pytest.mark.nightly
def test_an_interrupted_search_gives_the_next_step(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupt(*_: object) -> bool:
        monkeypatch.setattr(interruption, "_other_reason", lambda: True)
        return False

    monkeypatch.setattr("modelcheck.core.results.progress.Snapshot.is_long", property(interrupt))
    Path("m.model").write_text(OVER_NETWORK)
    out = run("check", "m.model", "--engine", "reference").out
    advice = "help: try `modelcheck prove`, run with `--seconds 60` to look for a smaller instance"
    assert "stopped by an interruption" in out and out.count(advice) == 1


# --- why a set is not covered ---

LOSS = "fault drop(m in net.msgs)\n  net.msgs -= m\n"
PAUSE = "action pause\n  {}\n  server.up := false\n"

REFUSALS = {
    "branch": (
        "action pause\n  if 1 in net.msgs\n    server.up := false\n",
        "if 1 in",
        "an `if` reads it",
        "write one action for each branch",
        PAUSE.format("when 1 in net.msgs"),
    ),
    "guard": (
        PAUSE.format("when 1 not in net.msgs or 2 not in net.msgs") + LOSS,
        "when 1 not in",
        "a further message can disable this step",
        "write one action for each side",
        PAUSE.format("when 1 not in net.msgs")
        + PAUSE.format("when 2 not in net.msgs").replace("pause", "rest")
        + LOSS,
    ),
    "line": (
        "invariant Two\n  size(net.msgs) <= 6 and (1 in net.msgs or server.up)\n" + LOSS,
        "size(net.msgs) <= 6",
        "more messages can make this line both true and false",
        "give each a line of its own",
        "invariant Two\n  size(net.msgs) <= 6\n  1 in net.msgs or server.up\n" + LOSS,
    ),
    "limit": (
        PAUSE.format("limit size(net.msgs) < 9"),
        "limit size",
        "a `limit` reads it",
        "delete that bound",
        PAUSE.format("when true"),
    ),
    "constraint": (
        "constraint size(net.msgs) < 9\n",
        "constraint",
        "the constraint reads it",
        "delete that bound",
        "",
    ),
    "no loss": (PAUSE.format("when empty(net.msgs)"), "when empty", "no unlimited fault", "", ""),
    "step": ("step Fewer\n  size(net.msgs') < 9\n", "step Fewer", "a step property reads", "", ""),
    "update": (
        "action pause\n  server.up := 1 in net.msgs\n",
        "server.up := 1",
        "an update depends on it",
        "",
        "",
    ),
    "error": (
        PAUSE.format("when 1 in net.msgs or first(server.log) == 1"),
        "when 1 in",
        "could hide a runtime error",
        "",
        "",
    ),
}
"""For each: the code, the start of its line to blame, the reason, the help, and the edited code."""


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("code", "start", "reason", "help_", "edited"), REFUSALS.values(), ids=REFUSALS
)
def test_a_refusal_names_its_line_and_its_edit_helps(
    code: str, start: str, reason: str, help_: str, edited: str
) -> None:
    text = TAKING + code + HOLDS_CHECK
    (number,) = (n for n, line in enumerate(text.splitlines(), 1) if line.strip().startswith(start))
    out = undecided(text)
    (said,) = (line for line in out.splitlines() if "is another state" in line)
    assert "net.msgs" in said and f"in line {number}, " in said and reason in said
    if help_:
        assert help_ in out and "counted without `net.msgs`" in passed(
            TAKING + edited + HOLDS_CHECK
        )


@pytest.mark.nightly
def test_json_names_a_refusal() -> None:
    said = entry(undecided(TAKING + REFUSALS["branch"][0] + HOLDS_CHECK, "--format", "json"))
    (refusal,) = said["covering"]["not_covered"]
    assert (refusal["name"], refusal["reason"]) == ("net.msgs", "an `if` reads it")
    assert refusal["at"]["line"] == 15 and said["covering"]["distinct"] is None


@pytest.mark.nightly
def test_a_deadlock_that_only_reliable_delivery_excludes_stays_open() -> None:
    stops = "stops when not empty(server.log)\ninvariant Up\n  server.up\n"
    out = undecided(TAKING.replace("stops when true\n", stops) + HOLDS_CHECK)
    assert "Up holds at this size" in out and "not decided: deadlock" in out
    assert "depends on messages that cannot be lost" in out
