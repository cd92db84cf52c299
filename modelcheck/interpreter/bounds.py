"""Whether a value fits the type it is put into, and the clause that says why not."""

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
"""So many values that fit are remembered for each place in the text."""


def bounds_checker(type_: Type, what: str, verb: str, span: Span | None) -> BoundsChecker | None:
    """What raises Failed for a value outside the type; None if no value can be outside.

    The clause begins with `what` and `verb`: "`token` of `Write`", "would be".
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

    def judge_number(value: Value) -> None:
        if not low <= value <= high:  # type: ignore[operator]
            raise_misfit(value)

    return judge_number


def fit_test() -> Fits:
    """Whether a value fits a type, for one place in the text: it remembers its answers."""
    return lru_cache(_FITTING)(lambda type_, value: misfit(type_, value) is None)


def misfit_failure(
    type_: Type, value: Value, what: str, verb: str, span: Span | None
) -> Failure | None:
    """The range or capacity failure of a value that leaves the type, None if it fits."""
    found = misfit(type_, value)
    if found is None:
        return None
    _, part_type, part = found
    number = part if isinstance(part, int) else len(part)
    return overflow_failure(what, verb, type_, part_type, number, span)
