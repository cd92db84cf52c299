"""A search that leaves out the traces of expected violations says what a full one says."""

from __future__ import annotations

import random
from pathlib import Path
from types import ModuleType
from unittest.mock import Mock

import pytest
from attrs import evolve

from modelcheck.checking.search import search
from modelcheck.core.model.model import Check, ExpectProperty
from modelcheck.core.results.matrix import Cell
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.selection import unexpected_violations
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.graph import liveness, loop_search
from modelcheck.engines.native.options import SearchOptions
from modelcheck.language.loading import loader
from modelcheck.report.checks import matrix, summary
from tests import command
from tests.searching import plain_search
from tests.seeds import NewSeeds

from .test_native import FORMULAS, JOB, REFINES, random_case

CASES = Path(__file__).parents[2] / "cases"


def brief_and_same(check: Check) -> Outcome:
    """Search with `unexpected_only`, after comparing all that `check` would print."""
    brief, full = (plain_search(check, unexpected_only=only, threads=1) for only in (True, False))
    assert summary.line(brief) == summary.line(full)
    assert summary.remarks(brief) == summary.remarks(full)
    assert unexpected_violations(brief) == unexpected_violations(full)
    assert [each.verdict for each in brief.results] == [each.verdict for each in full.results]
    bare = search(check, SearchOptions(traced=()))  # as `matrix --no-traces` searches
    assert [each.verdict for each in bare.results] == [each.verdict for each in full.results]
    assert bare.as_expected == brief.as_expected == full.as_expected
    cell = Cell((), check, named=True)
    assert matrix.result_text(cell, bare) == matrix.result_text(cell, full)
    return brief


def compare(seed: int) -> None:
    """Expect right and wrong verdicts and lengths of some properties, and nothing of the others."""
    check, chance = random_case(seed, FORMULAS)[2], random.Random(seed)
    right = plain_search(check, engine="reference")
    expectations = []
    for each in chance.sample(right.results[:FORMULAS], FORMULAS - 2):
        verdict = chance.choice([each.verdict.value] * 3 + ["fails", "blocks", "livelocks"])
        steps = chance.choice([None, None, each.steps, 1])
        expectations.append(
            ExpectProperty(each.name, verdict, None if verdict == "holds" else steps)
        )
    brief_and_same(evolve(check, expectations=tuple(expectations)))


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_random_expectations(seed: int) -> None:
    compare(seed)


def test_new_random_expectations(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        compare(seed)


WALK = """\
protocol Walk

state
  walker
    at: 0..3 = 0

fair action go_round
  when walker.at <= 1
  walker.at := 1 - walker.at

action fall
  when walker.at == 1
  walker.at := 2

action rest
  when walker.at == 2
  {limit}
  walker.at := 3

stops when true

liveness Falls
  eventually walker.at == 2

liveness Returns
  walker.at == 2 ~> walker.at == 0

always possible Home
  walker.at == 0

check all
  expect {expect}
"""


def check_of(text: str, tmp_path: Path) -> Check:
    (tmp_path / "model.model").write_text(text, "utf-8")
    return loader.load(tmp_path / "model.model")["all"]


def traced(outcome: Outcome) -> set[str]:
    return {each.name for each in outcome.results if each.trace is not None}


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("expect", "names"),
    [
        ("Falls livelocks, Returns blocks in 2 steps, Home fails", {"Falls"}),
        ("Returns blocks", set()),
        ("Falls fails in 1 steps", {"Falls"}),
        ("Falls blocks, Returns blocks in 1 steps, Home holds", {"Falls", "Returns", "Home"}),
    ],
)
def test_a_trace_is_built_if_it_is_shown_or_confirms_a_livelock(
    expect: str, names: set[str], tmp_path: Path
) -> None:
    check = check_of(WALK.format(expect=expect, limit=""), tmp_path)
    assert traced(brief_and_same(check)) == names


def test_a_limit_that_the_loop_does_not_touch_is_not_blamed(tmp_path: Path) -> None:
    check = check_of(WALK.format(expect="Falls livelocks", limit="limit walker.at < 2"), tmp_path)
    outcome = brief_and_same(check)
    assert outcome["Falls"].shortest and "false alarm" not in str(summary.remarks(outcome))


@pytest.mark.parametrize(("goal", "expect"), [("== 3", "livelocks"), ("== 1", "fails in 2 steps")])
def test_an_expected_failure_of_a_refinement_has_no_shortest_trace(
    goal: str, expect: str, tmp_path: Path
) -> None:
    (tmp_path / "job.model").write_text(JOB, "utf-8")
    text = REFINES.replace("ABSTRACT", "job.model").replace("MARK ", "").replace("EXPECT", expect)
    outcome = brief_and_same(check_of(text.replace("== 3) and", f"{goal}) and"), tmp_path))
    assert outcome.as_expected and not (traced(outcome) and outcome["Job"].shortest)


