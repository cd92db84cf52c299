"""Each phase has a model that needs it, and none can be left out for a pass."""

import json
import re
import signal
import time
from contextlib import nullcontext
from pathlib import Path

import pytest

import modelcheck
from modelcheck.checking import covering, monitor, neighbours
from modelcheck.checking.decide import PHASES, decide
from modelcheck.checking.hangs import hang_proofs, real_hangs
from modelcheck.checking.hangs.loops import absence
from modelcheck.checking.hangs.shared_budget import SharedBudget
from modelcheck.checking.hangs.traps import find as traps
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.resumable import Resumable
from modelcheck.checking.search import Search
from modelcheck.core.results.control import Control
from modelcheck.core.results.neighbour import NeighbourVerdict
from modelcheck.core.results.phase import SKIPPABLE, Phase
from modelcheck.core.results.result import Status
from modelcheck.engines.native.options import Hunting, SearchOptions
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.progress_line import progress_line
from modelcheck.support.deadline import Deadline
from tests.command import run
from tests.loading import load

HERE = Path(__file__).parent
PAIRS = HERE.parent / "limits" / "pairs"
REFERENCE = SearchOptions(engine="reference")

RETRIES = """protocol Retries
param MAX: int = 3
param FAILS: bool
state
  job
    tries: int = 0
    done: bool = false
fair action attempt
  when not job.done
  limit job.tries < MAX
  job.tries += 1
  job.done := not FAILS and job.tries == 4
stops when true
invariant Few
  job.tries < 2 or not FAILS
liveness Done
  eventually job.done
check repair
  FAILS = false
  expect holds
check bug
  FAILS = true
  expect holds
"""
"""The search of both checks ends at the limit. The fifth try succeeds, unless all fail."""


def decided(text, name, *skipped, search=REFERENCE, **more):
    options = CheckOptions(search=search, skipped=frozenset(skipped))
    return decide(load(text)[name], options, **more)


def phases_of(result):
    return {done.phase: done.decided for done in result.phases}


def test_every_phase_has_a_row():
    assert {row.phase for row in PHASES} == set(Phase)


def test_the_statistics_name_each_phase_and_what_it_has_decided(here):
    (here / "m.model").write_text(RETRIES)
    command = ("check", "./m.model", "repair", "--engine", "reference")
    out = run(*command, "--stats").out
    assert re.search(r"phase search: \S+ s; Few holds\n", out)
    assert re.search(r"phase proof without limits: \S+ s; Done holds\n", out)
    (entry,) = json.loads(run(*command, "--format", "json").out)["files"][0]["checks"]
    names = [phase["name"] for phase in entry["stats"]["phases"]]
    assert names == ["search", "real hangs", "proof without limits", "neighbours"]


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("phase", SKIPPABLE[::-1])
def test_a_check_passes_without_a_phase_only_if_that_was_not_due(phase):
    was_due = phase in phases_of(decided(RETRIES, "repair"))
    result = decided(RETRIES, "repair", phase)
    assert result.status is (Status.UNDECIDED if was_due else Status.PASS)
    assert any(phase in gap.description for gap in result.caveats.gaps) == was_due


def test_no_goal_holds_if_the_search_for_its_loop_is_skipped(here):
    text = (HERE.parent / "hangs" / "endless_retry.model").read_text("utf-8")
    (here / "m.model").write_text(text)
    skips = ("--skip", "proof-without-limits", "--skip", "loops")
    ran = run("check", "./m.model", "bug", "--engine", "reference", *skips)
    assert ran.code == 3 and "`--skip`" in ran.out and "holds" not in ran.out.split("\n")[0]


# --- a search that returns at a level ---

COUNTERS = """protocol Counters
state
  g
    a: int = 0
    b: int = 0
action up
  when g.a < 150
  g.a += 1
action over
  when g.b < 20
  g.b += 1
stops when true
invariant Low
  g.a + g.b < 170
check c
  expect Low fails in 170 steps
"""
"""Its inferred bounds are too small at first, so the search starts again."""


@pytest.mark.parametrize("engine", ["reference", pytest.param("native", marks=pytest.mark.nightly)])
def test_a_search_that_returns_at_every_level_finds_the_same(engine):
    check, options = load(COUNTERS)["c"], SearchOptions(engine=engine)
    whole, resumed = (Search(check, options, Control()) for _ in range(2))
    whole.explore()
    steps, depths = Resumable(resumed.explore), []
    steps.advance(lambda _: True)
    while steps.is_waiting:
        depths.append(steps.so_far.depth)
        steps.advance(lambda _: True)
    assert resumed.outcome.as_expected and depths and (engine == "native" or len(depths) >= 170)
    assert resumed.outcome["Low"].trace == whole.outcome["Low"].trace
    assert resumed.outcome.stats.distinct == whole.outcome.stats.distinct


