"""Collects a command's output (text, JSON or CI reports) and determines its exit code."""

from __future__ import annotations

import json
import math
import os
import re
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from time import monotonic
from typing import TYPE_CHECKING, Any

from attrs import Factory

from modelcheck.commands.interruption import interruption
from modelcheck.commands.terminal import (
    AS_EXPECTED,
    BUG,
    INVALID_INPUT,
    NOT_AS_EXPECTED,
    NOT_DECIDED,
    OutputClosed,
    OutputLost,
    Printer,
    complain,
    report_bug,
    terminal_width,
    worst,
)
from modelcheck.diagnostics import Diagnostic, Severity, SpecError
from modelcheck.lazy_attrs import define
from modelcheck.model.stopping import TRACE_GRACE_SECONDS, OutOfTime, stopping_when
from modelcheck.report import snippet
from modelcheck.report.status import summary_line
from modelcheck.results.outcome import Outcome, PropertyResult
from modelcheck.results.result import Status
from modelcheck.text import visible

if TYPE_CHECKING:
    from modelcheck.report.ci.cases import Case

EXIT_CODES = {Status.PASS: AS_EXPECTED, Status.FAIL: NOT_AS_EXPECTED, Status.UNDECIDED: NOT_DECIDED}


def _now() -> float:
    return monotonic()


