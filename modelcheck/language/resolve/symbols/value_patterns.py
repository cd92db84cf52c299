"""Patterns: partly known values, for the analysis of which clients of a module a process owns.

A pattern says what the text shows about a value before a check sets any parameter. With
`type Client = Relay | Pooled(slot: Slot, busy: bool)`:

    Relay              Known(0)
    Pooled(s, true)    Known(1, (Unknown.ANY, Known(1))), if the step chooses `s`

A *connection* is a value under which a process calls a module, and which crashes with the process.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum, auto
from typing import NamedTuple, TypeAlias

from modelcheck.core.model.types import Bool, Option, Type, TypeOrigin, Union


class Unknown(Enum):
    """A value that the text does not give."""

    ANY = auto()
    """One that a step chooses, or takes from the state."""
    VARYING = auto()
    """A constant, but which one depends on a setting or on the path through the process."""
    MEMBER = auto()
    """The member that runs the process."""


class Known(NamedTuple):
    """A number, a Boolean as 0 or 1, or the position of a variant with the patterns of its fields.

    An option is `Known(0)` if it is `none`, and otherwise has its item as the field of `Known(1)`.
    """

    tag: int
    fields: tuple[ValuePattern, ...] = ()


ValuePattern: TypeAlias = Unknown | Known


class OwnedConnection(NamedTuple):
    """The values of a declared type that a crash of a process also applies to."""

    type: TypeOrigin
    pattern: ValuePattern


def merged(left: ValuePattern, right: ValuePattern) -> ValuePattern:
    """Return the most specific pattern that has the values of both."""
    if left == right:
        return left
    if isinstance(left, Known) and isinstance(right, Known) and left.tag == right.tag:
        return Known(left.tag, tuple(map(merged, left.fields, right.fields, strict=False)))
    return Unknown.ANY if Unknown.ANY in (left, right) else Unknown.VARYING


def overlap(left: ValuePattern, right: ValuePattern) -> bool:
    """Return true if some value may match both patterns."""
    if isinstance(left, Unknown) or isinstance(right, Unknown):
        return True
    return left.tag == right.tag and all(map(overlap, left.fields, right.fields, strict=False))


def typed_fields(pattern: Known, type_: Type) -> list[tuple[ValuePattern, Type]]:
    """Return the fields of a pattern with their types."""
    if isinstance(type_, Union):
        types = (field.type for field in type_.variants[pattern.tag].fields)
        return list(zip(pattern.fields, types, strict=True))
    return [(field, type_.item) for field in pattern.fields if isinstance(type_, Option)]


def parts(pattern: ValuePattern, type_: Type) -> Iterator[tuple[ValuePattern, Type]]:
    """Yield a pattern, and then all patterns inside it, with their types."""
    yield pattern, type_
    if isinstance(pattern, Known):
        for typed_field in typed_fields(pattern, type_):
            yield from parts(*typed_field)


def shown(pattern: ValuePattern, type_: Type) -> str:
    """Write a pattern as in a model, with `_` for what is not constant."""
    if isinstance(pattern, Unknown):
        return "_"
    fields = ", ".join(shown(*typed_field) for typed_field in typed_fields(pattern, type_))
    match type_:
        case Union(_, variants):
            name = variants[pattern.tag].name
            return f"{name}({fields})" if fields else name
        case Option():
            return fields or "none"
        case Bool():
            return "true" if pattern.tag else "false"
        case _:
            return str(pattern.tag)
