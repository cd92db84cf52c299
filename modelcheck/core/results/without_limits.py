"""What is known about a liveness property in the design without its limits."""

from __future__ import annotations

from pathlib import PurePath

from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span


@frozen
class WithoutLimits:
    """The end of an attempt to prove a liveness property for counters of any size.

    reason    why it is not proved, as a clause; None if it is
    span      the place that the reason is about
    may_fail  true if the reason is a sign of a hang, against which only the bounded claim counts
    is_vacuous  true if only a limit lets a fair run meet the assumptions of a line
    is_triggered  false if it is proved, but no run that meets the assumptions has a premise
    is_unfinished  true if the search for a loop was stopped, or has one that it cannot show
    """

    reason: str | None = None
    span: Span | None = None
    may_fail: bool = False
    is_vacuous: bool = False
    is_triggered: bool = True
    is_unfinished: bool = False

    @property
    def is_proved(self) -> bool:
        """True if the property holds without the limits, for the check's members and faults."""
        return self.reason is None

    @property
    def why(self) -> str:
        """The reason with its place, which may lie in a module."""
        if (span := self.span) is None:
            return self.reason or ""
        return f"{self.reason} (line {span.line} of {PurePath(span.source.path).name})"


OUT_OF_WORK = WithoutLimits("the proof needs more than its budget of work")
