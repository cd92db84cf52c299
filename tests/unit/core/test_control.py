"""A search has one owner, which knows its deadline and the first reason to stop."""

from __future__ import annotations

import pytest
from attrs import evolve

from modelcheck.core.results.control import Control
from modelcheck.core.results.progress import NOTHING, Snapshot
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import INTERRUPTION, Stop, StopReason

OUT_OF_STATES = Stop(StopReason.STATES, 1)
DECIDED = UndecidedReason.DECIDED_BY_RUNS


@pytest.mark.parametrize(
    ("first", "second"),
    [(OUT_OF_STATES, INTERRUPTION), (OUT_OF_STATES, DECIDED), (DECIDED, OUT_OF_STATES)],
)
def test_the_first_reason_stays(
    first: Stop | UndecidedReason, second: Stop | UndecidedReason
) -> None:
    control = Control()
    assert control.reason is None
    control.stop(first)
    control.stop(second)
    assert control.reason == first


def test_a_stop_reaches_further_searches_but_not_the_caller() -> None:
    callers = Deadline()
    control = Control(callers)
    part, child = control.part(), control.child()
    control.child().stop(INTERRUPTION)
    assert control.reason is None
    control.stop(OUT_OF_STATES)
    assert part.reason == child.reason == control.child().reason == OUT_OF_STATES
    assert not callers.is_over()


def test_what_an_observer_returns_ends_nothing() -> None:
    control = Control(observer=lambda _: True)  # type: ignore[arg-type]
    control.report(lambda: NOTHING)
    assert control.reason is None


def test_an_interruption_is_noticed_at_a_report() -> None:
    seen: list[Snapshot] = []
    child = Control(Deadline().interrupted_by(lambda: seen), seen.append).child()
    child.report(lambda: evolve(NOTHING, distinct=7))
    assert child.reason == INTERRUPTION and seen[0].distinct == 7


def test_only_the_parts_of_a_search_have_its_side_work() -> None:
    control = Control(side_work=lambda _, running: running.stop(DECIDED))
    part, child = control.part(), control.child()
    part.report(lambda: NOTHING)
    child.report(lambda: NOTHING)
    assert (part.reason, child.reason, control.reason) == (DECIDED, None, None)
