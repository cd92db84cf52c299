"""Symbolic values: structures whose scalars are Z3 terms.

A *scalar* is an `Expr`: a truth value, a number, or a member of a sort (a number
where the sort has a size, else a constant of a sort of the solver). All else is
taken apart in Python:

    Tagged   union or option: which variant, and the fields of every variant it can have
    Members  set: whether a value is in it
    Counts   bag: how often
    Entries  map: what is at a key
    Slots    sequence: its length, and that many elements of a tuple
    Indexed  sequence of any capacity: its length, and what is at a position

A set, bag or map over few values is a table by value, so the formula about it has
no quantifier; over many, or over a sort of any size, it is a function of the element or
key, and a variable of the state is an uninterpreted one. Its arguments are the
scalars of the element; the variants of unions are told apart beforehand, so that
`exists m in acks` becomes one quantifier over the fields of a message for each variant.

The lemma search may ask for a third form (see `listing.py`). A *listed* set or bag has a few slots,
each with a value and a condition that it is used.

In a proof for any size a collection inside such an element is one scalar too, its *handle*: a
member of a sort that stands for all values of its type. What is in it is a function of the handle.
`handles.py` gives one to a collection that an expression computes.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from functools import cached_property, singledispatch
from itertools import product
from typing import Any, ClassVar, NamedTuple, Protocol, TypeAlias, assert_never

from attrs import field

from modelcheck.core.analysis.members import types_in
from modelcheck.core.model.subtypes import join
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
from modelcheck.core.model.values import Value, cardinality, is_finite, values_of
from modelcheck.core.model.visit import dependence
from modelcheck.engines.solver.formulas.algebra import (
    NUMBER,
    Expr,
    at_most,
    both,
    choose,
    counted,
    equal,
    every,
    for_all,
    implied,
    less,
    negated,
    some,
)
from modelcheck.engines.solver.formulas.names import fresh
from modelcheck.engines.solver.formulas.origins import note_fields
from modelcheck.engines.solver.formulas.scalars import Unsupported as Unsupported
from modelcheck.engines.solver.formulas.scalars import in_bounds, solver_sort
from modelcheck.support.lazy_attrs import define

MOST_IN_TABLE = 1024
"""The largest number of values over which a collection is a table rather than a function."""


@define(eq=False)
class Tagged:
    """A symbolic value of a union or option type: a tag, and the fields of each variant.

    tag       the index of the variant. With exactly two variants it is a Boolean that is true for
              the second (for an option: a value is present)
    variants  the fields of each variant; None for a variant that the value certainly is not
    """

    tag: Expr
    variants: tuple[tuple[Sym, ...] | None, ...]

    def is_variant(self, number: int) -> Expr:
        """Build the formula that the value is of the variant with this index."""
        if self.variants[number] is None:
            return False
        if len(self.variants) == 2:
            return self.tag if number else negated(self.tag)
        return equal(self.tag, number)


class Lifted(NamedTuple):
    """The origin of a collection that is a concrete value."""

    value: Value


class Handle(NamedTuple):
    """The origin of a collection that is the contents of a handle: its type, and the handle."""

    type: Type
    term: Any


class Merged(NamedTuple):
    """The origin of a collection that is `then` if the condition holds, and else `otherwise`."""

    condition: Expr
    then: Collection
    otherwise: Collection


class Changed(NamedTuple):
    """The origin of a collection that equals `before`, unless the condition holds."""

    condition: Expr
    before: Collection


@define(eq=False)
class _WithOrigin:
    """What all symbolic collections have in common.

    origin  how it was made, if that tells something about its value or its handle
    """

    origin: Lifted | Handle | Merged | Changed | None = field(default=None, kw_only=True)


@define(eq=False)
class Unordered(_WithOrigin):
    """A symbolic set or bag, represented by a function from a value to its *weight* in it.

    items  (condition, value) of each possible element or occurrence, if it is given by such a list
    known  the weight of each value, if it is given as a table
    is_listed  whether `items` is used even where a table is possible
    """

    nothing: ClassVar[Expr]
    """The weight of a value that is not in it."""

    element: Type
    weight: Callable[[Sym], Expr]
    items: tuple[tuple[Expr, Sym], ...] | None = None
    known: Mapping[Value, Expr] | None = None
    is_listed: bool = False

    @cached_property
    def table(self) -> Mapping[Value, Expr]:
        """The weight of each possible element. Raises Unsupported if there are too many."""
        if self.known is not None:
            return self.known
        values = universe(self.element)
        items = [
            (is_present, _constant(self.element, element))
            for is_present, element in self.items or ()
        ]
        if isinstance(self, Counts) or not items or any(value is None for _, value in items):
            return {v: self.weight(lift(self.element, v)) for v in values}
        table: dict[Value, Expr] = dict.fromkeys(values, False)
        for value in (value for _, value in items if value in table):
            table[value] = some(is_present for is_present, other in items if other == value)
        return table


class Members(Unordered):
    """A symbolic set. The weight of a value is the formula that it is a member."""

    nothing = False

    def has(self, value: Sym) -> Expr:
        """Build the formula that a value is in the set."""
        return self.weight(value)


class Counts(Unordered):
    """A symbolic bag. The weight of a value is its number of occurrences."""

    nothing = 0


@define(eq=False)
class Entries(_WithOrigin):
    """A symbolic map, or a variable of an `each` group, as a function from key to value."""

    key: Type
    at: Callable[[Sym], Sym]
    known: Mapping[Value, Sym] | None = None

    @cached_property
    def table(self) -> Mapping[Value, Sym]:
        """The symbolic value at each key. Raises Unsupported if there are too many keys."""
        if self.known is not None:
            return self.known
        return {v: self.at(lift(self.key, v)) for v in universe(self.key)}


@define(eq=False)
class Slots(_WithOrigin):
    """A symbolic sequence of bounded capacity: a length and slots. Unused slots are arbitrary."""

    element: Type
    length: Expr
    slots: tuple[Sym, ...]


@define(eq=False)
class Indexed(_WithOrigin):
    """A symbolic sequence of any capacity: a length, and a function from position to element.

    Positions count from 1. Outside the sequence the function is arbitrary.
    """

    element: Type
    length: Expr
    at: Callable[[Expr], Sym]


Collection: TypeAlias = Unordered | Entries | Slots | Indexed
Sym: TypeAlias = "Expr | Tagged | Collection"


class HandleSource(Protocol):
    """Gives handles to computed collections, and collects the facts about them."""

    def handle_of(self, type_: Type, value: Collection) -> tuple[Expr, Any]:
        """Return the formula that a collection fits the type, and its handle if it does."""

    def is_handle_of(self, type_: Type, handle: Any, value: Collection) -> Expr:
        """Build the formula that a handle of this type stands for the collection."""

    def note_lookup(self, weight: Any, start: int) -> None:
        """Take note of the term for the weight of an element in a set or bag of the state."""


HANDLE_SOURCE: ContextVar[HandleSource | None] = ContextVar("handle source", default=None)
"""That of the enclosing block of `handles.defining_handles`; None outside such a block."""


def is_small(type_: Type) -> bool:
    """Return true if the type has few enough values to encode collections over it as tables."""
    return is_finite(type_) and cardinality(type_) <= MOST_IN_TABLE


def universe(type_: Type) -> Sequence[Value]:
    """List all values of a small type. Raises Unsupported if there are too many for a table."""
    if not is_small(type_):
        raise Unsupported("enumerating a collection with this many possible values")
    return values_of(type_)


def field_types(type_: Type, variant: int) -> list[Type]:
    """Return the types of the fields of one variant of a union or an option."""
    if isinstance(type_, Option):
        # Variant 0 is `none`, without a field, and variant 1 has the item.
        return [type_.item] * variant
    assert isinstance(type_, Union)
    return [part.type for part in type_.variants[variant].fields]


# --- constants ---------------------------------------------------------------------


def lift(type_: Type, value: Any) -> Sym:
    """Convert a concrete value to a constant symbolic value."""
    match type_:
        case Bool():
            return bool(value)
        case Int() | Range() | Sort():
            return int(value)
        case Union(_, variants):
            fields = map(lift, field_types(type_, value[0]), value[1:], strict=False)
            return tagged(value[0], len(variants), tuple(fields))
        case Option(item):
            return present(lift(item, value[0])) if value else ABSENT
        case Set() | Bag() | Seq() | Map():
            collection = _lift_collection(type_, value)
            collection.origin = Lifted(value)
            return collection
        case Nothing():
            raise ValueError("there is no value of the type without values")
        case _:
            assert_never(type_)


def _lift_collection(type_: Set | Bag | Seq | Map, value: Any) -> Collection:
    match type_:
        case Set(element):
            return members_of(element, [(True, lift(element, member)) for member in value])
        case Bag(element):
            return counts_of(element, {member: value.count(member) for member in value})
        case Seq(element):
            return Slots(element, len(value), tuple(lift(element, member) for member in value))
        case Map(key, item):
            pairs = zip(values_of(key), value, strict=True)
            return entries_of(key, {k: lift(item, v) for k, v in pairs})
        case _:
            assert_never(type_)


def tagged(variant: int, variants: int, fields: tuple[Sym, ...]) -> Tagged:
    """Build a symbolic union value of the known variant `variant`, out of `variants` variants."""
    tag: Expr = bool(variant) if variants == 2 else variant
    return Tagged(tag, tuple(fields if i == variant else None for i in range(variants)))


ABSENT = tagged(0, 2, ())


def present(item: Sym) -> Tagged:
    """Build the symbolic option value that contains `item`."""
    return tagged(1, 2, (item,))


def members_of(
    element: Type, items: Sequence[tuple[Expr, Sym]], *, is_listed: bool = False
) -> Members:
    """Build a symbolic set from (condition, value) pairs: the values whose conditions hold."""
    listed = tuple(item for item in items if item[0] is not False)

    def has(value: Sym) -> Expr:
        return some(both(condition, same(value, member)) for condition, member in listed)

    return Members(element, has, listed, is_listed=is_listed)


def occurrences_of(
    element: Type, items: Sequence[tuple[Expr, Sym]], *, is_listed: bool = False
) -> Counts:
    """Build a symbolic bag with one occurrence for each (condition, value) pair that holds."""

    def count(value: Sym) -> Expr:
        return counted(both(condition, same(value, member)) for condition, member in items)

    return Counts(element, count, items=tuple(items), is_listed=is_listed)


Items: TypeAlias = "Sequence[tuple[Expr, Sym]]"


def as_lists(left: Unordered, right: Unordered) -> tuple[Items, Items] | None:
    """Return the `items` of two collections if one is listed and the other can be; else None."""
    if not (left.is_listed or right.is_listed):
        return None
    first, second = _items(left), _items(right)
    return None if first is None or second is None else (first, second)


def _items(collection: Unordered) -> Items | None:
    """List a collection as (is present, value); None for a function, or a bag's nonempty table."""
    if collection.items is not None:
        return collection.items
    if collection.known is None:
        return None
    if isinstance(collection, Counts):
        return None if collection.known else ()
    rows = collection.known.items()
    return [
        (is_present, lift(collection.element, value))
        for value, is_present in rows
        if is_present is not False
    ]


