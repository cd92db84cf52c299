"""Formats the result of checking logs: the result line, why they were not explained, and JSON.

A `DeadEnd` is shown in these paragraphs:

    after 2 events, no run can continue with app.jsonl:3      `_dead_end`
      {"step": "write", "after": {"store.fence": 7}}
    the closest run ends with                                 `_end_of_run`
      app.jsonl:1  acquire(c1)
      app.jsonl:2  expire
    in the state
      store.fence = 0
    after write(c1)                                           `_mismatch_text`
      store.fence: the model has 1, the log has 7
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from collections.abc import Set as AbstractSet
from typing import Any, assert_never

from attrs import evolve

from modelcheck.conformance.logs.result import (
    DeadEnd,
    Differs,
    Disabled,
    LogMismatch,
    LogResult,
    OutOfOrder,
    WrongReply,
)
from modelcheck.conformance.records.json_lines import shown_translation
from modelcheck.conformance.tracking.events import LogEvent, RunStep
from modelcheck.conformance.tracking.obstacles import (
    BeyondType,
    FaultSwitchedOff,
    LimitReached,
    NeedsSettings,
    Obstacle,
    RuntimeFailure,
    TooManyChoices,
)
from modelcheck.conformance.tracking.patterns import show_pattern
from modelcheck.conformance.tracking.properties import PropertyViolation
from modelcheck.conformance.tracking.replies import show_replies, show_reported
from modelcheck.core.model.model import Model
from modelcheck.core.model.types import Bag, Range, Seq, Set
from modelcheck.core.model.values import State, naming_members, show
from modelcheck.core.results.runs.cells import named_slots
from modelcheck.core.results.runs.excerpt import Mark
from modelcheck.engines.reference.attempts import NothingToChoose, furthest
from modelcheck.explaining.diagnose.blame import blame
from modelcheck.explaining.runs.excerpts import blamed_excerpt
from modelcheck.explaining.runs.why_not import explain_attempts, place_of_obstacle
from modelcheck.report.checks.why_not import reasons
from modelcheck.report.json_output import place
from modelcheck.report.reasons import stopped_by
from modelcheck.report.reports import Report, ReportOptions, assemble
from modelcheck.report.snippet import excerpt
from modelcheck.report.status import result_line
from modelcheck.report.trace.violation import excerpt_text
from modelcheck.support.limits import Stop, StopReason
from modelcheck.support.source import one_line
from modelcheck.support.text import WIDTH, clipped, plural, visible, wrap_notes, wrap_values

_LONGEST_VALUE = 400
_MOST_VARIABLES = 60
_RESULT_WIDTH = 80
"""The width of the result line without a terminal. Paths and lifted bounds make it long."""


def log_report(result: LogResult, options: ReportOptions, path: str) -> Report:
    """Build the report of logs that were checked against the model file at `path`."""
    options = evolve(options, line_width=options.line_width or _RESULT_WIDTH)
    return assemble(
        result,
        options,
        path=path,
        name=result.check.name,
        at=result.check.span,
        summary=verdict_text(result),
        line=line(result, options.line_width),
        details=lambda: details(result, options.width),
        data=lambda: {"logs": record(result)},
        seconds=result.seconds,
    )


def line(result: LogResult, width: int | None = None) -> str:
    """Format the result line. With a `width` it is wrapped."""
    settings = ", ".join(
        f"any {name}" if name in result.removed else phrase
        for name, phrase in result.model.settings.phrases().items()
        if name not in ("faults", "constraint")
    )
    return result_line(
        result.status, result.check.name, verdict_text(result), settings, width=width
    )


def verdict_text(result: LogResult) -> str:
    """Describe the verdict in a phrase, such as `explained: 1,000 events, 3 unlogged steps`."""
    if result.verdict == "explained":
        counts = [plural(result.events, "event")]
        counts += [plural(result.runs, "key")] if result.runs > 1 else []
        counts += [plural(result.gaps, "gap")] if result.gaps else []
        counts += [plural(result.unlogged, "unlogged step")] if result.unlogged else []
        counts += [f"{plural(result.skipped, 'line')} skipped"] if result.skipped else []
        counts += result.ordering.phrases()
        absent = {
            "arguments": result.no_arguments,
            "variables": result.no_variables,
            "replies": result.no_replies,
        }
        if lacking := [name for name, is_absent in absent.items() if is_absent]:
            counts.append(f"no {' or '.join(lacking)} logged")
        counts += ["no property checked"] if result.no_properties else []
        return f"explained: {', '.join(counts)}"
    end = result.dead_end
    if result.verdict == "rejected":
        if result.early_end is not None:
            return f"the logs end before `stops when` is true{_for_key(result)}"
        if end is None and result.violation is not None:
            return _fails(result.violation, "in the initial state")
        if end is None:
            return "the model has no initial state"
        if isinstance(end.mismatch, PropertyViolation):
            return _fails(end.mismatch, f"at {end.event.place}")
        return f"no run explains {end.event.place}"
    stops = [obstacle for obstacle in result.obstacles if isinstance(obstacle, Stop)]
    if stops and end is None:
        # No state was visited, so the limit came before the search.
        if not result.states:
            return f"{stopped_by(stops)} after reading {plural(result.events, 'event')}"
        return f"{stopped_by(stops)} after {result.explained:,} of {plural(result.events, 'event')}"
    return "the search is incomplete" + ("" if end is None else f" at {end.event.place}")


def details(result: LogResult, width: int = WIDTH) -> list[str]:
    """Return the paragraphs that follow the result line; there are none for explained logs."""
    with naming_members(result.members):
        paragraphs: list[str] = []
        if result.dead_end is not None:
            paragraphs += _dead_end(result, result.dead_end, width)
        elif result.early_end is not None:
            early = result.early_end
            paragraphs += _end_of_run(result.model, early.steps, early.state, width)
            paragraphs.append(_violation(early.unmet, width, "`stops when` is false at the end"))
        elif result.verdict == "rejected" and result.violation is not None:
            paragraphs.append(_violation(result.violation, width))
        footer = wrap_notes(notes(result), width)
    return [*paragraphs, footer] if footer else paragraphs


def _for_key(result: LogResult) -> str:
    return "" if result.key is None else f" for the key {visible(result.key)}"


def _dead_end(result: LogResult, end: DeadEnd, width: int) -> Iterator[str]:
    of_key = "" if result.key is None else f" with the key {result.key}"
    start = f"after {plural(end.explained, 'event')}{of_key}"
    if result.verdict == "rejected":
        headline = f"{start}, no run can continue with {end.event.place}"
    else:
        headline = f"{start}, no run that was tried can continue with {end.event.place}"
    yield f"{visible(headline)}\n{_indented(end.event.text.strip(), width)}"
    if end.event.translation is not None:
        yield f"which was read as\n{_indented(shown_translation(end.event.translation), width)}"
    named = re.findall(r"[^\s\"',:(){}\[\]]+", " ".join(_mentions(end)))
    yield from _end_of_run(result.model, end.steps, end.state, width, set(named))
    if end.mismatch is not None:
        yield _mismatch_text(end, end.mismatch, width)
    elif not result.obstacles:
        yield "no action is enabled"


def _mentions(end: DeadEnd) -> Iterator[str]:
    """Yield the arguments of the event that no run explains, and the members that it observes."""
    event = end.event
    yield from (fact.name.rpartition(".")[0] for fact in event.facts)
    if isinstance(end.mismatch, Disabled):
        binders = (
            binder for binder in end.mismatch.action.binders if binder.name in event.arguments
        )
        yield from (show_pattern(binder.type, event.arguments[binder.name]) for binder in binders)
    elif end.mismatch is not None and end.mismatch.step is not None:
        yield _call(end.mismatch.step)


def _end_of_run(
    model: Model,
    steps: Sequence[RunStep],
    state: State,
    width: int,
    members: AbstractSet[str] = frozenset(),
) -> Iterator[str]:
    """Yield the last steps and the state. Of a large state, only the `members` are shown."""
    if steps:
        places = [_place(step) for step in steps]
        column = max(map(len, places))
        rows = (f"{p:{column}}  {_call(step)}" for p, step in zip(places, steps, strict=True))
        yield "\n".join(["the closest run ends with", *(_indented(row, width) for row in rows)])
    heading = "in the state" if steps else "in the initial state"
    variables = chosen = list(state_texts(model, state, private=False))
    if len(variables) > _MOST_VARIABLES and members:
        # The variables outside `each` groups belong to no member, and are kept.
        single = {variable.full_name for variable in model.variables if variable.owner.key is None}
        chosen = [
            (name, value)
            for name, value in variables
            if name in single or any(name.startswith(f"{member}.") for member in members)
        ]
    shown = [_indented(f"{name} = {value}", width) for name, value in chosen[:_MOST_VARIABLES]]
    if len(shown) < len(variables):
        shown.append(f"  and {len(variables) - len(shown):,} more")
    yield "\n".join([heading, *shown])


def _mismatch_text(end: DeadEnd, mismatch: LogMismatch, width: int) -> str:
    """Explain why the closest run cannot take the event."""
    match mismatch:
        case Disabled(action, attempts):
            missing = _missing_argument(end.event, mismatch, width)
            return missing or reasons(explain_attempts(action, end.state, attempts), width)
        case Differs(step, after, facts):
            rows = (
                f"{fact.name}: the model has {show(fact.type, fact.value(after))}, "
                f"the log has {show_pattern(fact.type, fact.pattern)}"
                for fact in facts
            )
            return "\n".join([_after(step), *(_indented(row, width) for row in rows)])
        case WrongReply(step, replies, logged):
            text = f"the model returns {show_replies(replies)}, the log has {show_reported(logged)}"
            return f"in {_call(step)}\n{_indented(text, width)}"
        case OutOfOrder(step):
            text = "an opaque number is not in the order that the model gives it"
            return f"{_after(step)}\n{_indented(text, width)}"
        case PropertyViolation():
            return _violation(mismatch, width)
        case _:
            assert_never(mismatch)


def _missing_argument(event: LogEvent, disabled: Disabled, width: int) -> str:
    """Explain that a logged argument is not in its parameter's domain; "" if that is not so."""
    # Of all attempts to take the action, the one that got furthest gives the reason.
    answer = furthest(list(disabled.attempts)).answer
    if not isinstance(answer, NothingToChoose) or answer.binder.name not in event.arguments:
        return ""
    binder = answer.binder
    value = show_pattern(binder.type, event.arguments[binder.name])
    if answer.ruled_out:
        span = binder.span
        text = f"`where` excludes {value}"
    else:
        span = binder.domain.span
        text = f"does not contain {value}"
    marks = [] if span is None else [Mark(one_line(span), text)]
    return excerpt(f"disabled: {disabled.action.name}", marks, width=width)


