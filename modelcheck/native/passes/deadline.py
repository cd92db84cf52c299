"""The time limit and the progress of passes over the stored states."""

from __future__ import annotations

import time

from attrs import evolve, field

from modelcheck.lazy_attrs import define
from modelcheck.model.limits import INTERRUPTION, Stop, StopReason
from modelcheck.native.budget import OutOfTime
from modelcheck.results.progress import Reports, Snapshot


@define(eq=False)
class Deadline:
    """A moment; and whoever waits may end it before.

    so_far   what the search has counted
    seconds  the limit that was given, for `stop`
    at       on the monotonic clock; None is never
    about    the property that is judged
    done     states that have been gone through for it, of `total`; by one pass or walk
    """

    reports: Reports
    so_far: Snapshot
    seconds: float | None = None
    at: float | None = None
    about: str = ""
    done: int = 0
    total: int = 0
    _began: float = field(factory=time.monotonic, init=False)

    @property
    def left(self) -> float | None:
        """Seconds; None without a limit."""
        return None if self.at is None else max(0.0, self.at - time.monotonic())

    @property
    def stop(self) -> Stop:
        """What ended it: an interruption, or the time limit."""
        return INTERRUPTION if self.reports.ended else Stop(StopReason.SECONDS, self.seconds)

    def is_over(self) -> bool:
        """Whether to end; who waits is told how far it is."""
        return self.reports.tell(self.snapshot) or self.left == 0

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
            judging=self.about,
        )

    def tell(self, search: Snapshot) -> bool:
        """The progress of a search that is made for the judging."""
        self.done = search.stored
        return self.is_over()