def earlier_copies(items: Items, index: int) -> list[Expr]:
    """For each item before the one at `index`, the formula that it is present and equal to that."""
    value = items[index][1]
    return [both(is_present, same(element, value)) for is_present, element in items[:index]]


def without_repeats(items: Items, start: int = 0) -> list[tuple[Expr, Sym]]:
    """Make each item from the index `start` on absent if an earlier one has the same value."""
    return [
        (
            is_present
            if index < start
            else both(is_present, negated(some(earlier_copies(items, index)))),
            element,
        )
        for index, (is_present, element) in enumerate(items)
    ]


def only_if(condition: Expr, items: Items) -> list[tuple[Expr, Sym]]:
    """Add a condition to that of each item."""
    return [(both(condition, is_present), value) for is_present, value in items]


def members_by(element: Type, table: Mapping[Value, Expr]) -> Members:
    """Build a symbolic set from a table of the membership formula of each value."""

    def has(value: Sym) -> Expr:
        if (known := _constant(element, value)) is not None:
            return table.get(known, False)
        return some(both(bit, is_value(element, value, v)) for v, bit in table.items())

    return Members(element, has, known=table)


def counts_of(element: Type, table: Mapping[Value, Expr]) -> Counts:
    """Build a symbolic bag from a table of the occurrence count of each value."""

    def count(value: Sym) -> Expr:
        if (known := _constant(element, value)) is not None:
            return table.get(known, 0)
        result: Expr = 0
        for v, n in table.items():
            result = choose(is_value(element, value, v), n, result)
        return result

    return Counts(element, count, known=table)


