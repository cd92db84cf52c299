"""A search that ends before everything is known: what it has found stands, and nothing else."""

from __future__ import annotations

import pytest

from modelcheck.checking.search import ENGINES, search
from modelcheck.core.model.model import Check
from modelcheck.core.results import control
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.native.graph.liveness import FairRuns, Obligations
from modelcheck.engines.native.options import SearchOptions
from modelcheck.report.reasons import reason_text
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import INTERRUPTION, Limits
from modelcheck.support.stopping import OutOfTime
from tests.fuzz.generate.loading import resolve_files
from tests.searching import plain_search

WIDE = """protocol Wide

type Number = 0..SIZE
param SIZE: int = 999

state
  it
    first: Number = 0
    second: Number = 0
    third: 0..100 = 0

action choose(n in Number)
  when it.first == 0
  it.first := n

action go(n in Number)
  when it.first > 0 and it.second == 0
  it.second := n

action end(n in 1..100)
  when it.second > 0 and it.third == 0
  it.third := n

invariant Hoisted
  it.first != 5

invariant Late
  it.third != 50

invariant Never
  it.third <= 100

check all
  expect holds

check small
  SIZE = 9
  expect holds
"""
"""Its levels have 1, 999, 998,001 and 99,800,100 states."""


def wide(name: str = "all") -> Check:
    return resolve_files({"main.model": WIDE}).check(name)


@pytest.fixture(autouse=True)
def often(monkeypatch: pytest.MonkeyPatch) -> None:
    """A search is asked whenever it can be."""
    monkeypatch.setattr(control, "_BETWEEN_REPORTS_SECONDS", 0.0)


def is_partial(outcome: Outcome) -> None:
    assert not outcome.complete
    assert outcome.as_expected is not True
    assert all(found.verdict is not Verdict.HOLDS for found in outcome.results)


