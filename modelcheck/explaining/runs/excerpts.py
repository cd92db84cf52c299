"""Marks the source of a violation with the values of its operands, and collects its notes."""

from __future__ import annotations

from functools import partial

from attrs import evolve

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import (
    AlwaysPossible,
    Invariant,
    Linearizable,
    Liveness,
    Model,
    Obligation,
    Property,
    Reachable,
    Refinement,
    SequentiallyConsistent,
    StepProperty,
)
from modelcheck.core.model.scenario import Then
from modelcheck.core.model.terms import Term
from modelcheck.core.model.view import outermost
from modelcheck.core.results.outcome import PropertyResult, Verdict, violation_id
from modelcheck.core.results.reasons import Where
from modelcheck.core.results.runs.excerpt import Excerpt, Mark, quoted
from modelcheck.core.results.runs.timeline import Timeline
from modelcheck.explaining.diagnose.blame import Blame, blame
from modelcheck.explaining.diagnose.message import last_step_frame, message_of
from modelcheck.explaining.diagnose.timeline import timeline
from modelcheck.explaining.runs.at_limit import unreached_notes
from modelcheck.explaining.runs.fault_cause import fault_cause_notes
from modelcheck.explaining.runs.scenario import NO_TIME, false_condition, violation_in
from modelcheck.explaining.runs.unplaced import why_unplaced
from modelcheck.support.source import Span
from modelcheck.support.stopping import if_time_allows

_LONGEST_VALUE = 40  # a longer value goes into a note


def violation_excerpt(
    model: Model, result: PropertyResult, history: Timeline | None = None, stage: Span | None = None
) -> Excerpt:
    """Return the headline, marks and notes of a violation whose `short_message` is known.

    The interpreter may need hours for what machine code did in a second. If a time limit stops it,
    the excerpt is that of a violation without a trace.

    history  the operations of a violated consistency property
    stage    the `use` that is to blame, if known; it replaces the one that has the property
    """
    inner = violation_in(result)
    message = result.message if inner is None else message_of(model, inner)
    if (excerpt := if_time_allows(lambda: _explained(model, result, history))) is None:
        excerpt = _explained(model, evolve(result, trace=None), None)
        excerpt = evolve(excerpt, notes=(*excerpt.notes, NO_TIME))
    if result.trace is not None and any(step.action.fault for step in result.trace.steps):
        cause = if_time_allows(partial(fault_cause_notes, model, result)) or ()
        excerpt = evolve(excerpt, notes=(*excerpt.notes, *cause))
    if message is not None and outermost(result.name) in model.summaries:
        # The message says it all, and the source of such a module means nothing to its user.
        excerpt = Excerpt(excerpt.headline)
    return evolve(excerpt, message=message, use=stage or _use(model, result, excerpt))


def timeline_of(model: Model, result: PropertyResult) -> Timeline | None:
    """Return the history of operations for a violated consistency property, otherwise None."""
    if result.trace is None or result.kind not in ("linearizable", "sequentially consistent"):
        return None
    claim = model.property(result.name)
    assert isinstance(claim, Linearizable | SequentiallyConsistent)
    return if_time_allows(partial(timeline, model, claim, result.trace))


def _use(model: Model, result: PropertyResult, excerpt: Excerpt) -> Span | None:
    """Return the `use` that brings in the violated property, or the code with the runtime error."""
    if result.failure is None:
        return model.use_of(result.name)
    if excerpt.step is not None:
        action = excerpt.step.action
        return model.use_of(action.name) if action.is_of_module else None
    return model.use_of(result.reason.name) if isinstance(result.reason, Where) else None


def _explained(model: Model, result: PropertyResult, history: Timeline | None) -> Excerpt:
    if result.kind == "deadlock":
        return _deadlock(model, result)
    if result.kind == "scenario":
        return _scenario(result)
    if result.failure is not None:
        return _failure(result)
    if (prop := model.find_property(result.name)) is None:
        return Excerpt(f"violated[{violation_id(result)}]: {result.name}")
    excerpt = _property(model, prop, result)
    if history is None:
        return excerpt
    return evolve(excerpt, notes=(*excerpt.notes, *why_unplaced(history)))


