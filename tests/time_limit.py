"""Interrupt a test of the full tier that overruns the time budget."""

from __future__ import annotations

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

import psutil

_REPEAT_SECONDS = 5.0
"""The exception is raised again at this interval, since Python drops one raised in a destructor."""


class OutOfTime(BaseException):
    """The time of a test is up. It is no `Exception`, so that the tested code does not catch it."""


@contextmanager
def time_limit(seconds: float, expired: threading.Event) -> Iterator[None]:
    """After `seconds`, set `expired` and raise `OutOfTime` in the main thread.

    Processes that were started in the block are then killed. Without POSIX signals there is no
    limit.
    """
    if not hasattr(signal, "SIGUSR2"):
        yield
        return
    finished = threading.Event()
    earlier_children = set(psutil.Process().children(recursive=True))

    def interrupt(*_: object) -> None:
        if not finished.is_set():
            expired.set()
            raise OutOfTime

    def watch() -> None:
        wait = seconds
        while not finished.wait(wait):
            # SIGALRM is not free: the command line uses it for its own time limits.
            signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR2)
            wait = _REPEAT_SECONDS

    earlier_handler = signal.signal(signal.SIGUSR2, interrupt)
    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    try:
        yield
    finally:
        finished.set()
        watcher.join()
        signal.signal(signal.SIGUSR2, earlier_handler)
        if expired.is_set():
            for child in set(psutil.Process().children(recursive=True)) - earlier_children:
                with suppress(psutil.Error):
                    child.kill()
