"""Which runs the doc comment of a check tells of.

A check that expects several violations has a trace for each, and its comment often fits only one.
The author says which by naming its property in backticks. A comment that names none is about the
check as a whole.
"""

from __future__ import annotations

from collections.abc import Iterable

from modelcheck.core.model.model import Check
from modelcheck.core.results.expectations import expected_failures
from modelcheck.core.results.outcome import PropertyResult


def told_failures(check: Check) -> list[str]:
    """Return the expected violations that the comment names, in the order of the comment.

    `NoLoss` is enough to name `ExactlyOnce.NoLoss`.
    """
    expected = expected_failures(check.expectations)
    quoted = (check.doc or "").split("`")[1::2]
    return [name for text in quoted for name in expected if f".{name}".endswith(f".{text}")]


def story_of(check: Check, name: str) -> str | None:
    """Return the comment for the trace of a property; None if it tells only of other traces."""
    told = told_failures(check)
    return check.doc if name in told or not told else None


def told_first(check: Check, results: Iterable[PropertyResult]) -> list[PropertyResult]:
    """Move the results that the comment names to the front, in its order."""
    told = told_failures(check)
    return sorted(results, key=lambda r: told.index(r.name) if r.name in told else len(told))