def test_closing_a_search_that_waits_releases_what_it_holds():
    released = []

    def search(after_level):
        try:
            after_level(None, Control())
        finally:
            released.append(True)

    steps = Resumable(search)
    steps.advance(lambda _: True)
    assert steps.is_waiting and not released
    steps.close()
    assert released


# --- cheap work first, and one budget ---


@pytest.fixture
def proof_work(monkeypatch):
    """The work of each proof without limits."""
    spent = []
    prove_all = absence.Absence.prove_all

    def counted(self, groups):
        try:
            return prove_all(self, groups)
        finally:
            spent.append(self.spent)

    monkeypatch.setattr(absence.Absence, "prove_all", counted)
    return spent


@pytest.mark.nightly
def test_a_hang_is_refuted_before_a_long_proof(proof_work):
    result = decide(modelcheck.load(PAIRS / "late_commit_error.model")["bug"], CheckOptions())
    assert phases_of(result)[Phase.LOOPS] == ("Settles fails",)
    assert sum(proof_work) < 50_000  # its budget is over 500,000


@pytest.mark.nightly
def test_a_run_to_the_goal_spares_the_long_attempts_at_a_trap(monkeypatch):
    spent = []
    proved = traps._proved

    def counted(check, result, budget):
        granted = budget.work
        found = proved(check, result, budget)
        spent.append(granted - budget.work)
        return found

    monkeypatch.setattr(traps, "_proved", counted)
    result = decide(modelcheck.load(HERE / "slow_after_verdict.model")["small"], CheckOptions())
    assert result.status is Status.UNDECIDED
    assert result["LeaderStays"].at_limit.no_trap == "`apply` may reach the goal"
    assert 0 < sum(spent) < traps._SOLVER_WORK // 10


@pytest.mark.nightly
def test_a_proof_that_cannot_finish_is_given_up_and_not_tried_for_neighbours(proof_work):
    result = modelcheck.check(HERE / "proof_too_large.model", "small")
    assert result and result.neighbours and len(proof_work) == 1 and proof_work[0] < 50_000


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("model", "goal"), [("deep_retry", "Done"), ("false_goal_comes_last", "Commits")]
)
def test_saving_work_does_not_pass_an_endless_retry(model, goal):
    result = decide(modelcheck.load(HERE / f"{model}.model")["c"], CheckOptions())
    assert phases_of(result)[Phase.LOOPS][-1] == f"{goal} fails"


@pytest.mark.nightly
def test_the_goals_of_one_neighbour_do_not_keep_the_next_from_being_tried():
    result = modelcheck.check(HERE / "many_easy_goals.model", "c")
    assert result.status is Status.UNDECIDED and "with MAX = 3, Good fails" in str(result)


def test_only_attempts_in_vain_use_up_a_shared_budget():
    budget = SharedBudget()
    granted = []
    for _ in range(4):
        granted.append(budget.grant(800))
        budget.charge(granted[-1], 800)
    assert granted == [800, 400, 100, 100]


def many_limits(count):
    lines = ["protocol Many", *(f"param M{n}: int = 1" for n in range(count)), "state", "  s"]
    lines += ["    turn: int = 0", *(f"    c{n}: int = 0" for n in range(count))]
    for n in range(count):
        lines += [f"action up{n}", f"  when s.turn == {n}", f"  limit s.c{n} < M{n}"]
        lines += [f"  s.c{n} += 1", f"action next{n}", f"  when s.turn == {n}", "  s.turn += 1"]
        lines += [f"  s.c{n} := 0"]
    lines += ["stops when true", "invariant Any", "  s.turn >= 0", "check c", "  expect holds"]
    return "\n".join(lines) + "\n"


def test_neighbours_share_one_budget_and_the_rest_are_named(monkeypatch):
    monkeypatch.setattr(neighbours, "WORK_OF_ALL", 150)
    result = modelcheck.check(load(many_limits(5)), "c", engine="reference")
    verdicts = [neighbour.verdict for neighbour in result.neighbours]
    assert verdicts == [NeighbourVerdict.HOLDS] * 2 + [NeighbourVerdict.NOT_TRIED] * 3
    assert result and "not tried in full: M2 = 2, M3 = 2, M4 = 2" in str(result)


