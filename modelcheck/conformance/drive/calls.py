"""Calls the functions of a Python adapter, plain or `async`, each with a timeout.

Plain functions run in the caller's thread, because many clients (sqlite3, for one) are tied to the
thread that created them. So a signal has to interrupt a call that hangs.
"""

from __future__ import annotations

import asyncio
import inspect
import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from types import FrameType

_REPEAT_SECONDS = 1.0


class CallTimedOut(BaseException):
    """Raised inside a call that takes too long. An adapter's `except Exception` lets it pass."""


class Caller:
    """Runs an adapter's functions, and the event loop that they need if they are `async`.

    timeout  the seconds that one call may take
    loop     a loop that runs in another thread; if given, all functions are called in it
    """

    def __init__(self, timeout: float, loop: asyncio.AbstractEventLoop | None = None) -> None:
        self.timeout = timeout
        self._loop = loop
        self._runner: asyncio.Runner | None = None

    @property
    def can_await(self) -> bool:
        """False if a loop runs in this thread, which the driver would block."""
        with suppress(RuntimeError):
            asyncio.get_running_loop()
            return False
        return True

    def use_loop(self) -> None:
        """Make all later calls in an event loop, so that plain functions can create tasks too."""
        if self._loop is None and self._runner is None:
            self._runner = asyncio.Runner(loop_factory=asyncio.new_event_loop)

    def call(self, function: Callable[[], object]) -> object:
        """Return a function's result, awaited if need be. Raises CallTimedOut, or its exception."""
        if self._loop is not None:
            return asyncio.run_coroutine_threadsafe(self._awaited(function), self._loop).result()
        if self._runner is not None:
            # The alarm is only for a coroutine that blocks the loop, so it rings a little later.
            with _alarm(self.timeout + _REPEAT_SECONDS):
                return self._runner.run(self._awaited(function))
        with _alarm(self.timeout):
            result = function()
        if inspect.isawaitable(result):  # a decorator has hidden that the function is `async`
            self.use_loop()
            return self.call(lambda: result)
        return result

    def wait(self, seconds: float) -> None:
        """Sleep, and meanwhile let the system's tasks run. Raises CallTimedOut."""
        if self._runner is None:
            time.sleep(seconds)
        else:
            with _alarm(seconds + self.timeout):
                self._runner.run(asyncio.sleep(seconds))

    def close(self) -> None:
        """Cancel the tasks that are left, and close the loop if it is the caller's own."""
        if self._runner is not None:
            with suppress(CallTimedOut), _alarm(self.timeout):
                self._runner.close()

    async def _awaited(self, function: Callable[[], object]) -> object:
        limit = asyncio.timeout(self.timeout)
        try:
            async with limit:
                result = function()
                if inspect.isawaitable(result):
                    result = await result
        except TimeoutError as error:
            if not limit.expired():
                raise
            cancelled = error.__cause__ or error  # its traceback shows where the call was waiting
            raise CallTimedOut().with_traceback(cancelled.__traceback__) from None
        if limit.expired():
            raise CallTimedOut
        return result


@contextmanager
def _alarm(seconds: float) -> Iterator[None]:
    """Raise CallTimedOut in a `with` block that takes too long, and again if that is caught.

    Without signals (on Windows, or outside the main thread) it is raised when the block ends.
    """
    began = time.monotonic()
    if hasattr(signal, "setitimer") and threading.current_thread() is threading.main_thread():
        handler = signal.signal(signal.SIGALRM, _ring)
        left, interval = signal.setitimer(signal.ITIMER_REAL, min(seconds, 1e8), _REPEAT_SECONDS)
        try:
            yield
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
            signal.signal(signal.SIGALRM, signal.SIG_DFL if handler is None else handler)
            if left:  # someone else's timer, such as that of pytest-timeout
                left = max(left - (time.monotonic() - began), 1e-3)
                signal.setitimer(signal.ITIMER_REAL, left, interval)
    else:
        yield
    if time.monotonic() - began >= seconds:
        raise CallTimedOut


def _ring(_: int, __: FrameType | None) -> None:
    raise CallTimedOut
