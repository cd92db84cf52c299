"""`Deadline`: the time limit of a piece of work, and the ways to end that work earlier.

A deadline stops nothing itself. `modelcheck/support/stopping.py` has the polling that makes long
loops obey one.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from copy import copy
from math import inf
from threading import Lock
from typing import TYPE_CHECKING, TypeAlias

if TYPE_CHECKING:
    from modelcheck.support.limits import Stop

Clock: TypeAlias = Callable[[], float]
"""A source of the current time in seconds, which never goes back."""

_lock = Lock()
_seconds_of_children = 0.0


def processor_time() -> float:
    """Return the seconds for which this process has computed, and the solver's processes for it."""
    return time.process_time() + _seconds_of_children


def count_processor_time(seconds: float) -> None:
    """Add the time of a child process to `processor_time`. Any thread may call this."""
    global _seconds_of_children
    with _lock:
        _seconds_of_children += seconds


class Deadline:
    """A moment by which work must end.

    seconds  the time limit, counted from now; None is no limit
    clock    tests pass a clock that they move by hand

    Methods such as `within` derive new deadlines. Cancelling or interrupting a deadline also ends
    those derived from it, but not the one that it was derived from.

    >>> now = 0.0
    >>> deadline = Deadline(10, clock=lambda: now)
    >>> now = 4.0
    >>> deadline.remaining(), deadline.within(1).remaining(), deadline.within(60).remaining()
    (6.0, 1.0, 6.0)
    """

    def __init__(self, seconds: float | None = None, *, clock: Clock = time.monotonic) -> None:
        self._clock = clock
        self._limit = seconds  # as it was given, for `reason`
        self._end = inf if seconds is None else clock() + seconds
        self._processor_limit: float | None = None
        self._processor_end = inf
        self._parent: Deadline | None = None
        self._interrupt: Callable[[], object] | None = None
        self._cancelled = False
        self._stop: Stop | None = None

    # --- the time that is left ---

    def remaining(self, at_most: float | None = None) -> float | None:
        """The seconds that are left, capped by `at_most`; None if nothing limits them.

        The result is 0 after the deadline, after `cancel`, and once the processor time is used up.
        """
        if self._is_cancelled() or self._lacks_processor_time():
            return 0.0
        if self._limit is None:
            return at_most
        seconds = max(0.0, self._end - self._clock())
        return seconds if at_most is None else min(seconds, at_most)

    @property
    def has_expired(self) -> bool:
        """True if no time remains. Unlike `is_over`, this calls no interrupt callback."""
        return self.remaining() == 0

    def is_interrupted(self) -> bool:
        """True if the work must end whatever the time: it was cancelled, or a callback says so."""
        if self._parent is not None and self._parent.is_interrupted():
            return True
        if not self._cancelled and self._interrupt is not None and (why := self._interrupt()):
            from modelcheck.support.limits import Stop

            self.cancel(why if isinstance(why, Stop) else None)
        return self._cancelled

    def is_over(self) -> bool:
        """True if the work must end: an interrupt callback says so, or no time remains."""
        return self.is_interrupted() or self.has_expired

    @property
    def reason(self) -> Stop:
        """The cause to report, in `Outcome.limits`, for work that this deadline has ended."""
        # Every command imports this module. `--version` and `--help` must not wait for attrs.
        from modelcheck.support.limits import INTERRUPTION, Stop, StopReason

        if (stop := self._given_reason()) is not None:
            return stop
        limit = self._processor_limit if self._lacks_processor_time() else self._limit
        if limit is None or self.is_interrupted():
            return INTERRUPTION
        return Stop(StopReason.SECONDS, limit)

    def cancel(self, reason: Stop | None = None) -> None:
        """End the work now, by default as an interruption. Any thread may call this."""
        self._stop = self._stop or reason
        self._cancelled = True

    # --- derived deadlines ---

    def within(self, seconds: float | None) -> Deadline:
        """The earlier of this deadline and `seconds` from now; None adds no limit."""
        derived = self.derived()
        if seconds is not None and (end := self._clock() + seconds) < self._end:
            derived._end = end
            derived._limit = seconds
        return derived

    def within_processor_time(self, seconds: float | None) -> Deadline:
        """A deadline that also ends once this process has computed for `seconds` more.

        This is for limits that the user has not given: a busy machine must not use them up.
        None adds no limit.
        """
        derived = self.derived()
        if seconds is not None and (end := processor_time() + seconds) < self._processor_end:
            derived._processor_end = end
            derived._processor_limit = seconds
        return derived

    def at_least(self, seconds: float) -> Deadline:
        """The later of this deadline and `seconds` from now. `reason` names the original limit."""
        derived = self.derived()
        derived._end = max(self._end, self._clock() + seconds)
        derived._processor_end = max(self._processor_end, processor_time() + seconds)
        return derived

    def interrupted_by(self, interrupt: Callable[[], object]) -> Deadline:
        """A deadline with the same end, which is also cancelled once `interrupt` returns true.

        `is_interrupted`, `is_over` and `reason` call `interrupt`, until it has returned true.
        If it returns a `Stop`, that is the `reason`.
        """
        derived = self.derived()
        derived._interrupt = interrupt
        return derived

    def derived(self) -> Deadline:
        """A deadline with the same end, which can be cancelled by itself."""
        derived = copy(self)
        derived._parent = self
        derived._interrupt = None  # this deadline's own callback is reached through `_parent`
        return derived

    def _lacks_processor_time(self) -> bool:
        return self._processor_limit is not None and processor_time() >= self._processor_end

    def _given_reason(self) -> Stop | None:
        return self._stop or (None if self._parent is None else self._parent._given_reason())

    def _is_cancelled(self) -> bool:
        return self._cancelled or (self._parent is not None and self._parent._is_cancelled())
