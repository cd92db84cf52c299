"""Types of values: finite sets, with their sizes known once a check has closed the model.

`Int` and `Nothing` are types of terms only: `Int` has no known bounds (a
parameter without a setting, or a `let` that takes any number), `Nothing` has
no value (the element of `{}`, the item of `none`, and a term that already has
an error). No variable of a closed model has either; in an open one, which only
a proof has, a variable may be an `Int` and a sort may have no size.
"""

from __future__ import annotations

from typing import Any, TypeAlias

from attrs import field

from modelcheck.lazy_attrs import frozen
from modelcheck.model.capacities import Inferred

Bound: TypeAlias = Any
"""A `Term`. Terms have types, so this module cannot name them."""


@frozen
class Bool:
    """`false` before `true`"""


@frozen
class Int:
    """Whole numbers without known bounds.

    low, high  in a proof: terms over what it generalises, for a range whose bounds depend on it
    declared   as for a range
    """

    low: Bound | None = None
    high: Bound | None = None
    declared: DeclaredRange | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen
class Range:
    """`low..high`, both included; empty where `low > high`.

    declared  the declared type whose members the numbers are; None for what is only a number
    inferred  the variable or field whose `int` the range stands in for; None if the file writes it
    """

    low: int
    high: int
    declared: DeclaredRange | None = field(default=None, eq=False, repr=False, kw_only=True)
    inferred: Inferred | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen
class DeclaredRange:
    """`type Disk = 0..4`: the name, and all the numbers."""

    name: str
    numbers: Range | Int


@frozen
class Sort:
    """Interchangeable members: only equality applies.

    size  how many members; None while no check has said so
    stem  what the members' names begin with: `n` for n1, n2, n3
    """

    name: str
    size: int | None = None
    stem: str = field(default="", eq=False)


@frozen
class Field:
    """One field of a form."""

    name: str
    type: Type


@frozen
class Form:
    """One alternative of a union: a name, and fields in order."""

    name: str
    fields: tuple[Field, ...] = ()

    def position(self, name: str) -> int | None:
        """The index of the field `name`, None if this form has none."""
        for index, each in enumerate(self.fields):
            if each.name == name:
                return index
        return None


@frozen(cache_hash=True)
class Union:
    """Alternatives; a record is a union with one form, an enum one without fields.

    Two unions agree if their forms do: the name is for people.
    """

    name: str = field(eq=False)
    forms: tuple[Form, ...]

    @property
    def is_enum(self) -> bool:
        return all(not form.fields for form in self.forms)

    def form_index(self, name: str) -> int | None:
        """The position of the form `name`, None if there is none."""
        for index, form in enumerate(self.forms):
            if form.name == name:
                return index
        return None


@frozen(cache_hash=True)
class Option:
    """`T?`: `none`, or a value of the item's type."""

    item: Type


@frozen(cache_hash=True)
class Set:
    """Finite sets; `bound` limits the number of elements where it is given.

    open_bound  in a proof: a term over what it generalises, for a capacity that depends on it
    inferred    the variable or field for which the search chose `bound`; None if the file writes it
    """

    element: Type
    bound: int | None = None
    open_bound: Bound | None = field(default=None, kw_only=True)
    inferred: Inferred | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen(cache_hash=True)
class Bag:
    """Multisets, `bound` occurrences in total; None for the type of a term, and in a proof."""

    element: Type
    bound: int | None = None
    open_bound: Bound | None = field(default=None, kw_only=True)
    inferred: Inferred | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen(cache_hash=True)
class Seq:
    """Sequences of at most `bound` elements; None for the type of a term, and in a proof."""

    element: Type
    bound: int | None = None
    open_bound: Bound | None = field(default=None, kw_only=True)
    inferred: Inferred | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen(cache_hash=True)
class Map:
    """Total maps; the key's type is finite."""

    key: Type
    value: Type


@frozen
class Nothing:
    """The type without values: part of every other."""


Type: TypeAlias = Bool | Int | Range | Sort | Union | Option | Set | Bag | Seq | Map | Nothing


def identity(type_: Type) -> object:
    """What two types have in common only if they are one, as two named ranges never are."""
    return type_, type_.declared if isinstance(type_, Int | Range) else None


BOOL = Bool()
INT = Int()
NOTHING = Nothing()