def entries_of(key: Type, table: Mapping[Value, Sym]) -> Entries:
    """Build a symbolic map from a table of entries. A missing key gives an arbitrary entry."""

    def at(value: Sym) -> Sym:
        if (known := _constant(key, value)) is not None and known in table:
            return table[known]
        result: Sym | None = None
        for v, entry in table.items():
            hit = is_value(key, value, v)
            if hit is True:
                return entry
            if hit is not False:
                result = entry if result is None else merge(hit, entry, result)
        if not table:
            raise Unsupported("a lookup in a map without keys")
        return next(iter(table.values())) if result is None else result

    return Entries(key, at, table)


def _constant(type_: Type, sym: Sym) -> Any:
    """Return the concrete value of a symbolic one; None if it is not plain to see.

    A table is then looked up instead of compared row by row, which matters under quantifiers.
    """
    if isinstance(sym, int):
        return sym
    if isinstance(sym, Collection) and isinstance(sym.origin, Lifted):
        return sym.origin.value
    if not isinstance(sym, Tagged) or not isinstance(sym.tag, int):
        return None
    variant = int(sym.tag)
    # The elements of an empty literal have no type.
    if (fields := sym.variants[variant]) is None or not isinstance(type_, Union | Option):
        return None
    head = [variant] if isinstance(type_, Union) else []
    values = [_constant(*pair) for pair in zip(field_types(type_, variant), fields, strict=True)]
    return None if None in values else (*head, *values)


