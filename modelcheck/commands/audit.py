"""The `audit` command, which audits files and prints the results."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any, Literal

from modelcheck import api, shipped
from modelcheck.auditing import json_output, text, words
from modelcheck.auditing.audit import audit
from modelcheck.auditing.result import Audit
from modelcheck.auditing.review import review_page
from modelcheck.commands.console import Console, write_file
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import NOT_AS_EXPECTED, counting_items, line_width, terminal_width
from modelcheck.report import summary
from modelcheck.report.json_output import check as check_as_json
from modelcheck.report.status import result_line
from modelcheck.report.words import unexpected_violations


def audit_file(
    options: Options,
    out: Console,
    file: api.File,
    checks: Sequence[str],
    pages: dict[Literal["markdown", "html"], Path],
    **settings: Any,
) -> None:
    """Audit the named checks of a file, or all, and print the result and write the review pages.

    settings  further keyword arguments of `modelcheck.audit`
    """
    called = shipped.called(file.path)
    interruption.start_item(None)  # the audit watches `--seconds` by itself
    with out.guarded(f"audit of {file.path}"):
        for path in pages.values():  # the page of an earlier audit must not outlive a failed one
            write_file(path, "")
        if options.limits.states is not None:
            settings["states"] = options.limits.states
        with counting_items(called) as advance:
            result = audit(
                file,
                *checks,
                seconds=options.limits.seconds,
                processes=options.search.threads,
                review=bool(pages),
                progress=lambda so_far: advance(so_far.stage, so_far.done, so_far.total),
                **settings,
            )
        with interruption.held():
            _show(options, out, result)
            for format, path in pages.items():
                write_file(path, review_page(result, format))
    interruption.leave()


def _show(options: Options, out: Console, result: Audit) -> None:
    path, called = result.file.path, shipped.called(result.file.path)
    status = result.status
    out.tally(status, selected=False)
    if out.as_json:
        checks = list(map(check_as_json, result.outcomes))
        out.files[path] = {"checks": checks, "audit": json_output.record(result)}
    columns = summary.columns_for((e.check.name, e.check.expectations) for e in result.outcomes)
    for each in result.outcomes:
        out.say(summary.line(each, columns, line_width()))
        command = partial(options.command, called, each.check.name)
        out.show_findings(each, unexpected_violations(each), command)
    width = terminal_width()
    for section in text.sections(result, width):
        out.say_apart(section)
    out.report([each.diagnostic for each in result.open_findings], NOT_AS_EXPECTED)
    out.report(result.warnings)
    line = result_line(status, called, words.verdict_text(result), width=line_width())
    out.say_apart("\n".join([line, *text.notes(result, width)]))
