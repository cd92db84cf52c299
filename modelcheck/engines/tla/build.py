r"""Builds TLA+ expressions, and folds the constants in them.

A template has code for all its settings, of which a check uses little. Folding removes the rest.
It does not use the interpreter, so that TLC stays an independent judge of that too.

Folding keeps the value of every expression that has one. It can give a value to one that is
undefined: `Head(s) = 1 /\ FALSE` becomes `FALSE`.
"""

from __future__ import annotations

import operator
from collections.abc import Callable, Hashable, Iterable, Sequence
from typing import Literal, TypeAlias

from modelcheck.engines.tla import prelude
from modelcheck.engines.tla import syntax as tla
from modelcheck.engines.tla.syntax import (
    EMPTY_BAG,
    EMPTY_SEQUENCE,
    EMPTY_SET,
    FALSE,
    TRUE,
    Expr,
    Symbol,
)

Lets: TypeAlias = Sequence[tuple[Symbol, Expr]]

_ARITHMETIC: dict[str, Callable[[int, int], int]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "\\div": operator.floordiv,
    "%": operator.mod,
}
_ORDER: dict[str, Callable[[int, int], bool]] = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}
_OPPOSITES = {"=": "#", "\\in": "\\notin", "<": ">=", ">": "<="}
_OPPOSITES |= {second: first for first, second in _OPPOSITES.items()}
_NEUTRAL: dict[str, Expr] = {
    "+": tla.Numeral(0),
    "*": tla.Numeral(1),
    "\\cup": EMPTY_SET,
    "\\o": EMPTY_SEQUENCE,
    "(+)": EMPTY_BAG,
}
_NEUTRAL_ON_THE_RIGHT = _NEUTRAL | {"-": tla.Numeral(0), "\\": EMPTY_SET, "(-)": EMPTY_BAG}


# --- constants ---------------------------------------------------------------------


def is_atom(expr: Expr) -> bool:
    """Return true for an expression that is too simple to deserve a name."""
    is_empty = expr in (EMPTY_SET, EMPTY_SEQUENCE)
    return is_empty or isinstance(expr, Symbol | tla.Numeral | tla.Quoted)


def expanded(expr: Expr) -> Expr:
    """Replace the name of a constant definition by its body."""
    while isinstance(expr, tla.Operator) and not expr.reads_state:
        expr = expr.body
    return expr


def known_value(expr: Expr) -> Hashable | None:
    """Return a key that is equal for equal literals of one type; None if `expr` is no literal."""
    match literal := expanded(expr):
        case tla.Numeral() | tla.Quoted() | tla.ModelValue():
            return literal
        case tla.Enumerated(kind, items):
            values = tuple(map(known_value, items))
            if None in values:
                return None
            return frozenset(values) if kind == "set" else values
        case tla.RecordOf("|->", entries):
            return known_value(tuple_of(value for _, value in entries))
        case _:
            return literal if literal in (TRUE, FALSE, EMPTY_BAG) else None


def has_elements(domain: Expr) -> bool:
    """Return true if a set is plainly not empty."""
    match expanded(domain):
        case tla.Infix(tla.Numeral(low), "..", tla.Numeral(high)):
            return low <= high
        case tla.Enumerated(_, items):
            return bool(items)
        case _:
            return False


def truth(value: bool) -> Expr:
    """Build `TRUE` or `FALSE`."""
    return TRUE if value else FALSE


# --- logic -------------------------------------------------------------------------


def all_of(items: Iterable[Expr]) -> Expr:
    """Build a conjunction. It takes no further items after `FALSE`."""
    return _junction("/\\", items, neutral=TRUE, deciding=FALSE)


def any_of(items: Iterable[Expr]) -> Expr:
    """Build a disjunction. It takes no further items after `TRUE`."""
    return _junction("\\/", items, neutral=FALSE, deciding=TRUE)


def _junction(
    sign: Literal["/\\", "\\/"], items: Iterable[Expr], neutral: Expr, deciding: Expr
) -> Expr:
    kept: list[Expr] = []
    for operand in items:
        if operand is deciding:
            return deciding
        if isinstance(operand, tla.Junction) and operand.sign == sign:
            kept += operand.items
        elif operand is not neutral:
            kept.append(operand)
    if len(kept) > 1:
        return tla.Junction(sign, tuple(kept))
    return kept[0] if kept else neutral


