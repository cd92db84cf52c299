"""Reports for CI: each check and proof becomes a case, and at the end the cases are written.

The status of a case follows from its exit code, so the two cannot disagree. A check is entered as
not decided before it runs: whatever ends the call early leaves it so.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from functools import partial
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path

from modelcheck import shipped
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import (
    AS_EXPECTED,
    BUG,
    INVALID_INPUT,
    NOT_AS_EXPECTED,
    NOT_DECIDED,
)
from modelcheck.diagnostics import Diagnostic, Severity
from modelcheck.report import summary
from modelcheck.report.ci import cases, github
from modelcheck.report.ci.cases import Case, Status
from modelcheck.report.ci.junit import junit
from modelcheck.report.ci.sarif import sarif
from modelcheck.report.larger_instances import larger_instances_lines
from modelcheck.results.outcome import Outcome
from modelcheck.source import Span

STATUS: dict[int, Status] = {
    AS_EXPECTED: "passed",
    NOT_AS_EXPECTED: "failed",
    NOT_DECIDED: "not decided",
    INVALID_INPUT: "error",
    BUG: "error",
}
_BUG = "a bug in modelcheck: see the log"


def not_run(path: str, name: str, at: Span) -> Case:
    """Build the placeholder test case for a check or proof that has not finished yet."""
    return cases.plain(path, name, at, "not decided", "did not finish")


def of_diagnostic(diagnostic: Diagnostic, code: int) -> Case:
    """Build the CI test case for a diagnostic; an error gets the status of exit code `code`."""
    is_error = diagnostic.severity is Severity.ERROR
    return cases.of_diagnostic(diagnostic, STATUS[code] if is_error else "warning")


def of_check(options: Options, path: str, outcome: Outcome, code: int) -> Case:
    """Build the CI test case for a check's outcome.

    `code` is the exit code of the search together with `--cross-check` and `--grow`.
    """
    # If the check is as expected, whatever else is violated does not count.
    result_text = summary.result_text(outcome, with_others=not outcome.as_expected)
    grown = outcome.larger_instances
    if outcome.as_expected is None:
        result_text = f"undecided: {result_text}"
    messages = [_BUG, result_text] if code == BUG else [result_text]
    if grown is not None:
        messages += map(str.strip, larger_instances_lines(grown))
    case = cases.of_check(path, outcome, STATUS[code], "; ".join(messages))
    if grown is not None and grown.failed is not None:
        sizes, outcome = grown.failed
        options = options.with_settings(grown.settings(sizes))
    command = partial(options.command_for, shipped.called(path), outcome)
    return cases.with_violations(case, outcome, command)


def completed(so_far: Iterable[Case], code: int) -> list[Case]:
    """Return the test cases, plus an error case for an interruption, bug or early exit."""
    all_cases = list(so_far)
    if interruption.came or isinstance(sys.exception(), KeyboardInterrupt):
        message = interruption.name
    elif code == BUG:
        message = _BUG
    elif sys.exception() or (
        code and all(each.status in ("passed", "warning") for each in all_cases)
    ):
        message = "did not finish: see the log"
    else:
        return all_cases
    return [*all_cases, cases.plain("", "modelcheck", None, "error", message)]


def written(format: str, all_cases: list[Case]) -> str:
    """Render test cases as "junit", "sarif", "markdown", "summary" or "github" (annotations)."""
    root = Path(os.environ.get("GITHUB_WORKSPACE", "")).resolve()
    match format:
        case "junit":
            return junit(all_cases)
        case "sarif":
            return sarif(all_cases, root, _version())
        case "markdown":
            return github.markdown(all_cases)
        case "summary":
            return github.markdown(all_cases, github.SUMMARY_BYTES)
        case _:
            return "\n".join(github.annotate(all_cases, root))


def _version() -> str:
    try:
        return version("modelcheck")
    except PackageNotFoundError:
        return "0+unknown"
