"""Shows that a proof is not vacuous: some instance meets its axioms and can take a first step."""

from __future__ import annotations

from contextlib import suppress
from itertools import chain, islice

from attrs import evolve

from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.results.query_subject import NonVacuity
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.engines.solver.counterexample import LARGER_CAPACITIES, SMALL, scopes
from modelcheck.engines.solver.formulas.algebra import some
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.formulas.system import System
from modelcheck.engines.solver.instances import with_capacities
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import build_query
from modelcheck.engines.solver.task import Task
from modelcheck.support.stopping import giving_up_after

_MOST_CANDIDATES = 200
"""The candidates for an initial state that the interpreter tries in one instance."""

_WORK = 500_000
"""The `WorkLimit` of the interpreter, and for encoding a query that only the certificate needs."""

_SOLVER_WORK = 15_000_000
"""Z3's work for that query."""


def live_instance(task: Task) -> dict[str, int] | None:
    """Return the sizes of a small instance that can take a first step; None if none is found.

    The interpreter usually finds one at once, whereas the solver must first encode every action
    with tables for all collections. The solver is better if `init` leaves few of many states.
    """
    sizes = _by_interpreter(task)
    if sizes is None:
        return _by_solver(task)
    if task.certificate is not None:
        briefly = evolve(task, options=evolve(task.options, work=_SOLVER_WORK))
        with giving_up_after(_WORK, task.options.deadline.is_over):
            _by_solver(briefly)
    return sizes


def _by_interpreter(task: Task) -> dict[str, int] | None:
    with giving_up_after(_WORK, task.options.deadline.is_over):
        for sizes, instance in scopes(task.proof, task.instances, SMALL):
            if _can_step(Semantics(instance.model)):
                return sizes
    return None


def _can_step(semantics: Semantics) -> bool:
    # The axioms that read an open set or map are lines of `init`. The others hold in any instance.
    for state in islice(semantics.combinations(), _MOST_CANDIDATES):
        with suppress(Failed):
            steps = semantics.successors(state) if semantics.is_initial(state) else ()
            if any(map(_is_possible, steps)):
                return True
    return False


def _is_possible(step: ActionInstance) -> bool:
    """Return true if a step is taken, or is enabled and writes a key that no instance may store."""
    return step.after is not None or (step.failure is not None and step.failure.leaves_window)


def _by_solver(task: Task) -> dict[str, int] | None:
    """Find the smallest instance with a first step, and add the query to the certificate."""
    for sizes, smallest in scopes(task.proof, task.instances):
        larger = LARGER_CAPACITIES if smallest.capacities else ()
        for instance in chain(
            [smallest], (with_capacities(smallest, capacity) for capacity in larger)
        ):
            if task.options.deadline.has_expired:
                return None
            system = System(instance.model)
            state = system.state("s")
            try:
                initial, _ = system.initial(state)
                steps = some(step.taken for step in system.steps(state))
            except Unsupported:
                continue
            query = build_query(NonVacuity(), "", 0, (system.typed(state), initial, steps))
            if ask(query, task.options).status == "sat":
                if task.certificate is not None:
                    task.certificate.add(query, "sat")
                return sizes
    return None
