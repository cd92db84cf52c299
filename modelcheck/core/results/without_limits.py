"""What is known about a liveness property in the design without its limits."""

from __future__ import annotations

from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span


@frozen
class WithoutLimits:
    """The end of an attempt to prove a liveness property for counters of any size.

    reason    why it is not proved, as a clause; None if it is
    span      the place that the reason is about
    may_fail  true if the reason is a sign of a hang, which leaves the property undecided
    """

    reason: str | None = None
    span: Span | None = None
    may_fail: bool = False

    @property
    def is_proved(self) -> bool:
        """True if the property holds without the limits, for the check's members and faults."""
        return self.reason is None