def _fails(violation: PropertyViolation, where: str) -> str:
    message = violation.message
    return f"{violation.name} fails {where}" + (f" ({message})" if message else "")


def _violation(violation: PropertyViolation, width: int, headline: str = "") -> str:
    where = "in the initial state" if violation.step is None else f"at {_call(violation.step)}"
    headline = headline or f"{violation.name} fails {where}"
    shown = blamed_excerpt(
        headline, blame(violation.condition, violation.frame), violation.condition.span
    )
    footers = [("note", note) for note in shown.all_notes]
    return excerpt_text(evolve(shown, message=violation.message, use=violation.use), footers, width)


def notes(result: LogResult) -> Iterator[tuple[str, str]]:
    """Yield the sentences below a report, each with its kind: "note" or "help"."""
    end = result.dead_end
    if end is not None and end.others:
        places = ", ".join(event.place for event in end.others)
        yield "note", f"the run cannot continue with {places} either"
    violation = result.violation
    if (
        end is not None
        and violation is not None
        and not isinstance(end.mismatch, PropertyViolation)
    ):
        event = None if violation.step is None else violation.step.event
        at = "" if event is None else f" at {event.place}"
        yield "note", f"another run was abandoned because {violation.name} fails{at}"
    if end is not None:
        sizes = result.check.sizes().numbers
        for sort, names in result.members.items():
            if len(names) < sizes.get(sort, 0):
                counts = f"the logs name {len(names)} of the {sizes[sort]} members of `{sort}`"
                counts += _for_key(result)
                yield "note", f"{counts}; if there are no others, give `-D {sort}={len(names)}`"
    for check in result.allowed_by:
        yield "note", check.sentence()
    if result.untried:
        checks = plural(len(result.untried), "broken check")
        yield "note", f"{checks}, from `{result.untried[0]}` on, would take too long to try"
    if end is not None and result.verdict == "rejected":
        yield from _other_causes(result, end)
    for obstacle in result.obstacles:
        yield from _obstacle(obstacle)