def _property(model: Model, prop: Property, result: PropertyResult) -> Excerpt:
    head = f"violated[{violation_id(result)}]: {result.name}"
    trace = result.trace
    whole = prop.span
    match prop:
        case Invariant(_, parts) if trace is not None:
            frame = Frame(trace.states[-1], {})
            return _with_values(f"{head}, {_after(result)}", result, parts, frame, whole)
        case StepProperty(_, _, parts) if trace and len(trace.states) == len(trace.steps) + 1:
            frame = last_step_frame(prop, trace)
            excerpt = _with_values(f"{head}, {_in_step(result)}", result, parts, frame, whole)
            return evolve(excerpt, step=trace.steps[-1])
        case Reachable() | AlwaysPossible() | Liveness():
            return _missed_goal(head, model, prop, result)
        case Refinement() if result.verdict in (Verdict.BLOCKS, Verdict.LIVELOCKS):
            return _missed_goal(head, model, prop, result)
        case StepProperty() | Refinement():
            return _plain(f"{head}, {_in_step(result)}", whole)
        case _:
            return _plain(f"{head}, {_after(result)}", whole)


def _missed_goal(
    head: str,
    model: Model,
    prop: Reachable | AlwaysPossible | Liveness | Refinement,
    result: PropertyResult,
) -> Excerpt:
    from modelcheck.explaining.runs.obligation import explain_liveness, missed_goal_notes

    whole = prop.span
    match prop:
        case Reachable(_, parts):
            where = "in any state" if result.at_limit is None else "within the limits"
            notes = unreached_notes(result)
            return _plain(f"{head}, not reached {where}", _span_of(parts, whole), notes)
        case AlwaysPossible(_, parts):
            headline = f"{head}, unreachable {_after(result)}{_at_a_limit(result)}"
            return _plain(headline, _span_of(parts, whole), missed_goal_notes(model, None, result))
        case Liveness():
            marks, remarks = explain_liveness(model, prop, result)
            at = marks[0].span if marks else None
            return Excerpt(f"{head} {_missed(result)}", at, marks, remarks)
        case Refinement():
            obligation = result.part if isinstance(result.part, Obligation) else None
            return _plain(
                f"{head} {_missed(result)}", whole, missed_goal_notes(model, obligation, result)
            )


def _missed(result: PropertyResult) -> str:
    """Say how a goal is missed: `livelocks`, or `blocks after step 3`."""
    how = f"blocks {_after(result)}" if result.verdict is Verdict.BLOCKS else result.verdict.value
    return how + _at_a_limit(result)


def _at_a_limit(result: PropertyResult) -> str:
    if result.at_limit is None:
        return ""
    return ", at a limit" if result.endless_loop is None else ", but this is not proved"


def _plain(headline: str, span: Span | None, notes: tuple[str, ...] = ()) -> Excerpt:
    return Excerpt(headline, span, () if span is None else (Mark(span),), notes)


def _span_of(parts: tuple[Term, ...], otherwise: Span | None) -> Span | None:
    spans = [part.span for part in parts if part.span is not None]
    return spans[0].to(spans[-1]) if spans else otherwise


def _with_values(
    headline: str, result: PropertyResult, parts: tuple[Term, ...], frame: Frame, whole: Span | None
) -> Excerpt:
    """The false part of a predicate, marked, with the values in it."""
    part = next((part for part in parts if part is result.part), None)
    try:
        if part is None:
            of = Evaluators().of
            part = next(part for part in parts if not of(part)(frame))
        why = blame(part, frame)
    except Failed, StopIteration:
        return _plain(headline, _span_of(parts, whole))
    return blamed_excerpt(headline, why, whole)


