"""Builds the picture of a property's result: its trace, and the source lines that it violates."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence

from attrs import evolve

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model.model import (
    AlwaysPossible,
    Check,
    Invariant,
    Liveness,
    Model,
    Reachable,
    StepProperty,
)
from modelcheck.core.model.view import outermost
from modelcheck.core.results.outcome import VIOLATED, PropertyResult
from modelcheck.core.results.runs.excerpt import Mark, quoted
from modelcheck.core.results.runs.timeline import Timeline
from modelcheck.report.checks import words
from modelcheck.report.trace import timeline
from modelcheck.report.trace.picture.build import drawn_picture_of
from modelcheck.report.trace.picture.data import (
    Column,
    Finding,
    Operation,
    Picture,
    SourceLine,
)
from modelcheck.report.trace.violation import abstract_of, excerpt_of, explanation_of, footers_of
from modelcheck.support.source import Source
from modelcheck.support.text import prose, visible, visible_lines

_AFTER_THE_TERM = re.compile(r"(\) as \w+)?\s*(#.*)?$")
"""Matches what may follow an expression on its line: the end of a `use`, and a comment."""


def picture_of_finding(
    check: Check,
    result: PropertyResult,
    *,
    full: bool = False,
    only: Collection[str] = (),
    field_names: bool = False,
    summarised: bool = True,
) -> Picture:
    """Build the picture of a result that has a trace; the options are as for `drawn_picture_of`."""
    model = result.model_of_trace(check.model)
    explanation = explanation_of(model, result)
    assert explanation.trace is not None
    abstract = abstract_of(model, result.name)
    picture = drawn_picture_of(
        explanation.trace,
        abstract=abstract,
        full=full,
        only=only,
        field_names=field_names,
        summarised=summarised,
    )
    line = explanation.timeline
    operations = () if line is None else tuple(_operations(line))
    known = {lane.name for lane in picture.lanes}
    stateless = () if only else dict.fromkeys(o.lane for o in operations if o.lane not in known)
    lanes = (*(Column(name, "owner") for name in stateless), *picture.lanes)
    if summary := picture.summary:
        summary = evolve(
            summary,
            lanes=dict.fromkeys(stateless, "") | summary.lanes,
            focus=_variables_of(model, result.name),
        )
        picture = evolve(picture, summary=summary)
    finding = _finding(model, result)
    deciding = explanation.deciding
    return evolve(picture, lanes=lanes, operations=operations, finding=finding, deciding=deciding)


def _variables_of(model: Model, name: str) -> frozenset[str]:
    """Return the full names of the variables that a property reads, or that its stage shows."""
    for view in model.views:
        if view.name == outermost(name) and view.name in model.collapsed:
            return frozenset(f"{view.name}.{shown}" for shown, _ in view.shown)
    found = model.find_property(name)
    lines: tuple[object, ...] = ()
    if isinstance(found, Liveness):
        lines = tuple((line.premise, line.goal, line.assumed) for line in found.obligations)
    elif isinstance(found, Invariant | StepProperty | Reachable | AlwaysPossible):
        lines = found.parts
    return frozenset(variable.full_name for variable in variables_read(lines))


def _operations(line: Timeline) -> Iterator[Operation]:
    for operation in timeline.record(line):
        text = f"{operation['operation']}({', '.join(operation['arguments'].values())})"
        yield Operation(
            operation["caller"],
            visible(text),
            operation["call"],
            operation["return"],
            operation["answer"],
            operation["placed"],
        )


def _finding(model: Model, result: PropertyResult) -> Finding:
    doc = prose(next((prop.doc for prop in model.properties if prop.name == result.name), None))
    if result.verdict not in VIOLATED:
        return Finding(words.finding(result), violated=False, doc=doc)
    explanation = excerpt_of(result)
    if explanation.message and not explanation.marks and explanation.use:
        doc = ""  # without the property's source below it, it would read as a claim about this run
    lines, inner = _lines(explanation.marks)
    error = [result.failure.reason] if result.failure else []
    notes = [*error, *inner, *(text for _, text in footers_of(explanation, result))]
    kept = tuple(line.strip() for note in notes for line in visible_lines(note))
    return Finding(
        words.finding(result),
        violated=True,
        doc=doc,
        lines=lines,
        notes=kept,
        message=explanation.message or "",
        blocked_at=result.steps if result.is_blocked else None,
    )


def _lines(marks: Sequence[Mark]) -> tuple[tuple[SourceLine, ...], list[str]]:
    """The marked lines, calls before what they call; a mark inside another one becomes a note."""
    by_line: dict[tuple[Source, int], list[Mark]] = {}
    for mark in sorted(marks, key=lambda mark: mark.primary):
        source = mark.span.source
        first = mark.span.line
        while source.line(first).lstrip().startswith(("and ", "or ", "implies ")):
            first -= 1
        for number in range(first, mark.span.line):
            by_line.setdefault((source, number), [])
        for number in range(mark.span.line, source.position(mark.span.end - 1)[0] + 1):
            by_line.setdefault((source, number), []).append(mark)
    lines = []
    notes = []
    for (source, number), here in by_line.items():
        code = source.line(number)
        start = source.line_start(number)
        at = indent = len(code) - len(code.lstrip())
        pieces: list[tuple[str, str | None]] = []
        for mark in sorted(here, key=lambda mark: mark.span.start):
            begin = max(indent, mark.span.start - start)
            end = mark.span.end - start
            value = mark.text if mark.span.line == number else ""
            if begin >= at:
                pieces += [(code[at:begin], None), (code[begin:end], value)]
                at = end
            elif value:
                notes.append(f"{quoted(mark.span)}{' ' if value.startswith('= ') else ': '}{value}")
        pieces.append((_AFTER_THE_TERM.sub("", code[at:]), None))
        shown = tuple((visible(text), value) for text, value in pieces if text)
        lines.append(SourceLine(source.path, number, shown))
    return tuple(lines), notes
