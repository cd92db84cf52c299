"""Reports the progress of an audit, and ends it at its time limit or on request."""

from __future__ import annotations

from collections.abc import Callable

from modelcheck.support.callbacks import ignore, never
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen


@frozen
class AuditProgress:
    """A progress report of an audit: `done` of `total` items of the named stage are finished."""

    stage: str
    done: int
    total: int | None


class Monitor:
    """Passes progress reports to a callback, and knows when the audit must end.

    deadline  reports `so_far` when it is polled, and is interrupted by `should_stop`
    """

    def __init__(
        self,
        seconds: float | None,
        progress: Callable[[AuditProgress], None] = ignore,
        should_stop: Callable[[], bool] = never,
    ) -> None:
        def is_interrupted() -> bool:
            progress(self.so_far)
            return should_stop()

        self.so_far = AuditProgress("checks", 0, None)
        self.deadline = Deadline(seconds).interrupted_by(is_interrupted)

    @property
    def stopped(self) -> bool:
        """True if the deadline may have cut some work short. This reports no progress."""
        return self.deadline.has_expired
