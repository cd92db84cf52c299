"""Which states are in which level, in a word for each level.

States are counted in the order in which levels were finished; a level is from one
count to the next. Where a state with a given count lies in the arena is said by
pieces: with one thread there is one piece, with several a few for each large level.
"""

from __future__ import annotations

from array import array
from bisect import bisect_right
from operator import sub
from typing import TypeAlias

Range: TypeAlias = tuple[int, int]
"""Arena indices from the first to below the second."""


class Levels:
    """Levels that are known as a whole, the initial states first."""

    def __init__(self) -> None:
        self._bounds = array("Q", [0])
        self._all = self._expanded = 0
        self._piece_counts = array("Q")
        self._piece_starts = array("Q")

    def __len__(self) -> int:
        return len(self._bounds) - 1

    @property
    def states(self) -> int:
        """In all levels."""
        return self._bounds[-1]

    def within(self, levels: int) -> int:
        """How many states the first so many levels have together."""
        return self._bounds[levels]

    def size(self, depth: int) -> int:
        """How many states a level has, those outside the constraint included."""
        return self._bounds[depth + 1] - self._bounds[depth]

    def sizes(self, first: int) -> list[int]:
        """Those of the levels from a depth on."""
        return list(map(sub, self._bounds[first + 1 :], self._bounds[first:]))

    def spanning(self, first: int, end: int) -> list[Range]:
        """Where the states of the levels from `first` to below `end` lie, level by level."""
        return self.between(self._bounds[first], self._bounds[end])

    def ranges(self, depth: int) -> list[Range]:
        """Where a level's states lie; as sets of states, the same for any number of threads.

        Behind the last level: those that were found of one that was cut.
        """
        last = self._bounds[depth + 1] if depth < len(self) else self._all
        return self.between(self._bounds[depth], last)

    def expanded(self, depth: int) -> list[Range]:
        """Where those of them lie that were expanded, and perhaps a few more."""
        if depth < len(self) - 1 or not self._all:
            return self.ranges(depth)
        first = self._bounds[depth]
        return self.between(first, first + self._expanded) if depth < len(self) else []

    def between(self, first: int, last: int) -> list[Range]:
        """Where the states with these counts lie."""
        found = []
        piece = bisect_right(self._piece_counts, first) - 1
        while first < last:
            count, start = self._piece_counts[piece], self._piece_starts[piece]
            end = last
            if piece + 1 < len(self._piece_counts):
                end = min(last, self._piece_counts[piece + 1])
            found.append((start + first - count, start + end - count))
            first, piece = end, piece + 1
        return found

    # --- written by the search ---

    def add_piece(self, count: int, start: int) -> None:
        """From this count on, states lie in the arena from `start` on."""
        if self._piece_counts:
            last_count, last_start = self._piece_counts[-1], self._piece_starts[-1]
            if start - last_start == count - last_count:
                return
            if last_count == count:
                self._piece_starts[-1] = start
                return
        self._piece_counts.append(count)
        self._piece_starts.append(start)

    def end(self, states: int) -> None:
        """A level ends: so many states are now in all levels."""
        self._bounds.append(states)

    def cut(self, states: int, expanded: int) -> None:
        """A level does not end: so many states are known with those that were found of it, while
        so many of the level before were expanded.
        """
        self._all, self._expanded = states, expanded

    def end_many(self, counts: memoryview) -> None:
        """Levels end, at each of these counts (signed words)."""
        self._bounds.frombytes(counts.tobytes())
