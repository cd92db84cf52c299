"""The threads and tasks of a Python call, and the hook at each `await` that suspends it."""

from __future__ import annotations

import asyncio
import inspect
import threading
import types
import weakref
from collections.abc import Coroutine, Generator, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextvars import ContextVar
from types import FrameType
from typing import Any

from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.patches import MethodPatch
from modelcheck.conformance.drive.pausing.pauses import Contact, Killed
from modelcheck.conformance.drive.pausing.stacks import (
    awaiting_frames,
    interesting_lines,
    thread_frames,
)

CURRENT: ContextVar[Activity | None] = ContextVar("the call that drive watches", default=None)

_POOLS = ("concurrent.futures.", "multiprocessing.pool", "anyio.", "asgiref.")
"""The modules whose threads wait for further work when a call has ended."""


class Activity:
    """What one watched call has started.

    It keeps no result or exception alive, because freeing one may close a file or a cursor.

    loop           the event loop of an `async` call. Its tasks there are paused and interrupted
                   together
    tasks          those of these tasks that the call has created, until they end
    jobs           what it has submitted to thread pools
    has_left_work  true if a thread, a task or a job was still running when the call returned
    """

    def __init__(self, monitor: CallMonitor) -> None:
        self.monitor = monitor
        self.loop: asyncio.AbstractEventLoop | None = None
        self.tasks: list[asyncio.Task[Any]] = []
        self.threads: list[threading.Thread] = []
        self.jobs: list[weakref.ref[Future[Any]]] = []
        self.has_left_work = False
        # The coroutine of each task that it has created in any loop, with the creating thread.
        self.coroutines: list[tuple[Any, int]] = []
        self._replies_seen = 0

    def frames(self) -> Iterator[FrameType]:
        """Yield the frames of the call's coroutines and helper threads, the outer ones first."""
        for coroutine, thread in self.coroutines:
            # A coroutine that is running is on the stack of its thread, and awaits nothing.
            running = thread_frames(thread)
            is_running = coroutine.cr_frame in running and coroutine.cr_running
            yield from running if is_running else awaiting_frames(coroutine)
        for helper_thread in dict.fromkeys(
            [*self.threads, *filter(_is_of_pool, threading.enumerate())]
        ):
            yield from thread_frames(helper_thread.ident) if helper_thread.is_alive() else ()

    @property
    def is_unwinding(self) -> bool:
        """True while a task or a thread may still work for an `async` call that was interrupted.

        A cancelled task does not wait for the thread in which it runs a plain function. A pool's
        thread does not say whom it works for, so each one that runs the user's code counts.
        """
        pooled = filter(_is_of_pool, threading.enumerate()) if self.loop else ()
        return bool(self.tasks) or any(interesting_lines(thread_frames(t.ident)) for t in pooled)

    def note_return(self) -> None:
        """Set `has_left_work`. The call's own thread does this, before that work can end."""
        alive = filter(threading.Thread.is_alive, self.threads)
        # A coroutine that is running in another thread may just have handed over its result.
        own = threading.get_ident() if self.loop else None
        elsewhere = (coroutine for coroutine, thread in self.coroutines if thread != own)
        self.has_left_work = (
            any(not _is_of_pool(t) or interesting_lines(thread_frames(t.ident)) for t in alive)
            or any(not task.done() and not task.cancelling() for task in self.tasks)
            or any(
                coroutine.cr_frame is not None and not coroutine.cr_running
                for coroutine in elsewhere
            )
            or any((job := reference()) is not None and not job.done() for reference in self.jobs)
        )

    @types.coroutine
    def gated(self, coroutine: Coroutine[Any, Any, Any]) -> Generator[Any, None, Any]:
        """Step through a coroutine as a task would, and stop between two steps if need be.

        Each round runs the coroutine up to an `await` that suspends it, hands the awaited future to
        the real task, and reports a contact when that wakes up. `error` is what the next round
        throws into the coroutine, such as a cancellation. A killed call gets `Killed` at every
        `await`, so that its cleanup cannot wait for anything.
        """
        error = yield from self._wait_at_gate(None)
        while True:
            if self.monitor.is_killed:
                error = Killed()
            try:
                future = coroutine.send(None) if error is None else coroutine.throw(error)
            except StopIteration as stop:
                return stop.value
            finally:
                error = None  # its traceback holds the locals of the coroutine
            if not self.monitor.is_killed:
                replies = self.monitor.replies
                error = yield from _suspended(future)
                del future  # it holds the result
                # Exactly one reply has come through the proxy during this `await`, and no other
                # task of the call has counted it. That reply was a contact already.
                is_answered = replies + 1 == self.monitor.replies != self._replies_seen
                self._replies_seen = self.monitor.replies
                signature = " ".join(str(frame.f_lineno) for frame in awaiting_frames(coroutine))
                gate = self.monitor.arrive(
                    Contact.ANSWERED if is_answered else Contact.AWAIT, signature, self._describe
                )
                error = (yield from self._wait_at_gate(gate)) or error

    async def run_child(self, coroutine: Coroutine[Any, Any, Any]) -> Any:
        """Run a task that the call has created, as `gather` and `wait_for` do."""
        try:
            return await self.gated(coroutine)
        except Killed:
            raise asyncio.CancelledError from None

    def _wait_at_gate(
        self, gate: Future[None] | None
    ) -> Generator[Any, None, BaseException | None]:
        """Wait while the call is held. Return any cancellation meanwhile, to be raised later.

        `gate` is None if this task has reached no stop. It still waits if `monitor.hold` shows that
        the call is held elsewhere, as in another of its tasks.
        """
        error = None
        while gate := gate or ((hold := self.monitor.hold) and hold.gate):
            try:
                yield from asyncio.wrap_future(gate).__await__()
            except asyncio.CancelledError as cancelled:
                error = cancelled
            gate = None
        try:
            return error
        finally:
            del error  # its traceback holds this frame, and will hold those of the coroutine

    def _describe(self) -> str:
        request = self.monitor.last_request
        return "at the end of an `await`" + (f", after {request.show()}" if request else "")


