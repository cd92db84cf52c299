"""Random runs beside a search. The search waits for a given number of runs, so nothing is timed."""

from __future__ import annotations

import json
import re
import shlex
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from math import inf
from pathlib import Path
from unittest.mock import Mock

import pytest
from attrs import evolve

from modelcheck.checking import hunt
from modelcheck.checking.simulation import run_simulation
from modelcheck.core.linearizability import numbering
from modelcheck.core.model.model import Claim, History
from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.progress import NOTHING, Snapshot
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native import options
from modelcheck.engines.native.histories import histories_of
from modelcheck.engines.native.options import Hunting, SearchOptions
from modelcheck.engines.reference import confirm
from modelcheck.engines.search import simulate
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import INTERRUPTION, Limits
from tests import command
from tests.differential.solver.cross_check import Agreement, cross_check
from tests.in_process import InProcess
from tests.searching import plain_search, search_with_runs, stopped_when

from . import texts

AT_ONCE = Hunting(after=0, runs=300, grace=inf)
FEW_STATES = Limits(states=3)

DEEP = """\
protocol Deep

state
  box
    x: 0..40 = 0
    drops: int = 0
    noise: 0..999999999999 = 0

fair action up
  when box.x < 30
  box.x += 1

fault drop
  when box.x > 0
  box.x -= 1
  box.drops += 1

stops when true

invariant Low
  box.x < 20

invariant Steady
  box.drops < 3

liveness Top
  eventually box.x == 40

{more}

check c
  faults drop = {drops}
  expect {expect}
"""

STIR = """\
action stir(k in 0..9)
  when box.noise < 100000000000
  box.noise := 10 * box.noise + k
"""
"""An action that gives the search far too many states before it reaches any violation."""


def deep(expect: str = "Low holds, Steady fails", more: str = "", drops: int = 2) -> str:
    return DEEP.format(expect=expect, more=more, drops=drops)


def hunted(
    text: str,
    limits: Limits = FEW_STATES,
    hunting: Hunting = AT_ONCE,
    stop_when: Callable[[Snapshot], bool] | None = None,
) -> Outcome:
    return search_with_runs(
        texts.check_of(text), SearchOptions(limits=limits, hunt=hunting), stopped_when(stop_when)
    )


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("expect", "as_expected"),
    [
        ("Low holds, Steady fails", False),
        ("Low fails", True),
        ("Low fails in 19 steps", None),
        ("Low fails in 20 steps", None),
        ("Low fails in 21 steps", False),
        ("Low fails, Steady holds", None),
    ],
)
def test_a_stopped_search_has_the_violations_of_the_runs(
    expect: str, as_expected: bool | None
) -> None:
    outcome = hunted(deep(expect))
    assert outcome.as_expected is as_expected
    low = outcome["Low"]
    assert (outcome.verdict, low.steps, low.shortest) == ("violated", 20, False)
    assert "maybe-not-shortest" in [each.id for each in outcome.warnings]


@pytest.mark.nightly
def test_a_search_that_is_interrupted_or_out_of_memory_keeps_the_violation() -> None:
    interrupted = hunted(deep(), Limits(), stop_when=lambda so_far: bool(so_far.sampled))
    assert (interrupted.verdict, interrupted.limits) == ("violated", (INTERRUPTION,))
    full = hunted(deep(more=STIR), Limits(memory=1 << 26))
    assert (full.verdict, full.limits[0].reason.name) == ("violated", "MEMORY")


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "name", "is_violated"),
    [
        (deep("Steady fails", drops=2), "Steady", False),
        (deep("Steady fails", drops=3), "Steady", True),
        (deep("Low fails", "constraint box.x < 19"), "Low", False),
        (deep("Low fails", "constraint box.x < 20"), "Low", True),
        (deep("Top fails"), "Top", True),
        (deep("Top fails", "constraint box.drops < 1"), "Top", False),
    ],
    ids=["budget", "larger budget", "constraint", "wider constraint", "liveness", "cut liveness"],
)
def test_runs_report_only_what_the_search_would(text: str, name: str, is_violated: bool) -> None:
    whole = plain_search(texts.check_of(text), engine="reference")
    assert (whole[name].steps is not None) is is_violated
    assert hunted(text)[name].verdict is (Verdict.FAILS if is_violated else Verdict.UNDECIDED)


