"""Builds the reports of what the runner has found, with the commands that reproduce it."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.core.results.caveats import Gap
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.result import Status
from modelcheck.core.results.selection import leading_run, unexpected_violations
from modelcheck.explaining.lint.lint import no_fairness
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.report.caveats import declared_lines
from modelcheck.report.checks import summary, words
from modelcheck.report.checks.report import check_report
from modelcheck.report.checks.result_notes import further_searches_lines
from modelcheck.report.reports import Report, ReportOptions, with_own_problem
from modelcheck.report.status import INDENT, UNALIGNED, Columns, result_line
from modelcheck.support.diagnostics import Diagnostic, Severity
from modelcheck.support.text import command_line, plural, visible, wrap


def columns_of(file: File, names: Sequence[str]) -> Columns:
    """Return the columns that align the result lines of these checks."""
    checks = {check.name: check for check in file.checks if check.name in names}
    expected = ((name, check.expectations) for name, check in checks.items())
    inherited = {
        name: checks[check.like].settings
        for name, check in checks.items()
        if check.like is not None and check.like in checks
    }
    return evolve(summary.columns_for(expected, file.reachable), inherited=inherited)


def verdict_report(
    path: str,
    outcome: Outcome,
    options: CheckOptions,
    layout: ReportOptions,
    columns: Columns = UNALIGNED,
) -> Report:
    """Build the report of a check, without the text about other sizes.

    Its line lacks the limits and the declared assumptions: the caller adds the `file_notes`.
    """
    called = shipped.called(path)
    unfair = no_fairness(outcome.check)
    report = check_report(
        outcome,
        evolve(layout, declared=False),
        path,
        partial(options.command_for, called, outcome),
        columns=evolve(columns, inherited={}) if options.stats else columns,
        is_brief=not options.stats,
        stats=options.stats,
        warnings=() if unfair is None else (unfair,),
    )
    if report.details and outcome.failed_modules and outcome.check.model.changes:
        command = command_line(["modelcheck", "matrix", called, outcome.check.name, *options.words])
        hint = f"{INDENT}to look for a repair: {visible(command)}"
        report = evolve(report, line=f"{report.line}\n{hint}")
    if outcome.as_expected is False:
        report = evolve(report, recap=_recap(called, outcome))
    return report


def _recap(called: str, outcome: Outcome) -> str:
    """Say in one line what has failed."""
    run = leading_run(outcome) if unexpected_violations(outcome) else None
    failure = "; ".join(words.unmet(outcome)) if run is None else words.run_title(run)
    return visible(f"FAILED {called} {outcome.check.name}: {failure}")


def whole_report(
    path: str,
    outcome: CheckResult,
    options: CheckOptions,
    layout: ReportOptions,
    columns: Columns = UNALIGNED,
) -> Report:
    """Build a report whose text has all that the command prints, piece by piece, about a check."""
    # The first line is about the check's own instance, even if a larger one fails.
    report = verdict_report(path, evolve(outcome, larger_instances=None), options, layout, columns)
    notes = declared_lines(outcome) if layout.declared else []
    if layout.line_width is not None:
        notes = [part for note in notes for part in wrap(note, layout.line_width, f"{INDENT}  ")]
    line = "\n".join([report.line, *notes, *further_searches_lines(outcome)])
    report = evolve(report, status=outcome.status, line=line)
    if (failed := failed_larger_instance(outcome, options)) is not None:
        larger = verdict_report(path, *failed, layout)
        report = evolve(
            report,
            line=f"{line}\n{larger.line}",
            details=(*report.details, *larger.details),
            recap=larger.recap,
        )
    return report


def failed_larger_instance(
    outcome: CheckResult, options: CheckOptions
) -> tuple[Outcome, CheckOptions] | None:
    """Return the outcome of the larger instance that fails, and the options that select it."""
    grown = outcome.larger_instances
    if grown is None or grown.failed is None:
        return None
    sizes, failed = grown.failed
    changed = grown.start.changes_to(dict(zip(grown.names, sizes, strict=True)))
    return failed, options.with_settings(changed)


def vacuity_gap_report(path: str, gap: Gap, width: int | None) -> Report:
    """Build the additional, undecided result of a file whose vacuity could not be examined."""
    line = result_line(Status.UNDECIDED, shipped.called(path), gap.description, width=width)
    report = Report(
        path,
        name="vacuity analysis",  # no check can have this name
        status=Status.UNDECIDED,
        summary=gap.description,
        line=line,
        data={"vacuity": "undecided"},
    )
    return with_own_problem(report)


def vacuity_line(path: str, found: Sequence[Diagnostic], option: str, width: int | None) -> str:
    """Return the result line for vacuity errors, which belong to no single check; "" if none.

    option  the setting that has made them errors, as the user writes it
    """
    errors = sum(diagnostic.severity is Severity.ERROR for diagnostic in found)
    if not errors:
        return ""
    text = f"{plural(errors, 'vacuity error')} (`{option}`)"
    return result_line(Status.FAIL, shipped.called(path), text, width=width)
