"""Shows any result: as the command's report, as one line for `repr`, or as a picture."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.caveats import Gap
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.expectations import fails_as_expected, is_sampled
from modelcheck.core.results.outcome import VIOLATED, Outcome
from modelcheck.core.results.proof import ProofResult, ProofResults
from modelcheck.core.results.result import Result, Status
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.core.results.sample import SimulationResult
from modelcheck.core.results.selection import leading_run, unexpected_violations
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.explaining.runs.results import explain_result
from modelcheck.frontends.running.proof_report import proof_report
from modelcheck.frontends.running.reports import (
    columns_of,
    vacuity_gap_report,
    vacuity_line,
    whole_report,
)
from modelcheck.frontends.running.result import FileResult
from modelcheck.language.loading.file import File, LoadedCheck
from modelcheck.report import snippet
from modelcheck.report.caveats import file_notes
from modelcheck.report.checks.finding_picture import picture_of_finding
from modelcheck.report.checks.report import check_report, simulation_report
from modelcheck.report.checks.search_notes import search_notes
from modelcheck.report.reports import Report, ReportOptions, ShownRuns
from modelcheck.report.status import SAMPLED, XFAIL
from modelcheck.report.warning_text import grouped
from modelcheck.support.diagnostics import Diagnostic, Severity, SpecError
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.text import WIDTH, plural, wrap


@deep_recursion()
def describe(what: Result | SpecError | Diagnostic, *, width: int = WIDTH) -> str:
    """Format a result or an error as the command line does, without a final newline.

    `width` is the number of columns; `str(result)` is the same report at a fixed width.
    Raises TypeError for any other object.
    """
    match what:
        case SpecError():
            return snippet.diagnostics(what.diagnostics, width)
        case Diagnostic():
            return snippet.diagnostic(what, width)
        case ProofResults():
            proofs = (describe(result, width=width) for result in what)
            return _below(what.warnings, "\n\n".join(proofs), width)
        case FileResult():
            return _file_text(what, width)
        case Outcome(check=LoadedCheck(file=file, settings=Settings() as settings)):
            return _check_text(
                explain_runs(CheckResult.of(what), Wanted.LEADING), file, settings, width
            )
        case _:
            return _report(what, ReportOptions(width, line_width=width)).text(width)


@deep_recursion()
def headline(result: Result) -> str:
    """Return what a result is about, and its verdict, in one line."""
    match result:
        case FileResult():
            phrases = [_with_status(outcome) for outcome in result.outcomes.values()]
            vacuity = _vacuity_phrase(result.vacuity, result.vacuity_gap)
            return f"{result.file.path}: {'; '.join(phrases)}{vacuity}"
        case ProofResults():
            return "; ".join(map(headline, result)) or "no proofs"
        case CheckResult(file_warnings=warnings, vacuity_gap=gap) if warnings or gap is not None:
            return headline(_without_vacuity(result)) + _vacuity_phrase(warnings, gap)
        case CheckResult(larger_instances=grown) if grown is not None and grown.failed is not None:
            _, failed = grown.failed  # the check's own instance holds, which would explain nothing
            return headline(failed)
    report = _report(result, ReportOptions(details=False, problems=False, data=False))
    # The caller puts the status in front, so the word would occur twice.
    return f"{report.name}: {report.summary.removeprefix('undecided: ')}"


def _with_status(outcome: Outcome) -> str:
    """Name a check in the headline of its file. Only one that has not passed needs its verdict."""
    word = SAMPLED if is_sampled(outcome) else outcome.status.name
    return f"{word} {outcome.check.name if outcome else headline(outcome)}"


def _without_vacuity(outcome: CheckResult) -> CheckResult:
    return evolve(outcome, file_warnings=(), vacuity_gap=None)


def _vacuity_phrase(diagnostics: Sequence[Diagnostic], gap: Gap | None) -> str:
    errors = sum(diagnostic.severity is Severity.ERROR for diagnostic in diagnostics)
    if errors:
        return f"; {plural(errors, 'vacuity error')}"
    return "" if gap is None else f"; {gap.description}"


@deep_recursion()
def picture(result: Result) -> str | None:
    """Draw the counterexample of a result as an SVG document; None if there is none to draw."""
    match result:
        case FileResult():
            # An expected counterexample would make a file that has passed look like a failure.
            failed = (
                outcome for outcome in result.outcomes.values() if outcome.status is Status.FAIL
            )
            return next(filter(None, map(_outcome_picture, failed)), None)
        case Outcome():
            return _outcome_picture(result)
        case SimulationResult():
            return _outcome_picture(result.outcome)
    from modelcheck.conformance.drive.report import picture as drive_picture
    from modelcheck.conformance.drive.result import DriveResult

    if isinstance(result, DriveResult) and result.failure is not None:
        return drive_picture(result)
    return None


def _outcome_picture(outcome: Outcome) -> str | None:
    from modelcheck.report.trace.picture.svg import svg

    outcome = explain_runs(outcome, Wanted.LINE)
    run = leading_run(outcome)
    if run is None or run.result.trace is None or run.result.verdict not in VIOLATED:
        return None
    # If the check has not passed, an expected violation is not the reason.
    if not (fails_as_expected(outcome) or unexpected_violations(outcome)):
        return None
    subtitle = f"{XFAIL if outcome else outcome.status.name}  {outcome.check.name}"
    drawn = picture_of_finding(run.outcome.check, explain_result(run.outcome.check, run.result))
    return svg(drawn, subtitle, notes=search_notes(outcome, run))


def _file_text(result: FileResult, width: int) -> str:
    path = result.file.path
    layout = ReportOptions(width, line_width=width, declared=False)
    columns = columns_of(result.file, list(result.outcomes))
    outcomes = list(result.outcomes.values())
    lines = []
    recaps = []
    shown_runs = ShownRuns()
    for outcome in outcomes:
        report = whole_report(path, outcome, result.options, layout, columns)
        if reference := shown_runs.reference(report):
            report = evolve(report, line=f"{report.line}\n{reference}", details=report.details[1:])
        # Warnings are shown once, for the whole file.
        lines.append(evolve(report, diagnostics=()).text(width))
        if report.details:
            lines.append("")
        if report.recap and len(outcomes) > 1:
            recaps.append(report.recap)
    for note in (*file_notes(outcomes), *result.base_notes):
        lines += wrap(note, width, "  ")
    text = "\n".join(lines).rstrip()
    text = _with_vacuity(
        text, path, result.vacuity, result.vacuity_gap, width, has_failed=result.has_failed_check
    )
    text = _below([found for found in result.warnings if found not in result.vacuity], text, width)
    return "\n".join([text, "", *recaps]) if recaps else text


def _check_text(outcome: CheckResult, file: File, settings: Settings, width: int) -> str:
    options = CheckOptions(settings=settings)
    # A vacuity error has a result line of its own, so it must not change that of the check.
    own = _without_vacuity(outcome)
    text = whole_report(file.path, own, options, ReportOptions(width, line_width=width)).text(width)
    early = [found for found in outcome.file_warnings if found in file.warnings]
    late = [found for found in outcome.file_warnings if found not in early]
    has_failed = own.status is Status.FAIL
    text = _with_vacuity(text, file.path, late, outcome.vacuity_gap, width, has_failed=has_failed)
    return _below(early, text, width)


def _below(warnings: Sequence[Diagnostic], text: str, width: int) -> str:
    """Put a report below the warnings that need no search."""
    return "\n\n".join([*(shown for _, shown in grouped(warnings, width)), text])


def _with_vacuity(
    text: str,
    path: str,
    warnings: Sequence[Diagnostic],
    gap: Gap | None,
    width: int,
    *,
    has_failed: bool,
) -> str:
    paragraphs = [text, *(shown for _, shown in grouped(warnings, width, after_failure=has_failed))]
    if line := vacuity_line(path, warnings, 'vacuity="error"', width):
        paragraphs.append(line)
    if gap is not None:
        paragraphs.append(vacuity_gap_report(path, gap, width).line)
    return "\n\n".join(paragraphs)


def _report(result: Result, options: ReportOptions) -> Report:
    """Build a result's report for its text alone: without a path, and without commands."""
    match result:
        case Outcome():
            return check_report(explain_runs(result, options.wanted), options, "", lambda _: "")
        case SimulationResult():
            return simulation_report(result, options, "", lambda _: "")
        case ProofResult():
            return proof_report(result, options, "", None, "")
    # Whoever only checks and proves should not wait for these packages to load.
    from modelcheck.auditing.report.audit_report import audit_report
    from modelcheck.auditing.result import Audit
    from modelcheck.conformance.drive.report import drive_report
    from modelcheck.conformance.drive.result import DriveResult
    from modelcheck.conformance.logs.report import log_report
    from modelcheck.conformance.logs.result import LogResult

    match result:
        case Audit():
            return audit_report(result, options, lambda _check, _property: "")
        case LogResult():
            return log_report(result, options, "")
        case DriveResult():
            return drive_report(result, options, "")
    raise TypeError(f"cannot describe a {type(result).__name__}")
