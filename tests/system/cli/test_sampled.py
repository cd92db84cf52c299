"""A check that asks for random runs, through the command, the API and the cache."""

from __future__ import annotations

import json
import re
import shlex
from pathlib import Path
from unittest.mock import patch

import pytest

import modelcheck
from modelcheck.engines.search import simulate
from tests.command import Ran, run

LOCK = """\
protocol Lock

sort Node

state
  each Node
    holds: bool = false
    rounds: 0..9 = 0

fair action acquire(n in Node)
  when not n.holds
  asks: when forall o in Node: not o.holds
  n.holds := true

fair action release(n in Node)
  when n.holds
  n.holds := false
  n.rounds := (n.rounds + 1) mod 10

invariant OneHolder
  forall a in Node, b in Node: a.holds and b.holds implies a == b

step Counts on release(n)
  n.rounds' != n.rounds

check large
  Node = 12
  expect no failure in 300 runs of 40 steps

check careless like large
  without asks
  expect OneHolder fails in 300 runs of 40 steps
"""
NEVER = "exists n in Node: n.rounds > 0 and forall o in Node: o.holds"


def check(here: Path, text: str, *arguments: str) -> Ran:
    (here / "lock.model").write_text(text, "utf-8")
    return run("check", "lock.model", "-j1", *arguments)


def only_large(here: Path, declarations: str, *arguments: str) -> Ran:
    return check(here, f"{LOCK}\n{declarations}\n", "large", *arguments)


def test_clean_runs_pass_as_sampled_and_are_counted_apart(here: Path) -> None:
    ran = check(here, LOCK, "--junit", "out.xml", "--markdown", "out.md", "--html", "report")
    assert ran.code == 0
    assert "SAMPLED  large     no failure in 300 runs of at most 40 steps" in ran.out
    assert "XFAIL    careless  OneHolder fails after 2 steps" in ran.out
    assert "1 sampled, 1 failed as expected in" in ran.out
    assert "holds" not in ran.out and "warning" not in ran.both
    assert "modelcheck: 1 sampled, 1 failed as expected" in (here / "out.md").read_text("utf-8")
    assert "<system-out>sampled: no failure in 300 runs" in (here / "out.xml").read_text("utf-8")
    assert '"sampled"' in (here / "report" / "index.html").read_text("utf-8")


def test_no_property_holds_in_the_json_document(here: Path) -> None:
    large, careless = json.loads(check(here, LOCK, "--format=json").out)["files"][0]["checks"]
    assert (large["status"], large["verdict"], large["complete"]) == ("pass", "sampled", False)
    assert large["expected"] == ["no failure in 300 runs of 40 steps"]
    assert {each["verdict"] for each in large["properties"]} == {"undecided"}
    assert (large["sample"]["runs"], large["distinct"]) == (300, None)
    assert careless["expected"] == ["OneHolder fails in 300 runs of 40 steps"]
    assert (careless["status"], careless["verdict"]) == ("pass", "violated")


def test_a_failure_prints_the_command_that_repeats_it(here: Path) -> None:
    ran = check(here, LOCK, "large", "--without", "asks", "--seed", "7")
    assert ran.code == 1
    assert "expected no failure, but OneHolder fails after 2 steps" in ran.out
    command = re.search(r"reproduce: modelcheck (.*)", ran.out)[1]
    again = run(*shlex.split(command))
    steps = re.compile(r"acquire\(n\d+\)")
    assert "--seed 7" in command and again.code == 1
    assert steps.findall(again.out) == steps.findall(ran.out) != []


def test_a_failure_names_a_smaller_instance_with_a_shorter_trace(here: Path) -> None:
    ran = only_large(here, "invariant Idle\n  (count n in Node: n.rounds > 0) * 2 <= size(Node)")
    assert "Idle fails after 14 steps" in ran.out
    assert "a smaller instance fails, with Node = 3: Idle fails after 4 steps" in ran.out
    command = re.search(r"modelcheck (.* -D Node=3)", ran.out)[1]
    assert "Idle fails after 4 steps" in run(*command.split()).out


@pytest.mark.parametrize(
    ("declarations", "said"),
    [
        (f"invariant Rare\n  ({NEVER}) implies size(Node) == 0", "`Rare`, which no run has"),
        (f"liveness Rare\n  ({NEVER}) ~> size(Node) == 0", "`Rare`, which no run has"),
        (f"reachable Rare\n  {NEVER}", "Rare was not reached"),
    ],
    ids=["trigger", "premise", "goal"],
)
def test_weak_runs_are_undecided_until_the_advice_is_taken(here, declarations, said) -> None:
    ran = only_large(here, declarations)
    assert ran.code == 3 and ran.out.startswith("UNDECIDED") and "sampled" not in ran.out
    assert said in ran.out and "add `without Rare` to the check" in ran.out
    assert only_large(here, declarations, "--without", "Rare").code == 0


