"""The environment in which an expression is evaluated symbolically."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from attrs import evolve, field

from modelcheck.core.model.terms import Absent, Item, Term
from modelcheck.core.model.types import BOOL
from modelcheck.engines.solver.formulas.algebra import Expr
from modelcheck.engines.solver.formulas.origins import note_term
from modelcheck.engines.solver.formulas.path_condition import FailureKind, PathCondition
from modelcheck.engines.solver.formulas.space import Space
from modelcheck.engines.solver.formulas.symbols import Sym, scalar
from modelcheck.engines.solver.formulas.unknowns import anything
from modelcheck.support.lazy_attrs import define


@define(eq=False)
class Frame:
    """The environment of a symbolic evaluation: the state, bound names and path condition.

    of      the function that evaluates an expression: `terms.evaluate`
    space   the options and axioms that all formulas of the encoding share
    reach   the condition under which this point is reached, and those of the errors so far
    state   for each variable its value; then the counters of bounded faults
    names   the bound names; flat, since names are unique in scope
    after   the state after the step, None where there is no step
    result  the condition under which the step has returned a value, and that value
    calls   inside a call of a shared function, the shared calls encoded so far; else None
    """

    of: Callable[[Term, Frame], Sym]
    space: Space
    reach: PathCondition
    state: Sequence[Sym]
    names: dict[str, Sym] = field(factory=dict)
    after: Sequence[Sym] | None = None
    result: tuple[Expr, Sym] | None = None
    calls: dict[object, tuple[Sym, dict[FailureKind, Expr], object]] | None = None

    def value(self, term: Term) -> Sym:
        """Evaluate an expression symbolically, recording its runtime errors in `reach`.

        The value is arbitrary where the expression is undefined.
        """
        return self.of(term, self)

    def truth(self, term: Term) -> Any:
        """Evaluate a Boolean expression to a formula."""
        if isinstance(term, Item) and isinstance(term.option, Absent):
            # The resolver's placeholder for an unreachable expression has no type of its own.
            self.reach.fail("undefined", condition=True)
            return scalar(anything(BOOL))
        formula = scalar(self.of(term, self))
        note_term(formula, term)
        return formula

    def inside(self, names: dict[str, Sym]) -> Frame:
        """Return the frame for the body of a function or effect, with only `names` bound."""
        return evolve(self, names=names)

    def later(self) -> Frame:
        """Return the frame for a primed expression, which reads the state after the step."""
        assert self.after is not None, "only a step has a state after"
        return evolve(self, state=self.after, after=None)

    def apart(self) -> Frame:
        """Return a copy of the frame for later evaluations, whose runtime errors are discarded."""
        reach = PathCondition(strict=False, bound=list(self.reach.bound))
        return evolve(self, reach=reach, names=dict(self.names))

    def branch(self) -> Frame:
        """Return a copy of the frame for one choice, with its own names, path and errors."""
        reach = PathCondition(self.reach.strict, list(self.reach.path), dict(self.reach.failed))
        return evolve(self, reach=reach, names=dict(self.names))
