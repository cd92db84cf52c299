"""The `drive` command, which tests a system in any language through a child process."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from attrs import evolve

from modelcheck import api
from modelcheck.commands.console import Console, write_file
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import terminal_width
from modelcheck.conformance.drive import report
from modelcheck.conformance.drive.driver import drive_adapter
from modelcheck.conformance.drive.json_lines import child_adapter
from modelcheck.conformance.drive.result import DriveResult
from modelcheck.conformance.drive.settings import Settings
from modelcheck.conformance.drive.subject import Subject
from modelcheck.report.ci import cases
from modelcheck.text import visible

_CASE_STATUS: dict[str, cases.Status] = {
    "pass": "passed",
    "fail": "failed",
    "undecided": "not decided",
}


def drive_command(
    options: Options,
    out: Console,
    file: api.File,
    check: str,
    *,
    command: Sequence[str],
    svg: Path | None,
    **given: Any,
) -> None:
    """Drive a child process and print the result. Raises KeyboardInterrupt after an interruption.

    given  the fields of `Settings`, except `seconds`
    """
    settings = Settings(seconds=options.limits.seconds, **given)
    # `--seconds` is the budget of the runs. It must not cut off shrinking or the report.
    out.seconds = None
    out.start_item()
    subject = Subject(file, check, options.settings)
    with out.guarded(f"driving {check} of {file.path}"):
        subject.check()  # an error in the model is reported before anything is started
        with child_adapter(command, settings.timeout) as adapter:
            result = drive_adapter(
                subject, adapter, settings, width=terminal_width(), on_step=interruption.leave
            )
            if result.failure is None:
                adapter.finish()
        out.tally(result.status)
        out.files[file.path] = {"drive": report.record(result)}
        if out.wants_cases:
            out.record(_case(file, result))
        out.say(result.text, blank_after=result.failure is not None)
        if svg is not None and result.failure is not None:
            write_file(svg, report.picture(result))
            out.say(f"wrote {visible(svg.as_posix())}")


def _case(file: api.File, result: DriveResult) -> cases.Case:
    check = result.check
    description = "; ".join([report.verdict(result), *result.warnings])
    case = cases.plain(
        file.path, check.name, check.span, _CASE_STATUS[result.status.value], description
    )
    return evolve(case, text=result.text, seconds=result.seconds)
