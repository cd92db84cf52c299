"""`Console`: what a command calls to print results and errors, and to record them.

Each method turns its arguments into events and passes them to `Console.emit`. The `Ledger` keeps
the events, and computes the exit code, the summary, the JSON document and the CI reports from them.
`TextOutput` prints them. In a worker process they are sent to the main process instead.
"""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from itertools import starmap
from pathlib import Path
from typing import TYPE_CHECKING, TypeAlias

from attrs import Factory, evolve

from modelcheck.core.results.disagreement import EnginesDisagree
from modelcheck.core.results.progress import Progress
from modelcheck.core.results.result import Result, Status
from modelcheck.frontends.commands.events import (
    Counted,
    Details,
    Diagnosed,
    Event,
    ExitCode,
    Listed,
    Milestone,
    Skipped,
    Text,
)
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.ledger import EXIT_CODES, Ledger
from modelcheck.frontends.commands.terminal import (
    AS_EXPECTED,
    INVALID_INPUT,
    NOT_AS_EXPECTED,
    NOT_DECIDED,
    OutputClosed,
    OutputLost,
    Printer,
    complain,
    line_width,
    progress,
    report_unexpected,
    terminal_width,
)
from modelcheck.frontends.commands.text_output import TextOutput
from modelcheck.report.reports import Report, ReportOptions, with_own_problem
from modelcheck.report.warning_text import grouped
from modelcheck.support.diagnostics import CannotRun, Diagnostic, SpecError
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.sealed import ForeignFile
from modelcheck.support.source import Span
from modelcheck.support.stopping import TRACE_GRACE_SECONDS, OutOfTime, stopping_when
from modelcheck.support.text import visible, wrap
from modelcheck.support.writing import write_named

if TYPE_CHECKING:
    from modelcheck.frontends.browse.page import Document

HTML_REPORT = "html_report"
"""The name of `--html` in `check` and `prove`, which is a report. Elsewhere it is one page."""

Pace: TypeAlias = "Callable[[Progress], AbstractContextManager[Progress]]"