# A run may stay in the initial state, but the search shows that the goal is lost after 5 steps.
LATE_BLOCK = """\
protocol LateBlock

state
  box
    x: 0..5 = 0
    done: bool = false

action up
  when box.x < 5 and not box.done
  box.x += 1

action finish
  when box.x < 5
  box.done := true

stops when true

liveness Done
  eventually box.done

check c
  expect Done fails in 5 steps
"""


def test_a_short_fair_loop_does_not_refute_the_expected_length_of_a_liveness_violation() -> None:
    check = texts.check_of(LATE_BLOCK)
    assert plain_search(check, engine="reference").as_expected is True
    for outcome in (run_simulation(check).outcome, hunted(LATE_BLOCK, Limits(states=1))):
        assert (outcome["Done"].steps, outcome.as_expected) == (0, None)


@pytest.mark.parametrize(("depth", "verdict"), [(20, "undecided"), (21, "violated")])
def test_runs_stay_within_the_depth_limit(depth: int, verdict: str) -> None:
    assert hunted(deep(), Limits(states=3, depth=depth)).verdict == verdict


def test_a_violation_that_does_not_matter_is_not_reported() -> None:
    assert hunted(deep("Steady fails")).verdict == "undecided"


def test_a_run_that_outgrows_an_inferred_bound_is_no_violation() -> None:
    assert hunted(texts.HEALTHY_LOG).verdict == "undecided"


@pytest.mark.slow
def test_a_violation_is_reported_although_a_value_keeps_growing() -> None:
    grows = "action grow\n  when box.x == 0\n  box.drops := 1000 * box.drops + 1"
    text = deep("Low fails", grows, drops=0).replace("box.drops < 3", "box.drops >= 0")
    with pytest.raises(SpecError, match="keeps growing"):
        plain_search(texts.check_of(text))
    outcome = hunted(text.replace("Low fails", "Low holds"), Limits())
    assert (outcome.verdict, outcome["Low"].steps, outcome.as_expected) == ("violated", 20, False)
    assert "keeps-growing" in [each.id for each in outcome.warnings]
    with pytest.raises(SpecError, match="keeps growing"):
        hunted(text.replace("box.x < 20", "box.x < 31"), Limits())


@pytest.mark.nightly
@pytest.mark.slow
def test_a_search_on_a_cluster_has_the_violations_of_the_runs() -> None:
    on_cluster = SearchOptions(cluster=InProcess(2), hand_over=1, hunt=AT_ONCE)
    check = texts.check_of(deep())
    stopped = search_with_runs(check, evolve(on_cluster, limits=Limits(states=10)))
    assert stopped.stats.measured is not None and stopped.stats.measured.machines is not None
    assert (stopped.verdict, stopped["Low"].shortest) == ("violated", False)
    assert search_with_runs(check, on_cluster)["Low"].shortest
    ended = search_with_runs(texts.check_of(deep("Low fails")), on_cluster)
    assert (ended.as_expected, ended.limits) == (True, ())


