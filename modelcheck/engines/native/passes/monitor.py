"""Progress reports and the deadline of the passes over the stored states."""

from __future__ import annotations

import time

from attrs import evolve, field

from modelcheck.core.results.control import Control
from modelcheck.core.results.progress import Snapshot
from modelcheck.support.lazy_attrs import define
from modelcheck.support.stopping import OutOfTime


@define(eq=False)
class PassMonitor:
    """Tracks and reports the progress of passes over the stored states, and their deadline.

    so_far  the counts of the finished search
    about   the name of the property being checked
    done    the states that the current pass or walk has processed, out of `total`
    """

    control: Control
    so_far: Snapshot
    about: str = ""
    done: int = 0
    total: int = 0
    _began: float = field(factory=time.monotonic, init=False)

    def is_over(self) -> bool:
        """Report progress, and return true if the passes were interrupted or are out of time."""
        self.control.report(self.snapshot)
        return self.control.reason is not None

    def check(self) -> None:
        """Report progress, and raise OutOfTime if the passes must stop."""
        if self.is_over():
            raise OutOfTime

    def snapshot(self) -> Snapshot:
        """Return a progress snapshot: the search's counts, and the position of the current pass."""
        return evolve(
            self.so_far,
            frontier=self.total,
            expanded=min(self.done, self.total),
            seconds=self.so_far.seconds + time.monotonic() - self._began,
            checking=self.about,
        )

    def with_search(self, search: Snapshot) -> Snapshot:
        """Return the progress of an auxiliary search as that of the current pass."""
        self.done = search.stored
        return self.snapshot()
