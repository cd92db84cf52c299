"""Progress reports of a running search."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from typing import TypeAlias

from attrs import evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import (
    ERROR_KINDS,
    Check,
    Invariant,
    Linearizable,
    SequentiallyConsistent,
    StepProperty,
)
from modelcheck.results.estimate import Estimate
from modelcheck.results.expectations import all_decided, foresees
from modelcheck.results.outcome import KINDS, Machines, PropertyKind, PropertyResult, Verdict

_BETWEEN_REPORTS_SECONDS = 0.1


@frozen
class Snapshot:
    """Counts of a moment; with several threads not exact.

    frontier  states of the level that is being expanded
    expanded  how many of them have been
    bytes     for states and the table of those seen; 0 where that is not known
    violated  what the check does not expect, and was seen in the levels that are done; without
              traces
    checking  the property that is judged when the search has ended, None before; `frontier` and
              `expanded` then count the states that are gone through for it
    stored    states up to renaming; 0 where that is not known
    estimate  of the whole search; None if there is none yet
    machines  of the cluster, once that has taken over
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


Progress: TypeAlias = Callable[[Snapshot], bool | None]
"""Called when a search begins, and then about ten times a second. If it returns true the search
ends as soon as it can, and what was found by then is its outcome."""


NOTHING = Snapshot(0, 0, 0, 0, 0, 0, 0.0)
"""Before a search begins."""


class LatestProgress:
    """A progress that keeps what it was told last."""

    def __init__(self, progress: Progress) -> None:
        self._progress, self.last = progress, NOTHING

    def __call__(self, so_far: Snapshot) -> bool | None:
        self.last = so_far
        return self._progress(so_far)


class Reports:
    """Calls a progress, and no more often than it wants to be.

    ended  it has returned true; then it is not called again
    """

    def __init__(self, progress: Progress | None) -> None:
        self._progress, self.ended = progress, False
        self._last = float("-inf")

    def report(self, snapshot: Callable[[], Snapshot]) -> bool:
        """Tell how far it is, if that was not just done; whether the work is to end."""
        now = time.monotonic()
        if now - self._last > _BETWEEN_REPORTS_SECONDS:
            self._last = now
            return self.ask(snapshot)
        return self.ended

    def ask(self, snapshot: Callable[[], Snapshot]) -> bool:
        """The same, however short ago it was done."""
        if self._progress is not None and not self.ended:
            self.ended = bool(self._progress(snapshot()))
        return self.ended


ANY_VIOLATION = "*"
"""In `until`: the search ends with the first violation that the check does not expect."""


class Watch:
    """What a search of a check is asked and told between its levels.

    keep_going  it goes on, even when all that the check lists is decided
    until       if given, it ends when something was seen that decides each of these, and not when
                the check's list is decided
    """

    def __init__(
        self,
        check: Check,
        progress: Progress | None,
        *,
        keep_going: bool = False,
        until: Sequence[str] = (),
    ) -> None:
        self._check, self._keep_going, self._until = check, keep_going, until
        self._progress = progress
        safety = Invariant | StepProperty | Linearizable | SequentiallyConsistent
        self._kinds: dict[str, PropertyKind] = {
            each.name: KINDS[type(each)]
            for each in check.model.properties
            if isinstance(each, safety)
        }
        self._kinds["deadlock"] = "deadlock"
        self._kinds |= zip(ERROR_KINDS, ERROR_KINDS, strict=True)
        self._violated: tuple[PropertyResult, ...] = ()
        self._ended = False

    @property
    def progress(self) -> Progress | None:
        """The check's progress, which is also told what is violated."""
        return None if self._progress is None else self._tell

    def _tell(self, so_far: Snapshot) -> bool:
        assert self._progress is not None
        self._ended = self._ended or bool(self._progress(evolve(so_far, violated=self._violated)))
        return self._ended

    def is_over(self, steps: Callable[[str], int | None]) -> bool:
        """Whether all that was asked for is known, when a level is done.

        steps  how far away something was seen that decides a property, `deadlock` or an error
        """
        if any(steps(each.kind) is not None for each in self._check.model.inferred):
            return True
        self._violated = tuple(
            PropertyResult(name, kind, Verdict.FAILS, away)
            for name, kind in self._kinds.items()
            if (away := steps(name)) is not None and not foresees(self._check, name, away)
        )
        if ANY_VIOLATION in self._until:
            return bool(self._violated)
        if self._until:
            return all(steps(name) is not None for name in self._until)
        return not self._keep_going and all_decided(
            self._check, lambda name: steps(name) is not None
        )
