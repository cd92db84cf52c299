"""Runs the functions of a Python adapter in real threads, and in an event loop if they are `async`.

The driver only waits, so it can give up on a call. Python cannot stop a thread, but all of these
are daemons, and do not keep the process alive.

    work = Work(function, convert)
    threads.start(work, "c1")                       # or `start_in_loop`; both return at once
    if not threads.wait(5, lambda: work.is_done):
        threads.give_up(work)

A *caller*, such as "c1", is the client on whose behalf a call is made. The `Activity` of a watched
call is put in the context variable `CURRENT`, so that the threads and tasks which it starts are
attributed to it.
"""

from __future__ import annotations

import asyncio
import concurrent.futures.thread
import ctypes
import gc
import inspect
import sqlite3
import sys
import threading
import time
import traceback
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from contextvars import copy_context
from functools import partial
from queue import SimpleQueue
from types import FrameType
from typing import Any

from modelcheck.conformance.drive.pausing.activity import CURRENT, Activity
from modelcheck.conformance.drive.pausing.bypasses import Bypasses
from modelcheck.conformance.drive.pausing.pauses import Killed
from modelcheck.conformance.drive.pausing.stacks import awaiting_frames, thread_frames
from modelcheck.support.recursion import suspend_deep_recursion, users_recursion_limit

_GRACE_SECONDS = 1.0
"""How long a function that was told to end is waited for."""

_JOIN_SECONDS = 10.0


class Work:
    """A function that is being run, with its `value` or `error` once it `is_done`.

    convert   is applied to the value in the function's thread, before anything can change it
    activity  set if its contacts are watched
    thread    the thread that runs it at the moment
    """

    def __init__(
        self,
        function: Callable[[], object],
        convert: Callable[[object], object],
        activity: Activity | None = None,
    ) -> None:
        self.function = function
        self.convert = convert
        self.activity = activity
        self.is_done = False
        self.value: object = None
        self.error: BaseException | None = None
        self.thread: int | None = None
        self.task: asyncio.Task[None] | None = None
        self.coroutine: Any = None

    def frames(self) -> list[FrameType]:
        """Return the frames of the function, outermost first."""
        running = thread_frames(self.thread)
        is_suspended = self.coroutine is not None and self.coroutine.cr_frame not in running
        return list(awaiting_frames(self.coroutine)) if is_suspended else running

    def cancel(self, *, with_children: bool) -> None:
        """Cancel the task of an `async` function, and if asked those that it has created."""
        children = self.activity.tasks if self.activity and with_children else []
        for task in filter(None, (self.task, *children)):
            task.get_loop().call_soon_threadsafe(task.cancel)

    def stop(self) -> None:
        """Raise Killed in the function, as soon as it executes Python code or an SQLite query."""
        self.cancel(with_children=True)
        is_running = self.coroutine is None or self.coroutine.cr_running
        if not self.is_done and self.thread is not None and is_running:
            _kill(self.thread)


def _kill(thread: int) -> None:
    """Raise Killed in another thread when it next executes Python code, which may be never."""
    raise_in = ctypes.pythonapi.PyThreadState_SetAsyncExc
    raise_in(ctypes.c_ulong(thread), ctypes.py_object(Killed))


class _Worker:
    """A thread that runs one function after the other."""

    def __init__(self, run: Callable[[Work], None]) -> None:
        self.work: Work | None = None
        self.queue: SimpleQueue[Work | None] = SimpleQueue()
        self.thread = threading.Thread(
            target=copy_context().run, args=(self._serve, run), name="drive call", daemon=True
        )
        self.thread.start()

    @property
    def is_free(self) -> bool:
        """True if its last work has ended, or has moved to the event loop."""
        return self.work is None or self.work.is_done or self.work.coroutine is not None

    def _serve(self, run: Callable[[Work], None]) -> None:
        while True:
            with suppress(Killed):  # it has come too late for the function that it was meant for
                if (work := self.queue.get()) is None:
                    break
                run(work)
        _close_django_connections()


def _close_django_connections() -> None:
    """Close the database connections that Django has opened for the current thread.

    Other thread-local data is freed with its thread. These are in reference cycles, so they would
    stay open until a garbage collection, and keep a test's database from being dropped.
    """
    if (db := sys.modules.get("django.db")) is not None:
        with suppress(Exception, Killed):  # Django has no settings, or the caller was killed
            db.connections.close_all()