def _other_causes(result: LogResult, end: DeadEnd) -> Iterator[tuple[str, str]]:
    """Yield the ways in which the reading of the logs, and not the system, may be at fault."""
    is_translated = end.event.translation is not None
    if is_translated and result.skipped:
        yield "note", f"{plural(result.skipped, 'record')} gave no event; one may be a missing step"
    for gap in result.caveats.open:
        yield "note", f"the search did not examine {gap.description}"
    if end.event.is_observation and isinstance(end.mismatch, Differs):
        yield "help", 'if steps are missing, add `"step": "?"` to the line or give `--unlogged`'
    # Lines of different writers were ordered by times of day that were taken as exact.
    if result.ordering.lacks_skew:
        yield "help", "if the clocks of the processes may differ, say how much with `--skew`"
    # No two events of a run come from different files or processes, so only the lines order them.
    is_by_lines = not result.ordering.pairs and "process" not in (end.event.translation or ())
    if is_by_lines and (is_translated or result.caveats.open):
        options = "`--field process=NAME --field time=NAME`"
        yield "help", f"if several processes have written the file, give {options}"


def _obstacle(obstacle: Obstacle) -> Iterator[tuple[str, str]]:
    match obstacle:
        case LimitReached(text):
            yield "note", f"`limit {text}` has stopped a step, and could not be lifted"
        case BeyondType(Range(low, high), number):
            yield "note", f"the logs have the number {number}, outside the range {low}..{high}"
        case BeyondType(type_, number):
            assert isinstance(type_, Set | Bag | Seq)
            yield "note", f"the logs have {number} elements where the capacity is {type_.bound}"
        case RuntimeFailure(failure):
            span = failure.span
            at = "" if span is None else f" at {span.source.path}:{span.line}"
            yield "note", f"the model has a runtime error{at}: {failure.reason}"
        case TooManyChoices(action, parameter):
            yield "note", f"`{parameter}` of `{action}` has too many values to try them all"
            yield "help", f"log `{parameter}`, or bound its type with `-D`"
        case FaultSwitchedOff(fault):
            yield "note", f"the check assumes that the fault `{fault}` does not happen"
            yield "help", f"to allow it, give `--faults {fault}=any`"
        case NeedsSettings(larger, current, in_rule):
            # No `limit` or type was reached, so the present values may be part of the design.
            if in_rule:
                yield "help", f"the model explains this event with `{_options(larger)}`"
                yield "help", f"to reject the logs instead, confirm `{_options(current)}`"
            else:
                yield "help", f"give `{_options(larger)}`, or more"
        case Stop(StopReason.STATES, amount):
            yield "note", f"more than {plural(int(amount or 0), 'state')} fit the logs at one point"
            yield "help", "log more steps, arguments or variables, or raise `--states`"
        case Stop():
            pass  # the result line names it
        case _:
            assert_never(obstacle)


