"""The `conform` command, which checks the logs of a real system against a model."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck import api
from modelcheck.commands.console import Console
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import counting_events, line_width, terminal_width
from modelcheck.conformance.logs import json_output, report
from modelcheck.conformance.logs.checker import conform
from modelcheck.conformance.logs.result import LogResult
from modelcheck.report.ci import cases

_RESULT_WIDTH = 80
"""The width of the result line without a terminal. Paths and lifted bounds make it long."""

_CASE_STATUS: dict[str, cases.Status] = {
    "explained": "passed",
    "rejected": "failed",
    "undecided": "not decided",
}


def check_logs(
    options: Options,
    out: Console,
    file: api.File,
    check: str,
    *,
    logs: Sequence[str],
    unlogged: Sequence[str],
    opaque: Sequence[str],
) -> None:
    """Check logs and print the result. Raises KeyboardInterrupt after an interruption.

    unlogged, opaque  the values of the options, each a list of names separated by commas
    """
    with out.guarded(f"logs against {check} of {file.path}"):
        with counting_events(check) as advance:
            result = conform(
                file,
                check,
                logs,
                unlogged=_names(unlogged),
                opaque=_names(opaque),
                settings=options.settings,
                limits=options.limits,
                progress=advance,
            )
        out.start_item()  # the report gets its own time, even if the search has used up its own
        out.tally(result.status)
        out.files[file.path] = {"logs": json_output.record(result)}
        if out.wants_cases:
            out.record(_case(file, result))
        out.say(report.line(result, line_width() or _RESULT_WIDTH))
        for paragraph in report.details(result, terminal_width()):
            out.say_apart(paragraph)
    interruption.leave()


def _names(values: Sequence[str]) -> list[str]:
    return [name.strip() for value in values for name in value.split(",")]


def _case(file: api.File, result: LogResult) -> cases.Case:
    check = result.check
    status = _CASE_STATUS[result.verdict]
    case = cases.plain(file.path, check.name, check.span, status, report.verdict_text(result))
    return evolve(case, text="\n\n".join(report.details(result)), seconds=result.seconds)
