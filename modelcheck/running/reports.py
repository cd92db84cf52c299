"""Builds the reports of what the runner has found, with the commands that reproduce it."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from attrs import evolve

from modelcheck.diagnostics import Diagnostic, Severity
from modelcheck.lint.lint import no_fairness
from modelcheck.loading import shipped
from modelcheck.loading.file import File
from modelcheck.report.checks import summary
from modelcheck.report.checks.larger_instances import larger_instances_lines
from modelcheck.report.checks.report import check_report
from modelcheck.report.checks.unfinished import smaller_instances_lines
from modelcheck.report.reports import Report, ReportOptions, with_own_problem
from modelcheck.report.status import UNALIGNED, Columns, result_line
from modelcheck.results.caveats import Gap
from modelcheck.results.outcome import Outcome
from modelcheck.results.result import Status
from modelcheck.running.options import CheckOptions
from modelcheck.text import command_line, plural


def columns_of(file: File, names: Sequence[str]) -> Columns:
    """Return the columns that align the result lines of these checks."""
    checks = ((check.name, check.expectations) for check in file.checks if check.name in names)
    return summary.columns_for(checks, file.reachable)


def verdict_report(
    path: str,
    outcome: Outcome,
    options: CheckOptions,
    layout: ReportOptions,
    columns: Columns = UNALIGNED,
) -> Report:
    """Build the report of a check, without the text about other sizes."""
    called = shipped.called(path)
    unfair = no_fairness(outcome.check)
    report = check_report(
        outcome,
        layout,
        path,
        partial(options.command_for, called, outcome),
        columns=columns,
        stats=options.stats,
        warnings=() if unfair is None else (unfair,),
    )
    if report.details and outcome.failed_modules and outcome.check.model.changes:
        command = command_line(["modelcheck", "matrix", called, outcome.check.name, *options.words])
        hint = f"To look for a setting that repairs this: {command}"
        report = evolve(report, details=(*report.details, hint))
    return report


def whole_report(
    path: str,
    outcome: Outcome,
    options: CheckOptions,
    layout: ReportOptions,
    columns: Columns = UNALIGNED,
) -> Report:
    """Build a report whose text has all that the command prints, piece by piece, about a check."""
    # The first line is about the check's own instance, even if a larger one fails.
    report = verdict_report(path, evolve(outcome, larger_instances=None), options, layout, columns)
    line = "\n".join([report.line, *other_sizes_lines(outcome)])
    report = evolve(report, status=outcome.status, line=line)
    if (failed := failed_larger_instance(outcome, options)) is not None:
        larger = verdict_report(path, *failed, layout)
        report = evolve(report, line=f"{line}\n{larger.line}", details=larger.details)
    return report


def other_sizes_lines(outcome: Outcome) -> list[str]:
    """Return the lines about the larger or smaller instances that were tried."""
    if outcome.larger_instances is not None:
        return larger_instances_lines(outcome.larger_instances)
    if outcome.smaller_instances is not None:
        return smaller_instances_lines(outcome, outcome.smaller_instances)
    return []


def failed_larger_instance(
    outcome: Outcome, options: CheckOptions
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
    errors = sum(each.severity is Severity.ERROR for each in found)
    if not errors:
        return ""
    text = f"{plural(errors, 'vacuity error')} (`{option}`)"
    return result_line(Status.FAIL, shipped.called(path), text, width=width)
