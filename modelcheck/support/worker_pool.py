"""A pool of forked worker processes, for `audit`.

Its time goes into Python and LLVM, where threads do not help. The workers are forked, so they
inherit loaded files without pickling them. Only tasks and their results are pickled.
"""

from __future__ import annotations

import multiprocessing
import os
import signal
import threading
from collections.abc import Callable
from concurrent.futures import Future, ProcessPoolExecutor
from typing import Any

from modelcheck.support.lazy_imports import finish_imports

_POLL_SECONDS = 0.05

_shared: Any = None
"""In a worker process, its copy of the value that all tasks receive."""

_is_working = False
"""In a worker process, true while it runs a task. `_working_lock` protects it."""

_working_lock = threading.Lock()


class WorkerPool[S]:
    """Runs functions in `count` processes, which leave signals to their parent and end with it.

    Create it only if `can_fork()`, and so before the first search. Raises OSError if the system
    does not provide the processes.

    shared   the first argument of every task
    prepare  called with `shared` in each worker, before its first task
    """

    def __init__(self, shared: S, count: int, prepare: Callable[[S], None]) -> None:
        finish_imports()
        fork = multiprocessing.get_context("fork")
        self._is_closed = fork.RawValue("b", 0)
        self._executor = ProcessPoolExecutor(
            count, fork, _start, (shared, prepare, self._is_closed)
        )
        earlier = multiprocessing.active_children()
        try:
            self._executor.submit(int)  # the first task forks all processes
        except OSError:
            # Those that did start would wait for tasks for ever, and Python for them at its exit.
            for process in multiprocessing.active_children():
                if process not in earlier:
                    process.kill()
            raise

    def submit[T](self, work: Callable[..., T], *arguments: object) -> Future[T]:
        """Start `work(shared, *arguments)` when a worker is free. Tasks start in this order.

        If a worker dies, this method and every unfinished future raise BrokenProcessPool.
        """
        return self._executor.submit(_run, work, arguments)

    def close(self) -> None:
        """End the worker processes, without waiting for their tasks to finish."""
        self._is_closed.value = True
        self._executor.shutdown(cancel_futures=True)


def _start[S](shared: S, prepare: Callable[[S], None], is_closed: Any) -> None:
    global _shared
    _shared = shared
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    prepare(shared)
    threading.Thread(target=_exit_when_unwanted, args=(is_closed,), daemon=True).start()


def _exit_when_unwanted(is_closed: Any) -> None:
    """End this worker if its parent has died, or has closed the pool during a task."""
    parent = multiprocessing.parent_process()
    assert parent is not None
    while parent.is_alive():
        parent.join(_POLL_SECONDS)
        # Between tasks the worker may be sending a result. If it died then, the parent would wait
        # for the rest of the message for ever. That is also why the parent does not kill it.
        with _working_lock:
            if is_closed.value and _is_working:
                os._exit(1)
    os._exit(1)


def _run[T](work: Callable[..., T], arguments: tuple[object, ...]) -> T:
    global _is_working
    _is_working = True
    try:
        return work(_shared, *arguments)
    finally:
        with _working_lock:
            _is_working = False
