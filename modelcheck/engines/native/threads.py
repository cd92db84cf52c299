"""A thread pool for machine code. The main thread stays free for Ctrl-C."""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import closing
from functools import partial

from modelcheck.engines.native.cancellation import Cancellation, current_cancellation
from modelcheck.engines.native.jit import NativeFunction
from modelcheck.engines.native.kernel.abi import KernelStatus
from modelcheck.engines.native.memory import share_one_heap
from modelcheck.support.callbacks import do_nothing
from modelcheck.support.stopping import poll

_TICK_SECONDS = 0.05
_STACK_BYTES = 1 << 22
"""The stack size of a thread. Native code needs little, and address space may be scarce."""


def start_threads(wanted: int, name: str) -> tuple[ThreadPoolExecutor, int]:
    """Start a pool of up to `wanted` threads, and return it with the number that could start.

    Raises MemoryError if not even one thread can start.
    """
    share_one_heap()
    pool = ThreadPoolExecutor(max_workers=wanted, thread_name_prefix=name)
    everybody = threading.Event()
    started = 0
    before = threading.stack_size(_STACK_BYTES)
    try:
        for _ in range(wanted):
            # A pool starts a thread only if none is idle, so keep each busy until all exist.
            pool.submit(everybody.wait)
            started += 1
    except (RuntimeError, MemoryError) as error:
        if started == 0:
            pool.shutdown(wait=False, cancel_futures=True)
            raise MemoryError("not enough memory to start a thread") from error
    except BaseException:
        # Ctrl-C can leave a thread that the pool has started but not registered. Only a shutdown
        # ends such a thread, and the process would wait for it at exit.
        pool.shutdown(wait=False, cancel_futures=True)
        raise
    finally:
        threading.stack_size(before)
        everybody.set()
    return pool, started


class ThreadPool:
    """A pool of threads for cancellable native calls; smaller than requested if memory is short.

    stop  called to make native code return soon
    tick  called about 20 times a second while native code runs, in the thread that waits

    `stop` takes effect between states. To end the calls within a state, use `cancellation`; after
    that the pool can only be closed.
    """

    def __init__(
        self,
        size: int,
        stop: Callable[[], object] = do_nothing,
        tick: Callable[[], object] = do_nothing,
    ) -> None:
        self._pool, self.size = start_threads(size, "search")
        self._stop = stop
        self._tick = tick
        self.cancellation = Cancellation()

    def run(self, calls: Sequence[Callable[[], int]]) -> list[KernelStatus]:
        """Run kernel calls in parallel, one per thread, and return their statuses.

        Raises OutOfTime if a call was cancelled. If the wait is interrupted, the calls are
        cancelled before the exception goes on.
        """
        return list(map(KernelStatus, self.results(calls)))

    def results[R](self, calls: Sequence[Callable[[], R]]) -> list[R]:
        """Run calls in parallel, one per thread, and return their results. Raises as `run`."""
        futures: list[Future[R]] = []
        try:
            for call in calls:
                futures.append(self._pool.submit(self.cancellation.run, call))
            waiting = set(futures)
            while waiting:
                _, waiting = wait(waiting, _TICK_SECONDS, FIRST_COMPLETED)
                if waiting:
                    self._tick()
        except BaseException:
            self.cancellation.cancel()
            # Repeat the request to stop, because one that arrives between two calls is lost.
            while any(not future.done() for future in futures):
                self._stop()
                wait(futures, _TICK_SECONDS)
            raise
        return [future.result() for future in futures]

    def map[T, R](self, function: Callable[[T], R], items: Iterable[T]) -> Iterator[R]:
        """Yield `function(item)` for each item in order. The threads work a few items ahead."""
        futures = deque[Future[R]]()
        try:
            for item in items:
                futures.append(self._pool.submit(self.cancellation.run, partial(function, item)))
                if len(futures) > 2 * self.size:
                    yield self._next(futures)
            while futures:
                yield self._next(futures)
        except GeneratorExit:  # the caller needs no more; the pool stays in use
            raise
        except BaseException:
            self.cancellation.cancel()
            raise
        finally:
            wait(futures)

    def _next[R](self, futures: deque[Future[R]]) -> R:
        while wait([futures[0]], _TICK_SECONDS).not_done:
            self._tick()
        self._tick()
        return futures.popleft().result()

    def close(self) -> None:
        """Wait for running calls to finish, and shut the threads down."""
        self._pool.shutdown()


def in_cancellable_thread[R](work: Callable[[], R]) -> R:
    """Call `work` in a thread that this thread's `poll` or Ctrl-C cancels. Raises OutOfTime.

    Wrap work that makes many `stoppable` calls in this, so that they need no threads of their own.
    """
    if current_cancellation() is not None:
        return work()
    with closing(ThreadPool(1, tick=poll)) as pool:
        return pool.results([work])[0]


def stoppable(function: NativeFunction, *, polls: bool = False) -> NativeFunction:
    """Wrap a native function that runs a model's code, so that it raises OutOfTime if cancelled.

    In a thread of a pool, the pool's cancellation ends it. In any other thread `poll` does, and so
    does Ctrl-C, if `polls` is given.

    polls  whether the code may run for long (`Module.polls`). Outside a pool each call then gets a
           thread of its own, at about 0.2 ms, so that the calling thread can watch the clock
    """

    def call(*arguments: int) -> int:
        if (cancellation := current_cancellation()) is not None:
            return cancellation.call(function, *arguments)
        poll()
        if not polls:
            return function(*arguments)
        return in_cancellable_thread(partial(call, *arguments))

    return call
