"""Handles models whose expressions nest more deeply than Python's recursion limit allows."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager

from modelcheck.diagnostics import SpecError

_DEEPEST_RECURSION = 20_000
"""The recursion limit. Expressions can nest more deeply than Python's default limit allows."""


def allow_deep_recursion() -> None:
    """Raise Python's recursion limit; never lower what a caller has set."""
    if sys.getrecursionlimit() < _DEEPEST_RECURSION:
        sys.setrecursionlimit(_DEEPEST_RECURSION)


@contextmanager
def rejecting_long_chains() -> Iterator[None]:
    """Turn a RecursionError from a very long chain of definitions into a SpecError.

    Each definition is shallow by itself, so the parser cannot detect such a chain.
    """
    allow_deep_recursion()
    try:
        yield
    except RecursionError:
        from modelcheck.report.usage_errors import long_chain

        raise SpecError([long_chain()]) from None
