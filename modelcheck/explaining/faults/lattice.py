"""Decides monotone properties at all points of a grid, from searches of a few points.

Each dimension is a fault, and its *levels* are the budgets to try, in ascending order. *Monotone*
means that a property which holds at a point holds at all points below it, and one which is
violated there is violated at all points above it. So if it holds at (1, 1), then (0, 0), (0, 1)
and (1, 0) need no search. A point is *open* while it has no verdict and has not been given up.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import product
from operator import le
from typing import TypeAlias

from modelcheck.core.results.outcome import VIOLATED, Outcome, Verdict, holding_in

Point: TypeAlias = tuple[int, ...]
"""A combination of budgets, as an index into the levels of each fault."""


class Lattice:
    """The verdicts of monotone properties at all points of a grid, from few searches.

    sizes   the number of levels in each dimension
    decide  searches a point; a property that it leaves out is undecided there
    """

    def __init__(
        self,
        sizes: Sequence[int],
        names: Sequence[str],
        decide: Callable[[Point], dict[str, Verdict]],
    ) -> None:
        self.names = names
        self._decide = decide
        self._points: list[Point] = sorted(product(*map(range, sizes)), key=sum)
        self._holds: dict[str, set[Point]] = {name: set() for name in names}
        self._violated: dict[str, set[Point]] = {name: set() for name in names}
        self._given_up: dict[str, set[Point]] = {name: set() for name in names}

    def record(self, point: Point, verdicts: Mapping[str, Verdict]) -> None:
        """Enter the verdicts at a point, and all that follow from them."""
        below = {
            other_point
            for other_point in self._points
            if all(map(le, other_point, point, strict=False))
        }
        above = {
            other_point
            for other_point in self._points
            if all(map(le, point, other_point, strict=False))
        }
        for name in verdicts.keys() & set(self.names):
            if verdicts[name] is Verdict.HOLDS:
                self._holds[name] |= below
            elif verdicts[name] in VIOLATED:
                self._violated[name] |= above
            else:  # larger budgets only make the search longer
                self._given_up[name] |= above
            assert self._holds[name].isdisjoint(self._violated[name]), f"{name} is not monotone"

    def explore(self, is_over: Callable[[], bool], first: Point | None = None) -> None:
        """Search until every point is decided, or lies above a search that did not finish.

        first  the point that matters most
        """
        if first is not None and any(self._is_open(name, first) for name in self.names):
            self._search(first)
        for name in self.names:
            # A large point that holds decides the most. But once a search has not finished, going
            # down from the top would run into the limit again and again.
            for point in reversed(self._points):
                if self._given_up[name] or is_over():
                    break
                if self._is_open(name, point):
                    self._search(point)
                    if point in self._violated[name]:
                        self._descend(name, point)
            for point in self._points:
                if self._is_open(name, point) and not is_over():
                    self._search(point)

    def _descend(self, name: str, point: Point) -> None:
        """Lower one budget after the other as far as the property stays violated."""
        for axis in range(len(point)):
            for level in range(point[axis]):
                lower = (*point[:axis], level, *point[axis + 1 :])
                if self._is_open(name, lower):
                    self._search(lower)
                if lower in self._violated[name]:
                    point = lower
                    break

    def _search(self, point: Point) -> None:
        self.record(point, dict.fromkeys(self.names, Verdict.UNDECIDED) | self._decide(point))

    def _is_open(self, name: str, point: Point) -> bool:
        return not any(point in n[name] for n in (self._holds, self._violated, self._given_up))

    def greatest_holding(self, *names: str) -> list[Point]:
        """Return the maximal points at which all these properties hold."""
        holds = set.intersection(*(self._holds[name] for name in names))
        return sorted(point for point in holds if holds.isdisjoint(_neighbours(point, 1)))

    def least_violated(self, name: str) -> list[Point]:
        """Return the minimal points at which a property is known to be violated."""
        return _minimal(self._violated[name])

    def least_undecided(self, name: str) -> list[Point]:
        """Return the minimal points at which a property has no verdict."""
        return _minimal(set(self._points) - self._holds[name] - self._violated[name])

    def is_minimal(self, name: str, point: Point) -> bool:
        """Return true if a property holds at every point below this one."""
        return self._holds[name].issuperset(_neighbours(point, -1))


def verdicts_of(outcome: Outcome) -> dict[str, Verdict]:
    """Return the verdicts of a search for `Lattice.record`.

    A property that only a fault triggers does hold without that fault, and a deadlock has a verdict
    of its own in the lattice.
    """
    verdicts = {result.name: result.verdict for result in outcome.results}
    holding = holding_in(outcome, even_vacuously=True)
    return {
        name: verdict if verdict in VIOLATED or name in holding else Verdict.UNDECIDED
        for name, verdict in verdicts.items()
    }


def _minimal(points: set[Point]) -> list[Point]:
    least = (point for point in points if points.isdisjoint(_neighbours(point, -1)))
    return sorted(least, key=lambda point: (sum(point), point))


def _neighbours(point: Point, by: int) -> Iterator[Point]:
    for axis, level in enumerate(point):
        if level + by >= 0:
            yield (*point[:axis], level + by, *point[axis + 1 :])
