"""Checks `refines` in the reference engine, by mapping each state to the abstract model.

Every initial state must map to an abstract initial state. Every step must map to a step of an
abstract action or fault, or to no change. The abstract model's fault budgets are ignored, because
the mapping does not define their counters. An abstract action instance that raises a runtime error
is not a step.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache, partial
from itertools import islice
from typing import Any

from attrs import evolve

from modelcheck.core.interpreter.bounds import misfit_failure
from modelcheck.core.interpreter.choices import initial_values
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import Liveness, Model, Refinement
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State, Value, show, values_of
from modelcheck.core.model.variables import Variable
from modelcheck.core.results.graph import Edge, StateGraph
from modelcheck.core.results.obligations import refined_liveness_result
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.reasons import (
    Evaluated,
    MappedOutside,
    NotAStep,
    NotInitial,
    Reason,
    UndecidedReason,
    Where,
    in_property,
)
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.liveness import (
    NoValue,
    View,
    first_broken,
    holding,
    is_vacuous,
)
from modelcheck.engines.reference.search import Exploration
from modelcheck.engines.reference.semantics import Semantics, without_budgets
from modelcheck.engines.reference.shortest import shortest_path, trace_of
from modelcheck.engines.reference.targets import Targets, TraceTarget
from modelcheck.engines.reference.vacuity import coverage_of


def check_refinement(
    run: Exploration, refinement: Refinement, why_incomplete: Reason | None
) -> PropertyResult:
    """Check a refinement on the explored graph, and return its result.

    A failure comes with the shortest trace, including its mapped states.
    """
    abstract = Semantics(without_budgets(refinement.abstract))
    mapped = _map_all(run, refinement)
    if mapped is None:
        return PropertyResult(
            refinement.name, "refines", Verdict.UNDECIDED, reason=UndecidedReason.NO_VALUE
        )
    targets = _violations(run.graph, mapped, abstract)
    if targets:
        path = shortest_path(run.graph, targets)
        trace = trace_of(run.graph, path, run.semantics.model.actions)
        trace = evolve(trace, mapped=tuple(mapped[state] for state in path.states))
        reason = path.target.reason
        return PropertyResult(
            refinement.name, "refines", Verdict.FAILS, targets.steps, trace, reason=reason
        )
    if why_incomplete is not None:
        return PropertyResult(refinement.name, "refines", Verdict.UNDECIDED, reason=why_incomplete)
    if refinement.liveness:
        return _check_abstract_liveness(run, refinement, abstract, mapped)
    return PropertyResult(refinement.name, "refines", Verdict.HOLDS)


# --- mapped states -----------------------------------------------------------------


def _map_all(run: Exploration, refinement: Refinement) -> list[State] | None:
    """Map every state; if the mapping is undefined anywhere, record that and return None."""
    mapped = []
    complete = True
    for number, state in enumerate(run.graph.states):
        try:
            mapped.append(map_state(run.semantics, refinement, state))
        except Failed as failed:
            here = TraceTarget(
                number, None, failed.failure, Where(Evaluated.MAPPING, refinement.name)
            )
            run.safety.errors.add(run.graph.depths[number], here)
            complete = False
    return mapped if complete else None


def map_state(semantics: Semantics, refinement: Refinement, state: State) -> State:
    """Apply a refinement mapping to a state, giving the abstract model's state.

    Raises Failed if the mapping is undefined.
    """
    variables = refinement.abstract.variables
    pairs = zip(variables, refinement.mapping, strict=True)
    return tuple(_entry(semantics, v, name, term, state) for v, (name, term) in pairs)


def _entry(
    semantics: Semantics, variable: Variable, name: str | None, term: Term, state: State
) -> Value:
    """Evaluate the mapping of one abstract variable; for a group, once per member."""
    key = variable.owner.key
    if key is None:
        return semantics.evaluate(term, state)
    assert name is not None, "the mapping of a group's variable names the member"
    return tuple(semantics.evaluate(term, state, {name: member}) for member in values_of(key))


def mapped_misfit(abstract: Model, state: State) -> MappedOutside | None:
    """Return why a mapped state does not fit the abstract model's types, or None if it fits."""
    for variable, value in zip(abstract.variables, state, strict=True):
        key = variable.owner.key
        copies: Any = [value] if key is None else value
        for number, copy in enumerate(copies):
            owner = variable.owner.name if key is None else show(key, values_of(key)[number])
            what = f"`{owner}.{variable.name}` of `{abstract.name}`"
            failure = misfit_failure(variable.type, copy, what, "would be", None)
            if failure is not None:
                return MappedOutside(failure.reason)
    return None


