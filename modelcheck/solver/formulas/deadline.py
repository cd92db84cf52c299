"""A deadline for building formulas.

Building a formula can take far longer than solving it: three nested quantifiers over a table of
216 rows make ten million subformulas. Values are encoded lazily, by closures that outlive the
call which made them, so the deadline is a context variable instead of an argument.
"""

from __future__ import annotations

import math
import time
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

_DEADLINE = ContextVar("deadline", default=math.inf)


class OutOfTime(Exception):
    """The deadline passed while a formula was being built."""


@contextmanager
def building_until(deadline: float | None) -> Iterator[None]:
    """Make formula building raise OutOfTime after `deadline`, or after an enclosing deadline.

    deadline  on the clock of `time.monotonic`; None adds no limit
    """
    token = _DEADLINE.set(min(_DEADLINE.get(), math.inf if deadline is None else deadline))
    try:
        yield
    finally:
        _DEADLINE.reset(token)


def check_deadline() -> None:
    """Raise OutOfTime if the current deadline has passed."""
    if time.monotonic() >= _DEADLINE.get():
        raise OutOfTime
