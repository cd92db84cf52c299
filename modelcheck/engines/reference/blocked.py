"""Explores what can still happen in a state from which a goal is out of reach."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Sequence
from functools import partial
from itertools import islice
from typing import NamedTuple, TypeAlias

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import AlwaysPossible, Liveness, Model, Obligation
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.nearby import Nearby
from modelcheck.engines.reference.semantics import ActionInstance, Semantics

Goal: TypeAlias = Callable[[State], bool]

_MOST_STATES = 500
"""The states of one exploration, which the interpreter visits in a fraction of a second."""

_MOST_BLOCKED_STATES = 3000
"""The states of all explorations for one `point_of_no_return`."""


def is_stuck(semantics: Semantics, state: State) -> bool:
    """Return true if no action can be taken in a state. Faults do not count."""
    return not any(semantics.prevents_deadlock(state, step) for step in semantics.successors(state))


def predicate(terms: Sequence[Term], names: dict[str, Value]) -> Goal:
    """Return a test that all expressions are defined and true in a state, with these names."""
    evaluators = list(map(Evaluators().of, terms))

    def holds(state: State) -> bool:
        try:
            return all(evaluator(Frame(state, dict(names))) for evaluator in evaluators)
        except Failed:
            return False

    return holds


def violated_obligation(prop: Liveness, result: PropertyResult) -> Obligation | None:
    """Return the line of a liveness property that is violated: the one found, or the only one."""
    # The lines that a refinement claims have the same span if they are from the same template.
    for obligation in sorted(prop.obligations, key=lambda line: line is not result.part):
        if result.part is not None and result.part.span == obligation.span:
            return obligation
    return prop.obligations[0] if len(prop.obligations) == 1 else None


def bound_names(obligation: Obligation, result: PropertyResult) -> dict[str, Value]:
    """Return the values of an obligation's quantified names, and of names that `where` binds."""
    frame = Frame((), {name: value for name, _, value in result.binding})
    for name, term in (let for binder in obligation.binders for let in binder.lets):
        frame.names[name] = Evaluators().of(term)(frame)
    return frame.names


def missed_goal(model: Model, result: PropertyResult) -> Goal | None:
    """Return the goal that a liveness or `always possible` property has missed.

    None if it is unknown, or is that of a refinement, which is about the abstract states.
    """
    claim = model.property(result.name)
    if isinstance(claim, AlwaysPossible):
        return predicate(claim.parts, {})
    if isinstance(claim, Liveness) and (obligation := violated_obligation(claim, result)):
        return predicate([obligation.goal], bound_names(obligation, result))
    return None


def missed_since(model: Model, result: PropertyResult) -> int:
    """Return the state of a trace from which on the `missed_goal` is pending; 0 if unknown.

    For `always possible`, that is the last state from which the goal is still within reach.
    """
    claim = model.property(result.name)
    if isinstance(claim, AlwaysPossible):
        return max(0, (result.steps or 0) - 1)
    obligation = violated_obligation(claim, result) if isinstance(claim, Liveness) else None
    return 0 if obligation is None else pending_since(obligation, result) or 0


def is_within_reach(semantics: Semantics, starts: Sequence[State], is_goal: Goal) -> bool:
    """Return true if actions alone lead to a goal, and that is found in `_MOST_STATES` states."""
    return bool(can_reach_goal(semantics, starts, is_goal))


def can_reach_goal(
    semantics: Semantics, starts: Sequence[State], is_goal: Goal, most: int = _MOST_STATES
) -> bool | None:
    """Return whether actions alone lead to a goal; None if `most` states do not tell.

    They do not if the constraint has cut off what follows one of them.
    """
    nearby = Nearby(starts, partial(_action_steps, semantics, excluded=()))
    if any(is_goal(state) for state, _ in islice(nearby, most)):
        return True
    is_whole = len(nearby.numbers) <= most
    return False if is_whole and all(map(semantics.is_within_constraint, nearby.numbers)) else None


class PointOfNoReturn(NamedTuple):
    """A step after which a goal is out of reach, and whether no earlier step of the run is one."""

    step: int
    is_earliest: bool


def point_of_no_return(model: Model, livelock: PropertyResult) -> PointOfNoReturn | None:
    """Return the step of a lasso after which its pending goal stays out of reach of the actions.

    None if the goal can be reached from the loop, or if a few thousand states do not tell that.
    A line with an assumption has none, since other runs from that step may not meet it.
    """
    trace = livelock.trace
    assert trace is not None and trace.loop is not None
    claim = model.property(livelock.name)
    line = violated_obligation(claim, livelock) if isinstance(claim, Liveness) else None
    if (is_goal := missed_goal(model, livelock)) is None or (line is not None and line.assumed):
        return None
    semantics = Semantics(model)
    # No goal follows a state that was explored for a later step, so it need not be explored again.
    seen = set[State]()
    steps_from = partial(_action_steps, semantics, excluded=seen)
    earliest = None
    is_earliest = True
    for number in range(trace.loop, missed_since(model, livelock) - 1, -1):
        nearby = Nearby({trace.states[number]} - seen, steps_from, _MOST_BLOCKED_STATES - len(seen))
        if any(is_goal(state) for state, _ in nearby) or nearby.is_cut:
            is_earliest = not nearby.is_cut
            break
        seen.update(nearby.numbers)
        earliest = number
    return None if earliest is None else PointOfNoReturn(earliest, is_earliest)


def _action_steps(
    semantics: Semantics, state: State, excluded: Container[State]
) -> Iterator[ActionInstance]:
    """Yield the steps from a state that are no faults, and lead to no excluded state."""
    if semantics.is_within_constraint(state):
        for step in semantics.progress_steps(state):
            if not step.action.fault and step.after not in excluded:
                yield step


def pending_since(obligation: Obligation, result: PropertyResult) -> int | None:
    """Return the state of a trace from which on its goal is pending; None if there is none."""
    assert result.trace is not None
    return first_pending(obligation, bound_names(obligation, result), result.trace)


def first_pending(obligation: Obligation, names: dict[str, Value], trace: Trace) -> int | None:
    """Return the state from which on a goal is pending, given its quantified names; or None."""
    is_goal = predicate([obligation.goal], names)
    is_triggered = predicate([] if obligation.premise is None else [obligation.premise], names)
    states = list(enumerate(trace.states))
    last_goal = max((number for number, state in states if is_goal(state)), default=-1)
    # The premise of `~> always` counts even if the goal has been true since.
    if obligation.kind == "eventually always" and any(
        map(is_triggered, trace.states[: last_goal + 1])
    ):
        return last_goal + 1 if last_goal + 1 < len(states) else None
    return next((number for number, state in states[last_goal + 1 :] if is_triggered(state)), None)
