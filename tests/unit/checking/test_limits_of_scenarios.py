"""The limits of a check also stop its scenarios, and the reference engine."""

from __future__ import annotations

from itertools import count
from typing import Any

import pytest

from modelcheck.checking.scenarios import run_scenarios
from modelcheck.checking.search import ENGINES, search
from modelcheck.checking.too_large import is_too_large
from modelcheck.core.model.model import Check
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.reasons import Stopped
from modelcheck.core.results.result import Status
from modelcheck.engines.native.options import SearchOptions
from modelcheck.language.loading import loader
from modelcheck.support import memory_watch
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import INTERRUPTION, Limits, Stop, StopReason
from modelcheck.support.source import Source
from tests.searching import plain_search

DIGITS = """\
protocol Digits
sort Node
state
  each Node
    digit: 0..9 {start}
action write(n in Node, d in 0..9)
  n.digit := d
stops when true
check digits
  Node = {nodes}
  {expect}
  scenario
    {steps}
"""


def digits(nodes: int, start: str = "in 0..9", steps: int = 1, expect: str = "") -> Check:
    text = DIGITS.format(
        nodes=nodes, start=start, steps=", ".join(["write"] * steps), expect=expect
    )
    return loader.load_source(Source("digits.model", text))["digits"]


@pytest.fixture
def growing(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the process seem to grow by 1,000 bytes between two measurements."""
    monkeypatch.setattr(memory_watch, "_resident", count(0, 1000).__next__)


@pytest.mark.slow
@pytest.mark.usefixtures("growing")
@pytest.mark.parametrize(("start", "steps"), [("in 0..9", 1), ("= 0", 12)])
@pytest.mark.parametrize(
    ("limits", "stop"),
    [
        (Limits(states=200), Stop(StopReason.STATES, 200)),
        (Limits(memory=5000), Stop(StopReason.MEMORY, 5000)),
        (Limits(seconds=0), Stop(StopReason.SECONDS, 0)),
    ],
)
def test_a_limit_stops_a_scenario(start: str, steps: int, limits: Limits, stop: Stop) -> None:
    """There are 10^12 states, at the start or after the steps."""
    outcome = plain_search(digits(12, start, steps), limits)
    assert outcome.status is Status.UNDECIDED
    assert outcome["scenario-1"].reason == Stopped((stop,))
    assert not is_too_large(outcome), "a smaller instance would be searched without the scenario"


@pytest.mark.parametrize(("states", "status"), [(100, Status.PASS), (99, Status.UNDECIDED)])
def test_a_scenario_may_have_as_many_states_as_the_limit(states: int, status: Status) -> None:
    assert plain_search(digits(2), Limits(states=states)).status is status


def test_the_search_continues_with_the_time_that_the_scenarios_have_left(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    now = 0

    def slow_scenarios(*given: Any) -> tuple[PropertyResult, ...]:
        nonlocal now
        results = run_scenarios(*given)
        now = 1000
        return results

    monkeypatch.setattr("modelcheck.checking.search.run_scenarios", slow_scenarios)
    options = SearchOptions(limits=Limits(seconds=1000), engine="reference")
    outcome = search(
        digits(1, expect="expect holds"), options, Control(Deadline(clock=lambda: now))
    )
    assert outcome["scenario-1"].verdict is Verdict.HOLDS
    assert outcome.limits == (Stop(StopReason.SECONDS, 1000),)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("is_interrupted", [False, True])
def test_the_deadline_of_the_caller_ends_a_search_and_is_named(
    engine: str, is_interrupted: bool
) -> None:
    """There are 10^12 states. The deadline comes once the search has reported some."""
    seen = [0]
    deadline = Deadline(1000, clock=lambda: 1000 if seen[-1] and not is_interrupted else 0)
    deadline = deadline.interrupted_by(lambda: seen[-1] and is_interrupted)
    check = digits(12, "= 0", expect="expect holds")
    options = SearchOptions(engine=engine)
    outcome = search(check, options, Control(deadline, lambda so_far: seen.append(so_far.distinct)))
    assert outcome.limits == (INTERRUPTION if is_interrupted else Stop(StopReason.SECONDS, 1000),)


@pytest.mark.slow
@pytest.mark.usefixtures("growing")
def test_the_reference_engine_obeys_the_memory_limit() -> None:
    outcome = plain_search(
        digits(12, "= 0", expect="expect holds"), Limits(memory=2500), "reference"
    )
    assert outcome.status is Status.UNDECIDED
    assert outcome.limits == (Stop(StopReason.MEMORY, 2500),)
