"""Formats the report of which `fair` marks each liveness property needs."""

from __future__ import annotations

from collections.abc import Iterable

from modelcheck.core.results.fairness import FairnessNeeded, Mark
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.report.reasons import reason_text
from modelcheck.report.status import INDENT
from modelcheck.support.text import plural, visible


def needs(needed: Iterable[FairnessNeeded]) -> list[str]:
    """Return the lines that list the fairness each liveness property needs."""
    lines = []
    for need in needed:
        lines.append(f"{INDENT}{visible(need.name)} {_headline(need)}")
        width = max((len(mark.action) for mark in need.marks), default=0)
        lines += [
            f"{INDENT}  {mark.action.ljust(width)}  {_mark_text(mark)}" for mark in need.marks
        ]
    return lines


def _headline(need: FairnessNeeded) -> str:
    if not need.marks:
        return "holds without fairness: no action is marked `fair`"
    if need.without_any is None:
        return "holds thanks to fairness:"
    if need.without_any.verdict is Verdict.UNDECIDED:
        return f"holds, and without any fairness it {_result_text(need.without_any)}:"
    if need.without_any.verdict is Verdict.HOLDS:
        return "holds without fairness:"
    if any(mark.undecided is not None for mark in need.marks):
        return f"holds, but without any fairness it {_result_text(need.without_any)}:"
    return (
        f"needs no single `fair` mark, but without any of them it {_result_text(need.without_any)}:"
    )


def _mark_text(mark: Mark) -> str:
    match mark.needed:
        case "strong":
            assert mark.weakened is not None
            weakened = _result_text(mark.weakened)
            needed = _needed_text(mark.weakened)
            return f"strong fairness {needed}: with plain `fair`, the property {weakened}"
        case "weak":
            assert mark.dropped is not None
            word = "weak fairness is enough: " if mark.strong else f"{_needed_text(mark.dropped)}: "
            return f"{word}without `fair`, the property {_result_text(mark.dropped)}"
        case None:
            return (
                "not needed"
                if mark.undecided is None
                else f"no result: {reason_text(mark.undecided)}"
            )


def _needed_text(violation: PropertyResult) -> str:
    """A counterexample that relies on a `limit` shows what the check needs, but not the design."""
    return "needed" if violation.at_limit is None else "needed for this check to pass"


def _result_text(result: PropertyResult) -> str:
    return _verdict_text(result) + ("" if result.at_limit is None else ", at a limit")


def _verdict_text(result: PropertyResult) -> str:
    """Describe a liveness property's result after fairness was weakened or removed.

    Example: `livelocks, looping from the start`, `blocks after 1 step`
    """
    match result.verdict:
        case Verdict.LIVELOCKS:
            if result.trace is None:  # it was too long, or there was no time to build it
                return "livelocks"
            assert result.trace.loop is not None
            away = result.trace.loop
            where = f"looping after {plural(away, 'step')}" if away else "looping from the start"
            if not result.trace.loops:
                where = f"idling after {plural(away, 'step')}" if away else "idling from the start"
            return f"livelocks, {where}"
        case Verdict.BLOCKS:
            return f"blocks after {plural(result.steps or 0, 'step')}"
        case _:
            # These lines are part of an audit that passes, so they avoid the status `undecided`.
            is_unknown = result.verdict is Verdict.UNDECIDED
            text = "has no result" if is_unknown else f"is {result.verdict.value}"
            return text + (f" ({reason_text(result.reason)})" if result.reason else "")
