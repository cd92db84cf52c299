"""The `conform` command, which checks the logs of a real system."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.conformance.logs.checker import check_logs
from modelcheck.conformance.logs.report import log_report
from modelcheck.conformance.logs.result import LogResult
from modelcheck.conformance.records.mapping import load_function
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.terminal import stages
from modelcheck.language.loading.file import File
from modelcheck.support.lazy_attrs import frozen


@frozen
class Conforming:
    """The `conform` command. Its methods raise KeyboardInterrupt after an interruption.

    fields  the name of the records' own field for each role
    map     the mapping function, as `FILE:FUNCTION`
    """

    options: CheckOptions
    out: Console
    fields: Mapping[str, str]
    map: str | None
    skew: float
    waivers: Sequence[str]

    def check_logs(
        self,
        file: File,
        check: str,
        logs: Sequence[str],
        *,
        unlogged: Sequence[str],
        opaque: Sequence[str],
        unordered: bool,
        require_stop: bool,
    ) -> None:
        """Check logs against a check of a model, and print the result.

        unlogged, opaque  the values of the options, each a list of names separated by commas
        """
        with self.out.guarded(f"logs against {check} of {file.path}"):
            with stages(check, "events") as bar:

                def show_verdict(verdict: LogResult) -> None:
                    bar.show("")
                    self.out.count(verdict)
                    parts = evolve(
                        self.out.report_options, details=False, problems=False, data=False
                    )
                    self.out.show(log_report(verdict, parts, file.path))

                result = check_logs(
                    file,
                    check,
                    logs,
                    fields=self.fields,
                    map=None if self.map is None else load_function(self.map),
                    skew=self.skew,
                    unlogged=_names(unlogged),
                    opaque=_names(opaque),
                    unordered=unordered,
                    require_stop=require_stop,
                    waive=self.waivers,
                    settings=self.options.settings,
                    limits=self.options.limits,
                    progress=lambda so_far: bar.show(*so_far),
                    should_stop=interruption.acknowledge,
                    on_verdict=show_verdict,
                )
            # The report gets its own time, even if the search has used up its own.
            self.out.start_item()
            report = log_report(result, self.out.report_options, file.path)
            self.out.record(report)
            for paragraph in report.details:
                self.out.say_apart(paragraph)
        interruption.leave()


def _names(values: Sequence[str]) -> list[str]:
    return [name.strip() for value in values for name in value.split(",")]
