"""Builds the JSON data that the HTML page displays, for a trace or for a matrix."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence

from attrs import asdict, evolve

from modelcheck.core.model.model import Action, Check, sampling_of
from modelcheck.core.model.removed_rules import RemovedRule
from modelcheck.core.model.statements import Effect
from modelcheck.core.model.terms import Function
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk
from modelcheck.core.results.expectations import expected_failures, is_sampled
from modelcheck.core.results.leading_run import FoundRun
from modelcheck.core.results.matrix import Cell, Matrix
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult
from modelcheck.core.results.result import Status
from modelcheck.core.results.runs.cells import Lane, Slot, merged_lanes, shown_lanes, step_name
from modelcheck.core.results.runs.explained import ExplainedTrace
from modelcheck.core.results.story import story_of
from modelcheck.core.results.trace import Trace
from modelcheck.explaining.diagnose.deciding_step import raised_for
from modelcheck.explaining.diagnose.holding_check import holding_check
from modelcheck.explaining.diagnose.replay import Departure, Opened
from modelcheck.explaining.runs.as_scenario import as_scenario
from modelcheck.explaining.runs.guards import with_guard_values
from modelcheck.explaining.runs.results import explain_result
from modelcheck.explaining.runs.traces import explain_trace
from modelcheck.frontends.browse.beyond_limits import (
    limited_scenario,
    loop_key,
    recovery_keys,
    without_safety,
)
from modelcheck.frontends.browse.departures import picture_of_departure
from modelcheck.frontends.browse.diagram import diagram_document, shown_document
from modelcheck.frontends.browse.disabled_steps import disabled_steps, why_no_step
from modelcheck.frontends.browse.page import Document
from modelcheck.frontends.browse.stepping import ManualStepper
from modelcheck.frontends.browse.values import collection_kind, value_data
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.report import snippet
from modelcheck.report.caveats import caveat_phrases
from modelcheck.report.checks import matrix as tables
from modelcheck.report.checks.finding_picture import picture_of_finding
from modelcheck.report.checks.replay import record_notes
from modelcheck.report.checks.result_notes import result_notes
from modelcheck.report.checks.search_notes import search_notes
from modelcheck.report.checks.summary import result_text, with_budgets
from modelcheck.report.reports import Report
from modelcheck.report.trace.picture.data import Picture
from modelcheck.report.trace.picture.svg import svg
from modelcheck.support.callbacks import do_nothing
from modelcheck.support.diagnostics import Diagnostic
from modelcheck.support.source import Span
from modelcheck.support.text import plural, prose, visible_lines

_OFFERED = 3000
"""The number of enabled steps that a page shares among its states; the last gets as many again."""

_EXPLAINED = 600
"""The same for disabled steps, each of which needs its reason."""


def status_word(status: Status, check: Check, result: PropertyResult | None) -> str:
    """Name what a page shows of a check. A failure that passes is an `expected failure`."""
    if status is not Status.PASS:
        return "failed" if status is Status.FAIL else "undecided"
    if result is None:
        return "sampled" if sampling_of(check.expectations) else "passed"
    if result.verdict not in VIOLATED:
        return "witness"
    is_expected = result.name in expected_failures(check.expectations)
    return "expected failure" if is_expected else "violation"


def outcome_word(outcome: Outcome) -> str:
    """Name the status of a check whose page shows no run."""
    return "sampled" if is_sampled(outcome) else status_word(outcome.status, outcome.check, None)


def report_status(report: Report) -> str:
    """Name the status of a check, a proof or a diagnostic, as an index shows it."""
    if report.ci_label != "passed":
        return "undecided" if report.ci_label == "not decided" else report.ci_label
    if report.is_sampled:
        return "sampled"
    return "expected failure" if report.is_expected_failure else "passed"


def finding_document(
    file: File,
    check: Check,
    result: PropertyResult,
    status: Status = Status.PASS,
    *,
    only: Collection[str] = (),
    next_steps: bool = False,
) -> Document:
    """Build the page data of a result that has a trace; the options are as for `run_document`.

    status  that of the whole check
    """
    result = explain_result(check, result)
    assert result.explanation is not None and result.explanation.trace is not None
    picture = picture_of_finding(check, result, only=only, field_names=True)
    is_raised = bool(raised_for(check, result))
    check = evolve(check, model=result.model_of_trace(check.model))
    if result.endless_loop is not None:
        check = without_safety(check)
    check = evolve(check, doc=story_of(check, result.name))
    explained = result.explanation.trace
    document = run_document(file, check, explained, picture, only=only, next_steps=next_steps)
    if (beyond := loop_key(result)) is not None and result.trace is not None:
        document |= {"beyond": beyond, "scenario": limited_scenario(file, check, result.trace)}
    elif is_raised and result.trace is not None:
        document |= recovery_keys(file, check, result.trace)
    # The trace of a blocked goal may go on after the step from which the goal is out of reach.
    violated_at = result.steps if result.is_blocked else picture.last
    word = status_word(status, check, result)
    return document | {"status": word, "property": result.name, "violated_at": violated_at}


def found_document(
    file: File,
    outcome: Outcome,
    run: FoundRun,
    *,
    only: Collection[str] = (),
    next_steps: bool = False,
) -> Document:
    """Do as `finding_document` does, for a run of a check's `outcome`, with the search's notes.

    The title says if the run was found by disabling faults.
    """
    check = run.outcome.check
    status = outcome.status
    document = finding_document(file, check, run.result, status, only=only, next_steps=next_steps)
    if run.cause is not None:
        document["title"] += " with no fault"
    given = 0 if outcome.began is None else outcome.began.steps
    settings = str(with_budgets(run.outcome))
    if raised := raised_for(check, run.result):
        settings += f"; to test recovery, this run has {raised}"
    return document | {"warnings": search_notes(outcome, run), "given": given, "settings": settings}


def neighbour_document(file: File, run: FoundRun, title: str) -> Document:
    """Build the page data of the run of a neighbour, which leaves its check undecided."""
    document = finding_document(file, run.outcome.check, run.result, next_steps=True)
    settings = str(with_budgets(run.outcome))
    return document | {"title": title, "status": "undecided", "settings": settings}


def verdict_text(outcome: Outcome, run: Document | None = None) -> str:
    """Return the result of a check with its notes, apart from what the page of this run says."""
    shown = [] if run is None else [*run.get("warnings", ()), *run["finding"]["notes"]]
    notes = [note for note in result_notes(outcome) if note.removeprefix("note: ") not in shown]
    result = result_text(outcome)
    repeats_title = run is not None and (bool(outcome) or result == run["title"])
    return "\n".join(notes if repeats_title else [result, *notes])


def diagnostic_documents(diagnostics: Iterable[Diagnostic]) -> list[Document]:
    """Describe the warnings about a file, each with its headline and its whole text."""
    return [
        {"id": found.id, "headline": found.headline, "text": snippet.diagnostic(found)}
        for found in diagnostics
    ]


def record_document(
    file: File, opened: Opened, *, only: Collection[str] = (), next_steps: bool = False
) -> Document:
    """Build the page data of a recorded run, as far as it fits the model."""
    check = opened.check
    result = opened.result
    if not isinstance(result, Departure):
        document = finding_document(file, check, result, only=only, next_steps=next_steps)
        return document | {"warnings": record_notes(result), "holding": holding_check(file, check)}
    if result.trace is None:
        return outdated_document(check.name, result)
    explained = explain_trace(check.model, result.trace)
    picture = picture_of_departure(explained, result, only)
    document = run_document(file, check, explained, picture, only=only, next_steps=next_steps)
    return document | {"status": "outdated"}


def error_document(title: str, text: str) -> Document:
    """Build the page data for an error, whose text is shown as it is."""
    return {"kind": "error", "status": "error", "title": title, "text": text}


def outdated_document(title: str, departure: Departure) -> Document:
    """Build the page data of a record that has not even an initial state in its model."""
    text = f"The record no longer fits the model: {departure}."
    return error_document(title, text) | {"status": "outdated"}


def run_document(
    file: File,
    check: Check,
    explained: ExplainedTrace,
    picture: Picture,
    *,
    only: Collection[str] = (),
    next_steps: bool = False,
) -> Document:
    """Build the data for the HTML page of a trace: its picture, its states and its source.

    only        the lanes and variables that are shown at first; all if there are none
    next_steps  whether the page lists the enabled steps of each state. That takes all steps from
                each state in the reference engine, and costs more than the rest of the page
    """
    model = check.model
    finding = picture.finding
    shown_model, shown = explained.model, explained.trace
    # Steps are taken in the model that was searched, which updates no `proof` variable.
    trace = (explained.without_proof_variables or explained).trace
    slots = [(lane, slot) for lane in merged_lanes(shown_model) for slot in lane.slots]
    selected = {slot for lane in shown_lanes(shown_model, only=only) for slot in lane.slots}
    removed = [rule.span for rule in check.removed]
    steps = list(_steps(trace, picture, [slot for _, slot in slots], shown.states))
    guard_values = with_guard_values(check, explained).guard_values or {}
    for entry in steps[1:]:
        entry["guards"] = guard_values[entry["number"]]
    taken = {step.action.name: step.action for step in trace.steps}
    declarations = {name: _declarations(action) for name, action in taken.items()}
    sources = [file.resolved.source, *(s.source for spans in declarations.values() for s in spans)]
    sources += (span.source for span in removed)
    # The page links to the line that is violated, and to the one on which marked steps depend.
    linked = [line.file for line in finding.lines[:1]] if finding else []
    linked += [picture.deciding.file] if picture.deciding and picture.deciding.file else []
    sources += (source for source in file.resolved.sources if source.path in linked)
    scenario = as_scenario(file, check, trace)
    return {
        "kind": "run",
        "title": finding.title if finding else f"{plural(picture.last, 'step')} taken by hand",
        "file": shipped.called(file.path),
        "check": check.name,
        "settings": str(model.settings),
        "about": prose(check.doc if finding else None) or prose(file.about),
        "finding": finding and asdict(finding),
        "deciding": picture.deciding and asdict(picture.deciding),
        "removed": [_removed(rule) for rule in sorted(check.removed, key=lambda r: r.span.start)],
        "loop": picture.loop,
        # Beyond a limit, the steps of a loop repeat with higher numbers, and its states do not.
        "returns": picture.loop is not None and shown.states[picture.loop] == shown.states[-1],
        "diagram": diagram_document(picture),
        "shown": shown_document(explained, picture),
        "remarks": picture.remarks(),
        "variables": [_variable(lane, slot, slot in selected) for lane, slot in slots],
        "steps": steps,
        "offers": _add_next_steps(ManualStepper(model), trace, steps) if next_steps else None,
        "sources": {
            shipped.called(source.path): visible_lines(source.text.replace("\r\n", "\n"))
            for source in {source.path: source for source in sources}.values()
        },
        "called": {path: shipped.called(path) for path in linked},
        "scenario": scenario and dict(zip(("name", "text"), scenario, strict=True)),
        "actions": {
            name: list(dict.fromkeys(map(source_lines, spans)))
            for name, spans in declarations.items()
        },
    }


def _removed(rule: RemovedRule) -> Document:
    """Describe a removed rule; `from` and `to` are a line and a column, counted from 1."""
    source = rule.span.source
    return {
        "name": rule.name,
        "becomes": rule.becomes,
        "file": shipped.called(source.path),
        "from": source.position(rule.span.start),
        "to": source.position(rule.span.end),
    }


def _variable(lane: Lane, slot: Slot, is_selected: bool) -> Document:
    """Describe a variable of a lane; `hidden` names the set with which it is hidden at first."""
    variable = slot.variable
    hidden = None
    if variable.for_proofs:
        hidden = "proof variables"
    elif not is_selected:
        hidden = "private variables" if variable.private else "other variables"
    return {
        "lane": lane.head,
        "name": variable.name,
        "id": variable.full_name,
        "hidden": hidden,
        "collection": collection_kind(slot),
    }


def _steps(
    trace: Trace, picture: Picture, slots: Sequence[Slot], states: Sequence[State]
) -> Iterator[Document]:
    """Yield each row's page data. `values` has (index in `slots`, `value_data`, the change).

    states  those of the trace, with the values of `proof` variables
    """
    slots = [evolve(slot, field_names=True, as_updates=True) for slot in slots]
    before: State | None = None
    for row in picture.rows:
        number = row.number
        entry: Document = {
            "number": number,
            "text": row.text,
            "label": row.label,
            "fault": row.fault,
            "taken": row.taken,
            "reads": [(reading.lane, reading.text) for reading in row.reads],
            "values": [],
        }
        if number:
            step = trace.steps[number - 1]
            entry |= {"action": step.action.name, "name": step_name(step)}
        if row.taken:
            after = states[number]
            for index, slot in enumerate(slots):
                if before is None or slot.value(after) != slot.value(before):
                    change = slot.named(after, before)
                    entry["values"].append((index, value_data(slot, after), change))
            before = after
        yield entry


def _add_next_steps(stepper: ManualStepper, trace: Trace, steps: list[Document]) -> list[Document]:
    """Add the enabled and disabled steps to each row, as indices in the list that is returned."""
    offers: dict[str, int] = {}
    for entry in (step for step in steps if step["taken"]):
        state = trace.states[entry["number"]]
        sharing = 1 if entry is steps[-1] else len(steps)
        possible, entry["more"] = stepper.possible(state, _OFFERED // sharing)
        disabled, entry["more_disabled"] = disabled_steps(
            stepper.semantics, state, _EXPLAINED // sharing
        )
        if not possible:
            entry["standstill"] = why_no_step(stepper.semantics, state)
        for key, entries in ("possible", possible), ("disabled", disabled):
            entry[key] = [offers.setdefault(json.dumps(offer), len(offers)) for offer in entries]
    return [json.loads(offer) for offer in offers]


def _declarations(action: Action) -> list[Span]:
    """The place of the action, then of each `let` and effect that it uses."""
    used = (node for node in walk(action) if isinstance(node, Action | Function | Effect))
    return [declaration.span for declaration in used if declaration.span]


def source_lines(name: Span) -> tuple[str, int, int]:
    """Return the file and the first and last line of the declaration whose name is at `name`."""
    source = name.source
    first = name.line
    last = name.line
    own = _indent(source.line(first))
    while first > 1 and source.line(first - 1).lstrip().startswith("##"):
        first -= 1
    for number in range(last + 1, source.line_count + 1):
        line = source.line(number)
        if not line.strip():
            continue
        # An action of a process or a module ends at the next line that is indented no further.
        if _indent(line) <= own and not line.lstrip().startswith(")"):
            break
        last = number
    return shipped.called(source.path), first, last


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip(" "))


def matrix_document(
    file: File,
    matrix: Matrix,
    start_item: Callable[[], None] = do_nothing,
    warnings: Iterable[Diagnostic] = (),
) -> Document:
    """Build the data for the HTML page of a matrix.

    Each cell has its verdict. A violated cell also has its trace, and the changes of a single axis
    that would make it hold.

    start_item  restarts the time limit, which applies to the picture of each cell separately
    warnings    those about the file; a live page gets them from the server instead
    """
    cells = []
    for cell, outcome in matrix.cells:
        start_item()
        cells.append(_cell(matrix, cell, outcome))
    called = shipped.called(file.path)
    results = [(outcome.check.name, outcome) for outcome in matrix.checked]
    results += [(str(tables.at(matrix.axes, cell)), its) for cell, its in matrix.undecided_cells]
    return {
        "kind": "matrix",
        "title": f"{called}: {tables.cells_that_hold(matrix)}",
        "file": called,
        "about": prose(file.about),
        "settings": str(matrix.common),
        "notes": caveat_phrases(matrix),
        "lost": matrix.lost,
        "others": [
            (outcome_word(outcome), name, verdict_text(outcome))
            for name, outcome in results
            if not outcome or result_notes(outcome)
        ],
        "diagnostics": diagnostic_documents(warnings),
        "axes": [asdict(axis) for axis in matrix.axes],
        "cells": cells,
    }


def _has_undecided_neighbour(matrix: Matrix, cell: Cell) -> bool:
    """Return true if a cell that differs from this one in a single axis has no verdict."""
    decided = {other.place for other, outcome in matrix.cells if outcome.verdict != "undecided"}
    return any(
        (*cell.place[:position], value, *cell.place[position + 1 :]) not in decided
        for position, axis in enumerate(matrix.axes)
        for value in axis.values
    )


def _status_of_cell(cell: Cell, outcome: Outcome) -> str:
    """A cell without a check of the file expects nothing, so a violation in it is no failure."""
    if outcome.status is Status.UNDECIDED:
        return "undecided"
    if cell.named and outcome.status is Status.FAIL:
        return "failed"
    return outcome.verdict if outcome.verdict in ("holds", "sampled") else "violated"


def _cell(matrix: Matrix, cell: Cell, outcome: Outcome) -> Document:
    entry: Document = {
        "place": cell.place,
        "verdict": tables.result_text(cell, outcome),
        "status": _status_of_cell(cell, outcome),
    }
    result = tables.nearest(outcome)
    here = tables.at(matrix.axes, cell)
    if result is None:
        return entry
    holding = (
        tables.at(matrix.axes, other)
        for other, its in matrix.cells
        if its.verdict == "holds" and any(r.name == result.name for r in its.results)
    )
    own = here.phrases().values()
    changes = ([new for new in place.phrases().values() if new not in own] for place in holding)
    svgs = []
    if result.trace is not None:
        notes = search_notes(outcome, FoundRun(outcome, result))
        picture = picture_of_finding(cell.check, explain_result(cell.check, result))
        svgs.append(svg(picture, str(here), None, notes=notes))
    return entry | {
        "check": cell.check.name,
        "property": result.name,
        "settings": str(here),
        "about": prose(cell.check.doc if cell.named else None),
        "repairs": [change[0] for change in changes if len(change) == 1],
        "has_undecided_neighbour": _has_undecided_neighbour(matrix, cell),
        "svgs": svgs,
    }
