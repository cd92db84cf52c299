"""A call of a method of a Python adapter, and the diagnostics for its failures."""

from __future__ import annotations

import asyncio
import concurrent.futures
import inspect
import linecache
import os
import re
import traceback
from collections.abc import Callable, Iterable
from functools import lru_cache
from types import FrameType

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure, Job
from modelcheck.conformance.drive.adapters.python_names import RESERVED
from modelcheck.conformance.drive.adapters.threads import Threads, Work
from modelcheck.conformance.drive.pausing.activity import Activity
from modelcheck.conformance.drive.pausing.files import forget_buffers
from modelcheck.conformance.drive.pausing.pauses import CodeLine, Interruption, Killed
from modelcheck.conformance.drive.pausing.stacks import (
    interesting_lines,
    is_installed,
    thread_frames,
)
from modelcheck.conformance.drive.pausing.wire import hidden
from modelcheck.support.diagnostics import Diagnostic, Label
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Source, Span

_CALL_ERRORS = (
    *(Exception, SystemExit, Killed),
    *(asyncio.CancelledError, concurrent.futures.CancelledError),
)

_ADVICE = {
    "can only be used in that same thread": "`drive` calls the adapter in other threads than the "
    "test's: open the connection in the adapter's `__init__`",
    "no running event loop": "a plain method of an action runs in a thread: make it `async`",
}
"""Help by a part of an exception's message. These errors have no class of their own."""

_LOCKING = re.compile(r"^\s*(?:async )?with\b|\b(?:acquire|flock|lockf|sleep)\(")
"""A line that waits for a lock. No frame tells that from a wait in a driver written in C."""

_ACQUIRING = re.compile(r"^\s*(?:async )?with\b|\bacquire\(")
"""The same without the locks on files and the polling, which work between processes too."""


@frozen
class AdapterMethod:
    """A method of an adapter's class, which need not exist."""

    cls: type
    name: str

    @property
    def definition(self) -> Span | None:
        """The first line of the method."""
        method = getattr(self.cls, self.name, None)
        code = getattr(inspect.unwrap(method), "__code__", None) if callable(method) else None
        return None if code is None else _line(code.co_filename, code.co_firstlineno)

    def diagnostic(
        self, id_: str, problem: str, help: str, frames: Iterable[tuple[FrameType, int]] = ()
    ) -> Diagnostic:
        """Describe a problem at the innermost line of `frames` that is in the method's file."""
        span = self.definition
        for frame, number in frames:
            if span is not None and _shown(frame.f_code.co_filename) == span.source.path:
                span = _line(frame.f_code.co_filename, number) or span
        headline = f"`{self.cls.__name__}.{self.name}` {problem}"
        label = None if span is None else Label(span)
        return Diagnostic(id_, headline, label, help=(help,) if help else ())