@define
class Console:
    """The output and exit code of one command. JSON and CI reports are written by `close`.

    seconds   the value of `--seconds`
    reports   the report files that `close` writes, by format
    codes     the exit codes of the results so far
    outcomes  the outcomes for the JSON document, by path
    files     ready-made JSON entries, by path, for results that are not in `outcomes`
    answer    JSON entries that replace the document's list of files
    selected  the number of checks or proofs that the command is to run, by path
    """

    printer: Printer
    format: str = "text"
    reports: dict[str, Path] = Factory(dict)
    codes: list[int] = Factory(list)
    outcomes: dict[str, list[Outcome]] = Factory(dict)
    files: dict[str, dict[str, Any]] = Factory(dict)
    answer: dict[str, Any] = Factory(dict)
    seconds: float | None = None
    selected: dict[str, int] = Factory(dict)
    _started: float = Factory(_now)
    _statuses: list[Status] = Factory(list)
    _finished: int = 0
    _cached: int = 0
    _errors: int = 0
    _remarks: list[str] = Factory(list)
    _needs_summary: bool = False
    _diagnostics: dict[str, Diagnostic] = Factory(dict)
    _cases: dict[object, Case] = Factory(dict)
    _begun: bool = False
    _has_printed: bool = False
    _apart: bool = False

    @property
    def as_json(self) -> bool:
        """True if the output format is JSON."""
        return self.format == "json"

    @property
    def wants_cases(self) -> bool:
        """True if a CI report was requested, so that test cases must be recorded."""
        return bool(self.reports) or self.format == "github"

    @property
    def code(self) -> int:
        """The command's exit code: the most severe code of the results so far."""
        return worst(self.codes)

    def count(self, outcome: Outcome) -> None:
        """Record the exit code of an outcome: as expected, not as expected, or undecided."""
        self.codes.append(EXIT_CODES[outcome.status])

    def heading(self, name: str) -> None:
        """Begin the results of a file. Its name is printed if the command has several files."""
        self._needs_summary = True
        if len(self.selected) > 1:
            self._apart = self._has_printed
            self.say(f"{visible(name)}:")

    def tally(self, status: Status, *, cached: bool = False, selected: bool = True) -> None:
        """Count a result line for the summary line, and record its exit code.

        cached    true if the result came from the verdict cache
        selected  false for an additional result, such as that of a larger instance
        """
        self.codes.append(EXIT_CODES[status])
        self._needs_summary = True
        self._statuses.append(status)
        self._finished += selected
        self._cached += cached

    def remark(self, text: str) -> None:
        """Append a phrase to the summary line, unless it is there already."""
        self._needs_summary = True
        if text not in self._remarks:
            self._remarks.append(text)

    def summarize(self) -> None:
        """Print the summary line. `close` does so if there are results and it was not done yet."""
        self._needs_summary = False
        errors = self._errors + self.codes.count(BUG)
        if INVALID_INPUT in self.codes:  # not every such error is a diagnostic
            errors = max(errors, 1)
        not_run = max(0, sum(self.selected.values()) - self._finished)
        # An interruption or a limit can also strike between results. The line must not then
        # read like a success.
        stopped = sys.exception() is not None or interruption.came or NOT_DECIDED in self.codes
        cached = [f"{self._cached:,} from the cache"] if self._cached else []
        line = summary_line(
            self._statuses,
            _now() - self._started,
            errors=errors,
            not_run=not_run,
            incomplete=stopped and not not_run and Status.UNDECIDED not in self._statuses,
            remarks=[*cached, *self._remarks],
        )
        self._apart = self._apart or len(self.selected) > 1
        self.say(line, blank_after=True)

    def record(self, case: Case) -> None:
        """Add a test case to the CI reports, replacing an earlier case for the same check."""
        self._cases[case.path, case.name, case.at.start if case.at else case.description] = case

    def empty_reports(self) -> bool:
        """Truncate the report files, so that no stale report survives a kill; false on failure."""
        for path in self.reports.values():
            with self.guarded(f"writing {path}"):
                write_file(path, "")
        return not self.codes

    def _write_reports(self) -> None:
        from modelcheck.commands.reports import completed, written

        files = dict(self.reports)
        if self.format == "github" and (summary := os.environ.get("GITHUB_STEP_SUMMARY")):
            files["summary"] = Path(summary)
        for format, path in files.items():
            with self.guarded(f"writing {path}"):
                text = written(format, completed(self._cases.values(), self.code))
                write_file(path, f"{text}\n", "a" if format == "summary" else "w")
        if self.format == "github" and (
            text := written(self.format, completed(self._cases.values(), self.code))
        ):
            self.printer.show(text)

    def close(self) -> None:
        """Print the summary line, and write the CI reports and the JSON document."""
        can_print = not isinstance(sys.exception(), OutputClosed | OutputLost)
        try:
            if self._needs_summary and can_print:
                with interruption.held():
                    self.summarize()
        finally:
            self._write_documents()

    def _write_documents(self) -> None:
        """Write the CI reports and the JSON document, holding back interrupts meanwhile."""
        if self.wants_cases:
            with interruption.held():
                self._write_reports()
        if not (self.as_json and self._begun):
            return
        from modelcheck.report import json_output

        # The document must be whole: only its optional parts are stopped (`if_time_allows`).
        with stopping_when(interruption.item_is_over, math.inf):
            document = json_output.document(self._diagnostics.values(), self.outcomes.items())
        by_path = dict(zip(self.outcomes, document.pop("files"), strict=True)) | self.files
        files = [{"path": path, **entry} for path, entry in by_path.items()]
        with interruption.held():
            self.printer.show(json.dumps(document | (self.answer or {"files": files}), indent=2))

    def say(self, text: str, *, blank_after: bool = False) -> None:
        """Print a text, unless the output format is JSON."""
        if self.format == "github":  # a quoted line or a file's name must be no workflow command
            text = re.sub(r"(?m)^\s*:(?=:\w)|##(?=\[)", r"\g<0> ", text)
        if not self.as_json:
            self.printer.show(f"\n{text}" if self._apart else text)
        self._apart, self._has_printed = blank_after, True

    def say_apart(self, text: str) -> None:
        """Print a text that is set apart from its neighbours by empty lines."""
        self._apart = self._has_printed
        self.say(text, blank_after=True)

    def report(self, diagnostics: Iterable[Diagnostic], code: int = INVALID_INPUT) -> None:
        """Print diagnostics without duplicates, and record the exit code `code` for errors."""
        for diagnostic in diagnostics:
            if diagnostic.severity is Severity.ERROR:
                self.codes.append(code)
            text = snippet.diagnostic(diagnostic, terminal_width())
            if text not in self._diagnostics:  # a wrong call is wrong for every check
                self._diagnostics[text] = diagnostic
                self._errors += diagnostic.severity is Severity.ERROR and code == INVALID_INPUT
                self.say_apart(text)
                if self.wants_cases:
                    from modelcheck.commands.reports import of_diagnostic

                    self.record(of_diagnostic(diagnostic, code))

    def show_findings(
        self,
        outcome: Outcome,
        findings: Sequence[PropertyResult],
        command: Callable[[str], str],
        notes: Callable[[PropertyResult], Sequence[str]] = lambda _: (),
        **how: Any,
    ) -> None:
        """Print property results with their traces, showing a shared trace only once.

        `command` returns the command line that shows the trace of a named property again.
        """
        if not findings:
            return
        from modelcheck.report import violation

        report = partial(violation.report, outcome, width=terminal_width())
        for group in violation.by_trace(findings):
            for number, each in enumerate(group):
                how |= {"command": command(each.name), "notes": notes(each)}
                self.say_apart(report(each, with_trace=number == 0, **how))

    def start_item(self) -> None:
        """Restart the `--seconds` time limit for the next piece of work."""
        interruption.start_item(self.seconds)

    @contextmanager
    def guarded(self, stage: str) -> Iterator[None]:
        """Catch and report any error in the `with` block, so that the command can continue."""
        self._begun = True
        try:
            with stopping_when(interruption.item_is_over, TRACE_GRACE_SECONDS):
                yield
        except OutOfTime:
            interruption.leave()
            self.codes.append(NOT_DECIDED)
            complain(f"stopped by --seconds: {stage}")
        except SpecError as spec_error:
            self.report(spec_error.diagnostics)
        except MemoryError:
            self.codes.append(NOT_DECIDED)
            complain(f"out of memory: {visible(stage)}")
        except (OutputClosed, OutputLost):
            raise
        except Exception as error:
            if "KeyboardInterrupt" in repr(error):  # ctypes wraps one that meets a native call
                raise KeyboardInterrupt from None
            self.codes.append(report_bug(stage, error))


def write_file(path: Path, text: str, mode: str = "w") -> None:
    """Write a text file, creating its directories; `mode` is as for `open`. Raises SpecError."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open(mode, encoding="utf-8", newline="\n") as file:
            file.write(text)
    except OSError as error:
        reason = (error.strerror or type(error).__name__).lower()
        headline = f"cannot write `{path.as_posix()}`: {reason}"
        raise SpecError([Diagnostic("unwritable-file", headline)]) from None
