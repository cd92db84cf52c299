"""Shows that a proof is not vacuous: some instance meets its axioms and can take a first step."""

from __future__ import annotations

from contextlib import suppress
from itertools import islice

from modelcheck.interpreter.frame import Failed
from modelcheck.model.stopping import OutOfTime
from modelcheck.reference.semantics import Semantics
from modelcheck.solver import engine
from modelcheck.solver.counterexample import SMALL, scopes
from modelcheck.solver.task import Task

_MOST_CANDIDATES = 200
"""The candidates for an initial state that the interpreter tries in one instance."""

_SECONDS = 5.0
"""The time for the interpreter, and for a query that only the certificate needs."""


def live_instance(task: Task) -> dict[str, int] | None:
    """Return the sizes of a small instance that can take a first step; None if none is found.

    The interpreter usually finds one at once, whereas the solver must first encode every action
    with tables for all collections. The solver is better if `init` leaves few of many states.
    """
    sizes = _by_interpreter(task.within(_SECONDS))
    if sizes is None:
        return engine.alive(task)
    if task.certificate is not None:
        briefly = task.within(_SECONDS)
        with suppress(OutOfTime), briefly.settings.stopping():
            engine.alive(briefly)
    return sizes


def _by_interpreter(task: Task) -> dict[str, int] | None:
    with suppress(OutOfTime), task.settings.stopping():
        for sizes, instance in scopes(task.proof, task.instances, SMALL):
            if _can_step(Semantics(instance.model)):
                return sizes
    return None


def _can_step(semantics: Semantics) -> bool:
    # The axioms that read an open set or map are lines of `init`. The others hold in any instance.
    for state in islice(semantics.combinations(), _MOST_CANDIDATES):
        with suppress(Failed):
            steps = semantics.successors(state) if semantics.is_initial(state) else ()
            if any(step.after is not None for step in steps):
                return True
    return False
