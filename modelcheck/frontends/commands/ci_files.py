"""Renders the reports of a command for CI. They are green only if the exit code is 0."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from modelcheck.core.results.result import Status
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.terminal import BUG
from modelcheck.report.ci import github
from modelcheck.report.ci.junit import junit
from modelcheck.report.ci.sarif import sarif
from modelcheck.report.reports import Report, as_error
from modelcheck.support.diagnostics import Label
from modelcheck.support.version import installed_version

BUG_SUMMARY = "a bug in modelcheck: see the log"


def completed(so_far: Iterable[Report], code: int) -> list[Report]:
    """Return the reports, plus an error for an interruption, a bug or an early exit."""
    reports = list(so_far)
    if interruption.acknowledge() or isinstance(sys.exception(), KeyboardInterrupt):
        message = interruption.name
    elif code == BUG:
        message = BUG_SUMMARY
    elif sys.exception() or (code and all(report.status is Status.PASS for report in reports)):
        message = "did not finish: see the log"
    else:
        return reports
    return [*reports, as_error(Report("", "modelcheck", Status.UNDECIDED, message), message)]


def written(
    format: str,
    reports: list[Report],
    skipped: Mapping[str, str],
    command: str,
    notes: Iterable[Label] = (),
    repeated: Sequence[Report] = (),
) -> str:
    """Render reports as "junit", "sarif", "markdown", "summary" or "github" (annotations).

    skipped   the files that the command was not asked to examine, each with the reason
    repeated  the reports that the summary and the annotations of the job have already
    """
    root = Path(os.environ.get("GITHUB_WORKSPACE", "")).resolve()
    match format:
        case "junit":
            return junit(reports, skipped, command)
        case "sarif":
            return sarif(reports, root, installed_version(), command)
        case "markdown":
            return github.markdown(reports)
        case "summary":
            return github.markdown(reports, github.SUMMARY_BYTES, repeated)
        case _:
            new = [report for report in reports if report not in repeated]
            return "\n".join(github.annotate(new, root, notes))
