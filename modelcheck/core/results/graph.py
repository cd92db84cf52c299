"""The explored part of a model's state graph, and graphs made from it.

States are numbered in the order of their discovery, breadth first, so a level
of the search is a range of numbers and a state's depth follows from its number.
"""

from __future__ import annotations

from typing import NamedTuple

from attrs import Factory

from modelcheck.core.model.values import State, Value
from modelcheck.core.results.trace import Process
from modelcheck.support.lazy_attrs import define


class Edge(NamedTuple):
    """An edge of the state graph: a step, which could not be taken if `target` is negative.

    action      the index of the action in the model
    fault       1 for a fault, otherwise 0, so that the faults on a path can be summed
    collective  true if `process` may depend on the order of a sort's members. All such steps count
                as those of one extra process
    """

    action: int
    arguments: tuple[Value, ...]
    fault: int
    process: Process
    target: int
    result: tuple[Value, ...] = ()
    collective: bool = False

    @property
    def actor(self) -> Process:
        """The process that the step is attributed to when context switches are counted."""
        return Process("") if self.collective else self.process


NOT_TAKEN = -1


@define(eq=False)
class StateGraph:
    """An explicit state graph, stored as parallel lists that are indexed by state number.

    states  by number; in a graph made from another, several may be equal
    depths  for each state the number of steps of a shortest path to it
    edges   for each state the steps taken from it; empty while it is not expanded
    inside  for each state whether it satisfies the constraint; the others are never expanded
    """

    states: list[State] = Factory(list)
    depths: list[int] = Factory(list)
    edges: list[list[Edge]] = Factory(list)
    inside: list[bool] = Factory(list)

    def add(self, state: State, depth: int, *, inside: bool = True) -> int:
        """Append a state that is not yet in the graph, and return its number."""
        self.states.append(state)
        self.depths.append(depth)
        self.edges.append([])
        self.inside.append(inside)
        return len(self.states) - 1
