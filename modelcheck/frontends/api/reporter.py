"""`Reporter`: how the user's code follows a public function, and ends it early."""

from __future__ import annotations

from modelcheck.core.results.result import Result
from modelcheck.support.recursion import users_recursion_limit


class Reporter:
    """Follows the work of a function that takes `reporter`. Override the methods that you need.

    The work waits while a method runs, and a method may be called from another thread than yours.
    """

    def progress(self, stage: str, done: int, total: int | None) -> None:
        """Receive the state of the work, often many times a second.

        stage  what is being done, in a few words for display
        done   the states, runs, events, steps or other items that the stage has finished; 0 if it
               counts nothing
        total  the number of all its items; None if that is not known
        """

    def partial_result(self, result: Result) -> None:
        """Receive what is known so far, before further work that may take long."""

    def should_stop(self) -> bool:
        """Return true to end the work as a time limit would.

        It is asked after each `progress`, and also during work that has no progress to report.
        """
        return False


class Relay:
    """Passes the events of one call to the user's reporter, under the user's recursion limit."""

    def __init__(self, reporter: Reporter | None) -> None:
        if reporter is not None and not isinstance(reporter, Reporter):
            raise TypeError(f"`reporter` must be a modelcheck.Reporter, not {reporter!r}")
        self._reporter = reporter
        self._has_reported = False
        self.is_stopped = False

    def progress(self, stage: str, done: int = 0, total: int | None = None) -> None:
        """Report progress, unless the reporter has asked to stop."""
        if self._reporter is not None and not self.is_stopped:
            with users_recursion_limit():
                self._reporter.progress(stage, done, total)
            self._has_reported = True
            self.should_stop()

    def should_stop(self) -> bool:
        """Return true once the reporter has asked to stop. That also ends all later stages."""
        if self._reporter is not None and self._has_reported and not self.is_stopped:
            with users_recursion_limit():
                if self._reporter.should_stop():
                    self.is_stopped = True
        return self.is_stopped

    def partial_result(self, result: Result) -> None:
        """Report a result to which more will be added."""
        if self._reporter is not None:
            with users_recursion_limit():
                self._reporter.partial_result(result)
