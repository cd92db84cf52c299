"""The time and the memory that compiling may take.

Writing code looks at the budget now and then. LLVM cannot be asked to stop, so it gets long code in
a process of its own (see `background_compile`). Short code is always compiled to its end.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from math import inf

import psutil

from modelcheck.model.deadline import Deadline
from modelcheck.model.stopping import OutOfTime, poll

__all__ = ["Budget", "OutOfMemory", "OutOfTime", "current_budget"]

_BLOCKS_BETWEEN_LOOKS = 5_000
"""Writing so many takes about a tenth of a second."""


class OutOfMemory(Exception):
    """The budget is spent, or the system has no more."""


class Budget:
    """The deadline of the compiler, and the bytes by which this process may grow meanwhile.

    None is no limit.
    """

    def __init__(self, deadline: Deadline | None = None, memory: float | None = None) -> None:
        self.deadline = deadline or Deadline()
        self.memory = inf if memory is None else memory
        self._before = 0 if memory is None else _resident()
        self._blocks = 0

    def check(self) -> None:
        """Raises OutOfTime or OutOfMemory if it is spent, and OutOfTime as `poll` does."""
        poll()
        if self.deadline.has_expired:
            raise OutOfTime
        if self.memory < inf and _resident() - self._before > self.memory:
            raise OutOfMemory("the compiler needs more")

    def count_block(self) -> None:
        """One more block of code is written. Raises what `check` does."""
        self._blocks += 1
        if self._blocks % _BLOCKS_BETWEEN_LOOKS == 0:
            self.check()

    @contextmanager
    def applied(self) -> Iterator[None]:
        """It holds for all that this thread compiles meanwhile."""
        before = _CURRENT.set(self)
        try:
            yield
        finally:
            _CURRENT.reset(before)


_CURRENT: ContextVar[Budget] = ContextVar("budget")


def current_budget() -> Budget:
    """The one that is applied; without limits if none is."""
    return _CURRENT.get(None) or Budget()


def _resident() -> int:
    return int(psutil.Process().memory_info().rss)
