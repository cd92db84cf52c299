"""Fresh symbolic values, and the constraints of their types.

A variable of the state over a type of any size is an uninterpreted function, one for
each skeleton of its arguments.

For example, a set `sent` of messages `Ask(n)` and `Ack(n, k)` is two predicates, `sent/0(n)` and
`sent/1(n, k)`. Over a small type, a collection is instead a table with constants for each value. A
collection cannot be an argument of a function, so one inside an element is represented by a handle.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from hashlib import sha256
from itertools import product
from typing import Any, assert_never

import z3

from modelcheck.core.analysis.members import types_in
from modelcheck.core.model.subtypes import covers, has_capacity
from modelcheck.core.model.types import (
    Bag,
    Bool,
    Field,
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
from modelcheck.core.model.values import misfit
from modelcheck.core.model.visit import rebuilt
from modelcheck.engines.solver.formulas.algebra import (
    NUMBER,
    TRUTH,
    Expr,
    applied,
    at_most,
    both,
    choose,
    counted,
    either,
    equal,
    every,
    exists,
    for_all,
    implied,
    less,
    negated,
    some,
    term_of,
    total,
)
from modelcheck.engines.solver.formulas.listing import Listing
from modelcheck.engines.solver.formulas.names import fresh, fresh_name
from modelcheck.engines.solver.formulas.scalars import (
    in_bounds,
    solver_sort,
    value_of,
    within_capacity,
)
from modelcheck.engines.solver.formulas.symbols import (
    HANDLE_SOURCE,
    Collection,
    Counts,
    Entries,
    Handle,
    Indexed,
    Members,
    Slots,
    Sym,
    Tagged,
    Unordered,
    Unsupported,
    counts_of,
    either_outside,
    entries_of,
    field_types,
    for_every,
    is_small,
    members_by,
    members_of,
    merge,
    occurrences_of,
    of_all_entries,
    position_in,
    same,
    skeletons,
    universe,
    wider,
    with_handle,
)


def unknown(
    type_: Type, name: str, at: tuple[Any, ...] = (), listing: Listing | None = None
) -> Sym:
    """Create an unconstrained symbolic value of a type, from constants or functions of `at`.

    listing  which sets and bags get slots. The result then stands for only some values of the type
    """

    def leaf(sort: Any, suffix: str = "") -> Any:
        return applied(name + suffix, sort, at)

    def part(of: Type, suffix: str) -> Sym:
        return unknown(of, name + suffix, at, listing)

    match type_:
        case Set(element, bound) | Bag(element, bound) if listing and listing.lists(element):
            numbers = range(listing.slots if bound is None else min(listing.slots, bound))
            items = [(leaf(TRUTH, f"<{i}>:used"), part(element, f"<{i}>")) for i in numbers]
            make = members_of if isinstance(type_, Set) else occurrences_of
            return make(element, items, is_listed=True)
        case Bool() | Range() | Int() | Sort():
            if isinstance(type_, Sort) and type_.size == 1:
                return 0
            if isinstance(type_, Range) and type_.low == type_.high:
                return type_.low
            return leaf(solver_sort(type_))
        case Union(_, variants):
            fields = tuple(
                tuple(part(f.type, f".{variant.name}.{f.name}") for f in variant.fields)
                for variant in variants
            )
            return Tagged(_unknown_tag(len(variants), leaf), fields)
        case Option(item):
            return Tagged(_unknown_tag(2, leaf), ((), (part(item, ".item"),)))
        case Set(element) | Bag(element):
            kind, sort = (Members, TRUTH) if isinstance(type_, Set) else (Counts, NUMBER)
            if not is_small(element):
                return kind(element, _predicate(element, name, sort, at, kind.nothing))
            table = {v: leaf(sort, f"[{i}]") for i, v in enumerate(universe(element))}
            return (members_by if kind is Members else counts_of)(element, table)
        case Map(key, item):
            return unknown_entries(key, item, name, at, listing)
        case Seq(element, bound):
            if bound is None:
                length = leaf(NUMBER, ":len")
                return Indexed(element, length, lambda i: _element(element, f"{name}[]", (*at, i)))
            elements = tuple(part(element, f"[{i}]") for i in range(bound))
            return Slots(element, leaf(NUMBER, ":len") if bound else 0, elements)
        case Nothing():
            raise ValueError("there is no value of the type without values")
        case _:
            assert_never(type_)


def _element(type_: Type, name: str, at: tuple[Any, ...]) -> Sym:
    """Create an element of a sequence of any length, as `unknown` does.

    A field that all variants have is stored once. That excludes no value, because only one variant
    is in use. `log[i].record.event` is then one term that a pattern can match, and not a case for
    each combination of variants.
    """
    if not isinstance(type_, Union) or len(type_.variants) == 1:
        return unknown(type_, name, at)
    variants = type_.variants
    common = {
        field.name: _element(field.type, f"{name}.{field.name}", at)
        for field in variants[0].fields
        if all(field in variant.fields for variant in variants)
    }

    def value(variant: Variant, field: Field) -> Sym:
        if field.name in common:
            return common[field.name]
        return unknown(field.type, f"{name}.{variant.name}.{field.name}", at)

    fields = tuple(tuple(value(variant, field) for field in variant.fields) for variant in variants)
    tag = _unknown_tag(len(variants), lambda sort, suffix: applied(name + suffix, sort, at))
    return Tagged(tag, fields)


def anything(type_: Type) -> Sym:
    """Create an arbitrary symbolic value of a type, as the result of an undefined expression."""
    if isinstance(type_, Nothing):
        raise Unsupported("an element of an empty literal")
    label = fresh_name("nothing")
    return unknown(_with_empty_sequences(type_), label)


def one_of(cases: Iterable[tuple[Expr, Sym]], type_: Type) -> Sym:
    """Merge (condition, value) pairs, of which at most one applies; `anything` if empty."""
    result: Sym | None = None
    for condition, value in cases:
        result = value if result is None else merge(condition, value, result)
    return anything(type_) if result is None else result


def _with_empty_sequences(type_: Any) -> Any:
    """The type with capacity 0 for its sequences of any length, except inside sets and bags.

    A sequence of any length would turn the sequences that it is merged with into functions, which
    a counterexample cannot be read from.
    """
    match type_:
        case Seq(element, bound):
            return Seq(_with_empty_sequences(element), bound or 0)
        case Map(key, value):
            return Map(key, _with_empty_sequences(value))
        case Option() | Union() | Variant() | Field() | tuple():
            return rebuilt(type_, _with_empty_sequences)
        case _:
            return type_


@with_handle.register(Set)
@with_handle.register(Bag)
@with_handle.register(Seq)
@with_handle.register(Map)
def _with_handle(type_: Set | Bag | Seq | Map, name: str) -> tuple[Any, Sym, Expr]:
    handle = fresh(handle_sort(type_), name)
    value = contents(type_, handle)
    value.origin = Handle(type_, handle)
    return handle, value, typed(type_, value)


def handle_sort(type_: Type) -> Any:
    """Return the Z3 sort of the handles for a type of collections."""
    # The text of a type has only the name of a `let` in a bound, which two modules may share.
    ends = (end for t in types_in(type_) if isinstance(t, Int) for end in (t.low, t.high))
    text = repr([type_, *(term_of(value_of(end)).sexpr() for end in ends if end is not None)])
    kind = type(type_).__name__.lower()
    return z3.DeclareSort(f"{kind} {sha256(text.encode()).hexdigest()[:12]}")


def contents(type_: Type, handle: Any) -> Collection:
    """Return the collection that a handle stands for, without an `origin`."""
    value = unknown(type_, f"of {handle.sort().name()}", (handle,))
    assert isinstance(value, Collection)
    return value


def own_handle(type_: Type, value: Collection) -> Any:
    """Return the handle of this type whose contents the collection is; None if it was computed."""
    origin = value.origin
    if isinstance(origin, Handle) and origin.type == type_:
        # Equal types have different sorts if their records have different names.
        return origin.term if origin.term.sort() == handle_sort(type_) else None
    return None


def of_any_variant(type_: Type, name: str) -> Sym:
    """Create one fresh value for all `skeletons` of a type, with a handle for a collection."""
    match type_:
        case Union(_, variants):
            fields = tuple(tuple(of_any_variant(f.type, name) for f in v.fields) for v in variants)
            return Tagged(_unknown_tag(len(variants), lambda sort, _: fresh(sort, name)), fields)
        case Option(item):
            return Tagged(fresh(TRUTH, name), ((), (of_any_variant(item, name),)))
        case Set() | Bag() | Seq() | Map():
            return with_handle(type_, name)[1]
        case _:
            return unknown(type_, fresh_name(name))


def _unknown_tag(variants: int, leaf: Callable[..., Any]) -> Expr:
    if variants == 1:
        return 0
    tag: Expr = leaf(TRUTH if variants == 2 else NUMBER, ":form")
    return tag


def unknown_entries(
    key: Type, item: Type, name: str, at: tuple[Any, ...] = (), listing: Listing | None = None
) -> Entries:
    """Create an unconstrained symbolic map from `key` to `item`. See `unknown` for `listing`."""
    if is_small(key):
        return entries_of(
            key,
            {v: unknown(item, f"{name}[{i}]", at, listing) for i, v in enumerate(universe(key))},
        )

    def entry(value: Sym) -> Sym:
        cases = (
            (condition, unknown(item, name + suffix, (*at, *scalars)))
            for condition, suffix, scalars in _taken_apart(key, value)
        )
        return one_of(cases, item)

    return Entries(key, entry)


def _predicate(
    element: Type, name: str, sort: Any, at: tuple[Any, ...], nothing: Expr
) -> Callable[[Sym], Expr]:
    """Create an uninterpreted function of a value, as one Z3 function for each of its skeletons."""

    def ask(value: Sym) -> Expr:
        result: Expr = nothing
        try:
            parts = _taken_apart(element, value)
        except Unsupported:
            if sort is not TRUTH:
                raise
            # Without a `HandleSource`, a computed collection has no handle: look for an equal one.
            options = skeletons(element, "x")
            return some(
                exists(s.variables, both(ask(s.value), same(s.value, value))) for s in options
            )
        for condition, suffix, scalars in parts:
            weight = applied(name + suffix, sort, (*at, *scalars))
            if (source := HANDLE_SOURCE.get()) is not None:
                source.note_lookup(weight, len(at))
            result = choose(condition, weight, result)
        return result

    return ask


def _taken_apart(type_: Type, sym: Sym) -> list[tuple[Expr, str, tuple[Any, ...]]]:
    """List each skeleton that a value may have, as its condition, its name and its scalars."""
    if isinstance(sym, Collection):
        if (handle := own_handle(type_, sym)) is not None:
            return [(True, "", (handle,))]
        # The elements of an empty literal have no type.
        if (source := HANDLE_SOURCE.get()) is None or not isinstance(type_, Set | Bag | Seq | Map):
            raise Unsupported("an unbounded collection inside an element of a bag")
        fits, handle = source.handle_of(type_, sym)
        return [(fits, "", (handle,))]
    if not isinstance(sym, Tagged):
        return [(True, "", (sym,))]
    result: list[tuple[Expr, str, tuple[Any, ...]]] = []
    for number, fields in enumerate(sym.variants):
        here = sym.is_variant(number)
        if here is False or fields is None:
            continue
        # The elements of an empty literal have no type.
        is_typed = isinstance(type_, Union | Option)
        types = field_types(type_, number) if is_typed else [type_] * len(fields)
        for chosen in product(*map(_taken_apart, types, fields, strict=False)):
            condition = both(here, *(applies for applies, _, _ in chosen))
            if condition is not False:
                suffix = f"/{number}" + "".join(name for _, name, _ in chosen)
                scalars = tuple(scalar for _, _, of_field in chosen for scalar in of_field)
                result.append((condition, suffix, scalars))
    return result


def typed(type_: Type, sym: Sym) -> Expr:
    """Build the formula that a symbolic value is within the bounds of its type.

    Capacities of sets and bags are included only if they are encoded as tables.
    """
    match type_:
        case Set() | Bag() if isinstance(sym, Unordered) and sym.is_listed:
            # The capacity is left out. That of a variable limits its slots.
            items = sym.items or ()
            return every(
                implied(is_present, typed(type_.element, value)) for is_present, value in items
            )
        case Set(element) | Bag(element) if _may_have_others(element, sym):
            assert isinstance(sym, Unordered)
            return _typed_with_others(type_, sym)
        case Bool() | Range() | Int() | Sort():
            return in_bounds(type_, sym)
        case Union() | Option():
            assert isinstance(sym, Tagged)
            return both(_is_some_variant(sym), *_typed_variants(type_, sym))
        case Set(element, bound):
            assert isinstance(sym, Members)
            if is_small(element):
                bits = list(sym.table.values())
                outside = (negated(bit) for v, bit in sym.table.items() if misfit(element, v))
                # A capacity that has room for all possible elements needs no count.
                ample = not has_capacity(type_) or (bound is not None and bound >= len(bits))
                return both(*outside, ample or within_capacity(type_, counted(bits)))
            return for_every(element, "x", lambda x: implied(sym.has(x.value), x.typed))
        case Bag(element):
            assert isinstance(sym, Counts)
            if is_small(element):
                counts = list(sym.table.values())
                outside = (equal(n, 0) for v, n in sym.table.items() if misfit(element, v))
                fits = within_capacity(type_, total(counts))
                return both(*outside, *(n >= 0 for n in counts), fits)
            return for_every(element, "x", lambda x: _typed_count(sym.weight(x.value), x.typed))
        case Map(_, item):
            assert isinstance(sym, Entries)
            return of_all_entries(sym, lambda entry: typed(item, entry))
        case Seq(element):
            assert isinstance(sym, Slots | Indexed)
            if isinstance(sym, Indexed):
                i, inside = position_in(sym)
                elements = for_all([i], implied(inside, typed(element, sym.at(i))))
            else:
                elements = every(
                    # A slot beyond the length may hold anything.
                    either_outside(i, sym.length, typed(element, slot))
                    for i, slot in enumerate(sym.slots)
                )
            return both(at_most(0, sym.length), within_capacity(type_, sym.length), elements)
        case Nothing():
            return True
        case _:
            assert_never(type_)


def _may_have_others(element: Type, sym: Sym) -> bool:
    """Return true if a computed set or bag may have values outside its table or `skeletons`."""
    assert isinstance(sym, Unordered)
    return not covers(element, sym.element) and not (is_small(element) and is_small(sym.element))


def _typed_with_others(type_: Set | Bag, sym: Unordered) -> Expr:
    """Do as `typed` for a set or bag whose own type of elements has further values."""
    no_others = for_every(
        wider(type_.element, sym.element),
        "x",
        lambda x: either(equal(sym.weight(x.value), sym.nothing), typed(type_.element, x.value)),
    )
    return every([no_others, typed(type_, type(sym)(type_.element, sym.weight))])


def has_unseen_capacity(type_: Type) -> bool:
    """Return true if the type has a capacity that `typed` omits: a set or bag of many values."""
    inner = (part for part in types_in(type_) if isinstance(part, Set | Bag))
    return any(
        has_capacity(collection) and not is_small(collection.element) for collection in inner
    )


def _typed_count(count: Any, may_occur: Expr) -> Expr:
    return both(count >= 0, implied(negated(equal(count, 0)), may_occur))


def _typed_variants(type_: Type, sym: Tagged) -> Iterator[Expr]:
    for number, fields in enumerate(sym.variants):
        if fields:
            types = field_types(type_, number)
            parts = every(typed(t, f) for t, f in zip(types, fields, strict=True))
            yield implied(sym.is_variant(number), parts)


def _is_some_variant(sym: Tagged) -> Expr:
    if isinstance(sym.tag, int) or len(sym.variants) == 2:
        return True
    return both(sym.tag >= 0, less(sym.tag, len(sym.variants)))