def negation(operand: Expr) -> Expr:
    """Build `~operand`."""
    match operand:
        case tla.Prefixed("~", inner):
            return inner
        case tla.Infix(left, sign, right) if sign in _OPPOSITES:
            return tla.Infix(left, _OPPOSITES[sign], right)
    return truth(operand is FALSE) if operand in (TRUE, FALSE) else tla.Prefixed("~", operand)


def implies(left: Expr, right: Expr) -> Expr:
    """Build `left => right`."""
    if left in (TRUE, FALSE) or right in (TRUE, FALSE):
        return any_of([negation(left), right])
    return tla.Infix(left, "=>", right)


def if_then_else(condition: Expr, then: Expr, otherwise: Expr) -> Expr:
    """Build a conditional expression."""
    if condition is TRUE or then == otherwise:
        return then
    if condition is FALSE:
        return otherwise
    if otherwise is FALSE:
        return all_of([condition, then])
    if otherwise is TRUE:
        return implies(condition, then)
    return tla.IfThenElse(condition, then, otherwise)


def for_all(name: Symbol, domain: Expr, body: Expr) -> Expr:
    """Build a universal quantification."""
    if body is TRUE or domain == EMPTY_SET:
        return TRUE
    return tla.Quantification("\\A", name, domain, body)


def exists(name: Symbol, domain: Expr, body: Expr) -> Expr:
    """Build an existential quantification."""
    if body is FALSE or domain == EMPTY_SET:
        return FALSE
    return tla.Quantification("\\E", name, domain, body)


def let_in(lets: Lets, body: Expr) -> Expr:
    """Put those definitions around `body` that it needs."""
    for name, value in reversed(lets):
        if body is name:
            body = value
        elif name in body.symbols:
            body = tla.LetIn(name, value, body)
    return body


def sharing(name: str, value: Expr, use: Callable[[Expr], Expr]) -> Expr:
    """Build `use(value)`, with a `LET` for a value that is too large to repeat."""
    if is_atom(value):
        return use(value)
    local = tla.LocalName(name)
    return let_in([(local, value)], use(local))


# --- operators ---------------------------------------------------------------------


def equal(left: Expr, right: Expr) -> Expr:
    """Build `left = right`."""
    first, second = known_value(left), known_value(right)
    if first is None or second is None:
        return tla.Infix(left, "=", right)
    return truth(first == second)


def member(element: Expr, collection: Expr) -> Expr:
    """Build the test whether a set has an element."""
    if collection == EMPTY_SET:
        return FALSE
    value, values = known_value(element), known_value(collection)
    if value is not None and isinstance(values, frozenset):
        return truth(value in values)
    return tla.Infix(element, "\\in", collection)


def infix(left: Expr, sign: str, right: Expr) -> Expr:
    """Build an operation on two numbers or two collections."""
    if isinstance(left, tla.Numeral) and isinstance(right, tla.Numeral):
        is_undefined = sign in ("\\div", "%") and right.value <= 0
        if sign in _ARITHMETIC and not is_undefined:
            return tla.Numeral(_ARITHMETIC[sign](left.value, right.value), left.span or right.span)
        if sign in _ORDER:
            return truth(_ORDER[sign](left.value, right.value))
        if sign == ".." and left.value > right.value:
            return EMPTY_SET
    if right == _NEUTRAL_ON_THE_RIGHT.get(sign):
        return left
    if left == _NEUTRAL.get(sign):
        return right
    if sign in ("\\", "\\cap") and EMPTY_SET in (left, right):
        return EMPTY_SET
    if sign == "\\subseteq" and left == EMPTY_SET:
        return TRUE
    return tla.Infix(left, sign, right)


def compare(left: Sequence[Expr], sign: str, right: Sequence[Expr]) -> Expr:
    """Build the lexicographic comparison of two equally long lists of numbers."""
    if len(left) == 1:
        return infix(left[0], sign, right[0])
    by_the_rest = compare(left[1:], sign, right[1:])
    by_the_first = infix(left[0], sign.removesuffix("="), right[0])
    return if_then_else(equal(left[0], right[0]), by_the_rest, by_the_first)


