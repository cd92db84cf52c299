"""A search that cannot finish still shows what it has found, and says what makes it large."""

from __future__ import annotations

import json
from itertools import pairwise
from pathlib import Path

import pytest

from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native import engine
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.search import breadth_first, searcher, trace
from modelcheck.engines.reference.confirm import confirmed
from modelcheck.explaining.smaller_instances import fewer_members
from modelcheck.support.limits import Limits
from tests.command import run
from tests.loading import load, load_once
from tests.searching import plain_search

HERE = Path(__file__).parent
ELECTION = HERE / "wide_election.model"

PLACES = [
    pytest.param({"threads": 1}, id="one thread"),
    pytest.param({"threads": 3}, id="threads", marks=pytest.mark.nightly),
    pytest.param({"tuning": Tuning(capacity=1 << 15)}, id="disk", marks=pytest.mark.nightly),
]


def switches(found):
    actors = [step.process for step in found.trace.steps]
    return sum(one != other for one, other in pairwise(actors))


@pytest.mark.slow
@pytest.mark.parametrize("place", PLACES)
def test_a_violation_ends_a_level_of_a_billion_steps(place):
    sizes = {}
    if "tuning" in place:  # with six rows, the level before it has 200,000 states
        sizes, place = {"ROWS": 6}, {"tuning": Tuning(capacity=1 << 17)}
    outcome = plain_search(load_once(HERE / "lost_trace.model").instance("large", sizes), **place)
    assert len(outcome["Spread"].trace.steps) == 3 and not outcome.limits
    assert outcome["deadlock"].reason is UndecidedReason.CHECK_FAILED


SLOW_TO_CHECK = """\
protocol Slow
state
  s
    a: 0..1 = 0
    b: 0..300 = 0
action first
  when s.a == 0
  s.a := 1
action second(k in 1..300)
  when s.a == 1 and s.b == 0
  s.b := k
stops when true
reachable Begun
  s.a == 1
invariant Low
  s.b != 1
invariant Heavy
  forall i in 1..1000, j in 1..500: (i * j + s.b) mod 1000003 != (i * j + s.b + j) mod 1000003
check c
  expect holds
"""


@pytest.mark.nightly
def test_ending_a_level_does_not_drop_the_states_that_are_being_checked(monkeypatch):
    monkeypatch.setattr(breadth_first, "QUICK_WORK", -1)
    monkeypatch.setattr(searcher, "_PATIENCE_SECONDS", 0)
    outcome = plain_search(load(SLOW_TO_CHECK)["c"], stop_at_failure=True)
    assert len(outcome["Low"].trace.steps) == 2 and not outcome.limits


@pytest.mark.nightly
def test_an_interruption_does_not_cost_the_trace(monkeypatch):
    monkeypatch.setattr(breadth_first, "QUICK_WORK", 10**15)
    check = load_once(HERE / "lost_trace.model")["large"]
    outcome = plain_search(check, stop_when=lambda so_far: so_far.distinct > 5_000_000)
    assert outcome.limits and len(outcome["Spread"].trace.steps) == 3


@pytest.mark.slow
@pytest.mark.parametrize("place", PLACES)
def test_the_quick_trace_of_a_large_search_is_a_shortest_one(place, monkeypatch):
    check = load_once(ELECTION).instance("five", {"Node": 3})
    options = {"symmetry": False, "stop_at_failure": True, **place}
    best = plain_search(check, **options)["OneLeader"]
    monkeypatch.setattr(trace, "QUICK_WORK", 0)
    quick = plain_search(check, **options)["OneLeader"]
    confirmed(check.model, quick)
    assert len(quick.trace.steps) == len(best.trace.steps)
    assert switches(quick) <= switches(best) + 2


@pytest.mark.slow
def test_a_stopped_search_shows_a_deep_failure_that_only_three_members_reach():
    size = ("-D", "MAX=1", "-D", "Node=7", "--states", "100000")
    # The covering search would find the failure with seven members.
    ran = run("check", str(ELECTION), *size, "--skip", "covering-search")
    assert ran.code == 3 and ran.out.startswith("UNDECIDED") and "Node = 7" in ran.out
    assert "a smaller instance fails, with Node = 3: OneLeader fails" in ran.out


@pytest.mark.parametrize(
    ("sizes", "lowered"),
    [
        ("Node = 5, N = 4", {"Node": 3, "N": 3}),
        ("Node = 3, N = 2", {"Node": 2}),
        ("Node = 2, N = 2", None),
    ],
)
def test_only_the_members_are_lowered(sizes, lowered):
    file = load(
        "protocol P\nsort Node\nparam N: int\nparam MAX: int = 9\ntype Disk = 1..N\n"
        "state\n  each Node\n    x: int = 0\n  each Disk\n    up: bool = true\n"
        "action a(n in Node)\n  limit n.x < MAX\n  n.x += 1\n"
        "fault f(d in Disk) at most 5\n  d.up := false\n"
        f"check c\n  {sizes}\n  expect holds\n"
    )
    settings = fewer_members(file["c"])
    assert (settings and settings.numbers) == lowered


@pytest.mark.nightly
@pytest.mark.parametrize("place", PLACES)
def test_the_variable_that_keeps_growing_is_named(place):
    check = load_once(HERE / "endless_bag.model")["small"]
    outcome = plain_search(check, Limits(depth=10), samples_states=True, **place)
    asks, votes = outcome.stats.measured.spread.variables
    assert (asks.name, asks.grown_to) == ("net.asks", None)
    assert votes.name == "net.votes" and votes.grown_to >= 3


@pytest.mark.slow
def test_a_variable_that_has_a_limit_is_not_said_to_need_one():
    check = load(
        "protocol P\nstate\n  s\n    log: seq of 1..3 = []\n    ticks: int = 0\n"
        "action add(k in 1..3)\n  limit len(s.log) < 15\n  s.log += k\n"
        "action tick\n  s.ticks += 1\n"
        "invariant Fine\n  s.ticks + len(s.log) >= 0\ncheck c\n  expect holds\n"
    )["c"]
    spread = plain_search(check, Limits(depth=11), samples_states=True).stats.measured.spread
    assert [each.grown_to for each in spread.variables if each.name == "s.log"] == [None]


@pytest.mark.nightly
def test_the_report_has_the_largest_variables_and_stats_has_all(monkeypatch):
    monkeypatch.setattr(engine, "LEAST_STATES_TO_SAMPLE", 1000)
    command = ("check", str(ELECTION), "--depth", "8")
    brief = run(*command).out
    assert "most distinct values in a sample" in brief and "`net.votes`" in brief
    assert "growing" not in brief and "history.leaders" not in brief
    assert "history.leaders" in run(*command, "--stats").out
    (entry,) = json.loads(run(*command, "--format", "json").out)["files"][0]["checks"]
    assert len(entry["sample"]["variables"]) == 6
