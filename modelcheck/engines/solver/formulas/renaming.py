"""Substitution of Z3 variables in formulas and symbolic values."""

from __future__ import annotations

from typing import Any, TypeAlias

import z3

from modelcheck.engines.solver.formulas.algebra import Expr, term_of
from modelcheck.engines.solver.formulas.symbols import (
    Collection,
    Entries,
    Handle,
    Indexed,
    Members,
    Slots,
    Sym,
    Tagged,
    Unordered,
    scalar,
)

Renaming: TypeAlias = "list[tuple[Any, Any]]"


def renamed_expr(expr: Expr, renaming: Renaming) -> Expr:
    """Substitute Z3 variables in a scalar term, given (variable, replacement) pairs."""
    if not renaming or isinstance(expr, bool | int):
        return expr
    return z3.substitute(expr, [(variable, term_of(new)) for variable, new in renaming])


def renamed(sym: Sym, renaming: Renaming) -> Sym:
    """Substitute Z3 variables throughout a symbolic value."""
    if not renaming:
        return sym
    result = _with_renamed_parts(sym, renaming)
    if isinstance(sym, Collection) and isinstance(sym.origin, Handle):
        assert isinstance(result, Collection)
        result.origin = Handle(sym.origin.type, renamed_expr(sym.origin.term, renaming))
    return result


def _with_renamed_parts(sym: Sym, renaming: Renaming) -> Sym:
    match sym:
        case Tagged(tag, variants):
            return Tagged(
                renamed_expr(tag, renaming),
                tuple(
                    None if fields is None else tuple(renamed(f, renaming) for f in fields)
                    for fields in variants
                ),
            )
        case Unordered():
            items = sym.items if isinstance(sym, Members) else None
            if items is not None:
                items = tuple((renamed_expr(c, renaming), renamed(v, renaming)) for c, v in items)
            return type(sym)(sym.element, lambda v: renamed_expr(sym.weight(v), renaming), items)
        case Entries():
            return Entries(sym.key, lambda k: renamed(sym.at(k), renaming))
        case Slots():
            slots = tuple(renamed(slot, renaming) for slot in sym.slots)
            return Slots(sym.element, renamed_expr(sym.length, renaming), slots)
        case Indexed():
            length = renamed_expr(sym.length, renaming)
            return Indexed(sym.element, length, lambda i: renamed(sym.at(i), renaming))
        case _:
            return renamed_expr(scalar(sym), renaming)
