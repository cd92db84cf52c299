"""Lowers expressions over sets, bags, sequences and maps, using the operations of `collections`.

`undefined_if`, `slot_of` and `position_in` emit a branch to the scope's error handler, so the code
after them runs only if the check has passed. The order of evaluation decides which error is seen.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeAlias, assert_never

from modelcheck.core.model.error_text import empty_message
from modelcheck.core.model.terms import (
    AsBag,
    At,
    BagOf,
    Collect,
    Combine,
    Concat,
    End,
    Extreme,
    Lookup,
    Majority,
    MapOf,
    Multiplicity,
    Rest,
    SeqOf,
    SetOf,
    Size,
    Slice,
    Term,
    Universe,
)
from modelcheck.core.model.types import Bag, Map, Range, Seq, Set, Type
from modelcheck.core.model.values import cardinality, values_of
from modelcheck.engines.native.ir import Flag, Operand
from modelcheck.engines.native.layout import is_bit_set
from modelcheck.engines.native.lower.bits import constant_value, new_buffer, placeholder
from modelcheck.engines.native.lower.collections import (
    as_bag,
    bag_of,
    combine,
    concat,
    contains,
    count_of,
    empty_list,
    extreme_of,
    finish_list,
    insert_sorted,
    is_empty,
    most_of,
    multiplicity,
    seq_of,
    set_of,
    slice_of,
)
from modelcheck.engines.native.lower.context import Context, dry_run
from modelcheck.engines.native.lower.domains import each_choice, each_member, evaluate_number
from modelcheck.engines.native.lower.enumeration import rank_of, unrank
from modelcheck.engines.native.lower.failures import position_in, slot_of, undefined_if
from modelcheck.engines.native.lower.parts import (
    bit_count,
    bits_value,
    element_at,
    entry_at,
    length_of,
    set_bit,
)
from modelcheck.engines.native.lower.polls import is_long, write_poll
from modelcheck.engines.native.lower.scope import Scope, Value, Word
from modelcheck.engines.native.lower.values import (
    MOST_UNROLLED_KEYS,
    if_fits,
    join_all,
    map_of,
    retype,
    set_type,
)
from modelcheck.support.source import Span

Container: TypeAlias = (
    SetOf | BagOf | AsBag | SeqOf | MapOf | Collect | Combine | Size | Extreme | Lookup
    | Multiplicity | At | Slice | End | Rest | Concat
)  # fmt: skip


def container_term(c: Context, term: Container, scope: Scope) -> Value:
    """Emit code that evaluates an expression that builds or queries a collection or a map."""
    match term:
        case SetOf(items) | BagOf(items) | SeqOf(items):
            return _literal(c, term, items, scope)
        case AsBag(members):
            return as_bag(c, c.evaluate(c, members, scope))
        case MapOf():
            return _map_of(c, term, scope)
        case Collect():
            return _collect(c, term, scope)
        case Combine(operator, left, right):
            a = c.evaluate(c, left, scope)
            return combine(c, operator, a, c.evaluate(c, right, scope))
        case Size(collection):
            value = c.evaluate(c, collection, scope)
            return Word(Range(0, most_of(value.type)), count_of(c, value))
        case Extreme(which, collection):
            value = c.evaluate(c, collection, scope)
            empty = is_empty(c, value)
            undefined_if(c, empty, scope, lambda _: empty_message(which, "collection"), term.span)
            return extreme_of(c, which, value)
        case Lookup():
            return _lookup(c, term, scope)
        case Multiplicity(bag, item):
            value = c.evaluate(c, bag, scope)
            times = multiplicity(c, value, c.evaluate(c, item, scope))
            return Word(Range(0, most_of(value.type)), times)
        case _:
            return _sequence(c, term, scope)


def _literal(c: Context, term: SetOf | BagOf | SeqOf, items: Sequence[Term], scope: Scope) -> Value:
    values = [c.evaluate(c, item, scope) for item in items]
    element = join_all(value.type for value in values)
    match term:
        case SetOf():
            return set_of(c, element, values)
        case BagOf():
            return bag_of(c, element, values)
        case SeqOf():
            return seq_of(c, element, values)
        case _:
            assert_never(term)


def _map_of(c: Context, term: MapOf, scope: Scope) -> Value:
    """Emit `each k in K: body`: code for each key up to `MOST_UNROLLED_KEYS`, else a loop.

    `map_of` calls back with the rank of a key, which is a Python int unless it emits a loop.
    """
    assert isinstance(term.type, Map)
    key = term.type.key
    if cardinality(key) > MOST_UNROLLED_KEYS:

        def entry(index: Operand, scope: Scope = scope) -> Value:
            if is_long(c, c.weights.of(term)):
                write_poll(c, c.weights.of(term.body))
            return c.evaluate(c, term.body, scope.bind(term.name, unrank(c, key, index)))

        # The map's layout depends on the type of the body, which is known only from lowering it.
        # The code of this first attempt is discarded.
        with dry_run(c, scope) as dry:
            type_ = entry(c.f.name("key"), dry).type
        return map_of(c, Map(key, type_), entry)
    entries: list[Value] = []
    for k in values_of(key):
        entries.append(c.evaluate(c, term.body, scope.bind(term.name, constant_value(c, key, k))))
    value_type = join_all(value.type for value in entries)
    return map_of(c, Map(key, value_type), lambda i: retype(c, entries[int(i)], value_type))


def _collect(c: Context, term: Collect, scope: Scope) -> Value:
    """Emit the set comprehension `{head | binders}`."""
    assert isinstance(term.type, Set)
    element = term.type.element
    # The type has space for as many elements as there can be, so no insertion needs a check.
    to = set_type(element, c.sizes.most_elements(term, scope.most_of))
    bits = is_bit_set(to)
    # `base` points to a zeroed buffer. Only a list needs `count`, the stack cell with its length.
    base, count = (new_buffer(c, to), "") if bits else empty_list(c, to)

    def one(inner: Scope) -> None:
        value = retype(c, c.evaluate(c, term.head, inner), element)
        if bits:
            set_bit(c, base, rank_of(c, value))
        else:
            insert_sorted(c, base, count, to, value, distinct=True)

    each_choice(c, term.binders, scope, one, c.weights.of(term.head))
    return bits_value(c, base, to) if bits else finish_list(c, base, count, to)


def is_member(c: Context, element: Term, collection: Term, scope: Scope) -> Flag:
    """Emit code that evaluates the expression `element in collection`."""
    value = c.evaluate(c, element, scope)
    # The set of all values of a type need not be built.
    if isinstance(collection, Universe):
        return _fits(c, value, collection.of)
    return contains(c, c.evaluate(c, collection, scope), value)


def _fits(c: Context, value: Value, type_: Type) -> Flag:
    """Emit a test that a value is within the ranges and capacities of a type."""
    return c.f.truth(if_fits(c, value, type_, lambda _: 1))


def is_majority(c: Context, term: Majority, scope: Scope) -> Flag:
    """Emit a test that a collection contains more than half of the values of a type."""
    f = c.f
    members = c.evaluate(c, term.members, scope)
    half = cardinality(term.of) // 2  # up to 2^63, so the comparisons are unsigned
    assert isinstance(members.type, Set | Bag | Seq)
    # A set without a bound is a bit set, and here all its elements are of the right type.
    if members.type == Set(term.of):
        return f.icmp("ugt", bit_count(c, members), half)
    count = f.cell(0, "members")

    def one(element: Value) -> None:
        f.store(f.add(if_fits(c, element, term.of, lambda _: 1), f.load(count)), count)

    # A repeated element counts once, and one outside the type not at all. 8 is the weight of `one`.
    each_member(c, members, one, 8, occurrences=False)
    return f.icmp("ugt", f.load(count), half)


def _lookup(c: Context, term: Lookup, scope: Scope) -> Value:
    """Emit `map[key]`, which is undefined for a key outside the map's key type."""
    map_ = c.evaluate(c, term.map, scope)
    key = c.evaluate(c, term.key, scope)
    assert isinstance(map_.type, Map)
    return entry_at(c, map_, slot_of(c, map_.type.key, key, scope, term.span))