def test_runs_without_a_step_are_undecided(here: Path) -> None:
    text = LOCK.replace("when not n.holds", "when n.holds") + "stops when true\n"
    ran = check(here, text, "large", "--without", "OneHolder", "--without", "Counts")
    assert ran.code == 3 and "no run has taken a step" in ran.out


def test_a_pass_names_what_the_runs_have_not_tested(here: Path) -> None:
    ran = only_large(
        here,
        f"action jam\n  when {NEVER}\n\nfault burn(m in Node)\n  when {NEVER}\n  m.rounds := 0\n\n"
        "reachable Again\n  exists n in Node: n.rounds > 1\n\n"
        "liveness Moves\n  always eventually exists n in Node: n.holds",
    )
    assert ran.code == 0
    assert re.findall(r"note: (.*)", ran.out) == [
        "actions that no run has taken: jam",
        "faults that no run has taken: burn",
        "tested under some fair schedules, not all: Moves",
    ]


@pytest.mark.parametrize(
    ("declarations", "failure"),
    [
        ("action spin(n in Node)\n  n.rounds += 5", "a range error"),
        ("liveness Rests\n  eventually always size(Node) == 0", "Rests fails"),
    ],
    ids=["error", "liveness"],
)
def test_every_kind_of_failure_fails_the_check(here, declarations, failure) -> None:
    ran = only_large(here, declarations, "-D", "Node=2")
    assert ran.code == 1 and failure in ran.out.splitlines()[0]


def test_a_liveness_goal_that_is_undefined_does_not_pass(here: Path) -> None:
    ran = only_large(here, "liveness Odd\n  always eventually (the n in Node: n.holds).holds")
    assert ran.code == 3 and "Odd is undecided: it is undefined" in ran.out


def test_a_limit_is_named_and_decides_no_liveness_property(here: Path) -> None:
    text = LOCK.replace("  n.holds := true", "  limit n.rounds < 1\n  n.holds := true")
    ran = check(here, text, "large")
    assert ran.code == 0 and "checked only within the limit `n.rounds < 1`" in ran.out
    moves = "liveness Moves\n  always eventually exists n in Node: n.holds\n"
    ran = check(here, text + moves, "large")
    assert ran.code == 3 and "or add `without Moves`" in ran.out


def test_an_expected_violation_that_the_runs_miss_is_undecided(here: Path) -> None:
    ran = check(here, LOCK.replace("  without asks\n", ""), "careless")
    assert ran.code == 3 and "OneHolder did not fail; 300 runs" in ran.out


def test_an_expected_deadlock_is_found(here: Path) -> None:
    text = LOCK.replace("when n.holds", "when false").replace("no failure", "deadlock")
    assert check(here, text, "large").out.startswith("XFAIL  large  deadlock after 1 step")


def test_a_scenario_that_fails_fails_the_check(here: Path) -> None:
    text = LOCK.replace("check large\n", "check large\n  scenario\n    release\n")
    assert check(here, text, "large").code == 1


def test_runs_that_are_stopped_are_undecided(here: Path) -> None:
    ran = check(here, LOCK.replace("300 runs", "1000000000000 runs"), "large", "--seconds", "0.3")
    assert ran.code == 3 and "stopped by seconds" in ran.out


def test_simulate_and_audit_take_such_a_check_for_no_pass(here: Path) -> None:
    check(here, LOCK)
    assert run("simulate", "lock.model", "large", "--runs", "300", "--steps", "40").code == 3
    assert "a check with random runs cannot be audited" in run("audit", "lock.model").both


def test_the_api_makes_the_same_runs_with_any_number_of_threads(here: Path) -> None:
    (here / "lock.model").write_text(LOCK.replace("300 runs", "5000 runs"), "utf-8")
    one, three, other = (
        modelcheck.check("lock.model", "large", threads=threads, seed=seed)
        for threads, seed in ((1, 0), (3, 0), (3, 1))
    )
    assert one and one.verdict == "sampled" and "sampled: no failure in 5,000 runs" in repr(one)
    assert one.simulation.taken == three.simulation.taken != other.simulation.taken


