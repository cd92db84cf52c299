"""Builds the page data of a check without a run to show: its result, and that of each property."""

from __future__ import annotations

from modelcheck.core.results.expectations import fails_as_expected
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, violated_in
from modelcheck.core.results.selection import leading_run, relevant_results
from modelcheck.frontends.browse.documents import outcome_word
from modelcheck.frontends.browse.page import Document
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.report.checks import modules
from modelcheck.report.checks.overview import method_lines, property_result
from modelcheck.report.checks.result_notes import result_notes
from modelcheck.report.checks.summary import result_text, with_budgets
from modelcheck.report.checks.words import run_title
from modelcheck.support.text import prose, visible_lines


def result_document(file: File, outcome: Outcome) -> Document:
    """Build the page data of a check's result. It evaluates nothing, and so needs no time limit."""
    called = shipped.called(file.path)
    of_modules = [line.strip() for line in modules.lines(outcome, None)]
    method = list(method_lines(outcome))
    notes = [note for note in result_notes(outcome) if note.strip() not in (*of_modules, *method)]
    # Deadlock and the runtime errors are no properties of the file.
    listed = (r for r in relevant_results(outcome) if r.kind != r.name or r.verdict in VIOLATED)
    return {
        "kind": "result",
        "title": _headline(outcome),
        "status": "expected failure" if fails_as_expected(outcome) else outcome_word(outcome),
        "file": called,
        "check": outcome.check.name,
        "settings": str(with_budgets(outcome)),
        "about": prose(outcome.check.doc) or prose(file.about),
        "result": [result_text(outcome), *of_modules],
        "method": method,
        "notes": "\n".join(notes),
        "properties": [_property(outcome, result) for result in listed],
        "removed": [],
        "sources": {called: visible_lines(file.resolved.source.text.replace("\r\n", "\n"))},
    }


def out_of_time_document(name: str) -> Document:
    """Build the page data for a check, a proof or a file whose time has ended before a result."""
    return {
        "kind": "result",
        "title": f"{name}: out of time",
        "status": "undecided",
        "result": ["The time limit was reached before there was a result."],
    }


def _headline(outcome: Outcome) -> str:
    if violated_in(outcome) and (run := leading_run(outcome)) is not None:
        return run_title(run)
    # The verdict is about all runs. It must not contradict the status, as that of scenarios would.
    is_plain = outcome and outcome.verdict in ("holds", "sampled")
    word = outcome.verdict if is_plain else outcome_word(outcome)
    return f"{outcome.check.name}: {word}"


def _property(outcome: Outcome, result: PropertyResult) -> Document:
    status, phrase = property_result(outcome, result)
    declared = outcome.check.model.find_property(result.name)
    return {
        "name": result.name,
        "kind": result.kind,
        "status": status,
        "phrase": phrase,
        "about": prose(None if declared is None else declared.doc),
        "has_trace": result.trace is not None,
    }