def _sequence(c: Context, term: At | Slice | End | Rest | Concat, scope: Scope) -> Value:
    """Emit an operation on sequences.

    The language counts from 1, and a slice includes both ends. `element_at` and `slice_of` count
    from 0, and `slice_of` excludes its end. It gives an empty sequence if the start is beyond that.
    """
    f = c.f
    match term:
        case At():
            sequence = c.evaluate(c, term.sequence, scope)
            index = evaluate_number(c, term.index, scope)
            return _at(c, sequence, index, scope, term.span)
        case End(which, inner):
            sequence = c.evaluate(c, inner, scope)
            _not_empty(c, sequence, which, scope, term.span)
            length = length_of(c, sequence)
            return element_at(c, sequence, 0 if which == "first" else f.sub(length, 1))
        case Rest(inner):
            sequence = c.evaluate(c, inner, scope)
            _not_empty(c, sequence, "rest", scope, term.span)
            return slice_of(c, sequence, 1, length_of(c, sequence))
        case Slice(inner, low, high):
            sequence = c.evaluate(c, inner, scope)
            start = evaluate_number(c, low, scope)
            end = length_of(c, sequence)
            if high is not None:
                end = _clamped(c, evaluate_number(c, high, scope), end)
            start = f.select(f.icmp("slt", start, 1), 0, f.sub(start, 1))
            return slice_of(c, sequence, start, end)
        case Concat(left, right):
            sequence = c.evaluate(c, left, scope)
            return concat(c, sequence, c.evaluate(c, right, scope))
        case _:
            assert_never(term)


def _at(c: Context, sequence: Value, index: Operand, scope: Scope, span: Span | None) -> Value:
    """Emit `sequence[index]`, counted from 1, which is undefined outside the sequence."""
    position = position_in(c, sequence, index, scope, span)
    assert isinstance(sequence.type, Seq)
    # The index is already known to be outside, so the value will never be used.
    if not c.f.reachable:
        return placeholder(c, sequence.type.element)
    return element_at(c, sequence, position)


def _not_empty(c: Context, sequence: Value, word: str, scope: Scope, span: Span | None) -> None:
    """Emit an `undefined` error for an empty sequence; `word` names the operation."""
    empty = c.f.icmp("eq", length_of(c, sequence), 0)
    undefined_if(c, empty, scope, lambda _: empty_message(word, "sequence"), span)


def _clamped(c: Context, number: Operand, length: Operand) -> Operand:
    f = c.f
    number = f.select(f.icmp("slt", number, 0), 0, number)
    return f.select(f.icmp("sgt", number, length), length, number)
