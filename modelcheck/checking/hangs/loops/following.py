"""Follows the edges of a graph of shapes with real steps of the design."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import chain

from modelcheck.checking.hangs.loops.graph.graph import ShapeGraph
from modelcheck.checking.hangs.loops.rounds import outline
from modelcheck.core.model.values import State
from modelcheck.core.results.graph import Edge
from modelcheck.core.results.trace import Step, Trace

_MOST_WORK = 400
"""The number of steps, taken or only tried, up to which a run takes detours and further rounds."""


class Follower:
    """A run of the sparse design, which begins in the initial shape `node`.

    detours  for some shapes, a cycle that a run repeats until it can go on, such as a countdown
    node     the shape of its last state
    lost     the last edge that it could not take
    rounds   the numbers of the states at which its rounds have ended; the first is that of the stem
    """

    def __init__(self, graph: ShapeGraph, node: int, detours: Mapping[int, Sequence[Edge]]) -> None:
        self._graph = graph
        self._detours = detours
        self._work = 0
        self.node = node
        first = graph.initial[node]
        self._states, self._frozen = [first[: graph.size]], first[graph.size :]
        self._steps: list[Step] = []
        self.lost: Edge | None = None
        self.rounds: list[int] = []

    @property
    def state(self) -> State:
        """The last state, with the frozen numbers of the goal."""
        return self._states[-1] + self._frozen

    def follow(self, edges: Sequence[Edge]) -> bool:
        """Take the stem, or one more round. Return false if the run is lost on the way."""
        for edge in edges:
            if not (self._take(edge) or self._take_after_detour(edge)):
                self.lost = edge
                return False
        self.rounds.append(len(self._steps))
        return True

    def follow_on(self, edges: Sequence[Edge]) -> None:
        """Take further rounds, to see whether they end. Each may offer far more steps to try."""
        while self.lost is None and self._work < _MOST_WORK:
            self.follow(edges)

    def trace(self, last: int, first: int | None = None) -> Trace:
        """Return the run up to the end of a round. Its loop begins with that round, or `first`."""
        end = self.rounds[last]
        start = self.rounds[(last if first is None else first) - 1]
        return Trace(tuple(self._states[: end + 1]), tuple(self._steps[:end]), start)

    def _take_after_detour(self, edge: Edge) -> bool:
        node, length = self.node, len(self._steps)
        detour = self._detours.get(node, ())
        while detour and self._work < _MOST_WORK and all(map(self._take, detour)):
            if self._take(edge):
                return True
        self.node = node
        del self._states[length + 1 :], self._steps[length:]
        return False

    def _take(self, edge: Edge) -> bool:
        graph = self._graph
        action, wanted = graph.actions[edge.action], graph.shapes[edge.target]
        state = self._states[-1]
        steps = graph.design.steps[action.name].at(state)
        self._work += len(steps)
        # Several steps may lead to one shape, but serve different fairness instances.
        like = outline(action, edge.arguments)
        preferred = chain(
            (step for step in steps if step.instance.arguments == edge.arguments),
            (step for step in reversed(steps) if outline(action, step.instance.arguments) == like),
            reversed(steps),
        )
        for taken in preferred:
            if taken.instance.after and graph.shape_of(taken.after(self.state)) == wanted:
                break
        else:
            return False
        self._states.append(taken.after(state))
        self._steps.append(taken.instance.step)
        self.node = edge.target
        return True
