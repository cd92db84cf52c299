"""What a breadth-first search has found so far, wherever its states are: counts and events."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import TypeAlias

from attrs import evolve

from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.search.checkpoint import LevelRecord
from modelcheck.engines.native.search.searcher import Counts

INITIAL = -1
"""The number of the expansion that finds the initial states."""

NEVER = -2
"""The value of `first_hit` for an event that no expansion has seen."""

Decided: TypeAlias = Callable[[Sequence[int]], bool]
"""A callback that returns true if the search may stop, given `first_hit` for each event."""


class LevelTally:
    """The counts and events of a search. Only these methods change them, called by a `LevelStore`.

    levels      the number of finished levels
    exact       the counts of those levels
    frontier    the number of inside states in the last of them, which are still to be expanded
    is_partial  a further level has been begun, and is not finished
    first_hit   for each event, the number of the expansion that first saw it: d if a step from a
                state of level d did, or one of the states discovered by it; INITIAL; NEVER
    """

    def __init__(self, config: KernelConfig) -> None:
        self.levels = 0
        self.exact = Counts.zero(config.actions)
        self.frontier = 0
        self.is_partial = False
        self.first_hit = [NEVER] * config.hits

    def begin_level(self) -> None:
        """Note that the last level is being expanded, or that the initial states are listed."""
        self.is_partial = True

    def end_level(self, counts: Counts) -> None:
        """Finish one level; `counts` are those of the whole search with it."""
        self.end_levels(1, counts, counts.stored - self.exact.stored)

    def end_levels(self, levels: int, counts: Counts, frontier: int) -> None:
        """Finish several levels, of which the last has `frontier` inside states."""
        self.levels += levels
        # The depth counts levels with inside states, and only the last level can have none.
        self.exact = evolve(counts, depth=self.exact.depth + levels - (not frontier))
        self.frontier = frontier
        self.is_partial = False

    def discard_level(self) -> None:
        """Forget the unfinished level, if there is one, with the events that only it has seen."""
        self.is_partial = False
        begun = self.levels - 1
        self.first_hit = [NEVER if depth == begun else depth for depth in self.first_hit]

    def note(self, events: Iterable[int]) -> None:
        """Attribute the events that are new to the latest expansion, finished or not."""
        self.first_hit = self.first_hit_with(events)

    def first_hit_with(self, events: Iterable[int]) -> list[int]:
        """Return `first_hit` as it would be after `note`, without changing it."""
        first_hit = self.first_hit.copy()
        for event in events:
            if first_hit[event] == NEVER:
                first_hit[event] = self._expansion
        return first_hit

    @property
    def _expansion(self) -> int:
        # If the expansion has finished, the level that it discovered is already the last one.
        return self.levels - (1 if self.is_partial else 2)

    def adopt(self, record: LevelRecord) -> None:
        """Finish the levels of a record, which a cluster or an earlier search has found."""
        assert record.first == self.levels
        self.levels = record.end
        self.exact = record.counts
        self.frontier = record.inside
        self.is_partial = False
        self.note(record.hits)

    def record(self, sizes: Sequence[int]) -> LevelRecord:
        """Return the record of the last finished levels, which have these numbers of states."""
        # If a further level was begun, the last finished one had no new event.
        hits = [
            event
            for event, expansion in enumerate(self.first_hit)
            if expansion == self._expansion and not self.is_partial
        ]
        return LevelRecord(self.levels - len(sizes), sizes, self.frontier, self.exact, hits)
