"""Constructs a short fair loop in a fair strongly connected component, for a livelock's trace.

The loop begins as stuttering in the entry state. While it is unfair, an action instance that it
starves becomes a demand, and the loop is rebuilt: it goes to the nearest state or step that meets
an open demand, until all are met, and then back to the entry state.

Nearly all the work is in the searches for these nearest steps. `fair_loop` makes them in Python,
and `engines/native/graph/loop_search.py` in the kernel.

A loop *starves* a fairness instance if it never takes it, although it is enabled in all states of
the loop (weak fairness) or in some (strong fairness).

For example, let the weakly fair `send` lead from the entry state 0 to 1, and `drop` lead back.
Stuttering in 0 starves `send`, so the next loop is 0, 1, 0. If a strongly fair `retry` is enabled
in 1, that is starved now, and a third round builds a loop that takes it too.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Protocol, TypeAlias

from modelcheck.core.model.values import Value
from modelcheck.core.results.graph import Edge
from modelcheck.support.lazy_attrs import frozen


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


class Arrow(Protocol):
    """An edge of any kind of graph whose states are numbered."""

    @property
    def target(self) -> int:
        """The state to which the edge leads."""


@frozen
class Demands:
    """The requirements that a loop has yet to meet.

    instances  to take a step of each of these fairness instances
    weak       those of them for which it is enough to visit a state that disables them
    visits     to visit a state of each of these required sets: see `Component`
    state      to visit this state
    """

    instances: frozenset[int] = frozenset()
    weak: frozenset[int] = frozenset()
    visits: frozenset[int] = frozenset()
    state: int | None = None


class Component[E_co: Arrow](Protocol):
    """The interface of a fair component in which a loop is wanted."""

    @property
    def instances(self) -> Sequence[FairInstance]:
        """The fairness instances encountered so far, indexed by their numbers."""

    def enabled_in(self, state: int) -> frozenset[int]:
        """Return the numbers of the fairness instances that are enabled in a state."""

    @property
    def required(self) -> int:
        """The number of *required sets*. A loop must visit a state of each."""

    def sets_of(self, state: int) -> frozenset[int]:
        """Return the numbers of the required sets that contain a state."""

    def nearest(self, start: int, demands: Demands) -> Sequence[tuple[E_co, int | None]]:
        """Return the first shortest path that meets one of the demands; `start` meets none.

        The path stays in the component. Each edge comes with its fairness instance, or None.
        Paths are ordered by their steps, and steps by action and then by arguments.
        """


def fair_loop(fair: Fair, inside: Where, entry: int, must_visit: Sequence[Where]) -> list[Edge]:
    """Return the edges of a fair loop through the state `entry`; [] if stuttering there is fair.

    inside      the states of a fair component
    must_visit  the loop visits a state of each of these sets
    """
    return loop_in(_Subgraph(fair, inside, must_visit), entry)


def loop_in[E: Arrow](component: Component[E], entry: int) -> list[E]:
    """Return the edges of a fair loop through `entry` and the required sets, like `fair_loop`."""
    demanded = frozenset[int]()
    visits = frozenset(range(component.required))
    # A tour never starves an instance that is demanded, so each round adds a new one, and the loop
    # ends. Each demand can be met, because the component is fair: an instance that is enabled
    # somewhere in it is also taken in it or, if weakly fair, disabled somewhere. One round is not
    # enough, since a detour may enable a further strongly fair instance.
    while True:
        weak = frozenset(
            instance for instance in demanded if not component.instances[instance].strong
        )
        loop = _tour(component, entry, Demands(demanded, weak, visits))
        instance = _starved_by(component, entry, loop)
        if instance is None:
            return [edge for edge, _ in loop]
        demanded |= {instance}


def _starved_by[E: Arrow](
    component: Component[E], entry: int, loop: Sequence[tuple[E, int | None]]
) -> int | None:
    """Return the first fairness instance that repeating the loop forever would starve, or None."""
    instances = component.instances
    visited = {entry, *(edge.target for edge, _ in loop)}
    taken = {instance for _, instance in loop}
    enabled = [component.enabled_in(state) for state in visited]
    always = frozenset.intersection(*enabled)
    sometimes = frozenset.union(*enabled)
    starved = [
        instance
        for instance in sometimes - taken
        if instances[instance].strong or instance in always
    ]
    return min(starved, key=lambda number: instances[number].order, default=None)


def _tour[E: Arrow](
    component: Component[E], entry: int, demands: Demands
) -> list[tuple[E, int | None]]:
    """Build a loop through `entry` that meets all demands, always going to the nearest open one."""
    open_ = _left_after(component, demands, entry, None)
    loop: list[tuple[E, int | None]] = []
    here = entry
    while open_.instances or open_.visits:
        loop += component.nearest(here, open_)
        edge, instance = loop[-1]  # the path is a shortest one, so no earlier step meets a demand
        here = edge.target
        open_ = _left_after(component, open_, here, instance)
    if here != entry:
        loop += component.nearest(here, Demands(state=entry))
    return loop


def _left_after[E: Arrow](
    component: Component[E], demands: Demands, state: int, taken: int | None
) -> Demands:
    """Return the demands that are still open after a step of the instance `taken` to `state`."""
    disabled = demands.weak - component.enabled_in(state)
    instances = demands.instances - disabled - {taken}
    visits = demands.visits and demands.visits - component.sets_of(state)
    return Demands(instances, demands.weak & instances, visits)


@frozen(eq=False)
class _Subgraph:
    """A fair component of a graph whose steps are Python objects. It implements `Component`."""

    fair: Fair
    inside: Where
    must_visit: Sequence[Where]

    @property
    def instances(self) -> Sequence[FairInstance]:
        """The fairness instances encountered so far, indexed by their numbers."""
        return self.fair.instances

    def enabled_in(self, state: int) -> frozenset[int]:
        """Return the numbers of the fairness instances that are enabled in a state."""
        return self.fair.enabled_in(state)

    @property
    def required(self) -> int:
        """The number of required sets."""
        return len(self.must_visit)

    def sets_of(self, state: int) -> frozenset[int]:
        """Return the numbers of the required sets that contain a state."""
        return frozenset(n for n, contains in enumerate(self.must_visit) if contains(state))

    def nearest(self, start: int, demands: Demands) -> list[Taken]:
        """Return the first shortest path that meets one of the demands, by breadth-first search."""
        arrived: dict[int, tuple[int, Taken]] = {}
        queue = [start]
        for state in queue:  # it grows during the loop
            for taken in self.fair.steps(state):
                edge, instance = taken
                if not self.inside(edge.target):
                    continue
                is_new = edge.target not in arrived and edge.target != start
                if instance in demands.instances or (is_new and self._meets(edge.target, demands)):
                    return [*_path_to(arrived, start, state), taken]
                if is_new:
                    arrived[edge.target] = (state, taken)
                    queue.append(edge.target)
        raise AssertionError("in a fair component every demand can be met")

    def _meets(self, state: int, demands: Demands) -> bool:
        if state == demands.state or any(self.must_visit[n](state) for n in demands.visits):
            return True
        return bool(demands.weak) and not demands.weak <= self.enabled_in(state)


def _path_to(arrived: dict[int, tuple[int, Taken]], start: int, end: int) -> list[Taken]:
    """Return the steps from `start` to `end`; `arrived` has each state's predecessor and step."""
    path: list[Taken] = []
    while end != start:
        end, taken = arrived[end]
        path.append(taken)
    return path[::-1]
