"""The types of a drawn protocol. Their bounds depend on the parameters `N` and `M`."""

from __future__ import annotations

from random import Random
from typing import TypeAlias

from attrs import frozen

from modelcheck.core.model.model import ErrorKind


@frozen
class Plain:
    """`bool`, or a sort."""

    name: str


@frozen
class Number:
    """A range, whose upper bound is an expression; without bounds, `int`."""

    name: str
    low: int | None = None
    high: str | None = None


@frozen
class Variant:
    name: str
    fields: tuple[tuple[str, Type], ...] = ()


@frozen
class Union:
    """Also an enum, and a record: that has one variant, of the same name."""

    name: str
    variants: tuple[Variant, ...]


@frozen
class Option:
    item: Type

    @property
    def name(self) -> str:
        return f"{self.item.name}?"


@frozen
class Collection:
    """
    kind      "set", "bag" or "seq"
    capacity  the expression after `up to`
    """

    name: str
    kind: str
    element: Type
    capacity: str | None = None


@frozen
class Map:
    name: str
    key: Type
    value: Type


Type: TypeAlias = Plain | Number | Union | Option | Collection | Map

BOOL, NODE, INT = Plain("bool"), Plain("Node"), Number("int")
SLOT, LEVEL, TWO = Number("Slot", 1, "N"), Number("Level", 0, "N"), Number("Two", 1, "2")
ONE, TICKET = Number("One", 1, "1"), Number("Ticket", 0, "M + 1")
KIND = Union("Kind", (Variant("Left"), Variant("Right")))
MESSAGE = Union("Message", (Variant("Message", (("a", LEVEL), ("b", KIND))),))
FEW = Collection("Few", "set", TWO)
BASIC: tuple[Type, ...] = (SLOT, LEVEL, TWO, ONE, TICKET, KIND, MESSAGE, FEW)
"""Every protocol declares these."""

_SIMPLE = (BOOL, NODE, NODE, INT, SLOT, SLOT, LEVEL, LEVEL, TWO, ONE, TICKET, KIND, MESSAGE)
_KEYS = (SLOT, SLOT, SLOT, SLOT, LEVEL, NODE, NODE, KIND, TWO)


def is_enumerable(type_: Type) -> bool:
    """Whether the type may be a domain or a key: it has no collection and no `int` in it."""
    match type_:
        case Union(_, variants):
            return all(is_enumerable(of) for each in variants for _, of in each.fields)
        case Option(item):
            return is_enumerable(item)
        case _:
            return isinstance(type_, Plain | Number) and type_ != INT


def declaration(type_: Type) -> str:
    """The line that declares a named type."""
    match type_:
        case Number(name, low, high):
            return f"type {name} = {low}..{high}"
        case Union(name, (record,)):
            return f"type {_variant(record)}"
        case Union(name, variants):
            between = " < " if type_ == KIND else " | "
            return f"type {name} = {between.join(map(_variant, variants))}"
        case Collection(name, kind, element, capacity):
            bound = "" if capacity is None else f" up to {capacity}"
            return f"type {name} = {kind} of {element.name}{bound}"
        case Map(name, key, value):
            return f"type {name} = map {key.name} to {value.name}"
        case _:
            raise ValueError(f"{type_.name} needs no declaration")


def _variant(variant: Variant) -> str:
    fields = ", ".join(f"{name}: {type_.name}" for name, type_ in variant.fields)
    return f"{variant.name}({fields})" if fields else variant.name


def draw_types(random: Random, risk: ErrorKind | None) -> list[Type]:
    """A few composite types. Each may contain those before it.

    risk  a runtime error that the types should make possible
    """
    types: list[Type] = []
    for number in range(random.randint(2, 3)):
        types.append(_composite(random, f"T{number}", types))
    if risk in ("range", "capacity") and random.random() < 0.8:
        element = random.choice((SLOT, LEVEL, TWO) if risk == "range" else (NODE, SLOT, MESSAGE))
        capacity = None if risk == "range" else random.choice(("M", "2"))
        types.append(Collection("Tight", random.choice(("set", "set", "seq")), element, capacity))
    return types


def draw_part(random: Random, composite: list[Type]) -> Type:
    """The type of a field, an element or a variable."""
    type_ = random.choice(composite if composite and random.random() < 0.55 else _SIMPLE)
    return Option(type_) if random.random() < 0.12 else type_


def _composite(random: Random, name: str, earlier: list[Type]) -> Type:
    def fields(*types: Type) -> tuple[tuple[str, Type], ...]:
        return tuple(zip("abc", types, strict=False))

    part = draw_part(random, earlier)
    kinds = ("record", "union", "set", "set", "bag", "seq", "seq")
    match random.choice((*kinds, *(("map",) * 4 if earlier else ("map", "record")))):
        case "record":
            tag = random.choice((KIND, KIND, Option(TWO), part))
            types = [random.choice((SLOT, LEVEL, LEVEL, part)), tag]
            return Union(name, (Variant(name, fields(*types)),))
        case "union":
            one = Variant(f"{name}A", fields(random.choice((SLOT, LEVEL, NODE))))
            other = Variant(f"{name}B", (("b", part),))
            return Union(name, (Variant(f"{name}Z"), one, other)[random.randint(0, 1) :])
        case "map":
            records = [each for each in earlier if is_enumerable(each)]
            # The encoding has tables and constants for the values of small types.
            entry = random.choice((part, part, part, FEW, ONE))
            return Map(name, random.choice((*_KEYS, *records)), entry)
        case kind:
            element = random.choice((part, part, part, TWO))
            return Collection(name, kind, element, random.choice((None, None, "M", "2")))