def blamed_excerpt(headline: str, why: Blame, whole: Span | None) -> Excerpt:
    """Convert the `Blame` of a predicate into the marks and notes of a source excerpt."""
    marks = []
    notes = []
    shown = {(part.span.text, part.value) for part in why.parts}
    if unshown := [witness for witness in why.witnesses if witness not in shown]:
        notes.append("with " + ", ".join(f"{name} = {value}" for name, value in unshown))
    for part in sorted(why.parts, key=lambda p: (p.span.start, p.span.end)):
        if len(part.value) <= _LONGEST_VALUE:
            marks.append(Mark(part.span, f"= {part.value}"))
        else:
            marks.append(Mark(part.span))
            notes.append(f"{why.quoted(part.span)} is {part.value}")
    notes += dict.fromkeys(f"{quoted(count.span)} counts {count.value}" for count in why.counted)
    notes += [*why.choices, *why.removals]
    at = why.span or whole
    if not marks and at is not None:
        marks.append(Mark(at))
    for call in why.calls:
        if len(call.value) <= _LONGEST_VALUE:
            marks.append(Mark(call.span, call.value, primary=False))
        else:
            marks.append(Mark(call.span, primary=False))
            notes.append(f"{quoted(call.span)} has {call.value}")
    return Excerpt(headline, at, tuple(marks), tuple(notes), hanging=True)


def _scenario(result: PropertyResult) -> Excerpt:
    """Explain a scenario that fails: mark its line, and the guard or condition that is false."""
    assert result.scenario is not None
    headline = f"violated[scenario]: {result.name}"
    line = result.scenario.line
    at = None if line is None else line.span
    if result.failure is not None:
        inner = _failure(result)
    elif result.trace is None:
        return _plain(headline, at)
    elif (violation := violation_in(result)) is not None:
        model = result.scenario.model
        inner = _explained(model, violation, timeline_of(model, violation))
        advice = f"to keep a known bug on record, add `expect {violation.name} fails` to the check"
        inner = evolve(inner, notes=(*inner.notes, advice))
    else:
        headline = f"{headline}, {_after(result)}"
        why = false_condition(result)
        inner = Excerpt(headline) if why is None else blamed_excerpt(headline, why, at)
        inner = evolve(inner, notes=(result.short_message or NO_TIME, *inner.notes))
    if at is None or (isinstance(line, Then) and inner.marks):
        return inner
    here = Mark(at, "the scenario stops here", primary=not inner.marks)
    return evolve(inner, at=inner.at or at, marks=(*inner.marks, here))


def _deadlock(model: Model, result: PropertyResult) -> Excerpt:
    headline = f"violated[deadlock]: no action can be taken {_after(result)}"
    if result.trace is None:
        return Excerpt(headline)
    from modelcheck.explaining.runs.deadlock import deadlock_notes

    return Excerpt(headline, notes=deadlock_notes(model, result.trace))


def _failure(result: PropertyResult) -> Excerpt:
    failure = result.failure
    assert failure is not None
    trace = result.trace
    taken = trace is None or len(trace.steps) < len(trace.states)
    where = _after(result) if taken else _in_step(result)
    headline = f"violated[{failure.kind}]: {failure.reason}, {where}"
    marks = [] if failure.span is None else [Mark(failure.span)]
    if failure.other is not None:
        marks.append(Mark(failure.other, "the other write", primary=False))
    step = None if trace is None or taken else trace.steps[-1]
    return Excerpt(headline, failure.span, tuple(marks), step=step)


def _after(result: PropertyResult) -> str:
    """Say where in the trace a violation is: `after step 3` or `in the initial state`.

    The trace may be missing, if it was too long or the search was aborted.
    """
    # The trace of a blocked goal may go on after the point of no return.
    trace = None if result.is_blocked else result.trace
    if not (result.steps if trace is None else trace.steps):
        return "in the initial state"
    return f"after step {result.steps if trace is None else len(trace.states) - 1}"


def _in_step(result: PropertyResult) -> str:
    steps = result.steps if result.trace is None else len(result.trace.steps)
    return f"in step {steps} of {steps}" if steps else "in the initial state"
