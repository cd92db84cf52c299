"""Tries a counterexample of one model in a slightly different one, with the interpreter.

Only real steps of the new model are taken, so an invariant that is false on the way does fail.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from itertools import islice

from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.values import State
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.semantics import Semantics

_MOST_INSERTED = 30
"""The number of steps that may be added in one place of a counterexample to make it fit."""

_MOST_INITIAL = 64
"""The number of initial states among which that of the counterexample is looked for."""


def violated_in_similar_run(semantics: Semantics, trace: Trace) -> set[str]:
    """Return the names of the invariants that are false in a run like the given one."""
    invariants = [prop for prop in semantics.model.properties if isinstance(prop, Invariant)]
    violated: set[str] = set()
    for state in _replayed_states(semantics, trace):
        for invariant in invariants:
            with suppress(Failed):
                if not all(semantics.evaluate(part, state) for part in invariant.parts):
                    violated.add(invariant.name)
    return violated


def _replayed_states(semantics: Semantics, trace: Trace) -> Iterator[State]:
    """Yield reachable states of a model, on a run that takes as many of the steps as it can.

    A change often adds or removes a step, such as a checkpoint. So other actions are taken until a
    step is enabled, a step that stays disabled is skipped, and the run is continued at its end.
    """
    candidates = islice(semantics.initial_states(), _MOST_INITIAL)
    initial = [state for state, failure in candidates if failure is None]
    if not initial:
        return
    state = next((state for state in initial if state == trace.states[0]), initial[0])
    for step in trace.steps:
        taken = (
            instance.after
            for before in islice(_onwards(semantics, state), _MOST_INSERTED)
            if semantics.is_within_constraint(before)
            for instance in semantics.steps_of(step.action.name, before)
            if instance.arguments == step.arguments and instance.after is not None
        )
        state = next(taken, state)
    yield from islice(_onwards(semantics, state), _MOST_INSERTED)


def _onwards(semantics: Semantics, state: State) -> Iterator[State]:
    """Yield a state, and then those that follow if the first enabled action is always taken."""
    actions = [action.name for action in semantics.model.actions if not action.fault]
    current: State | None = state
    while current is not None:
        yield current
        if not semantics.is_within_constraint(current):
            return
        steps = (step for name in actions for step in semantics.steps_of(name, current))
        current = next((step.after for step in steps if step.after not in (None, current)), None)
