"""Explores what can still happen in a state from which a goal is out of reach.

The shortest trace of a blocked goal ends at the point of no return. The mistake often comes later:
a write times out, and only then does the client draw the wrong conclusion.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeAlias

from attrs import evolve

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import AlwaysPossible, Liveness, Model, Refinement
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.expectations import should_hold
from modelcheck.core.results.outcome import Outcome, PropertyResult
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.refinement import map_state
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.report.diagnose.message import bound_names, violated_obligation
from modelcheck.support.stopping import if_time_allows, poll

Goal: TypeAlias = Callable[[State], bool]

_MOST_STATES = 500
"""The states of one exploration, which the interpreter visits in a fraction of a second."""

_MOST_STEPS = 100
"""A longer continuation would bury the steps that lead to it."""


def with_continuations(outcome: Outcome) -> Outcome:
    """Continue each trace of an unexpectedly blocked goal until no action can be taken.

    `steps` remains the length up to the point of no return. A trace stays as it is if the actions
    go on forever, or if no end is found within `_MOST_STATES` states.
    """

    def continued(result: PropertyResult) -> PropertyResult:
        if not (result.is_blocked and should_hold(outcome.check, result.name)):
            return result
        trace = if_time_allows(partial(_continued, outcome.check.model, result))
        return result if trace is None else evolve(result, trace=trace)

    return evolve(outcome, results=tuple(map(continued, outcome.results)))


def _continued(model: Model, result: PropertyResult) -> Trace | None:
    if (trace := result.trace) is None:
        return None
    semantics = Semantics(model)
    search = partial(_nearest, semantics, [trace.states[-1]], partial(is_stuck, semantics))
    # Many interleavings can hide the nearest end, and then any end will do.
    run = search() or search(depth_first=True)
    if not run:
        return None
    states = [each.after for each in run if each.after is not None]
    mapped = trace.mapped
    if isinstance(claim := model.property(result.name), Refinement):
        mapped += tuple(map_state(semantics, claim, state) for state in states)
    loop = None if trace.loop is None else trace.loop + len(run)
    steps = (*trace.steps, *(each.step for each in run))
    return Trace((*trace.states, *states), steps, loop, mapped)


def is_stuck(semantics: Semantics, state: State) -> bool:
    """Return true if no action can be taken in a state. Faults do not count."""
    return not any(semantics.prevents_deadlock(state, each) for each in semantics.successors(state))


def predicate(terms: Sequence[Term], names: dict[str, Value]) -> Goal:
    """Return a test that all expressions are defined and true in a state, with these names."""
    evaluators = list(map(Evaluators().of, terms))

    def holds(state: State) -> bool:
        try:
            return all(each(Frame(state, dict(names))) for each in evaluators)
        except Failed:
            return False

    return holds


def blocked_goal(model: Model, result: PropertyResult) -> Goal | None:
    """Return the goal that a result says is out of reach.

    None if it is unknown, or is that of a refinement, which is about the abstract states.
    """
    claim = model.property(result.name)
    if isinstance(claim, AlwaysPossible):
        return predicate(claim.parts, {})
    if isinstance(claim, Liveness) and (obligation := violated_obligation(claim, result)):
        return predicate([obligation.goal], bound_names(obligation, result))
    return None


def is_within_reach(semantics: Semantics, starts: Sequence[State], is_goal: Goal) -> bool:
    """Return true if actions alone lead to a goal, and that is found in `_MOST_STATES` states."""
    return _nearest(semantics, starts, is_goal) is not None


def helpful_faults(semantics: Semantics, state: State, is_goal: Goal) -> list[str]:
    """Return the faults of a state after which a goal `is_within_reach`."""
    after: dict[str, list[State]] = {}
    for each in semantics.progress_steps(state):
        if each.action.fault and each.after is not None:
            after.setdefault(each.action.name, []).append(each.after)
    return [name for name in after if is_within_reach(semantics, after[name], is_goal)]


def _nearest(
    semantics: Semantics, starts: Sequence[State], is_goal: Goal, *, depth_first: bool = False
) -> tuple[ActionInstance, ...] | None:
    """Return a run of actions from one of the states to a goal; None if none was found."""
    runs: dict[State, tuple[ActionInstance, ...]] = dict.fromkeys(starts, ())
    waiting = deque(runs)
    for _ in range(_MOST_STATES):
        if not waiting:
            break
        poll()
        state = waiting.pop() if depth_first else waiting.popleft()
        if is_goal(state):
            return runs[state]
        if len(runs[state]) == _MOST_STEPS or not semantics.is_within_constraint(state):
            continue
        for each in semantics.progress_steps(state):
            if not each.action.fault and each.after is not None and each.after not in runs:
                runs[each.after] = (*runs[state], each)
                waiting.append(each.after)
    return None
