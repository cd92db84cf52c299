"""Guesses the state after k more rounds, from the states in which several rounds have started."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from modelcheck.checking.hangs.loops.proof.collections import Log, Many, Stream
from modelcheck.checking.hangs.loops.proof.numbers import CannotTell, NotProved, affine, spanning
from modelcheck.checking.hangs.loops.tables import is_table
from modelcheck.core.model.model import Model
from modelcheck.core.model.types import INT, Bag, Int, Map, Option, Range, Seq, Set, Type, Union
from modelcheck.core.model.values import State, show, values_of
from modelcheck.core.results.trace import Growth

AHEAD = 2
"""The number of rounds after the round k = 0 that a guess needs."""

_RECENT = 3
"""A growing set lists the elements of so many rounds. The older ones are described by patterns."""


def guessed_state(model: Model, samples: Sequence[State]) -> State:
    """Return S(k), where S(0) is the sample `AHEAD` before the last. Raises NotProved."""
    if growth(model, samples[-AHEAD - 1], samples[-AHEAD]) is None:
        raise NotProved("two rounds differ in more than their numbers")
    types = [variable.whole_type for variable in model.variables] + [INT] * len(model.counters)
    columns = zip(*samples[-AHEAD - _RECENT - 1 :], strict=True)
    return tuple(_guessed(type_, column) for type_, column in zip(types, columns, strict=True))


def _guessed(type_: Type, samples: Sequence[Any]) -> Any:
    now, later = samples[-AHEAD - 1], samples[-AHEAD]
    if is_table(type_):
        entries = [table[1] for table in samples]
        return now[0], _many(entries) if len(now[1]) < len(later[1]) else extrapolated(
            now[1], later[1]
        )
    if isinstance(type_, Map):
        return tuple(_guessed(type_.value, column) for column in zip(*samples, strict=True))
    if isinstance(type_, Seq) and len(now) < len(later):
        return _log(*samples[-AHEAD - 1 :])
    if isinstance(type_, Set | Bag) and len(now) < len(later):
        return _many(samples)
    return extrapolated(now, later)


def extrapolated(now: Any, later: Any) -> Any:
    """Return the value that is `now` for k = 0 and `later` for k = 1. Raises NotProved."""
    return now if now == later else _zipped(now, _difference(now, later), affine)


def _difference(now: Any, later: Any) -> Any:
    return _zipped(now, later, lambda before, after: after - before)


def _zipped(first: Any, second: Any, combine: Any) -> Any:
    if not isinstance(first, tuple) and not isinstance(second, tuple):
        return combine(first, second)
    if not (isinstance(first, tuple) and isinstance(second, tuple) and len(first) == len(second)):
        raise NotProved("two rounds differ in more than their numbers")
    return tuple(_zipped(a, b, combine) for a, b in zip(first, second, strict=True))


def _many(samples: Sequence[tuple[Any, ...]]) -> Many:
    if len(samples) <= AHEAD + _RECENT:
        raise NotProved("too few rounds")
    bags = [Counter(sample) for sample in samples]
    old = [bags[n] & bags[n + _RECENT] for n in range(AHEAD + 1)]

    def listed(bag: Counter[Any]) -> tuple[Any, ...]:
        return tuple(sorted(bag.elements()))

    recent = extrapolated(listed(bags[_RECENT] - old[0]), listed(bags[_RECENT + 1] - old[1]))
    aging, next_aging = listed(old[1] - old[0]), listed(old[2] - old[1])
    fixed = old[0].copy()
    patterns = []
    for element, step in zip(aging, _difference(aging, next_aging), strict=True):
        newest = oldest = _zipped(element, step, lambda a, by: a - by)
        if not fixed[newest]:
            raise NotProved("too few rounds")
        fixed[newest] -= 1
        while (older := _zipped(oldest, step, lambda a, by: a - by)) != oldest and fixed[older]:
            fixed[older] -= 1
            oldest = older
        patterns.append(_zipped(oldest, _zipped(newest, step, affine), _spanning))
    return Many(tuple(sorted((*listed(fixed), *recent))), tuple(patterns))


def _spanning(oldest: int, newest: Any) -> Any:
    return spanning(oldest, newest) if oldest <= newest else spanning(newest, oldest)


def _log(now: tuple[Any, ...], later: tuple[Any, ...], last: tuple[Any, ...]) -> Log:
    gained = len(later) - len(now)
    for lost in range(len(now)):
        if now[lost:] != later[: len(now) - lost] or later[lost:] != last[: len(later) - lost]:
            continue
        added = lost + gained
        whole = now + later[-added:] + last[-added:]
        for period in (period for period in range(1, added + 1) if added % period == 0):
            front = _regular_from(whole, period)
            if front <= (0 if lost else len(now) - 1):
                block = whole[front : front + period]
                step = _difference(block, whole[front + period : front + 2 * period])
                stop = affine(len(now) - front, added)
                return Log(now[:front], Stream(block, step), affine(0, lost), stop, ())
    raise CannotTell("a sequence grows irregularly")


def _regular_from(items: tuple[Any, ...], period: int) -> int:
    """Return the first index from which each item rises by the same amount after `period` items."""

    def rise(index: int) -> Any:
        try:
            return _difference(items[index], items[index + period])
        except NotProved:
            return object()

    for index in reversed(range(len(items) - 2 * period)):
        if rise(index) != rise(index + period):
            return index + 1
    return 0


def growth(model: Model, before: State, after: State) -> tuple[Growth, ...] | None:
    """Say how a state differs after a round; None if more than numbers and sizes do."""
    found: list[Growth] = []
    try:
        for variable in model.variables:
            old, new = before[variable.position], after[variable.position]
            if (key := variable.owner.key) is None:
                found += _growth(variable.type, variable.full_name, old, new)
                continue
            assert isinstance(old, tuple) and isinstance(new, tuple)
            for member, *values in zip(values_of(key), old, new, strict=True):
                found += _growth(variable.type, f"{show(key, member)}.{variable.name}", *values)
    except NotProved:
        return None
    return tuple(dict.fromkeys(found))


def _growth(type_: Type, place: str, old: Any, new: Any) -> Iterator[Growth]:
    if old == new:
        return
    match type_:
        case Int() | Range():
            yield Growth(place, new - old, "number")
        case Union(_, variants) if old[0] == new[0]:
            for field, *values in zip(variants[old[0]].fields, old[1:], new[1:], strict=True):
                yield from _growth(field.type, f"{place}.{field.name}", *values)
        case Map(Int(), _) if len(old[1]) < len(new[1]):
            yield Growth(place, len(new[1]) - len(old[1]), "collection")
        case Map(Int(), item) if len(old[1]) == len(new[1]):
            for (_, before), (_, after) in zip(old[1], new[1], strict=True):
                yield from _growth(item, f"{place}[_]", before, after)
        case Map(key, item) if not is_table(type_):
            for at, *values in zip(values_of(key), old, new, strict=True):
                yield from _growth(item, f"{place}[{show(key, at)}]", *values)
        case Option(item) if old and new:
            yield from _growth(item, place, old[0], new[0])
        case Set() | Bag() | Seq() if len(old) < len(new):
            yield Growth(place, len(new) - len(old), "collection")
        case Set(item) | Bag(item) | Seq(item) if len(old) == len(new):
            for pair in zip(old, new, strict=True):
                yield from _growth(item, f"{place}[_]", *pair)
        case _:
            raise NotProved("two rounds differ in more than their numbers")
