"""`MemoryWatch`: the memory limit of work that keeps its states as Python objects."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from contextlib import suppress

from modelcheck.support.limits import Stop, StopReason

_STATES_PER_MEASUREMENT = 64
_SECONDS_PER_MEASUREMENT = 0.04


class MemoryWatch:
    """Tells when the process has grown by more than a limit since the work began.

    Python objects share their parts, so their size cannot be added up as the native engine does.

    limit  in bytes; None is no limit
    children  gives the bytes of the other processes that take part in the work
    reached  the cause to report if the last measurement exceeded the limit; otherwise None
    """

    def __init__(self, limit: int | None, children: Callable[[], int] = lambda: 0) -> None:
        self._children = children
        self._next_measurement = 0.0
        self._most = None if limit is None else _resident() + children() + limit
        self._calls = 0
        self._limit = limit
        self.reached: Stop | None = None

    def is_exceeded(self) -> bool:
        """Return true if the limit is exceeded. Call this for each state; few calls measure."""
        self._calls += 1
        if self._most is None or self._calls % _STATES_PER_MEASUREMENT:
            return False
        return self.is_exceeded_now()

    def was_exceeded(self) -> bool:
        """Return true once the limit has been exceeded. This measures some times a second."""
        if self.reached is None and (now := time.monotonic()) >= self._next_measurement:
            self._next_measurement = now + _SECONDS_PER_MEASUREMENT
            self.is_exceeded_now()
        return self.reached is not None

    def is_exceeded_now(self) -> bool:
        """Measure, and return true if the limit is exceeded."""
        is_over = self._most is not None and _resident() + self._children() > self._most
        self.reached = Stop(StopReason.MEMORY, self._limit) if is_over else None
        return is_over


def _resident() -> int:
    return resident_bytes(os.getpid())


def resident_bytes(pid: int) -> int:
    """Return the resident memory of a process; 0 if it has ended."""
    import psutil

    with suppress(psutil.Error):
        return int(psutil.Process(pid).memory_info().rss)
    return 0


def free_bytes() -> int:
    """Return the memory that the machine has free."""
    import psutil

    return int(psutil.virtual_memory().available)
