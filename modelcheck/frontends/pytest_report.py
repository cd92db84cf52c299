"""The HTML report of the pytest plugin, which lists what `check` and `prove` would list.

Under xdist, the tests run in workers, and only the controller writes. So the entries of a test
travel with pytest's report of that test, as JSON text.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from pathlib import Path

import pytest

from modelcheck.core.results.result import Status
from modelcheck.frontends.browse.page import Document
from modelcheck.frontends.browse.static_report import RED, entry, report_entry, write_report
from modelcheck.language.loading.shipped import SUFFIX
from modelcheck.report.reports import Report, diagnostic_report
from modelcheck.support.diagnostics import Diagnostic, Severity

_AFTER_THE_RESULTS = 1 << 62


def diagnostic_entries(
    diagnostics: Iterable[Diagnostic], *, are_findings: bool = False
) -> list[Document]:
    """Build the entries of warnings and errors.

    are_findings  true if an error is a verdict, such as vacuity, and not a file that is rejected
    """

    def report(found: Diagnostic) -> Document:
        if found.severity is not Severity.ERROR:
            return report_entry(diagnostic_report(found, Status.PASS, "warning"))
        if are_findings:
            return report_entry(diagnostic_report(found, Status.FAIL, None))
        return report_entry(diagnostic_report(found, Status.UNDECIDED, "error"))

    return list(map(report, diagnostics))


def attach(
    report: pytest.TestReport | pytest.CollectReport, entries: Sequence[Document], position: int = 0
) -> None:
    """Send entries to the `HtmlReport`. `position` is that of the test among those of its file."""
    report.modelcheck_entries = json.dumps([position, entries])  # type: ignore[union-attr]


class HtmlReport:
    """The hooks that collect the entries, and write the report. A worker of xdist has none."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._entries: dict[str, list[Document]] = {}  # by the id of a test or a file
        self._positions: dict[str, int] = {}

    def add_vacuity(self, nodeid: str, found: Iterable[Diagnostic], gap: Report | None) -> None:
        """List what all checks of a file show together, or why that was not examined."""
        self._entries[nodeid] = diagnostic_entries(found, are_findings=True)
        self._entries[nodeid] += [] if gap is None else [report_entry(gap)]

    def pytest_sessionstart(self) -> None:
        """Replace an earlier report at once, so that it does not survive a kill."""
        self._write(is_finished=False)

    def pytest_runtest_logreport(self, report: pytest.TestReport | pytest.CollectReport) -> None:
        """Keep the entries of a test. One that has failed without a result becomes an error."""
        nodeid = report.nodeid
        if attached := getattr(report, "modelcheck_entries", None):
            self._positions[nodeid], self._entries[nodeid] = json.loads(attached)
        path, _, name = nodeid.partition("::")
        entries = self._entries.get(nodeid, [])
        is_red = any(listed["status"] in RED for listed in entries)
        # A test can fail although its check has passed, as when warnings are errors.
        if report.failed and path.endswith(SUFFIX) and not is_red:
            text = report.longreprtext
            error = entry(path, name or "file", "error", text.partition("\n")[0], text=text)
            notices = (listed for listed in entries if listed["status"] in ("warning", "note"))
            self._entries[nodeid] = [error, *notices]

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        """Keep the errors of a file that cannot be loaded."""
        self.pytest_runtest_logreport(report)

    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        """Write the report."""
        has_stopped = session.shouldstop or session.shouldfail
        has_run = exitstatus in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED)
        self._write(is_finished=has_run and not has_stopped)

    def _write(self, *, is_finished: bool) -> None:
        def place(nodeid: str) -> tuple[str, int, str]:
            position = self._positions.get(nodeid, _AFTER_THE_RESULTS)
            return nodeid.partition("::")[0], position, nodeid

        # The order in which workers finish must not show.
        nodes = sorted(self._entries, key=place)
        entries = [listed for nodeid in nodes for listed in self._entries[nodeid]]
        entries += [] if is_finished else [entry("", "pytest", "undecided", "did not finish")]
        try:
            write_report(self._path, "modelcheck report", entries)
        except OSError as error:
            reason = f"cannot write `{self._path}`: {error.strerror}"
            raise pytest.UsageError(f"modelcheck_html: {reason}") from None
