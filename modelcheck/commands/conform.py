"""The `conform` command, which checks the logs of a real system against a model."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from attrs import evolve

from modelcheck import api
from modelcheck.commands.console import Console
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import stages
from modelcheck.conformance.logs.checker import conform
from modelcheck.conformance.logs.report import log_report
from modelcheck.conformance.logs.result import LogResult
from modelcheck.conformance.records.mapping import load_function


def check_logs(
    options: Options,
    out: Console,
    file: api.File,
    check: str,
    *,
    logs: Sequence[str],
    fields: Mapping[str, str],
    map: str | None,
    skew: float,
    unlogged: Sequence[str],
    opaque: Sequence[str],
    unordered: bool,
    require_stop: bool,
    waivers: Sequence[str],
) -> None:
    """Check logs and print the result. Raises KeyboardInterrupt after an interruption.

    map               the mapping function, as `FILE:FUNCTION`
    unlogged, opaque  the values of the options, each a list of names separated by commas
    """
    with out.guarded(f"logs against {check} of {file.path}"):
        with stages(check, "events") as bar:

            def show_verdict(verdict: LogResult) -> None:
                bar.show("")
                out.count(verdict)
                options = evolve(out.report_options, details=False, problems=False, data=False)
                out.show(log_report(verdict, options, file.path))

            result = conform(
                file,
                check,
                logs,
                fields=fields,
                map=None if map is None else load_function(map),
                skew=skew,
                unlogged=_names(unlogged),
                opaque=_names(opaque),
                unordered=unordered,
                require_stop=require_stop,
                waive=waivers,
                settings=options.settings,
                limits=options.limits,
                progress=lambda so_far: bar.show(*so_far),
                on_verdict=show_verdict,
            )
        out.start_item()  # the report gets its own time, even if the search has used up its own
        report = log_report(result, out.report_options, file.path)
        out.record(report)
        for paragraph in report.details:
            out.say_apart(paragraph)
    interruption.leave()


def _names(values: Sequence[str]) -> list[str]:
    return [name.strip() for value in values for name in value.split(",")]
