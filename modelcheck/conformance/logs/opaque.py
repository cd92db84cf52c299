"""Relates numbers that a system picks, such as etcd's revisions, to those that the model counts.

The relation must keep the order and map 0 to 0; it is otherwise free. The *rank* of a logged number
is its position among all logged numbers of its type. The model's number is the rank plus an
*offset*, which grows with each number that the model used and no line mentions.
The order is kept exactly if offsets never decrease from rank to rank.

So a run only has to remember a few segments of ranks with their offsets. A log that mentions every
number needs one segment, however long it is.

A number that only events with `maybe` mention may never have been used. It gets a rank only in the
runs in which such an event has happened.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Mapping
from typing import NamedTuple, TypeAlias

from modelcheck.conformance.tracking.patterns import Opaque

Segments: TypeAlias = tuple[tuple[int, int, int], ...]
"""The (first rank, last rank, offset) of disjoint segments, in ascending order."""


class _Relation(NamedTuple):
    """What one run has established for one type.

    added  the numbers of `maybe` events that have a rank in this run, ascending
    """

    segments: Segments
    added: tuple[int, ...] = ()


Numbering: TypeAlias = tuple[_Relation, ...]
"""What one run has established, for each opaque type."""


class OpaqueNumbers:
    """The logged numbers of the opaque types of one run.

    numbers  for each type, the numbers of the events that certainly happened
    initial  the numbering of a run without steps
    """

    def __init__(self, numbers: Mapping[str, set[int]]) -> None:
        self._types: dict[str, tuple[int, list[int]]] = {}
        initial = []
        for position, (name, seen) in enumerate(numbers.items()):
            ordered = sorted(seen | {0})
            self._types[name] = (position, ordered)
            zero = bisect_left(ordered, 0)
            initial.append(_Relation(((zero, zero, -zero),)))
        self.initial: Numbering = tuple(initial)

    def related(
        self, numbering: Numbering, pairs: Iterable[tuple[Opaque, int]]
    ) -> Numbering | None:
        """Extend a numbering by pairs of a logged and a model number; None on a contradiction."""
        for logged, value in pairs:
            position, certain = self._types[logged.type_name]
            relation = _related(numbering[position], certain, logged.number, value)
            if relation is None:
                return None
            numbering = (*numbering[:position], relation, *numbering[position + 1 :])
        return numbering


def _related(relation: _Relation, certain: list[int], number: int, value: int) -> _Relation | None:
    segments, added = relation
    in_certain = bisect_left(certain, number)
    in_added = bisect_left(added, number)
    rank = in_certain + in_added
    if number not in (*certain[in_certain : in_certain + 1], *added[in_added : in_added + 1]):
        if any(first < rank <= last for first, last, _ in segments):
            return None  # the model has no number between those of its neighbours
        added = (*added[:in_added], number, *added[in_added:])
        # The larger numbers move up by one rank, and keep their numbers in the model.
        segments = tuple(
            (first + 1, last + 1, offset - 1) if first >= rank else (first, last, offset)
            for first, last, offset in segments
        )
    extended = _extended(segments, rank, value - rank)
    return None if extended is None else _Relation(extended, added)


def _extended(segments: Segments, rank: int, offset: int) -> Segments | None:
    position = bisect_left(segments, (rank + 1,))
    below = segments[:position]
    above = segments[position:]
    first = last = rank
    if below:
        start, end, known = below[-1]
        if rank <= end:
            return segments if offset == known else None
        if offset < known:
            return None
        if offset == known:  # then all ranks in between have this offset too
            first = start
            below = below[:-1]
    if above:
        _, end, known = above[0]
        if offset > known:
            return None
        if offset == known:
            last = end
            above = above[1:]
    return (*below, (first, last, offset), *above)
