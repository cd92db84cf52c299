"""One budget for the attempts of a phase at all properties of a check.

It is only for attempts that leave a property undecided if they find nothing.
"""

from __future__ import annotations

from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import StopReason

_ATTEMPTS = 1.5
"""The budget suffices for so many attempts that use up all their work in vain."""

_LEAST_SHARE = 1 / 8
"""What an attempt gets after that. Most need no more, whatever the other properties have cost."""


class SharedBudget:
    """Gives each attempt a share of its own budget. One that gains a verdict is not charged."""

    def __init__(self) -> None:
        self._left = _ATTEMPTS

    @property
    def grants_all(self) -> bool:
        """True if the next attempt gets its whole budget."""
        return self._left >= 1

    def grant(self, work: int) -> int:
        """Return the work for an attempt that would get `work` if it were the only one."""
        return int(work * min(1.0, max(self._left, _LEAST_SHARE)))

    def charge(self, spent: int, work: int) -> None:
        """Subtract what such an attempt has spent in vain."""
        self._left -= spent / max(1, work)


def why_over(deadline: Deadline) -> Cutoff:
    """Return the reason to give for an attempt that a deadline has ended."""
    stop = deadline.reason
    is_late = stop.reason is StopReason.SECONDS or stop.total_seconds is not None
    return Cutoff.TIME_UP if is_late else Cutoff.INTERRUPTED
