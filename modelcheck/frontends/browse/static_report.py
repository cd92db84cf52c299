"""The static HTML report: an index with the failures first, and a page for each trace and proof.

    DIR/index.html
    DIR/traces/FILE-CHECK-PROPERTY.html

The files are sealed (see `sealed.py`), so one that the user has added or edited stays as it is.

A report named `NAME.html` is one file instead: the index, with the data of all other pages under
`bundled`. The address `NAME.html?page=FILE-CHECK-PROPERTY` shows one of them.
"""

from __future__ import annotations

import errno
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import chain, count
from pathlib import Path

from attrs import evolve

from modelcheck.core.model.model import Check
from modelcheck.core.results.expectations import is_listed
from modelcheck.core.results.leading_run import preferred_run, replaced_runs
from modelcheck.core.results.outcome import VIOLATED, Outcome
from modelcheck.core.results.recorded import Recorded
from modelcheck.core.results.selection import relevant_results, unexpected_violations
from modelcheck.explaining.diagnose.replay import open_run
from modelcheck.frontends.browse.documents import (
    finding_document,
    found_document,
    record_document,
    report_status,
    verdict_text,
)
from modelcheck.frontends.browse.page import Document, document_in, page
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.report.checks.result_notes import result_notes, variant_runs
from modelcheck.report.reports import Report
from modelcheck.support.diagnostics import Label
from modelcheck.support.sealed import is_replaceable, remove_if_sealed, write_sealed
from modelcheck.support.text import command_line, prose, visible_lines
from modelcheck.support.writing import names_a_page, write_named

INDEX = "index.html"
_TRACES = "traces"

_FIRST = ("failed", "error", "outdated", "undecided", "warning")
"""The statuses that come first in an index, in this order. The others follow by file."""

RED = ("failed", "error", "undecided")
"""The statuses that a command with the exit code 0 does not give."""

_REPEATED = ("error", "warning", "skipped", "note")
"""The statuses of entries that several commands may add to one report, which lists them once."""


def entry(
    file: str,
    name: str,
    status: str,
    summary: str = "",
    *,
    title: str = "",
    about: str = "",
    text: str = "",
    pages: Sequence[Document] = (),
    links: Sequence[tuple[str, str]] = (),
) -> Document:
    """Build an entry of an index, as JSON data.

    title  a heading that is shown before its name
    about  its doc comment
    text   what is shown on demand, such as a diagnostic
    pages  the data of its traces' pages, which `rendered` turns into links
    links  pairs of text and address
    """
    shown = {"file": file, "name": name, "status": status, "summary": summary}
    shown |= {"title": title, "about": about}
    shown = {key: prose(value) for key, value in shown.items()}
    return {**shown, "text": "\n".join(visible_lines(text)), "pages": pages, "links": links}


def report_entry(report: Report) -> Document:
    """Build the entry for the report of a check, a proof or a diagnostic."""
    return entry(
        report.path and shipped.called(report.path),
        report.name,
        report_status(report),
        report.summary,
        about=report.about,
        text=report.text() if report.details or report.assumed else "",
        pages=report.pages,
    ) | {"notes": [note for note in report.notes if note.strip() not in report.summary]}


def skipped_entry(path: str, reason: str) -> Document:
    """Build the entry for a file that a command has not examined."""
    return entry(shipped.called(path), Path(path).name, "skipped", reason)


def note_entry(note: Label) -> Document:
    """Build the entry for a note on a whole file."""
    path = note.span.source.path
    return entry(shipped.called(path), Path(path).name, "note", note.text.removeprefix("note: "))


def record_entry(recorded: Recorded, pages: Sequence[Document]) -> Document:
    """Build the entry for a record, from the pages of its runs."""
    statuses = [page["status"] for page in pages]
    status = "outdated" if {"outdated", "error"} & set(statuses) else statuses[0]
    message = pages[0].get("finding", {}).get("message", "")
    return entry(
        recorded.file,
        recorded.check,
        status,
        message,
        title=recorded.title,
        about=recorded.story,
        pages=pages,
    )


def record_pages(file: File, check: Check, recorded: Recorded, path: str) -> list[Document]:
    """Build a page for each run of the record at `path`."""
    return [
        record_document(file, open_run(check, run))
        | {"property": run.name, "command": command_line(["modelcheck", "browse", path, run.name])}
        for run in recorded.runs
    ]


def with_pages(
    report: Report, file: File, outcome: Outcome, command: Callable[[str], str]
) -> Report:
    """Add a page for each violation that matters to a check, and for each witness that it lists.

    The leading run comes first, and those with other settings, such as a neighbour's, come last.

    command  maps a property's name to the `browse` command that shows its trace
    """
    check = outcome.check
    results = (*unexpected_violations(outcome), *relevant_results(outcome))
    shown = [
        result
        for result in {result.name: result for result in results}.values()
        if result.trace is not None
        and (result.verdict in VIOLATED or is_listed(check, result.name))
    ]
    runs = [preferred_run(outcome, result) for result in shown]
    runs += replaced_runs(outcome, shown)
    pages = []
    for run in runs:
        again = command(run.result.name) + ("" if run.cause is None else " --faults none")
        document = found_document(file, outcome, run)
        pages.append(document | {"command": again, "verdict": verdict_text(outcome, document)})
    for variant in variant_runs(outcome):
        found = variant.run
        if found.result.trace is not None:
            document = finding_document(file, found.outcome.check, found.result)
            again = re.sub(r"^modelcheck (trace|check) ", "modelcheck browse ", variant.command)
            document |= {"title": variant.title, "status": "violation", "command": again}
            pages.append(document | {"verdict": verdict_text(outcome)})
    notes = tuple(result_notes(outcome))
    return evolve(report, about=check.doc or "", pages=tuple(pages), notes=notes)


