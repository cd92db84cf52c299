"""Formats the verdict of each sink of a pipeline, and of each other module with a `summary`.

    pay    duplicates: event 1 is twice in `pay`, which ends with the events [1, 1, 2]
    table  exactly once in the model

The words are the module's own: its `summary` if all its properties hold, and else their messages.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from modelcheck.core.model.view import outermost
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.leading_run import preferred_run
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.report.checks.symptom_causes import assumption_text, cause_text
from modelcheck.report.checks.words import finding, no_fault
from modelcheck.report.status import INDENT
from modelcheck.support.diagnostics import listing
from modelcheck.support.text import visible, wrap


def statements(outcome: Outcome, module: str) -> list[str]:
    """Describe a module's verdict. Its `summary` is used only if every property was examined."""
    model = outcome.check.model
    verdict = outcome.verdict_of(module)
    if verdict is Verdict.HOLDS:
        left_out = [name for name in model.settings.left_out if outermost(name) == module]
        if left_out:
            return [f"no violation in the model, but the check leaves out {listing(left_out)}"]
        return [model.summaries[module]]
    results = outcome.results_of(module)
    texts = [text for r in results if r.verdict in VIOLATED for text in _symptom(outcome, r)]
    is_open = any(r.verdict is Verdict.UNDECIDED and not outcome.as_expected for r in results)
    if not texts and outcome.passes_search and outcome.sampled_goals:
        sampled = [finding(r) for r in results if r.verdict is Verdict.SAMPLED]
        return sampled or ["undecided"]
    if not texts:
        return ["no failure in these runs" if outcome.verdict == "sampled" else "undecided"]
    if is_open:
        texts.append("its other properties are undecided")
    return [*texts, *filter(None, [assumption_text(outcome, module)])]


def _symptom(outcome: Outcome, result: PropertyResult) -> Iterator[str]:
    run = preferred_run(outcome, result)
    yield (run.result.message or finding(run.result)) + no_fault(run)
    if cause := cause_text(outcome, result):
        yield cause


def _reported(outcome: Outcome) -> Iterator[tuple[str, list[str]]]:
    """Yield each module with its statements, unless it is undecided and the check did not ask."""
    for module in outcome.check.model.summaries:
        is_asked = any(matters(outcome.check, result.name) for result in outcome.results_of(module))
        if is_asked or outcome.verdict_of(module) is not Verdict.UNDECIDED:
            yield module, statements(outcome, module)


def lines(outcome: Outcome, width: int | None) -> Iterator[str]:
    """Yield the lines to print below a check's result line; `width` is None for no wrapping."""
    reported = dict(_reported(outcome))
    longest = max(map(len, reported), default=0)
    for module, texts in reported.items():
        for number, text in enumerate(texts):
            line = f"{INDENT}{'' if number else module:{longest}}  {visible(text)}"
            yield from [line] if width is None else wrap(line, width, INDENT + " " * (longest + 4))


def phrases(outcome: Outcome) -> list[str]:
    """Return the same as `lines`, for a summary of one line."""
    return [f"{module}: {text}" for module, texts in _reported(outcome) for text in texts]


def record(outcome: Outcome) -> list[dict[str, Any]]:
    """The verdicts of the modules as plain data; see docs/reference/json.md."""
    return [
        {
            "name": module,
            "verdict": outcome.verdict_of(module).value,
            "text": statements(outcome, module),
        }
        for module in outcome.check.model.summaries
    ]
