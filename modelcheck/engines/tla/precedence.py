r"""Decides where TLA+ needs parentheses.

The precedence of an operator is a range (Lamport, "Specifying Systems", section 15.2.1). If two
ranges overlap, as those of `\cup` and `\cap` do, an expression without parentheses is an error.
"""

from __future__ import annotations

from typing import NamedTuple

from modelcheck.engines.tla import syntax as tla


class PrecedenceRange(NamedTuple):
    """How tightly an operator binds. A wider range than the true one only adds parentheses."""

    low: int
    high: int


OPEN_ENDED = PrecedenceRange(0, 0)
"""`IF`, `LET` and quantifiers, which extend as far to the right as they can."""

JUNCTION = PrecedenceRange(1, 3)
RELATION = PrecedenceRange(5, 5)
PREFIX = PrecedenceRange(4, 15)
_PREFIX_OF_VALUE = PrecedenceRange(8, 13)
_CLOSED = PrecedenceRange(16, 16)

INFIX = {
    **dict.fromkeys(["=>", "~>"], PrecedenceRange(1, 2)),
    **dict.fromkeys(["=", "#", "<", "<=", ">", ">=", "\\in", "\\notin", "\\subseteq"], RELATION),
    **dict.fromkeys(["\\cup", "\\cap", "\\"], PrecedenceRange(8, 8)),
    "..": PrecedenceRange(8, 13),
    **dict.fromkeys(["+", "-", "(+)", "(-)", "%"], PrecedenceRange(10, 11)),
    **dict.fromkeys(["*", "\\div", "\\o"], PrecedenceRange(13, 13)),
}
LEFT_ASSOCIATIVE = frozenset(["\\cup", "\\cap", "+", "-", "(+)", "*", "\\o"])


def needs_parentheses(operand: tla.Expr, outer: PrecedenceRange) -> bool:
    """Return true if an operand does not bind more tightly than the operator around it."""
    return _precedence(operand).low <= outer.high


def has_open_end(expr: tla.Infix) -> bool:
    """Return true for the likes of `x' = IF ...`, whose right side goes without parentheses."""
    is_open = isinstance(expr.right, tla.IfThenElse | tla.LetIn | tla.Quantification)
    return is_open and expr.sign in ("=", "=>")


def _precedence(expr: tla.Expr) -> PrecedenceRange:
    match expr:
        case tla.IfThenElse() | tla.LetIn() | tla.Quantification():
            return OPEN_ENDED
        case tla.Infix():
            return OPEN_ENDED if has_open_end(expr) else INFIX[expr.sign]
        case tla.Junction():
            return JUNCTION
        case tla.Prefixed(sign):
            return _PREFIX_OF_VALUE if sign in ("SUBSET", "UNION", "DOMAIN") else PREFIX
        case tla.Numeral(value) if value < 0:
            return _PREFIX_OF_VALUE
    return _CLOSED
