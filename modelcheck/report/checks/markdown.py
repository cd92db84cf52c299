"""Counterexamples as Markdown: a page for each recorded check, and an index of the pages."""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import quote

from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import VIOLATED, PropertyResult
from modelcheck.core.results.recorded import Recorded, RecordedRun
from modelcheck.core.results.runs.cells import Cell
from modelcheck.report.checks.finding_picture import picture_of_finding
from modelcheck.report.checks.replay import record_notes
from modelcheck.report.checks.words import finding
from modelcheck.report.markup import code_block, code_span, message, paragraph, plain
from modelcheck.report.trace.picture.data import Picture
from modelcheck.report.trace.picture.svg import svg
from modelcheck.report.trace.table import busy_lanes, footnotes, heading, left_out
from modelcheck.report.trace.violation import by_trace, violation
from modelcheck.support.text import command_line, plural


def pages(
    file: str,
    about: str,
    check: Check,
    findings: Sequence[PropertyResult],
    *,
    title: str = "",
    folder: str = ".",
    holding: str | None = None,
) -> dict[str, str]:
    """Render a check's counterexamples as a Markdown page and SVG pictures, keyed by file name.

    title   the heading; by default the names of the file and the check
    folder  where the record is, for the commands that open it
    holding  a check of the file that is expected to hold
    """
    made = dict[str, str]()
    record = f"{check.name}.json"
    parts = [f"# {plain(title)}" if title else f"# {plain(file)}: {check.name}"]
    if check.doc:
        parts.append(paragraph(check.doc))
    instance = f"{file} {check.name}"
    settings = str(check.model.settings)
    parts.append(f"{paragraph(about)}  \n{code_span(instance)} {code_span(settings)}".rstrip())
    parts.append(f"To step through [the recorded run]({record}):")
    parts.append(code_block(command_line(["modelcheck", "browse", f"{folder}/{record}"])))
    if holding is not None:
        parts.append(f"To run {code_span(holding)}, which is expected to hold:")
        parts.append(code_block(command_line(["modelcheck", "browse", file, holding])))
    for group in by_trace(findings):
        picture = picture_of_finding(check, group[0])
        name = f"{check.name}.{group[0].name}.svg" if made else f"{check.name}.svg"
        made[name] = svg(picture, f"{file} {check.name}", notes=record_notes(group[0]))
        parts.append(f"## {' and '.join(finding(result) for result in group)}")
        assert picture.finding is not None
        if picture.finding.message:
            parts.append(f"**What went wrong:** {message(picture.finding.message)}.")
        elif picture.finding.doc:
            parts.append(f"**The property:** {paragraph(picture.finding.doc)}")
        if deciding := picture.deciding:
            parts.append(f"**Why:** {message(f'{deciding.headline} {deciding.detail}'.strip())}")
        parts += [f"![The run as a picture]({name})", _table(picture)]
        for result in group:
            command = command_line(["modelcheck", "trace", f"{folder}/{record}", result.name])
            excerpt = violation(result, command) if result.verdict in VIOLATED else command
            parts.append(code_block(excerpt))
    return {f"{check.name}.md": "\n\n".join(parts) + "\n", **made}


def _table(picture: Picture) -> str:
    lanes = busy_lanes(picture)
    gaps = left_out(picture)
    lines = [f"| | step | {' | '.join(_lines(heading(lane)) for lane in lanes)} |"]
    lines.append("|--:|---|" + "---|" * len(lanes))
    for row in picture.rows:
        if row.number in gaps:
            lines.append(f"| | {gaps[row.number]} |")
        cells = " | ".join(_lines(row.cells.get(lane.name, ())) for lane in lanes)
        fault = "!" if row.fault else ""
        lines.append(f"| {row.number}{fault} | {_in_cell(row.label)} | {cells} |")
    idle = [lane for lane in picture.lanes if lane not in lanes]
    notes = [f"- {code_span(note.replace('`', ''))}" for note in footnotes(picture, idle)]
    return "\n".join([*lines, "", *notes]).rstrip()


def _lines(cell: Cell) -> str:
    return "<br>".join(map(_in_cell, cell))


def _in_cell(text: str) -> str:
    return code_span(text).replace("|", "\\|")


# --- the index -----------------------------------------------------------------------


def index(recorded: Sequence[tuple[str, Recorded]]) -> str:
    """Render the Markdown index of recorded counterexamples, grouped by folder and file.

    recorded  each record, after the path of its page from the index
    """
    if not recorded:
        return "# Counterexamples\n\nNo trace is recorded.\n"
    lines = [
        "# Counterexamples",
        "",
        "How each protocol fails when a rule is removed: a trace of each failing check.",
        "Where something *is reached*, the trace is a witness: it shows what can happen.",
        "`modelcheck record` writes these pages, and the traces beside them. `modelcheck replay`",
        "compares the traces with the protocols as they are now.",
    ]
    folder = file = None
    for page, recording in recorded:
        if recording.file.rpartition("/")[0] != folder:
            folder = recording.file.rpartition("/")[0]
            lines += ["", f"## {plain(folder)}"] if folder else []
        if recording.file != file:
            file = recording.file
            lines += ["", f"**{plain(file.rpartition('/')[2])}**: {paragraph(recording.about)}", ""]
        runs = ", ".join(_run_text(run) for run in recording.runs)
        link = quote(page, errors="surrogateescape")
        line = f"- [{plain(recording.check)}]({link}): {plain(runs)}"
        lines.append(f"{line}. {paragraph(recording.story)}" if recording.story else line)
    return "\n".join(lines) + "\n"


def _run_text(run: RecordedRun) -> str:
    if run.steps is None or run.verdict == "livelocks":
        return run.text
    return f"{run.text} after {plural(run.steps, 'step')}"
