"""The types of the modelling language. They are finite once a check has set all sizes.

Only expressions have the types `Int` and `Nothing`. `Int` has no known bounds (a parameter without
a setting, or a `let` that takes any number). `Nothing` has no value (the element of `{}`, the item
of `none`, and an expression that already has an error). No variable of an instantiated model has
either. In the open model of a proof a variable may be an `Int`, and a sort may have no size.
"""

from __future__ import annotations

from functools import cached_property
from typing import Any, NamedTuple, TypeAlias

from attrs import field

from modelcheck.core.model.capacities import Inferred
from modelcheck.support.lazy_attrs import frozen

END = "end"
"""The name, after `at`, of the point at which a process has finished."""

FRESH_FIELD = "Number"
"""The only field of a type that is declared `fresh`. No file can write an upper-case field name."""

Bound: TypeAlias = Any
"""A `Term` used as a bound. `terms.py` imports this module, so the type cannot be named here."""


class TypeOrigin(NamedTuple):
    """Identifies a declared type. It has no path or position, because caches are keyed by models.

    file      the position of the declaring file in the order of loading
    instance  the module instance that declares it; "" at the top level of the file
    """

    file: int
    instance: str
    name: str


@frozen
class Bool:
    """The Boolean type, in which `false` is ordered before `true`."""


@frozen
class Int:
    """The type of integers whose bounds are not known numbers.

    low, high  in a proof, the bounds as expressions over the generalised parameters
    declared   as in `Range`
    """

    low: Bound | None = None
    high: Bound | None = None
    declared: DeclaredRange | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen
class Range:
    """The type of the integers `low..high`, both included; empty if `low > high`.

    declared  the named range type that the numbers belong to; None for plain numbers
    inferred  the variable or field whose `int` the range stands in for; None if the file writes it
    """

    low: int
    high: int
    declared: DeclaredRange | None = field(default=None, eq=False, repr=False, kw_only=True)
    inferred: Inferred | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen
class DeclaredRange:
    """A named integer type such as `type Disk = 0..4`: its name and its full range."""

    name: str
    numbers: Range | Int
    origin: TypeOrigin | None = None


@frozen
class Sort:
    """A type of interchangeable members, such as `Node`, that supports only equality.

    size  the number of members; None until a check sets it
    stem  the prefix of the members' names: `n` for n1, n2, n3
    """

    name: str
    size: int | None = None
    stem: str = field(default="", eq=False)


@frozen
class Field:
    """A named, typed field of a record or of a union's variant."""

    name: str
    type: Type


@frozen
class Variant:
    """One variant of a union type: a name, and fields in order.

    next_actions  if it stands for a point at which a process waits, the actions that can come next,
                  or `end`. Its name is then the test for that point, such as `at charge`, and its
                  fields are the stored locals
    """

    name: str
    fields: tuple[Field, ...] = ()
    next_actions: tuple[str, ...] = field(default=(), eq=False, repr=False, kw_only=True)

    @property
    def is_control_point(self) -> bool:
        """True if the variant stands for a point at which a process waits."""
        return bool(self.next_actions)

    def position(self, name: str) -> int | None:
        """Return the index of the field `name`; None if this variant has no such field."""
        for index, candidate in enumerate(self.fields):
            if candidate.name == name:
                return index
        return None


@frozen(cache_hash=True)
class Union:
    """A tagged union type. A record has one variant; an enum has only variants without fields.

    Two unions are equal if their variants are. The name is only for display.

    ordered  whether the file may compare values of this enum with `<`; only the resolver reads it
    origin   its declaration, which decides the `each` groups that its values are members of
    """

    name: str = field(eq=False)
    variants: tuple[Variant, ...]
    ordered: bool = field(default=False, eq=False, repr=False, kw_only=True)
    origin: TypeOrigin | None = field(default=None, eq=False, repr=False, kw_only=True)

    @property
    def is_enum(self) -> bool:
        """True if no variant of the union has fields."""
        return all(not variant.fields for variant in self.variants)

    @cached_property
    def is_fresh(self) -> bool:
        """True for a type that is declared with `type T = fresh`."""
        return any(
            field.name == FRESH_FIELD for variant in self.variants for field in variant.fields
        )

    @property
    def is_process(self) -> bool:
        """True if this is the type of the variable that holds the state of a process."""
        return any(variant.is_control_point for variant in self.variants)

    def variant_index(self, name: str) -> int | None:
        """Return the index of the variant `name`; None if there is none."""
        for index, variant in enumerate(self.variants):
            if variant.name == name:
                return index
        return None


@frozen(cache_hash=True)
class Option:
    """The option type `T?`, whose values are `none` and the values of `item`."""

    item: Type


@frozen
class _Collection:
    """What sets, bags and sequences have in common: an element type and a capacity.

    bound       the maximum number of elements. A set needs none; a bag or sequence lacks it only in
                the type of an expression and in a proof
    open_bound  in a proof, the capacity as an expression over the generalised parameters
    inferred    the variable or field for which the search chose `bound`; None if the file writes it
    """

    element: Type
    bound: int | None = None
    open_bound: Bound | None = field(default=None, kw_only=True)
    inferred: Inferred | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen(cache_hash=True)
class Set(_Collection):
    """The type of finite sets."""


@frozen(cache_hash=True)
class Bag(_Collection):
    """The type of multisets, in which every occurrence counts towards `bound`."""


@frozen(cache_hash=True)
class Seq(_Collection):
    """The type of sequences."""


@frozen(cache_hash=True)
class Map:
    """The type of total maps from a finite key type to a value type.

    elsewhere  if `key` is a window of the integers (`integers.py`), the value at all the others
    """

    key: Type
    value: Type
    elsewhere: Any = field(default=None, eq=False, repr=False, kw_only=True)


@frozen
class Nothing:
    """The bottom type, which has no values and is a subtype of every type."""


Type: TypeAlias = Bool | Int | Range | Sort | Union | Option | Set | Bag | Seq | Map | Nothing


def identity(type_: Type) -> object:
    """Return a comparison key for a type that includes a range's name and an enum's order."""
    if isinstance(type_, Union):
        return type_, type_.ordered
    return type_, type_.declared if isinstance(type_, Int | Range) else None


def origin_of(type_: Type) -> TypeOrigin | None:
    """Return the declaration of a union or a named range; None for any other type."""
    if isinstance(type_, Int | Range) and type_.declared is not None:
        return type_.declared.origin
    return type_.origin if isinstance(type_, Union) else None


BOOL = Bool()
INT = Int()
NOTHING = Nothing()
