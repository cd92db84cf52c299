"""Looks for the violation of a counterexample in a baseline that does not allow its exact trace.

A harmless rule can forbid a trace merely because it puts two steps into another order. Such a rule
must not be blamed, so a short search tries the runs of the baseline that resemble the trace.
"""

from __future__ import annotations

from collections.abc import Iterator
from heapq import heappop, heappush

from attrs import evolve

from modelcheck.core.model.model import Check, ExpectHolds, Model
from modelcheck.core.model.values import State
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import VIOLATED, PropertyResult, Verdict
from modelcheck.core.results.trace import Step
from modelcheck.engines.reference.confirm import checked_at_end
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Limits
from modelcheck.support.stopping import current_condition, polling

_MOST_STATES = 200
"""The number of states that are expanded, in addition to one for each step of the trace."""

_MOST_IN_GRAPH = 2000
"""The limit on states, for a property that only a search of the state graph decides."""


def recurs(
    semantics: Semantics, start: State, result: PropertyResult, *, detours: bool
) -> bool | None:
    """Return true if a run of a model like the result's trace has the same violation.

    Such a run takes the trace's actions in any order and with any arguments. False means only that
    none was found. The result is None if the property needs a state graph that is too large.

    start    the state of the model that corresponds to the first one of the trace
    detours  whether the run may take further steps, as long as they are not faults
    """
    assert result.trace is not None
    steps = tuple(result.trace.steps)
    model = semantics.model
    violated = model.find_property(result.name)
    free = {action.name for action in model.actions if detours and not action.fault}
    if needs_state_graph(result):
        allowed = free | {step.action.name for step in steps}
        return None if violated is None else _recurs_in_graph(model, result.name, allowed)
    expand = violated is None  # a deadlock, or a runtime error, which may be in a guard
    return any(
        checked_at_end(semantics, states, last, expand=expand).is_found(result.name)
        for states, last in _similar_runs(semantics, start, steps, free)
    )


def needs_state_graph(result: PropertyResult) -> bool:
    """Return true if the last steps of a run do not tell whether it has this kind of violation."""
    return result.kind in ("liveness", "always possible", "refines")


def _result_in_graph(model: Model, name: str) -> PropertyResult:
    from modelcheck.engines.reference import engine  # most failures never need it

    check = Check(name, evolve(model, scenarios=()), (ExpectHolds(),))
    deadline = Deadline(None).interrupted_by(current_condition())
    limits = Limits(states=_MOST_IN_GRAPH)
    return engine.check(check, limits, keep_going=True, control=Control(deadline))[name]


def holds_in_graph(model: Model, name: str) -> bool:
    """Return true if a short search shows that a property holds in a model."""
    return (
        bool(model.find_property(name)) and _result_in_graph(model, name).verdict is Verdict.HOLDS
    )


def _recurs_in_graph(model: Model, name: str, allowed: set[str]) -> bool | None:
    found = _result_in_graph(model, name)
    if found.verdict in VIOLATED and found.trace is not None:
        return all(step.action.name in allowed for step in found.trace.steps)
    return False if found.verdict is Verdict.HOLDS else None


def _similar_runs(
    semantics: Semantics, start: State, steps: tuple[Step, ...], free: set[str]
) -> Iterator[tuple[list[State], ActionInstance | None]]:
    """Yield the last states and the last step of runs, those that deviate least from `steps` first.

    A deviation is any move but the best one of its state, as in a limited discrepancy search.
    """
    yield [start], None
    seen = {start}
    # Each entry: the deviations so far, a number that breaks ties, a state, and the unused steps.
    queue = [(0, 0, start, steps)]
    for _ in range(len(steps) + _MOST_STATES):
        if not queue:
            return
        deviations, _, state, unused = heappop(queue)
        if not semantics.is_within_constraint(state):
            continue
        cost = 0
        for move, rest in polling(_moves(semantics, state, unused, free)):
            yield [state] if move.after is None else [state, move.after], move
            if move.after is not None and move.after not in seen:
                seen.add(move.after)
                heappush(queue, (deviations + cost, len(seen), move.after, rest))
                cost = 1


def _moves(
    semantics: Semantics, state: State, unused: tuple[Step, ...], free: set[str]
) -> Iterator[tuple[ActionInstance, tuple[Step, ...]]]:
    """Yield the possible moves, each with the steps that it leaves unused.

    First come the unused steps, then their actions with other arguments, then the `free` actions.
    """
    wanted = free | {step.action.name for step in unused}
    names = [action.name for action in semantics.model.actions if action.name in wanted]
    moves = {
        (name, move.arguments): move
        for name in names
        for move in semantics.steps_of(name, state)
        if move.enabled
    }
    first_use: dict[str, int] = {}
    for index, step in enumerate(unused):
        first_use.setdefault(step.action.name, index)
        if (move := moves.pop((step.action.name, step.arguments), None)) is not None:
            yield move, unused[:index] + unused[index + 1 :]
    ranked = [(first_use.get(move.action.name, len(unused)), move) for move in moves.values()]
    for index, move in sorted(ranked, key=lambda pair: pair[0]):
        yield move, unused[:index] + unused[index + 1 :]
