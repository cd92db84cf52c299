"""The states as a graph in Python, to find the loop of a lasso."""

from __future__ import annotations

from attrs import field

from modelcheck.lazy_attrs import define
from modelcheck.model.model import fair_number
from modelcheck.model.values import Value
from modelcheck.native import record
from modelcheck.native.engine import Run
from modelcheck.native.layout import ghost_bits
from modelcheck.native.passes.monitor import PassMonitor
from modelcheck.native.search.stepper import Record
from modelcheck.results.graph import Edge
from modelcheck.results.lasso import FairInstance, Taken

MOST_STATES = 500_000
"""Half a minute's work, and more than any loop that a person would read."""


class TooFar(Exception):
    """More states were asked for than are worth the time."""


@define(eq=False)
class StoredGraph:
    """A Fair graph whose states are their bits. Costs Python for each state asked for.

    Raises OutOfTime, TooFar.
    """

    run: Run
    monitor: PassMonitor
    instances: list[FairInstance] = field(factory=list)
    _numbers: dict[FairInstance, int] = field(factory=dict, repr=False)
    _steps: dict[int, list[Taken]] = field(factory=dict, repr=False)
    _ghost_bits: int = field(init=False, repr=False)

    def __attrs_post_init__(self) -> None:
        self._ghost_bits = ghost_bits(self.run.model, self.run.prepared.lowered.layout)

    def steps(self, state: int) -> list[Taken]:
        """See Fair."""
        found = self._steps.get(state)
        if found is None:
            self._check_limits()
            seen = [each for each in self.run.stepper.steps(state) if each.what == record.TAKEN]
            found = [self._taken(each, state) for each in seen]
            found.sort(key=lambda taken: (taken[0].action, taken[0].arguments))
            self._steps[state] = found
        return found

    def _check_limits(self) -> None:
        if len(self._steps) >= MOST_STATES:
            raise TooFar
        self.monitor.check()

    def enabled_in(self, state: int) -> frozenset[int]:
        """See Fair."""
        return frozenset(number for _, number in self.steps(state) if number is not None)

    def _taken(self, seen: Record, source: int) -> Taken:
        assert seen.code is not None
        action = self.run.model.actions[seen.number]
        edge = Edge(
            seen.number, seen.arguments, int(action.fault), seen.process, seen.code, seen.result
        )
        is_stuttering = not (seen.code ^ source) & ~self._ghost_bits
        if action.fairness is None or is_stuttering:
            return edge, None
        asked: tuple[Value, ...] = tuple(seen.arguments[p] for p in action.fairness.per)
        instance = FairInstance(
            fair_number(self.run.model.actions, action), asked, action.fairness.strong
        )
        number = self._numbers.setdefault(instance, len(self._numbers))
        if number == len(self.instances):
            self.instances.append(instance)
        return edge, number
