"""A check that the covering search decides gets the same further examination as any other."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.command import Ran, run

pytestmark = [pytest.mark.nightly, pytest.mark.usefixtures("here")]

MESSAGES = """protocol Messages
state
  node
    x: 0..5 = 0
    crashes: 0..5 = 0
  channel net
    msgs: set of 1..8 = {}
    acks: set of 1..3 = {}
action send(i in 1..8)
  net.msgs += i
action recv(m in net.msgs)
  node.x := min(m, 3)
stops when true
invariant Good
  node.x < 4
"""

UNLISTED_GOAL = "always possible Three\n  node.x == 3\n"
"""The covering search cannot decide it, and the check below does not ask for it."""

COVERED = "counted without `net.msgs`"


def both(text: str, *options: str) -> tuple[Ran, Ran]:
    """Return the reports of the whole plain search, and of the covering search."""
    Path("m.model").write_text(text)
    plain = run("check", "m.model", *options, "--skip", "covering-search")
    covered = run("check", "m.model", *options, "--states", "20")
    assert covered.code == plain.code, covered.both
    return plain, covered


def test_a_fault_that_a_limit_stops_withholds_the_pass() -> None:
    crash = "fault crash\n  limit node.crashes < 1\n  node.crashes += 1\n"
    twice = "reachable Twice\n  node.crashes == 2\n"
    check = "check c\n  faults crash = 2\n  expect Twice fails\n"
    _, covered = both(MESSAGES + crash + twice + UNLISTED_GOAL + check)
    assert covered.code == 3 and COVERED in covered.out
    assert "not examined: `crash = 2`" in covered.out


def test_vacuity_is_examined_after_an_expected_failure() -> None:
    never = "action never\n  when node.x == 5\n  node.x := 0\ninvariant Bad\n  node.x < 3\n"
    check = "check c\n  expect Bad fails, Good holds\n"
    _, covered = both(MESSAGES + never + check, "--vacuity", "error")
    assert COVERED in covered.out and "`never` is not enabled in any reachable" in covered.both


@pytest.mark.parametrize(
    ("lost", "guards", "is_enabled"),
    [
        ("acks", "", False),
        ("msgs", "", True),
        ("msgs", "  when node.x == 3 and m not in net.acks\n", True),
        ("msgs", "  when size(net.msgs) == 1\n", True),
        ("msgs", "  let next = node.x + 1\n  when next == 5\n", False),
        ("msgs", "  let next = node.x + 1\n  when next == m\n", True),
    ],
)
def test_a_loss_is_reported_if_it_is_never_enabled(
    lost: str, guards: str, is_enabled: bool
) -> None:
    loss = f"fault drop(m in net.{lost})\n{guards}  net.{lost} -= m\n"
    check = "check c\n  faults drop = any\n  expect holds\n"
    plain, covered = both(MESSAGES + loss + check, "--vacuity", "error")
    assert COVERED in covered.out
    for ran in plain, covered:
        assert ("`drop` is not enabled in any reachable" in ran.both) != is_enabled


def test_a_small_pass_has_its_neighbours_searched() -> None:
    text = """protocol Few
sort Node
state
  hub
    seen: set of Node = {}
  channel net
    msgs: set of Node = {}
    noise: set of 1..6 = {}
action noise(i in 1..6)
  net.noise += i
action send(n in Node)
  net.msgs += n
action recv(m in net.msgs)
  hub.seen += m
stops when true
invariant Few
  size(hub.seen) <= 2
check c
  Node = 2
  expect holds
"""
    _, covered = both(text)
    assert "counted without" in covered.out and "but with Node = 3, Few fails" in covered.out


def test_a_model_without_a_step_is_rejected() -> None:
    text = """protocol Idle
type Id = 1..6
state
  node
    x: 0..9 = 0
  channel net
    msgs: set of 1..6 in subset of Id
action recv(m in net.msgs)
  when node.x > 0
  node.x := m
stops when true
invariant Small
  node.x < 7
check c
  expect holds
