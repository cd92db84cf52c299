"""Applies the keyword `seconds` to work that has no partial result."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import TRACE_GRACE_SECONDS, raising_timeout, stopping_when


@contextmanager
def raising_timeout_after(seconds: float | None) -> Iterator[None]:
    """Open a block in which the evaluation of expressions raises TimeoutError after this time.

    The constants of a model are evaluated before any search starts, and can take arbitrarily long.
    """
    with (
        raising_timeout("the time limit stopped the evaluation of constants"),
        stopping_when(Deadline(seconds).is_over, TRACE_GRACE_SECONDS),
    ):
        yield
