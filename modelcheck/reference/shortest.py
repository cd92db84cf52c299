"""Chooses the canonical shortest trace to a target in the reference engine's graph.

Ties between shortest paths are broken by the fewest context switches, then the fewest faults, then
the least initial state, then step by step the earliest action in the file with the least arguments.
The choice depends only on the graph, not on the order in which edges were found.

Going backwards level by level, every state on a shortest path gets the cost of the remaining path
for each process that may act next. The trace is then built forwards, taking the least of the
cheapest steps.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TypeAlias

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Action
from modelcheck.model.stopping import polling
from modelcheck.reference.targets import Target, Targets
from modelcheck.results.graph import NOT_TAKEN, Edge, Graph
from modelcheck.results.trace import Process, Step, Trace

Cost: TypeAlias = tuple[int, int]
"""The cost of a path: its numbers of context switches and of faults."""

Costs: TypeAlias = dict[Process | None, Cost]
"""The remaining cost from a state, by the process that acts next; None at the path's end."""


@frozen(eq=False)
class Path:
    """A path in a graph: numbers of states, and the edges between them.

    target  what it leads to; if that is a step, it is the last edge
    """

    states: tuple[int, ...]
    edges: tuple[Edge, ...]
    target: Target


def shortest_path(graph: Graph, targets: Targets) -> Path:
    """Return the canonical shortest path from an initial state to one of the targets."""
    steps = targets.steps
    assert steps is not None and targets.nearest, "there is a target"
    ends: dict[int, Target] = {}
    last_steps: dict[int, list[tuple[Edge, Target]]] = {}
    for target in targets.nearest:
        if target.step is None:
            ends.setdefault(target.state, target)
        else:
            last_steps.setdefault(target.state, []).append((target.step, target))
    costs = _costs(graph, graph.levels(steps), ends, last_steps)
    return _walk(graph, costs, ends, last_steps, steps)


def path_to_nearest(graph: Graph, states: Iterable[int]) -> Path | None:
    """Return the canonical shortest path to one of the states; None if there are none."""
    targets = Targets()
    for state in polling(states):
        targets.add(graph.depths[state], Target(state))
    return shortest_path(graph, targets) if targets else None


_Steps: TypeAlias = dict[int, list[tuple[Edge, Target]]]


def _costs(
    graph: Graph, levels: Sequence[range], ends: dict[int, Target], last_steps: _Steps
) -> dict[int, Costs]:
    """Compute the remaining costs of every state on a shortest path to a target."""
    costs: dict[int, Costs] = {state: {None: (0, 0)} for state in ends}
    for state, final in last_steps.items():
        for edge, _ in final:
            _offer(costs, state, edge, (0, 0))
    for depth in range(len(levels) - 2, -1, -1):
        for state in polling(levels[depth]):
            for edge in graph.edges[state]:
                if graph.depths[edge.target] == depth + 1 and edge.target in costs:
                    _offer(costs, state, edge, _rest(costs[edge.target], edge.actor))
    return costs


def _offer(costs: dict[int, Costs], state: int, edge: Edge, rest: Cost) -> None:
    cost = (rest[0], rest[1] + edge.fault)
    here = costs.setdefault(state, {})
    known = here.get(edge.actor)
    if known is None or cost < known:
        here[edge.actor] = cost


def _rest(costs: Costs, acted: Process | None) -> Cost:
    """Return the least remaining cost after a step by `acted`; None means no previous step."""
    return min(
        (changes + (acted is not None and process is not None and process != acted), faults)
        for process, (changes, faults) in costs.items()
    )


def _walk(
    graph: Graph,
    costs: dict[int, Costs],
    ends: dict[int, Target],
    last_steps: _Steps,
    steps: int,
) -> Path:
    starts = [state for state in costs if graph.depths[state] == 0]
    state = min(starts, key=lambda s: (_rest(costs[s], None), graph.states[s], s))
    states, edges = [state], list[Edge]()
    acted: Process | None = None
    while state not in ends:
        edge, target = _next_step(graph, costs, last_steps, state, acted, steps - len(edges))
        edges.append(edge)
        if edge.target != NOT_TAKEN:
            states.append(edge.target)
        if target is not None:
            return Path(tuple(states), tuple(edges), target)
        state, acted = edge.target, edge.actor
    return Path(tuple(states), tuple(edges), ends[state])


def _next_step(
    graph: Graph,
    costs: dict[int, Costs],
    last_steps: _Steps,
    state: int,
    acted: Process | None,
    left: int,
) -> tuple[Edge, Target | None]:
    """The least of the cheapest steps from a state, and the target if it is one."""
    wanted = _rest(costs[state], acted)
    depth = graph.depths[state]
    candidates: list[tuple[Edge, Target | None]] = []
    if left == 1:
        candidates += [c for c in last_steps.get(state, []) if _price(c[0], acted) == wanted]
    for edge in graph.edges[state]:
        if edge.target in costs and graph.depths[edge.target] == depth + 1:
            changes, faults = _rest(costs[edge.target], edge.actor)
            change, fault = _price(edge, acted)
            if (changes + change, faults + fault) == wanted:
                candidates.append((edge, None))
    return min(candidates, key=lambda c: (c[0].action, c[0].arguments, c[0].target))


def _price(edge: Edge, acted: Process | None) -> Cost:
    return (int(acted is not None and edge.actor != acted), edge.fault)


def trace_of(graph: Graph, path: Path, actions: Sequence[Action], loop: int | None = None) -> Trace:
    """Convert a path in the state graph to a trace of states and named steps."""
    return Trace(
        tuple(graph.states[state] for state in path.states),
        tuple(Step(actions[e.action], e.arguments, e.process, e.result) for e in path.edges),
        loop,
    )