def is_value(type_: Type, sym: Sym, value: Any) -> Expr:
    """Build the formula that a symbolic value equals a concrete value."""
    if isinstance(sym, Tagged):
        # A concrete option is `()` or `(item,)`, so its length is its variant.
        variant, values = (value[0], value[1:]) if isinstance(type_, Union) else (len(value), value)
        if (fields := sym.variants[variant]) is None:
            return False
        types = field_types(type_, variant)
        parts = (is_value(t, f, v) for t, f, v in zip(types, fields, values, strict=True))
        return both(sym.is_variant(variant), *parts)
    if isinstance(sym, Collection):
        return same(sym, lift(type_, value))
    return equal(scalar(sym), value)


def scalar(sym: Sym) -> Any:
    """Assert that a symbolic value is a Boolean, number or sort member, and return it."""
    assert not isinstance(sym, Tagged | Collection)
    return sym


# --- equality, choice --------------------------------------------------------------


def same(left: Sym, right: Sym) -> Expr:
    """Build the formula that two symbolic values are equal.

    Maps are compared at their keys only. Outside its keys a computed map has arbitrary entries,
    which need not fit its type. Comparing those would make the equation that defines an initial
    or a next state unsatisfiable, and every goal would follow.
    """
    if isinstance(left, Collection) and (source := HANDLE_SOURCE.get()) is not None:
        assert isinstance(right, Collection)
        for one, other in ((left, right), (right, left)):
            if isinstance(one.origin, Handle):
                return source.is_handle_of(one.origin.type, one.origin.term, other)
    match left, right:
        case Tagged(), Tagged():
            if _lacks_variant_of(left, right) or _lacks_variant_of(right, left):
                return False
            return both(equal(left.tag, right.tag), *_same_fields(left, right))
        case Members(), Members() if lists := as_lists(left, right):
            return both(
                *(implied(is_present, right.has(value)) for is_present, value in lists[0]),
                *(implied(is_present, left.has(value)) for is_present, value in lists[1]),
            )
        case Counts(), Counts() if lists := as_lists(left, right):
            items = (*lists[0], *lists[1])
            return every(
                implied(is_present, equal(left.weight(v), right.weight(v)))
                for is_present, v in items
            )
        case Unordered(), Unordered():
            return _same_tables(left, right)
        case Entries(), Entries():
            if is_small(left.key):
                pairs = ((entry, right.table[k]) for k, entry in left.table.items())
                return every(same(a, b) for a, b in pairs)
            return for_every(
                left.key, "k", lambda k: implied(k.typed, same(left.at(k.value), right.at(k.value)))
            )
        case Slots(), Slots():
            return both(
                equal(left.length, right.length),
                *(
                    either_outside(i, left.length, same(a, b))
                    for i, (a, b) in enumerate(zip(left.slots, right.slots, strict=False))
                ),
                _no_longer(left, len(right.slots)),
                _no_longer(right, len(left.slots)),
            )
        case Slots(), Indexed():
            slots = tuple(right.at(i + 1) for i in range(len(left.slots)))
            return same(left, Slots(right.element, right.length, slots))
        case Indexed(), Slots():
            return same(right, left)
        case Indexed(), Indexed():
            i, inside = position_in(left)
            elements = for_all([i], implied(inside, same(left.at(i), right.at(i))))
            return both(equal(left.length, right.length), elements)
        case _:
            return equal(scalar(left), scalar(right))


