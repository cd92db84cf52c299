"""What `check` says about a check that is too large, if the model's messages could stay."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck.frontends.commands.interruption import interruption
from tests.command import run

pytestmark = pytest.mark.usefixtures("here")

NO_RETRY = """protocol NoRetry
type Id = 1..5
state
  sender
    next: 0..5 = 0
  receiver
    got: set of Id = {}
    total: 0..5 = 0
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
always possible AllArrive
  receiver.got == Id
check main
  expect holds
"""
"""A sent message is in flight, received or lost: 364 states. If it stays, 1 + 2 + ... + 32 = 63."""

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
"""It has 4^5 states, and 3^5 if messages stay."""

LATE_LOSS = """action never
  when receiver.got == Id and sender.next == 0
  receiver.total := 1
fault drop(m in net.msgs)
  when size(receiver.got) == 4
"""

HOLDS = "OnlySent holds at this size, even if messages are never removed"


def undecided(text: str, states: int, *options: str) -> str:
    Path("m.model").write_text(text)
    ran = run("check", "m.model", "--engine", "reference", "--states", str(states), *options)
    assert ran.code == 3, ran.both
    assert "fails" not in ran.err
    return ran.out


def test_the_check_stays_undecided_and_says_what_holds_and_what_is_open() -> None:
    text = NO_RETRY.replace("    total: 0..5 = 0\n", "")  # unread, it would get a warning
    first, *others = map(str.strip, undecided(text, 100).splitlines())
    assert first.startswith("UNDECIDED")
    assert others[:4] == [
        f"{HOLDS} (line 15, `faults drop = 0`): 63 states",
        "not decided: AllArrive",
        "help: to let this check pass, add `without AllArrive` to it, "
        "and check it at a smaller size",
        "checked only within the limit `sender.next < 5`",
    ]


def passed(text: str, states: int, *options: str) -> str:
    Path("m.model").write_text(text)
    ran = run("check", "m.model", "--engine", "reference", "--states", str(states), *options)
    assert ran.code == 0 and "stopped" not in ran.both, ran.both
    return ran.out


def test_the_remedy_for_liveness_makes_the_check_pass() -> None:
    out = passed(NO_RETRY.replace("  expect", "  without AllArrive\n  expect"), 100)
    assert "holds: 63 states if messages are never removed" in out
    assert "checked only within the limit `sender.next < 5`" in out and "not decided" not in out


def test_json_marks_a_pass_with_kept_messages() -> None:
    (said,) = json.loads(passed(OVER_NETWORK, 300, "--format", "json"))["files"][0]["checks"]
    assert said["kept_messages"] == {"holding": ["Few"], "distinct": 243, "gave_verdict": True}
    assert (said["verdict"], said["distinct"], said["limits"]) == ("holds", 243, [])
    assert {prop["verdict"] for prop in said["properties"]} == {"holds"}


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("expected", "options"),
    [
        ("holds", ["--keep-going"]),
        ("holds", ["--depth", "100"]),
        ("holds", ["--vacuity", "error"]),
        ("holds", ["--grow", "1"]),
        ("holds, distinct 243", []),
        ("holds, Few fails", []),
    ],
    ids=str,
)
def test_what_asks_for_the_whole_search_stays_undecided(expected: str, options: list[str]) -> None:
    out = undecided(OVER_NETWORK.replace("expect holds", f"expect {expected}"), 300, *options)
    assert "not decided: deadlock, runtime errors" in out


def test_a_goal_that_only_a_duplicate_reaches_leaves_the_check_undecided() -> None:
    text = NO_RETRY.replace("always possible AllArrive\n  receiver.got == Id", "{goal}").replace(
        "  receiver.got += m\n",
        "  receiver.got += m\n  if m in receiver.got\n    receiver.total := 1\n",
    )
    out = undecided(text.replace("{goal}", "reachable Twice\n  receiver.total == 1"), 200)
    assert "not decided: Twice\n" in out and "without Twice" not in out
    assert "never removed" in passed(
        text.replace("{goal}", "reachable One\n  sender.next == 1"), 200
    )


def test_a_pass_names_a_limit_that_reads_the_messages() -> None:
    # The limit blocks a step of the model once a message is lost, but no step of the variant.
    action = "action ask(m in receiver.got)\n  limit m in net.ready\n  net.send(m)\nstops when"
    out = passed(OVER_NETWORK.replace("stops when", action), 243 + 1)
    assert "checked only within the limit `m in net.ready`" in out


def test_a_pass_warns_of_an_action_that_is_never_enabled_but_not_of_a_loss() -> None:
    text = NO_RETRY.replace("always possible AllArrive\n  receiver.got == Id\n", "")
    text = text.replace("fault drop(m in net.msgs)\n", LATE_LOSS)
    Path("m.model").write_text(text + "check lossless\n  faults drop = 0\n  expect holds\n")
    ran = run("check", "m.model", "--engine", "reference", "--states", "64")
    assert ran.code == 0 and "`never` is not enabled" in ran.both and "`drop`" not in ran.both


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
"""It has 64 states, and 2 if messages stay."""

HOLDS_CHECK = "check c\n  expect holds\n"


def test_the_errors_in_an_open_property_stay_open() -> None:
    out = undecided(f"{TAKING}always possible Logged\n  first(server.log) == 1\n{HOLDS_CHECK}", 20)
    assert "not decided: Logged, runtime errors in Logged" in out and "no deadlock at" in out


def test_the_remedy_also_drops_the_expectation_of_the_property() -> None:
    text = f"{TAKING}always possible Up\n  server.up\ncheck c\n  expect Up holds\n"
    assert "add `without Up` to it, write `holds` in place of `Up holds`," in undecided(text, 20)
    passed(text.replace("expect Up holds", "without Up\n  expect holds"), 20)


def test_a_pass_says_that_a_removed_rule_changes_a_property() -> None:
    out = passed(f"{TAKING}invariant Up\n  is_up\n{HOLDS_CHECK}  without alive\n", 20)
    assert out.count("`without alive` also changes `Up`") == 1


def test_a_fault_without_updates_is_no_loss() -> None:
    text = f"{TAKING}fault crash\n  fatal: server.up := false\n{HOLDS_CHECK}  without fatal\n"
    assert "is not enabled" not in passed(text, 20)


def test_files_name_the_unseen_limit_and_do_not_take_the_counts_for_those_of_the_model() -> None:
    text = f"{TAKING}action tick\n  limit 1 in net.msgs\n  server.log := [1]\n{HOLDS_CHECK}"
    passed(text, 20, "--junit", "j.xml", "--markdown", "m.md", "--tla", "tla")
    assert all("within the limit" in Path(name).read_text() for name in ("j.xml", "m.md"))
    assert "counts the same" not in Path("tla/m_c.tla").read_text()


def test_a_pass_does_not_count_the_states_of_the_variant_outside_the_constraint() -> None:
    again = "action again(m in net.msgs)\n  when len(server.log) == 1\n  server.up := false\n"
    out = passed(f"{TAKING}{again}{HOLDS_CHECK}  constraint server.up\n", 20)
    assert "only states within the constraint" in out and "excluded" not in out


def test_a_module_with_a_summary_needs_the_whole_search() -> None:
    module = 'template Box\n  summary "is fine"\n  state\n    box\n      full: bool = false\n'
    module += "  invariant Empty\n    not box.full\nuse Box as store\n"
    assert "deadlock" in undecided(TAKING + module + HOLDS_CHECK, 20)


def test_a_limit_that_only_the_second_search_reaches_is_named() -> None:
    text = NO_RETRY.replace("< 5\n", "< 5\n  limit size(receiver.got) < 4\n")
    assert "`size(receiver.got) < 4`" in undecided(text, 100)


def test_json_lists_the_properties_and_keeps_their_verdicts() -> None:
    (said,) = json.loads(undecided(NO_RETRY, 100, "--format", "json"))["files"][0]["checks"]
    assert said["kept_messages"] == {"holding": ["OnlySent"], "distinct": 63, "gave_verdict": False}
    assert said["verdict"] == "undecided"
    assert "holds" not in {each["verdict"] for each in said["properties"]}


def test_both_settings_of_a_network_are_named_and_make_a_check_that_passes() -> None:
    settings = "(`without net.at_most_once`, `faults net.lose = 0`): 243 states"
    assert settings in undecided(OVER_NETWORK, 300, "--keep-going")
    options = ("--without", "net.at_most_once", "--faults", "net.lose=0", "--engine", "reference")
    assert "holds: 243 states" in run("check", "m.model", *options).out


def test_a_second_search_that_is_too_large_is_not_mentioned() -> None:
    out = undecided(OVER_NETWORK, 50)
    assert "never removed" not in out and "at this size" not in out
    assert "help: try `modelcheck prove`" in out


def test_a_violation_that_needs_a_duplicate_is_not_reported() -> None:
    text = NO_RETRY.replace(
        "got += m\n", "got += m\n  receiver.total := min(receiver.total + 1, 5)\n"
    )
    text = text.replace("forall m in receiver.got: m <=", "receiver.total <=")
    out = undecided(text, 100)
    assert "OnlySent" not in out and "help: try `modelcheck prove`" in out


def test_a_property_that_holds_although_it_should_fail_is_not_called_a_pass() -> None:
    out = undecided(NO_RETRY.replace("expect holds", "expect OnlySent fails"), 100)
    assert "the check expects OnlySent to fail" in out and "a check that passes" not in out


def test_nothing_holds_if_the_messages_overflow_a_written_capacity() -> None:
    text = NO_RETRY.replace("msgs: set of Id", "msgs: set of Id up to 2")
    text = text.replace("  limit", "  when sender.next < size(receiver.got) + 2\n  limit")
    assert "at this size" not in undecided(text, 10)


def test_a_check_that_finishes_is_not_analysed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr("modelcheck.checking.kept_messages.kept_sets")
    Path("m.model").write_text(OVER_NETWORK)
    ran = run("check", "m.model", "--engine", "reference")
    assert ran.code == 0 and "a bug" not in ran.err


@pytest.mark.parametrize(
    ("guard", "steps"),
    [
        ("true", "run with `--seconds 60` to try the invariants with messages that stay"),
        (
            "m not in net.sent",
            "try `modelcheck prove`, run with `--seconds 60` to look for a smaller instance",
        ),
    ],
)
def test_an_interrupted_search_gives_the_next_step(
    guard: str, steps: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def interrupt(*_: object) -> bool:
        monkeypatch.setattr(interruption, "_other_reason", lambda: True)
        return False

    monkeypatch.setattr("modelcheck.core.results.progress.Snapshot.is_long", property(interrupt))
    Path("m.model").write_text(OVER_NETWORK.replace("  net.send", f"  when {guard}\n  net.send"))
    out = run("check", "m.model", "--engine", "reference").out
    advice = f"help: {steps}, or see `modelcheck explain does-not-finish`\n"
    assert "stopped by an interruption" in out and out.count(advice) == 1
