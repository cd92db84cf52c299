"""Reports the progress of an audit, and ends it at its time limit or on request."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from attrs import evolve

from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.reasons import Stopped
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import INTERRUPTION, Stop


@frozen
class AuditProgress:
    """A progress report of an audit: `done` of `total` items of the named stage are finished."""

    stage: str
    done: int
    total: int | None


class Monitor:
    """Passes progress reports to a callback, and knows when the audit must end.

    stopped  true once `is_over` has returned true
    """

    def __init__(
        self, seconds: float | None, progress: Callable[[AuditProgress], object] | None
    ) -> None:
        self.so_far = AuditProgress("checks", 0, None)
        self.stopped = False
        self.deadline = Deadline(seconds).interrupted_by(lambda: progress and progress(self.so_far))

    def is_over(self) -> bool:
        """Report the progress; return true if the time is over or the callback asks to stop."""
        self.stopped = self.stopped or self.deadline.is_over()
        return self.stopped

    def with_cause(self, outcome: Outcome) -> Outcome:
        """Name the time limit in an outcome whose search it has ended.

        A search only learns from `is_over` that it must end, and takes that for an interruption.
        """
        if not self.stopped:
            return outcome
        cause = self.deadline.reason

        def corrected(stops: Sequence[Stop]) -> tuple[Stop, ...]:
            return tuple(cause if each == INTERRUPTION else each for each in stops)

        results = tuple(
            evolve(e, reason=Stopped(corrected(e.reason.stops)))
            if isinstance(e.reason, Stopped)
            else e
            for e in outcome.results
        )
        return evolve(outcome, limits=corrected(outcome.limits), results=results)
