"""Writes GitHub Actions reports: annotations as workflow commands, and a summary in Markdown."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from modelcheck.report import markup
from modelcheck.report.ci.paths import path_from
from modelcheck.report.reports import CiLabel, Problem, Report
from modelcheck.support.diagnostics import Label
from modelcheck.support.source import Span, one_line
from modelcheck.support.text import clipped, plural, visible, visible_lines

MOST_ANNOTATIONS = 10
"""GitHub's limit on the annotations of each kind in one step of a job."""

COMMENT_BYTES = 65_536
SUMMARY_BYTES = 1 << 20

_LONGEST_MESSAGE = 4000
_LONGEST_TEXT = 12_000
_LONGEST_LINE = 500
_MARKS: dict[CiLabel, str] = {
    "failed": "❌",
    "error": "❌",
    "not decided": "❓",
    "warning": "⚠️",
    "passed": "✅",
}
_SAMPLED_MARK = "🎲"


def annotate(reports: Sequence[Report], root: Path, notes: Iterable[Label] = ()) -> Iterator[str]:
    """Yield a GitHub annotation command for each problem, failures first, and for each note.

    A violation that an edit has caused is also annotated there, where a pull request shows it.
    Paths are relative to `root`. Annotations beyond GitHub's limit are counted in a final notice.
    """
    counts = Counter[str]()
    for report in _worst_first(reports):
        kind = "warning" if report.ci_label == "warning" else "error"
        for problem in report.problems:
            for at, message in _messages(problem):
                counts[kind] += 1
                if counts[kind] <= MOST_ANNOTATIONS:
                    yield _annotation(kind, problem.title, message, at, root)
    for kind, count in counts.items():
        if count > MOST_ANNOTATIONS:
            yield f"::notice::{plural(count - MOST_ANNOTATIONS, f'more {kind}')} in the log"
    for note in notes:
        yield _annotation("notice", "modelcheck", note.text, note.span, root)


def _messages(problem: Problem) -> Iterator[tuple[Span | None, str]]:
    """Yield the whole message at the edit, if there is one, and then a pointer at the violation."""
    edit, at = problem.edit, problem.at
    yield edit or at, problem.message
    if edit is not None and at is not None and not edit.contains(one_line(at)):
        headline = problem.message.partition("\n")[0]
        yield at, f"{headline}\nSee the edit at {Path(edit.source.path).name}:{edit.line}."


def _annotation(kind: str, title: str, text: str, at: Span | None, root: Path) -> str:
    fields: dict[str, object] = {"title": title}
    if at is not None:
        line, column = at.source.position(at.start)
        last, end = at.source.position(at.end)
        fields |= {"file": path_from(root, at.source.path).as_posix()}
        fields |= {"line": line, "endLine": last}
        if line == last:  # GitHub takes no columns of several lines
            fields |= {"col": column, "endColumn": end}
    head = ",".join(f"{name}={_escaped(str(value), ':,')}" for name, value in fields.items())
    message = clipped("\n".join(visible_lines(text)), _LONGEST_MESSAGE)
    return f"::{kind} {head}::{_escaped(message)}"


def _escaped(text: str, also: str = "") -> str:
    """Escape text for a workflow command, and make other control characters visible."""
    return visible(re.sub(f"[%\r\n{also}]", lambda sign: f"%{ord(sign[0]):02X}", text))


def markdown(
    reports: Sequence[Report], most_bytes: int = COMMENT_BYTES, repeated: Sequence[Report] = ()
) -> str:
    """Format the Markdown summary for GitHub: totals, a section per failure, and a table of passes.

    Reports that do not fit into `most_bytes` bytes of UTF-8 are counted in a last line.

    repeated  the reports that an earlier part of the summary shows, and that are only counted
    """
    reports = _worst_first(reports)
    labels = (report.ci_label for report in reports)
    worst: CiLabel = next((label for label in labels if label != "warning"), "warning")
    is_sampled = worst == "passed" and any(report.is_sampled for report in reports)
    mark = _SAMPLED_MARK if is_sampled else _MARKS[worst]
    parts = [f"## {mark} modelcheck: {_totals(reports) or 'nothing to check'}\n"]
    rows: list[str] = []
    free_bytes = most_bytes - 1000  # the rest is for the lines around them
    left = 0
    if repeated:
        parts.append(f"Shown above: {_totals(_worst_first(repeated))}.\n")
    for report in (report for report in reports if report not in repeated):
        passed = report.ci_label == "passed"
        part = _row(report) if passed else _section(report)
        if (size := len(part.encode()) + 1) > free_bytes:
            left += 1
        else:
            free_bytes -= size
            (rows if passed else parts).append(part)
    if rows:
        passes = [report for report in reports if report.ci_label == "passed"]
        parts.append(f"<details><summary>{_totals(passes)}</summary>\n")
        parts += ["| file | name | result |\n|---|---|---|", *rows, "\n</details>\n"]
    if left:
        parts.append(f"{left:,} more did not fit here: see the log.\n")
    return "\n".join(parts)


def _totals(reports: Sequence[Report]) -> str:
    """Count sorted reports as the terminal does: `1 failed, 2 passed, 1 failed as expected`."""
    order = {"sampled": 1, "failed as expected": 2}
    counts = Counter(sorted(map(_count_word, reports), key=lambda word: order.get(word, 0)))
    return ", ".join(
        plural(count, label) if label in ("error", "warning") else f"{count:,} {label}"
        for label, count in counts.items()
    )


def _count_word(report: Report) -> str:
    if report.ci_label != "passed":
        return report.ci_label
    if report.is_sampled:
        return "sampled"
    return "failed as expected" if report.is_expected_failure else "passed"


def _worst_first(reports: Sequence[Report]) -> list[Report]:
    return sorted(reports, key=lambda report: list(_MARKS).index(report.ci_label))


def _row(report: Report) -> str:
    return f"| {' | '.join(map(_words, (report.path, report.name, report.summary)))} |"


def _section(report: Report) -> str:
    where = f" in {_words(report.path)}" if report.path else ""
    parts = [f"### {_MARKS[report.ci_label]} {_words(report.name)}{where}"]
    text = report.text()
    if report.summary not in text:
        parts.append(_words(report.summary, _LONGEST_MESSAGE))
    if drawn := next((problem for problem in report.problems if problem.diagram), None):
        parts += [_words(line) for line in drawn.opening.splitlines()]
        parts += [drawn.diagram, _code(drawn.excerpt)]
        parts += ["<details><summary>All traces as text</summary>", _code(text), "</details>"]
    elif text:
        parts.append(_code(text))
    return "\n\n".join(parts) + "\n"


def _code(text: str) -> str:
    return markup.code_block(clipped("\n".join(visible_lines(text)), _LONGEST_TEXT), "text")


def _words(text: str, longest: int = _LONGEST_LINE) -> str:
    """Escape text as one line of Markdown, keeping only code spans between backticks."""
    pieces = re.split(r"`([^`]+)`", clipped(visible(text), longest))
    pieces = [markup.plain(piece) for piece in pieces]
    pieces[1::2] = [f"<code>{piece}</code>" for piece in pieces[1::2]]
    return "".join(pieces)
