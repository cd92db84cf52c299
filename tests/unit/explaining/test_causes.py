"""An unexpected failure ends a large search, and is reported with its causes."""

from __future__ import annotations

import json
import shlex
from itertools import combinations
from pathlib import Path
from typing import Any

import pytest

from modelcheck.checking.options import CheckOptions
from modelcheck.checking.search import ENGINES
from modelcheck.core.model.model import Check
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.control import STATES_OF_A_FAILED_CHECK
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native.options import SearchOptions
from modelcheck.explaining.faults import minimal_sets
from modelcheck.explaining.faults.causes import CauseSearch
from modelcheck.support.deadline import Deadline
from tests import command
from tests.loading import load
from tests.searching import plain_search

pytestmark = pytest.mark.slow

# --- the search ends early ---------------------------------------------------------------

GRID = """protocol Grid
sort Node
state
  s
    x: 0..SIZE = 0
    y: 0..SIZE = 0
  each node in Node
    is_on: bool = false
param SIZE: int
fair action right
  when s.x < SIZE
  s.x += 1
fair action up
  when s.y < SIZE
  s.y += 1
action start(n in Node)
  n.is_on := true
stops when true
invariant Early
  s.x != 2
invariant Late
  s.x + s.y < 2 * SIZE
liveness Arrives
  eventually s.y == SIZE
check large
  Node = 2
  SIZE = 300
  expect holds
check small like large
  SIZE = 5
  expect holds
check known like large
  expect holds, Early fails, Late fails
"""


def grid(name: str) -> Check:
    return load(GRID)[name]


def ran(folder: Path, text: str, verb: str, *arguments: str) -> command.Ran:
    (folder / "main.model").write_text(text, encoding="utf-8")
    return command.run(verb, "main.model", *arguments, cwd=folder)


def test_a_failed_search_ends_with_the_level_that_makes_it_large() -> None:
    outcomes = [plain_search(grid("large"), symmetry=each, threads=1) for each in (True, False)]
    for outcome in outcomes:
        assert (outcome.as_expected, outcome.complete, outcome.limits) == (False, False, ())
        # A level is a diagonal of the grid, with four states of the nodes for each cell.
        assert 0 <= outcome.stats.distinct - STATES_OF_A_FAILED_CHECK < 4 * 301
        assert outcome["Early"].trace is not None
        others = [each for each in outcome.results if each.name != "Early"]
        assert {(e.verdict, e.reason) for e in others} == {
            (Verdict.UNDECIDED, UndecidedReason.CHECK_FAILED)
        }
    assert outcomes[0].stats == outcomes[1].stats