def position_in(sequence: Indexed) -> tuple[Any, Expr]:
    """Create a fresh Z3 variable, and the formula that it is a valid index of the sequence."""
    i = fresh(NUMBER, "i")
    return i, both(at_most(1, i), at_most(i, sequence.length))


def element_or(sequence: Slots | Indexed, position: Expr, other: Sym) -> Sym:
    """Index a symbolic sequence from 1. Out of bounds the result is arbitrary, maybe `other`."""
    if isinstance(sequence, Indexed):
        return sequence.at(position)
    for i, slot in enumerate(sequence.slots):
        # The first slot needs no test: it also serves for positions out of bounds.
        other = merge(equal(position, i + 1), slot, other) if i else slot
    return other


def _lacks_variant_of(value: Tagged, other: Tagged) -> bool:
    """Return true if `other` is of a known variant that `value` certainly is not.

    Comparing the tags is not enough, because the axioms in `finite_sets.py` generalise over a tag.
    For that of a missing variant, `{value}` would contain the variant with any fields. The set
    could be infinite, which makes the axioms contradictory.
    """
    return isinstance(other.tag, int) and value.variants[other.tag] is None


def _same_fields(left: Tagged, right: Tagged) -> Iterator[Expr]:
    for variant, (a, b) in enumerate(zip(left.variants, right.variants, strict=True)):
        if a and b:
            equations = []
            for x, y in zip(a, b, strict=True):
                equations.append(same(x, y))
                if equations[-1] is False:
                    break
            note_fields(left, variant, equations)
            yield implied(left.is_variant(variant), every(equations))


