"""`RunReporter`: how the runner's caller follows its work, stops it, and handles its errors."""

from __future__ import annotations

from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.explaining.adviser_loop import AdviceMonitor
from modelcheck.frontends.running.result import FileResult
from modelcheck.language.loading.file import File
from modelcheck.support.diagnostics import Diagnostic


class RunReporter(AdviceMonitor):
    """Receives the events of a run. This base class ignores them, and lets errors propagate."""

    # --- events, in the order in which they occur ---

    def check_started(self) -> None:
        """A check is about to be instantiated."""

    def warning(self, warning: Diagnostic) -> None:
        """The check has a warning that is known before its search, which may never end."""

    def searched(self, outcome: Outcome) -> None:
        """The check's own search has ended."""

    def verdict(self, file: File, outcome: CheckResult) -> None:
        """The outcome is ready to be shown. What follows can take longer than the search."""

    def check_finished(self, file: File, outcome: CheckResult) -> None:
        """This is the final outcome. It follows every `verdict`, even after an exception."""

    def file_finished(self, result: FileResult) -> None:
        """All selected checks of a file have run, or the run was interrupted."""

    # --- control ---

    def wanted(self) -> Wanted:
        """Return which runs of a check must be explained before its `verdict`."""
        return Wanted.UNEXPECTED
