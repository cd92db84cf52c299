"""Rejects a model that is too deep even for the raised recursion limit."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from modelcheck.diagnostics import SpecError
from modelcheck.recursion import (
    deep_recursion,
)


@contextmanager
def rejecting_long_chains() -> Iterator[None]:
    """Turn a RecursionError from a very long chain of definitions into a SpecError.

    Each definition is shallow by itself, so the parser cannot detect such a chain.
    """
    try:
        with deep_recursion():
            yield
    except RecursionError:
        from modelcheck.report.usage_errors import long_chain

        raise SpecError([long_chain()]) from None
