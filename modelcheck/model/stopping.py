"""Cooperative cancellation of work that may take arbitrarily long.

One quantifier, or the choices of one action, can take days. So every loop whose length depends on
the model calls `poll`, which raises OutOfTime once the enclosing `stopping_when` block says so.
Outside such a block `poll` does nothing. Machine code polls in its own way: see
`native.cancellation`.

Whoever opens a block catches the exception, and must not use a result that was left half done.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from typing import TypeVar

T = TypeVar("T")

_BETWEEN_CHECKS_SECONDS = 0.05

TRACE_GRACE_SECONDS = 1.0
"""How long the traces of what was found may take, after the time is up or a signal has come."""

NOTE_GRACE_SECONDS = 0.25
"""The same for explanations, which matter less."""


class OutOfTime(Exception):
    """The time limit was reached, or the caller has asked for the work to end."""


class StopCondition:
    """When `poll` raises OutOfTime. One condition may be applied to several blocks in turn.

    is_over  asked at most 20 times a second, and never again after it has returned true
    grace    seconds for which the work may go on after that, in all blocks together
    """

    def __init__(self, is_over: Callable[[], object], grace: float = 0.0) -> None:
        self.is_over, self._grace = is_over, grace
        self._was_over = False
        self.next_check = time.monotonic() + _BETWEEN_CHECKS_SECONDS

    def check(self) -> None:
        """Raises OutOfTime. To be called when the monotonic clock has passed `next_check`."""
        if self._was_over:
            raise OutOfTime
        self._was_over = bool(self.is_over())
        if self._was_over and not self._grace:
            raise OutOfTime
        wait = self._grace if self._was_over else _BETWEEN_CHECKS_SECONDS
        self.next_check = time.monotonic() + wait

    @contextmanager
    def applied(self) -> Iterator[None]:
        """In this block and this thread, `poll` obeys this condition instead of any outer one."""
        outer = _CURRENT.set(self)
        try:
            yield
        finally:
            _CURRENT.reset(outer)


_CURRENT: ContextVar[StopCondition | None] = ContextVar("stop condition", default=None)


@contextmanager
def stopping_when(is_over: Callable[[], object], grace: float = 0.0) -> Iterator[None]:
    """Applies a new `StopCondition` to the block."""
    with StopCondition(is_over, grace).applied():
        yield


def poll() -> None:
    """Raises OutOfTime if the current work is to end. Costs about as much as reading the clock."""
    condition = _CURRENT.get()
    if condition is not None and time.monotonic() >= condition.next_check:
        condition.check()


def current_condition() -> Callable[[], bool]:
    """Tells whether `poll` would raise here, also when it is asked inside another block."""
    condition = _CURRENT.get()

    def would_raise() -> bool:
        try:
            if condition is not None and time.monotonic() >= condition.next_check:
                condition.check()
        except OutOfTime:
            return True
        return False

    return would_raise


def if_time_allows(work: Callable[[], T]) -> T | None:
    """The result of work that a report can do without; None if it was stopped.

    It ends `NOTE_GRACE_SECONDS` after the enclosing block's time is up, whatever grace that block
    has, so that time is left for the rest of the report.
    """
    condition = _CURRENT.get()
    if condition is None:
        return work()
    with suppress(OutOfTime), stopping_when(condition.is_over, NOTE_GRACE_SECONDS):
        return work()
    return None


def polling(items: Iterable[T]) -> Iterator[T]:
    """The items, with a `poll` before each."""
    for item in items:
        poll()
        yield item
