"""Lets one thread at a time use Z3's main context, in which a model is encoded.

Z3 does not protect a context from concurrent calls, and Python releases the GIL during each call.
Two threads in one context corrupt its memory, which can end the process or change an answer. So
every entry into the solver, from a proof, a bounded check or an audit, holds the lock below. The
lock also covers the solvers' processes.

The workers of `queries.ask_all` do not need it, because they get their queries as text.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from threading import RLock, local

from modelcheck.engines.solver.process.client import release
from modelcheck.support.stopping import poll

_POLL_SECONDS = 0.05


class _ThreadState(local):
    has_lock = False


_THREAD = _ThreadState()
_LOCK = RLock()

_is_abandoned = False
"""Whether this process was forked while another thread had the lock. That thread does not exist
here, and the context may have been copied in the middle of a call."""


@contextmanager
def holding_main_context() -> Iterator[None]:
    """Reserve the main context for this thread during a block or a decorated function.

    Blocks can be nested. Raises OutOfTime if the work must end while it waits for another thread,
    and RuntimeError in a process that was forked while another thread had the context.
    """
    if _is_abandoned:
        raise RuntimeError(
            "the solver cannot be used, because this process was forked while another thread was "
            "using it; start the process with the method `spawn` of multiprocessing instead"
        )
    if _THREAD.has_lock:
        yield
        return
    try:
        while not _LOCK.acquire(timeout=_POLL_SECONDS):
            poll()
        _THREAD.has_lock = True
        try:
            yield
        finally:
            release()
    finally:
        _THREAD.has_lock = False
        # Ctrl-C can arrive just as `acquire` returns, so only the lock knows whether it was
        # acquired. An RLock refuses to be released by a thread that does not own it.
        with suppress(RuntimeError):
            _LOCK.release()


def _after_fork() -> None:
    global _is_abandoned
    if _LOCK.acquire(blocking=False):
        _LOCK.release()
    else:
        _is_abandoned = True


if hasattr(os, "register_at_fork"):  # Windows does not fork
    os.register_at_fork(after_in_child=_after_fork)
