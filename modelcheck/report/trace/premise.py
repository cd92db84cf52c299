"""Formats the state that makes the premise of a violated implication true."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.report.diagnose.evidence import StateRead
from modelcheck.report.trace.cells import owner_name
from modelcheck.support.text import clipped, plural, visible

_MOST_READS = 4
_LONGEST_VALUE = 60


def premise_notes(reads: Sequence[StateRead]) -> list[str]:
    """Return a note with the first public values that a premise has read; [] if there are none.

    Example: the premise is true: `n1.votes` is {n1, n2}, `n2.votes` is {n2, n3}
    """
    public = [each for each in reads if not each.variable.private]
    if not public:
        return []
    phrases = [_phrase(each) for each in public[:_MOST_READS]]
    if left := len(public) - len(phrases):
        phrases.append(f"and {plural(left, 'more value')}")
    return [visible(f"the premise is true: {', '.join(phrases)}")]


def _phrase(read: StateRead) -> str:
    """Name a value as the trace does: by the member, not by the quantified name."""
    owner = read.variable.owner
    lane = owner_name(read.variable, read.member)
    value = clipped(read.value, _LONGEST_VALUE)
    if read.variable.is_process:
        return f"{lane} is {value}{' after the step' if read.is_after else ''}"
    name = read.variable.full_name if owner.key is None else f"{lane}.{read.variable.name}"
    keys = "".join(f"[{key}]" for key in read.keys)
    prime = "'" if read.is_after else ""
    return f"`{name}{keys}{prime}` is {value}"