def test_a_violation_that_the_reference_engine_rejects_is_a_bug(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(confirm, "replay", Mock(return_value="a step is not enabled"))
    with pytest.raises(confirm.NotConfirmed):
        hunted(deep())


def test_a_search_survives_a_bug_in_the_hunt(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(simulate, "Sampler", Mock(side_effect=KeyError("x")))
    assert hunted(deep("Low fails"), Limits()).as_expected
    assert "a bug in modelcheck" in caplog.text


# --- ending the search ---


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("expect", ["Low fails", "Top fails", "Low fails, Quiet fails in 1 steps"])
def test_the_search_ends_once_the_runs_have_found_what_it_has_not(expect: str) -> None:
    text = deep(expect, more=f"{STIR}\ninvariant Quiet\n  box.noise == 0")
    outcome = hunted(text, Limits(memory=1 << 28))
    assert (outcome.as_expected, outcome.limits, outcome.complete) == (True, (), False)
    assert outcome["Steady"].reason is UndecidedReason.DECIDED_BY_RUNS
    assert all(each.trace for each in outcome.results if each.verdict is Verdict.FAILS)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("expect", "settings"),
    [
        ("Low fails in 20 steps", {}),
        ("Top blocks", {}),
        ("Low fails, Steady holds", {}),
        ("Low fails, depth 33", {}),
        ("Low fails", {"keep_going": True}),
        ("Low fails", {"until": ("Low",)}),
    ],
)
def test_the_search_goes_on_for_what_runs_cannot_decide(
    expect: str, settings: dict[str, object]
) -> None:
    check = texts.check_of(deep(expect))
    outcome = search_with_runs(check, SearchOptions(hunt=AT_ONCE, **settings))
    assert outcome.results == plain_search(check, **settings).results


@pytest.mark.nightly
def test_a_large_search_ends_soon_after_a_run_has_made_the_check_fail() -> None:
    check = texts.check_of(deep("holds", more=STIR))
    how = SearchOptions(limits=Limits(memory=1 << 28), hunt=evolve(AT_ONCE, grace=0))
    outcome = search_with_runs(check, how)
    assert (outcome.as_expected, outcome.limits, outcome["Low"].steps) == (False, (), 20)
    assert outcome["Steady"].reason is UndecidedReason.DECIDED_BY_RUNS


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("expect", "more", "settings"),
    [
        ("holds", "", {}),
        ("holds", STIR, {"keep_going": True}),
        ("Low holds", STIR, {"stop_at_failure": False}),
        ("Low fails in 20 steps", STIR, {}),
    ],
    ids=["small", "keep going", "all verdicts", "expected"],
)
def test_a_violation_of_a_run_does_not_end_these_searches(
    expect: str, more: str, settings: dict[str, object], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("modelcheck.core.results.control._BETWEEN_REPORTS_SECONDS", -1)
    hunting, limits = evolve(AT_ONCE, grace=0), Limits(states=200_000)
    how = SearchOptions(limits=limits, hunt=hunting, **settings)
    outcome = search_with_runs(texts.check_of(deep(expect, more)), how)
    assert outcome.complete or outcome.limits


@pytest.mark.nightly
def test_what_has_ended_the_search_is_reported_although_the_check_fails() -> None:
    text = deep("Low fails, Quiet holds", more=f"{STIR}\ninvariant Quiet\n  box.noise == 0")
    outcome = hunted(text, Limits(memory=1 << 28))
    assert (outcome.as_expected, outcome["Low"].verdict) == (False, Verdict.FAILS)


@pytest.mark.slow
def test_a_run_decides_an_invariant_that_is_undefined_in_another_state(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    odd = "invariant Odd\n  box.x < 20 and (box.noise != 1 or max({k | k in 1..box.x}) > 0)"
    monkeypatch.setattr("modelcheck.core.results.control._BETWEEN_REPORTS_SECONDS", -1)
    monkeypatch.setattr(hunt, "_is_near_its_end", lambda so_far: so_far.distinct < 1000)
    outcome = hunted(deep("Odd fails", more=f"{STIR}\n{odd}"), Limits(memory=1 << 28))
    assert (outcome["undefined"].verdict, outcome.limits) == (Verdict.FAILS, ())
    assert (outcome.as_expected, outcome["Odd"].steps) == (True, 20)


def test_a_cross_check_allows_for_the_level_that_runs_have_cut_short() -> None:
    check = texts.check_of(deep("Low fails", "invariant Tiny\n  box.x < 2"))
    whole_levels = plain_search(check, Limits(depth=2))
    results = (
        evolve(each, reason=UndecidedReason.DECIDED_BY_RUNS) for each in whole_levels.results
    )
    stats = evolve(whole_levels.stats, depth=3)  # some states of the next level were found
    ended = evolve(whole_levels, results=tuple(results), stats=stats, limits=())
    assert isinstance(cross_check(ended), Agreement)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(("expect", "resumes"), [("Low fails", False), ("Steady holds", True)])
def test_only_an_undecided_search_offers_to_resume_from_its_checkpoint(
    expect: str, resumes: bool, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    check = texts.check_of(deep(expect, more=STIR))
    limits = Limits(states=1000) if resumes else Limits(memory=1 << 28)
    plain_search(check, Limits(depth=3), checkpoint=tmp_path)
    with caplog.at_level("INFO"):
        caplog.clear()
        search_with_runs(check, SearchOptions(limits=limits, hunt=AT_ONCE, checkpoint=tmp_path))
    assert ("again to resume" in caplog.text) == resumes


def test_a_search_that_runs_have_ended_is_not_cached(tmp_path: Path) -> None:
    check = texts.check_of(deep("Low fails"))
    assert not search_with_runs(check, SearchOptions(hunt=AT_ONCE, cache=tmp_path))["Low"].shortest
    assert plain_search(check, cache=tmp_path)["Low"].trace is not None


def test_a_search_that_is_nearly_finished_is_not_ended() -> None:
    runs = hunt.Hunt(texts.check_of(deep("Low fails")), SearchOptions(), Hunting(), Deadline())
    runs.found = (PropertyResult("Low", "invariant", Verdict.FAILS, 20),)
    assert runs.decides(NOTHING)
    assert not runs.decides(evolve(NOTHING, estimate=Estimate(1.4, early=False)))


# --- the start and the budget ---


def test_a_short_search_starts_no_thread(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(hunt, "Thread", Mock(side_effect=AssertionError))
    assert hunted(deep(), hunting=evolve(AT_ONCE, after=1e9)).verdict == "undecided"


def test_a_hunt_without_a_budget_sleeps_until_the_search_ends(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(simulate.Sampler, "advance", advance := Mock())
    assert hunted(deep(), hunting=Hunting(after=0, share=0)).verdict == "undecided"
    advance.assert_not_called()
    assert "hunt" not in [each.name for each in threading.enumerate()]


@pytest.mark.nightly
def test_a_hunt_within_its_budget_runs_beside_the_search() -> None:
    hunting = Hunting(after=0, share=1e9)
    outcome = hunted(deep(more=STIR), Limits(), hunting, lambda so_far: bool(so_far.sampled))
    assert outcome.limits == (INTERRUPTION,) and outcome["Low"].origin is not None


def test_a_hunt_that_waits_to_optimise_does_not_when_the_search_has_ended() -> None:
    runs = hunt.Hunt(texts.check_of(deep()), SearchOptions(), Hunting(share=0), Deadline())
    simulation = Mock(processor_seconds=1.0, walks=Mock(code=Mock(cost=1.0)))
    runs.close()
    runs._optimise_if_due(Mock(simulation=simulation), 1 << 30)
    simulation.walks.code.advance.assert_not_called()


def test_the_budget_is_a_tenth_of_the_time_of_the_search() -> None:
    assert Hunting().allows(spent=0.99, total=11) and not Hunting().allows(spent=1.01, total=11)


@pytest.mark.parametrize(
    ("so_far", "is_useful"),
    [
        (NOTHING, True),
        (evolve(NOTHING, estimate=Estimate(1.5, early=False)), True),
        (evolve(NOTHING, estimate=Estimate(1.4, early=True)), True),
        (evolve(NOTHING, estimate=Estimate(1.4, early=False)), False),
        (evolve(NOTHING, checking="Top"), False),
        (evolve(NOTHING, violated=(Mock(),)), False),
    ],
)
def test_the_hunt_rests_when_the_search_is_nearly_decided(
    so_far: Snapshot, is_useful: bool
) -> None:
    assert hunt.is_useful(so_far) is is_useful


def test_runs_are_a_few_times_as_long_as_the_search_is_deep() -> None:
    assert [hunt.run_length(depth, None) for depth in (0, 62, 63, 1000)] == [250, 250, 500, 4000]


# --- the command ---


@pytest.fixture
def check(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Run `modelcheck check` on a text, with a hunt for which the search waits."""
    monkeypatch.setattr(options, "Hunting", lambda: AT_ONCE)

    def run(text: str, *arguments: str) -> command.Ran:
        (tmp_path / "deep.model").write_text(text, "utf-8")
        return command.run("check", "deep.model", *arguments, cwd=tmp_path)

    return run


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("format_", ["text", "json"])
def test_a_search_that_finishes_prints_the_same_with_and_without_runs(check, format_: str) -> None:
    run = partial(check, deep("holds"), "--format", format_)
    plain, ran = run("--hunt", "off"), run()
    timing = re.compile(r'"stats": \{.*?\n {10}\}|\d+\.\d+(e-\d+)?', re.DOTALL)
    assert (ran.code, timing.sub("", ran.out)) == (plain.code, timing.sub("", plain.out))
    assert "found_in" not in ran.out and "random run" not in plain.err
    assert "c: Low fails after 20 steps in a random run, perhaps not the shortest" in ran.err


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(("expect", "code"), [("Low holds, Steady fails", 1), ("Low fails", 0)])
def test_a_stopped_search_shows_how_to_reproduce_the_run(
    check, tmp_path: Path, expect: str, code: int
) -> None:
    assert check(deep(expect), "--states", "3", "--hunt", "off").code == 3
    ran = check(deep(expect), "--states", "3")
    assert ran.code == code and "a shorter trace may exist" in ran.out
    (again,) = re.findall(r"reproduce: modelcheck (simulate .*)", ran.out)
    assert "after 20 steps" in command.run(*shlex.split(again), cwd=tmp_path).out


@pytest.mark.parametrize("goes_on", [False, True])
def test_the_command_says_that_the_search_continues_only_if_it_does(check, goes_on: bool) -> None:
    ran = check(deep("Low fails"), *["--keep-going"] * goes_on)
    assert (ran.code, "the search continues" in ran.err) == (0, goes_on)
    assert ("a shorter trace may exist" in ran.out) is not goes_on


def test_one_command_that_repeats_two_violations_is_shown_once(check) -> None:
    ran = check(deep("Low fails, Steady fails", drops=3), "--states", "3")
    assert (ran.code, ran.out.count("reproduce:")) == (0, 1)


def test_reports_show_a_run_that_needs_larger_bounds_than_the_search(check, tmp_path: Path) -> None:
    text = texts.GROWING_LOG.replace("NotEight fails", "holds")
    ran = check(text, "--states", "3", "--format", "json", "--sarif", "s", "--markdown", "m")
    (entry,) = json.loads(ran.out)["files"][0]["checks"]
    assert (ran.code, entry["verdict"], entry["limits"]) == (1, "violated", ["states: 3"])
    result = entry["properties"][0]
    assert result["trace"][-1]["state"]["store.log"] == [True] * 8
    assert result["found_in"]["most_steps"] == 250
    assert all("modelcheck simulate" in (tmp_path / name).read_text("utf-8") for name in "sm")


@pytest.mark.slow
def test_a_run_has_its_own_histories(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(options, "Hunting", lambda: AT_ONCE)
    path = Path(__file__).parents[3] / "core" / "linearizability" / "single_copy.model"
    arguments = str(path), "two_servers", "--states", "2", "--format", "json"
    (entry,) = json.loads(command.run("check", *arguments).out)["files"][0]["checks"]
    (result,) = (each for each in entry["properties"] if "found_in" in each)
    assert result["kind"] == "linearizable" and len(result["operations"]) > 1


def test_a_hunt_that_sleeps_while_it_sets_up_its_histories_does_not_block_the_search(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The hunt sleeps wherever it polls, and a tracker polls while it evaluates initial values."""
    is_asleep, search_has_ended = threading.Event(), threading.Event()
    make_tracker = numbering.Tracker

    def make_slowly(claims: tuple[Claim, ...]) -> numbering.Tracker:
        if not is_asleep.is_set():
            is_asleep.set()
            search_has_ended.wait()
        return make_tracker(claims)

    monkeypatch.setattr(numbering, "Tracker", make_slowly)
    with ThreadPoolExecutor(2) as threads:
        try:
            threads.submit(histories_of, History(()))
            is_asleep.wait()
            threads.submit(histories_of, History(())).result(timeout=60)
        finally:
            search_has_ended.set()