def either_outside(index: int, length: Expr, truth: Expr) -> Expr:
    """Build the formula that `truth` holds if the slot `index` (from 0) is within `length`."""
    return implied(less(index, length), truth)


def _no_longer(slots: Slots, most: int) -> Expr:
    """Build the formula that the sequence has at most `most` elements."""
    return True if len(slots.slots) <= most else slots.length <= most


def _same_tables(left: Unordered, right: Unordered) -> Expr:
    if is_small(left.element) and is_small(right.element):
        return every(equal(a, b) for _, a, b in _rows(left, right))
    element = wider(left.element, right.element)
    return for_every(element, "x", lambda x: equal(left.weight(x.value), right.weight(x.value)))


def _rows(left: Unordered, right: Unordered) -> Iterator[tuple[Value, Expr, Expr]]:
    """Yield each value of the two tables with its weight in each."""
    for value in {**left.table, **right.table}:
        yield value, left.table.get(value, left.nothing), right.table.get(value, right.nothing)


def merge(condition: Expr, then: Sym, otherwise: Sym) -> Sym:
    """Build the if-then-else of two symbolic values of any type."""
    if isinstance(condition, bool):
        return then if condition else otherwise
    if then is otherwise:
        return then
    match then, otherwise:
        case Tagged(), Tagged():
            variants = tuple(
                None if a is None and b is None else _merge_slots(condition, a or (), b or ())
                for a, b in zip(then.variants, otherwise.variants, strict=True)
            )
            return Tagged(choose(condition, then.tag, otherwise.tag), variants)
        case _ if isinstance(then, Collection) and isinstance(otherwise, Collection):
            merged = _merge_collections(condition, then, otherwise)
            merged.origin = Merged(condition, then, otherwise)
            return merged
        case _:
            return choose(condition, scalar(then), scalar(otherwise))


def _merge_collections(condition: Expr, then: Collection, otherwise: Collection) -> Collection:
    match then, otherwise:
        case Unordered(), Unordered():
            return _merge_weights(condition, then, otherwise)
        case Entries(), Entries():
            if is_small(then.key):
                table = otherwise.table
                return entries_of(
                    then.key, {k: merge(condition, v, table[k]) for k, v in then.table.items()}
                )
            first, second = then, otherwise
            return Entries(then.key, lambda v: merge(condition, first.at(v), second.at(v)))
        case Slots(), Slots():
            return Slots(
                wider(then.element, otherwise.element),
                choose(condition, then.length, otherwise.length),
                _merge_slots(condition, then.slots, otherwise.slots),
            )
        case Slots(), Indexed():
            return _merge_collections(negated(condition), otherwise, then)
        case Indexed(), Slots() | Indexed():
            one = then
            other = otherwise
            return Indexed(
                wider(one.element, other.element),
                choose(condition, one.length, other.length),
                lambda i: merge(condition, here := one.at(i), element_or(other, i, here)),
            )
        case _:
            raise TypeError("collections of different kinds")


def _merge_weights(condition: Expr, then: Unordered, otherwise: Unordered) -> Unordered:
    element = wider(then.element, otherwise.element)
    is_set = isinstance(then, Members)
    if lists := as_lists(then, otherwise):
        items = _merge_items(condition, *lists)
        return (members_of if is_set else occurrences_of)(element, items, is_listed=True)
    if is_small(then.element) and is_small(otherwise.element):
        table = {value: choose(condition, a, b) for value, a, b in _rows(then, otherwise)}
        return (members_by if is_set else counts_of)(element, table)
    return type(then)(element, lambda v: choose(condition, then.weight(v), otherwise.weight(v)))


