"""Lets the optimising compiler finish for the next run after its search has ended.

The optimiser often takes longer than the search that started it. The search then hands the
compiler's process over: it no longer waits for it, and the process writes its result to the cache.
Such a process has none of its parent's streams, runs at the lowest priority, and is limited in
time, in memory and in number.
"""

from __future__ import annotations

import os
import tempfile
import time
from contextlib import suppress
from pathlib import Path

from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.compiler_lock import CompilerLock
from modelcheck.support.cache import user_folder

try:
    import fcntl
except ImportError:  # not on Windows
    fcntl = None  # type: ignore[assignment]

MOST_PROCESSES = 2
"""The number of compilers that may run unattended for one cache folder."""
MOST_CPU_SECONDS = 120
MOST_SECONDS = 600
MOST_BYTES = 1 << 30
"""The limits of each: its processor time, the time since the handover, and its growth in memory."""

MOST_STARVED_SECONDS = 2
"""A search on all cores leaves no time for the lowest priority, and a process cannot raise its own.
So a compiler that has delayed a waiting one by this much exits, and the other takes over."""

_LOWEST_PRIORITY = 19
_BETWEEN_LOOKS_SECONDS = 0.1


class Handover:
    """The signal from a search to its compiler process that the process is to finish alone.

    The signal is a byte in an anonymous file that both have open. Unlike a pipe or a Unix signal,
    it can be given before the process has started. Raises OSError.
    """

    def __init__(self) -> None:
        self.descriptor, path = tempfile.mkstemp()
        os.unlink(path)

    def give(self) -> None:
        """Tell the compiler to finish alone. On a full disk it is not told, and is cancelled."""
        with suppress(OSError):
            os.write(self.descriptor, b"\n")

    def close(self) -> None:
        """Close this process's end. No other method may be called afterwards."""
        os.close(self.descriptor)


def new_handover() -> Handover | None:
    """Return a handover for a compiler that is about to start; None if it must not run alone."""
    is_wanted = os.environ.get("MODELCHECK_BACKGROUND_COMPILE") != "off"
    if fcntl is not None and is_wanted and user_folder() is not None:
        with suppress(OSError):
            return Handover()
    return None


def is_given(descriptor: int) -> bool:
    """Return true if the handover with this file descriptor has been given."""
    return os.fstat(descriptor).st_size > 0


def supervise(lock: CompilerLock, budget: Budget) -> None:
    """Watch a compiler that was handed over, from a thread of its own; return when it must exit.

    That is at once if enough compilers are running, or another has the `lock`; otherwise at a
    limit, when the cache folder is deleted, or when it holds up a search.
    """
    folder = user_folder(create=False)
    with suppress(OSError, OutOfMemory):
        if folder is None or not lock.is_held or not _take_slot(folder):
            return
        os.chdir(os.sep)  # do not keep the user's directory busy
        os.setpriority(os.PRIO_PROCESS, os.getpid(), _LOWEST_PRIORITY)
        budget.memory = min(budget.memory, MOST_BYTES)
        end = time.monotonic() + MOST_SECONDS
        starved = 0.0
        while time.process_time() < MOST_CPU_SECONDS and time.monotonic() < end and folder.exists():
            budget.check()
            without_processor = _pause()
            starved = starved + without_processor if lock.is_awaited() else 0.0
            if starved >= MOST_STARVED_SECONDS:
                return


def _pause() -> float:
    """Sleep briefly; return the seconds of it in which no thread of this process has run."""
    before = time.monotonic() - time.process_time()
    time.sleep(_BETWEEN_LOOKS_SECONDS)
    return time.monotonic() - time.process_time() - before


def _take_slot(folder: Path) -> bool:
    """Lock one of the slot files until this process exits; return false if none is free."""
    for number in range(MOST_PROCESSES):
        slot = os.open(folder / f"compiler-{number}", os.O_RDWR | os.O_CREAT, 0o600)
        with suppress(BlockingIOError):
            fcntl.flock(slot, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return True
        os.close(slot)
    return False
