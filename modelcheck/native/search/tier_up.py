"""Tier-up: a long search switches to optimised machine code.

Code that is not optimised is there at once, and most searches are over before
optimised code would be. A search that goes on for a while has the same module
compiled again beside it, and changes over between two kernel calls: what both
know lies in memory, so nothing else changes.
"""

from __future__ import annotations

import atexit
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor

from modelcheck.native.budget import Budget
from modelcheck.native.jit import Native
from modelcheck.native.memory import available_memory
from modelcheck.native.search.store import SearchCode

_AFTER_SECONDS = 0.75
"""A search that takes less is over before the optimiser."""
_LEAST_BYTES = 1 << 26
"""Of free memory. With less, the compiler's thread would take the last of it from the search."""

_pool: ThreadPoolExecutor | None = None


class TierUp:
    """The change to a program's better code, whose compiler may take `memory` bytes."""

    def __init__(self, program: SearchCode, memory: int) -> None:
        self._program, self._memory = program, memory
        self._budget = Budget()
        self._coming: Future[Native] | None = None

    def is_ready(self, expected: float) -> bool:
        """Whether the program has just changed to better code.

        expected  seconds that the search will at least take; if many, the better code is ordered
        """
        program = self._program
        if self._coming is None:
            if program.better is not None and expected > _AFTER_SECONDS:
                self._order(program.better)
            return False
        if program.better is None or not self._coming.done():
            return False
        program.better = None
        if self._coming.exception() is not None:  # no memory for it: what there is will do
            return False
        program.native = self._coming.result()
        return True

    def close(self) -> None:
        """The search has ended: what has not come is not wanted."""
        self._budget.deadline.cancel()

    def _order(self, better: Callable[[int], Native]) -> None:
        if available_memory() < _LEAST_BYTES:
            self._program.better = None
            return
        try:
            self._coming = _in_background().submit(self._budget.applied()(better), self._memory)
        except (RuntimeError, MemoryError):  # no room for a thread: what there is will do
            self._program.better = None


def _in_background() -> ThreadPoolExecutor:
    """One thread, which waits."""
    global _pool
    if _pool is None:
        _pool = ThreadPoolExecutor(max_workers=1, thread_name_prefix="compile")
        # The process must not end in the middle of it.
        atexit.register(_pool.shutdown, wait=True, cancel_futures=True)
    return _pool
