"""One budget of solver work for all queries about a trap."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import z3

from modelcheck.engines.solver.formulas.algebra import Expr
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.no_answer import SolverEnded, Unsolved
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import define
from modelcheck.support.stopping import OutOfTime

_PER_QUERY = 2_000
"""The work of Z3 that takes as long as it takes to pass a query to it."""

_MOST_PER_QUERY = 500_000
"""A refutation takes far less. Without this, one query with no answer would use up the budget."""

_OPTIONS = {"mbqi.max_iterations": 3}
"""Further rounds of instantiating quantifiers mostly serve to find values, not to refute."""


class Unproved(Exception):
    """No trap is proved. The argument is the reason, as a sentence for users."""


class GaveUp(Unproved):
    """The budget is spent, or the solver has stalled."""


@define(eq=False)
class Budget:
    """The work that is left, in Z3's units, and the user's limits on time and memory."""

    work: int
    deadline: Deadline
    most_bytes: int | None = None


class Solver:
    """Tries to refute formulas under some common assertions, and charges that to a budget.

    A trap rests only on refutations. To find values for a formula with quantifiers often takes far
    longer, so each attempt is short, and a formula that is not refuted counts as possible.
    """

    def __init__(self, budget: Budget) -> None:
        self.budget = budget
        options = ProofOptions(deadline=budget.deadline, most_bytes=budget.most_bytes)
        self._options = options.watching_memory()
        self._solver = Incremental(self._options, _OPTIONS, simple=True)
        self._guess: Mapping[str, int] = {}
        self.core: list[Any] = []
        """After a formula that is not possible, the assumptions that it contradicts."""

    def add(self, *assertions: Expr) -> None:
        """Assert formulas for all later queries."""
        self._solver.add(*assertions)

    def is_possible(self, formula: Expr, assumptions: Iterable[Any] = ()) -> bool:
        """Return false if a formula contradicts the assumptions. Raises GaveUp and OutOfTime."""
        self.core = []
        self._guess = {}
        if formula is False:
            return False
        solver = self._solver
        earlier_work = solver.work_done
        solver.push()
        solver.add(formula)
        solver.limit_work(_MOST_PER_QUERY)
        status = solver.check(*assumptions)
        self.budget.work -= solver.work_done - earlier_work + _PER_QUERY
        solver.pop()
        if status == z3.unknown and self.budget.deadline.is_over():
            raise OutOfTime
        if solver.has_stalled or (status == z3.unknown and self._options.deadline.has_expired):
            raise GaveUp(solver.reason)
        if self.budget.work < 0:
            raise GaveUp(Unsolved.OUT_OF_WORK)
        if status == z3.unsat:
            self.core = solver.core()
        else:
            try:
                self._guess = solver.values()
            except SolverEnded as ended:
                raise GaveUp(ended.cause) from None
        return bool(status != z3.unsat)

    def is_false(self, flag: Any) -> bool:
        """Return true if the values that were found for the last formula make a constant false."""
        return self._guess.get(flag.decl().name()) is False
