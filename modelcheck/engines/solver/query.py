"""A query to the solver, and its answer. `queries.py` gets from the one to the other."""

from __future__ import annotations

from collections.abc import Container, Sequence
from typing import Any, NamedTuple

import z3
from attrs import evolve

from modelcheck.core.model.terms import Term
from modelcheck.core.results.query_subject import Subject
from modelcheck.engines.solver.formulas.algebra import Expr, term_of
from modelcheck.engines.solver.no_answer import NoAnswer
from modelcheck.engines.solver.process.calls import SatStatus
from modelcheck.engines.solver.strategies import Strategy
from modelcheck.support.lazy_attrs import frozen

_SHALLOW = 7


class Hypothesis(NamedTuple):
    """An assertion that only assumes a conjunct of an invariant.

    at        its index among the assertions of the query
    is_after  whether it is about the state after the step. The solver seldom needs that
    """

    at: int
    conjunct: Term
    is_after: bool = False


@frozen(eq=False)
class Query:
    """A satisfiability query: Z3 assertions, which are unsatisfiable if the goal holds.

    about, name, conjunct  the subject, the property and its conjunct, as in `core/results/proof.py`
    goal  that conjunct, if the query is about an invariant in an induction
    """

    about: Subject
    name: str
    conjunct: int
    assertions: tuple[Any, ...]
    hypotheses: tuple[Hypothesis, ...] = ()
    goal: Term | None = None

    def text(self) -> str:
        """Return the query as SMT-LIB 2 text."""
        solver = z3.Solver()
        solver.add(*self.assertions)
        text: str = solver.to_smt2()
        return text

    def without(self, left_out: Container[int]) -> Query:
        """Return the query without the assertions at these indices. It is no easier to refute."""
        kept = [at for at in range(len(self.assertions)) if at not in left_out]
        moved = (h._replace(at=kept.index(h.at)) for h in self.hypotheses if h.at not in left_out)
        assertions = tuple(self.assertions[at] for at in kept)
        return evolve(self, assertions=assertions, hypotheses=tuple(moved))

    def is_basic(self, hypothesis: Hypothesis) -> bool:
        """Return true for a hypothesis that is always worth keeping.

        That is the goal itself before the step, and any shallow formula. One such as `1 <= n.index`
        costs the solver little, and a finite instance may not need it only because of its types.
        """
        formula = self.assertions[hypothesis.at]
        is_shallow = z3.Z3_get_depth(formula.ctx_ref(), formula.ast) <= _SHALLOW
        return not hypothesis.is_after and (is_shallow or hypothesis.conjunct is self.goal)


@frozen
class Answer:
    """The solver's answer to a query, with the time that it took.

    status     "unsat" if the assertions contradict one another
    reason     the explanation of an "unknown"
    strategy   the one that has answered "unsat"; None if the memory or the shared solver has
    left_out   the indices of the hypotheses that this strategy did without
    is_cached  whether the "unsat" is that of an earlier run, read from a folder
    parts      if the goal was split, the queries that were proved in its place
    open_case  if it was split in vain, the `Case.path` of the case that no strategy has proved
    """

    status: SatStatus
    seconds: float
    reason: NoAnswer | None = None
    strategy: Strategy | None = None
    left_out: frozenset[int] = frozenset()
    is_cached: bool = False
    parts: tuple[tuple[Query, Answer], ...] = ()
    open_case: tuple[int, ...] | None = None


def build_query(about: Subject, name: str, conjunct: int, assertions: Sequence[Expr]) -> Query:
    """Build a `Query` from assertions, converting Python Booleans to Z3 formulas."""
    return Query(about, name, conjunct, tuple(map(term_of, assertions)))
