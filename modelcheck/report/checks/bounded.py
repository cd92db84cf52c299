"""Formats the result of a bounded search as a result line and as JSON.

UNDECIDED  fenced  no violation found; no further than 6 steps  Node = 2, MAX = 2
PASS  read_before_fence  NoLostUpdate fails after 9 steps, as expected; ...
"""

from __future__ import annotations

from typing import Any

from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.reasons import NotWithinSteps, Reason, UndecidedReason
from modelcheck.report.checks.simulation import partial_verdict
from modelcheck.report.reasons import reason_text
from modelcheck.support.text import plural


def verdict(outcome: Outcome, bound: int) -> str:
    """Return the verdict label of a bounded search: `violated`, `bounded 6` or `undecided`."""
    word = _verdict_word(outcome, bound)
    return f"bounded {bound}" if word == "bounded" else word


def _verdict_word(outcome: Outcome, bound: int) -> str:
    if outcome.verdict == "violated":
        return "violated"
    return "undecided" if _short_of(outcome, bound) else "bounded"


def _short_of(outcome: Outcome, bound: int) -> Reason | None:
    """Return the reason why some runs within the bound were not covered; None if all were."""
    reasons = (result.reason for result in outcome.results if result.verdict is Verdict.UNDECIDED)
    inherent = (NotWithinSteps(bound), UndecidedReason.BEYOND_BOUNDED)
    return next((reason for reason in reasons if reason not in inherent), None)


def result_text(outcome: Outcome, bound: int, *, is_brief: bool = False) -> str:
    """Describe the violations, undecided expectations and bound of a bounded search."""
    short = reason_text(_short_of(outcome, bound))
    return partial_verdict(
        outcome, short or f"searched up to {plural(bound, 'step')}", is_brief=is_brief
    )


def record(outcome: Outcome, bound: int) -> dict[str, Any]:
    """Return the result of a bounded search as JSON data; see docs/reference/json.md."""
    from modelcheck.report.checks import json_output  # slow to load

    entry = json_output.check(outcome)
    # A bounded search does not count states.
    entry |= {"verdict": _verdict_word(outcome, bound), "distinct": None, "depth": None}
    entry |= {"generated": None, "bound": bound, "summary": result_text(outcome, bound)}
    entry.pop("stats", None)
    return entry
