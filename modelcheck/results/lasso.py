"""Constructs a short fair loop in a fair strongly connected component, for a livelock's trace.

The loop begins as stuttering in the entry state. While it is unfair, an action instance that it
starves becomes a demand, and the loop is rebuilt: it goes to the nearest state or step that meets
an open demand, until all are met, and then back to the entry state.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Protocol, TypeAlias

from modelcheck.lazy_attrs import frozen
from modelcheck.model.values import Value
from modelcheck.results.graph import Edge


@frozen
class FairInstance:
    """One fairness condition: a fair action with values for the parameters it is fair for.

    action  the index of the action in the model
    strong  true for strong fairness, false for weak fairness
    """

    action: int
    arguments: tuple[Value, ...]
    strong: bool

    @property
    def order(self) -> tuple[int, tuple[Value, ...]]:
        """The sort key of the fairness instance: by action, then by arguments."""
        return self.action, self.arguments


Taken: TypeAlias = "tuple[Edge, int | None]"
"""An edge, and the number of the fairness instance that it belongs to, or None."""


class Fair(Protocol):
    """The interface of a state graph with fairness conditions, which may be explored lazily."""

    @property
    def instances(self) -> Sequence[FairInstance]:
        """The fairness instances encountered so far, indexed by their numbers."""

    def steps(self, state: int) -> Sequence[Taken]:
        """Return the steps from a state, ordered by action and then by arguments."""

    def enabled_in(self, state: int) -> frozenset[int]:
        """Return the numbers of the fairness instances that are enabled in a state."""


Where: TypeAlias = Callable[[int], bool]
"""A predicate on state numbers, which stands for a set of states."""


@frozen(eq=False)
class Demand:
    """A requirement on a loop: to visit one of `states`, or to take a step of `instance`."""

    states: Where | None
    instance: int | None = None

    def met_in(self, state: int) -> bool:
        """Return true if visiting the state satisfies this requirement on the loop."""
        return self.states is not None and self.states(state)


def fair_loop(fair: Fair, inside: Where, entry: int, must_visit: Where | None) -> list[Edge]:
    """Return the edges of a fair loop through the state `entry`; [] if stuttering there is fair.

    inside      the states of a fair component
    must_visit  if given, the loop visits one of these states
    """
    demands = [] if must_visit is None else [Demand(must_visit)]
    while True:
        loop = _tour(fair, inside, entry, demands)
        instance = _starved_by(fair, entry, loop)
        if instance is None:
            return [edge for edge, _ in loop]
        demands.append(_demand_of(fair, instance))


def _demand_of(fair: Fair, instance: int) -> Demand:
    """Return the demand of a fairness instance: to be taken or, if it is weak, to be disabled."""
    if fair.instances[instance].strong:
        return Demand(None, instance)
    return Demand(lambda state: instance not in fair.enabled_in(state), instance)


def _starved_by(fair: Fair, entry: int, loop: Sequence[Taken]) -> int | None:
    """Return the first fairness instance that repeating the loop forever would starve, or None."""
    visited = {entry, *(edge.target for edge, _ in loop)}
    taken = {instance for _, instance in loop}
    enabled = [fair.enabled_in(state) for state in visited]
    always = frozenset.intersection(*enabled)
    sometimes = frozenset.union(*enabled)
    starved = [
        number for number in sometimes - taken if fair.instances[number].strong or number in always
    ]
    return min(starved, key=lambda number: fair.instances[number].order, default=None)


def _tour(fair: Fair, inside: Where, entry: int, demands: Sequence[Demand]) -> list[Taken]:
    open_ = [demand for demand in demands if not demand.met_in(entry)]
    loop: list[Taken] = []
    here = entry
    while open_:
        path = _nearest(fair, inside, here, open_)
        loop += path
        visited = {edge.target for edge, _ in path}
        taken = {instance for _, instance in path} - {None}
        open_ = [d for d in open_ if d.instance not in taken and not any(map(d.met_in, visited))]
        here = loop[-1][0].target
    if here != entry:
        loop += _nearest(fair, inside, here, [Demand(lambda state: state == entry)])
    return loop


def _nearest(fair: Fair, inside: Where, start: int, demands: Iterable[Demand]) -> list[Taken]:
    """Return the first shortest path of at least one step that meets one of the demands."""
    instances = {demand.instance for demand in demands} - {None}
    arrived: dict[int, tuple[int, Taken]] = {}
    level = [start]
    while level:
        following = []
        for state in level:
            for taken in fair.steps(state):
                edge, instance = taken
                if not inside(edge.target):
                    continue
                if instance in instances or any(d.met_in(edge.target) for d in demands):
                    return [*_path_to(arrived, start, state), taken]
                if edge.target not in arrived and edge.target != start:
                    arrived[edge.target] = (state, taken)
                    following.append(edge.target)
        level = following
    raise AssertionError("in a fair component every demand can be met")


def _path_to(arrived: dict[int, tuple[int, Taken]], start: int, end: int) -> list[Taken]:
    path: list[Taken] = []
    while end != start:
        end, taken = arrived[end]
        path.append(taken)
    return path[::-1]
