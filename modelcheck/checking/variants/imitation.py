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
    invariants = [each for each in semantics.model.properties if isinstance(each, Invariant)]
    violated: set[str] = set()
    for state in _imitated(semantics, trace):
        for each in invariants:
            with suppress(Failed):
                if not all(semantics.evaluate(part, state) for part in each.parts):
                    violated.add(each.name)
    return violated


def _imitated(semantics: Semantics, trace: Trace) -> Iterator[State]:
    """Yield reachable states of a model, on a run that takes as many of the steps as it can.

    A change often adds or removes a step, such as a checkpoint. So other actions are taken until a
    step is enabled, a step that stays disabled is skipped, and the run is continued at its end.
    """
    candidates = islice(semantics.initial_states(), _MOST_INITIAL)
    initial = [each for each, failure in candidates if failure is None]
    if not initial:
        return
    state = next((each for each in initial if each == trace.states[0]), initial[0])
    for step in trace.steps:
        taken = (
            each.after
            for before in islice(_onwards(semantics, state), _MOST_INSERTED)
            if semantics.is_within_constraint(before)
            for each in semantics.steps_of(step.action.name, before)
            if each.arguments == step.arguments and each.after is not None
        )
        state = next(taken, state)
    yield from islice(_onwards(semantics, state), _MOST_INSERTED)


def _onwards(semantics: Semantics, state: State) -> Iterator[State]:
    """Yield a state, and then those that follow if the first enabled action is always taken."""
    actions = [each.name for each in semantics.model.actions if not each.fault]
    current: State | None = state
    while current is not None:
        yield current
        if not semantics.is_within_constraint(current):
            return
        steps = (each for name in actions for each in semantics.steps_of(name, current))
        current = next((each.after for each in steps if each.after not in (None, current)), None)
