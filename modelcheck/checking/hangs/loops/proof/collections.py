"""Collections that gain elements in each round, for all rounds k >= 0 at once.

Neither is a tuple, so the interpreter cannot count or list their elements by accident.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import filterfalse, pairwise
from math import inf
from typing import Any, NamedTuple

from modelcheck.checking.hangs.loops.proof.numbers import (
    Affine,
    CannotTell,
    Line,
    NotProved,
    Opaque,
    at_least,
    between,
    ends,
    is_exact,
    is_plain,
    spanning,
)
from modelcheck.checking.hangs.loops.tables import leaves, replaced


class Many(Opaque):
    """A set, a bag or the entries of a table: the `listed` elements, and a *rest*.

    patterns  values with inexact numbers. Each element of the rest matches one of them, and each of
              them matches an element of the rest. Two collections with this very tuple have the
              same rest
    """

    __slots__ = ("listed", "patterns")

    def __init__(self, listed: tuple[Any, ...], patterns: tuple[Any, ...]) -> None:
        self.listed = listed
        self.patterns = patterns

    def examples(self) -> Iterator[Any]:
        """Yield one value for each pattern, which stands for every element that matches it."""
        # Copies, because Python takes an object as equal to itself, and two elements need not be.
        return map(_copied, self.patterns)

    def __bool__(self) -> bool:  # type: ignore[override]
        return True

    def __contains__(self, element: Any) -> bool:
        return element in self.listed or element in self.examples()

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Many) and other.patterns is self.patterns:
            return self.listed == other.listed  # `changed` never lists an element of a set's rest
        if isinstance(other, tuple) and len(other) < max(1, len(self.listed)):
            return False
        return self._reject()

    __hash__ = Opaque._reject

    def size(self) -> Any:
        """Return a lower bound on the number of elements."""
        return at_least(max(1, len(self.listed)))

    def count(self, element: Any) -> int:
        """Return how often a bag holds an element that is not in the rest."""
        self._require_outside_rest(element)
        return self.listed.count(element)

    def changed(self, removed: Iterable[Any], added: Iterable[Any], *, is_bag: bool) -> Many:
        """Return the collection after `-=` and `+=`. The rest must not be affected."""
        listed = list(self.listed)
        for element in removed:
            if not (is_bag and element in listed):
                self._require_outside_rest(element)
            if element in listed:
                listed.remove(element)
        for element in added:
            if not is_bag and element not in listed:
                self._require_outside_rest(element)
            if is_bag or element not in listed:
                listed.append(element)
        return Many(tuple(sorted(listed)), self.patterns)

    def value_at(self, key: Any, default: Any) -> Any:
        """Return the value of a table with these entries at a key."""
        first, *others = self.values_at(key, default)
        return self._reject() if others else first

    def values_at(self, key: Any, default: Any) -> list[Any]:
        """List the values that a table with these entries may have at a key."""
        found: list[Any] = []
        for at, value in (*self.listed, *self.examples()):
            try:
                if at == key:
                    return [value]
            except CannotTell:
                found.append(value)
        values = [*found, default]
        return [*dict.fromkeys(filter(is_plain, values)), *filterfalse(is_plain, values)]

    def with_entries(self, key: Any, entries: tuple[Any, ...]) -> Many:
        """Return the entries of a table with these in place of that for a key outside the rest."""
        if any(at == key for at, _ in self.examples()):
            self._reject()
        return Many(replaced(self.listed, key, entries), self.patterns)

    def _require_outside_rest(self, element: Any) -> None:
        if element in self.examples():
            self._reject()


def _copied(value: Any) -> Any:
    if isinstance(value, tuple):
        return tuple(map(_copied, value))
    return Affine(value.low, value.high) if isinstance(value, Affine) else value


def is_covered(value: Any, pattern: Any) -> bool:
    """Return true if, for every k, the pattern subsumes the value."""
    if isinstance(pattern, tuple):
        is_alike = isinstance(value, tuple) and len(value) == len(pattern)
        return is_alike and all(map(is_covered, value, pattern, strict=False))
    if not isinstance(value, int | Affine):
        return False
    (low, high), (least, most) = ends(value), ends(pattern)
    return low.plus(least.times(-1)).is_at_least(0) and most.plus(high.times(-1)).is_at_least(0)


class Stream(NamedTuple):
    """An endless sequence of plain values: `block`, then `block + step`, and so on.

    step  has the structure of `block`, with the amount by which each number rises
    """

    block: tuple[Any, ...]
    step: tuple[Any, ...]

    def item(self, index: Any) -> Any:
        """Return the item at a plain or affine index, counted from 0."""
        period = len(self.block)
        if period == 1:  # the index may then be inexact
            return _stepped(self.block[0], self.step[0], index)
        return _stepped(self.block[index % period], self.step[index % period], index // period)


def _stepped(value: Any, step: Any, times: Any) -> Any:
    if isinstance(value, tuple):
        return tuple(_stepped(part, by, times) for part, by in zip(value, step, strict=True))
    return value + times * step if step else value


class Log(Opaque):
    """The sequence of `front`, the items `start` to `stop - 1` of a stream, and `back`.

    `start` and `stop` are exact, and in no round is the part of the stream empty.
    """

    __slots__ = ("back", "front", "start", "stop", "stream")

    def __init__(
        self, front: tuple[Any, ...], stream: Stream, start: Any, stop: Any, back: tuple[Any, ...]
    ) -> None:
        if not (is_exact((start, stop)) and start < stop):
            raise CannotTell("a growing sequence may be used up")
        # Items that continue the stream become part of it, so that equal sequences look alike.
        while back and is_covered(back[0], stream.item(stop)):
            stop, back = stop + 1, back[1:]
        self.front = front
        self.stream = stream
        self.start = start
        self.stop = stop
        self.back = back

    def size(self) -> Any:
        """Return the length."""
        return len(self.front) + (self.stop - self.start) + len(self.back)

    def __bool__(self) -> bool:  # type: ignore[override]
        return True

    def __contains__(self, element: Any) -> bool:
        return element in self.elements()

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Log) and other._parts() == self._parts():
            return True
        if self.size() != size_of(other):
            return False
        return self._reject()

    def _parts(self) -> tuple[Any, ...]:
        return self.stream, self.start, self.stop, self.front, self.back

    __hash__ = Opaque._reject

    def __add__(self, other: Any) -> Log:
        return Log(self.front, self.stream, self.start, self.stop, (*self.back, *other))

    def __radd__(self, other: Any) -> Log:
        return Log((*other, *self.front), self.stream, self.start, self.stop, self.back)

    def __getitem__(self, index: Any) -> Any:  # type: ignore[override]
        """Index or slice like a tuple. A slice has a start, and only a plain index can be -1."""
        if isinstance(index, slice):
            return self._cut(index.start, self.size() if index.stop is None else index.stop)
        if isinstance(index, int) and index == -1:
            index = self.size() - 1
        if index < len(self.front):
            return self.front[index]
        position = index - len(self.front) + self.start
        if position < self.stop:
            return self.stream.item(position)
        return self.back[position - self.stop]

    def _cut(self, first: Any, end: Any) -> Any:
        size = self.size()
        first, end = min(first, size), min(end, size)
        if end <= first or isinstance(end - first, int):
            return tuple(self[first + n] for n in range(max(0, end - first)))
        skipped = len(self.front)
        front = self.front[first:] if first < skipped else ()
        start = self.start + max(0, first - skipped)
        stop = self.start + end - skipped
        back = self.back[: stop - self.stop] if stop > self.stop else ()
        return Log(front, self.stream, start, min(stop, self.stop), back)

    def elements(self) -> Many:
        """Return the elements as a bag."""
        period = len(self.stream.block)
        listed = interval(self.start, self.stop - 1).listed
        first, last = self.start + _LISTED_AT_EACH_END, self.stop - 1 - _LISTED_AT_EACH_END
        if last - first + 1 < period:
            raise NotProved("a pattern would match nothing in the first round")
        patterns = []
        for position, (item, step) in enumerate(zip(*self.stream, strict=True)):
            # The blocks in which this position lies between `first` and `last`.
            blocks = spanning((first - position - 1) // period + 1, (last - position) // period)
            patterns.append(_stepped(item, step, blocks))
        return Many((*self.front, *map(self.stream.item, listed), *self.back), tuple(patterns))


_LISTED_AT_EACH_END = 3


def interval(low: Any, high: Any) -> Many:
    """Return the range from `low` to `high`, which grows with each round."""
    if not (is_exact((low, high)) and high - low >= 2 * _LISTED_AT_EACH_END):
        raise NotProved("an interval is too short in the first round")
    first = [low + n for n in range(_LISTED_AT_EACH_END)]
    last = [high - n for n in reversed(range(_LISTED_AT_EACH_END))]
    return Many((*first, *last), (spanning(first[-1] + 1, last[0] - 1),))


def size_of(collection: Any) -> Any:
    """Return the number of elements of a plain or growing collection."""
    return collection.size() if isinstance(collection, Many | Log) else len(collection)


def lines_in(value: Any) -> frozenset[Line]:
    """Return the finite ends of all numbers in a value."""
    return frozenset(line for n in _numbers_in(value) for line in ends(n) if line.start != inf)


@lru_cache(maxsize=256)
def numbers_from(least: Line, lines: frozenset[Line]) -> tuple[Any, Many]:
    """Divide the numbers from `least` upwards into those near some lines, and the rest.

    Each pattern lies between two neighbours, so that it compares with all of them.
    """
    low = between(least, least)
    near_lines = sorted({least, *lines, *(line.plus(Line(1)) for line in lines)})
    points = sorted(n for line in near_lines if (n := between(line, line)) >= low)
    listed, patterns = [*points, points[-1] + 1], list[Any]()
    for below, above in pairwise(points):
        if above - below > 1:
            inner = spanning(below + 1, above - 1)
            (listed if is_exact(inner) else patterns).append(inner)
    near = Many(tuple(sorted(listed)), tuple(patterns)) if patterns else tuple(sorted(listed))
    return near, Many((), (at_least(points[-1] + 2),))


def _numbers_in(value: Any) -> Iterator[Any]:
    for leaf in leaves(value):
        if isinstance(leaf, Many):
            yield from _numbers_in((leaf.listed, leaf.patterns))
        else:
            yield leaf.size() if isinstance(leaf, Log) else leaf
