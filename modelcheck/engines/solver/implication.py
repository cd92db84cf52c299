"""Decides whether some invariants imply another in all states of a model, reachable or not."""

from __future__ import annotations

from collections.abc import Iterable

from modelcheck.core.model.model import Invariant, Model
from modelcheck.core.results.query_subject import Consequence
from modelcheck.engines.solver.formulas.algebra import negated
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.formulas.system import System
from modelcheck.engines.solver.main_context import holding_main_context
from modelcheck.engines.solver.options import enclosing_limits
from modelcheck.engines.solver.queries import ask_cheaply
from modelcheck.engines.solver.query import build_query


@holding_main_context()
def follows(model: Model, goal: Invariant, premises: Iterable[Invariant]) -> bool:
    """Return true if `goal` is shown to hold in each well-typed state that satisfies the premises.

    False means that it does not, or that the solver cannot tell. Raises OutOfTime.

    Cost: one query, which is bounded by the solver's work and not by time.
    """
    try:
        system = System(model)
        state = system.state("s")
        assumed = [system.holds(premise.parts, state, assumed=True) for premise in premises]
        assertions = [system.typed(state), *assumed, negated(system.holds(goal.parts, state))]
    except Unsupported:
        return False
    query = build_query(Consequence(), goal.name, 0, [*assertions, *system.space.facts()])
    return ask_cheaply(query, enclosing_limits().watching_memory()).status == "unsat"