# --- whoever waits has had enough ---------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize("threads", [1, 2])
def test_a_violation_in_a_level_that_was_cut_has_its_trace(
    threads: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    # On a busy machine, the usual second does not suffice to compile the code for a trace.
    monkeypatch.setattr("modelcheck.engines.native.engine.TRACE_GRACE_SECONDS", 300.0)

    def enough(so_far: Snapshot) -> bool:
        # Threads claim 4,096 states at a time: one has expanded all that it had claimed.
        return so_far.frontier == 998_001 and so_far.expanded > 4_096 * threads

    outcome = plain_search(wide(), keep_going=True, threads=threads, stop_when=enough)
    is_partial(outcome)
    assert outcome.limits == (INTERRUPTION,)
    assert outcome.as_expected is False
    late = outcome["Late"]
    assert (late.verdict, late.steps) == (Verdict.FAILS, 3)
    assert late.trace is not None and late.trace.states[-1][-1] == 50
    assert outcome["Never"].verdict is Verdict.UNDECIDED
    assert outcome.stats.distinct > 999_000


@pytest.mark.parametrize("engine", ENGINES)
def test_a_search_that_is_ended_at_once_has_found_nothing(engine: str) -> None:
    outcome = plain_search(wide(), engine=engine, stop_when=lambda so_far: True)
    is_partial(outcome)
    assert outcome.limits == (INTERRUPTION,)
    assert outcome.as_expected is None
    assert {found.verdict for found in outcome.results} == {Verdict.UNDECIDED}


@pytest.mark.parametrize("engine", ENGINES)
def test_a_violation_is_told_before_the_search_has_ended(engine: str) -> None:
    def enough(so_far: Snapshot) -> bool:
        told.append(so_far)
        return bool(so_far.violated)

    told: list[Snapshot] = []
    outcome = plain_search(wide(), engine=engine, stop_when=enough)
    assert [(each.name, each.steps) for each in told[-1].violated] == [("Hoisted", 1)]
    assert told[-1].distinct < 10_000_000
    is_partial(outcome)
    assert outcome["Hoisted"].trace is not None


def test_an_interruption_that_nobody_wants_goes_on() -> None:
    def interrupt(so_far: Snapshot) -> bool:
        if not so_far.distinct:
            return False
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        plain_search(wide(), stop_when=interrupt)


@pytest.mark.parametrize("engine", ENGINES)
def test_an_interruption_where_nobody_asks_keeps_what_was_told(
    engine: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As while code is compiled, or a trace put together."""

    def interrupt(*_: object, **__: object) -> None:
        raise KeyboardInterrupt

    def enough(so_far: Snapshot) -> bool:
        return bool(so_far.violated)

    monkeypatch.setattr("modelcheck.engines.native.engine.Backtracker", interrupt)
    monkeypatch.setattr("modelcheck.engines.reference.engine.find_in_time", interrupt)
    outcome = plain_search(wide(), engine=engine, stop_when=enough)
    is_partial(outcome)
    assert outcome.limits == (INTERRUPTION,)
    early = outcome["Hoisted"]
    assert (early.verdict, early.steps, early.trace) == (Verdict.FAILS, 1, None)
    assert outcome.stats.distinct >= 1000


# --- what is wanted is known --------------------------------------------------------------


@pytest.mark.parametrize("engine", ENGINES)
def test_a_search_until_a_violation_ends_with_its_level(engine: str) -> None:
    outcome = plain_search(wide(), engine=engine, until=["Hoisted"])
    is_partial(outcome)
    assert outcome.limits == ()
    assert outcome["Hoisted"].trace is not None
    assert outcome.stats.distinct == 1000


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_a_search_until_two_violations_goes_on_to_the_second(engine: str) -> None:
    outcome = plain_search(wide("small"), engine=engine, until=["Hoisted", "Late"])
    assert {outcome["Hoisted"].steps, outcome["Late"].steps} == {1, 3}
    assert outcome["Never"].verdict is Verdict.UNDECIDED


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_a_search_until_what_never_comes_visits_everything(engine: str) -> None:
    outcome = plain_search(wide("small"), engine=engine, until=["Never"])
    assert outcome.complete
    assert outcome["Never"].verdict is Verdict.HOLDS


# --- properties of the whole graph ----------------------------------------------------------

LIVELY = """protocol Lively

state
  it
    at: 0..9 = 0

action go
  when it.at < 9
  it.at += 1

stops when it.at == 9

invariant Low
  it.at <= 9

liveness First
  it.at == 0 ~> it.at == 5

liveness Second
  it.at == 1 ~> it.at == 6

check plain
  expect holds
"""


def lively(goal: str) -> Check:
    return resolve_files({"main.model": LIVELY.replace("it.at == 6", goal)}).check("plain")


def late(*_: object) -> None:
    raise OutOfTime


def test_errors_that_no_state_can_have_stay_decided_without_time(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Every state and step was judged, and the goals of liveness cannot lack a value."""
    monkeypatch.setattr(FairRuns, "truths", late)
    outcome = plain_search(lively("it.at == 6"), Limits(seconds=1000))
    assert outcome.complete and outcome.as_expected is None
    assert outcome["First"].verdict is Verdict.UNDECIDED
    assert reason_text(outcome["First"].reason) == "a limit stopped the search (seconds: 1000)"
    for name in ("Low", "deadlock", "range", "capacity", "undefined", "two-writes"):
        assert outcome[name].verdict is Verdict.HOLDS, name


@pytest.mark.parametrize(
    ("method", "verdict"), [("truths", Verdict.UNDECIDED), ("answer", Verdict.HOLDS)]
)
def test_an_error_is_open_as_long_as_a_goal_may_have_it(
    method: str, verdict: Verdict, monkeypatch: pytest.MonkeyPatch
) -> None:
    """`undefined` is, before the goal was evaluated in every state; the others are not."""
    monkeypatch.setattr(Obligations if method == "answer" else FairRuns, method, late)
    outcome = plain_search(lively("(the n in 0..9: n == it.at) == 6"), Limits(seconds=1000))
    assert outcome["Second"].verdict is Verdict.UNDECIDED
    assert outcome["undefined"].verdict is verdict
    assert outcome["range"].verdict is outcome["capacity"].verdict is Verdict.HOLDS


def test_liveness_tells_how_far_it_is_and_can_be_ended() -> None:
    def enough(so_far: Snapshot) -> bool:
        told.append(so_far)
        return so_far.checking == "Second"

    told: list[Snapshot] = []
    outcome = plain_search(lively("it.at == 6"), stop_when=enough)
    assert next(each.checking for each in told if each.checking) == "First"
    assert outcome.complete and outcome.as_expected is not True
    assert outcome["Second"].verdict is Verdict.UNDECIDED
    assert reason_text(outcome["Second"].reason) == "a limit stopped the search (an interruption)"
    assert outcome["First"].verdict is Verdict.LIVELOCKS


def test_an_interruption_of_the_compiler_leaves_liveness_open(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def interrupt(*_: object, **__: object) -> None:
        came.append(True)
        raise KeyboardInterrupt

    came: list[bool] = []
    monkeypatch.setattr("modelcheck.engines.native.graph.liveness.PassCode", interrupt)
    interruptible = Control(Deadline().interrupted_by(lambda: came))
    outcome = search(lively("it.at == 6"), SearchOptions(), interruptible)
    assert outcome["First"].verdict is Verdict.UNDECIDED
    assert outcome["Low"].verdict is Verdict.HOLDS
    with pytest.raises(KeyboardInterrupt):
        plain_search(lively("it.at == 6"))


def test_only_the_wanted_liveness_is_judged_if_it_is_violated() -> None:
    outcome = plain_search(lively("it.at == 6"), until=["Second"])
    assert outcome["Second"].verdict is Verdict.LIVELOCKS
    assert outcome["First"].verdict is Verdict.UNDECIDED
    assert outcome["range"].verdict is Verdict.HOLDS
