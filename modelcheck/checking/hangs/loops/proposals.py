"""Finds the fair cycles of shapes that miss a goal, and proposes them as runs of the design."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from modelcheck.checking.hangs.loops.following import Follower
from modelcheck.checking.hangs.loops.goals import LoopGoal
from modelcheck.checking.hangs.loops.graph.cycles import Part, fair_parts, takes
from modelcheck.checking.hangs.loops.graph.exploration import Explorer
from modelcheck.checking.hangs.loops.graph.graph import Instance, ShapeGraph
from modelcheck.checking.hangs.loops.graph.possible import dead_ends
from modelcheck.core.results.graph import Edge
from modelcheck.core.results.lasso import FairInstance, Taken, fair_loop
from modelcheck.core.results.trace import Trace
from modelcheck.support.callbacks import never

_FIRST_WORK = 1_000
_TEST_ROUNDS = 3
_NO_INSTANCE: Sequence[int | None] = (None,)


class Proposal(NamedTuple):
    """A run whose last steps, from `trace.loop` on, may repeat for ever and miss a goal."""

    goal: LoopGoal
    trace: Trace


class Cycle(NamedTuple):
    """A path from the initial shape `first`, and a cycle that misses the goal with this index."""

    goal: int
    first: int
    stem: list[Edge]
    loop: list[Edge]


class CycleSearch:
    """Expands a graph in rounds of doubling work, and looks for cycles after each.

    deep  the share of the work that goes into random runs, until `deep_until` is done
    """

    def __init__(self, graph: ShapeGraph, deep: float, deep_until: int) -> None:
        self.graph = graph
        self.explorer = Explorer(graph)
        self._deep = deep
        self._deep_until = deep_until
        self._useless: set[int] = set()
        self._detours: dict[int, Sequence[Edge]] = {}

    def cycles(self, work: int, is_hopeless: Callable[[], bool] = never) -> Iterator[Cycle]:
        """Yield cycles until about so much work is done. Call `proposals` on each, or else stop.

        is_hopeless  is asked after each round, and returns true to end earlier
        """
        graph, explorer = self.graph, self.explorer
        while graph.work < work and not explorer.is_complete():
            more = min(max(_FIRST_WORK, graph.work), work - graph.work)
            is_deep = 2 * _FIRST_WORK <= graph.work < self._deep_until
            deep = int(more * self._deep) if is_deep else 0
            explorer.breadth_first(more - deep)
            explorer.at_random(deep)
            for cycle in self.known_cycles():
                yield cycle
                if graph.work >= 2 * work:
                    return
            explorer.look_ahead()
            if not explorer.is_complete() and is_hopeless():
                return

    def known_cycles(self) -> Iterator[Cycle]:
        """Yield cycles as `cycles` does, but expand no further shape."""
        while (cycle := self._nearest()) is not None:
            self.graph.work += len(self.graph.arrows)  # the next one takes another pass
            yield cycle

    def proposals(self, cycle: Cycle) -> Iterator[Proposal]:
        """Yield the run that follows a cycle, if there is one. The cycle is then ruled out."""
        goal, run = self._followed(cycle)
        if run.lost is None:
            yield Proposal(goal, run.trace(_TEST_ROUNDS))
        self._rule_out(cycle, run)

    def _followed(self, cycle: Cycle) -> tuple[LoopGoal, Follower]:
        """Follow a cycle in the design for a few rounds, or until the run is lost."""
        run = Follower(self.graph, cycle.first, self._detours)
        all(map(run.follow, (cycle.stem, *_TEST_ROUNDS * [cycle.loop])))
        goal = self.graph.goals[cycle.goal]
        return goal._replace(names=self.graph.names(goal, run.state)), run

    def _rule_out(self, cycle: Cycle, run: Follower) -> None:
        """Drop the edge at which the run of a cycle is lost, or else the cycle's first."""
        if run.lost is not None:
            self.graph.drop(run.node, run.lost)
        elif cycle.loop:
            self.graph.drop(run.node, cycle.loop[0])
        else:
            self._useless.add(run.node)

    def _nearest(self) -> Cycle | None:
        cycles = (_cycle_of(self.graph, n, self._useless) for n in range(len(self.graph.goals)))
        return min(filter(None, cycles), key=lambda c: len(c.stem) + len(c.loop), default=None)


def _cycle_of(graph: ShapeGraph, goal: int, useless: set[int]) -> Cycle | None:
    """Return a fair cycle of expanded shapes that misses a goal, with the shortest stem."""
    starts_pending = graph.goals[goal].starts_pending
    firsts = [node for node in graph.initial if node in graph.arrows]
    queue = [(node, graph.is_pending(node, goal, starts_pending)) for node in firsts]
    arrived: dict[tuple[int, bool], tuple[tuple[int, bool], Edge] | None] = dict.fromkeys(queue)
    for node, pending in queue:  # breadth first: the list grows during the loop
        for arrow in graph.arrows[node]:
            if arrow.target in graph.arrows:
                after = (arrow.target, graph.is_pending(arrow.target, goal, pending))
                if after not in arrived:
                    arrived[after] = ((node, pending), arrow.edge)
                    queue.append(after)

    visits = graph.visits(goal)
    candidates = [
        n for n, pending in queue if pending and n not in useless and graph.may_stay(n, goal)
    ]
    is_possibility = graph.design.is_possibility
    parts = (
        dead_ends(graph, candidates) if is_possibility else fair_parts(graph, candidates, visits)
    )
    part_of = {node: part for part in parts for node in part}
    entry = next((node for node in candidates if node in part_of), None)
    if entry is None:
        return None
    stem = []
    here = (entry, True)
    while (before := arrived[here]) is not None:
        here, edge = before
        stem.append(edge)
    if is_possibility:  # no loop shows that a goal is out of reach
        return Cycle(goal, here[0], stem[::-1], [])
    part = part_of[entry]
    return Cycle(
        goal, here[0], stem[::-1], fair_loop(_Fair(graph, part), part.__contains__, entry, visits)
    )


class _Fair:
    """A fair part, in which an instance is known by its form. It implements `lasso.Fair`."""

    def __init__(self, graph: ShapeGraph, part: Part) -> None:
        enabled = [graph.enabled[node] for node in part]
        always = frozenset.intersection(*enabled)
        # Only its form stays the same if an instance seems to be starved, so it needs no step.
        taken = {
            i for node in part for i in graph.enabled[node] if any(takes(a, i) for a in part[node])
        }
        sometimes = dict.fromkeys(i for now in enabled for i in sorted(now, key=repr))
        served = [i for i in sometimes if i in taken or not (graph.is_strong(i) or i in always)]
        self._numbers: dict[Instance, int] = {instance: n for n, instance in enumerate(served)}
        self._graph = graph
        self._part = part
        self.instances = [
            FairInstance(i.action, (n,), graph.is_strong(i)) for n, i in enumerate(served)
        ]

    def steps(self, state: int) -> Sequence[Taken]:
        known = [i for i in self._graph.enabled[state] if i in self._numbers]
        return [
            (arrow.edge, number)
            for arrow in self._part[state]
            for number in sorted(self._numbers[i] for i in known if takes(arrow, i)) or _NO_INSTANCE
        ]

    def enabled_in(self, state: int) -> frozenset[int]:
        return frozenset(self._numbers[i] for i in self._graph.enabled[state] if i in self._numbers)
