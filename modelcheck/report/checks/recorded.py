"""Writes the JSON files of recorded counterexamples and witnesses, for later replay.

    {
     "schema": 1, "file": "fencing/tas_epoch", "check": "no_test", ...
     "findings": [
      {"name": "FactStable", "kind": "invariant", "verdict": "fails", "steps": 9, "loop": null,
       "trace": [{"action": null, ..., "changes": {"row.epoch": 0, ...}}, ...]}]}

The first entry of a trace has every variable, the others those that the step has changed, in the
encoding of `itf`. docs/reference/json.md describes it.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from modelcheck.core.model.model import Model
from modelcheck.core.results.endless_loop import EndlessLoop
from modelcheck.core.results.leading_run import FoundRun
from modelcheck.core.results.outcome import AtLimit, Outcome, PropertyResult
from modelcheck.core.results.recorded import RecordedRun
from modelcheck.core.results.recorded_json import SCHEMA, parse_run
from modelcheck.core.results.runs.cells import step_name
from modelcheck.core.results.trap import Trap
from modelcheck.report.checks.words import expectation
from modelcheck.report.json_output import run_of

_WIDTH = 100


def write(
    file: str,
    about: str,
    outcome: Outcome,
    findings: Sequence[PropertyResult],
    *,
    is_local: bool = False,
    title: str = "",
) -> str:
    """Serialize a check's results and traces as the JSON text of a record, with a final newline."""
    check = outcome.check
    document = {
        "schema": SCHEMA,
        "file": file,
        **({"local": True} if is_local else {}),
        "about": about,
        "check": check.name,
        **({"title": title} if title else {}),
        "story": check.doc or "",
        "settings": check.model.settings.written(),
        "expected": [expectation(expected) for expected in check.expectations],
        "findings": [_finding(outcome, result) for result in findings],
    }
    return "".join(map(_printable, _laid_out(document, 0))) + "\n"


def run_for(model: Model, found: FoundRun) -> RecordedRun:
    """Convert a run to a recorded run of a model that may allow more faults than its own."""
    finding = _finding(found.outcome, found.result)
    counted = {fault.name for fault in model.counters}
    for fault in found.outcome.check.model.counters:
        if fault.name not in counted:  # an unbounded fault has a counter only while it is disabled
            del finding["trace"][0]["changes"][f"faults.{fault.name}"]
    return parse_run(finding)


def _printable(character: str) -> str:
    """A JSON escape for what a terminal would interpret, or UTF-8 cannot encode."""
    is_safe = character == "\n" or character.isprintable()
    return character if is_safe else json.dumps(character)[1:-1]


def _finding(outcome: Outcome, result: PropertyResult) -> dict[str, Any]:
    """Convert a result to an item of `findings`, with each state reduced to what has changed.

    `changes` is None for a step that a runtime error has kept from being taken.
    """
    trace = result.trace
    entries = [] if trace is None else run_of(result.model_of_trace(outcome.check.model), trace)
    before: dict[str, Any] = {}
    names = ["init"] if trace is None else ["init", *map(step_name, trace.steps)]
    for name, entry in zip(names, entries, strict=False):
        entry["step"] = name
        state = entry.pop("state")
        entry["changes"] = state and {
            name: value
            for name, value in state.items()
            if name not in before or before[name] != value
        }
        before = state or before
    return {
        "name": result.name,
        "kind": result.kind,
        "verdict": result.verdict.value,
        "steps": result.steps,
        **({"at_limit": _mark(result.at_limit)} if result.misses_a_goal else {}),
        **({"beyond_limits": True} if result.is_beyond_limits else {}),
        **({} if result.trap is None else {"trap": trap_record(result.trap)}),
        **({"endless_loop": loop_record(result.endless_loop)} if result.endless_loop else {}),
        "loop": None if trace is None else trace.loop,
        "trace": entries,
    }


def _mark(at_limit: AtLimit | None) -> dict[str, Any] | None:
    """Convert the mark of a run that relies on a `limit`, which no replay could work out again."""
    if at_limit is None:
        return None
    return {
        "limits": list(at_limit.limits),
        "action": at_limit.action,
        "all_rely_on_limit": at_limit.all_rely_on_limit,
    }


def trap_record(trap: Trap) -> dict[str, Any]:
    """Convert a trap to JSON data. A record has it, so that opening one needs no solver."""
    return {
        "facts": list(trap.facts),
        "disabled": [
            {"action": guard.action, "guard": guard.text, "all_arguments": guard.is_total}
            for guard in trap.disabled
        ],
        "unfair": list(trap.unfair),
    }


def loop_record(loop: EndlessLoop) -> dict[str, Any]:
    """Convert a loop to JSON data. A record has it, so that opening one needs no proof."""
    return {
        "proved": loop.is_proved,
        "shift": [growth._asdict() for growth in loop.growth],
        "limited": list(loop.limited),
        **({} if loop.highest is None else {"highest": loop.highest}),
    }


def _laid_out(data: Any, depth: int) -> str:
    """Format JSON with each short value on one line, so that a changed step is a changed line."""
    line = json.dumps(data, ensure_ascii=False)
    if len(line) + depth <= _WIDTH or not isinstance(data, dict | list) or not data:
        return line
    blank = " " * (depth + 1)
    if isinstance(data, dict):
        parts = [
            f"{json.dumps(key)}: {_laid_out(member, depth + 1)}" for key, member in data.items()
        ]
        return "{\n" + ",\n".join(blank + part for part in parts) + "}"
    return "[\n" + ",\n".join(blank + _laid_out(element, depth + 1) for element in data) + "]"
