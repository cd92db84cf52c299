"""Makes the search for bounded liveness in turns, within a deadline and a budget of work."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import closing

from modelcheck.checking.hangs.bounded.search import BoundedSearch, NotBounded
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.tier_up import stop_optimising
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import OutOfTime, stopping_when
from modelcheck.support.text import plural

__all__ = ["WORK", "BoundedTurns", "NotBounded", "bounded_verdicts"]

WORK = 2_000_000_000
"""In word steps (`word_steps.py`), 10 to 20 seconds."""

_SEARCH = "the search for bounded liveness"


class BoundedTurns:
    """The search for some liveness properties of a check. Call `close` in any case."""

    def __init__(self, check: Check, names: Sequence[str], options: SearchOptions) -> None:
        self.names = names
        self.search = BoundedSearch(check, names, options)
        self._slices = self.search.slices()
        self._nodes = 0

    @property
    def is_over(self) -> bool:
        """True if each property has its result."""
        return len(self.search.results) == len(self.names)

    @property
    def reasons(self) -> dict[str, str]:
        """Why each property that has neither a violation nor a bounded claim lacks them."""
        results = self.search.results
        unfinished = NotBounded(f"{_SEARCH} is unfinished after {plural(self._nodes, 'state')}")
        found = ((name, results.get(name, unfinished)) for name in self.names)
        return {name: result.why for name, result in found if isinstance(result, NotBounded)}

    def take_turn(self, deadline: Deadline, goes_on: Callable[[], bool]) -> None:
        """Search for as long as the condition is true after each slice. Raises NotConfirmed."""
        try:
            with stopping_when(deadline.is_over), Budget(deadline).applied():
                for _ in self._slices:
                    self._nodes = max(self._nodes, self.search.nodes)
                    if not goes_on():
                        return
        except OutOfTime:
            self._give_up(f"was stopped after {plural(self._nodes, 'state')}")
        except OutOfMemory, MemoryError:
            self._give_up("needs more memory")

    def finish(self, deadline: Deadline) -> dict[str, PropertyResult | NotBounded]:
        """Go on for `WORK`, and return the result of each property."""
        most = self.search.work + WORK
        with closing(self):
            self.take_turn(deadline, lambda: self.search.work < most)
        self._give_up("needs more than its budget of work")
        return {name: self.search.results[name] for name in self.names}

    def close(self) -> None:
        """Release the graphs and the optimiser."""
        self._slices.close()
        stop_optimising()

    def _give_up(self, why: str) -> None:
        for name in self.names:
            self.search.results.setdefault(name, NotBounded(f"{_SEARCH} {why}"))


def bounded_verdicts(
    check: Check, names: Sequence[str], options: SearchOptions, deadline: Deadline
) -> dict[str, PropertyResult | NotBounded]:
    """Return for each liveness property that it holds within the limits, a violation, or neither.

    Raises NotConfirmed.
    """
    return BoundedTurns(check, names, options).finish(deadline)