# --- what is found is kept ---


@pytest.mark.nightly
def test_a_hang_of_the_random_runs_survives_a_stop_in_the_second_search(monkeypatch):
    deadline = Deadline()
    second_search = real_hangs._search_with_exits

    def stopped(*arguments):
        deadline.cancel()
        return second_search(*arguments)

    monkeypatch.setattr(real_hangs, "_search_with_exits", stopped)
    text = (HERE / "hang_behind_a_limit.model").read_text("utf-8")
    search = SearchOptions(hunt=Hunting(after=0, runs=500))
    result = decided(text, "correct", search=search, deadline=deadline)
    assert result.status is Status.FAIL and result["Served"].origin is not None
    assert phases_of(result)[Phase.RANDOM_RUNS] == ("Served fails",)


@pytest.mark.nightly
def test_the_cache_does_not_pass_a_check_that_random_runs_have_failed(tmp_path):
    text = (HERE / "hang_beyond_the_limit.model").read_text("utf-8")
    search = SearchOptions(hunt=Hunting(after=0, runs=500), cache=tmp_path, keep_going=True)
    for _ in range(2):
        assert decided(text, "c", search=search)["Served"].origin.after


@pytest.mark.nightly
def test_nor_does_it_after_an_edit_to_a_ghost_that_the_search_leaves_out(tmp_path):
    text = (HERE / "hang_beyond_the_limit.model").read_text("utf-8")
    search = SearchOptions(hunt=Hunting(after=0, runs=500), cache=tmp_path, keep_going=True)
    for first in ("false", "true"):
        edited = text.replace("  meters\n", f"    ghost seen: bool = {first}\n  meters\n")
        result = decided(edited, "c", search=search)
        assert result.status is Status.FAIL and result["Served"].origin.after


def test_a_search_that_waits_concludes_after_such_an_exception(monkeypatch):
    deadline = Deadline()

    def interrupted(*_):
        deadline.cancel()
        raise KeyboardInterrupt

    monkeypatch.setattr(covering.CoveringTurns, "must_wait", lambda *_: True)
    monkeypatch.setattr(covering.CoveringTurns, "is_due", lambda _: True)
    monkeypatch.setattr(covering.CoveringTurns, "take_turn", interrupted)
    assert decided(COUNTERS, "c", search=SearchOptions(), deadline=deadline).was_interrupted


def test_a_failure_survives_an_exception_that_interrupts_a_later_phase(monkeypatch):
    deadline = Deadline()

    def interrupted(*_):
        deadline.cancel()
        raise KeyboardInterrupt

    monkeypatch.setattr(hang_proofs.HangProofs, "prove", interrupted)
    result = decided(RETRIES, "bug", deadline=deadline)
    assert result.status is Status.FAIL and result["Few"].is_refuted


@pytest.mark.parametrize("is_total", [False, True])
def test_the_reason_for_a_stop_is_the_true_one(is_total, here, monkeypatch):
    prove_all = absence.Absence.prove_all
    late = []

    def stopped(self, groups):
        if is_total:
            late.append(2000)
        else:  # as the handler does; a run in the background ignores the signal itself
            interruption._first = signal.SIGINT
        self._work = 0
        return prove_all(self, groups)

    monkeypatch.setattr(absence.Absence, "prove_all", stopped)
    monkeypatch.setattr(interruption, "_clock", lambda: time.monotonic() + sum(late))
    (here / "n.model").write_text((HERE.parent / "hangs" / "endless_retry.model").read_text())
    ran = run("check", "./n.model", "bug", "--engine", "reference", "--total-seconds", "1000")
    assert ran.code == (3 if is_total else 130) and "budget" not in ran.out
    assert ("interrupt" in ran.out) != is_total == ("total seconds: 1000" in ran.out)


@pytest.mark.nightly
def test_a_proof_without_counts_shows_its_phase(monkeypatch):
    monkeypatch.setattr(monitor, "_MOST_SILENT_SECONDS", -1)
    lines = []

    class Showing(monitor.SearchMonitor):
        def searching(self, label, seconds, deadline):
            control = Control(deadline, lambda now: lines.append(progress_line(label, now, 80)))
            return nullcontext(control)

    decide(modelcheck.load(HERE / "proof_too_large.model")["small"], CheckOptions(), Showing())
    assert any(line.startswith("small: proof without limits, ") for line in lines)
    assert any(line.startswith("small (larger): neighbours, ") for line in lines)
