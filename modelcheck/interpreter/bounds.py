"""Checks that values fit their types, and builds the range and capacity errors if not."""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from typing import TypeAlias

from modelcheck.interpreter.frame import Failed
from modelcheck.model.error_text import overflow_failure
from modelcheck.model.failure import Failure
from modelcheck.model.subtypes import always_fits
from modelcheck.model.types import (
    Range,
    Type,
)
from modelcheck.model.values import Value, misfit
from modelcheck.source import Span

BoundsChecker: TypeAlias = Callable[[Value], None]
Fits: TypeAlias = Callable[[Type, Value], bool]

_FITTING = 4096
"""The size of the cache of checked values, per location in the source."""


def bounds_checker(type_: Type, what: str, verb: str, span: Span | None) -> BoundsChecker | None:
    """Build a function that raises Failed for a value outside a type's bounds.

    Returns None if every value fits.

    The error message begins with `what` and `verb`: "`token` of `Write`", "would be".
    """
    if always_fits(type_):
        return None

    def raise_misfit(value: Value) -> None:
        failure = misfit_failure(type_, value, what, verb, span)
        if failure is not None:
            raise Failed(failure)

    if not isinstance(type_, Range):
        return lru_cache(_FITTING)(raise_misfit)
    low, high = type_.low, type_.high

    def check_number(value: Value) -> None:
        if not low <= value <= high:  # type: ignore[operator]
            raise_misfit(value)

    return check_number


def fit_test() -> Fits:
    """Build a memoized predicate that is true if a value fits a type's bounds."""
    return lru_cache(_FITTING)(lambda type_, value: misfit(type_, value) is None)


def misfit_failure(
    type_: Type, value: Value, what: str, verb: str, span: Span | None
) -> Failure | None:
    """Return the range or capacity error for a value outside its type, or None if it fits."""
    found = misfit(type_, value)
    if found is None:
        return None
    _, part_type, part = found
    number = part if isinstance(part, int) else len(part)
    return overflow_failure(what, verb, type_, part_type, number, span)
