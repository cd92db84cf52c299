"""Converts the values of a model to plain Python data, for the user's code."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypeAlias, assert_never

from attrs import field

from modelcheck.core.model.types import (
    Bag,
    Bool,
    Int,
    Map,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
)
from modelcheck.core.model.values import Value, show, values_of
from modelcheck.support.lazy_attrs import frozen

Key: TypeAlias = "bool | int | str | Record | None"
"""A key of a map, which holds no collections."""

Plain: TypeAlias = "bool | int | str | Record | tuple[Plain, ...] | dict[Key, Plain] | None"
"""A model value as plain Python data:

    bool, number     as such
    sort's member    its name: "n1"
    enum             the variant's name: "Red"
    record, union    a Record
    option           None, or the item
    set, bag         a tuple in canonical order; of a bag with repeats
    sequence         a tuple
    map              a dict
"""


@frozen(repr=False)
class Record:
    """A record, or a variant of a union, as a Python value with its fields by name.

    >>> write = Record("Write", {"by": "n1", "token": 2})
    >>> write
    Write(n1, 2)
    >>> write.name, write["token"]
    ('Write', 2)
    """

    name: str
    # A dict has no hash. Records with the same name then collide, and equality tells them apart.
    fields: Mapping[str, Plain] = field(factory=dict, hash=False)

    def __getitem__(self, name: str) -> Plain:
        return self.fields[name]

    def __repr__(self) -> str:
        """Format the record in the syntax of the modelling language."""
        return _written(self)


def plain(type_: Type, value: Value) -> Plain:
    """Convert a model value of the given type to plain Python data."""
    match type_:
        case Bool():
            return bool(value)
        case Int() | Range():
            assert isinstance(value, int)
            return int(value)
        case Sort():
            return show(type_, value)
        case Union(_, variants):
            assert isinstance(value, tuple) and isinstance(value[0], int)
            variant = variants[value[0]]
            if type_.is_enum:
                return variant.name
            pairs = zip(variant.fields, value[1:], strict=True)
            return Record(variant.name, {f.name: plain(f.type, v) for f, v in pairs})
        case Option(item):
            assert isinstance(value, tuple)
            return plain(item, value[0]) if value else None
        case Set(element) | Bag(element) | Seq(element):
            assert isinstance(value, tuple)
            return tuple(plain(element, v) for v in value)
        case Map(key, item):
            assert isinstance(value, tuple)
            return {
                _key(key, k): plain(item, v) for k, v in zip(values_of(key), value, strict=True)
            }
        case Nothing():
            return None
        case _:
            assert_never(type_)


def _key(type_: Type, value: Value) -> Key:
    key = plain(type_, value)
    assert not isinstance(key, tuple | dict), "keys hold no collections"
    return key


def _written(value: Plain) -> str:
    match value:
        case bool():
            return "true" if value else "false"
        case int() | str():
            return str(value)
        case None:
            return "none"
        case Record(name, fields):
            inside = ", ".join(map(_written, fields.values()))
            return f"{name}({inside})" if fields else name
        case tuple():
            return f"[{', '.join(map(_written, value))}]"
        case dict():
            pairs = (f"{_written(k)}: {_written(v)}" for k, v in value.items())
            return f"{{{', '.join(pairs)}}}"
        case _:
            assert_never(value)
