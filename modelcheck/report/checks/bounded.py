"""Formats the result of a bounded search as a result line and as JSON.

UNDECIDED  fenced  no violation found; no further than 6 steps  Node = 2, MAX = 2
PASS  read_before_fence  NoLostUpdate fails after 9 steps, as expected; ...
"""

from __future__ import annotations

from typing import Any

from modelcheck.report.checks import json_output
from modelcheck.report.checks.simulation import left_open, met
from modelcheck.report.checks.summary import also, remarks
from modelcheck.report.checks.words import few, unmet
from modelcheck.report.reasons import reason_text, stopped_by
from modelcheck.report.status import result_line
from modelcheck.results.outcome import Outcome, Verdict
from modelcheck.results.reasons import NotWithinSteps, Reason, Undecided
from modelcheck.text import plural


def verdict(outcome: Outcome, bound: int) -> str:
    """Return the verdict label of a bounded search: `violated`, `bounded 6` or `unfinished`."""
    word = _verdict_word(outcome, bound)
    return f"bounded {bound}" if word == "bounded" else word


def _verdict_word(outcome: Outcome, bound: int) -> str:
    if outcome.verdict == "violated":
        return "violated"
    return "unfinished" if _short_of(outcome, bound) else "bounded"


def _short_of(outcome: Outcome, bound: int) -> Reason | None:
    """Return the reason why some runs within the bound were not covered; None if all were."""
    reasons = (each.reason for each in outcome.results if each.verdict is Verdict.UNDECIDED)
    inherent = (NotWithinSteps(bound), Undecided.BEYOND_BOUNDED)
    return next((each for each in reasons if each not in inherent), None)


def line(outcome: Outcome, bound: int, width: int | None = None) -> str:
    """Format the result line of a bounded search, with its warnings; no trailing newline.

    width  the column at which to wrap; None for no wrapping
    """
    status, instance = outcome.status, str(outcome.check.model.settings)
    verdict = result_text(outcome, bound)
    text = result_line(status, outcome.check.name, verdict, instance, width=width)
    return "\n".join([text, *remarks(outcome)])


def result_text(outcome: Outcome, bound: int) -> str:
    """Describe the violations, undecided expectations and depth of a bounded search."""
    parts = unmet(outcome) or met(outcome)
    parts += [*few(left_open(outcome)), *also(outcome)]
    if outcome.limits:
        parts.append(stopped_by(outcome.limits))
    parts.append(
        reason_text(_short_of(outcome, bound)) or f"searched up to {plural(bound, 'step')}"
    )
    return "; ".join(parts)


def record(outcome: Outcome, bound: int) -> dict[str, Any]:
    """Return the result of a bounded search as JSON data; see docs/reference/json.md."""
    entry = json_output.check(outcome)
    # A bounded search does not count states.
    entry |= {"verdict": _verdict_word(outcome, bound), "distinct": None, "depth": None}
    entry |= {"generated": None, "bound": bound}
    entry.pop("stats", None)
    return entry
