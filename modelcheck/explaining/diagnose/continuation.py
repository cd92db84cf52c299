"""Continues the trace of a blocked goal, until it repeats or no action can be taken.

The shortest trace of a blocked goal ends at the point of no return. The mistake often comes later:
a server restarts, and only then does it ignore every retry of its client.

The continuation has no faults. It ends in a loop that takes every action that is enabled on it,
so that the reader sees all that the system still tries. For that, every action is treated as
strongly fair, and the loop is found as that of a livelock is. A state in which no action can be
taken is such a loop too, without steps.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache, partial

from attrs import evolve

from modelcheck.core.analysis.unread_ghosts import unread_ghosts
from modelcheck.core.model.model import Action, Fairness, Model, Refinement
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.graph import StateGraph
from modelcheck.core.results.lasso import fair_loop
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.trace import Step, Trace
from modelcheck.engines.reference.fairness import fair_components, with_fairness
from modelcheck.engines.reference.nearby import Nearby
from modelcheck.engines.reference.refinement import map_state
from modelcheck.engines.reference.replay import instance_of
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.engines.reference.shortest import path_to_nearest, trace_of
from modelcheck.support.stopping import poll

_NEAR_STATES = 300
"""The states that are explored breadth first, which takes the interpreter about a second."""

_LONGEST_WALK = 300
"""The steps of the one run that is followed beyond those states."""


def continued_traces(outcome: Outcome) -> dict[str, Trace]:
    """Return the trace of each blocked goal, continued to its end. Raises OutOfTime.

    A goal is left out if no end is found in a few hundred states. The `steps` of its result remain
    the length up to the point of no return.
    """
    traces = {
        result.name: _continued(outcome.check.model, result.name, result.trace)
        for result in outcome.results
        if result.trace is not None and result.is_blocked and not result.is_beyond_limits
    }
    return {name: trace for name, trace in traces.items() if trace is not None}


def _continued(model: Model, name: str, trace: Trace) -> Trace | None:
    """Append to a trace of the property `name` a run to the nearest end; None if none is found."""
    ending = _ending(model, trace.states[-1])
    if ending is None:
        return None
    assert ending.loop is not None
    # The ending is a run of a model with other fairness and fewer ghosts, so it is taken again.
    semantics = Semantics(model)
    actions = {action.name: action for action in model.actions}
    states = list(trace.states)
    steps = list(trace.steps)
    for step in ending.steps:
        own = Step(actions[step.action.name], step.arguments, step.process)
        taken = instance_of(semantics, states[-1], own)
        assert taken is not None and taken.after is not None, "unread ghosts decide nothing"
        states.append(taken.after)
        steps.append(taken.step)
    mapped = trace.mapped
    if isinstance(claim := model.property(name), Refinement):
        mapped += tuple(map_state(semantics, claim, state) for state in states[len(trace.states) :])
    return Trace(tuple(states), tuple(steps), len(trace.steps) + ending.loop, mapped)


def _ending(whole: Model, start: State) -> Trace | None:
    """Return a lasso from a state whose loop takes every action that is enabled on it."""
    # A ghost that counts the retries would keep the states from repeating.
    ghosts = unread_ghosts(whole)
    model = ghosts.removed_from(whole)
    actions = tuple(_strongly_fair(action) for action in model.actions if not action.fault)
    model = evolve(model, actions=actions)
    graph, expanded = _explored(Semantics(model), start)
    fair = with_fairness(graph, model)
    # All steps of an expanded state are known, so a component of such states that is fair in this
    # part of the graph is fair in the whole.
    components = fair_components(fair, expanded)
    stem = path_to_nearest(graph, (state for component in components for state in component))
    if stem is None:
        return None
    entry = stem.states[-1]
    component = next(frozenset(component) for component in components if entry in component)
    loop = fair_loop(fair, component.__contains__, entry, ())
    states = (*stem.states, *(edge.target for edge in loop))
    lasso = evolve(stem, states=states, edges=(*stem.edges, *loop))
    return trace_of(graph, lasso, actions, loop=len(stem.edges))


def _strongly_fair(action: Action) -> Action:
    """Make an action strongly fair. One that was not fair becomes so for all its arguments."""
    if action.fairness is None:
        every = tuple(range(len(action.binders)))
        return evolve(action, fairness=Fairness(strong=True, per=every))
    return evolve(action, fairness=evolve(action.fairness, strong=True, among=()))


def _explored(semantics: Semantics, start: State) -> tuple[StateGraph, list[int]]:
    """Return a part of the state graph from a state, and the numbers of its expanded states.

    It has the nearest states, where a short ending would be. Many interleavings can put every
    ending beyond them, so it also has the states of one long run.
    """
    steps_from = cache(partial(_steps, semantics))
    walked = _walk(steps_from, start)
    positions = {action.name: n for n, action in enumerate(semantics.model.actions)}
    graph = StateGraph()
    graph.add(start, 0)
    expanded = []

    def wanted_steps(state: State) -> list[ActionInstance]:
        number = nearby.numbers[state]
        is_wanted = number < _NEAR_STATES or state in walked
        if not (is_wanted and semantics.is_within_constraint(state)):
            return []
        expanded.append(number)
        return [step for step, _ in steps_from(state)]

    nearby: Nearby = Nearby([start], wanted_steps)
    for number, (_, steps) in enumerate(nearby):
        for step in steps:
            assert step.after is not None
            target = nearby.numbers[step.after]
            if target == len(graph.states):
                graph.add(step.after, graph.depths[number] + 1)
            graph.edges[number].append(step.edge(positions[step.action.name], target))
    return graph, expanded


def _steps(semantics: Semantics, state: State) -> Sequence[tuple[ActionInstance, State]]:
    """Return the steps that can be taken in a state, each with its next state."""
    poll()
    return [(step, step.after) for step in semantics.successors(state) if step.after is not None]


def _walk(
    steps_from: Callable[[State], Sequence[tuple[ActionInstance, State]]], start: State
) -> set[State]:
    """Return the states of a run that always takes the step that it has not taken for longest."""
    last_taken: dict[tuple[str, tuple[Value, ...]], int] = {}
    visited = {start}
    state = start
    for number in range(_LONGEST_WALK):
        choices = {(step.action.name, step.arguments): after for step, after in steps_from(state)}
        moving = [step for step, after in choices.items() if after != state]
        if not moving:
            break
        chosen = min(moving, key=lambda step: last_taken.get(step, -1))
        last_taken[chosen] = number
        state = choices[chosen]
        visited.add(state)
    return visited
