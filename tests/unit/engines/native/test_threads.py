"""A pool whose threads cannot all start, for lack of memory or because of Ctrl-C.

After Ctrl-C the thread runs, but its pool has not registered it, and so does not end it at exit.
That must not keep the process from ending.
"""

from __future__ import annotations

import threading

import pytest

from modelcheck.engines.native.threads import ThreadPool, start_threads


def test_a_thread_whose_start_was_interrupted_ends(monkeypatch: pytest.MonkeyPatch) -> None:
    started: list[threading.Thread] = []
    start = threading.Thread.start

    def interrupted(thread: threading.Thread) -> None:
        thread.daemon = True  # so that a failure of this test does not hang the run
        start(thread)
        started.append(thread)
        raise KeyboardInterrupt

    monkeypatch.setattr(threading.Thread, "start", interrupted)
    with pytest.raises(KeyboardInterrupt) as raised:
        ThreadPool(2)
    (thread,) = started
    thread.join(60)
    assert not thread.is_alive()
    assert raised.traceback  # it has kept the pool alive until here, as pytest's own report does


def allow_threads(number: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let only so many further threads start."""
    permits = threading.Semaphore(number)
    start = threading.Thread.start

    def scarce(thread: threading.Thread) -> None:
        if not permits.acquire(blocking=False):
            raise RuntimeError("no room for a thread")
        start(thread)

    monkeypatch.setattr(threading.Thread, "start", scarce)


def test_a_pool_makes_do_with_the_threads_that_can_start(monkeypatch: pytest.MonkeyPatch) -> None:
    allow_threads(2, monkeypatch)
    pool, started = start_threads(4, "test")
    pool.shutdown()
    assert started == 2


def test_a_pool_without_any_thread_is_out_of_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    allow_threads(0, monkeypatch)
    with pytest.raises(MemoryError):
        start_threads(4, "test")
