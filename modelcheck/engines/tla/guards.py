r"""Keeps TLC from treating a condition as a choice between steps.

In `Init` and in an action, TLC follows each side of a disjunction and each value of an `\E`
separately. It would generate a state several times, and evaluate `Head(s)` in
`s = <<>> \/ Head(s) = 1`. The operand of `= TRUE` is evaluated as a plain value instead.
"""

from __future__ import annotations

from modelcheck.engines.tla import build
from modelcheck.engines.tla import syntax as tla
from modelcheck.support.identity_cache import cached_by_identity


def as_guard(condition: tla.Expr) -> tla.Expr:
    """Return an equivalent condition at which TLC does not branch."""
    if isinstance(condition, tla.Junction) and condition.sign == "/\\":
        return build.all_of(map(as_guard, condition.items))
    return tla.Infix(condition, "=", tla.TRUE) if _may_branch(condition) else condition


@cached_by_identity
def _may_branch(expr: tla.Expr) -> bool:
    match expr:
        # A local name can stand for any expression.
        case tla.Junction("\\/") | tla.Quantification("\\E") | tla.LocalName():
            return True
        case tla.Junction(_, items):
            return any(map(_may_branch, items))
        case tla.IfThenElse(_, then, otherwise):
            return _may_branch(then) or _may_branch(otherwise)
        case tla.Quantification() | tla.LetIn() | tla.Operator():
            return _may_branch(expr.body)
        case tla.Infix(_, "=>", right):
            return _may_branch(right)
        case tla.Applied(operator):
            return _may_branch(operator)
        case _:
            return False
