"""Expands a graph of shapes within a budget of work.

A small graph is expanded completely, breadth first. In a large one, a loop or a collection that
grows is usually deep, and is found sooner by seeded runs that avoid the goal (`schedulers.py`).
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection
from functools import cache
from math import inf
from random import Random

from modelcheck.checking.hangs.loops.graph.graph import ShapeGraph
from modelcheck.checking.hangs.loops.graph.schedulers import Choose, ScheduledEdge, scheduler

_WORK_OF_A_RUN = 3_000
_MOST_VISITS = 3
"""A run ends after so much work, or when it has been in one shape so often."""


class Explorer:
    """Expands more and more of a graph.

    expected_work  the estimate of `look_ahead` for the whole graph
    """

    def __init__(self, graph: ShapeGraph) -> None:
        self._graph = graph
        self._waiting = deque(graph.initial)
        self._seen = set(graph.initial)
        self._random = Random(0)
        self._runs = 0
        self._earlier = (0, 0.0)
        self.expected_work = 0.0

    def is_complete(self) -> bool:
        """Return true if every shape is expanded from which a goal may still be missed.

        If some expansions are then out of date, the exploration begins again instead.
        """
        if not self._waiting and self._graph.refresh():
            self._waiting, self._seen = deque(self._graph.initial), set(self._graph.initial)
        return not self._waiting

    def look_ahead(self) -> None:
        """Estimate the work for the whole graph, from its growth since the previous call.

        The waiting shapes, as a share of the expanded ones, fall to 0 about linearly. In a large
        graph they fall ever more slowly, so the estimate is rather too low than too high.
        """
        expanded = max(1, len(self._graph.arrows))
        share = len(self._waiting) / expanded
        (expanded_then, share_then), self._earlier = self._earlier, (expanded, share)
        fall = (share_then - share) / max(1, expanded - expanded_then)
        to_come = share / fall if fall > 0 else inf
        self.expected_work = self._graph.work * (1 + to_come / expanded)

    def start_at(self, nodes: Collection[int]) -> None:
        """Expand the shapes that are nearest to these, and not to the initial ones."""
        self._waiting, self._seen = deque(nodes), set(nodes)

    def revisit(self, node: int) -> None:
        """Go on from a shape that has gained steps."""
        self._waiting.appendleft(node)

    def breadth_first(self, work: int) -> None:
        """Expand the nearest shapes, with about this much more work."""
        graph = self._graph
        end = graph.work + work
        while not self.is_complete() and graph.work < end:
            node = self._waiting.popleft()
            if all(graph.is_settled(node, goal) for goal in range(len(graph.goals))):
                continue
            for arrow in graph.steps(node):
                if arrow.target not in self._seen:
                    self._seen.add(arrow.target)
                    self._waiting.append(arrow.target)

    def at_random(self, work: int) -> None:
        """Expand the shapes along random runs, with about this much more work."""
        end = self._graph.work + work
        choices = cache(self._choices)  # between two calls, the graph may lose or gain steps
        while self._waiting and self._graph.work < end:
            number, goal = divmod(self._runs, len(self._graph.goals))
            choose = scheduler(number, self._random)
            self._run(goal, choices, choose, min(end, self._graph.work + _WORK_OF_A_RUN))
            self._runs += 1

    def _run(
        self,
        goal: int,
        choices: Callable[[int, int, bool], list[ScheduledEdge]],
        choose: Choose,
        end: int,
    ) -> None:
        graph = self._graph
        node = self._random.choice(list(graph.initial))
        pending = graph.is_pending(node, goal, graph.goals[goal].starts_pending)
        visits: dict[int, int] = {}
        while graph.work < end and (earlier := visits.get(node, 0)) < _MOST_VISITS:
            graph.work += 1
            visits[node] = earlier + 1
            if not (possible := choices(node, goal, pending)):
                return
            node = choose(possible).edge.target
            pending = graph.is_pending(node, goal, pending)

    def _choices(self, node: int, goal: int, is_pending: bool) -> list[ScheduledEdge]:
        """Return the steps from a shape that a run may take in order to miss a goal."""
        graph = self._graph
        edges = [arrow.edge for arrow in graph.steps(node) if arrow.target != node]
        missing = [edge for edge in edges if not graph.marks(edge.target, goal).is_met]
        return [
            ScheduledEdge.of(edge, graph.actions[edge.action])
            for edge in (missing if is_pending and missing else edges)
            if not graph.is_settled(edge.target, goal)
        ]