@frozen
class PythonJob(Job):
    """A `Job` for work that `threads` has started.

    caller  the owner of the thread; None for that of `__init__` and `observe`
    aborts  the adapter's `may_abort`
    """

    method: AdapterMethod
    work: Work
    threads: Threads
    timeout: float
    caller: str | None = None
    aborts: tuple[type[BaseException], ...] = ()

    def wait(self, seconds: float | None, until: Callable[[], object] = lambda: False) -> bool:
        """Wait for the call to end or for `until`, and return true if it has ended.

        If `seconds` is None, the timeout applies, and reaching it raises AdapterFailure.
        """
        limit = self.timeout if seconds is None else seconds
        if self.threads.wait(limit, lambda: self.work.is_done or until()) or seconds is not None:
            return self.work.is_done
        diagnostic = self.method.diagnostic(
            "adapter-timeout",
            f"did not return within {self.timeout:g} s",
            "a call must not wait for a later step; if it is only slow, raise `timeout`",
            [(frame, frame.f_lineno) for frame in self.work.frames()],
        )
        self.stop(waits=True)
        raise AdapterFailure(diagnostic, fatal=True)

    def result(self) -> object:
        """Wait for the call to end, and return its value.

        An exception of the method becomes an AdapterFailure. One that is meant to end the test,
        such as a skip, is raised as it is.
        """
        self.wait(None)
        error = self.work.error
        activity = self.work.activity
        # A kill stands for the death of a process, so the caller's thread-local data must go.
        if activity is not None and activity.monitor.is_killed:
            self.threads.retire(self.caller)
        if error is None:
            return self.work.value
        if isinstance(error, AdapterFailure) or not isinstance(error, _CALL_ERRORS):
            raise error
        summary = hidden(traceback.format_exception_only(error)[0].strip())
        help = "an exception is never a refusal: if the system rejects a step, catch its error"
        # Methods such as `observe` and `close` are no steps, so that advice does not apply.
        if self.method.name in (*RESERVED, "__init__"):
            help = ""
        help = next((advice for part, advice in _ADVICE.items() if part in summary), help)
        frames = traceback.walk_tb(error.__traceback__)
        diagnostic = self.method.diagnostic("adapter-raised", f"raised {summary}", help, frames)
        raise AdapterFailure(diagnostic, aborted=isinstance(error, self.aborts)) from error

    def stack(self, thread: int | None) -> tuple[CodeLine, ...]:
        """Return the lines at which the call is held, also in its helpers and in `thread`."""
        helpers = () if self.work.activity is None else self.work.activity.frames()
        return interesting_lines([*self.work.frames(), *helpers, *thread_frames(thread)])

    def interrupt(self, interruption: Interruption) -> None:
        """Cancel the call's task on a kill or a cancellation. A kill also loses file buffers."""
        is_kill = interruption is Interruption.KILL
        if is_kill and (activity := self.work.activity) is not None:
            activity.monitor.at_death.callback(forget_buffers, activity.monitor)
        if is_kill or interruption is Interruption.CANCELLATION:
            self.work.cancel(with_children=is_kill)

    def stop(self, *, waits: bool) -> None:
        """Try to end a call that is still running. If `waits`, give it a moment to do so."""
        if not self.work.is_done:
            (self.threads.give_up if waits else Work.stop)(self.work)

    @property
    def activity(self) -> Activity | None:
        """The threads and tasks that the call has started; None if it is not watched."""
        return self.work.activity

    def waits_for_own_lock(self, *, has_sent: bool) -> bool:
        """Return true if a blocked call seems to wait for a lock, judging by its line of code.

        The innermost frame of the user's code or of an installed package decides. In a package,
        only a `sleep` counts, and only if the call `has_sent` a request: it is then taken to poll
        for a lock.
        """
        for frame in reversed(self.work.frames()):
            file = frame.f_code.co_filename
            if is_installed(file) or interesting_lines([frame]):
                line = linecache.getline(file, frame.f_lineno)
                is_users = not is_installed(file) and bool(_LOCKING.search(line))
                return is_users or (has_sent and "sleep(" in line)
        return False

    def blocking_lock(self) -> CodeLine | None:
        """Return the innermost line of a blocked call if it takes a lock, and is no driver's."""
        for frame in reversed(self.work.frames()):
            for line in interesting_lines([frame]):
                return line if _ACQUIRING.search(linecache.getline(line.file, line.line)) else None
            # In a hook it waits for SQLite or a file, as at the end of `with connection`.
            is_hook = frame.f_globals.get("__name__", "").startswith("modelcheck.")
            if is_hook or is_installed(frame.f_code.co_filename):
                break
        return None


def _shown(path: str) -> str:
    return path.removeprefix(os.getcwd() + os.sep)


_source = lru_cache(Source)
"""Finding the lines of a file takes longer than a call, and thousands of calls may raise."""


def _line(path: str, number: int) -> Span | None:
    """Return the span of a line of a Python file without its indent; None if it is unreadable."""
    source = _source(_shown(path), "".join(linecache.getlines(path)))
    if number > source.line_count or not (line := source.line(number)).strip():
        return None
    start = source.line_start(number)
    return Span(source, start + len(line) - len(line.lstrip()), start + len(line.rstrip()))