# --- steps -------------------------------------------------------------------------


def violation_at_end(refinement: Refinement, trace: Trace) -> Reason | None:
    """Say why the abstract model rejects the end of a trace that has its mapped states.

    Returns None if it allows the whole trace, or rejects an earlier step.
    """
    graph = StateGraph()
    for depth, state in enumerate(trace.states):
        graph.add(state, depth)
    for number, step in enumerate(trace.steps[: len(trace.states) - 1]):
        graph.edges[number].append(Edge(0, step.arguments, 0, step.process, number + 1))
    targets = _violations(graph, trace.mapped, Semantics(without_budgets(refinement.abstract)))
    return targets.nearest[0].reason if targets.steps == len(trace.steps) else None


def _violations(graph: StateGraph, mapped: Sequence[State], abstract: Semantics) -> Targets:
    """The nearest states and steps that the abstract model does not allow.

    `mapped[n]` is the image of state n of the graph. States are numbered by ascending depth, so the
    loop can end beyond the nearest violation. A step to an image that does not fit its types is
    reported at that state, and not as a step.
    """
    model = abstract.model
    targets = Targets()
    misfit = cache(partial(mapped_misfit, model))
    successors: dict[State, frozenset[State]] = {}
    for number, state in enumerate(mapped):
        depth = graph.depths[number]
        if targets.steps is not None and depth > targets.steps:
            break
        if misfit(state) is not None:
            targets.add(depth, TraceTarget(number, reason=misfit(state)))
            continue  # an ill-typed abstract state has no steps to compare with
        if depth == 0 and not _is_initial(abstract, state):
            targets.add(0, TraceTarget(number, reason=NotInitial(model.name)))
        for edge in graph.edges[number]:
            after = mapped[edge.target]
            if after == state:
                continue
            if state not in successors:
                steps = (instance.after for instance in abstract.successors(state))
                successors[state] = frozenset(s for s in steps if s is not None)
            if misfit(after) is None and after not in successors[state]:
                targets.add(depth, TraceTarget(number, edge, reason=NotAStep(model.name)))
    return targets


def _is_initial(abstract: Semantics, state: State) -> bool:
    """Return true if a state whose values fit their types is initial, without listing those."""
    model = abstract.model
    for variable, begins, entry in zip(model.variables, model.initial, state, strict=True):
        first = initial_values(begins, abstract.evaluators.of)
        copies: Any = [entry] if variable.owner.key is None else entry
        if any(copy not in first for copy in copies):
            return False
    try:
        return abstract.is_initial(state)
    except Failed:
        return False


# --- liveness ----------------------------------------------------------------------


def _check_abstract_liveness(
    run: Exploration, refinement: Refinement, abstract: Semantics, mapped: Sequence[State]
) -> PropertyResult:
    """Check the abstract liveness properties on the concrete model's fair runs."""
    if run.outside:
        return PropertyResult(
            refinement.name, "refines", Verdict.UNDECIDED, reason=UndecidedReason.CONSTRAINED
        )
    results: list[PropertyResult] = []
    coverage = iter(coverage_of(run, refinement))
    for claimed in abstract.model.properties:
        if isinstance(claimed, Liveness):
            name = f"{refinement.name}.{claimed.name}"
            own = tuple(islice(coverage, len(claimed.obligations)))
            view = View(mapped, abstract.evaluators.of, in_property(name))
            try:
                found = first_broken(run, name, claimed.obligations, view)
            except NoValue:
                return PropertyResult(
                    refinement.name, "refines", Verdict.UNDECIDED, reason=UndecidedReason.NO_VALUE
                )
            if found is not None:
                results.append(found)
            elif any(is_vacuous(run, line, view) for line in claimed.obligations):
                reason = UndecidedReason.UNMET_ASSUMPTION
                return PropertyResult(refinement.name, "refines", Verdict.UNDECIDED, reason=reason)
            else:
                results.append(holding(run, claimed, own, view))
    result = refined_liveness_result(refinement, results)
    if result.trace is None:
        return result
    return evolve(result, trace=with_mapped(run.semantics, refinement, result.trace))


def with_mapped(semantics: Semantics, refinement: Refinement, trace: Trace) -> Trace:
    """Return the trace with its states as the abstract model sees them. Raises Failed."""
    return evolve(
        trace, mapped=tuple(map_state(semantics, refinement, state) for state in trace.states)
    )
