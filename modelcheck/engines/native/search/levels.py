"""Records which stored states belong to each breadth-first level, in one word per level.

States are counted in the order in which their levels were finished, so a level is an interval of
counts. *Pieces* map counts to indices in the arena. A search with one thread has a single piece;
with several threads there are a few for each large level.

Each thread fills blocks of the arena by itself, which leaves gaps.
With the pieces (count 0, index 0) and (count 10, index 1024), state number 12 is at index 1026.
"""

from __future__ import annotations

from array import array
from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from operator import sub
from typing import TypeAlias

from modelcheck.core.results.estimate import Estimate, estimate

Range: TypeAlias = tuple[int, int]
"""A half-open range of arena indices."""


class Levels:
    """The sizes and arena positions of a breadth-first search's finished levels."""

    def __init__(self) -> None:
        # Level d has the states numbered from `_bounds[d]` to below `_bounds[d + 1]`.
        self._bounds = array("Q", [0])
        # Both stay 0 unless the search stops within a level: see `cut`.
        self._all = self._expanded = 0
        self._piece_counts = array("Q")
        self._piece_starts = array("Q")
        self._filled: dict[int, tuple[int, Sequence[int]]] = {}

    def __len__(self) -> int:
        return len(self._bounds) - 1

    @property
    def states(self) -> int:
        """The total number of states in all finished levels."""
        return self._bounds[-1]

    @property
    def last_size(self) -> int:
        """The number of states in the last finished level."""
        return self.size(len(self) - 1)

    @property
    def last_ranges(self) -> list[Range]:
        """The arena ranges of the last finished level."""
        return self.ranges(len(self) - 1)

    def within(self, levels: int) -> int:
        """Return the total number of states in the first `levels` levels."""
        return self._bounds[levels]

    def size(self, depth: int) -> int:
        """Return the number of states at `depth`, including those outside the constraint."""
        return self._bounds[depth + 1] - self._bounds[depth]

    def sizes(self, first: int) -> list[int]:
        """Return the number of states in each level from depth `first` on."""
        return list(map(sub, self._bounds[first + 1 :], self._bounds[first:], strict=False))

    def spanning(self, first: int, end: int) -> list[Range]:
        """Return the arena ranges of the levels in `range(first, end)`, in level order."""
        return self.between(self._bounds[first], self._bounds[end])

    def ranges(self, depth: int) -> list[Range]:
        """Return the arena ranges that hold the states at `depth`.

        The set of states is the same for any number of threads. For the depth just past the last
        finished level, the ranges hold the states found so far in the unfinished level.
        """
        last = self._bounds[depth + 1] if depth < len(self) else self._all
        return self.between(self._bounds[depth], last)

    def expanded(self, depth: int) -> list[Range]:
        """Return arena ranges that cover the expanded states at `depth`, and perhaps a few more."""
        if depth < len(self) - 1 or not self._all:
            return self.ranges(depth)
        first = self._bounds[depth]
        return self.between(first, first + self._expanded) if depth < len(self) else []

    def from_discoverer(self, depth: int, index: int) -> list[Range]:
        """Return a suffix of the level at `depth` that has a step to the state at `index`.

        That state must lie in the next level. Such a step is usually near the suffix's start.
        """
        chunk, filled = self._filled.get(depth, (0, ()))
        skipped = next((number for number, end in enumerate(filled) if end > index), 0)
        return self.between(self._bounds[depth] + skipped * chunk, self._bounds[depth + 1])

    def between(self, first: int, last: int) -> list[Range]:
        """Return the arena ranges of the states numbered `first` to `last - 1` in level order."""
        found = []
        piece = bisect_right(self._piece_counts, first) - 1
        while first < last:
            count = self._piece_counts[piece]
            start = self._piece_starts[piece]
            end = last
            if piece + 1 < len(self._piece_counts):
                end = min(last, self._piece_counts[piece + 1])
            found.append((start + first - count, start + end - count))
            first = end
            piece = piece + 1
        return found

    def estimate(self, later: Sequence[int], now: int) -> Estimate | None:
        """Return the estimated size of the whole search, if there are enough levels for that.

        later  the total of stored states after each finished level that is not yet recorded here
        now    the total at present
        """

        def within(count: int) -> int:
            entry = count - len(self) - 1
            return self.within(count) if entry < 0 else later[entry]

        return estimate(within, len(self) + len(later), max(1, now))

    # --- written by the search ---

    def add_piece(self, count: int, start: int) -> None:
        """Record that the states from number `count` on lie in the arena from index `start` on."""
        if self._piece_counts:
            last_count = self._piece_counts[-1]
            last_start = self._piece_starts[-1]
            if start - last_start == count - last_count:
                return
            if last_count == count:
                self._piece_starts[-1] = start
                return
        self._piece_counts.append(count)
        self._piece_starts.append(start)

    def note_discoveries(self, chunk: int, filled: Sequence[int]) -> None:
        """Keep `Job.filled` of the expansion of the last level, in chunks of `chunk` states."""
        self._filled[len(self) - 1] = (chunk, filled)

    def end(self, states: int) -> None:
        """Finish a level; `states` is the new total over all levels."""
        self._bounds.append(states)

    def cut(self, states: int, expanded: int) -> None:
        """Record that the search stopped in the middle of a level.

        states    the total number of states, including those of the unfinished level
        expanded  the number of states of the last finished level that were expanded
        """
        self._all = states
        self._expanded = expanded

    def end_many(self, counts: memoryview) -> None:
        """Finish several levels, given the running total of states after each as 64-bit words."""
        self._bounds.frombytes(counts.tobytes())


def chunks(ranges: Iterable[Range], size: int) -> Iterator[Range]:
    """Cut arena ranges at every multiple of `size`."""
    for first, end in ranges:
        while first < end:
            stop = min(end, first - first % size + size)
            yield first, stop
            first = stop


def without(ranges: Sequence[Range], holes: Sequence[Range]) -> list[Range]:
    """Remove disjoint holes, each within one of the disjoint ranges; return the rest, ascending."""
    firsts = sorted([*(first for first, _ in ranges), *(end for _, end in holes)])
    ends = sorted([*(end for _, end in ranges), *(first for first, _ in holes)])
    return [(first, end) for first, end in zip(firsts, ends, strict=True) if first < end]


def length(ranges: Iterable[Range]) -> int:
    """Return the number of indices in arena ranges."""
    return sum(end - first for first, end in ranges)
