"""Progress reports and the deadline of the passes over the stored states."""

from __future__ import annotations

import time

from attrs import Factory, evolve, field

from modelcheck.core.results.progress import Reports, Snapshot
from modelcheck.engines.native.budget import OutOfTime
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import define
from modelcheck.support.limits import INTERRUPTION, Stop


@define(eq=False)
class PassMonitor:
    """Tracks and reports the progress of passes over the stored states, and their deadline.

    so_far  the counts of the finished search
    about   the name of the property being checked
    done    the states that the current pass or walk has processed, out of `total`
    """

    reports: Reports
    so_far: Snapshot
    deadline: Deadline = Factory(Deadline)
    about: str = ""
    done: int = 0
    total: int = 0
    _began: float = field(factory=time.monotonic, init=False)

    @property
    def stop(self) -> Stop:
        """The reason why the passes had to stop: an interruption, or the time limit."""
        return INTERRUPTION if self.reports.ended else self.deadline.reason

    def is_over(self) -> bool:
        """Report progress, and return true if the passes were interrupted or are out of time."""
        return self.reports.report(self.snapshot) or self.deadline.has_expired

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

    def report(self, search: Snapshot) -> bool:
        """Record the progress of an auxiliary search, and return true if that search must stop."""
        self.done = search.stored
        return self.is_over()
