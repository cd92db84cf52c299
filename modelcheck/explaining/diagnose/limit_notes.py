"""The notes on the states where a `limit` blocks a step, and on verdicts that may depend on it.

A `limit` is a guard that only keeps the model finite, such as `limit term < 3`. The real system
could go on where one blocks a step. So a limit can end retries that would go on forever, and make a
liveness property hold. For a goal that is missed at a limit, see `checking/hangs/limit_marks.py`.
"""

from __future__ import annotations

from modelcheck.core.results.beyond_limits import notes_beyond_limits
from modelcheck.core.results.notes import note
from modelcheck.core.results.outcome import Outcome
from modelcheck.support.diagnostics import Diagnostic
from modelcheck.support.text import plural


def limit_notes(outcome: Outcome) -> list[Diagnostic]:
    """Return the notes on the states that reached a `limit`, and on affected verdicts."""
    model = outcome.check.model
    counts = outcome.stats.at_limits  # the states at any limit, and then those at each limit
    if not any(counts):
        return []
    reached = {text: count for text, count in zip(model.limits, counts[1:], strict=True) if count}
    notes = []
    if outcome.stats.covered:  # its counts are not those of states
        parts = [f"`{text}`" for text in reached]
        notes.append(note("at-limit", f"checked only within the limit {', '.join(parts)}"))
    elif outcome.complete:
        if len(reached) > 1:
            parts = [f"`{text}` ({count:,})" for text, count in reached.items()]
        else:
            parts = [f"`{text}`" for text in reached]
        states = plural(counts[0], "state")
        headline = f"checked only within the limit {', '.join(parts)}; {states} reached it"
        notes.append(note("at-limit", headline))
    return [*notes, *(note("at-limit", text) for text in notes_beyond_limits(outcome))]
