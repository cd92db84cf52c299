"""Tries a finished proof without its *fixed limits*: those that read no open parameter.

`limit term < MAX` hides nothing from a proof for any `MAX`, but `limit term < 3` hides every later
term. A limit that reads one of the proof's own settings is no fixed limit: the result states them.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from attrs import evolve

from modelcheck.core.analysis.limits import without_limits
from modelcheck.core.analysis.search_bounds import limits_on_arguments
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.open_model import limit_parts
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.terms import Compare, Number, Term
from modelcheck.core.model.visit import dependencies, walk
from modelcheck.core.results.proof import FixedLimits
from modelcheck.engines.proving.election import ElectionClaim, proved_queries
from modelcheck.engines.solver.engine import try_induction
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.options import SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.rank.unlimited import repeated_inductions
from modelcheck.engines.solver.task import Task


def without_fixed_limits(
    task: Task, inferred: Sequence[Invariant], elections: Sequence[ElectionClaim]
) -> FixedLimits:
    """Repeat the inductions without the fixed limits, and return the goals that need those.

    inferred, elections  the lemmas and the arguments that inference has found within the limits
    """
    goals = [goal.name for step in task.proof.steps for goal in step.goals]
    limits = _fixed_limits(task.proof) if goals else ()
    # The range of an argument would bound the search in the place of its limit.
    if not limits or not limits_on_arguments(task.proof).isdisjoint(limits):
        return FixedLimits(limits, tuple(goals) if limits else ())
    task.on_progress("proving the goals without the limits")
    proof = evolve(task.proof, model=without_limits(task.proof.model, limits))
    task = evolve(task, proof=proof, options=evolve(task.options, effort=SolverEffort.USUAL))
    known: tuple[Invariant, ...] = ()
    for claim in elections:
        with suppress(Unsupported):
            if proved_queries(task, claim, known) is not None:
                known += tuple(goal for goal in claim.goals if isinstance(goal, Invariant))
    again = repeated_inductions(task, inferred, known)
    failed = {name for step in again.failed for name in step.names}
    unproved = tuple(name for name in goals if name in failed)
    # A step that exceeds a type is not taken, so the type would do what the limit did.
    if try_induction(task, proof.runtime_errors, again.known, ask) is None:
        return FixedLimits(limits, tuple(goals), may_exceed_a_type=not unproved)
    return FixedLimits(limits, unproved)


def _fixed_limits(proof: Proof) -> tuple[str, ...]:
    open_numbers = {number.name for number in proof.numbers}

    def is_fixed(condition: Term) -> bool:
        # A condition without a number, such as `pool != {}`, gets weaker as a sort grows.
        has_number = any(isinstance(node, Compare | Number) for node in walk(condition))
        return has_number and open_numbers.isdisjoint(dependencies(condition))

    parts = limit_parts(action for action in proof.model.actions if action.at_most != 0)
    fixed = {part.limit for part, term in parts if part not in proof.set_limits and is_fixed(term)}
    return tuple(text for text in proof.model.limits if text in fixed)
