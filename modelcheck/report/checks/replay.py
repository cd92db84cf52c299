"""What is said about the verdict of a recorded run that was opened without a search."""

from __future__ import annotations

from modelcheck.core.results.outcome import PropertyResult

NOT_SEARCHED = "This verdict is the record's. `modelcheck replay` confirms it."


def record_notes(result: PropertyResult) -> list[str]:
    """Return `NOT_SEARCHED` where it applies, in words for someone who has only the picture."""
    if not result.misses_a_goal:
        return []
    return [
        "This run was recorded. That it misses its goal is the result of an earlier search, "
        "which `modelcheck replay` repeats."
    ]
