"""Helpers that give the marker `nightly` to some cases of a parametrised test.

They are for a test whose cases are too expensive to run on every change. `.ci/run` keeps the
cases that are not marked, and `.ci/run --full` runs all of them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

import pytest
from _pytest.mark import ParameterSet


def nightly_after(count: int, cases: Iterable[Any]) -> list[Any]:
    """The given cases, of which all but the first `count` are marked `nightly`."""
    return [case if number < count else _nightly(case) for number, case in enumerate(cases)]


def nightly_if(is_expensive: Callable[[Any], bool], cases: Iterable[Any]) -> list[Any]:
    """The given cases, of which those that satisfy `is_expensive` are marked `nightly`."""
    return [_nightly(case) if is_expensive(case) else case for case in cases]


def _nightly(case: Any) -> ParameterSet:
    """Mark a case, which is either a `pytest.param` or the value of a test's only parameter."""
    if isinstance(case, ParameterSet):
        return pytest.param(*case.values, id=case.id, marks=[*case.marks, pytest.mark.nightly])
    return pytest.param(case, marks=pytest.mark.nightly)