def test_both_engines_end_at_the_same_level(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in ("reference.engine", "native.search.breadth_first"):
        monkeypatch.setattr(f"modelcheck.engines.{module}.STATES_OF_A_FAILED_CHECK", 200)
    ours, right = (plain_search(grid("large"), engine=each) for each in ENGINES)
    assert 200 <= right.stats.distinct < 300
    assert ours.stats == right.stats
    assert [(e.verdict, e.reason) for e in ours.results] == [
        (e.verdict, e.reason) for e in right.results
    ]


@pytest.mark.nightly
def test_small_searches_expected_failures_and_keep_going_decide_everything() -> None:
    whole = plain_search(grid("large"), keep_going=True, unexpected_only=True)
    for outcome in (plain_search(grid("small")), plain_search(grid("known")), whole):
        assert outcome.complete
        assert outcome["Late"].verdict is Verdict.FAILS
        assert outcome["Arrives"].verdict is Verdict.HOLDS


def test_json_and_the_cache_say_what_was_not_examined(tmp_path: Path) -> None:
    call = ("large", "--cache", "cache", "--format", "json")
    for is_cached in (False, True):
        done = ran(tmp_path, GRID, "check", *call)
        (check,) = json.loads(done.out)["files"][0]["checks"]
        assert (done.code, check["cached"], check["complete"]) == (1, is_cached, False)
        assert "holds" not in {each["verdict"] for each in check["properties"]}


# --- the causes --------------------------------------------------------------------------

TANK = """protocol Tank
param TOP: int
state
  tank
    level: 0..20 = 0
    pumped: 0..9 = 0
action pump
  when tank.pumped < TOP
  tank.pumped += 1
  tank.level += 1
fault flood at most 1
  tank.level += 5
fault drip at most 1
  tank.level += 1
fault leak at most 1
  tank.level += 1
fault shake
  tank.level := tank.level
stops when true
invariant Low
  tank.level < 5
check weak
  TOP = 3
  expect holds
check strong
  TOP = 5
  expect holds
check known like strong
  expect Low fails
"""
"""`flood` violates `Low` at once. Pumping needs both `drip` and `leak` for it, or else TOP = 5."""


def causes_in(done: command.Ran) -> Any:
    return json.loads(done.out)["files"][0]["checks"][0]["causes"]


def test_a_run_without_faults_comes_before_the_shortest_trace(tmp_path: Path) -> None:
    done = ran(tmp_path, TANK, "check", "strong", "--markdown", "summary.md", "--html", "out")
    assert done.code == 1 and "but Low fails after 5 steps with no fault" in done.out
    assert "strong Low --faults none" in done.out and "flood" not in done.out
    summary = (tmp_path / "summary.md").read_text("utf-8").partition("<details>")[0]
    assert "with no fault" in summary and "flood" not in summary
    assert len(list((tmp_path / "out/traces").iterdir())) == 2
    assert "--faults none" in (tmp_path / "out/traces/main-strong-low.html").read_text("utf-8")


def test_each_other_cause_has_a_command_that_shows_it(tmp_path: Path) -> None:
    out = ran(tmp_path, TANK, "check", "weak", "--faults", "flood=2").out
    statement = "also, with only `drip` and `leak`: Low fails after 5 steps\n  modelcheck "
    again = out.partition(statement)[2].splitlines()[0]
    shown = command.run(*shlex.split(again), cwd=tmp_path).out
    assert "Low fails after 5 steps" in shown and "flood" not in shown
    assert "other causes" not in out


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("top", [2, 3, 4, 5])
def test_the_causes_are_the_minimal_sets_that_brute_force_finds(top: int) -> None:
    file, settings = load(TANK), Settings({"TOP": top})
    budgets = {"flood": 1, "drip": 1, "leak": 1, "shake": None}

    def fails(faults: tuple[str, ...]) -> bool:
        only = Settings(budgets={each: budgets[each] for each in faults}, other_faults=False)
        return not plain_search(file.instance("weak", settings | only), engine="reference")

    failing = [set(e) for size in range(5) for e in combinations(budgets, size) if fails(e)]
    minimal = [each for each in failing if not any(other < each for other in failing)]
    outcome = plain_search(file.instance("weak", settings), engine="reference")
    search = CauseSearch(file, outcome, CheckOptions(SearchOptions(engine="reference"), settings))
    search.without_faults(Deadline())
    (found,) = search.with_all_sets(Deadline())
    assert found.is_complete and all(each.is_minimal for each in found.found)
    assert sorted(sorted(each.faults) for each in found.found) == sorted(map(sorted, minimal))


def test_json_has_each_cause_with_its_trace(tmp_path: Path) -> None:
    (low,) = causes_in(ran(tmp_path, TANK, "check", "weak", "--format", "json"))
    assert (low["property"], low["complete"]) == ("Low", True)
    found = [(e["faults"], e["minimal"], len(e["result"]["trace"])) for e in low["found"]]
    assert found == [(["flood"], True, 2), (["drip", "leak"], True, 6)]


def test_the_end_of_the_allowance_is_reported(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(minimal_sets, "ALLOWANCE", 1)
    (low,) = causes_in(ran(tmp_path, TANK, "check", "weak", "--format", "json"))
    assert not low["complete"]


def test_an_expected_failure_costs_no_further_search(tmp_path: Path) -> None:
    assert causes_in(ran(tmp_path, TANK, "check", "known", "--format", "json")) is None


def test_trace_leads_with_the_run_without_faults_even_if_it_is_expected(tmp_path: Path) -> None:
    expected, run = ran(tmp_path, TANK, "trace", "known").out.split("\n", 1)
    _, unexpected_run = ran(tmp_path, TANK, "trace", "strong").out.split("\n", 1)
    assert expected.startswith("XFAIL  known  Low fails after 5 steps with no fault")
    assert run == unexpected_run.replace("strong", "known")


@pytest.mark.nightly
def test_workers_do_not_change_the_report(tmp_path: Path) -> None:
    (tmp_path / "other.model").write_text(TANK, encoding="utf-8")
    one, two = (ran(tmp_path, TANK, "check", "other.model", "-j", n).out for n in "12")
    assert one.count("but Low fails after 5 steps with no fault") == 2
    assert one.splitlines()[:-1] == two.splitlines()[:-1]


# --- blocked goals -----------------------------------------------------------------------

LOCK = """protocol Lock
state
  s
    phase: 0..3 = 0
    is_confused: bool = false
    is_freed: bool = false
    ticks: 0..1 = 0
fair action go
  when s.phase < 3
  s.phase += 1
  s.is_freed := s.phase == 2 and not s.is_confused
fault time_out at most 1
  when s.phase == 0
  s.is_confused := true
action tick
  is_idle: when false
  s.ticks := 1 - s.ticks
stops when true
liveness Freed
  eventually s.is_freed
always possible MayBeFreed
  s.is_freed
check design
  expect holds
check restless
  without is_idle
  expect holds
"""


@pytest.mark.parametrize("name", ["Freed", "MayBeFreed"])
def test_a_blocked_trace_goes_on_until_nothing_more_can_happen(tmp_path: Path, name: str) -> None:
    out = ran(tmp_path, LOCK, "trace", "design", name).out
    assert "after 1 step" in out and " 4  go" in out
    assert "unreachable after step 1\n" in out


def test_a_blocked_trace_that_cannot_end_goes_on_until_it_repeats(tmp_path: Path) -> None:
    out = ran(tmp_path, LOCK, "trace", "restless", "Freed").out
    assert " 4  go" in out and " 6  tick" in out and "loop back to step 4" in out


# --- the exit code of `trace` ------------------------------------------------------------


@pytest.mark.parametrize(
    ("expect", "asked", "code"),
    [
        ("holds, Early fails, Late fails", "Early", 0),
        ("holds, Early fails in 2 steps", "Early", 0),
        ("holds, Early fails in 3 steps", "Early", 1),
        ("holds, Late fails", "Early", 1),
        ("Arrives holds, Late fails", "Early", 3),
    ],
)
def test_trace_passes_if_it_finds_the_expected_failure_that_was_asked_for(
    tmp_path: Path, expect: str, asked: str, code: int
) -> None:
    text = f"{GRID}check asked like small\n  expect {expect}\n"
    done = ran(tmp_path, text, "trace", "asked", asked, "--engine", "reference")
    assert done.code == code
    assert ("other expectations were not examined" in done.out) == (code == 0)


def test_trace_passes_for_an_expected_livelock_beside_another_liveness_property(
    tmp_path: Path,
) -> None:
    text = """protocol Blinker
state
  s
    is_on: bool = false
fair action flip
  s.is_on := not s.is_on
liveness Blinks
  always eventually s.is_on
liveness Settles
  eventually always s.is_on
check small
  expect holds, Settles livelocks
"""
    done = ran(tmp_path, text, "trace", "small", "Settles")
    assert (done.code, done.out.split()[0]) == (0, "XFAIL")


def test_a_fault_whose_guard_has_the_error_is_part_of_the_cause(tmp_path: Path) -> None:
    """That fault is no step of the trace, but there is no error if it is disabled."""
    text = """protocol Guarded
state
  s
    y: 0..1 = 0
fault up at most 1
  s.y := 1
fault odd(n in 1..1) at most 1
  when max({k | k in 1..n where s.y == 0}) > 0
  s.y := 0
stops when true
invariant Small
  s.y < 2
check main
  expect holds
"""
    out = ran(tmp_path, text, "check", "--engine", "reference", "--format", "json").out
    (found,) = json.loads(out)["files"][0]["checks"][0]["causes"][0]["found"]
    assert (found["faults"], found["minimal"]) == (["up", "odd"], True)
