"""Interval analysis of the Z3 terms of a finite instance, for the lemma search.

A lemma is written for any size, so a number in it has the type `int`, even the length of a sequence
that has three slots in the instance. `forall i in 1..len(log)` would then be a quantifier, and with
quantifiers a query takes about ten times as long. The ranges of the state's constants bound such a
term, so that the values of `i` can be listed.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import z3

from modelcheck.core.model.model import Model
from modelcheck.core.model.types import Bag, Map, Option, Range, Seq, Set, Type, Union
from modelcheck.engines.solver.formulas.algebra import Expr
from modelcheck.engines.solver.formulas.symbols import (
    Entries,
    Slots,
    Sym,
    Tagged,
    Unordered,
    is_small,
)

_WIDEST = 64
"""The most values of a range that is worth listing."""


def ranges_in(model: Model, state: Sequence[Sym]) -> dict[int, Range]:
    """Return the range of each integer constant of a symbolic state, by the constant's `get_id`.

    A constant that is not in use, such as one in an empty slot, may be outside its range. To read
    it is a runtime error.
    """
    found: dict[int, Range] = {}
    for variable in model.variables:
        for number, bounds in _numbers(variable.whole_type, state[variable.position]):
            if isinstance(number, z3.ExprRef):
                found[number.get_id()] = bounds
    return found


def _numbers(type_: Type, value: Sym) -> Iterator[tuple[Sym, Range]]:
    match type_, value:
        case Range() as bounds, _:
            yield value, bounds
        case Union(_, variants), Tagged(_, payloads):
            for variant, fields in zip(variants, payloads, strict=True):
                for field, part in zip(variant.fields, fields or (), strict=True):
                    yield from _numbers(field.type, part)
        case Option(item), Tagged(_, (_, (part,))):
            yield from _numbers(item, part)
        case Seq(element), Slots(_, length, slots):
            yield length, Range(0, len(slots))
            for part in slots:
                yield from _numbers(element, part)
        case Map(key, item), Entries() as entries if is_small(key):
            for part in entries.table.values():
                yield from _numbers(item, part)
        case Set(element) | Bag(element), Unordered(items=items):
            for _, part in items or ():
                yield from _numbers(element, part)
        case _:
            pass


def narrowed(type_: Type, number: Expr, ranges: Mapping[int, Range]) -> Type:
    """Return a small range that contains the number; or `type_`, its type, if none is found."""
    if isinstance(type_, Range) or isinstance(number, int) or not ranges:
        return type_
    found = _range_of(number, dict(ranges))
    return type_ if found is None or found.high - found.low >= _WIDEST else found


def _range_of(term: Any, known: dict[int, Range | None]) -> Range | None:
    if term.get_id() not in known:
        known[term.get_id()] = _computed(term, known)
    return known[term.get_id()]


def _computed(term: Any, known: dict[int, Range | None]) -> Range | None:
    if z3.is_int_value(term):
        return Range(term.as_long(), term.as_long())
    is_choice = z3.is_app_of(term, z3.Z3_OP_ITE)
    if not (is_choice or z3.is_add(term) or z3.is_sub(term)):
        return None
    operands = term.children()[1:] if is_choice else term.children()
    parts = [part for operand in operands if (part := _range_of(operand, known)) is not None]
    if len(parts) < len(operands):
        return None
    lows = [part.low for part in parts]
    highs = [part.high for part in parts]
    if is_choice:
        return Range(min(lows), max(highs))
    if z3.is_add(term):
        return Range(sum(lows), sum(highs))
    return Range(lows[0] - sum(highs[1:]), highs[0] - sum(lows[1:]))
