"""Lets small models exercise the code that only long chains of `let`s would reach."""

from __future__ import annotations

from contextlib import AbstractContextManager
from unittest import mock

from modelcheck.analysis import shared_calls


def every_let_shared() -> AbstractContextManager[object]:
    """Open a block in which all engines treat every `let` as a shared function."""
    return mock.patch.multiple(shared_calls, LARGEST_INLINED=0, MOST_GROWTH=0)
