"""Chooses the check that `modelcheck browse` opens if the user has named none."""

from __future__ import annotations

from collections.abc import Callable
from itertools import chain

from modelcheck.core.results.expectations import expected_failures
from modelcheck.language.loading.file import File


def usual_check(file: File) -> str | None:
    """Return the first check that expects a counterexample, or else the first check."""
    # There is no trace of something that is never reached.
    failing = (c for c in file.checks if set(expected_failures(c.expectations)) - file.reachable)
    return next((check.name for check in chain(failing, file.checks)), None)


def failed_check(file: File, fails: Callable[[str], bool]) -> str | None:
    """Return the first check that `fails`; None stands for the usual one."""
    names = list(file)
    if names[-1:] == [usual_check(file)]:
        names.pop()  # it is opened whatever its result, and its page searches it
    return next(filter(fails, names), None)
