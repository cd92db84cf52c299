"""Splits the last assertion of a query, which says that a goal fails, into smaller cases.

The solver can fail at a goal whose parts are all easy, because it instantiates the hypotheses with
the terms of every part at once. So a goal is split, as far as needed, by

1. the variants of the action's arguments, the operands of `and`, the fields of an equation, and the
   two inclusions of equal sets. The variables of a `forall` around these become constants;
2. the conditions of its if-then-else terms: the branches of the action, and whether a key that the
   goal reads is one that the step has written.

Soundness: a model of the assertion, with suitable values for the new constants, is a model of one
of the cases. The other assertions do not mention those constants. So if every case contradicts
them, so does the assertion.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Any, TypeAlias

import z3
from attrs import evolve

from modelcheck.engines.solver.formulas.algebra import applied, both, negated, term_of
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import poll

_MOST_CONDITIONS = 3
"""So many conditions are decided in one case. Each doubles the number of cases."""

Opener: TypeAlias = Callable[[Any, int], Any]
"""Gives the body of a quantifier with constants for its variables, after so many outer ones."""


def with_witnesses(quantifier: Any, outer: int) -> Any:
    """The usual `Opener`, which makes up the constants."""
    # No name of the encoding has this form. Equal cases get equal names, as `Memory` needs.
    witnesses = [
        applied(f"witness!of a part!{outer}.{index}", quantifier.var_sort(index), ())
        for index in range(quantifier.num_vars())
    ]
    return z3.substitute_vars(quantifier.body(), *reversed(witnesses))


@frozen(eq=False)
class Case:
    """One way for a goal to fail: the conjunction of `given`, `failure` and the `decided` values.

    failure  the formula that is split further
    decided  conditions of if-then-else terms, with the value that each has in this case
    path     for each split so far, the index of this case among its results
    passed   the formulas that `failure` has been on the way here, the outermost first
    """

    failure: Any
    given: tuple[Any, ...] = ()
    decided: tuple[tuple[Any, bool], ...] = ()
    path: tuple[int, ...] = ()
    passed: tuple[Any, ...] = ()
    quantifiers: int = 0

    def formula(self) -> Any:
        """Return the assertion for this case."""
        whole = both(*self.given, self.failure)
        if not self.decided:
            return whole
        values = [(condition, term_of(value)) for condition, value in self.decided]
        known = (condition if value else negated(condition) for condition, value in self.decided)
        return both(*known, z3.simplify(z3.substitute(whole, *values)))

    def split(self, opener: Opener = with_witnesses) -> list[Case]:
        """Return the cases that make up this one; [] if it is not split further."""
        case = self._opened(opener)
        if alternatives := _disjuncts(case.failure):
            cases = [case._going_on(alternative) for alternative in alternatives]
        elif len(case.decided) < _MOST_CONDITIONS and (found := case._condition()) is not None:
            cases = [evolve(case, decided=(*case.decided, (found, v))) for v in (True, False)]
        else:
            return []
        return [evolve(one, path=(*self.path, index)) for index, one in enumerate(cases)]

    def _going_on(self, failure: Any) -> Case:
        return evolve(self, failure=failure, passed=(*self.passed, self.failure))

    def _opened(self, opener: Opener) -> Case:
        """Take off the premises and the quantifiers that stand around what can be split."""
        case = self
        while True:
            is_negated = z3.is_not(case.failure)
            inner = case.failure.arg(0) if is_negated else case.failure
            if conjuncts := _conjuncts(case.failure):
                *premises, last = conjuncts
                case = evolve(case._going_on(last), given=(*case.given, *premises))
            elif z3.is_quantifier(inner) and inner.is_forall() == is_negated:
                body = opener(inner, case.quantifiers)
                case = case._going_on(negated(body) if is_negated else body)
                case = evolve(case, quantifiers=case.quantifiers + 1)
            else:
                return case

    def _condition(self) -> Any | None:
        """Return the undecided condition without variables that the most terms depend on."""
        values = {condition.get_id(): value for condition, value in self.decided}
        uses = Counter[int]()
        seen: dict[int, Any] = {}
        waiting = [*self.given, self.failure]
        while waiting:
            term = waiting.pop()
            if term.get_id() in seen:
                continue
            poll()
            seen[term.get_id()] = term
            parts = term.children()  # of a quantifier, its body
            if z3.is_app_of(term, z3.Z3_OP_ITE):
                condition, then, otherwise = parts
                if condition.get_id() in values:
                    parts = [then if values[condition.get_id()] else otherwise]
                elif z3.Z3_is_ground(term.ctx_ref(), condition.ast):
                    uses[condition.get_id()] += 1
            waiting += parts
        return seen[uses.most_common(1)[0][0]] if uses else None


def _conjuncts(formula: Any) -> list[Any]:
    """List formulas whose conjunction this is; [] if it is no conjunction."""
    if z3.is_and(formula):
        return list(formula.children())
    if z3.is_not(formula) and z3.is_or(inner := formula.arg(0)):
        return list(map(negated, inner.children()))
    if z3.is_not(formula) and z3.is_implies(inner := formula.arg(0)):
        return [inner.arg(0), negated(inner.arg(1))]
    return []


def _disjuncts(formula: Any) -> list[Any]:
    """List formulas whose disjunction this is; [] if it is no disjunction."""
    if z3.is_or(formula):
        return list(formula.children())
    if z3.is_implies(formula):
        return [negated(formula.arg(0)), formula.arg(1)]
    if z3.is_not(formula) and z3.is_and(inner := formula.arg(0)):
        return list(map(negated, inner.children()))
    if z3.is_not(formula) and z3.is_eq(inner := formula.arg(0)) and z3.is_bool(inner.arg(0)):
        left, right = inner.children()
        return [both(left, negated(right)), both(right, negated(left))]
    return []