def test_the_cache_repeats_only_the_same_runs_of_the_same_model(here: Path) -> None:
    def simulations(text: str, *arguments: str) -> int:
        with patch.object(simulate, "_simulate", wraps=simulate._simulate) as made:
            ran = check(here, text, "--cache", "cache", *arguments)
        assert "1 sampled, 1 failed as expected" in ran.out
        return made.call_count

    assert simulations(LOCK) == 2
    assert simulations(LOCK) == simulations(LOCK + "# a comment\n") == 0
    assert simulations(LOCK, "--seed", "1") == 2
    assert simulations(LOCK.replace("no failure in 300", "no failure in 301")) == 1
    assert simulations(LOCK.replace("mod 10", "mod 9")) == 2


def test_the_cache_sees_an_edit_beyond_the_first_inferred_bounds(here: Path) -> None:
    text = "protocol Clock\nstate\n  c\n    now: int = 0\naction tick\n  c.now += 60000\n"
    text += "invariant Early\n  c.now < {}\ncheck c\n  expect no failure in 1 runs of 100 steps\n"
    codes = [check(here, text.format(end), "--cache", "cache").code for end in (10**7, 5 * 10**6)]
    assert codes == [0, 1]


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("expected", ["Late fails", "holds"])
def test_an_unfinished_search_offers_a_line_that_passes(here: Path, expected: str) -> None:
    text = LOCK.partition("check large")[0] + "reachable Held\n  exists n in Node: n.holds\n"
    if expected != "holds":
        text += "invariant Late\n  (sum n in Node: n.rounds) < 20\n"
    text += f"check large\n  Node = 12\n  expect {expected}\n"
    ran = check(here, text, "--states", "10000")
    assert ran.code == 3
    if expected == "holds":
        assert "decided: Held is reached after 1 step; not decided: OneHolder, Counts" in ran.out
    line = re.search(r"with random runs, use `(expect .*)`", ran.out)[1]
    assert check(here, text.replace(f"expect {expected}", line)).code == 0


@pytest.mark.nightly
def test_that_offer_leaves_out_what_runs_cannot_test(here: Path) -> None:
    text = LOCK.partition("check large")[0] + "always possible Held\n  exists n in Node: n.holds\n"
    ran = check(here, text + "check large\n  Node = 12\n  expect holds\n", "--states", "10000")
    expect, without = re.search(r"with random runs, use `(.*)` and `(.*)`", ran.out).groups()
    assert check(here, text + f"check large\n  Node = 12\n  {without}\n  {expect}\n").code == 0


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("no failure in 0 runs", "the number of runs must be from 1"),
        ("no failure in 5 runs of 2000000 steps", "the number of steps must be from 1"),
        ("no failure in 5 runs, OneHolder holds", "can have only one expectation"),
        ("no failure in 50,000 runs", "a number has no commas"),
        ("holds in 5 runs", "write `no failure in 50000 runs`"),
        ("no failure", "expected `in`"),
    ],
)
def test_runs_that_make_no_sense_are_rejected(here: Path, line: str, error: str) -> None:
    ran = check(here, LOCK.replace("no failure in 300 runs of 40 steps", line))
    assert ran.code == 2 and error in ran.out


def test_a_sampled_check_does_not_stand_in_for_the_search_of_a_neighbour(here: Path) -> None:
    text = LOCK.replace("Node = 12", "Node = 3") + "invariant Few\n  size(Node) < 3\n"
    ran = check(here, text + "check small\n  Node = 2\n  expect holds\n", "small")
    assert ran.code == 3 and "Node = 3" in ran.out


GROWING = """\
protocol Grow
state
  server
    size: int = 1
    steps: 0..100 = 0
action grow
  when server.steps < 100 and server.size > 0
  server.size := server.size * 1000
  server.steps += 1
stops when true
invariant Small
  server.steps < 50
check large
  expect no failure in 30 runs
"""
DEEP = """\
invariant Deep
  size(Node) > 2 and (forall n in Node: n.rounds >= 9) implies exists n in Node: n.rounds < 10
check small
  Node = 2
  expect holds
"""


@pytest.mark.parametrize("options", [(), ("--vacuity", "off")])
def test_runs_that_a_growing_value_cuts_short_do_not_pass(here: Path, options) -> None:
    ran = check(here, GROWING, *options)
    assert ran.code == 3 and "not examined: the rest of most runs" in ran.out


def test_a_failure_names_its_run(here: Path) -> None:
    assert re.search(r"fails after 2 steps; in run \d+ of 300", check(here, LOCK, "careless").out)


@pytest.mark.nightly
def test_a_trigger_that_runs_have_missed_is_not_called_impossible(here: Path) -> None:
    text = LOCK.partition("check careless")[0] + DEEP
    ran = check(here, text, "small")
    assert ran.code == 3 and "`large` could be searched only in part" in " ".join(ran.out.split())
