"""Raises Python's recursion limit while our code runs, and gives the user's code its own limit.

Expressions can nest more deeply than the default limit allows. But under a high limit, an endless
recursion in the user's code takes longer, and far more memory, to raise RecursionError.

All threads share one limit, and lowering it under a thread that is deep in a recursion can abort
the process. So the limit is high exactly while some thread needs it. A thread of ours that works on
expressions beside the main one must therefore open a `deep_recursion` block of its own.

The garbage collector's threshold is shared in the same way, and is high at the same times.
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from modelcheck.support.garbage import collect_as_before, collect_rarely

DEEPEST_RECURSION = 20_000

_lock = threading.RLock()

_needs_depth: dict[int, bool] = {}
"""For each thread in a `deep_recursion` block: true, unless it has suspended the block."""

_users_limit: int | None = None
"""The limit to restore; None while the limit is the user's."""


@contextmanager
def deep_recursion() -> Iterator[None]:
    """Raise the limit for a block or a decorated function. A higher limit stays as it is."""
    outer = _needs_depth.get(threading.get_ident())
    try:
        _set_need(need=True)
        yield
    finally:
        _set_need(need=outer)


def suspend_deep_recursion() -> None:
    """Go back to the user's limit now, until the next `users_recursion_limit` block has ended."""
    if threading.get_ident() in _needs_depth and not _is_deep():
        _set_need(need=False)


@contextmanager
def users_recursion_limit() -> Iterator[None]:
    """Open a block in which this thread runs the user's code, or waits for it."""
    try:
        suspend_deep_recursion()
        yield
    finally:
        if threading.get_ident() in _needs_depth:
            _set_need(need=True)


def _set_need(*, need: bool | None) -> None:
    """Set this thread's entry of `_needs_depth`, or remove it for None, and adjust the limit."""
    global _users_limit
    with _lock:
        if need is None:
            _needs_depth.pop(threading.get_ident(), None)
        else:
            _needs_depth[threading.get_ident()] = need
        current = sys.getrecursionlimit()
        if any(_needs_depth.values()):
            collect_rarely()
            if current < DEEPEST_RECURSION:
                _users_limit = current
                sys.setrecursionlimit(DEEPEST_RECURSION)
            return
        collect_as_before()
        if _users_limit is not None:
            if current == DEEPEST_RECURSION:  # otherwise the user has set another one meanwhile
                sys.setrecursionlimit(_users_limit)
            _users_limit = None


def _is_deep() -> bool:
    """Return true if this thread has used half of the user's limit, so that it must stay raised.

    A progress callback can be called from deep inside an expression. It must not fail for that.
    """
    with suppress(ValueError):  # the stack has fewer frames
        sys._getframe((_users_limit or DEEPEST_RECURSION) // 2)
        return True
    return False
