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
from modelcheck.commands.terminal import AS_EXPECTED, BUG, NOT_AS_EXPECTED, NOT_DECIDED, REFUSED
from modelcheck.diagnostics import Diagnostic, Severity
from modelcheck.report import summary
from modelcheck.report.ci import cases, github
from modelcheck.report.ci.cases import Case, Status
from modelcheck.report.ci.junit import junit
from modelcheck.report.ci.sarif import sarif
from modelcheck.report.grown import grown_lines
from modelcheck.results.outcome import Outcome
from modelcheck.source import Span

STATUS: dict[int, Status] = {
    AS_EXPECTED: "passed",
    NOT_AS_EXPECTED: "failed",
    NOT_DECIDED: "not decided",
    REFUSED: "error",
    BUG: "error",
}
_BUG = "a bug in modelcheck: see the log"


def not_run(path: str, name: str, at: Span) -> Case:
    """A check or proof that is asked for."""
    return cases.plain(path, name, at, "not decided", "did not run to its end")


def of_diagnostic(diagnostic: Diagnostic, code: int) -> Case:
    """If it is an error, it counts with this exit code."""
    is_error = diagnostic.severity is Severity.ERROR
    return cases.of_diagnostic(diagnostic, STATUS[code] if is_error else "warning")


def of_check(options: Options, path: str, outcome: Outcome, code: int) -> Case:
    """`code` is that of the search together with `--cross-check` and `--grow`."""
    # If the check is as expected, whatever else is violated does not count.
    found, grown = summary.result_text(outcome, with_others=not outcome.as_expected), outcome.grown
    if outcome.verdict != "violated" and not outcome.unmet:
        found = f"{outcome.verdict}: {found}"
    told = [_BUG] * (code == BUG) + [found]
    told += [] if grown is None else map(str.strip, grown_lines(grown))
    case = cases.of_check(path, outcome, STATUS[code], "; ".join(told))
    if grown is not None and grown.failed is not None:
        sizes, outcome = grown.failed
        options = options.with_sizes(dict(zip(grown.names, sizes, strict=True)))
    command = partial(options.command, shipped.called(path), case.name)
    return cases.with_violations(case, outcome, command)


def completed(so_far: Iterable[Case], code: int) -> list[Case]:
    """With an error for what no case tells: an interruption, a bug, an exception on its way."""
    found = list(so_far)
    if interruption.came or isinstance(sys.exception(), KeyboardInterrupt):
        said = interruption.name
    elif code == BUG:
        said = _BUG
    elif sys.exception() or (code and all(each.status in ("passed", "warning") for each in found)):
        said = "did not run to its end: see the log"
    else:
        return found
    return [*found, cases.plain("", "modelcheck", None, "error", said)]


def written(format: str, found: list[Case]) -> str:
    """As "junit", "sarif", "markdown", "summary" (of a step) or "github" (annotations)."""
    root = Path(os.environ.get("GITHUB_WORKSPACE", "")).resolve()
    match format:
        case "junit":
            return junit(found)
        case "sarif":
            return sarif(found, root, _version())
        case "markdown":
            return github.markdown(found)
        case "summary":
            return github.markdown(found, github.SUMMARY_BYTES)
        case _:
            return "\n".join(github.annotate(found, root))


def _version() -> str:
    try:
        return version("modelcheck")
    except PackageNotFoundError:
        return "0+unknown"
