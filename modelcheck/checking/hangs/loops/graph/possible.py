"""Finds the components from which the goal of an `always possible` property may be out of reach.

Suppose that it is, in some state. Choose any actions that are no faults, and let a run from that
state take only these: in each shape, it takes their enabled instances in turn. That run misses the
goal, so it ends in an *end component*: a part in which each such instance of each shape has a step
that stays inside, and that no ranking function rules out. So the goal is within reach of each shape
that leads to no end component, for any one choice of the actions.
"""

from __future__ import annotations

from collections.abc import Container, Iterable

from modelcheck.checking.hangs.loops.graph.cycles import Part, components, takes, without_decreasing
from modelcheck.checking.hangs.loops.graph.graph import ShapeGraph
from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.model.open_model import limits_of


def dead_ends(graph: ShapeGraph, nodes: Iterable[int]) -> list[Part]:
    """Return the end components among these shapes, if no choice of actions leads out of them."""
    actions = list(enumerate(graph.design.searched.actions))
    everything = {number for number, action in actions if not action.fault}
    # A goal such as an empty queue is reached only by a run in which the source pauses.
    unlimited = everything - {number for number, action in actions if limits_of(action)}
    left = list(nodes)
    while True:
        count = len(left)
        for chosen in (unlimited, everything):
            whole = {n: [a for a in graph.arrows[n] if a.edge.action in chosen] for n in left}
            parts = _end_components(graph, whole, chosen)
            doomed = _leading_to(whole, parts)
            left = [node for node in left if node in doomed]
        if len(left) == count:
            return parts


def _end_components(graph: ShapeGraph, whole: Part, chosen: Container[int]) -> list[Part]:
    def may_stay(part: Part, node: int) -> bool:
        enabled = (instance for instance in graph.enabled[node] if instance.action in chosen)
        return all(any(takes(arrow, instance) for arrow in part[node]) for instance in enabled)

    found = []
    waiting = [whole]
    while waiting:
        for part in components(waiting.pop()):
            staying = {node: arrows for node, arrows in part.items() if may_stay(part, node)}
            if (rest := staying if len(staying) < len(part) else without_decreasing(part)) is None:
                found.append(part)
            else:
                waiting.append(rest)
    return found


def _leading_to(whole: Part, parts: Iterable[Part]) -> Container[int]:
    sources: dict[int, list[int]] = {}
    for node, arrows in whole.items():
        for arrow in arrows:
            sources.setdefault(arrow.target, []).append(node)
    return reachable((node for part in parts for node in part), lambda node: sources.get(node, ()))
