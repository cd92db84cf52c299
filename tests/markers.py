"""Helpers that give the marker `nightly` or `release` to some cases of a parametrised test.

They are for a test whose cases are too expensive to run on every change. `.ci/run` keeps the
cases that are not marked, `.ci/run --full` adds the `nightly` ones, and `.ci/run --release` runs
the rest. The helpers can be nested: a case with both markers runs only before a release.

A case is either a `pytest.param` or the value of a test's only parameter.

If no case matters more than another, use the marker `ci_cases` of `selection.py` instead.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

import pytest
from _pytest.mark import ParameterSet


def nightly_after(count: int, cases: Iterable[Any]) -> list[Any]:
    """The given cases, of which all but the first `count` are marked `nightly`."""
    return _marked_after(pytest.mark.nightly, count, cases)


def release_after(count: int, cases: Iterable[Any]) -> list[Any]:
    """The given cases, of which all but the first `count` are marked `release`."""
    return _marked_after(pytest.mark.release, count, cases)


def nightly_if(is_expensive: Callable[[Any], bool], cases: Iterable[Any]) -> list[Any]:
    """The given cases, of which those that satisfy `is_expensive` are marked `nightly`."""
    return [_marked(pytest.mark.nightly, case) if is_expensive(case) else case for case in cases]


def release_if(is_expensive: Callable[[Any], bool], cases: Iterable[Any]) -> list[Any]:
    """The given cases, of which those that satisfy `is_expensive` are marked `release`."""
    return [_marked(pytest.mark.release, case) if is_expensive(case) else case for case in cases]


def sampled(count: int, series: str, cases: Iterable[Any]) -> list[Any]:
    """The given cases, of whose `release` ones `count` run. `series` tells them from others."""
    return [_marked(pytest.mark.sample(count, series), case) for case in cases]


def _marked_after(mark: pytest.MarkDecorator, count: int, cases: Iterable[Any]) -> list[Any]:
    return [case if number < count else _marked(mark, case) for number, case in enumerate(cases)]


def _marked(mark: pytest.MarkDecorator, case: Any) -> ParameterSet:
    if isinstance(case, ParameterSet):
        return pytest.param(*case.values, id=case.id, marks=[*case.marks, mark])
    return pytest.param(case, marks=mark)
