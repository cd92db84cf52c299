"""Evaluates expressions over sets, bags, sequences and maps.

Sets and bags are kept ascending, so every result that might not be is sorted.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeAlias, assert_never

from modelcheck.interpreter.frame import Evaluator, Failed, Frame, Of, no_key, undefined
from modelcheck.model.error_text import empty_message, index_failure
from modelcheck.model.stopping import polling
from modelcheck.model.terms import (
    AsBag,
    At,
    BagOf,
    Combine,
    Concat,
    End,
    Extreme,
    In,
    IsEmpty,
    Lookup,
    Majority,
    MapOf,
    Multiplicity,
    Rest,
    SeqOf,
    SetOf,
    Size,
    Slice,
    Subset,
)
from modelcheck.model.types import Map
from modelcheck.model.values import key_positions, make_bag, make_set, values_of

Container: TypeAlias = (
    SetOf | BagOf | AsBag | SeqOf | MapOf | In | Subset | Combine | Size | IsEmpty | Extreme
    | Majority | At | Slice | End | Rest | Concat | Lookup | Multiplicity
)  # fmt: skip


def container_evaluator(term: Container, of: Of) -> Evaluator:
    """Build the evaluator of an expression that constructs, queries or indexes a collection."""
    match term:
        case SetOf():
            return _items(make_set, [of(each) for each in term.items])
        case BagOf():
            return _items(make_bag, [of(each) for each in term.items])
        case AsBag():
            return of(term.members)
        case SeqOf():
            return _items(tuple, [of(each) for each in term.items])
        case MapOf():
            return _map(term, of(term.body))
        case In():
            element, collection = of(term.element), of(term.collection)
            return lambda frame: element(frame) in collection(frame)
        case Subset():
            left, right = of(term.left), of(term.right)
            return lambda frame: set(left(frame)).issubset(right(frame))
        case Combine():
            return _combine(term, of)
        case Size():
            collection = of(term.collection)
            return lambda frame: len(collection(frame))
        case IsEmpty():
            collection = of(term.collection)
            return lambda frame: not collection(frame)
        case Extreme():
            return _extreme(term, of(term.collection))
        case Majority():
            members, universe = of(term.members), frozenset(values_of(term.of))
            return lambda frame: 2 * len(universe.intersection(members(frame))) > len(universe)
        case At():
            return _at(term, of)
        case Slice():
            return _slice(term, of)
        case End() | Rest():
            return _end(term, of(term.sequence))
        case Concat():
            left, right = of(term.left), of(term.right)
            return lambda frame: left(frame) + right(frame)
        case Lookup():
            return _lookup(term, of)
        case Multiplicity():
            bag, item = of(term.bag), of(term.item)
            return lambda frame: bag(frame).count(item(frame))
        case _:
            assert_never(term)


def _items(make: Callable[[list[Any]], tuple[Any, ...]], items: list[Evaluator]) -> Evaluator:
    return lambda frame: make([item(frame) for item in items])


def _map(term: MapOf, body: Evaluator) -> Evaluator:
    assert isinstance(term.type, Map)
    name, keys = term.name, values_of(term.type.key)

    def each(frame: Frame) -> Any:
        values = []
        for key in polling(keys):
            frame.names[name] = key
            values.append(body(frame))
        return tuple(values)

    return each


def _combine(term: Combine, of: Of) -> Evaluator:
    left, right = of(term.left), of(term.right)
    match term.operator:
        case "union":
            return lambda frame: make_set(left(frame) + right(frame))
        case "minus":
            return lambda frame: make_set(set(left(frame)).difference(right(frame)))
        case "intersect":
            return lambda frame: make_set(set(left(frame)).intersection(right(frame)))
        case _:
            assert_never(term.operator)


def _extreme(term: Extreme, collection: Evaluator) -> Evaluator:
    choose = min if term.which == "min" else max

    def extreme(frame: Frame) -> Any:
        numbers = collection(frame)
        if not numbers:
            raise undefined(empty_message(term.which, "collection"), term.span)
        return choose(numbers)

    return extreme


def _at(term: At, of: Of) -> Evaluator:
    sequence = of(term.sequence)
    index = of(term.index)
    span = term.span

    def at(frame: Frame) -> Any:
        elements, position = sequence(frame), index(frame)
        if not 1 <= position <= len(elements):
            raise Failed(index_failure(position, len(elements), span))
        return elements[position - 1]

    return at


def _slice(term: Slice, of: Of) -> Evaluator:
    sequence, low = of(term.sequence), of(term.low)
    if term.high is None:
        return lambda frame: sequence(frame)[max(1, low(frame)) - 1 :]
    high = of(term.high)

    def cut(frame: Frame) -> Any:
        elements = sequence(frame)
        start = low(frame)
        end = high(frame)
        return elements[max(1, start) - 1 : max(0, end)]

    return cut


def _end(term: End | Rest, sequence: Evaluator) -> Evaluator:
    parts: dict[str, Any] = {"first": 0, "last": -1, "rest": slice(1, None)}
    word = term.which if isinstance(term, End) else "rest"
    part = parts[word]

    def end(frame: Frame) -> Any:
        elements = sequence(frame)
        if not elements:
            raise undefined(empty_message(word, "sequence"), term.span)
        return elements[part]

    return end


def _lookup(term: Lookup, of: Of) -> Evaluator:
    map_ = of(term.map)
    key = of(term.key)
    key_type = term.key.type
    span = term.span
    map_type = term.map.type
    assert isinstance(map_type, Map)
    keys, positions = map_type.key, key_positions(map_type.key)

    def lookup(frame: Frame) -> Any:
        values, index = map_(frame), key(frame)
        position = positions.get(index)
        if position is None:
            raise no_key(keys, index, key_type, span)
        return values[position]

    return lookup
