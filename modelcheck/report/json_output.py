"""The parts of `--format json` that all commands share; docs/reference/json.md describes them.

Keys come in a fixed order, and nothing but `seconds` differs between two runs.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from modelcheck.core.model.model import Model
from modelcheck.core.results.itf import encode, encode_state, encode_variables
from modelcheck.core.results.runs.cells import member_name
from modelcheck.core.results.trace import Step, Trace
from modelcheck.support.diagnostics import Diagnostic, Label
from modelcheck.support.source import Span

SCHEMA = 3


def document(diagnostics: Iterable[Diagnostic], results: dict[str, Any]) -> dict[str, Any]:
    """Build the top-level JSON document of a command; `results` has its keys, such as `files`."""
    return {"schema": SCHEMA, "diagnostics": [diagnostic(item) for item in diagnostics], **results}


# --- diagnostics ---------------------------------------------------------------------


def diagnostic(item: Diagnostic) -> dict[str, Any]:
    """Convert a diagnostic to JSON data; lines and columns count from 1, `end` is exclusive."""
    return {
        "id": item.id,
        "severity": item.severity.value,
        "headline": item.headline,
        "primary": None if item.primary is None else _label(item.primary),
        "labels": [_label(label) for label in item.labels],
        "notes": list(item.notes),
        "help": list(item.help),
    }


def _label(label: Label) -> dict[str, Any]:
    return {**place(label.span), "text": label.text}


def place(span: Span) -> dict[str, Any]:
    """Convert a source span to JSON data: the file, and line and column of its start and end."""
    line, column = span.source.position(span.start)
    end_line, end_column = span.source.position(span.end)
    return {
        "file": span.source.path,
        "line": line,
        "column": column,
        "end": {"line": end_line, "column": end_column},
    }


# --- traces ----------------------------------------------------------------------------


def run_of(model: Model, trace: Trace, abstract: Model | None = None) -> list[dict[str, Any]]:
    """Convert a trace to JSON data: an entry for the initial state, then one for each step.

    The `state` of a step that was not taken is None.
    """
    entries: list[dict[str, Any]] = [
        {"action": None, "arguments": {}, "process": None, "fault": False}
    ]
    entries += [_step(model, step) for step in trace.steps]
    for number, entry in enumerate(entries):
        taken = number < len(trace.states)
        entry["state"] = encode_state(model, trace.states[number]) if taken else None
        if abstract is not None and number < len(trace.mapped):
            entry["mapped"] = encode_variables(abstract, trace.mapped[number])
    return entries


def _step(model: Model, step: Step) -> dict[str, Any]:
    pairs = zip(step.action.binders, step.arguments, strict=False)
    return {
        "action": step.action.name,
        "arguments": {binder.name: encode(binder.type, value) for binder, value in pairs},
        "process": _process(model, step),
        "fault": step.action.fault,
    }


def _process(model: Model, step: Step) -> str:
    """Name the process of a step: `store`, a member `n1`, or a numbered member `Slot 1`."""
    process = step.process
    if process.member is None:
        return process.owner
    for owner in model.owners:
        if owner.name == process.owner and owner.key is not None:
            return member_name(owner.name, owner.key, process.member)
    return process.owner
