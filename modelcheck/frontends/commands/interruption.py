"""Handles Ctrl-C, SIGTERM and `--total-seconds`, so that partial results are still reported.

A search polls `interruption.acknowledge`, stops, and reports what it has found. Code that does not
poll for half a second, such as the compiler, is interrupted by an exception. A second signal
interrupts everything at once.
"""

from __future__ import annotations

import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import TYPE_CHECKING, NoReturn

from modelcheck.support.callbacks import never
from modelcheck.support.deadline import Clock, Deadline
from modelcheck.support.stopping import renew_condition

if TYPE_CHECKING:
    from modelcheck.support.limits import Stop

_PATIENCE_SECONDS = 0.5

_TIME_UP = -1
"""Used in place of a signal number when `--total-seconds` has expired."""


class TimeUp(Exception):
    """Raised when the time limit of the whole command (`--total-seconds`) has expired."""


class _SignalledKeyboardInterrupt(KeyboardInterrupt):
    """Raised by a signal handler, and so at any line.

    If exactly KeyboardInterrupt leaves `exec` or `eval` of a string, `python -m` kills itself with
    SIGINT at its exit, even though the exception was handled. That would replace our exit code.

    The name must contain `KeyboardInterrupt`: only the name is left when ctypes wraps it.
    """


class StopSignals:
    """The signals that this process was sent, and the time limits of the command.

    deadline  of the whole command, from `--total-seconds`
    """

    def __init__(self, clock: Clock = time.monotonic) -> None:
        self._clock = clock
        self._first: int | None = None
        self.deadline = Deadline()
        self._total = Deadline()  # the same, but a worker keeps it to tell why it was stopped
        self._item_deadline = Deadline()
        self._held = False
        self._has_raised = False
        self._other_reason: Callable[[], bool] = never

    def acknowledge(self) -> bool:
        """Take over a request to stop, and return true if there is one.

        This cancels the alarm that would raise an exception, so the caller must then end its work.
        To only ask, call `is_requested`.
        """
        if self._first is None and not self.deadline.has_expired:
            return self._other_reason()
        self._first = self._first or _TIME_UP
        _wake_after(0.0)
        return True

    def acknowledged_stop(self) -> Stop | None:
        """Do as `acknowledge` does, but return the cause. This is for `interrupted_by`."""
        if not self.acknowledge():
            return None
        from modelcheck.support.limits import Stop, StopReason  # `--help` must not wait for attrs

        total = self._total.reason.amount if self._total.has_expired else None
        return Stop(StopReason.INTERRUPTED, total_seconds=total)

    def start_item(self, seconds: float | None, within: Deadline | None = None) -> None:
        """Begin a piece of work that `--seconds` limits: loading a file, an instance, a search.

        Searches watch the limit by themselves. This is for all that is evaluated around them.

        within  a deadline whose end applies to the work too
        """
        self._item_deadline = (within or Deadline(clock=self._clock)).within(seconds)
        if not self.item_is_over():  # or each item would extend the grace of a stopped command
            renew_condition(self.item_is_over)

    def item_is_over(self) -> bool:
        """Return true if the current piece of work must stop."""
        return self.is_requested() or self._item_deadline.has_expired

    def is_requested(self) -> bool:
        """Return true if all work must stop."""
        return self._first is not None or self._other_reason() or self.deadline.has_expired

    @property
    def name(self) -> str:
        """The cause of the interruption in words, such as "interrupted" or "terminated"."""
        if self._first == _TIME_UP:
            return "stopped by --total-seconds"
        return "terminated" if self._first == signal.SIGTERM else "interrupted"

    @property
    def code(self) -> int:
        """The exit code for the received signal, by shell convention: 130 or 143."""
        return 128 + (self._first or signal.SIGINT)

    def leave(self) -> None:
        """Raise KeyboardInterrupt if the work has been asked to stop."""
        if self.acknowledge():
            raise KeyboardInterrupt

    @contextmanager
    def listening(self) -> Iterator[None]:
        """Install the signal handlers for a `with` block; ignored signals stay ignored."""
        self._first = None
        self._has_raised = False
        if threading.current_thread() is not threading.main_thread():
            yield
            return
        wanted: dict[int, Callable[[int, FrameType | None], None]] = {
            signal.SIGINT: self._come,
            signal.SIGTERM: self._come,
        }
        if hasattr(signal, "SIGALRM"):
            wanted[signal.SIGALRM] = self._wake
        before = {
            number: signal.signal(number, handler)
            for number, handler in wanted.items()
            if signal.getsignal(number) is not signal.SIG_IGN
        }
        report = sys.unraisablehook

        def on_error_in_destructor(lost: sys.UnraisableHookArgs) -> None:
            # Python drops a KeyboardInterrupt that hits a destructor, so it is repeated.
            if issubclass(lost.exc_type, KeyboardInterrupt) and _wake_after(0.01):
                return
            # One that hits a constructor leaves an object without some attributes, and the
            # destructor of a Z3 context, for example, reads them.
            if lost.exc_type is AttributeError and self._has_raised:
                return
            report(lost)

        sys.unraisablehook = on_error_in_destructor
        try:
            yield
        except BaseException as error:
            if self._has_raised:
                _release_locals(error)  # while the hook above is still installed
            raise
        finally:
            sys.unraisablehook = report
            _wake_after(0.0)
            for number, handler in before.items():
                signal.signal(number, handler)

    def listen_only_to(self, number: int) -> None:
        """In a forked worker, leave it to the parent to ask for a stop, with this signal.

        Ctrl-C reaches every process of the group, and the parent's request would count as a second.
        """
        self._first = None
        self._held = False
        self._other_reason = never
        self.deadline = Deadline()
        # Not SIG_IGN, which a compiler process would inherit.
        signal.signal(signal.SIGINT, lambda *_: None)
        signal.signal(signal.SIGTERM, lambda *_: None)
        signal.signal(number, self._come)

    @contextmanager
    def within(self, seconds: float | None) -> Iterator[None]:
        """Interrupt the `with` block after `seconds` as a signal would, then raise TimeUp."""
        if seconds is not None:
            self.deadline = self._total = Deadline(seconds, clock=self._clock)
            if hasattr(signal, "SIGALRM") and signal.getsignal(signal.SIGALRM) == self._wake:
                _wake_after(min(seconds + _PATIENCE_SECONDS, 1e8))
        try:
            yield
            self.leave()
        except KeyboardInterrupt:
            if self._first != _TIME_UP:
                raise
            name = self.name
            self._first = None
            raise TimeUp(name) from None
        finally:
            self.deadline = self._total = Deadline()
            self._item_deadline = Deadline()

    @contextmanager
    def also(self, reason: Callable[[], bool]) -> Iterator[None]:
        """Within the `with` block, also stop the work as soon as `reason()` returns true."""
        before = self._other_reason
        self._other_reason = reason
        try:
            yield
        finally:
            self._other_reason = before

    @contextmanager
    def held(self) -> Iterator[None]:
        """Defer a first interrupt signal until the `with` block has finished."""
        before = self._held
        self._held = True
        try:
            yield
        finally:
            self._held = before

    def _come(self, number: int, _: FrameType | None) -> None:
        first = self._first
        self._first = self._first or number
        if first is not None or not (self._held or _wake_after(_PATIENCE_SECONDS)):
            self._raise()

    def _wake(self, _: int, __: FrameType | None) -> None:
        if self._first is None and self.deadline.has_expired:
            self._first = _TIME_UP
        if self._first is not None and not self._held:
            self._raise()

    def _raise(self) -> NoReturn:
        """Interrupt whatever the main thread is doing."""
        self._has_raised = True
        raise _SignalledKeyboardInterrupt


def _release_locals(error: BaseException | None) -> None:
    """Free the objects that only the tracebacks of an exception and its context keep alive."""
    while error is not None:
        traceback.clear_frames(error.__traceback__)
        error = error.__context__


def _wake_after(seconds: float) -> bool:
    """Schedule SIGALRM, or cancel it with 0; return false if the platform has no alarms."""
    if not hasattr(signal, "setitimer"):
        return False
    if threading.current_thread() is threading.main_thread():
        signal.setitimer(signal.ITIMER_REAL, seconds)
    return True


interruption = StopSignals()
"""The one instance for this process, since signal handlers are process-wide."""
