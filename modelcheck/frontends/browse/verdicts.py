"""The results of the checks and proofs that `modelcheck browse` has run on the current files.

The server does one thing at a time. So a page asks for the checks one by one, with `advance`, and
any other page may interrupt that. An interrupted search has no result, and is started again.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from typing import TypeAlias

from attrs import Factory

from modelcheck.core.model.model import Check
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.expectations import expected_failures, fails_as_expected
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.core.results.result import Status
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.frontends.browse.documents import outcome_word, report_status
from modelcheck.frontends.browse.page import Document
from modelcheck.frontends.browse.proof_pages import PROOF
from modelcheck.frontends.browse.served_files import ServedFiles, Version
from modelcheck.frontends.browse.time_limit import TimeLimit, lacked_time
from modelcheck.frontends.running.records import with_place
from modelcheck.language.loading.file import File
from modelcheck.report.checks import summary
from modelcheck.report.reasons import reason_text
from modelcheck.report.reports import Report
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.lazy_attrs import define
from modelcheck.support.stopping import OutOfTime

Search: TypeAlias = Callable[[Check], Outcome]

Prove: TypeAlias = Callable[[File, str, Settings], Report]
"""Runs the proof of this name, and returns its report with the pages. Raises SpecError."""

Examine: TypeAlias = Callable[[File, Sequence[Outcome]], Sequence[Diagnostic]]
"""Returns all warnings about a file, given the outcomes of all its checks."""

_KEPT = 256  # outcomes
_UNFINISHED = "error", "it did not finish; see the terminal in which `modelcheck browse` is running"
_OUT_OF_TIME = "undecided", reason_text(UndecidedReason.NO_TIME)


@define
class _FileResults:
    """The results of one version of a file.

    checks   by `names_in` the file, a status and a summary; None until it has run
    earlier  by name, the last status that a check had before this version
    error    why the file cannot be checked; "" if it can
    warnings those about the text, until the outcomes of all checks are examined together
    """

    stamp: str
    checks: dict[str, tuple[str, str] | None]
    earlier: dict[str, str] = Factory(dict)
    error: str = ""
    outcomes: dict[str, Outcome] = Factory(dict)
    warnings: Sequence[Diagnostic] = ()
    is_examined: bool = False

    @property
    def waiting(self) -> list[str]:
        """The names of the checks that have not run."""
        return [name for name, result in self.checks.items() if result is None]

    @property
    def has_work(self) -> bool:
        """True until all checks have run and were examined."""
        return not self.error and (bool(self.waiting) or not self.is_examined)


class Verdicts:
    """Runs checks, and remembers their results until their file is saved.

    files        all checks are run of those that the user has named or saved; of the others, only
                 the checks that the user opens
    run_check    runs a check as `modelcheck check` does
    prove        None if proofs are not run
    should_stop  true if the current search is being interrupted
    """

    def __init__(
        self,
        files: ServedFiles,
        run_check: Search,
        prove: Prove | None,
        examine: Examine,
        should_stop: Callable[[], bool],
        time_limit: TimeLimit,
    ) -> None:
        self._files = files
        self._run_check = run_check
        self._prove = prove
        self._examine = examine
        self._should_stop = should_stop
        self._time_limit = time_limit
        self._proofs: dict[tuple[object, ...], Report] = {}
        self._outcomes: dict[tuple[object, ...], Outcome] = {}
        self._results: dict[str, _FileResults] = {}

    @property
    def followed(self) -> list[str]:
        """The names of the files all of whose checks are run."""
        return list(dict.fromkeys([*self._files.named, *sorted(self._files.saved)]))

    def outcome(self, version: Version, check: Check, search: Search) -> Outcome:
        """Search a check of a file, unless that has been done with enough time, or the same."""
        key = version.stamp, check.name, check.model.settings, check.expectations, search
        timed = *key, self._time_limit.seconds
        if (outcome := self._outcomes.get(key, self._outcomes.get(timed))) is not None:
            return outcome
        outcome = search(check)
        with suppress(OutOfTime):  # the verdict stands without the message of its violation
            outcome = explain_runs(outcome, Wanted.LINE)
        self._keep(self._outcomes, timed if lacked_time(outcome) else key, outcome)
        return outcome

    def proof(self, name: str, version: Version, proof: str, settings: Settings) -> Report:
        """Run a proof of the file `name`, unless that has been done. Raises SpecError."""
        assert self._prove is not None
        key = version.stamp, proof, settings
        timed = *key, self._time_limit.seconds
        if (report := self._proofs.get(key, self._proofs.get(timed))) is None:
            report = self._prove(version.file, proof.removeprefix(PROOF), settings)
            self._keep(self._proofs, timed if report.status is Status.UNDECIDED else key, report)
        if not (settings or self._should_stop()):
            results = self._of_version(name, version)
            results.checks[proof] = report_status(report), report.summary
        return report

    def _keep[Value](
        self, known: dict[tuple[object, ...], Value], key: tuple[object, ...], value: Value
    ) -> None:
        if not self._should_stop():
            if len(known) == _KEPT:
                del known[next(iter(known))]
            known[key] = value

    def names_in(self, file: File) -> list[str]:
        """Return the names of a file's checks, and then of its `proof` blocks.

        Raises SpecError if it has neither.
        """
        try:
            proofs = [] if self._prove is None else [PROOF + proof.name for proof in file.proofs]
        except SpecError:  # the checks do not need the proof file. This entry gets its error
            proofs = [f"{PROOF}file"]
        if not proofs:
            file.require_checks()
        return [*file, *proofs]

    def note(self, name: str, version: Version, outcome: Outcome) -> None:
        """Remember the outcome of a check that had the file's own settings."""
        if self._should_stop():
            return
        results = self._of_version(name, version)
        results.checks[outcome.check.name] = _result(outcome)
        results.outcomes[outcome.check.name] = outcome

    def warnings(self, name: str) -> Sequence[Diagnostic]:
        """Return the warnings about a file that are known so far."""
        results = self._current(name)
        return () if results is None else results.warnings

    def is_pending(self, name: str) -> bool:
        """Return true if `advance` has work to do for a file."""
        results = self._current(name)
        return name in self.followed and (results is None or results.has_work)

    def advance(self, name: str) -> None:
        """Run the next check of a file, if one is pending."""
        if not self.is_pending(name):
            return
        stamp = self._files.stamp(name)
        try:
            version = self._files.current(name)
            if version.file.protocol is None:  # a library, which `check FOLDER` skips too
                self._begin(name, version.stamp, []).is_examined = True
                return
            results = self._of_version(name, version)
        except SpecError as error:
            self._begin(name, stamp, []).error = with_place(error)
            return
        if not results.waiting:
            try:
                results.warnings = self._examine(version.file, list(results.outcomes.values()))
            finally:
                results.is_examined = not self._should_stop()
        for check in results.waiting[:1]:
            result = _UNFINISHED  # or else a search that always crashes would be repeated forever
            try:
                if check.startswith(PROOF):
                    report = self.proof(name, version, check, Settings())
                    result = report_status(report), report.summary
                else:
                    outcome = self.outcome(version, version.file[check], self._run_check)
                    result = _result(outcome)
                    results.outcomes[check] = outcome
            except SpecError as error:
                result = "error", with_place(error)
            except OutOfTime:
                result = _OUT_OF_TIME
            finally:
                if not self._should_stop():
                    results.checks[check] = result

    def error(self, name: str) -> str:
        """Return why a file cannot be checked; "" if no reason is known."""
        results = self._current(name)
        return "" if results is None else results.error

    def of(self, name: str, checks: Collection[str]) -> list[Document]:
        """Describe the results of these checks, and of the file's other known proofs.

        It loads and searches nothing.
        """
        results = self._current(name) or _FileResults("", {})
        missing = "waiting" if self.is_pending(name) else "not run", ""
        described = []
        for check in dict.fromkeys([*checks, *(n for n in results.checks if n.startswith(PROOF))]):
            status, text = results.checks.get(check) or missing
            is_new = bool(text) and results.earlier.get(check, status) != status
            outcome = results.outcomes.get(check)
            described.append(
                {"name": check, "status": status, "summary": text, "is_new": is_new}
                | {"is_repaired": outcome is not None and _is_repaired(outcome)}
            )
        return described

    def _current(self, name: str) -> _FileResults | None:
        results = self._results.get(name)
        return results if results and results.stamp == self._files.stamp(name) else None

    def _of_version(self, name: str, version: Version) -> _FileResults:
        results = self._begin(name, version.stamp, self.names_in(version.file))
        results.warnings = results.warnings or version.file.warnings
        return results

    def _begin(self, name: str, stamp: str, checks: Collection[str]) -> _FileResults:
        """Return the results of a version of a file; they replace those of any other."""
        old = self._results.get(name, _FileResults("", {}))
        if old.stamp != stamp:
            statuses = {check: result[0] for check, result in old.checks.items() if result}
            self._results[name] = _FileResults(stamp, dict.fromkeys(checks), old.earlier | statuses)
        return self._results[name]


def _is_repaired(outcome: Outcome) -> bool:
    """Return true if a check fails only because the failure that it expects is gone."""
    expects_failure = bool(expected_failures(outcome.check.expectations))
    return outcome.status is Status.FAIL and expects_failure and outcome.verdict == "holds"


def _result(outcome: Outcome) -> tuple[str, str]:
    status = outcome_word(outcome)
    text = summary.result_text(outcome, is_brief=True)
    if not outcome:  # "holds" alone would contradict the status
        text = "; ".join(
            [text, *(f"not examined: {gap.description}" for gap in outcome.caveats.open)]
        )
    return "expected failure" if fails_as_expected(outcome) else status, text
