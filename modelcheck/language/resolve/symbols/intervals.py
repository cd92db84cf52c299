"""Interval arithmetic: the range of a number expression, from the ranges of its operands.

The type of every number expression is a `Range` with exactly computed bounds, or `Int` while a
parameter has no value. So the range of a constant is one number, and no expression needs a declared
width.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeGuard

from attrs import evolve

from modelcheck.core.model.subtypes import hull
from modelcheck.core.model.types import INT, Bag, Int, Map, Nothing, Option, Range, Seq, Set, Type

LOWEST = -(2**63)
HIGHEST = 2**63 - 1
"""The limits of a number. An expression that might exceed them is rejected, so nothing wraps."""


def is_number(type_: Type) -> TypeGuard[Int | Range]:
    """Return true if a type is an integer type, bounded or not."""
    return isinstance(type_, Int | Range)


def fits_64_bits(type_: Type) -> bool:
    """Return false if a type is a range that exceeds 64 signed bits; `Int` is checked later."""
    return not isinstance(type_, Range) or (type_.low >= LOWEST and type_.high <= HIGHEST)


def arithmetic(operator: str, left: Type, right: Type) -> Int | Range:
    """Return the range of `left operator right`, given the ranges of the operands.

    For `div` and `mod` the divisor must be positive.
    """
    if not isinstance(left, Range) or not isinstance(right, Range):
        return INT
    if left.low > left.high or right.low > right.high:
        return Range(0, -1)
    match operator:
        case "+":
            return Range(left.low + right.low, left.high + right.high)
        case "-":
            return Range(left.low - right.high, left.high - right.low)
        case "*":
            return _corners(lambda a, b: a * b, left, right)
        case "div":
            divisor = Range(max(1, right.low), max(1, right.high))
            return _corners(lambda a, b: a // b, left, divisor)
        case "mod":
            if left.low == left.high and right.low == right.high and right.low > 0:
                return Range(left.low % right.low, left.low % right.low)
            most = max(1, right.high) - 1
            if left.low >= 0 and left.high <= most and left.high < right.low:
                return Range(left.low, left.high)
            return Range(0, min(most, left.high) if left.low >= 0 else most)
        case _:
            raise ValueError(operator)


def changed(place: Type, amount: Type) -> Int | Range:
    """Return the interval a number can reach while one step repeatedly applies `+=` or `-=`.

    Changes to one place add up. A step is assumed to repeat a change at most 2^32 times.
    """
    most = arithmetic("*", amount, Range(-(2**32), 2**32))
    return arithmetic("+", place, hull(most, Range(0, 0)))


def _corners(operation: Callable[[int, int], int], left: Range, right: Range) -> Range:
    corners = [operation(a, b) for a in (left.low, left.high) for b in (right.low, right.high)]
    return Range(min(corners), max(corners))


def extreme(which: str, left: Type, right: Type) -> Int | Range:
    """Return the range of `min(a, b)` or `max(a, b)`, given the ranges of `a` and `b`."""
    if isinstance(left, Range) and isinstance(right, Range):
        pick = min if which == "min" else max
        return Range(pick(left.low, right.low), pick(left.high, right.high))
    return INT


def times(count: int | None, item: Type) -> Int | Range:
    """Return the range of a sum of up to `count` numbers of type `item`; None is any count."""
    if count is None or not isinstance(item, Range):
        return INT
    return Range(min(0, count * item.low), max(0, count * item.high))


def narrowed(declared: Type, given: Type) -> Type:
    """Return a declared type with each `int` narrowed to the interval of the value given for it.

    Without this it would be unknown whether numbers computed from the value fit into 64 bits.
    """
    match declared, given:
        case Int(None, None), Int() | Range():
            return evolve(given, declared=declared.declared)
        case Option(item), Option(known):
            return Option(_narrowed_part(item, known))
        case Map(key, value), Map(_, known):
            return Map(key, _narrowed_part(value, known))
        case Set() | Bag() | Seq(), Set() | Bag() | Seq() if declared.open_bound is not None:
            return evolve(declared, element=_narrowed_part(declared.element, given.element))
        case Set() | Bag() | Seq(), Set() | Bag() | Seq():
            element = _narrowed_part(declared.element, given.element)
            is_list = not isinstance(declared, Set) or given.bound is not None
            unbounded = declared.bound is None and (is_list or element != declared.element)
            return type(declared)(element, given.bound if unbounded else declared.bound)
        case _:
            return declared


def _narrowed_part(declared: Type, given: Type) -> Type:
    """Narrow the type of a component. `{}` and `none` hold no number, so any interval will do."""
    if not isinstance(given, Nothing):
        return narrowed(declared, given)
    match declared:
        case Int(declared=None):
            return narrowed(declared, Range(0, 1))
        case Option():
            return narrowed(declared, Option(given))
        case Map(key):
            return narrowed(declared, Map(key, given))
        case Set() | Bag() | Seq():
            return narrowed(declared, Set(given, 0))
        case _:
            return declared


def exactly(value: int, of: Type) -> Range:
    """Return the range that contains only `value`, keeping the declared range name of `of`."""
    return Range(value, value, declared=of.declared if is_number(of) else None)


def constant(type_: Type) -> int | None:
    """Return the only value of a one-element range type; None for any other type."""
    return type_.low if isinstance(type_, Range) and type_.low == type_.high else None