"""
    _, covered = both(text)
    assert covered.code == 2 and "error[no-step]" in covered.both


def test_a_pass_is_taken_from_the_cache() -> None:
    Path("m.model").write_text(MESSAGES + "check c\n  expect holds\n")
    first, second = (run("check", "m.model", "--states", "20", "--cache", "kept") for _ in range(2))
    assert first.code == second.code == 0 and COVERED in second.out
    assert "from the cache" in second.both and "from the cache" not in first.both


def test_a_deadlock_that_needs_thousands_of_elements_stays_open() -> None:
    names = [f"m{number}" for number in range(16)]
    sets = "".join(f"    {name}: set of Id = {{}}\n" for name in names)
    flood = "".join(f"  net.{name} += Id\n" for name in names)
    some_missing = " or ".join(f"size(net.{name}) < 250" for name in names)
    Path("m.model").write_text(
        "protocol Flood\ntype Id = 1..250\nstate\n  node\n    x: bool = false\n"
        f"  channel net\n{sets}    noise: set of 1..5 = {{}}\n"
        "action noise(i in 1..5)\n  net.noise += i\n"
        f"fault flood\n{flood}  node.x := true\nstops when node.x or {some_missing}\n"
        "check c\n  faults flood = 1\n  expect holds\n"
    )
    ran = run("check", "m.model", "--states", "10", "-j", "1")
    assert ran.code == 3 and "stopped by states" in ran.out


COUNTING = """protocol Counting
state
  node
    n: int = 0
    log: seq of int = []
  channel net
    msgs: set of int = {}
    noise: set of 1..24 = {}
action noise(i in 1..24)
  net.noise += i
action send
  when node.n < 20
  net.msgs += node.n
action recv(m in net.msgs)
  when m == node.n
  node.n := m + 1
  if m > 14
    node.log := node.log ++ [m]
stops when true
invariant Small
  node.n < 20
check c
  expect Small fails
"""
"""Its trace has 40 steps, and needs larger bounds than the plain search ever gets to."""


@pytest.mark.parametrize("goal", ["", "reachable Far\n  node.n == 20\n"], ids=["failure", "goal"])
def test_replay_follows_a_trace_of_the_covering_search(goal: str) -> None:
    Path("m.model").write_text(COUNTING.replace("check c", goal + "check c"))
    assert run("record", "m.model", "--into", "records").code == 0
    replayed = run("replay", "records")
    assert replayed.code == 0 and "Small fails" in replayed.out, replayed.both


def test_why_not_uses_such_a_trace_only_with_declared_bounds() -> None:
    question = ("why-not", "m.model", "c", "send", "--trace", "Small", "--states", "5000")
    Path("m.model").write_text(COUNTING)
    asked = run(*question)
    assert asked.code == 3 and "declare them in the types" in asked.out
    declared = COUNTING.replace("seq of int", "seq of 0..20 up to 6").replace(" int ", " 0..20 ")
    Path("m.model").write_text(declared)
    assert "send cannot be taken after step 40" in run(*question).out


def test_an_unlisted_property_that_is_vacuous_gets_no_pass() -> None:
    goes = "invariant Bad\n  node.x < 3\nliveness Goes\n  node.x == 5 ~> node.x == 0\n"
    Path("m.model").write_text(MESSAGES + goes + "check c\n  expect Bad fails, Good holds\n")
    assert run("check", "m.model", "--vacuity", "error").code == 1
    assert run("check", "m.model", "--vacuity", "error", "--states", "20").code == 3


def test_a_covered_check_is_not_said_never_to_trigger_what_it_leaves_open() -> None:
    Path("m.model").write_text(
        """protocol Trig
param TOP: int = 5
state
  node
    x: 0..5 = 0
  channel net
    msgs: set of 1..8 = {}
action send(i in 1..8)
  when TOP == 5
  net.msgs += i
fair action recv(m in net.msgs)
  when m == node.x + 1 and m <= TOP
  node.x := m
action tick
  when TOP == 0 and node.x == 0
  node.x := 1
stops when true
invariant Good
  node.x < 6
invariant Bad
  node.x < 4
liveness Goes
  node.x == 4 and 5 in net.msgs ~> node.x == 5
check big
  expect Bad fails, Good holds
check small
  TOP = 0
  expect holds
"""
    )
    ran = run("check", "m.model", "--states", "20")
    assert ran.code == 3 and "`big` could be searched only in part" in " ".join(ran.both.split())
