"""Extends a run until its remaining steps are reversible, and samples states beyond the limits."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cache
from random import Random

from modelcheck.core.analysis.dependencies import Influence
from modelcheck.core.analysis.limits import without_limits
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.values import State
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.blocked import Goal
from modelcheck.engines.reference.nearby import Nearby
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.support.stopping import poll

_MOST_STATES = 200
"""The states that are explored. The interpreter takes about half a second for a large model."""

_RUNS, _STEPS = 6, 10
"""The random runs that give the `later_states`."""


def settled(
    model: Model, trace: Trace, is_goal: Goal, read: Collection[int], *, only_fair: bool
) -> Trace:
    """Continue a run without faults, missing a goal, until no step is irreversible.

    read  the positions of the goal's variables. An action that cannot influence them is not taken
    """
    semantics = Semantics(model)
    influence = Influence(model)
    cone = influence.cone(read)
    actions = [a for a in actions_of_trap(model, only_fair) if influence.written_by(a) & cone]

    @cache
    def steps_from(state: State) -> dict[State, ActionInstance]:
        poll()
        instances = (i for action in actions for i in semantics.steps_of(action.name, state))
        steps: dict[State, ActionInstance] = {}
        for instance in instances:
            if instance.after is not None and not is_goal(instance.after):
                steps.setdefault(instance.after, instance)
        return steps

    start = trace.states[-1]
    explored, end = _first_component(start, steps_from)
    nearby = Nearby(
        [start],
        lambda state: (step for step in steps_from(state).values() if step.after in explored),
    )
    further = next(nearby.run_to(state) for state, _ in nearby if state == end).trace()
    return Trace((*trace.states, *further.states[1:]), (*trace.steps, *further.steps))


def later_states(model: Model, start: State, *, only_fair: bool) -> list[State]:
    """Return some states that follow `start` without the limits, and without faults.

    No fact of a trap is false in one of them. That rules out most guesses for far less than it
    costs to ask the solver.
    """
    semantics = Semantics(without_limits(model))
    actions = actions_of_trap(model, only_fair)
    random = Random(0)
    runs = (random_run(semantics, actions, start, _STEPS, random) for _ in range(_RUNS))
    return list(dict.fromkeys(state for run in runs for state in run))


def random_run(
    semantics: Semantics, actions: Sequence[Action], state: State, steps: int, random: Random
) -> Iterator[State]:
    """Yield the states after at most so many steps. Each enabled action is equally likely."""
    for _ in range(steps):
        poll()
        choices = ([s.after for s in semantics.steps_of(a.name, state)] for a in actions)
        moves = ([a for a in afters if a is not None and a != state] for afters in choices)
        if not (enabled := [afters for afters in moves if afters]):
            return
        yield (state := random.choice(random.choice(enabled)))


def actions_of_trap(model: Model, only_fair: bool) -> list[Action]:
    """Return the actions that must keep the facts of a trap true."""
    return [a for a in model.actions if (a.fairness is not None if only_fair else not a.fault)]


def _first_component(
    start: State, steps_from: Callable[[State], dict[State, ActionInstance]]
) -> tuple[set[State], State]:
    """Return the explored states, and one that can be reached again from all that follow it.

    This is Tarjan's algorithm up to its first component, which no step leaves. If that takes too
    many states, the result is the first state that is not known to lead back to an earlier one.
    """
    numbers = {start: 0}
    lowest = [0]  # for each state of the path, the lowest number that it is known to lead to
    path = [(start, iter(steps_from(start)))]
    while len(numbers) < _MOST_STATES:
        state, successors = path[-1]
        after = next(successors, None)
        if after is None:
            if lowest[-1] == numbers[state]:
                break
            path.pop()
            lowest[-2:] = [min(lowest[-2:])]
        elif after in numbers:
            lowest[-1] = min(lowest[-1], numbers[after])
        else:
            numbers[after] = len(numbers)
            lowest.append(numbers[after])
            path.append((after, iter(steps_from(after))))
    while lowest[-1] < numbers[path[-1][0]]:
        path.pop()
        lowest[-2:] = [min(lowest[-2:])]
    return set(numbers), path[-1][0]