class _DaemonPool(ThreadPoolExecutor):
    """The default executor of a loop that is not our own, which would wait for a stuck job.

    replaced  the loop's own default executor, if it has one
    """

    def __init__(self, replaced: object) -> None:
        super().__init__()
        # Another test may be running in the same loop.
        self.replaced: object = replaced.replaced if isinstance(replaced, _DaemonPool) else replaced

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        # A new thread of the pool is a daemon if the thread that submits its first job is one.
        futures: list[Future[Any]] = []
        submit = partial(copy_context().run, super().submit, fn, *args, **kwargs)
        thread = threading.Thread(target=lambda: futures.append(submit()), daemon=True)
        thread.start()
        thread.join()
        return futures[0]


class Threads:
    """The threads of one test, and its event loop. Always call `close`.

    loop         a loop that runs in another thread; if None, one is started when it is needed
    on_loop      is told the thread of the loop
    bypasses     if set, it is polled during `wait`
    context      the context variables with which an `async` call starts
    """

    def __init__(
        self, loop: asyncio.AbstractEventLoop | None, on_loop: Callable[[int], None]
    ) -> None:
        self._loop = loop
        self._on_loop = on_loop
        self.bypasses: Bypasses | None = None
        # asyncio has no public way to read the default executor, or to go back to having none.
        self._loop_fields = vars(loop) if isinstance(loop, asyncio.BaseEventLoop) else {}
        self._pool = _DaemonPool(self._loop_fields.get("_default_executor"))
        self._loop_thread: threading.Thread | None = None
        self._stop_loop: Callable[[], object] = lambda: None
        self.context = copy_context()
        self._lock = threading.Lock()
        self._workers: defaultdict[str | None, list[_Worker]] = defaultdict(list)
        # `wake` releases it. `SimpleQueue.get` may wait for ever if its timeout is very short.
        self._news = threading.Lock()
        self._has_given_up = False

    def start(self, work: Work, caller: str | None) -> None:
        """Run a function in the thread of a caller, or in a spare one while that is busy.

        So what a caller keeps in thread-local data is there in its next call, as in production.
        """
        workers = self._workers[caller]
        if (worker := next((worker for worker in workers if worker.is_free), None)) is None:
            workers.append(worker := _Worker(self._run))
        worker.work = work
        suspend_deep_recursion()  # the function may begin before `wait` does
        worker.queue.put(work)

    def start_in_loop(self, work: Work) -> None:
        """Run a function as a task. If it returns an awaitable, that is awaited."""
        # A watched call is a request of its own. The others share their context variables.
        context = self.context.copy() if work.activity else self.context
        loop = self._running_loop()
        # The code may rely on the size or the initializer of an executor that it has set.
        if not _is_of_user(self._loop_fields.get("_default_executor")):
            self._loop_fields["_default_executor"] = self._pool
        work.coroutine = _awaited(work)

        def create() -> None:
            work.task = asyncio.Task(self._run_task(work), loop=loop, context=context)

        suspend_deep_recursion()  # the function may begin before `wait` does
        loop.call_soon_threadsafe(create)

    def retire(self, caller: str | None) -> None:
        """Give a caller new threads, without the thread-local data of a process that has died."""
        self._end(self._workers.pop(caller, []))

    @users_recursion_limit()
    def wait(self, seconds: float, until: Callable[[], object]) -> bool:
        """Return true when a condition holds after a function has ended, or after `wake`."""
        end = time.monotonic() + seconds
        while not until():
            # `bypasses` looks for connections that avoid the proxy. It has to look during the call,
            # which may close them before it returns.
            most = threading.TIMEOUT_MAX
            most = most if self.bypasses is None else min(most, self.bypasses.poll_seconds)
            if not self._news.acquire(timeout=min(max(end - time.monotonic(), 0), most)):
                if self.bypasses is None or time.monotonic() >= end:
                    return bool(until())
                self.bypasses.poll()
        return True

    def wake(self) -> None:
        """Make `wait` test its condition. Any thread may call this."""
        with suppress(RuntimeError):  # it has been released already
            self._news.release()

    def give_up(self, work: Work) -> None:
        """End a function that does not return, if that is possible."""
        self._has_given_up = True
        work.stop()
        if self.wait(_GRACE_SECONDS, lambda: work.is_done):
            return
        for live_object in gc.get_objects():  # a query does not notice the exception
            if issubclass(type(live_object), sqlite3.Connection):
                with suppress(sqlite3.Error):  # it is closed
                    live_object.interrupt()
        self.wait(_GRACE_SECONDS, lambda: work.is_done)

    def close(self) -> None:
        """End the threads that are not stuck, and cancel the tasks of a loop that is our own."""
        for caller in list(self._workers):
            self.retire(caller)
        if self._loop_thread is not None:
            self._stop_loop()
            self._loop_thread.join(_GRACE_SECONDS if self._has_given_up else _JOIN_SECONDS)
        if self._loop_fields.get("_default_executor") is self._pool:
            self._loop_fields["_default_executor"] = self._pool.replaced
        self._pool.shutdown(wait=False)
        if self._has_given_up:
            if _is_of_user(self._loop_fields.get("_default_executor")):
                # `asyncio.run` would wait for a stuck job before it lets the report through.
                self._loop_fields["_default_executor"] = None
            # At its exit, Python waits for the threads in this table even if they are daemons.
            of_pools = vars(concurrent.futures.thread).get("_threads_queues", {})
            for thread in [thread for thread in of_pools if thread.daemon]:
                of_pools.pop(thread, None)

    def _end(self, workers: list[_Worker]) -> None:
        for worker in workers:
            worker.queue.put(None)
            if worker.is_free:
                worker.thread.join(_JOIN_SECONDS)

    def _run(self, work: Work) -> None:
        CURRENT.set(work.activity)
        try:
            work.thread = threading.get_ident()
            result = work.function()
            if inspect.isawaitable(result):  # a decorator has hidden that the function is `async`
                work.function = lambda: result
                self.start_in_loop(work)
                return
            work.value = work.convert(result)
        except BaseException as error:
            work.error = error
        self._finish(work)

    async def _run_task(self, work: Work) -> None:
        work.thread = threading.get_ident()
        self._on_loop(work.thread)
        awaitable = work.coroutine
        if (activity := work.activity) is not None:
            CURRENT.set(activity)
            activity.loop = asyncio.get_running_loop()
            awaitable = activity.gated(awaitable)
        try:
            work.value = await awaitable
        except BaseException as error:
            work.error = error
        self._finish(work)

    def _finish(self, work: Work) -> None:
        _clear_frames(work.error)  # they may hold the last reference to a cursor or a file
        if work.activity is not None:
            work.activity.note_return()
        work.is_done = True
        self.wake()

    def _running_loop(self) -> asyncio.AbstractEventLoop:
        with self._lock:
            if self._loop is None:
                loop = self._loop = asyncio.new_event_loop()
                self._stop_loop = lambda: loop.call_soon_threadsafe(loop.stop)
                self._loop_thread = threading.Thread(
                    target=_serve_loop, args=(loop,), name="drive loop", daemon=True
                )
                copy_context().run(_start_unwatched, self._loop_thread)
            return self._loop


