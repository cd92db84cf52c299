"""`conform --object`, which checks recorded histories for linearizability."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from attrs import evolve

from modelcheck import api
from modelcheck.commands.console import Console, write_file
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import counting_events, line_width, terminal_width
from modelcheck.conformance.histories import report
from modelcheck.conformance.histories.checker import HistoryChecker
from modelcheck.conformance.histories.objects import load_object
from modelcheck.conformance.histories.result import HistoryResult
from modelcheck.report.ci import cases
from modelcheck.text import visible

_CASE_STATUS: dict[str, cases.Status] = {
    "linearizable": "passed",
    "not linearizable": "failed",
    "undecided": "not decided",
}


def check_histories(
    options: Options,
    out: Console,
    object: str,
    file: api.File | None,
    logs: Sequence[str],
    svg: Path | None,
    *,
    separately: bool,
) -> None:
    """Check histories and print the results. Raises KeyboardInterrupt after an interruption.

    svg         where to draw the first violation
    separately  true if each file is a history of its own
    """
    records = out.answer["histories"] = []
    histories = []
    with out.guarded("reading the histories"):
        checker = HistoryChecker(load_object(object, file), options.limits)
        histories = checker.read(logs, separately=separately)
    for files in histories:
        with out.guarded(f"the history {files[0].path}"):
            out.start_item()
            with counting_events(files[0].path) as advance:
                result = checker.check(files, advance)
            out.start_item()  # the report gets its own time, even if the search has used up its own
            records.append(report.record(result))
            _show(out, result)
            if svg is not None and result.violation is not None:
                write_file(svg, report.picture(result))
                out.say(f"wrote {visible(svg.as_posix())}")
                svg = None
        interruption.leave()


def _show(out: Console, result: HistoryResult) -> None:
    out.tally(result.status)
    if out.wants_cases:
        status = _CASE_STATUS[result.verdict]
        summary = report.verdict_text(result)
        case = cases.plain(result.paths[0], result.claim.name, None, status, summary)
        out.record(evolve(case, text="\n\n".join(report.details(result)), seconds=result.seconds))
    out.say(report.line(result, line_width()))
    for paragraph in report.details(result, terminal_width()):
        out.say_apart(paragraph)