def test_the_command_builds_one_loop_for_an_expected_livelock_of_many_claims(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(loop_search, "loop_in", loop_in := Mock(wraps=loop_search.loop_in))
    ran = command.run("check", str(CASES / "loop_with_many_fairness_instances.model"))
    assert (ran.code, "EveryCell livelocks" in ran.out) == (0, True)
    assert loop_in.call_count == 1


def test_only_the_named_properties_get_a_trace(tmp_path: Path) -> None:
    check = check_of(WALK.format(expect="Returns blocks, Home fails", limit=""), tmp_path)
    outcome, full = search(check, SearchOptions(traced=("Home",))), plain_search(check)
    assert traced(outcome) == {"Home"}
    assert (outcome["Home"], outcome["Returns"].steps) == (full["Home"], full["Returns"].steps)


@pytest.mark.parametrize(("steps", "is_right"), [(0, False), (1, True), (2, False)])
def test_the_expected_length_of_a_livelock_is_decided_without_traces(
    steps: int, is_right: bool, tmp_path: Path
) -> None:
    text = WALK.format(expect=f"Falls fails in {steps} steps", limit="")
    check = check_of(text, tmp_path)
    assert plain_search(check, engine="reference").as_expected is is_right
    assert search(check, SearchOptions(traced=())).as_expected is is_right


@pytest.mark.parametrize("steps", [0, 1])
@pytest.mark.parametrize("limited", [liveness, loop_search], ids=["stem", "loop"])
def test_the_length_of_a_livelock_is_undecided_if_its_trace_is_too_long(
    limited: ModuleType, steps: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(limited, "MOST_STEPS", -1)
    text = WALK.format(expect=f"Falls fails in {steps} steps", limit="")
    outcome = plain_search(check_of(text, tmp_path))
    assert (outcome["Falls"].verdict, outcome.as_expected) == (Verdict.LIVELOCKS, None)
    assert "UNDECIDED" in summary.line(outcome)
    assert "the expected length of `Falls` was not checked" in str(summary.remarks(outcome))


RINGS = """\
protocol Rings

state
  walker
    at: 0..10 = 0
    side: 0..3 = 0

fair action go_round
  when walker.side == 0
  walker.at := if walker.at == 10 then 0 else walker.at + 1

action leave
  when walker.side == 0 and walker.at == 0
  walker.side := 1

fair action spin
  when walker.side == 1 or walker.side == 2
  walker.side := 3 - walker.side

action finish
  when walker.side == 1
  walker.side := 3

stops when true

liveness Both
  {}
  {}

check all
  expect Both fails in {steps} steps
"""

LIVELOCKING = ("eventually walker.side == 1", "walker.side == 1 ~> walker.side == 3")
"""The first line has the shorter stem, and so decides the length, although its loop is longer."""

BLOCKING = ("walker.at == 6 ~> false", "walker.at == 8 ~> false")


@pytest.mark.slow
@pytest.mark.parametrize("steps", [2, 10])
@pytest.mark.parametrize("lines", [LIVELOCKING, LIVELOCKING[::-1]])
def test_another_livelock_does_not_give_the_length_of_one_that_is_too_long(
    lines: tuple[str, str], steps: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    check = check_of(RINGS.format(*lines, steps=steps), tmp_path)
    assert plain_search(check, engine="reference").as_expected is (steps == 10)
    monkeypatch.setattr(loop_search, "MOST_STEPS", 5)
    outcome = brief_and_same(check)
    assert outcome.as_expected is None
    assert traced(outcome) == {"Both"}


@pytest.mark.slow
@pytest.mark.parametrize("steps", [6, 8])
@pytest.mark.parametrize("lines", [BLOCKING, BLOCKING[::-1]])
def test_the_nearest_blocked_state_counts_even_if_its_trace_is_too_long(
    lines: tuple[str, str], steps: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(liveness, "MOST_STEPS", 5)
    check = check_of(RINGS.format(*lines, steps=steps), tmp_path)
    assert plain_search(check, unexpected_only=True).as_expected is (steps == 6)


@pytest.mark.slow
def test_a_length_that_was_undecided_for_lack_of_memory_is_not_cached(
    here: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path("rings.model").write_text(RINGS.format(*LIVELOCKING, steps=10), "utf-8")
    arguments = ("check", "rings.model", "--engine", "native", "--cache", "cache")
    with monkeypatch.context() as patch:
        patch.setattr(loop_search, "loop_in", Mock(side_effect=OutOfMemory))
        assert command.run(*arguments).code == 3
    assert command.run(*arguments).code == 0