def activity_patches() -> Iterator[MethodPatch]:
    """Yield the replacements that attribute new threads, tasks and jobs to the running call."""
    start = threading.Thread.start
    create = asyncio.BaseEventLoop.create_task
    submit = ThreadPoolExecutor.submit

    def start_thread(thread: threading.Thread) -> None:
        if (activity := CURRENT.get()) is not None:
            activity.threads.append(thread)
            if thread.ident is None:
                thread.daemon = True  # if it gets stuck, it must not keep the process alive
        start(thread)

    def submit_job(pool: ThreadPoolExecutor, /, *arguments: Any, **keywords: Any) -> Future[Any]:
        job: Future[Any] = submit(pool, *arguments, **keywords)
        if (activity := CURRENT.get()) is not None:
            activity.jobs.append(weakref.ref(job))
        return job

    def create_task(loop: asyncio.BaseEventLoop, coro: Any, **options: Any) -> asyncio.Task[Any]:
        if (activity := CURRENT.get()) is None or not inspect.iscoroutine(coro):
            return create(loop, coro, **options)
        activity.coroutines.append((coro, threading.get_ident()))
        if loop is not activity.loop:
            return create(loop, coro, **options)
        activity.tasks.append(task := create(loop, activity.run_child(coro), **options))
        task.add_done_callback(activity.tasks.remove)
        # A task that is cancelled before its first step never starts the inner coroutine.
        task.add_done_callback(lambda _: coro.close())
        return task

    yield MethodPatch(threading.Thread, "start", start_thread)
    yield MethodPatch(ThreadPoolExecutor, "submit", submit_job)
    yield MethodPatch(asyncio.BaseEventLoop, "create_task", create_task)


def _is_of_pool(thread: threading.Thread) -> bool:
    code = getattr(thread, "_target", None) or type(thread)
    # A thread that is about to end has forgotten its target.
    is_ending = type(thread) is threading.Thread and not hasattr(thread, "_target")
    return is_ending or str(getattr(code, "__module__", "")).startswith(_POOLS)


def _suspended(future: object) -> Generator[Any, None, BaseException | None]:
    """Hand what a coroutine has yielded to its task, and return what the task throws back."""
    try:
        yield future
    except GeneratorExit:
        raise
    except BaseException as error:
        return error
    finally:
        del future  # it holds its exception, whose traceback holds this frame
    return None
