"""`Advice`: what can be said about a verdict after it is given, and how it joins the result."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

from attrs import evolve, field

from modelcheck.core.results.check_result import (
    Causes,
    CheckResult,
    LargerInstances,
    SmallerInstances,
)
from modelcheck.core.results.neighbour import Neighbour
from modelcheck.core.results.outcome import AtLimit, Outcome, PropertyResult
from modelcheck.core.results.symptom_causes import SymptomCause
from modelcheck.core.results.trace import LoopFairness, Trace
from modelcheck.core.results.trap import Trap
from modelcheck.support.diagnostics import Diagnostic
from modelcheck.support.lazy_attrs import frozen

if TYPE_CHECKING:
    from modelcheck.core.results.runs.explained import Edits, ExplainedRun


class ShownRun(NamedTuple):
    """What a report shows of one result: see the fields of `PropertyResult` with these names."""

    short_message: str | None
    explanation: ExplainedRun | None

    @classmethod
    def of(cls, result: PropertyResult) -> ShownRun:
        """Take these parts from a result."""
        return cls(result.short_message, result.explanation)


@frozen(kw_only=True)
class Advice:
    """What one adviser has found out about a check. No field can say that something holds in it.

    These are by the name of a property:

    loop_fairness     why the loop of a livelock is fair
    continued_traces  the trace of a blocked goal, continued to its end
    stopped_actions   what a `limit` stops at that end
    frozen_guards     the guards that stay false from there on
    shown_runs        what a report shows of the run

    notes             they qualify the verdict
    neighbour_runs    by the position of a neighbour, its search with explained traces
    shown_neighbours  by its position too, what a report shows of its violation
    larger_instances  the only objection: if one of them fails, so does the check
    shown_larger      the search of the one that fails, with what a report shows of it

    `CheckResult` describes the other fields.
    """

    loop_fairness: Mapping[str, tuple[LoopFairness, ...]] = field(factory=dict)
    continued_traces: Mapping[str, Trace] = field(factory=dict)
    stopped_actions: Mapping[str, AtLimit] = field(factory=dict)
    frozen_guards: Mapping[str, Trap] = field(factory=dict)
    shown_runs: Mapping[str, ShownRun] = field(factory=dict)
    edits: Edits | None = None
    notes: tuple[Diagnostic, ...] = ()
    neighbour_runs: Mapping[int, Outcome] = field(factory=dict)
    shown_neighbours: Mapping[int, ShownRun] = field(factory=dict)
    causes: tuple[Causes, ...] | None = None
    symptom_causes: tuple[SymptomCause, ...] = ()
    smaller_instances: SmallerInstances | None = None
    larger_instances: LargerInstances | None = None
    shown_larger: Outcome | None = None


def with_advice[AnyOutcome: Outcome](outcome: AnyOutcome, advice: Advice) -> AnyOutcome:
    """Return an outcome with advice beside its verdicts. This is the only way in for advice.

    The verdicts, `as_expected`, `complete` and the gaps stay as they were decided. A bare `Outcome`
    takes only the notes, the edits and the advice on its properties.
    """
    results = tuple(_advised_property(result, advice) for result in outcome.results)
    outcome = evolve(
        outcome,
        results=results,
        warnings=(*outcome.warnings, *advice.notes),
        edits=advice.edits or outcome.edits,
    )
    if not isinstance(outcome, CheckResult):
        return outcome
    return evolve(
        outcome,
        neighbours=tuple(
            _advised_neighbour(neighbour, position, advice)
            for position, neighbour in enumerate(outcome.neighbours)
        ),
        causes=outcome.causes if advice.causes is None else advice.causes,
        symptom_causes=advice.symptom_causes or outcome.symptom_causes,
        smaller_instances=advice.smaller_instances or outcome.smaller_instances,
        larger_instances=_larger_instances(outcome.larger_instances, advice),
    )


def _advised_property(result: PropertyResult, advice: Advice) -> PropertyResult:
    name = result.name
    # Whether a violation relies on a limit is a part of its verdict. Advice only fills the mark in.
    if (mark := result.at_limit) is not None:
        stopped = advice.stopped_actions.get(name, mark)
        mark = evolve(mark, limits=stopped.limits, action=stopped.action)
    shown = advice.shown_runs.get(name, ShownRun.of(result))
    return evolve(
        result,
        short_message=shown.short_message,
        explanation=shown.explanation,
        at_limit=mark,
        loop_fairness=advice.loop_fairness.get(name, result.loop_fairness),
        trace=advice.continued_traces.get(name, result.trace),
        trap=advice.frozen_guards.get(name, result.trap),
    )


def _advised_neighbour(neighbour: Neighbour, position: int, advice: Advice) -> Neighbour:
    if (violation := neighbour.violation) is None:
        return neighbour
    if (explained := advice.neighbour_runs.get(position)) is not None:
        violation = explained[violation.name]
    if (shown := advice.shown_neighbours.get(position)) is not None:
        violation = evolve(
            violation, short_message=shown.short_message, explanation=shown.explanation
        )
    outcome = neighbour.outcome if explained is None else explained
    return evolve(neighbour, outcome=outcome, violation=violation)


def _larger_instances(known: LargerInstances | None, advice: Advice) -> LargerInstances | None:
    """Other advice can explain an objection, but neither forestall nor withdraw it."""
    if known is None or known.failed is None:
        return advice.larger_instances or known
    if advice.shown_larger is None:
        return known
    return evolve(known, failed=(known.failed[0], advice.shown_larger))
