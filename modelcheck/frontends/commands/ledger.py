"""`Ledger`: the events of a command, from which its exit code, summary and documents follow."""

from __future__ import annotations

from collections.abc import Iterable
from time import monotonic
from typing import Any, Final

from modelcheck.core.results.result import Status
from modelcheck.frontends.commands.events import (
    Answer,
    Counted,
    Diagnosed,
    Event,
    ExitCode,
    FileData,
    Listed,
    Milestone,
    Noted,
    Remark,
    Selected,
    Skipped,
    Text,
)
from modelcheck.frontends.commands.terminal import (
    AS_EXPECTED,
    BUG,
    INVALID_INPUT,
    NOT_AS_EXPECTED,
    NOT_DECIDED,
    worst,
)
from modelcheck.report import json_output
from modelcheck.report.reports import Report, diagnostic_report
from modelcheck.report.status import summary_line
from modelcheck.support.diagnostics import Severity

EXIT_CODES = {Status.PASS: AS_EXPECTED, Status.FAIL: NOT_AS_EXPECTED, Status.UNDECIDED: NOT_DECIDED}


class Ledger:
    """A list of events that only grows, so that nothing can take back a failure.

    `enter` is the only method that changes it. The others take time linear in its length.
    """

    def __init__(self) -> None:
        self._events: Final[list[Event]] = []
        self._started: Final = monotonic()

    def enter(self, events: Iterable[Event]) -> None:
        """Append events."""
        self._events.extend(events)

    def __len__(self) -> int:
        return len(self._events)

    def since(self, length: int) -> list[Event]:
        """Return the events that were entered after the ledger had this length."""
        return self._events[length:]

    def _all[E](self, kind: type[E]) -> list[E]:
        return [event for event in self._events if isinstance(event, kind)]

    # --- the exit code ---

    def exit_code(self) -> int:
        """Return the most severe exit code so far."""
        return worst(self._codes())

    def bug_count(self) -> int:
        """Return the number of internal errors so far."""
        return sum(event.code == BUG for event in self._all(ExitCode))

    def _codes(self) -> set[int]:
        codes = {event.code for event in self._all(ExitCode)}
        codes |= {EXIT_CODES[event.report.status] for event in self._all(Counted)}
        codes |= {event.code for event in self._all(Diagnosed) if _is_error(event)}
        return codes

    # --- the summary ---

    def selected(self) -> dict[str, int]:
        """Return the number of checks or proofs that the command is to run, by path."""
        return {
            path: count for event in self._all(Selected) for path, count in event.counts.items()
        }

    def needs_summary(self) -> bool:
        """Return true if a file, a result or a remark has come since the last summary."""
        for event in reversed(self._events):
            if event is Milestone.SUMMARIZED:
                return False
            if event is Milestone.FILE_STARTED or isinstance(event, Counted | Remark):
                return True
        return False

    def summary(self, *, is_interrupted: bool) -> Text:
        """Return the summary line, after a line for each failure if there are several results."""
        counted = self._all(Counted)
        reports = [event.report for event in counted]
        statuses = [report.status for report in reports]
        selected = self.selected()
        not_run = max(0, sum(selected.values()) - sum(event.is_selected for event in counted))
        # An interruption or a limit can also strike between results. The line must not then
        # read like a success.
        stopped = is_interrupted or NOT_DECIDED in self._codes()
        remarks = list(dict.fromkeys(remark.text for remark in self._all(Remark)))
        if cached := sum(report.cached for report in reports):
            remarks.insert(0, f"{cached:,} from the cache")
        line = summary_line(
            statuses,
            monotonic() - self._started,
            expected_failures=sum(report.is_expected_failure for report in reports),
            sampled=sum(report.is_sampled for report in reports),
            errors=self._error_count(),
            not_run=not_run,
            incomplete=stopped and not not_run and Status.UNDECIDED not in statuses,
            remarks=remarks,
        )
        recaps = [report.recap for report in reports if report.recap and len(reports) > 1]
        follows_other_results = len(selected) > 1 or bool(recaps)
        return Text("\n".join([*recaps, line]), follows_other_results, blank_after=True)

    def _error_count(self) -> int:
        diagnostics = self._distinct_diagnostics().values()
        rejections = sum(
            _is_error(diagnosed) and diagnosed.code == INVALID_INPUT for diagnosed in diagnostics
        )
        count = rejections + self.bug_count()
        # Not every invalid input has a diagnostic.
        return max(count, 1) if INVALID_INPUT in self._codes() else count

    # --- the CI files and the JSON document ---

    def has_started_work(self) -> bool:
        """Return false while only the command line was read, which gives no JSON document."""
        return any(event is Milestone.WORK_STARTED for event in self._events)

    def skipped(self) -> dict[str, str]:
        """Return why each skipped file was not examined, by path."""
        return {event.path: event.reason for event in self._all(Skipped)}

    def noted(self) -> list[Noted]:
        """Return the notes for GitHub and the HTML report."""
        return self._all(Noted)

    def replaceable_report(self, path: str, name: str) -> Report | None:
        """Return the latest report of a check or proof; None if there is none, or it is final."""
        for event in reversed(self._all(Listed)):
            if (event.report.path, event.report.name) == (path, name):
                return None if event.is_final else event.report
        return None

    def reports(self) -> list[Report]:
        """Return the latest report of each result and diagnostic, in the order of their first."""
        diagnostics = self._distinct_diagnostics()
        reports: dict[int, Report] = {}  # by the position of the first event about each
        replaceable: dict[tuple[str, str], int] = {}
        for position, event in enumerate(self._events):
            if isinstance(event, Listed):
                subject = event.report.path, event.report.name
                first = replaceable.pop(subject, position)
                reports[first] = event.report
                if not event.is_final:
                    replaceable[subject] = first
            elif isinstance(event, Diagnosed) and diagnostics[event.key] is event:
                reports[position] = _report_of_diagnostic(event)
        return list(reports.values())

    def answer(self) -> dict[str, Any]:
        """Return the latest value of each key of an `Answer`."""
        return {answer.key: answer.value for answer in self._all(Answer)}

    def json_document(self) -> dict[str, Any]:
        """Merge all data into the answer if there is one, or else into an entry for each file."""
        answer = self.answer()
        files: dict[str, dict[str, Any]] = {}
        parts: list[FileData | Report] = [*self._all(FileData), *self.reports()]
        for part in parts:
            for key, value in part.data.items():
                entry = answer or files.setdefault(part.path, {})
                entry[key] = entry.get(key, []) + value if isinstance(value, list) else value
        results = answer or {"files": [{"path": path, **entry} for path, entry in files.items()]}
        if skipped := self.skipped():
            results["skipped"] = [{"path": path, "reason": why} for path, why in skipped.items()]
        diagnostics = (diagnosed.diagnostic for diagnosed in self._distinct_diagnostics().values())
        return json_output.document(diagnostics, results)

    def _distinct_diagnostics(self) -> dict[str, Diagnosed]:
        first: dict[str, Diagnosed] = {}
        for diagnosed in self._all(Diagnosed):
            first.setdefault(diagnosed.key, diagnosed)
        return first


def _is_error(event: Diagnosed) -> bool:
    return event.diagnostic.severity is Severity.ERROR


def _report_of_diagnostic(event: Diagnosed) -> Report:
    if not _is_error(event):
        return diagnostic_report(event.diagnostic, Status.PASS, "warning")
    if event.code == NOT_AS_EXPECTED:  # a finding, not a file that cannot be read
        return diagnostic_report(event.diagnostic, Status.FAIL, None)
    return diagnostic_report(event.diagnostic, Status.UNDECIDED, "error")
