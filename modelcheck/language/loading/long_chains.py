"""Rejects a model that is too deep even for the raised recursion limit."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.recursion import deep_recursion


@contextmanager
def rejecting_long_chains() -> Iterator[None]:
    """Turn a RecursionError from a very long chain of definitions into a SpecError.

    Each definition is shallow by itself, so the parser cannot detect such a chain.
    """
    try:
        with deep_recursion():
            yield
    except RecursionError:
        raise SpecError([_too_deep()]) from None


def _too_deep() -> Diagnostic:
    """Build the error for a chain of definitions that exceeds Python's recursion limit."""
    return Diagnostic(
        "too-deep",
        "definitions are nested too deeply",
        help=("shorten the chain of `let`s, types or parameters that refer to one another",),
    )
