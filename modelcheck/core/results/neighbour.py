"""A *neighbour* of a check is the same check with one size, parameter or budget raised by 1."""

from __future__ import annotations

from enum import Enum

from attrs import field

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Outcome, PropertyResult
from modelcheck.support.lazy_attrs import frozen


class OneMore(Enum):
    """What a neighbour has one more of. The value is used in JSON."""

    MEMBER = "member"
    """The size of a sort, or a parameter that numbers the members of a group."""
    LIMIT = "limit"
    """A parameter of a `limit` that the check has reached."""
    BOUND = "bound"
    """Another upper bound. It may be a part of the design, such as a timeout."""
    DEFAULT_BUDGET = "default budget"
    """A fault whose budget comes from a shipped module, so that the user never chose it."""
    OWN_BUDGET = "own budget"
    """A fault whose budget the user wrote. How many faults it tolerates is a part of a design."""

    @property
    def can_object(self) -> bool:
        """False if a violation in such a neighbour only gives a note."""
        return self not in (OneMore.OWN_BUDGET, OneMore.BOUND)


class NeighbourVerdict(Enum):
    """What the search of a neighbour has found. The value is used in JSON."""

    HOLDS = "holds"
    VIOLATED = "violated"
    STATED = "stated"
    """It is violated, and another check of the file expects that."""
    TOO_LARGE = "too large"
    UNDECIDED = "undecided"
    """It exceeds a range or a capacity, or a `limit` stops its further fault or causes a hang."""
    NOT_TRIED = "not tried"
    """The other neighbours have used up the budget of work."""
    STOPPED = "stopped"
    """A limit on time or memory, or an interruption, has ended its search."""


@frozen
class Neighbour:
    """The result of searching one neighbour.

    change     the one size, parameter or budget that is raised
    limits     the parameters of limits that only this neighbour reaches, if they were raised too
    violation  the leading one, if it is VIOLATED
    outcome    the search that has found it
    command    the command line that shows its run

    If it is VIOLATED, these tell which edits of the file can answer that:

    is_sort         true if the change is to the size of a sort
    has_overrides   true if the check has other settings than in the file
    is_size_in_use  true if a check of the file is at least as large, so no axiom can exclude it
    """

    raised: OneMore
    change: Settings
    verdict: NeighbourVerdict
    limits: Settings = Settings()
    violation: PropertyResult | None = None
    outcome: Outcome | None = field(default=None, repr=False)
    command: str = ""
    is_sort: bool = False
    has_overrides: bool = False
    is_size_in_use: bool = False

    @property
    def withholds_pass(self) -> bool:
        """True if the check is UNDECIDED because of this neighbour."""
        # Without STOPPED here, a slow machine would pass what a fast one does not.
        is_open = self.verdict in (NeighbourVerdict.VIOLATED, NeighbourVerdict.STOPPED)
        return is_open and self.raised.can_object
