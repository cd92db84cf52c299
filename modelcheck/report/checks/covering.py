"""Formats what the covering search has counted, and why it has not covered a set of messages."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import PurePath

from modelcheck.core.analysis.covering.refusal import Obstacle, Refusal
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Stats
from modelcheck.support.text import listed, plural

_MOST_SETS = 3
_MOST_REFUSALS = 3

OBSTACLES = {
    Obstacle.CONSTRAINT: "the constraint reads it",
    Obstacle.LIMIT: "a `limit` reads it",
    Obstacle.STEP_PROPERTY: "a step property reads it",
    Obstacle.MIXED_LINE: "more messages can make this line both true and false",
    Obstacle.MIXED_GUARD: "a further message can disable this step",
    Obstacle.NO_LOSS: "this needs a message to be absent, but no unlimited fault loses one",
    Obstacle.BRANCH: "an `if` reads it",
    Obstacle.UPDATE: "an update depends on it",
    Obstacle.HIDDEN_ERROR: "a further message could hide a runtime error there",
    Obstacle.NO_REAL_RUN: "the verdict depends on messages that cannot be lost",
    Obstacle.TOO_MANY: "it has too many different messages",
}

_IF_FINITE = "if the other limits keep the messages finite, delete that bound on their number"
_EDITS = {
    Obstacle.CONSTRAINT: _IF_FINITE,
    Obstacle.LIMIT: _IF_FINITE,
    Obstacle.MIXED_LINE: "if it joins two claims with `and`, give each a line of its own",
    Obstacle.MIXED_GUARD: "if it has an `or`, write one action for each side",
    Obstacle.BRANCH: "write one action for each branch, with the condition as its `when`",
}
"""Each of these keeps the meaning of a design."""


def covered_states(stats: Stats) -> str:
    """Format the count of a covering search: `316 states counted without `net.sent``."""
    names = [f"`{name}`" for name in stats.covered]
    if len(names) > _MOST_SETS:
        names[_MOST_SETS - 1 :] = [plural(len(names) - _MOST_SETS + 1, "other set")]
    *others, last = names
    sets = f"{', '.join(others)} and {last}" if others else last
    return f"{plural(stats.distinct, 'state')} counted without {sets}"


def refusal_lines(refusals: tuple[Refusal, ...], check: Check) -> Iterator[str]:
    """Yield why a search has had to store each subset of some sets, and what would help."""
    by_cause: dict[tuple[Obstacle, str], list[str]] = {}
    for refusal in refusals:
        by_cause.setdefault((refusal.obstacle, _place(refusal, check)), []).append(refusal.name)
    for (obstacle, place), names in list(by_cause.items())[:_MOST_REFUSALS]:
        yield f"each subset of {listed(names)} is another state: {place}{OBSTACLES[obstacle]}"
        if obstacle in _EDITS:
            yield f"  help: {_EDITS[obstacle]}"


def _place(refusal: Refusal, check: Check) -> str:
    span = refusal.span
    if span is None or refusal.obstacle in (Obstacle.NO_REAL_RUN, Obstacle.TOO_MANY):
        return ""
    if check.span is None or span.source is check.span.source:
        return f"in line {span.line}, "
    return f"in line {span.line} of {PurePath(span.source.path).name}, "
