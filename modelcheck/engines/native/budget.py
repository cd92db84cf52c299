"""Limits on the time and memory that compiling a model may use.

The code generator checks the budget periodically. LLVM cannot be interrupted, so large modules are
compiled in a subprocess (see `background_compile`). Small modules are always compiled to the end.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from math import inf

import psutil

from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import OutOfTime, poll

_BLOCKS_BETWEEN_CHECKS = 5_000
"""Basic blocks generated between two checks of the budget: about a tenth of a second's work."""


class OutOfMemory(Exception):
    """Raised when a memory budget is exceeded, or the system cannot allocate more memory."""


class Budget:
    """The time and memory limits of a compilation.

    deadline  when compiling must end; None for no limit
    memory    the number of bytes by which this process may grow; None for no limit
    """

    def __init__(self, deadline: Deadline | None = None, memory: float | None = None) -> None:
        self.deadline = deadline or Deadline()
        self.memory = inf if memory is None else memory
        self._before = 0 if memory is None else _resident()
        self._blocks = 0
        self._subprocesses: dict[int, float] = {}

    def check(self) -> None:
        """Raise OutOfTime or OutOfMemory if a limit is exceeded. Also calls `poll`."""
        poll()
        if self.deadline.has_expired:
            raise OutOfTime
        if self.memory < inf and _resident() - self._before > self.memory:
            raise OutOfMemory("the compiler needs more memory")

    def count_block(self) -> None:
        """Count one generated basic block, and call `check` every few thousand blocks."""
        self._blocks += 1
        if self._blocks % _BLOCKS_BETWEEN_CHECKS == 0:
            self.check()

    def count_subprocess(self, pid: int) -> None:
        """Note the processor time that a compiler's process has used so far."""
        with suppress(psutil.Error):
            times = psutil.Process(pid).cpu_times()
            self._subprocesses[pid] = times.user + times.system

    @property
    def subprocess_seconds(self) -> float:
        """The total processor time that `count_subprocess` has seen."""
        return sum(self._subprocesses.values())

    @contextmanager
    def applied(self) -> Iterator[None]:
        """Apply this budget to everything that the thread compiles inside the `with` block."""
        before = _CURRENT.set(self)
        try:
            yield
        finally:
            _CURRENT.reset(before)


_CURRENT: ContextVar[Budget] = ContextVar("budget")


def current_budget() -> Budget:
    """Return the compilation budget in force in this thread; an unlimited one if there is none."""
    return _CURRENT.get(None) or Budget()


def _resident() -> int:
    return int(psutil.Process().memory_info().rss)
