"""Tries a finished proof without the limits that its parameters do not remove.

`limit term < MAX` hides nothing from a proof for any `MAX`, but `limit term < 3` hides every later
term, and `limit empty(in_flight)` every second message. `core/analysis/raised_limits.py` tells them
apart, and defines fixed and shared parts of limits.
"""

from __future__ import annotations

from collections.abc import Collection, Container, Sequence
from contextlib import suppress

from attrs import evolve

from modelcheck.core.analysis.definedness import all_of
from modelcheck.core.analysis.raised_limits import (
    goals_with_bounds,
    shared_with_own_action,
    unraised_limits,
)
from modelcheck.core.analysis.search_bounds import limits_on_arguments
from modelcheck.core.model.model import Action, Invariant
from modelcheck.core.model.open_model import LimitPart, is_lower_end, limit_parts, parts_of_limit
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.statements import Guard, Statement
from modelcheck.core.model.terms import Compare, Number
from modelcheck.core.model.visit import walk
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
    """Repeat the inductions without the fixed and shared limits; return the goals that need those.

    inferred, elections  the lemmas and the arguments that inference has found within the limits
    """
    proof = task.proof
    goals = tuple(goal.name for step in proof.steps for goal in step.goals)
    if not goals:
        return FixedLimits()
    fixed, shared = unraised_limits(proof)
    task = evolve(task, options=evolve(task.options, effort=SolverEffort.USUAL))

    def repeated(task: Task) -> tuple[tuple[str, ...], tuple[Invariant, ...]]:
        """Return the goals that are not proved again, and the invariants that are."""
        task.on_progress("proving the goals without the limits")
        known: tuple[Invariant, ...] = ()
        for claim in elections:
            with suppress(Unsupported):
                if proved_queries(task, claim, known) is not None:
                    known += tuple(goal for goal in claim.goals if isinstance(goal, Invariant))
        again = repeated_inductions(task, inferred, known)
        failed = {name for step in again.failed for name in step.names}
        return tuple(name for name in goals if name in failed), again.known

    unfixed = evolve(task, proof=_without(proof, fixed))
    if limits := _texts(proof, fixed):
        found = FixedLimits(limits, goals, computing=goals_with_bounds(proof, fixed))
        if _bound_an_argument(proof, fixed):
            return found
        unproved, known = repeated(unfixed)
        # A step that exceeds a type is not taken, so the type would do what the limit did.
        if try_induction(unfixed, proof.runtime_errors, known, ask) is None:
            return evolve(found, may_exceed_a_type=not unproved)
        if unproved:
            return evolve(found, goals=unproved)
    # Here a type may take the limit's place, since the parameter raises both. But then the goals
    # are not proved for all runs, so such a limit stays among the assumptions.
    if shared and (unproved := repeated(evolve(task, proof=_without(proof, fixed | shared)))[0]):
        return FixedLimits(_texts(proof, shared), unproved, is_shared=True)
    # Not so if the limited action computes with the parameter: the type would hide the one step
    # that wraps around, or that finds a buffer full.
    if own := shared_with_own_action(proof, shared):
        unlimited = evolve(task, proof=_without(proof, fixed | own))
        if try_induction(unlimited, proof.runtime_errors, repeated(unlimited)[1], ask) is None:
            return FixedLimits(_texts(proof, own), goals, may_exceed_a_type=True, is_shared=True)
    enabled = (action for action in unfixed.proof.model.actions if action.at_most != 0)
    remaining = {part.limit for part, _ in limit_parts(enabled)}
    return FixedLimits(needless=tuple(text for text in limits if text not in remaining))


def _texts(proof: Proof, parts: Collection[LimitPart]) -> tuple[str, ...]:
    texts = {part.limit for part in parts}
    return tuple(text for text in proof.model.limits if text in texts)


def _bound_an_argument(proof: Proof, fixed: Container[LimitPart]) -> bool:
    """Return true if the range of an argument would bound the search in the place of its limit."""
    others = {
        part
        for part, condition in limit_parts(proof.model.actions)
        if part not in fixed
        or is_lower_end(condition)
        or not any(isinstance(node, Compare | Number) for node in walk(condition))
    }
    return bool(limits_on_arguments(_without(proof, others)))


def _without(proof: Proof, removed: Container[LimitPart]) -> Proof:
    """Return the proof without some parts of limits. The other parts of their lines stay."""

    def weakened(action: Action, line: Statement) -> Statement | None:
        if not (isinstance(line, Guard) and line.limit):
            return line
        parts = parts_of_limit(action, line)
        kept = [condition for part, condition in parts.items() if part not in removed]
        if len(kept) == len(parts):
            return line
        return evolve(line, condition=all_of(*kept)) if kept else None

    actions = (
        evolve(action, body=tuple(filter(None, (weakened(action, line) for line in action.body))))
        for action in proof.model.actions
    )
    return evolve(proof, model=evolve(proof.model, actions=tuple(actions)))