def _options(settings: tuple[tuple[str, int], ...]) -> str:
    return " ".join(f"-D {name}={value}" for name, value in settings)


def state_texts(model: Model, state: State, *, private: bool = True) -> Iterator[tuple[str, str]]:
    """Yield the name and the formatted value of each variable, group by group.

    private  whether to include the private variables of modules
    """
    for name, slot in named_slots(model).items():
        if private or not slot.variable.private:
            yield name, show(slot.variable.type, slot.value(state))


def _after(step: RunStep | None) -> str:
    return "without a further step" if step is None else f"after {_call(step)}"


def _place(step: RunStep) -> str:
    return "unlogged" if step.event is None else step.event.place


def _call(step: RunStep) -> str:
    is_guess = step.event is not None and step.event.is_gap
    return visible(step.action.call(step.arguments)) + (" (in the gap)" if is_guess else "")


def _indented(text: str, width: int) -> str:
    lines = wrap_values(clipped(visible(text), _LONGEST_VALUE), width - 2, "    ")
    return "\n".join(f"  {line}".rstrip() for line in lines)


def record(result: LogResult) -> dict[str, Any]:
    """Convert a result to JSON data. Values of the model are in the notation of the language."""
    needed = (
        obstacle.settings for obstacle in result.obstacles if isinstance(obstacle, NeedsSettings)
    )
    with naming_members(result.members):
        return {
            "check": result.check.name,
            "status": result.status.value,
            "verdict": result.verdict,
            "settings": result.model.settings.excluding(result.removed).written(),
            "removed_bounds": list(result.removed),
            "members": result.members,
            "events": result.events,
            "explained": result.explained,
            "gaps": result.gaps,
            "skipped": result.skipped,
            "no_arguments": result.no_arguments,
            "no_variables": result.no_variables,
            "no_properties": result.no_properties,
            "no_replies": result.no_replies,
            "ordering": result.ordering.record(),
            "runs": result.runs,
            "unlogged": result.unlogged,
            "states": result.states,
            "seconds": round(result.seconds, 3),
            "key": result.key,
            "dead_end": result.dead_end and _dead_end_record(result.model, result.dead_end),
            "early_end": result.early_end
            and dict(state_texts(result.model, result.early_end.state)),
            "allowed_by": [check.name for check in result.allowed_by],
            "untried": list(result.untried),
            "needs": {name: value for settings in needed for name, value in settings},
            "summary": verdict_text(result),
            "notes": [sentence for _, sentence in notes(result)],
        }