@frozen(eq=False)
class Console:
    """The output of one command, or of one task in a worker. `close` writes JSON and CI files.

    ci_files  the files that `close` writes, by format
    seconds   the value of `--seconds`
    appends_html  whether the HTML report keeps the entries that it has already
    command   the name of the command
    write     prints events, or sends them to the main process
    pace      wraps the progress callback for the duration of each search
    """

    printer: Printer
    format: str = "text"
    ci_files: Mapping[str, Path] = Factory(dict)
    seconds: float | None = None
    ledger: Ledger = Factory(Ledger)
    appends_html: bool = False
    command: str = "check"
    _kept_entries: list[Document] = Factory(list)
    _write: Callable[[Sequence[Event]], None] = Factory(
        lambda self: TextOutput(self.printer, self.format).write, takes_self=True
    )
    _pace: Pace = nullcontext

    def emit(self, *events: Event) -> None:
        """Enter events in the ledger, and then write them. Nothing else changes either."""
        self.ledger.enter(events)
        self._write(events)

    def for_task(self, send: Callable[[Sequence[Event]], None], pace: Pace) -> Console:
        """Return a console with these settings and an empty ledger, whose events go to `send`."""
        return evolve(self, ledger=Ledger(), write=send, pace=pace)

    @property
    def as_json(self) -> bool:
        """True if the output format is JSON."""
        return self.format == "json"

    @property
    def wants_ci(self) -> bool:
        """True if a file or annotations for CI were requested."""
        return bool(self.ci_files) or self.format == "github"

    @property
    def report_options(self) -> ReportOptions:
        """The options with which to build a report for `add`: only what will be written."""
        return ReportOptions(
            terminal_width(),
            line_width(),
            details=not self.as_json or self.wants_ci,
            problems=self.wants_ci,
            data=self.as_json,
            pages=HTML_REPORT in self.ci_files,
            errors=self,
        )

    # --- results ---

    def announce(self, path: str, name: str, at: Span) -> None:
        """List a check or proof as undecided, so that whatever ends the command leaves it so."""
        placeholder = Report(path, name, Status.UNDECIDED, "did not finish", at=at)
        self.emit(Listed(with_own_problem(placeholder)))

    def has_verdict(self, path: str, name: str) -> bool:
        """Return true if a check has a report that is not final, other than that of `announce`."""
        report = self.ledger.replaceable_report(path, name)
        return report is not None and bool(report.line)  # the placeholder has no result line

    def count(self, result: Result) -> None:
        """Count a result for the exit code at once, in case its report is never added."""
        self.emit(ExitCode(EXIT_CODES[result.status]))

    def add(self, report: Report, *, is_final: bool = True, is_selected: bool = True) -> None:
        """Print a report, and count it for the exit code, the summary, JSON and the CI files."""
        self.emit(Counted(report, is_selected), Listed(report, is_final))
        self.show(report)

    def record(self, report: Report) -> None:
        """Do as `add` does, for a report whose text the command prints in a form of its own."""
        self.emit(Counted(report), Listed(report, is_final=True))

    def show(self, report: Report) -> None:
        """Print the text of a report."""
        self.emit(
            *map(_paragraph, report.preamble),
            *_diagnosed(report.diagnostics, NOT_AS_EXPECTED),
            Text(report.line, report.set_apart, report.set_apart, report.status),
            Details(report),
        )

    def report(
        self,
        diagnostics: Iterable[Diagnostic],
        code: int = INVALID_INPUT,
        *,
        after_failure: bool = False,
    ) -> None:
        """Print diagnostics without duplicates, and record the exit code `code` for errors.

        after_failure  true to print each warning in one line
        """
        self.emit(*_diagnosed(diagnostics, code, after_failure=after_failure))

    # --- other text ---

    def say(self, text: str, *, blank_after: bool = False) -> None:
        """Print a text, unless the output format is JSON."""
        self.emit(Text(text, blank_after=blank_after))

    def say_notes(self, notes: Iterable[str]) -> None:
        """Print notes about all results of a file. They are wrapped on a terminal."""
        width = line_width()
        for note in notes:
            self.say(note if width is None else "\n".join(wrap(note, width, "  ")))

    def say_apart(self, text: str) -> None:
        """Print a text that is set apart from its neighbours by empty lines."""
        self.emit(_paragraph(text))

    def heading(self, name: str) -> None:
        """Begin the results of a file. Its name is printed if the command has several files."""
        self.emit(Milestone.FILE_STARTED)
        if len(self.ledger.selected()) > 1:
            self.emit(Text(f"{visible(name)}:", blank_before=True))

    def skip(self, paths: Sequence[str], reason: str) -> None:
        """Say that the command does not examine these files, in the text, JSON, JUnit and HTML."""
        if paths:
            note = f"skipped ({reason}): {', '.join(map(visible, paths))}"
            self.say_apart("\n".join(wrap(note, terminal_width(), "  ")))
            self.emit(*(Skipped(path, reason) for path in paths))

    # --- the summary, the CI files and the JSON document ---

    def summarize(self) -> None:
        """Print what has failed, and the summary line. `close` does so if it is still due."""
        is_interrupted = sys.exception() is not None or interruption.is_requested()
        self.emit(self.ledger.summary(is_interrupted=is_interrupted), Milestone.SUMMARIZED)

    def empty_ci_files(self) -> bool:
        """Truncate the CI files, so that no stale report survives a kill; false on failure."""
        for format, path in self.ci_files.items():
            with self.guarded(f"writing {path}"):
                if format == HTML_REPORT:
                    self._begin_html(path)
                else:
                    write_file(path, "")
        return self.ledger.exit_code() == AS_EXPECTED

    def _begin_html(self, path: Path) -> None:
        from modelcheck.frontends.browse.static_report import written_entries  # slow to load

        if self.appends_html:
            with rejecting_unwritable(path):
                self._kept_entries.extend(written_entries(path))
        self._write_html(path, [Report("", "modelcheck", Status.UNDECIDED, "did not finish")])

    def _write_html(self, path: Path, reports: Iterable[Report]) -> None:
        from modelcheck.frontends.browse import static_report

        entries = [*self._kept_entries, *map(static_report.report_entry, reports)]
        entries += (static_report.note_entry(event.note) for event in self.ledger.noted())
        entries += starmap(static_report.skipped_entry, self.ledger.skipped().items())
        with rejecting_unwritable(path):
            static_report.write_report(path, "modelcheck report", entries)

    def _repeated(self, reports: Iterable[Report]) -> list[Report]:
        """Return the errors and warnings that an earlier command has put into the HTML report."""
        if not self._kept_entries:
            return []
        from modelcheck.frontends.browse.static_report import is_repeated  # slow to load

        return [report for report in reports if is_repeated(report, self._kept_entries)]

    def _write_ci_files(self) -> None:
        from modelcheck.frontends.commands.ci_files import completed, written  # slow to load

        def reports() -> list[Report]:
            # This adds an error if the command ended early, so that CI does not see a success.
            return completed(self.ledger.reports(), self.ledger.exit_code())

        def text_of(format: str) -> str:
            notes = [event.note for event in self.ledger.noted()]
            return written(format, reports(), self.ledger.skipped(), self.command, notes, repeated)

        repeated = self._repeated(reports())
        files = dict(self.ci_files)
        summary = os.environ.get("GITHUB_STEP_SUMMARY") if self.format == "github" else None
        # If the proofs have nothing to add, they get no section below that of the checks.
        if summary and len(reports()) > len(repeated):
            files["summary"] = Path(summary)
        for format, path in files.items():
            with self.guarded(f"writing {path}"):
                if format == HTML_REPORT:
                    self._write_html(path, reports())
                else:
                    write_file(path, f"{text_of(format)}\n", "a" if format == "summary" else "w")
        if self.format == "github" and (text := text_of(self.format)):
            self.printer.show(text)

    def close(self) -> None:
        """Print the summary line, and write the CI reports and the JSON document."""
        can_print = not isinstance(sys.exception(), OutputClosed | OutputLost)
        try:
            if self.ledger.needs_summary() and can_print:
                with interruption.held():
                    self.summarize()
        finally:
            self._write_documents()

    def _write_documents(self) -> None:
        """Write the CI reports and the JSON document, holding back interrupts meanwhile."""
        if self.wants_ci:
            with interruption.held():
                self._write_ci_files()
        if not (self.as_json and self.ledger.has_started_work()):
            return
        with interruption.held():
            self.printer.show(json.dumps(self.ledger.json_document(), indent=2))

    # --- time limits and errors ---

    @contextmanager
    def progress(self, label: str, said: set[str] | None = None) -> Iterator[Progress]:
        """Provide the progress callback of a search. `said` is as in `terminal.progress`."""
        shown = progress(label, is_unlimited=self.seconds is None, said=said)
        with shown as advance, self._pace(advance) as paced:
            yield paced

    def start_item(self) -> None:
        """Restart the `--seconds` time limit for the next piece of work."""
        interruption.start_item(self.seconds)

    @contextmanager
    def guarded(self, stage: str) -> Iterator[None]:
        """Catch and report any error in the `with` block, so that the command can continue."""
        if not self.ledger.has_started_work():
            self.emit(Milestone.WORK_STARTED)
        try:
            with stopping_when(interruption.item_is_over, TRACE_GRACE_SECONDS):
                yield
        except OutOfTime:
            # A signal or `--total-seconds` ends the whole command: this raises KeyboardInterrupt
            # then. `--seconds` ends only this piece of work.
            interruption.leave()
            self.emit(ExitCode(NOT_DECIDED))
            complain(f"stopped by --seconds: {stage}")
        except SpecError as spec_error:
            code = NOT_DECIDED if isinstance(spec_error, CannotRun) else INVALID_INPUT
            self.report(spec_error.diagnostics, code)
        except MemoryError:
            self.emit(ExitCode(NOT_DECIDED))
            complain(f"out of memory: {visible(stage)}")
        except OutputClosed, OutputLost:
            raise
        except Exception as error:
            if "KeyboardInterrupt" in repr(error):  # ctypes wraps one that meets a native call
                raise KeyboardInterrupt from None
            self.emit(ExitCode(report_unexpected(stage, error)))
            if isinstance(error, EnginesDisagree):
                from modelcheck.frontends.commands.bug_report import save_check  # slow to load

                if kept := save_check(error.check, str(error)):
                    complain(f"  saved in {kept.name}")

    @contextmanager
    def guard_optional(self, stage: str) -> Iterator[None]:
        """Guard the building of a part of a report, so that the result line is still printed."""
        has_begun = False  # a context manager cannot skip its block
        try:
            with self.guarded(stage):
                has_begun = True
                yield
        except KeyboardInterrupt:
            # The request stays, so the next `interruption.leave()` ends the command.
            if not (has_begun and interruption.acknowledge()):
                raise


def _paragraph(text: str) -> Text:
    return Text(text, blank_before=True, blank_after=True)


def _diagnosed(
    diagnostics: Iterable[Diagnostic], code: int, *, after_failure: bool = False
) -> Iterator[Diagnosed]:
    for diagnostic, text in grouped(diagnostics, terminal_width(), after_failure=after_failure):
        yield Diagnosed(diagnostic, text, code)


def write_file(path: Path, text: str, mode: str = "w") -> None:
    """Write to a path that the user has named; `mode` is as for `open`. Raises SpecError."""
    with rejecting_unwritable(path):
        write_named(path, text, mode)


@contextmanager
def rejecting_unwritable(path: Path) -> Iterator[None]:
    """Turn an OSError in the block into a SpecError, which says that `path` cannot be written."""
    try:
        yield
    except OSError as error:
        reason = (error.strerror or type(error).__name__).lower()
        headline = f"cannot write `{path.as_posix()}`: {reason}"
        advice = "move that file away, or choose another directory"
        help = (advice,) if isinstance(error, ForeignFile) else ()
        raise SpecError([Diagnostic("unwritable-file", headline, help=help)]) from None
