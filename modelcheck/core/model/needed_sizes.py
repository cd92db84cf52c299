"""Passes inferred bounds from a finished check to the larger instances of its file.

An instance with more members, more faults or fewer rules usually has all runs of the smaller one,
and so needs at least its sizes. They are kept in memory only, and count as a guess: see
`engines/search/capacities.py`. So no verdict depends on which checks have run before.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from math import inf

from modelcheck.core.model.capacities import MODERATE, SIZES, Inferred, Raised

type Extent = Mapping[str, float]
"""How large a check is: see `Check.extent`."""


class NeededSizes:
    """The sizes that the finished checks of one file have needed."""

    def __init__(self) -> None:
        self._known: dict[frozenset[tuple[str, float]], Mapping[Inferred, int]] = {}

    def add(self, extent: Extent, sizes: Mapping[Inferred, int]) -> None:
        """Record the sizes with which a search has visited every state of a check."""
        self._known[frozenset(extent.items())] = sizes

    def guess_for(self, own: Extent, bounds: Iterable[Inferred]) -> Raised | None:
        """Return the sizes of the checks that are no larger; None if they are the smallest."""
        smallest = {bound: SIZES[bound.kind][0] for bound in bounds}
        guessed = dict(smallest)
        for extent, sizes in tuple(self._known.items()):  # another thread may add one
            if all(number <= own.get(name, -inf) for name, number in extent):
                for bound in guessed.keys() & sizes.keys():
                    # Whether a bound may pass `MODERATE` depends on the run that exceeds it.
                    guessed[bound] = max(guessed[bound], min(sizes[bound], MODERATE[bound.kind]))
        return None if guessed == smallest else Raised(guessed, is_raised=True, is_guess=True)
