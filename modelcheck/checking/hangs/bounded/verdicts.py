"""Makes the search for bounded liveness in turns, within a deadline and a budget of work."""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from contextlib import closing

from attrs import evolve

from modelcheck.checking.hangs.bounded.search import BoundedSearch, NotBounded
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.within_limits import WithinLimits
from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.memory import available_memory
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.tier_up import stop_optimising
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Stop, StopReason
from modelcheck.support.stopping import OutOfTime, stopping_when
from modelcheck.support.text import plural

__all__ = ["WORK", "BoundedTurns", "NotBounded"]

WORK = 2_000_000_000
"""In word steps (`word_steps.py`), 10 to 20 seconds."""

_SEARCH = "the search for bounded liveness"


class BoundedTurns:
    """The search for some liveness properties of a check. Call `close` in any case.

    Where the bounded claim cannot be established, a second search decides what the plain one would:
    whether any run within the limits hangs. That is for a check whose plain search is too large.

    results  the final ones so far. One of the second search that holds has `within_limits`
    """

    def __init__(self, check: Check, names: Sequence[str], options: SearchOptions) -> None:
        self.names = names
        self.results: dict[str, PropertyResult | NotBounded] = {}
        self._check = check
        self._options = options
        self._searches = [BoundedSearch(check, names, options)]
        self._slices = self._both_searches()
        self.nodes = 0

    @property
    def work(self) -> int:
        """The work so far, in word steps."""
        return sum(search.work for search in self._searches)

    @property
    def is_over(self) -> bool:
        """True if each property has its result."""
        return len(self.results) == len(self.names)

    @property
    def reasons(self) -> dict[str, str]:
        """Why each property that has neither a violation nor a bounded claim lacks them."""
        unfinished = NotBounded(f"{_SEARCH} is unfinished after {plural(self.nodes, 'state')}")
        found = ((name, self._first.results.get(name, unfinished)) for name in self.names)
        return {name: result.why for name, result in found if isinstance(result, NotBounded)}

    def take_turn(self, deadline: Deadline, goes_on: Callable[[], bool]) -> None:
        """Search for as long as the condition is true after each slice. Raises NotConfirmed."""
        try:
            with stopping_when(deadline.is_over), Budget(deadline).applied():
                for _ in self._slices:
                    self.nodes = max(self.nodes, self._searches[-1].nodes)
                    if not goes_on():
                        return
        except OutOfTime:
            self._give_up(f"was stopped after {plural(self.nodes, 'state')}", deadline.reason)
        except OutOfMemory, MemoryError:
            memory = self._options.limits.memory or available_memory()
            self._give_up("needs more memory", Stop(StopReason.MEMORY, memory))

    def finish(self, deadline: Deadline) -> dict[str, PropertyResult | NotBounded]:
        """Go on with the first search for `WORK`, and return its result for each property."""
        most, found = self.work + WORK, self._first.results
        with closing(self):
            self.take_turn(deadline, lambda: self.work < most and len(found) < len(self.names))
        self._give_up("needs more than its budget of work")
        return {name: found[name] for name in self.names}

    def close(self) -> None:
        """Release the graphs and the optimiser."""
        self._slices.close()
        stop_optimising()

    @property
    def _first(self) -> BoundedSearch:
        return self._searches[0]

    def _both_searches(self) -> Generator[None]:
        first = self._first.results
        for _ in self._first.slices():
            self.results |= {name: r for name, r in first.items() if not _has_second_chance(r)}
            yield
        self.results |= {name: r for name, r in first.items() if not _has_second_chance(r)}
        yield
        left = [name for name in self.names if name not in self.results]
        if self._check.model.limits:
            second = BoundedSearch(self._check, left, self._options, stops_at_limits=True)
            self._searches.append(second)
            yield from second.slices()
        for name in left:
            attempt, found = first[name], self._searches[-1].results[name]
            assert isinstance(attempt, NotBounded)
            if isinstance(found, PropertyResult) and found.verdict is Verdict.HOLDS:
                within = WithinLimits(attempt.why, attempt.run)
                found = evolve(found, within_limits=within, is_pending_at_limit=True)
            self.results[name] = found

    def _give_up(self, why: str, stop: Stop | None = None) -> None:
        for name in self.names:
            given_up = self._first.results.setdefault(
                name, NotBounded(f"{_SEARCH} {why}", stop=stop)
            )
            self.results.setdefault(name, given_up)


def _has_second_chance(result: PropertyResult | NotBounded) -> bool:
    return isinstance(result, NotBounded) and not (result.may_hang or result.stop)
