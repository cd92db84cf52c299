"""Checks `always possible P`: from every reachable state, some fault-free path leads to P."""

from __future__ import annotations

from collections.abc import Iterable

from modelcheck.interpreter.frame import Frame
from modelcheck.model.model import AlwaysPossible
from modelcheck.model.stopping import polling
from modelcheck.reference.safety import all_of
from modelcheck.reference.search import Exploration
from modelcheck.reference.shortest import shortest_path, trace_of
from modelcheck.reference.targets import Target, Targets
from modelcheck.results.graph import Graph
from modelcheck.results.outcome import PropertyResult, Verdict
from modelcheck.results.reasons import Reason, Undecided, in_property


def check_always_possible(
    run: Exploration, each: AlwaysPossible, why_open: Reason | None
) -> PropertyResult:
    """Check an `always possible P` property on the explored graph, and return its result.

    A failure comes with the shortest trace to a state from which P is unreachable. P may be
    reachable through states outside the constraint, so if there are any, a property that does not
    fail is undecided.
    """
    if why_open is not None:
        return PropertyResult(each.name, "always possible", Verdict.UNDECIDED, reason=why_open)
    graph, holds = run.graph, all_of(each.parts, run.semantics)
    goals, everywhere = [], True
    for number, state in polling(enumerate(graph.states)):
        frame = Frame(state, {})
        answer = run.safety.errors.ask(holds, frame, graph, number, in_property(each.name))
        everywhere = everywhere and answer is not None
        if answer or not graph.inside[number]:
            goals.append(number)
    if not everywhere:
        return PropertyResult(
            each.name, "always possible", Verdict.UNDECIDED, reason=Undecided.NO_VALUE
        )
    possible = can_reach(graph, goals)
    targets = Targets()
    for number, depth in enumerate(graph.depths):
        if number not in possible:
            targets.add(depth, Target(number))
    if not targets and run.outside:
        return PropertyResult(
            each.name, "always possible", Verdict.UNDECIDED, reason=Undecided.CONSTRAINED
        )
    if not targets:
        return PropertyResult(each.name, "always possible", Verdict.HOLDS)
    trace = trace_of(graph, shortest_path(graph, targets), run.semantics.model.actions)
    return PropertyResult(each.name, "always possible", Verdict.FAILS, targets.steps, trace)


def can_reach(graph: Graph, goals: Iterable[int]) -> set[int]:
    """The states from which a path of actions, without faults, leads to one of the goals."""
    before: list[list[int]] = [[] for _ in graph.states]
    for source, edges in polling(enumerate(graph.edges)):
        for edge in edges:
            if not edge.fault:
                before[edge.target].append(source)
    reached = set(goals)
    waiting = list(reached)
    while waiting:
        for source in before[waiting.pop()]:
            if source not in reached:
                reached.add(source)
                waiting.append(source)
    return reached
