"""Cooperative cancellation of work that may take arbitrarily long.

One quantifier, or the choices of one action, can take days. So every loop whose length depends on
the model calls `poll`, which raises OutOfTime once the enclosing `stopping_when` block says so.
Outside such a block `poll` does nothing. Machine code polls in its own way: see
`engines/native/cancellation.py`.

Whoever opens a block catches the exception, and must not use a result that was left half done.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar

_BETWEEN_CHECKS_SECONDS = 0.05

TRACE_GRACE_SECONDS = 1.0
"""The extra time for building traces after the time is up or a signal has arrived."""

NOTE_GRACE_SECONDS = 0.25
"""The extra time for computing explanations, which matter less than traces."""


class OutOfTime(Exception):
    """The time limit was reached, or the caller has asked for the work to end."""


class StopCondition:
    """The condition under which `poll` raises OutOfTime; reusable for several blocks in turn.

    is_over  asked at most 20 times a second, and once it has returned true, not until `renew`
    grace    seconds for which the work may go on after that, in all blocks together
    """

    def __init__(self, is_over: Callable[[], object], grace: float = 0.0) -> None:
        self.is_over = is_over
        self._grace = grace
        self._was_over = False
        self.next_check = time.monotonic() + _BETWEEN_CHECKS_SECONDS

    def check(self) -> None:
        """Raise OutOfTime if the work must end. Call this once `next_check` has passed."""
        if self._was_over:
            raise OutOfTime
        self._was_over = bool(self.is_over())
        if self._was_over and not self._grace:
            raise OutOfTime
        wait = self._grace if self._was_over else _BETWEEN_CHECKS_SECONDS
        self.next_check = time.monotonic() + wait

    def renew(self) -> None:
        """Forget that `is_over` has returned true, and ask it again at the next `poll`."""
        if self._was_over:
            self._was_over = False
            self.next_check = -math.inf

    @contextmanager
    def applied(self) -> Iterator[None]:
        """Make `poll` obey this condition instead of an outer one, in this block and thread."""
        outer = _CURRENT.set(self)
        try:
            yield
        finally:
            _CURRENT.reset(outer)


class WorkLimit(StopCondition):
    """A condition that is also met after an amount of work, whatever the load of the machine.

    work  the units that are left. Each call of `poll` uses one, and `spend` uses more
    """

    def __init__(self, is_over: Callable[[], object], work: int) -> None:
        super().__init__(is_over)
        self.work = work
        self.next_check = -math.inf

    def check(self) -> None:
        """Count one unit, and raise OutOfTime if none is left or `is_over` says so."""
        self.work -= 1
        if self.work < 0 or (self.work % 100 == 0 and self.is_over()):
            raise OutOfTime

    def spend(self, work: int) -> None:
        """Count so many more units, and then `check`."""
        self.work -= work
        self.check()


_CURRENT: ContextVar[StopCondition | None] = ContextVar("stop condition", default=None)


@contextmanager
def stopping_when(is_over: Callable[[], object], grace: float = 0.0) -> Iterator[None]:
    """Open a block in which `poll` raises OutOfTime `grace` seconds after `is_over()` is true."""
    with StopCondition(is_over, grace).applied():
        yield


@contextmanager
def giving_up_after(work: int, is_over: Callable[[], object]) -> Iterator[None]:
    """Open a block of optional work, which is left silently at a `WorkLimit`."""
    with suppress(OutOfTime), WorkLimit(is_over, work).applied():
        yield


@contextmanager
def raising_timeout(message: str) -> Iterator[None]:
    """Open a block whose OutOfTime reaches the user's code as a TimeoutError."""
    try:
        yield
    except OutOfTime:
        raise TimeoutError(message) from None


@contextmanager
def running_to_the_end() -> Iterator[None]:
    """Open a block that `poll` never ends. Work under `if_time_allows` is still stopped."""
    condition = _CURRENT.get()
    with stopping_when(bool if condition is None else condition.is_over, math.inf):
        yield


def renew_condition(is_over: Callable[[], object]) -> None:
    """Renew the innermost block's condition if it asks `is_over`, whose limit has begun anew."""
    condition = _CURRENT.get()
    if condition is not None and condition.is_over == is_over:
        condition.renew()


def poll() -> None:
    """Raise OutOfTime if the current work must end. Costs about as much as reading the clock."""
    condition = _CURRENT.get()
    if condition is not None and time.monotonic() >= condition.next_check:
        condition.check()


def spend(work: int) -> None:
    """Count work that does not `poll`, such as the solver's, against a current `WorkLimit`."""
    if isinstance(condition := _CURRENT.get(), WorkLimit):
        condition.spend(work)


def current_condition() -> Callable[[], bool]:
    """Capture the current stop condition as a function that returns true once it is met.

    The function keeps to that condition even when it is called inside another block.
    """
    condition = _CURRENT.get()

    def would_raise() -> bool:
        try:
            if condition is not None and time.monotonic() >= condition.next_check:
                condition.check()
        except OutOfTime:
            return True
        return False

    return would_raise


def is_time_up() -> bool:
    """Ask the enclosing block whether its time is up, without counting that as work."""
    condition = _CURRENT.get()
    return condition is not None and bool(condition.is_over())


def if_time_allows[T](work: Callable[[], T], grace: float | None = None) -> T | None:
    """Run optional work for a report and return its result, or None if time runs out.

    It ends `grace` seconds after the enclosing block's time is up, whatever grace that block has.
    The default, `NOTE_GRACE_SECONDS`, leaves time for the rest of the report.
    """
    condition = _CURRENT.get()
    if condition is None:
        return work()
    grace = NOTE_GRACE_SECONDS if grace is None else grace
    with suppress(OutOfTime), stopping_when(condition.is_over, grace):
        return work()
    return None


def polling[T](items: Iterable[T]) -> Iterator[T]:
    """Yield the items, calling `poll` before each so that the loop can be cancelled."""
    for item in items:
        poll()
        yield item