def _clear_frames(error: BaseException | None) -> None:
    """Free the locals in the tracebacks of an exception, and of all those that it refers to."""
    pending = [error]
    seen = set()
    while pending:
        if (exception := pending.pop()) is not None and id(exception) not in seen:
            seen.add(id(exception))
            for frame, _ in traceback.walk_tb(exception.__traceback__):
                # Clearing a suspended frame would close its generator or coroutine. CPython's
                # collector tracks a frame only once its function has ended.
                if gc.is_tracked(frame):
                    with suppress(RuntimeError):  # it is still running
                        frame.clear()
            members = exception.exceptions if isinstance(exception, BaseExceptionGroup) else ()
            pending += [exception.__cause__, exception.__context__, *members]


def _is_of_user(executor: object) -> bool:
    """Return true for a default executor that neither asyncio nor `drive` has created."""
    prefix = getattr(executor, "_thread_name_prefix", "asyncio")
    return prefix != "asyncio" and not isinstance(executor, _DaemonPool)


def _start_unwatched(thread: threading.Thread) -> None:
    CURRENT.set(None)
    thread.start()


def _serve_loop(loop: asyncio.AbstractEventLoop) -> None:
    with asyncio.Runner(loop_factory=lambda: loop), suppress(Killed):
        loop.run_forever()


async def _awaited(work: Work) -> object:
    result = work.function()
    if inspect.isawaitable(result):
        result = await result
    while inspect.iscoroutine(result):  # it was returned without `await`
        result = await result
    return work.convert(result)
