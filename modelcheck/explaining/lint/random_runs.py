"""A few random runs in the interpreter, which often spare a warning its search."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from random import Random

from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.values import State
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import giving_up_after, spend

_WORK_FOR_RUNS = 50_000
_WORK_FOR_A_STEP = 100


def in_a_random_run(
    semantics: Semantics, is_found: Callable[[State], object], deadline: Deadline
) -> bool:
    """Return true if runs without faults reach a state that `is_found`, within fixed work."""
    actions = [action.name for action in semantics.model.actions if not action.fault]
    random = Random(0)
    with giving_up_after(_WORK_FOR_RUNS, deadline.is_over), suppress(Failed):
        initial, _ = next(semantics.initial_states())
        state = initial
        while not is_found(state):
            spend(_WORK_FOR_A_STEP)
            random.shuffle(actions)
            steps = (step for name in actions for step in semantics.steps_of(name, state))
            following = (step.after for step in steps if step.after and step.after != state)
            state = next(following, initial) if semantics.is_within_constraint(state) else initial
        return True
    return False
