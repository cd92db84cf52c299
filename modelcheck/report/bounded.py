"""A search up to a number of steps as a line, and as plain data.

bounded 6      fenced             nothing violated in 6 steps   Node = 2, MAX = 2
violated       read_before_fence  NoLostUpdate fails after 9 steps, as expected   Node = 2, ...
"""

from __future__ import annotations

from typing import Any

from modelcheck.model.outcome import BEYOND_BOUNDED, Outcome, Verdict
from modelcheck.report import json_output
from modelcheck.report.sampled import left_open, met
from modelcheck.report.summary import also, few, remarks, unexpected
from modelcheck.report.words import settings
from modelcheck.text import plural, visible, wrap

_HANG = " " * 4


def verdict(outcome: Outcome, bound: int) -> str:
    """`violated`; `bounded 6` if all runs of six steps were looked at; else `unfinished`."""
    if outcome.verdict == "violated":
        return "violated"
    return "unfinished" if _short_of(outcome, bound) else f"bounded {bound}"


def _short_of(outcome: Outcome, bound: int) -> str | None:
    """Why some runs within the bound were not looked at, or how far all were; a clause."""
    reasons = (each.reason for each in outcome.found if each.verdict is Verdict.UNDECIDED)
    return next((e for e in reasons if e not in (f"bounded {bound}", BEYOND_BOUNDED)), None)


def line(outcome: Outcome, bound: int, width: int | None = None) -> str:
    """What became of the check, and what weakens or qualifies it; no line end.

    width  where a line is broken; None: nowhere
    """
    head = f"{verdict(outcome, bound)}  {outcome.check.name}  {told(outcome, bound)}"
    whole = f"{visible(head)}  {visible(settings(outcome.check.model.settings))}".rstrip()
    lines = [whole] if width is None else wrap(whole, width, _HANG)
    return "\n".join([*lines, *remarks(outcome)])


def told(outcome: Outcome, bound: int) -> str:
    """What was found, what was left open, and how far was looked."""
    surprise = unexpected(outcome)
    parts = [f"NOT AS EXPECTED: {surprise}"] if surprise else [*met(outcome)]
    parts += [*few(left_open(outcome)), *also(outcome)]
    if outcome.limits:
        parts.append(f"stopped by {', '.join(outcome.limits)}")
    parts.append(_short_of(outcome, bound) or f"no further than {plural(bound, 'step')}")
    return "; ".join(parts)


def record(outcome: Outcome, bound: int) -> dict[str, Any]:
    """The check in the JSON document; docs/json.md says what is not as in others."""
    entry = json_output.check(outcome)
    # Nobody counted these.
    entry |= {"verdict": verdict(outcome, bound).split()[0], "distinct": None, "depth": None}
    entry |= {"generated": None, "bound": bound}
    entry.pop("stats", None)
    return entry
