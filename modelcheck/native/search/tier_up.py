"""Tier-up: a long search switches to optimised machine code.

Unoptimised code is available at once, and most searches finish before optimised code would be
ready. A longer search compiles the same module again in the background, and switches between two
kernel calls. All search state is in memory that both versions share, so nothing else changes.
If the search ends first, the compiler finishes for the next run: see `native/handover.py`.

That spends an idle processor to save waiting. A caller that makes many short searches would start
and cancel the compiler in each. It can ask for *frugal* tier-up instead, where code is optimised
only after it has run for longer than optimising takes, in all searches that share it.
"""

from __future__ import annotations

import atexit
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from typing import TypeVar

from modelcheck.native.budget import Budget, OutOfMemory
from modelcheck.native.handover import Handover, new_handover
from modelcheck.native.jit import Native
from modelcheck.native.memory import available_memory
from modelcheck.native.search.store import SearchCode

T = TypeVar("T")

_AFTER_SECONDS = 0.75
"""A search expected to take less time than this would finish before the optimiser does."""
_LEAST_BYTES = 1 << 26
"""The free memory needed to start the compiler without starving the search."""
_LINES_PER_SECOND = 3_500
"""Frugal tier-up waits a second for this many lines of IR, about twice what optimising takes."""

_pool: ThreadPoolExecutor | None = None


def tier_up_frugally(program: SearchCode, lines: int, memory: int) -> None:
    """Before a search, postpone the optimiser, or run it if earlier searches have made it due.

    lines   the length of the program's IR
    memory  the bytes that the compiler may use

    Raises OutOfTime, according to the current budget.
    """
    if program.due is None:
        program.due = 1 + lines / _LINES_PER_SECOND
    elif program.due <= 0 and program.better is not None:
        # In the background, it would be cancelled at the end of the next short search.
        with suppress(OutOfMemory):
            program.native = program.better(memory, None)
        program.better = None


class TierUp:
    """Compiles optimised search code in the background, and switches to it when it is ready.

    The compiler may use `memory` bytes.
    """

    def __init__(self, program: SearchCode, memory: int) -> None:
        self._program = program
        self._memory = memory
        self._budget = Budget()
        self._began = time.process_time()
        self._coming: Future[Native] | None = None
        self._handover: Handover | None = None

    def is_ready(self, expected: float) -> bool:
        """Switch to the optimised code if it has been compiled; return true if this call switched.

        expected  a lower estimate of the search's duration in seconds; a large one starts the
                  compiler
        """
        program = self._program
        if self._coming is None:
            if program.better is not None and expected > _AFTER_SECONDS and self._is_due():
                self._order(program.better)
            return False
        if program.better is None or not self._coming.done():
            return False
        program.better = None
        if self._coming.exception() is not None:  # out of memory: keep the current code
            return False
        program.native = self._coming.result()
        return True

    def close(self, *, keep: bool) -> None:
        """Stop waiting for any background compilation, because the search has ended.

        keep  let the compiler finish for the next run; otherwise it is cancelled
        """
        if self._program.due is not None:
            self._program.due -= time.process_time() - self._began
        handover, self._handover = self._handover, None
        if handover is not None and keep:
            handover.give()
        self._budget.deadline.cancel()
        if handover is not None:
            if self._coming is None:
                handover.close()
            else:
                self._coming.add_done_callback(lambda _: handover.close())

    def _is_due(self) -> bool:
        due = self._program.due
        return due is None or time.process_time() - self._began >= due

    def _order(self, better: Callable[[int, Handover | None], Native]) -> None:
        if available_memory() < _LEAST_BYTES:
            self._program.better = None
            return
        self._handover = new_handover()
        work = self._budget.applied()(better)
        try:
            self._coming = in_background(work, self._memory, self._handover)
        except (RuntimeError, MemoryError):  # cannot start a thread: keep the current code
            self._program.better = None


def in_background(work: Callable[..., T], *arguments: object) -> Future[T]:
    """Call `work` in the one thread that all background compilations share."""
    global _pool
    if _pool is None:
        _pool = ThreadPoolExecutor(max_workers=1, thread_name_prefix="compile")
        # The process must not end in the middle of a compilation.
        atexit.register(_pool.shutdown, wait=True, cancel_futures=True)
    try:
        return _pool.submit(work, *arguments)
    except BaseException:
        _pool.shutdown(wait=False, cancel_futures=True)  # for the reason in `start_threads`
        _pool = None
        raise