def _merge_items(condition: Expr, then: Items, otherwise: Items) -> tuple[tuple[Expr, Sym], ...]:
    """Merge two lists slot by slot, so that the result is no longer than the longer one."""
    shared = [
        (choose(condition, a[0], b[0]), merge(condition, a[1], b[1]))
        for a, b in zip(then, otherwise, strict=False)
    ]
    return (
        *shared,
        *only_if(condition, then[len(shared) :]),
        *only_if(negated(condition), otherwise[len(shared) :]),
    )


def wider(left: Type, right: Type) -> Type:
    """Return an element type that includes both types, for a collection made from two others.

    This matters because quantifiers over a collection range over its element type.
    """
    return join(left, right) or left


def _merge_slots(
    condition: Expr, then: tuple[Sym, ...], otherwise: tuple[Sym, ...]
) -> tuple[Sym, ...]:
    shared = [merge(condition, a, b) for a, b in zip(then, otherwise, strict=False)]
    return (*shared, *then[len(shared) :], *otherwise[len(shared) :])


# --- skeletons ------------------------------------------------------------------------


class ValueSkeleton(NamedTuple):
    """A generic symbolic value for all values of a type with one fixed choice of variants.

    variables  a Z3 variable for each scalar in the value
    typed      the formula that the variables are within the bounds of the type
    """

    variables: tuple[Any, ...]
    value: Sym
    typed: Expr


def skeletons(type_: Type, name: str) -> list[ValueSkeleton]:
    """List generic values that cover a type: one per choice of variants, with fresh variables."""
    if has_collection(type_) and dependence(type_) is None and is_finite(type_):
        raise Unsupported("nested collections with this many possible values")
    return list(_skeletons(type_, name))


def for_every(type_: Type, name: str, body: Callable[[ValueSkeleton], Expr]) -> Expr:
    """Build the formula that `body` holds of all values of the `skeletons` of a type."""
    return every(for_all(skeleton.variables, body(skeleton)) for skeleton in skeletons(type_, name))


def of_all_entries(entries: Entries, holds: Callable[[Sym], Expr]) -> Expr:
    """Build the formula that the entry at every key of a map satisfies a condition."""
    if is_small(entries.key):
        return every(map(holds, entries.table.values()))
    return for_every(entries.key, "k", lambda key: implied(key.typed, holds(entries.at(key.value))))


def has_collection(type_: Type) -> bool:
    """Return true if the type is or contains a set, bag, sequence or map."""
    return any(isinstance(inner, Set | Bag | Seq | Map) for inner in types_in(type_))


@singledispatch
def with_handle(type_: Type, name: str) -> tuple[Any, Sym, Expr]:
    """Create a fresh Z3 variable (a handle) that stands for any collection of the type.

    Return the handle, the collection, and the formula that it is within the type. This is sound,
    because the handle's sort may have one member for each such collection. The implementation is
    registered in `engines/solver/formulas/unknowns.py`.
    """
    raise TypeError("not a collection")


def _skeletons(type_: Type, name: str) -> Iterator[ValueSkeleton]:
    match type_:
        case Bool() | Range() | Int() | Sort():
            variable = fresh(solver_sort(type_), name)
            yield ValueSkeleton((variable,), variable, in_bounds(type_, variable))
        case Union() | Option():
            count = len(type_.variants) if isinstance(type_, Union) else 2
            for number in range(count):
                yield from _variant_skeletons(number, count, field_types(type_, number), name)
        case Set() | Bag() | Seq() | Map():
            handle, value, typed = with_handle(type_, name)
            yield ValueSkeleton((handle,), value, typed)
        case Nothing():
            return
        case _:
            assert_never(type_)


def _variant_skeletons(
    number: int, count: int, types: list[Type], name: str
) -> Iterator[ValueSkeleton]:
    for chosen in product(*(list(_skeletons(t, name)) for t in types)):
        scalars = tuple(s for skeleton in chosen for s in skeleton.variables)
        value = tagged(number, count, tuple(skeleton.value for skeleton in chosen))
        yield ValueSkeleton(scalars, value, every(skeleton.typed for skeleton in chosen))
