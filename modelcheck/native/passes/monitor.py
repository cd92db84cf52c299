"""Progress reports and the deadline of the passes over the stored states."""

from __future__ import annotations

import time

from attrs import Factory, evolve, field

from modelcheck.lazy_attrs import define
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import INTERRUPTION, Stop
from modelcheck.native.budget import OutOfTime
from modelcheck.results.progress import Reports, Snapshot


@define(eq=False)
class PassMonitor:
    """Counts how far the passes have come, reports that, and says when they must end.

    so_far   the counts of the finished search
    about    the property that is judged
    done     states that have been gone through for it, of `total`; by one pass or walk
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
        """What ended it: an interruption, or the time limit."""
        return INTERRUPTION if self.reports.ended else self.deadline.reason

    def is_over(self) -> bool:
        """Whether to end; who waits is told how far it is."""
        return self.reports.report(self.snapshot) or self.deadline.has_expired

    def check(self) -> None:
        """Raises OutOfTime."""
        if self.is_over():
            raise OutOfTime

    def snapshot(self) -> Snapshot:
        """How far it is."""
        return evolve(
            self.so_far,
            frontier=self.total,
            expanded=min(self.done, self.total),
            seconds=self.so_far.seconds + time.monotonic() - self._began,
            checking=self.about,
        )

    def report(self, search: Snapshot) -> bool:
        """The progress of a search that is made for the judging."""
        self.done = search.stored
        return self.is_over()