def apply(function: Symbol, *arguments: Expr) -> Expr:
    """Build the application of an operator."""
    match function, arguments:
        case _, ():
            return function
        case prelude.LEN, (tla.Enumerated(_, items),):
            return tla.Numeral(len(items))
        case prelude.RANGE, (tla.Enumerated(_, items),):
            return set_of(items)
        case prelude.SLICE | prelude.SUFFIX, (tla.EMPTY_SEQUENCE, *_):
            return EMPTY_SEQUENCE
        case prelude.BAG_TO_SET, (tla.EMPTY_BAG,):
            return EMPTY_SET
        case prelude.CARDINALITY | prelude.BAG_CARDINALITY, (tla.EMPTY_SET | tla.EMPTY_BAG,):
            return tla.Numeral(0)
        case prelude.CARDINALITY, (tla.Infix(tla.Numeral(1), "..", tla.Numeral() as high),):
            return high
        case prelude.MIN | prelude.MAX, (tla.Enumerated(_, items),):
            numbers = [element for element in items if isinstance(element, tla.Numeral)]
            if numbers and len(numbers) == len(items):
                choose = min if function is prelude.MIN else max
                return choose(numbers, key=lambda number: number.value)
        case _:
            pass
    return tla.Applied(function, arguments)


# --- collections and records -------------------------------------------------------


def set_of(items: Iterable[Expr]) -> Expr:
    """Build `{a, b}`."""
    return tla.Enumerated("set", tuple(dict.fromkeys(items)))


def tuple_of(items: Iterable[Expr]) -> Expr:
    """Build `<<a, b>>`."""
    return tla.Enumerated("tuple", tuple(items))


def combined(sign: str, items: Iterable[Expr]) -> Expr:
    """Join any number of operands with an operator that has a neutral element."""
    result = _NEUTRAL[sign]
    for operand in items:
        result = infix(result, sign, operand)
    return result


def filtered(name: Symbol, domain: Expr, condition: Expr) -> Expr:
    """Build the set of the elements of `domain` that satisfy a condition."""
    if condition is FALSE or domain == EMPTY_SET:
        return EMPTY_SET
    return domain if condition is TRUE else tla.Construction("filter", name, domain, condition)


def image(name: Symbol, domain: Expr, value: Expr) -> Expr:
    """Build the set of the values for all elements of `domain`."""
    if value is name or domain == EMPTY_SET:
        return domain
    return tla.Construction("image", name, domain, value)


def union_over(name: Symbol, domain: Expr, values: Expr) -> Expr:
    """Build the union of the sets `values` for all elements of `domain`."""
    if EMPTY_SET in (domain, values):
        return EMPTY_SET
    if name not in values.symbols and has_elements(domain):
        return values
    if (only := _only_element(values)) is not None:
        return image(name, domain, only)
    return tla.Prefixed("UNION", image(name, domain, values))


def _only_element(values: Expr) -> Expr | None:
    match values:
        case tla.Enumerated("set", (only,)):
            return only
        case tla.LetIn(name, value, body) if (inner := _only_element(body)) is not None:
            return let_in([(name, value)], inner)
    return None


def select(whole: Expr, selector: tla.Selector) -> Expr:
    """Build `whole.field` or `whole[key]`."""
    match expanded(whole):
        case tla.RecordOf("|->", entries):
            for field, value in entries:
                if field == selector:
                    return value
        case tla.Construction("function", name, _, body) if name not in body.symbols:
            return body
    return tla.Selected(whole, selector)


def replaced(whole: Expr, path: Sequence[tla.Selector], value: Expr) -> Expr:
    """Build a copy of `whole` that has `value` at the end of a path, which may be empty."""
    if not path:
        return value
    if value is tla.OLD_VALUE:
        return whole
    change = tuple(path), value
    if isinstance(whole, tla.Except):
        return tla.Except(whole.whole, (*whole.changes, change))
    return tla.Except(whole, (change,))