def index_document(title: str, entries: Iterable[Document]) -> Document:
    """Build the page data of an index, with the failures first."""
    rank = {status: number for number, status in enumerate(_FIRST)}
    by_file: dict[str, list[Document]] = {}
    for entry in entries:
        by_file.setdefault(entry["file"], []).append(entry)
    ordered = sorted(chain(*by_file.values()), key=lambda e: rank.get(e["status"], len(rank)))
    return {"kind": "index", "title": title, "entries": ordered}


def rendered(
    title: str, entries: Iterable[Document], is_free: Callable[[str], bool] = lambda _: True
) -> Iterator[tuple[str, Document]]:
    """Yield the relative path and the page data of each file of a report; the index is the last.

    is_free  tells whether a path may be used for a trace
    """
    entries = list(entries)
    used = _linked(entries)
    linked = list[Document]()
    for entry in entries:
        links = list(entry["links"])
        named = dict[str, Document]()
        for document in entry["pages"]:
            # Lower case, because some file systems do not tell the cases apart.
            parts = entry["file"].removesuffix(shipped.SUFFIX), entry["name"], document["property"]
            stem = re.sub(r"[^a-z0-9_]+", "-", "-".join(parts).lower())[-90:].strip("-")
            names = (f"{_TRACES}/{stem}{f'-{n}' if n > 1 else ''}.html" for n in count(1))
            name = next(one for one in names if one not in used and is_free(one))
            used.add(name)
            links.append((document["title"], name))
            named[name] = document
        # The pages of a proof link to each other.
        addresses = {document["property"]: Path(name).name for name, document in named.items()}
        for name, document in named.items():
            yield name, document | {"index": f"../{INDEX}", "addresses": addresses}
        listed = _listed(entry, links)
        if listed["status"] not in _REPEATED or listed not in linked:
            linked.append(listed)
    yield INDEX, index_document(title, linked)


def _listed(entry: Document, links: list[tuple[str, str]]) -> Document:
    """Return an entry as the index has it: with links in place of its pages."""
    findings = filter(None, (document.get("finding") for document in entry["pages"]))
    headlines = [finding["message"] for finding in findings]  # for the filter
    # One of `written_entries` has its headlines already. As JSON data, it has no tuples.
    return {"headlines": headlines} | entry | {"pages": [], "links": links}


def _linked(entries: Iterable[Document]) -> set[str]:
    return {address for entry in entries for _, address in entry["links"]}


def is_repeated(report: Report, entries: Sequence[Document]) -> bool:
    """Return true for an error or a warning that is among the entries of a written report."""
    return report.notice is not None and _listed(report_entry(report), []) in entries


def first_page(path: Path) -> Path:
    """Return the file that opens the report which `write_report` writes to a path."""
    return path if names_a_page(path) else path / INDEX


def written_entries(path: Path) -> list[Document]:
    """Return the entries of the report at a path, if there is one. Raises OSError.

    Given these, `write_report` keeps their pages.
    """
    index = first_page(path)
    if not index.exists():
        return []
    if names_a_page(path):
        return _unbundled(path)
    if not is_replaceable(path, index):
        return []
    return list(document_in(index.read_text("utf-8")).get("entries", ()))


def write_report(path: Path, title: str, entries: Iterable[Document]) -> None:
    """Write a report as one file or into a folder, as the path says. Raises OSError."""
    if names_a_page(path):
        if path.is_file() and path.stat().st_size:
            _unbundled(path)  # this refuses a file of the user's
        write_named(path, page(_bundled(title, entries)))
    else:
        _write_folder(path, title, entries)


def _bundled(title: str, entries: Iterable[Document]) -> Document:
    """Build the data of a report in one file."""

    def address(name: str) -> str:
        return f"?page={Path(name).stem}"

    *others, (_, index) = rendered(title, entries)
    for listed in index["entries"]:
        listed["links"] = [(text, address(name)) for text, name in listed["links"]]
    for _, document in others:
        document["index"] = address(INDEX)
        document["addresses"] = {key: address(name) for key, name in document["addresses"].items()}
    bundled = {Path(name).stem: document for name, document in others}
    # The index of a single result would only stand between the reader and that result.
    opening = next(iter(bundled), None) if len(index["entries"]) == 1 else None
    return index | {"bundled": bundled, "opening": opening}


def _unbundled(path: Path) -> list[Document]:
    """Read the entries of a report in one file, each with its pages again."""
    try:
        index = document_in(path.read_text("utf-8"))
        pages = {f"?page={name}": document for name, document in index["bundled"].items()}
        return [
            listed | {"pages": [pages[address] for _, address in listed["links"]], "links": []}
            for listed in index["entries"]
        ]
    except ValueError, KeyError:
        raise FileExistsError(errno.EEXIST, "it is not a report of modelcheck", str(path)) from None


def _write_folder(folder: Path, title: str, entries: Iterable[Document]) -> None:
    """Write a report into a folder, and delete the pages of an earlier one."""

    def is_free(name: str) -> bool:
        return is_replaceable(folder, folder / name)

    if not is_free(INDEX):
        reason = f"its `{INDEX}` is not a report of modelcheck, or was edited"
        raise FileExistsError(errno.EEXIST, reason, str(folder))
    stale = {f"{_TRACES}/{path.name}" for path in (folder / _TRACES).glob("*.html")}
    entries = list(entries)
    stale -= _linked(entries)
    for name, document in rendered(title, entries, is_free):
        content = page(document).encode(errors="replace")
        write_sealed(folder, folder / name, content)
        stale.discard(name)
    for name in stale:
        remove_if_sealed(folder, folder / name)
