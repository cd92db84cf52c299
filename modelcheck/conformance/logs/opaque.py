"""Relates numbers that a system picks, such as etcd's revisions, to those that the model counts.

The relation must keep the order and map 0 to 0; it is otherwise free. The *rank* of a logged number
is its position among all logged numbers of its type, counted from the position of 0. The model's
number is the rank plus an *offset*: the count of the smaller numbers that the model used and no
line mentions. The order is kept exactly if offsets never decrease from rank to rank.

So a run only has to remember a few segments of ranks with their offsets. A log that mentions every
number needs one segment, however long it is.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Mapping
from typing import TypeAlias

from modelcheck.conformance.patterns import Opaque

Segments: TypeAlias = tuple[tuple[int, int, int], ...]
"""The (first rank, last rank, offset) of disjoint segments, in ascending order."""

Numbering: TypeAlias = tuple[Segments, ...]
"""What one run has established, for each opaque type."""


class OpaqueNumbers:
    """The logged numbers of the opaque types of one run.

    initial  the numbering of a run without steps
    """

    def __init__(self, numbers: Mapping[str, set[int]]) -> None:
        self._types: dict[str, tuple[int, list[int], int]] = {}
        for position, (name, seen) in enumerate(numbers.items()):
            ordered = sorted(seen | {0})
            self._types[name] = (position, ordered, bisect_left(ordered, 0))
        self.initial: Numbering = (((0, 0, 0),),) * len(numbers)

    def related(
        self, numbering: Numbering, pairs: Iterable[tuple[Opaque, int]]
    ) -> Numbering | None:
        """Extend a numbering by pairs of a logged and a model number; None on a contradiction."""
        for logged, value in pairs:
            position, ordered, zero = self._types[logged.type_name]
            rank = bisect_left(ordered, logged.number) - zero
            segments = _extended(numbering[position], rank, value - rank)
            if segments is None:
                return None
            if segments is not numbering[position]:
                numbering = (*numbering[:position], segments, *numbering[position + 1 :])
        return numbering


def _extended(segments: Segments, rank: int, offset: int) -> Segments | None:
    position = bisect_left(segments, (rank + 1,))
    below, above = segments[:position], segments[position:]
    first = last = rank
    if below:
        start, end, known = below[-1]
        if rank <= end:
            return segments if offset == known else None
        if offset < known:
            return None
        if offset == known:  # then all ranks in between have this offset too
            first, below = start, below[:-1]
    if above:
        _, end, known = above[0]
        if offset > known:
            return None
        if offset == known:
            last, above = end, above[1:]
    return (*below, (first, last, offset), *above)
