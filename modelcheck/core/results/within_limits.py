"""What is known about a liveness property that is not proved without the limits."""

from __future__ import annotations

from modelcheck.support.lazy_attrs import frozen


@frozen
class WithinLimits:
    """The end of an attempt at the bounded claim, and of the random runs that have followed it.

    The claim: if the finite faults end within the limits, every wait that begins within them ends.

    reason      why it is not established, as a clause; None if it is
    run         the steps of a run that still waits at a higher limit, if that is the reason
    parameters  the names and values of the parameters of the limits that were reached
    recovered   the number of random runs that had a goal to meet after their faults, and met all
    """

    reason: str | None = None
    run: tuple[str, ...] = ()
    parameters: tuple[tuple[str, int], ...] = ()
    recovered: int = 0

    @property
    def is_established(self) -> bool:
        """True if the bounded claim holds."""
        return self.reason is None
