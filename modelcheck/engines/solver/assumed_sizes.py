"""Determines the conditions on its open parameters that the verdict of a proof has to state.

A variable of the type `1..N` makes sense only if `N >= 1`, so a proof for any `N` assumes that, and
must say so. If only its proof file has that variable, the proof does not cover the whole design.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress

from modelcheck.core.analysis.rising import becomes_true
from modelcheck.core.analysis.search_bounds import search_bounds
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Proof
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.results.query_subject import BaseCase
from modelcheck.engines.solver import initial_values
from modelcheck.engines.solver.formulas.algebra import Expr, at_most, negated
from modelcheck.engines.solver.formulas.scalars import size_of_sort
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.formulas.system import System
from modelcheck.engines.solver.instances import size_formula
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask_briefly
from modelcheck.engines.solver.query import build_query


def assumed_sizes(proof: Proof, options: ProofOptions) -> tuple[SizeCondition, ...]:
    """Return the conditions that types and initial values put on the sizes, beyond the axioms.

    A condition is left out only if the solver shows that it follows from the axioms and the others.
    Cost: one short query for each condition.
    """
    found = (*proof.size_conditions, *_for_initial_values(proof, options))
    kept = list({str(condition): condition for condition in found}.values())
    for condition in kept[::-1]:
        others = [other_condition for other_condition in kept if other_condition is not condition]
        if _follows(condition, others, proof, options):
            kept = others
    return tuple(kept)


def added_sizes(proof: Proof, options: ProofOptions) -> tuple[SizeCondition, ...]:
    """Return the conditions of a proof file that may exclude runs of the design.

    Cost: one short query for each condition of that file.
    """
    if not proof.added_files:
        return ()
    found = (*proof.size_conditions, *_for_initial_values(proof, options))
    of_design = [condition for condition in found if not condition.comes_from(proof.added_files)]
    added = {str(c): c for c in reversed(found) if c.comes_from(proof.added_files)}
    # A run within a low search bound is also one within a high one, so `1..MAX` loses nothing.
    bounds = search_bounds(proof, proof.claims)
    return tuple(
        condition
        for condition in reversed(added.values())
        if not becomes_true(condition.term, bounds)
        and not _follows(condition, of_design, proof, options)
    )


def _for_initial_values(proof: Proof, options: ProofOptions) -> Iterator[SizeCondition]:
    """Yield `N >= 1` for each parameter without which an initial value may not fit its type.

    `x: 0..MAX = 1` does not fit for MAX = 0. Nobody means that instance, so it is excluded. An
    initial value that does not fit for larger values is an error.
    """
    with suppress(Unsupported):  # the proof of the initial values reports it
        for misfit in initial_values.misfits(proof):
            span = misfit.variable.span
            needed = [SizeCondition.at_least(1, number, span) for number in misfit.parameters]
            for condition in needed[:]:
                others = [c for c in needed if c is not condition]
                query = misfit.query([*proof.size_conditions, *others])
                if ask_briefly(query, options).status == "unsat":
                    needed = others
            yield from needed


def _follows(
    condition: SizeCondition, others: Iterable[SizeCondition], proof: Proof, options: ProofOptions
) -> bool:
    # The types of the state and of the parameters are not assumed: they imply the condition.
    system = System(proof.model, strict=False)
    state = system.state("s")
    try:
        axioms = [system.holds(axiom.parts, state, assumed=True) for axiom in proof.axioms]
        assertions: list[Expr] = [negated(size_formula(condition)), *axioms]
    except Unsupported:
        return False
    for other in others:
        with suppress(Unsupported):
            assertions.append(size_formula(other))
    assertions += [at_most(1, size_of_sort(name)) for name in proof.sorts]
    query = build_query(BaseCase(), NO_RUNTIME_ERRORS.name, 0, [*assertions, *system.space.facts()])
    return ask_briefly(query, options).status == "unsat"
