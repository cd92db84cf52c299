"""Values as Python objects, and their canonical order.

A value is an int, a bool, or a tuple of values:

    Bool       a bool
    Range      an int
    Sort       an int, the member's number from 0
    Union      (variant's number, field, field, ...)
    Option     () for none, (item,) for some
    Set        a tuple, strictly ascending
    Bag        a tuple, ascending, with repeats
    Seq        a tuple in its own order
    Map        a tuple of values, in ascending order of the keys

Equal values are equal objects, and Python's own `<` on two values of one type
is the canonical order. The type must be known to print a value, and to tell
`True` from `1`.

A `State` is a tuple: for each variable its value, or for a variable of an
`each` group the tuple of its members' values; then the steps that each
bounded fault has taken; then, where a model claims that operations are
linearizable, the number of their history (see `core/linearizability/numbering.py`).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from functools import lru_cache
from itertools import combinations, combinations_with_replacement, product, starmap
from math import comb
from typing import Any, Literal, TypeAlias, assert_never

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
    Variant,
)
from modelcheck.support.stopping import polling

Value: TypeAlias = "bool | int | tuple[Value, ...]"
State: TypeAlias = "tuple[Value, ...]"

NONE: Value = ()


def make_set(values: Iterable[Value]) -> tuple[Value, ...]:
    """Build a set value: a tuple of the distinct values in ascending order."""
    return tuple(sorted(set(values)))


def make_bag(values: Iterable[Value]) -> tuple[Value, ...]:
    """Build a bag value: a tuple of the values in ascending order, with duplicates."""
    return tuple(sorted(values))


def is_finite(type_: Type) -> bool:
    """Return true if the type has finitely many values and all its sizes are known."""
    match type_:
        case Bool() | Range() | Nothing():
            return True
        case Int():
            return False
        case Sort():
            return type_.size is not None
        case Union():
            return all(is_finite(f.type) for variant in type_.variants for f in variant.fields)
        case Option():
            return is_finite(type_.item)
        case Set():
            return is_finite(type_.element) and type_.open_bound is None
        case Bag() | Seq():
            return is_finite(type_.element) and type_.bound is not None
        case Map():
            return is_finite(type_.key) and is_finite(type_.value)
        case _:
            assert_never(type_)


MOST_BITS = 65_536
MOST = 1 << MOST_BITS


def cardinality(type_: Type) -> int:
    """Return the number of values of a finite type, capped at `MOST`."""
    match type_:
        case Bool():
            return 2
        case Range(low, high):
            return max(0, high - low + 1)
        case Sort():
            assert type_.size is not None, "the sort's size is set by a check"
            return type_.size
        case Union(_, variants):
            return min(MOST, sum(variant_cardinality(variant) for variant in variants))
        case Option(item):
            return min(MOST, 1 + cardinality(item))
        case Set(element, bound):
            n = cardinality(element)
            return _power(2, n) if bound is None or bound >= n else _subsets(n, bound)
        case Bag(element, bound):
            assert bound is not None
            return _choose(cardinality(element) + bound, bound)
        case Seq(element, bound):
            assert bound is not None
            return _sequences(cardinality(element), bound)
        case Map(key, value):
            return _power(cardinality(value), cardinality(key))
        case Int():
            raise ValueError("a type without bounds has no cardinality")
        case Nothing():
            return 0
        case _:
            assert_never(type_)


# A type may have more values than memory has bits, so none of these computes a number that is
# much larger than MOST.


def variant_cardinality(variant: Variant) -> int:
    """Return the number of values of one variant of a union, capped at `MOST`."""
    result = 1
    for field in variant.fields:
        result = min(MOST, result * cardinality(field.type))
    return result


def _power(base: int, exponent: int) -> int:
    if base > 1 and exponent * (base.bit_length() - 1) >= MOST_BITS:
        return MOST
    return min(MOST, int(base**exponent))


def _choose(n: int, k: int) -> int:
    k = min(k, n - k)
    if k > 0 and k * max(1, n.bit_length() - k.bit_length() - 1) >= MOST_BITS:  # (n / k)^k, 2^k
        return MOST
    return min(MOST, comb(n, k))


def _subsets(n: int, most: int) -> int:
    """Count the subsets of n values that have at most `most` elements."""
    total = number = 1
    for size in range(1, most + 1):
        number = number * (n - size + 1) // size
        total += number
        if total >= MOST:
            return MOST
    return total


def _sequences(n: int, longest: int) -> int:
    """Count the sequences over n values whose length is at most `longest`."""
    if n < 2:
        return min(MOST, 1 + n * longest)
    power = _power(n, longest + 1)
    return MOST if power == MOST else (power - 1) // (n - 1)


@lru_cache(maxsize=4096)
def values_of(type_: Type) -> tuple[Value, ...]:
    """List all values of a finite type in ascending order. Check `cardinality` first for cost."""
    # A type with few values can mention a huge type that none of them contains. The first two cases
    # and the condition on a variant keep the cost within what `cardinality` promises.
    match type_:
        case Set(_, 0) | Bag(_, 0) | Seq(_, 0):
            return ((),)
        case Map(key) if cardinality(key) == 0:
            return ((),)
        case Bool():
            return (False, True)
        case Range(low, high):
            return tuple(polling(range(low, high + 1)))
        case Sort():
            assert type_.size is not None, "the sort's size is set by a check"
            return tuple(range(type_.size))
        case Union(_, variants):
            return tuple(
                (index, *fields)
                for index, variant in enumerate(variants)
                if variant_cardinality(variant) > 0
                for fields in polling(product(*(values_of(f.type) for f in variant.fields)))
            )
        case Option(item):
            return (NONE, *((value,) for value in values_of(item)))
        case Set(element, bound):
            members = values_of(element)
            most = len(members) if bound is None else min(bound, len(members))
            return _ascending(c for k in range(most + 1) for c in combinations(members, k))
        case Bag(element, bound):
            assert bound is not None
            members = values_of(element)
            return _ascending(
                c for k in range(bound + 1) for c in combinations_with_replacement(members, k)
            )
        case Seq(element, bound):
            assert bound is not None
            members = values_of(element)
            return _ascending(c for k in range(bound + 1) for c in product(members, repeat=k))
        case Map(key, value):
            return tuple(polling(product(values_of(value), repeat=cardinality(key))))
        case Int():
            raise ValueError("a type without bounds cannot be enumerated")
        case Nothing():
            return ()
        case _:
            assert_never(type_)


def _ascending(values: Iterable[tuple[Value, ...]]) -> tuple[Value, ...]:
    return tuple(sorted(polling(values)))


@lru_cache(maxsize=4096)
def key_positions(type_: Type) -> dict[Value, int]:
    """Map every value of a key type to its index in a map value or an `each` group."""
    return {value: position for position, value in enumerate(values_of(type_))}


Misfit: TypeAlias = 'tuple[Literal["range", "capacity"], Type, Value]'


def misfit(type_: Type, value: Value) -> Misfit | None:
    """Find the first part of a value that exceeds a range or capacity of the type.

    Return the kind of error, the type of that part and the part itself; None if the value fits. The
    value must have the structure of the type.
    """
    match type_:
        case Bool() | Int() | Nothing() | Sort():
            return None
        case Range(low, high):
            assert isinstance(value, int)
            return None if low <= value <= high else ("range", type_, value)
        case Union(_, variants):
            assert isinstance(value, tuple)
            variant = variants[value[0]]  # type: ignore[index]
            return _first_misfit(
                (f.type, v) for f, v in zip(variant.fields, value[1:], strict=True)
            )
        case Option(item):
            assert isinstance(value, tuple)
            return _first_misfit((item, v) for v in value)
        case Set(element, bound) | Bag(element, bound) | Seq(element, bound):
            assert isinstance(value, tuple)
            inner = None if _all_fit(element, value) else _first_misfit((element, v) for v in value)
            if inner is None and bound is not None and len(value) > bound:
                return ("capacity", type_, value)
            return inner
        case Map(_, item):
            assert isinstance(value, tuple)
            return _first_misfit((item, v) for v in value)
        case _:
            assert_never(type_)


def _all_fit(element: Type, values: tuple[Any, ...]) -> bool:
    """Return true if it is plain without a loop in Python that all values fit; else false."""
    if isinstance(element, Range):
        return not values or (element.low <= min(values) and max(values) <= element.high)
    return isinstance(element, Bool | Int | Sort)


def _first_misfit(parts: Iterable[tuple[Type, Value]]) -> Misfit | None:
    return next(filter(None, starmap(misfit, parts)), None)


_MEMBER_NAMES: ContextVar[Mapping[str, Sequence[str]] | None] = ContextVar("names", default=None)


@contextmanager
def naming_members(names: Mapping[str, Sequence[str]]) -> Iterator[None]:
    """Open a block in which `show` uses a real system's names for the members of sorts.

    names  for the name of a sort, the names of its first members
    """
    outer = _MEMBER_NAMES.set(names)
    try:
        yield
    finally:
        _MEMBER_NAMES.reset(outer)


def _member_name(sort: Sort, member: int) -> str:
    default = f"{sort.stem or sort.name.lower()}{member + 1}"
    names = (_MEMBER_NAMES.get() or {}).get(sort.name, ())
    if member < len(names):
        return names[member]
    # The system may have given the default name to another member.
    return f"{default}'" if default in names else default


def show(type_: Type, value: Value, field_names: bool = False) -> str:
    """Format a value in the language's syntax: `Write(n1, 1, 2)`, `{n1, n2}`, `none`.

    field_names  whether variants with several fields name them: `Write(by=n1, token=1, value=2)`.
                 That is for display only; the language has no such syntax.
    """
    match type_:
        case Bool():
            return "true" if value else "false"
        case Int() | Range():
            return str(int(value))  # type: ignore[arg-type]
        case Sort():
            assert isinstance(value, int)
            return _member_name(type_, value)
        case Union(_, variants):
            assert isinstance(value, tuple)
            variant = variants[value[0]]  # type: ignore[index]
            if not variant.fields:
                return variant.name
            named = variant.is_control_point or (field_names and len(variant.fields) > 1)
            shown = (
                (f"{f.name}=" if named else "") + show(f.type, v, field_names)
                for f, v in zip(variant.fields, value[1:], strict=True)
            )
            # Without the blank, the locals would look like the arguments of the action.
            blank = " " if variant.is_control_point else ""
            return f"{variant.name}{blank}({', '.join(shown)})"
        case Option(item):
            assert isinstance(value, tuple)
            return show(item, value[0], field_names) if value else "none"
        case Set(element) | Bag(element):
            assert isinstance(value, tuple)
            return "{" + ", ".join(show(element, v, field_names) for v in value) + "}"
        case Seq(element):
            assert isinstance(value, tuple)
            return "[" + ", ".join(show(element, v, field_names) for v in value) + "]"
        case Map(Int(), _):  # in the design without limits, which shows it only in a runtime error
            return "{...}"
        case Map(key, item):
            assert isinstance(value, tuple)
            pairs = zip(values_of(key), value, strict=True)
            entries = [
                f"{show(key, k)}: {show(item, v, field_names)}"
                for k, v in pairs
                if v != type_.elsewhere
            ]
            if type_.elsewhere is not None:
                entries.append(f"_: {show(item, type_.elsewhere, field_names)}")
            return "{" + ", ".join(entries) + "}"
        case Nothing():
            return "?"
        case _:
            assert_never(type_)


Binding: TypeAlias = tuple[tuple[str, Type, Value], ...]
