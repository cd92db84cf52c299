"""Writes the effect of a `for` loop on one variable as one would by hand, or else as a fold."""

from __future__ import annotations

from modelcheck.engines.tla import build, prelude
from modelcheck.engines.tla import syntax as tla
from modelcheck.engines.tla.binders import TlaBinder
from modelcheck.engines.tla.syntax import Expr, Symbol


def loop(binder: TlaBinder, so_far: Symbol, step: Expr, old: Expr) -> Expr:
    """Build the value that `old` has after a loop, each round of which turns `so_far` into `step`.

    The conditions, keys and operands of updates read the old state, and so never `so_far`.
    """
    if step is so_far or binder.accepted == tla.EMPTY_SET:
        return old
    match step:
        case tla.IfThenElse(condition, then, otherwise) if otherwise is so_far:
            both = build.all_of([binder.condition, condition])
            return loop(binder._replace(condition=both), so_far, then, old)
        case tla.IfThenElse(condition, then, otherwise) if then is so_far:
            both = build.all_of([binder.condition, build.negation(condition)])
            return loop(binder._replace(condition=both), so_far, otherwise, old)
        case tla.Infix(left, "\\cup" | "\\" as sign, right) if left is so_far:
            return build.infix(old, sign, build.union_over(binder.name, binder.accepted, right))
        case tla.Except(whole, (((key,), value),)) if whole is so_far and key is binder.name:
            if tla.OLD_VALUE not in value.symbols:
                return build.sharing("so_far", old, lambda named: _pointwise(binder, value, named))
    each_round = tla.Lambda((so_far, binder.name), step)
    return build.apply(prelude.FOLD_SET, each_round, old, binder.accepted)


def _pointwise(binder: TlaBinder, value: Expr, old: Expr) -> Expr:
    """Build the function that has `value` at the keys that the loop visits."""
    is_visited = build.all_of([build.member(binder.name, binder.domain), binder.condition])
    entry = build.if_then_else(is_visited, value, build.select(old, binder.name))
    return tla.Construction("function", binder.name, tla.Prefixed("DOMAIN", old), entry)
