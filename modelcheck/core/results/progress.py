"""Progress reports of a running search.

The search is breadth-first, and a *level* is the set of states at one depth.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple, TypeAlias

from attrs import evolve, field

from modelcheck.core.model.model import Model
from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.outcome import Coverage, Machines, PropertyResult
from modelcheck.support.lazy_attrs import frozen

_LONG_SECONDS = 20
_LONG_REST_SECONDS = 60
"""A search is long if it has run for the first time, and is not expected to end within the second.

If its size cannot be estimated yet, it must have run for the second.
"""


@frozen
class Decided:
    """What the covering search has decided while the check's own search goes on.

    holding    the names of the properties that hold
    only_open  if deadlock is ruled out too, the properties that are left
    listed     those of them for which the check has an expectation of its own
    """

    holding: tuple[str, ...]
    only_open: tuple[str, ...] | None = None
    listed: tuple[str, ...] = ()


class Exercised(NamedTuple):
    """The parts of a model that some runs have used.

    coverage  that of each of its properties
    counts    of each action's enabled instances, followed by `Stats.at_limits`
    """

    model: Model
    coverage: tuple[tuple[Coverage, ...], ...]
    counts: tuple[int, ...]


@frozen
class Snapshot:
    """A progress report: the current counts of a running search, approximate with several threads.

    frontier  the number of states in the level that is being expanded
    expanded  how many of those have been expanded
    bytes     memory for states and the table of visited states; 0 if unknown
    violated  the unexpected violations in the finished levels, without traces
    checking  what is being checked instead of the search, such as a property after its end;
              `frontier` and `expanded` then count the states visited for that
    stored    the number of states after symmetry reduction; 0 if unknown
    estimate  the estimated size of the whole search; None if there is none yet
    machines  statistics of the cluster, once it has taken over
    seen      the names of all that the finished levels violate, whether expected or not
    sampled   the violations that random runs beside the search have found, with their traces
    disk      the size in bytes of the file of states; 0 while the search is in memory
    work      that of a native search's finished levels, in word steps; 0 if unknown
    goals     the names of the `reachable` properties that the finished levels have not reached
    decided   what the covering search has shown meanwhile; None if nothing
    exercised  what the finished levels of a native search have used; None if unknown
    runs      for a check that asks for random runs: how many are made, and how many are wanted
    phase     the phase of the check, unless this is its own search or its sampling
    """

    distinct: int
    generated: int
    depth: int
    frontier: int
    expanded: int
    bytes: int
    seconds: float
    violated: tuple[PropertyResult, ...] = ()
    checking: str | None = None
    stored: int = 0
    estimate: Estimate | None = None
    machines: Machines | None = None
    seen: tuple[str, ...] = ()
    sampled: tuple[PropertyResult, ...] = ()
    disk: int = 0
    work: int = 0
    goals: tuple[str, ...] = ()
    decided: Decided | None = None
    runs: tuple[int, int] | None = None
    phase: str | None = None
    exercised: Exercised | None = field(default=None, repr=False)

    @property
    def is_long(self) -> bool:
        """True if the search has kept the user waiting, and its end is not in sight."""
        has_ended = self.depth > 0 and self.frontier == 0  # traces are being built
        if self.seconds < _LONG_SECONDS or self.checking is not None or has_ended:
            return False
        guess = self.estimate
        if guess is not None and self.seconds * (guess.factor - 1) > _LONG_REST_SECONDS:
            return True
        return (guess is None or guess.early) and self.seconds >= _LONG_REST_SECONDS


Progress: TypeAlias = Callable[[Snapshot], None]
"""Called when a search begins, and then about ten times a second."""


NOTHING = Snapshot(distinct=0, generated=0, depth=0, frontier=0, expanded=0, bytes=0, seconds=0.0)
"""The progress report before a search begins."""


def only_counts(so_far: Snapshot, checking: str | None = None) -> Snapshot:
    """Return the report of a search whose violations may not be those of the user's check.

    checking  labels a report that has no label, so that nobody takes it for the main search
    """
    return evolve(so_far, violated=(), checking=so_far.checking or checking)
