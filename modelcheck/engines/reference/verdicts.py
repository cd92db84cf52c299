"""Derives the result of each property and runtime error from a reference search.

The search has collected *targets*: the nearest states or steps that violate a safety property. A
property with a target fails, with a shortest trace to it. One without holds if the search was
exhaustive and the property was defined everywhere; otherwise it is undecided. For `reachable` a
target is a witness, and the verdict is the opposite. Liveness, `always possible` and `refines` are
only checked now, on the explored graph.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from typing import assert_never

from attrs import evolve

from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.model.model import (
    ERROR_KINDS,
    AlwaysPossible,
    Claim,
    ErrorKind,
    Invariant,
    Linearizable,
    Liveness,
    Property,
    Reachable,
    Refinement,
    SequentiallyConsistent,
    StepProperty,
)
from modelcheck.core.results.conclude import why_incomplete
from modelcheck.core.results.outcome import KINDS, Coverage, PropertyKind, PropertyResult, Verdict
from modelcheck.core.results.reasons import IN_INIT, NoTimeForTrace, Reason, UndecidedReason
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.liveness import check_liveness
from modelcheck.engines.reference.possible import check_always_possible
from modelcheck.engines.reference.refinement import check_refinement
from modelcheck.engines.reference.safety import first_violated, step_frame
from modelcheck.engines.reference.search import Exploration
from modelcheck.engines.reference.shortest import GraphPath, shortest_path, trace_of
from modelcheck.engines.reference.targets import Targets
from modelcheck.engines.reference.vacuity import coverage_of
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import Stop
from modelcheck.support.stopping import OutOfTime


@frozen(eq=False)
class Case:
    """A finished reference search, with the reason why it is incomplete, if it is.

    why_incomplete  why the absence of a violation proves nothing; None if the search was exhaustive
    """

    run: Exploration
    why_incomplete: Reason | None


def find_all(case: Case) -> tuple[PropertyResult, ...]:
    """Return a result for every property, for deadlock, and for each kind of runtime error.

    Raises OutOfTime.
    """
    return tuple(find(case) for _, _, find in _finders(case))


def _finders(case: Case) -> Iterator[tuple[str, PropertyKind, Callable[[Case], PropertyResult]]]:
    for prop in case.run.semantics.model.properties:
        yield prop.name, KINDS[type(prop)], partial(_of_property, prop=prop)
    yield "deadlock", "deadlock", _of_deadlock
    # Errors last: checking the properties may have come upon some too.
    for kind in ERROR_KINDS:
        yield kind, kind, partial(_of_error, kind=kind)


def find_in_time(
    case: Case, deadline: Deadline
) -> tuple[tuple[PropertyResult, ...], tuple[Stop, ...]]:
    """Return a result for every property and error, tolerating an expired time limit.

    Unlike in `find_all`, a result that runs out of time is undecided or lacks its trace. The second
    value then holds the time limit, as `Outcome.limits` lists it.
    """
    results: list[PropertyResult] = []
    cut: tuple[Stop, ...] = ()
    for name, kind, find in _finders(case):
        try:
            results.append(find(case))
        except OutOfTime:
            cut = (deadline.reason,)
            # What was not evaluated may hide a runtime error, so nothing more is known to hold.
            case = Case(case.run, case.why_incomplete or why_incomplete(complete=False, limits=cut))
            results.append(_without_time(case, name, kind))
    return tuple(results), cut


def _without_time(case: Case, name: str, kind: PropertyKind) -> PropertyResult:
    """Return the result that the search itself established, without building a trace."""
    steps = None
    if kind not in ("always possible", "liveness", "refines"):
        steps = case.run.safety.steps(name)
    if steps is None:
        return PropertyResult(name, kind, Verdict.UNDECIDED, reason=case.why_incomplete)
    verdict = Verdict.HOLDS if kind == "reachable" else Verdict.FAILS
    return PropertyResult(name, kind, verdict, steps, reason=NoTimeForTrace())


def _of_property(case: Case, prop: Property) -> PropertyResult:
    match prop:
        case Invariant() | StepProperty():
            return _of_safety(case, prop)
        case Reachable():
            return _of_reachable(case, prop)
        case AlwaysPossible():
            return check_always_possible(case.run, prop, case.why_incomplete)
        case Liveness():
            return check_liveness(case.run, prop, case.why_incomplete)
        case Refinement():
            return check_refinement(case.run, prop, case.why_incomplete)
        case Linearizable() | SequentiallyConsistent():
            return _of_claim(case, prop)
        case _:
            assert_never(prop)


def _violation(
    case: Case, name: str, kind: PropertyKind, targets: Targets
) -> tuple[PropertyResult, GraphPath | None]:
    """Return the result of something that fails at the targets, and the path of its trace."""
    run = case.run
    if not targets:
        reason = UndecidedReason.NO_VALUE if name in run.safety.unclear else case.why_incomplete
        verdict = Verdict.HOLDS if reason is None else Verdict.UNDECIDED
        return PropertyResult(name, kind, verdict, reason=reason), None
    path = shortest_path(run.graph, targets)
    trace = trace_of(run.graph, path, run.semantics.model.actions)
    failure = path.target.failure
    why = path.target.reason
    result = PropertyResult(name, kind, Verdict.FAILS, targets.steps, trace)
    return evolve(result, failure=failure, reason=why), path


def _of_safety(case: Case, prop: Invariant | StepProperty) -> PropertyResult:
    coverage = coverage_of(case.run, prop)
    result, path = _violation(
        case, prop.name, KINDS[type(prop)], case.run.safety.violated[prop.name]
    )
    if path is not None:
        frame = _frame_at_end(case, prop, path)
        result = evolve(result, part=first_violated(prop.parts, case.run.semantics, frame))
    return evolve(result, coverage=coverage)


def _of_claim(case: Case, claim: Claim) -> PropertyResult:
    semantics = case.run.semantics
    assert semantics.tracker is not None, "a model with a claim has a history"
    claims = semantics.tracker.claims
    returned = any(claims[number].name == claim.name for number in semantics.statements.returned)
    result, _ = _violation(
        case, claim.name, KINDS[type(claim)], case.run.safety.violated[claim.name]
    )
    return evolve(result, coverage=(Coverage(chosen=True, triggered=returned, needed=True),))


def _frame_at_end(case: Case, prop: Invariant | StepProperty, path: GraphPath) -> Frame:
    graph = case.run.graph
    actions = case.run.semantics.model.actions
    if isinstance(prop, Invariant):
        return Frame(graph.states[path.states[-1]], {})
    edge = path.edges[-1]
    event = prop.events_of(actions[edge.action].name)[0]
    return step_frame(graph.states[path.states[-2]], edge, graph.states[edge.target], event)


def _of_reachable(case: Case, prop: Reachable) -> PropertyResult:
    """Return the opposite verdict of the invariant that the state is never reached."""
    result, _ = _violation(case, prop.name, "reachable", case.run.safety.witnessed[prop.name])
    opposite = {Verdict.HOLDS: Verdict.FAILS, Verdict.FAILS: Verdict.HOLDS}
    return evolve(result, verdict=opposite.get(result.verdict, result.verdict))


def _of_deadlock(case: Case) -> PropertyResult:
    return _violation(case, "deadlock", "deadlock", case.run.safety.deadlocks)[0]


def _of_error(case: Case, kind: ErrorKind) -> PropertyResult:
    for state, raised in case.run.no_initial:
        failure = case.run.safety.errors.as_reported(raised)
        if failure.kind == kind:
            trace = Trace((state,), ())
            return PropertyResult(
                kind, kind, Verdict.FAILS, 0, trace, failure=failure, reason=IN_INIT
            )
    return _violation(case, kind, kind, case.run.safety.errors.kinds[kind])[0]
