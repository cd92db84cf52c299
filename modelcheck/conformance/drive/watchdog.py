"""Ends a call of a Python adapter that neither returns nor reacts to its timeout.

Python cannot stop a thread, and the call cannot be moved to a process that could be killed, because
it uses the test's fixtures. So the watchdog escalates:

1. It interrupts SQLite queries, which do not notice signals. The test then fails as usual.
2. It prints the diagnostic and the stack, stops all child processes, and exits with code 1.
3. If C code holds the interpreter lock, the watchdog's thread cannot run. A timer of `faulthandler`
   then prints the stacks, and exits with code 1.
"""

from __future__ import annotations

import faulthandler
import gc
import os
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import TypeAlias

import psutil

from modelcheck.real_stderr import stderr_descriptor

INTERRUPT_SECONDS = 1.5
"""The time from a call's timeout until SQLite queries are interrupted."""

EXIT_SECONDS = 10.0
"""The time from a call's timeout until the process is ended."""

LAST_RESORT_SECONDS = 30.0
"""The time from a call's timeout until `faulthandler` ends the process."""

_TICK_SECONDS = 0.5
_CHILD_SECONDS = 5.0

Describe: TypeAlias = Callable[[traceback.StackSummary], str]
"""Formats the diagnostic of a call that hangs, given its stack."""


class Watchdog:
    """Watches one call at a time from a thread of its own. Always call `close`.

    thread_id  the thread in which the calls run
    """

    def __init__(self) -> None:
        self.thread_id = threading.get_ident()
        self._call: tuple[float, Describe] | None = None
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._watch, name="drive watchdog", daemon=True)
        self._thread.start()

    @contextmanager
    def watching(self, seconds: float, describe: Describe) -> Iterator[None]:
        """Watch a `with` block that should end within `seconds`."""
        deadline = time.monotonic() + min(seconds, 1e6)
        self._call = deadline, describe
        _last_resort.arm(deadline + LAST_RESORT_SECONDS)
        try:
            yield
        finally:
            self._call = None

    def close(self) -> None:
        """Stop watching."""
        self._closed.set()
        self._thread.join()
        _last_resort.cancel()

    def _watch(self) -> None:
        while not self._closed.wait(_TICK_SECONDS):
            if (call := self._call) is None:
                _last_resort.cancel(unless=lambda: self._call is not None)
                continue
            deadline, describe = call
            _last_resort.arm(deadline + LAST_RESORT_SECONDS)  # a fork has cancelled it, perhaps
            overdue = time.monotonic() - deadline
            if overdue >= EXIT_SECONDS:
                self._exit(describe)
            elif overdue >= INTERRUPT_SECONDS:
                _interrupt_sqlite()

    def _exit(self, describe: Describe) -> None:
        try:
            stack = traceback.extract_stack(sys._current_frames().get(self.thread_id))
            text = (
                f"\n{describe(stack)}\n\nThe call cannot be interrupted, so this process and its "
                f"children are stopped.\nStack (most recent call last):\n{''.join(stack.format())}"
            )
            os.write(stderr_descriptor(), text.encode(errors="replace"))
        finally:
            try:
                _stop_children()
            finally:
                os._exit(1)


class _LastResort:
    """The timer of `faulthandler`, of which a process has only one."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._deadline: float | None = None
        if hasattr(os, "register_at_fork"):
            # A child that inherits a running timer would wait for the timer's thread at its exit.
            os.register_at_fork(
                before=self._before_fork,
                after_in_parent=lambda: self._lock.release(),
                after_in_child=self._after_fork_in_child,
            )

    def arm(self, deadline: float) -> None:
        """Exit at about this time of `time.monotonic`."""
        with self._lock:
            # Setting the timer starts a thread, which is too slow to do for every call.
            if self._deadline is None or abs(deadline - self._deadline) > _TICK_SECONDS:
                self._deadline = deadline
                seconds = max(deadline - time.monotonic(), _TICK_SECONDS)
                faulthandler.dump_traceback_later(seconds, exit=True, file=stderr_descriptor())

    def cancel(self, unless: Callable[[], bool] = lambda: False) -> None:
        """Stop the timer, if it was set here."""
        with self._lock:
            if self._deadline is not None and not unless():
                self._deadline = None
                faulthandler.cancel_dump_traceback_later()

    def _before_fork(self) -> None:
        self._lock.acquire()
        self.cancel()

    def _after_fork_in_child(self) -> None:
        self._lock = threading.RLock()


_last_resort = _LastResort()


def _interrupt_sqlite() -> None:
    """Abort the running queries of all connections. SQLite allows that from any thread."""
    if (sqlite3 := sys.modules.get("sqlite3")) is not None:
        for each in gc.get_objects():
            if issubclass(type(each), sqlite3.Connection):
                with suppress(sqlite3.Error):  # it is closed
                    each.interrupt()


def _stop_children() -> None:
    """End all descendants, such as the servers of fixtures: by SIGTERM, and then by SIGKILL."""
    children = psutil.Process().children(recursive=True)
    for child in children:
        with suppress(psutil.Error):
            child.terminate()
            child.resume()  # a fault may have paused it
    for child in psutil.wait_procs(children, _CHILD_SECONDS)[1]:
        with suppress(psutil.Error):
            child.kill()
