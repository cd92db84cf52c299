"""Checks `always possible P`: from every reachable state, some fault-free path leads to P."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.model.model import AlwaysPossible
from modelcheck.core.results.graph import StateGraph
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.reasons import Reason, UndecidedReason, in_property
from modelcheck.engines.reference.safety import all_of
from modelcheck.engines.reference.search import Exploration
from modelcheck.engines.reference.shortest import path_to_nearest, trace_of
from modelcheck.support.stopping import polling


def check_always_possible(
    run: Exploration, prop: AlwaysPossible, why_incomplete: Reason | None
) -> PropertyResult:
    """Check an `always possible P` property on the explored graph, and return its result.

    A failure comes with the shortest trace to a state from which P is unreachable. P may be
    reachable through states outside the constraint, so if there are any, a property that does not
    fail is undecided.
    """
    result = partial(PropertyResult, prop.name, "always possible")
    if why_incomplete is not None:
        return result(Verdict.UNDECIDED, reason=why_incomplete)
    graph = run.graph
    holds = all_of(prop.parts, run.semantics)
    frames = (Frame(state, {}) for state in graph.states)
    truth = run.safety.errors.ask_everywhere(holds, frames, graph, in_property(prop.name))
    if truth is None:
        return result(Verdict.UNDECIDED, reason=UndecidedReason.NO_VALUE)
    numbers = range(len(graph.states))
    possible = can_reach(graph, (n for n in numbers if truth[n] or not graph.inside[n]))
    if (path := path_to_nearest(graph, (n for n in numbers if n not in possible))) is not None:
        trace = trace_of(graph, path, run.semantics.model.actions)
        return result(Verdict.FAILS, len(path.edges), trace)
    if run.outside:
        return result(Verdict.UNDECIDED, reason=UndecidedReason.CONSTRAINED)
    return result(Verdict.HOLDS)


def can_reach(graph: StateGraph, goals: Iterable[int]) -> set[int]:
    """The states from which a path of actions, without faults, leads to one of the goals."""
    before: list[list[int]] = [[] for _ in graph.states]
    for source, edges in polling(enumerate(graph.edges)):
        for edge in edges:
            if not edge.fault:
                before[edge.target].append(source)
    return set(reachable(goals, before.__getitem__))
