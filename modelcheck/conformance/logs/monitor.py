"""Follows the progress of one call of `conform`, and ends it at a limit or an interruption."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Literal, NamedTuple

from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Limits, Stop
from modelcheck.support.memory_watch import MemoryWatch
from modelcheck.support.stopping import OutOfTime


class LogProgress(NamedTuple):
    """How far `conform` has got.

    stage   "reading" in the first pass, then "checking", and "diagnosing" after a rejection
    events  the number of events read or explained
    total   the number of all events; None while reading
    """

    stage: Literal["reading", "checking", "diagnosing"]
    events: int
    total: int | None


class LogMonitor:
    """The limits of time and memory, and how far the work has got when one is reached.

    report  is called many times a second, and `should_stop` after it
    """

    def __init__(
        self, limits: Limits, report: Callable[[LogProgress], None], should_stop: Callable[[], bool]
    ) -> None:
        self._progress = LogProgress("reading", 0, None)
        self._report: Final = report
        self._deadline: Final = Deadline(limits.seconds).interrupted_by(should_stop)
        self._memory: Final = MemoryWatch(limits.memory)
        self._of_finished_runs = 0
        self._of_present_run = 0

    @property
    def explained(self) -> int:
        """The number of events that have been explained so far."""
        return self._of_finished_runs + self._of_present_run

    def must_stop(self) -> bool:
        """Report progress; return true if a limit is reached or the work is interrupted."""
        self._report(self._progress)
        return self._deadline.is_over() or self._memory.is_exceeded_now()

    @property
    def reason(self) -> Stop:
        """Why `must_stop` has returned true."""
        return self._memory.reached or self._deadline.reason

    def reading(self, events: int) -> None:
        """Report how many events the first pass has read. Raises OutOfTime."""
        self._advance(LogProgress("reading", events, None))

    def searching(self, stage: Literal["checking", "diagnosing"], depth: int, total: int) -> None:
        """Report how many events of the present run a search has explained. Raises OutOfTime."""
        self._advance(LogProgress(stage, self._of_finished_runs + depth, total))

    def note_explained(self, events: int) -> None:
        """Count at least this many events of the present run as explained."""
        self._of_present_run = max(self._of_present_run, events)

    def finish_run(self, explained: int) -> None:
        """End the present run, of which this many events are explained."""
        self._of_finished_runs += explained
        self._of_present_run = 0

    def _advance(self, progress: LogProgress) -> None:
        self._progress = progress
        if self.must_stop():
            raise OutOfTime
