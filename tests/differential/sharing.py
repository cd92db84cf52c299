"""Lets small models exercise the code that only long chains of `let`s would reach."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from unittest import mock

from modelcheck.core.analysis import shared_calls
from tests.uncached import uncached


@contextmanager
def every_let_shared() -> Iterator[None]:
    """Open a block in which all engines treat every `let` as a shared function."""
    with mock.patch.multiple(shared_calls, LARGEST_INLINED=0, MOST_GROWTH=0), uncached():
        yield
