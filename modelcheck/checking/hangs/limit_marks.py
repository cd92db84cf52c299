"""Marks the counterexamples that may rely on a `limit`: see `PropertyResult.at_limit`.

An unmarked counterexample is also valid in the design without limits, so any doubtful one is
marked. `checking/hangs/real_hangs.py` then looks for a counterexample that needs no mark.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from operator import is_not

from attrs import evolve

from modelcheck.core.model.model import Model
from modelcheck.core.model.values import State
from modelcheck.core.results.expectations import expected_failures, matters, with_results
from modelcheck.core.results.outcome import AtLimit, Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.nearby import Nearby
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.stopping import if_time_allows, poll

_MOST_STATES = 300
"""The maximum number of states that are explored beyond the end of a trace."""


def with_limit_marks(outcome: Outcome) -> Outcome:
    """Mark the results of a search or simulation, and compare them with the expectations again."""

    def of_result(result: PropertyResult) -> PropertyResult:
        if result.origin is not None:
            return marked_run(result)
        if result.kind == "reachable":
            return marked_goal(outcome, result)
        if result.trace is None and not matters(outcome.check, result.name):
            return result  # a mark would be a guess, and no verdict depends on it
        return _marked(result, outcome.check.model, outcome.reached_limits)

    results = tuple(map(of_result, outcome.results))
    is_changed = any(map(is_not, results, outcome.results, strict=False))
    return with_results(outcome, results) if is_changed else outcome


def marked_goal(outcome: Outcome, result: PropertyResult) -> PropertyResult:
    """Leave a `reachable` goal undecided if a limit or the constraint may have cut it off.

    A check that expects the goal to be missed claims an invariant. Like any other, that is checked
    within the limits, and the result lists them.
    """
    if not result.misses_a_goal or result.name in expected_failures(outcome.check.expectations):
        return result
    if outcome.reached_limits:
        return evolve(result, at_limit=AtLimit(tuple(outcome.reached_limits)))
    if outcome.outside:
        return evolve(result, verdict=Verdict.UNDECIDED, reason=UndecidedReason.CONSTRAINED)
    return result


def marked_run(result: PropertyResult) -> PropertyResult:
    """Mark a violation that a random run has found, if a limit stops an action at its end."""
    assert result.origin is not None
    return marked_in(result.origin.model, result)


def marked_in(model: Model, result: PropertyResult) -> PropertyResult:
    """Mark a violation whose trace is a run of this model, if any of its limits may matter."""
    return _marked(result, model, model.limits)


def stopped_actions(outcome: Outcome) -> dict[str, AtLimit]:
    """Return for each marked, blocked goal what is stopped at the end of its continued trace."""
    model = _without_faults(outcome.check.model)
    marks = {
        result.name: _stopped_on_loop(Semantics(model), result.trace)
        for result in outcome.results
        if result.at_limit is not None and result.trace is not None and result.is_blocked
    }
    return {name: mark for name, mark in marks.items() if mark is not None}


def _marked(result: PropertyResult, model: Model, reached: Collection[str]) -> PropertyResult:
    """reached  the limits that may have stopped a step; the mark names them all if in doubt"""
    if not (reached and result.misses_a_goal):
        return result
    semantics = Semantics(_without_faults(model))
    suspects = tuple(limit for limit in semantics.model.limits if limit in reached)
    if not suspects:
        return result
    in_doubt = evolve(result, at_limit=AtLimit(suspects))
    if (trace := result.trace) is None:
        return in_doubt

    def examined() -> PropertyResult:
        if result.has_fair_loop:
            return evolve(result, at_limit=_stopped_on_loop(semantics, trace))
        return evolve(result, at_limit=_stopped_after(semantics, trace.states[-1], suspects))

    return if_time_allows(examined) or in_doubt


def _without_faults(model: Model) -> Model:
    """A fault need not happen and never counts as a way to a goal, so its limits cause no hang."""
    return evolve(model, actions=tuple(action for action in model.actions if not action.fault))


def _stopped_on_loop(semantics: Semantics, trace: Trace) -> AtLimit | None:
    """Find an action that a limit stops on the loop of a trace, or else in its last state."""
    loop = len(trace.steps) if trace.loop is None else trace.loop
    taken = {step.action.name for step in trace.steps[loop:]}
    return _stopped_in(semantics, trace.states[loop:], taken)


def _stopped_after(semantics: Semantics, start: State, suspects: tuple[str, ...]) -> AtLimit | None:
    """Find the nearest state after `start` in which a limit stops an action."""
    nearby = Nearby([start], semantics.successors, _MOST_STATES)
    for state, _ in nearby:
        if stopped := _stopped_in(semantics, [state]):
            return stopped
    return AtLimit(suspects) if nearby.is_cut else None


def _stopped_in(
    semantics: Semantics, states: Sequence[State], taken: Collection[str] = ()
) -> AtLimit | None:
    """Collect the limits that stop an action in these states. Any of them may be the cause.

    Of several stopped actions, the likeliest cause is a fair one that is not `taken` anyway.
    """
    actions = sorted(semantics.model.actions, key=lambda a: (a.fairness is None, a.name in taken))
    stopped: dict[str, str] = {}  # the first action that each limit stops
    for action in actions:
        for state in states:
            poll()
            for limit in sorted(semantics.limits_of(action.name, state)):
                stopped.setdefault(limit, action.name)
    return AtLimit(tuple(stopped), next(iter(stopped.values()))) if stopped else None
