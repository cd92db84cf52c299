"""Prints the events of the runner, and enters its results into the JSON and CI files."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from functools import partial

from attrs import Factory, evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.result import Status
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.events import Counted, Listed, Noted, Remark
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.terminal import NOT_AS_EXPECTED, line_width, stages
from modelcheck.frontends.running.reporter import RunReporter
from modelcheck.frontends.running.reports import (
    failed_larger_instance,
    vacuity_gap_report,
    vacuity_line,
    verdict_report,
)
from modelcheck.frontends.running.result import FileResult
from modelcheck.frontends.running.runner import Runner
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.report.caveats import file_notes
from modelcheck.report.checks.other_runs import other_causes
from modelcheck.report.checks.result_notes import further_searches_lines
from modelcheck.report.checks.unfinished import interruption_line
from modelcheck.report.reports import Report, ReportOptions, as_error
from modelcheck.report.status import INDENT, UNALIGNED, Columns
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import Diagnostic, Label
from modelcheck.support.lazy_attrs import define
from modelcheck.support.text import visible


@define
class TerminalReporter(RunReporter):
    """The reporter of the command line. It prints an error, and lets the other checks run.

    is_named  whether the user has asked for the check by its name
    """

    options: CheckOptions
    out: Console
    columns: Columns = UNALIGNED
    is_named: bool = False
    # The current check: its verdict as it was printed, and the number of internal errors before it.
    _shown: Outcome | None = None
    _has_report: bool = False
    _earlier_bugs: int = 0
    _progress_notes: set[str] = Factory(set)  # their subjects, so that no phase repeats one

    def check_started(self) -> None:
        interruption.leave()
        self._has_report = False
        self._progress_notes.clear()
        self._earlier_bugs = self.out.ledger.bug_count()

    def warning(self, warning: Diagnostic) -> None:
        self.out.report([warning])

    @contextmanager
    def searching(self, label: str, seconds: float | None, deadline: Deadline) -> Iterator[Control]:
        interruption.start_item(seconds, deadline)  # the report shares the time limit of its search
        with self.out.progress(label, self._progress_notes) as advance:
            yield Control(deadline.interrupted_by(interruption.acknowledged_stop), advance)

    def searched(self, outcome: Outcome) -> None:
        self.out.count(outcome)

    def verdict(self, file: File, outcome: CheckResult) -> None:
        self._shown = outcome
        layout = self.out.report_options
        with self.out.guarded(f"report of {outcome.check.name} of {file.path}"):
            report = report_of(file, outcome, self.options, layout, self.columns)
            if self.is_named and report.is_expected_failure:
                report = _with_trace_command(report, file, outcome, self.options)
            self._has_report = True
            self.out.add(report, is_final=False)
            has_own_help = outcome.covering or outcome.began or outcome.simulation is not None
            if outcome.was_interrupted and not has_own_help:
                self.out.say(interruption_line())
        if self.options.grow is not None and not outcome.passes_search and outcome:
            self.out.emit(Remark("`--grow` skipped the checks that do not expect `holds`"))

    @contextmanager
    def finding_causes(self, name: str, deadline: Deadline) -> Iterator[Deadline]:
        with stages(name) as bar:

            def is_interrupted() -> bool:
                bar.show("looking for other causes")  # the line has a clock
                return interruption.acknowledge()

            yield deadline.interrupted_by(is_interrupted)

    def check_finished(self, file: File, outcome: CheckResult) -> None:
        stage = f"report of {outcome.check.name} of {file.path}"
        has_news = outcome is not self._shown
        self.out.count(outcome)
        try:
            if has_news or outcome.covering or outcome.smaller_instances or outcome.began:
                with self.guard_optional(stage):
                    self._show_new_causes(outcome)
                    self._show_other_sizes(file, outcome)
        finally:
            has_bug = self.out.ledger.bug_count() > self._earlier_bugs
            has_documents = self.out.as_json or self.out.wants_ci
            if self._has_report and has_documents and (has_news or has_bug):
                with self.out.guarded(stage):
                    self.out.emit(Listed(self._final_report(file, outcome, has_bug=has_bug)))

    def file_finished(self, result: FileResult) -> None:
        file = result.file
        self.out.say_notes(file_notes(list(result.outcomes.values()), in_full=self.options.stats))
        self.out.say_notes(result.base_notes)
        if (protocol := file.syntax.protocol) is not None:  # nobody reads the log of a green build
            self.out.emit(*(Noted(Label(protocol.span, note)) for note in result.base_notes))
        self.out.report(result.base_warnings)
        # An error among these is a verdict, not a file that cannot be read.
        self.out.report(result.vacuity, NOT_AS_EXPECTED, after_failure=result.has_failed_check)
        # Vacuous properties and unused actions add a failed result if they count as errors.
        if line := vacuity_line(file.path, result.vacuity, "--vacuity error", line_width()):
            recap = f"FAILED {visible(shipped.called(file.path))}: vacuity"
            failure = Report(file.path, "vacuity", Status.FAIL, line, recap=recap)
            self.out.emit(Counted(failure, is_selected=False))
            self.out.say(line)
        # They would count as errors, but a limit has prevented their analysis.
        if result.vacuity_gap is not None:
            report = vacuity_gap_report(file.path, result.vacuity_gap, line_width())
            self.out.add(report, is_selected=False)

    def wanted(self) -> Wanted:
        return self.out.report_options.wanted

    def should_stop(self) -> bool:
        return interruption.is_requested()

    def guard(self, stage: str) -> AbstractContextManager[object]:
        return self.out.guarded(stage)

    def guard_optional(self, stage: str) -> AbstractContextManager[object]:
        return self.out.guard_optional(stage)

    def _show_new_causes(self, outcome: Outcome) -> None:
        if lines := list(other_causes(outcome, self.out.report_options.width)):
            self.out.say_apart("\n".join(lines))

    def _show_other_sizes(self, file: File, outcome: CheckResult) -> None:
        if lines := further_searches_lines(outcome):
            self.out.say("\n".join(lines))
        if (failed := failed_larger_instance(outcome, self.options)) is not None:
            layout = evolve(self.out.report_options, problems=False, data=False, pages=False)
            report = report_of(file, *failed, layout)
            self.out.emit(Counted(report, is_selected=False))
            self.out.show(report)

    def _final_report(self, file: File, outcome: CheckResult, *, has_bug: bool) -> Report:
        """Build the report for the JSON document and the CI files, with all causes and sizes."""
        from modelcheck.frontends.commands.ci_files import BUG_SUMMARY  # slow to load

        layout = self.out.report_options
        report = report_of(file, outcome, self.options, layout)
        if outcome.larger_instances is not None:
            phrases = [report.summary, *map(str.strip, further_searches_lines(outcome))]
            if (failed := failed_larger_instance(outcome, self.options)) is not None:
                # CI has one test for each check, and a larger instance that fails makes it fail.
                larger = report_of(file, *failed, evolve(layout, data=False))
                report = evolve(larger, data=report.data, seconds=report.seconds)
            report = evolve(report, summary="; ".join(phrases))
        if has_bug:
            report = as_error(report, f"{BUG_SUMMARY}; {report.summary}")
        return report


def terminal_runner(options: CheckOptions, out: Console) -> Runner:
    """Return a runner for a command that prints the results itself.

    Its searches go on after a failure, so that they decide every property.
    """
    options = options.with_search(keep_going=False, stop_at_failure=False)
    return Runner(options, TerminalReporter(options, out))


class _SilentReporter(TerminalReporter):
    """Leaves the notes and warnings about a file to a page."""

    def file_finished(self, result: FileResult) -> None:
        pass


def warnings_for_a_page(
    file: File, outcomes: Sequence[Outcome], options: CheckOptions, out: Console
) -> Sequence[Diagnostic]:
    """Return what `check` would warn of after these outcomes, without printing it."""
    runner = Runner(options, _SilentReporter(options, out))
    return runner.finish_file(file, [CheckResult.of(outcome) for outcome in outcomes]).warnings


def _with_trace_command(
    report: Report, file: File, outcome: Outcome, options: CheckOptions
) -> Report:
    """Add to an expected failure, whose run is not printed, the command that shows the run."""
    # If a random run has found the violation, the report has the command already.
    if any(result.origin for result in outcome.results):
        return report
    verb = "trace" if outcome.began is None else "browse"  # `trace` has no `--from`
    command = options.command(shipped.called(file.path), outcome.check.name, "", verb)
    return evolve(report, line=f"{report.line}\n{INDENT} to see the run: {visible(command)}")


def report_of(
    file: File,
    outcome: Outcome,
    options: CheckOptions,
    layout: ReportOptions,
    columns: Columns = UNALIGNED,
) -> Report:
    """Build the report of a check, with its HTML pages if `layout` asks for them.

    Its line lacks the declared assumptions, which are printed once for the file.
    """
    report = verdict_report(file.path, outcome, options, layout, columns)
    if layout.pages:
        from modelcheck.frontends.browse.static_report import with_pages  # slow to load

        assert isinstance(file, File)
        name = outcome.check.name
        with layout.guard(f"pages of {name} of {file.path}"):
            command = partial(options.command, shipped.called(file.path), name, verb="browse")
            report = with_pages(report, file, outcome, command)
    return report