def _dead_end_record(model: Model, end: DeadEnd) -> dict[str, Any]:
    steps = [
        {"step": step.action.call(step.arguments), "event": _event_record(step.event)}
        for step in end.steps
    ]
    return {
        "event": _event_record(end.event),
        "explained": end.explained,
        "steps": steps,
        "state": dict(state_texts(model, end.state)),
        "reason": _reason_record(end),
    }


def _event_record(event: LogEvent | None) -> dict[str, Any] | None:
    return event and {"file": event.path, "line": event.number, "text": event.text}


def _reason_record(end: DeadEnd) -> dict[str, Any] | None:
    match end.mismatch:
        case Disabled(_, attempts):
            span = place_of_obstacle(furthest(list(attempts)), end.state)
            return {"kind": "disabled", "place": span and place(span)}
        case Differs(_, after, facts):
            variables = [
                {
                    "name": fact.name,
                    "model": show(fact.type, fact.value(after)),
                    "log": show_pattern(fact.type, fact.pattern),
                }
                for fact in facts
            ]
            return {"kind": "differs", "variables": variables}
        case WrongReply(_, replies, logged):
            return {"kind": "reply", "model": show_replies(replies), "log": show_reported(logged)}
        case OutOfOrder():
            return {"kind": "out of order"}
        case PropertyViolation(name, condition) as violation:
            span = violation.use or condition.span
            where = {"property": name, "place": span and place(span)}
            return {"kind": "violation", **where, "message": violation.message}
        case None:
            return None
