"""Formats the notes on a loop of the design without limits: what is proved, and what to change."""

from __future__ import annotations

from modelcheck.core.results.endless_loop import EndlessLoop
from modelcheck.core.results.runs.shift import shift_text
from modelcheck.core.results.trace import Trace, is_rough
from modelcheck.support.diagnostics import listing


def loop_notes(loop: EndlessLoop, trace: Trace) -> tuple[str, ...]:
    """Return the note that says what the run shows, and if something grows, one on bounding it."""
    return _claim(loop, trace), *([_repair(loop)] if loop.growth else [])


def _claim(loop: EndlessLoop, trace: Trace) -> str:
    if not trace.loops:
        return "this is a run of the design without its limits, which only bound the search"
    assert trace.loop is not None
    first, last = trace.loop + 1, len(trace.steps)
    if is_rough(loop.growth):
        steps = f"step {last} leads" if first == last else f"steps {first} to {last} lead"
        return (
            f"without the limits, {steps} to a similar state and the goal is still missed; "
            "it is not proved that such rounds go on forever, nor that they end"
        )
    steps = f"step {last} repeats" if first == last else f"steps {first} to {last} repeat"
    shift = f", {shift_text(loop.growth)}" if loop.growth else ""
    if loop.is_proved:
        return f"without the limits, {steps} forever{shift}"
    return (
        f"without the limits, {steps} for many rounds{shift}; it is not proved that this "
        "goes on forever, because the design reads a collection that grows"
    )


def _repair(loop: EndlessLoop) -> str:
    # A bound on the retries makes any such check pass, so it must not look like the repair.
    stops = f"{listing(loop.limited, 'or')} stops" if loop.limited else "it stops at the limit"
    condition = "if they can go on, " if is_rough(loop.growth) else ""
    return f"{condition}repair the design rather than bound it, or add an `assumption` that {stops}"
