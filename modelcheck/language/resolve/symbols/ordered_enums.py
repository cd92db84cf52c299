"""Rewrites operations on ordered enums (`type Stage = Old < Dual < New`) as operations on numbers.

A value is converted to its position in the declaration, and back, so no engine has to know the
order. The names that are bound here cannot be written in a file, and no expression of the user is
evaluated while they are bound, so nested uses do not interfere.
"""

from __future__ import annotations

from typing import TypeGuard

from modelcheck.core.model import terms as core
from modelcheck.core.model.types import Range, Set, Type, Union
from modelcheck.support.source import Span


def is_ordered_enum(type_: Type) -> TypeGuard[Union]:
    """Return true if the type is an enum that was declared with `<`."""
    return isinstance(type_, Union) and type_.ordered


def position_of(value: core.Term) -> core.Term:
    """Build the position, from 0, of a value of an ordered enum. It is evaluated once."""
    enum = value.type
    assert isinstance(enum, Union)
    if isinstance(value, core.Make):
        return core.literal(value.variant)
    name = core.Name("<variant>", type=enum)
    last = len(enum.variants) - 1
    chain: core.Term = core.literal(last)
    for index in reversed(range(last)):
        chain = core.If(
            core.IsVariant(name, index), core.literal(index), chain, type=Range(index, last)
        )
    return core.Let(name.name, value, chain, type=chain.type, span=value.span)


def variant_at(position: core.Term, enum: Union, span: Span) -> core.Term:
    """Build the value of an ordered enum at a position, which must exist."""
    name = core.Name("<position>", type=position.type)
    last = len(enum.variants) - 1
    chain: core.Term = core.Make(last, (), type=enum)
    for index in reversed(range(last)):
        variant = core.Make(index, (), type=enum)
        chain = core.If(core.Equal(name, core.literal(index)), variant, chain, type=enum)
    return core.Let(name.name, position, chain, type=enum, span=span)


def positions_in(collection: core.Term, enum: Union) -> core.Term:
    """Build the set of the positions of the values in a set, bag or sequence."""
    binder = core.Binder("<element>", core.Values(collection), type=enum)
    position = position_of(core.Name(binder.name, type=enum))
    return core.Collect(position, (binder,), type=Set(position.type), span=collection.span)


def variants_between(low: core.Term, high: core.Term, span: Span) -> core.Term:
    """Build the set `low..high` of the values of an ordered enum, both ends included."""
    enum = low.type
    assert isinstance(enum, Union)
    positions = Range(0, len(enum.variants) - 1)
    interval = core.Interval(position_of(low), position_of(high), span=span)
    binder = core.Binder("<index>", interval, type=positions)
    variant = variant_at(core.Name(binder.name, type=positions), enum, span)
    return core.Collect(variant, (binder,), type=Set(enum), span=span)
