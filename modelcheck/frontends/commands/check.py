"""The `check` command, which runs checks and prints each result as it arrives.

An error in one file or check is reported, and the others still run.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from attrs import evolve, field

from modelcheck.checking.options import CheckOptions
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.explaining.advisers import Latch, Topic
from modelcheck.explaining.lint.lint import no_fairness
from modelcheck.explaining.other_sizes import may_grow
from modelcheck.frontends.commands.check_reporter import TerminalReporter
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.events import FileData, Remark
from modelcheck.frontends.commands.parallel.death import report_death
from modelcheck.frontends.commands.parallel.schedule import Schedule
from modelcheck.frontends.commands.parallel.task import Task
from modelcheck.frontends.commands.parallel.turns import OrderedFlag, Turns
from modelcheck.frontends.running.reports import columns_of
from modelcheck.frontends.running.result import FileResult
from modelcheck.frontends.running.runner import Runner
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File, selected_checks
from modelcheck.report.checks import summary
from modelcheck.report.status import Columns
from modelcheck.support.effort import Effort, effort_so_far
from modelcheck.support.lazy_attrs import define
from modelcheck.support.text import visible

if TYPE_CHECKING:
    from modelcheck.frontends.commands.file_cache import CachedFile, FileCache


@define
class Checking:
    """The `check` command: gives files to the runner, with a reporter that prints.

    tla  the directory into which `check_files` exports each check; None for no export
    cache  where `check_files` stores the result of each file that passes
    """

    options: CheckOptions
    out: Console
    may_fork: bool = True
    tla: Path | None = None
    cache: FileCache | None = None
    _has_suggested_growth: bool = field(default=False, init=False)

    def check_files(
        self,
        selected: Sequence[tuple[File | CachedFile, Sequence[str]]],
        on_result: Callable[[FileResult], object] | None = None,
    ) -> None:
        """Run the named checks of each file, or all, in parallel, and print them in order."""
        files = [(file, names) for file, names in selected if isinstance(file, File)]
        if self.options.base:  # before the workers start, so that they inherit the base
            from modelcheck.language.loading.base_revision import with_base  # slow to load

            compared = with_base([file for file, _ in files], self.options.base)
            files = [(file, names) for file, (_, names) in zip(compared, files, strict=True)]
        exports = None
        if self.tla is not None:
            from modelcheck.frontends.commands.tla_files import TlaFiles  # slow to load

            exports = TlaFiles(self.tla, files, self.out)
            if not exports.prepare():
                return
        turns = Turns()
        # Only the first check that is too large goes on to search smaller instances. `turns` makes
        # that the first in the order of the output, whichever worker is fastest.
        tried_smaller = OrderedFlag(turns)
        by_file = [self._tasks(file, names, tried_smaller) for file, names in files]
        every_task = [task for tasks in by_file for task in tasks]
        remaining = zip(files, by_file, strict=True)
        schedule = Schedule(every_task, self.options, self.out, turns, may_fork=self.may_fork)
        with closing(schedule):
            try:
                for given, _ in selected:
                    if not isinstance(given, File):
                        self._begin_file(given.path)
                        self.out.emit(*given.events)
                        continue
                    (file, names), tasks = next(remaining)
                    outcomes = schedule.results(tasks)
                    if exports is not None:
                        outcomes = exports.exporting(file, outcomes)
                    result = self._show_file(file, names, outcomes)
                    if result is not None and on_result is not None:
                        on_result(result)
            except KeyboardInterrupt:
                schedule.close()
                for (file, names), tasks in remaining:  # workers may have been ahead of this file
                    if any(map(schedule.has_verdict, tasks)):
                        with suppress(KeyboardInterrupt):
                            self._show_file(file, names, schedule.results(tasks))
                raise

    def _tasks(
        self, file: File, names: Sequence[str], tried_smaller: Latch
    ) -> list[Task[CheckResult]]:
        chosen, columns = chosen_checks(file, names)
        options = evolve(self.options, all_traces=self.out.report_options.needs_all_traces)

        def run(name: str, out: Console) -> CheckResult | None:
            reporter = TerminalReporter(self.options, out, columns, is_named=bool(names))
            outcome = Runner(options, reporter, tried_smaller=tried_smaller).run_check(file, name)
            if outcome is not None:
                self._suggest_growth(outcome, out)
            return outcome

        return check_tasks(file, chosen, run, self.out)

    def _suggest_growth(self, outcome: Outcome, out: Console) -> None:
        if self._has_suggested_growth or self.options.grow is not None or not sys.stdout.isatty():
            return
        if may_grow(outcome):
            out.emit(Remark("`--grow 30s` tries larger instances"))
            self._has_suggested_growth = True

    def _show_file(
        self, file: File, names: Sequence[str], arriving: Iterable[CheckResult]
    ) -> FileResult | None:
        """Print what comes before and after the checks of a file; None if it has no checks."""
        self._begin_file(file.path)
        start = len(self.out.ledger)
        self.out.report(file.warnings)
        if not file.checks:
            self.report_if_no_checks(file)
            return None
        runner = Runner(self.options, TerminalReporter(self.options, self.out))
        result = runner.collect_file(file, arriving, names)
        if self.cache is not None:
            self.cache.keep(result, self.out.ledger.since(start))
        return result

    def _begin_file(self, path: str) -> None:
        self.out.emit(FileData(path, {"checks": []}))
        self.out.heading(shipped.called(path))

    def report_if_no_checks(self, file: File) -> None:
        """Report an error if the file has no checks."""
        with self.out.guarded(f"checks of {file.path}"):
            file.require_checks()

    def show_effort(self, began: Effort) -> None:
        """With `--stats`, print where all time has gone since `effort_so_far` returned `began`."""
        if self.options.stats:
            self.out.say("\n".join(summary.spent("whole command", effort_so_far().since(began))))

    def run(
        self,
        file: File,
        name: str,
        *,
        until: Sequence[str] = (),
        traced: tuple[str, ...] | None = None,
        leading: bool = False,
        wanted: Wanted = Wanted.LINE,
    ) -> Outcome | None:
        """Run one check as far as `Runner.search`, and print no result; None after an error.

        leading  also make the search that the choice of the leading run needs
        wanted   the runs to explain
        """
        runner = Runner(self.options, TerminalReporter(self.options, self.out))
        if (check := runner.instantiate(file, name)) is None:
            return None
        outcome = runner.search(file, check, until=until, traced=traced)
        if outcome is None:
            return None
        if leading:
            outcome = runner.explain(outcome, Topic.LEADING_RUN)
        return runner.explain(outcome, Topic.REPORT, wanted)

    def emit(self, file: File, names: Sequence[str], what: str) -> None:
        """Print the LLVM IR ("ir") or the state layout ("layout") of the file's checks."""
        from modelcheck.engines.native.layout import layout_of
        from modelcheck.engines.native.search.prepare import text_of
        from modelcheck.engines.search.native import rejecting_uncompiled

        self.report_if_no_checks(file)
        for check in file.checks:
            if names and check.name not in names:
                continue
            with self.out.guarded(f"code of {check.name} of {file.path}"), rejecting_uncompiled():
                model = file.instance(check.name, self.options.settings).model
                comment = ";" if what == "ir" else "#"
                self.out.printer.show(
                    f"{comment} {visible(shipped.called(file.path))} {check.name}"
                )
                self.out.printer.show(text_of(model) if what == "ir" else layout_of(model).table())


def check_tasks[T](
    file: File, names: Sequence[str], run: Callable[[str, Console], T | None], out: Console
) -> list[Task[T]]:
    """Return a task for each named check, which calls `run` with the name and its own console."""
    return [
        Task(f"check {name}", file, partial(run, name), partial(report_death, out, file, name))
        for name in names
    ]


def chosen_checks(file: File, names: Sequence[str]) -> tuple[list[str], Columns]:
    """Return the named checks, or all, in file order, and the columns for their result lines."""
    chosen = selected_checks(file, names)
    return chosen, columns_of(file, chosen)


def remarks(outcome: Outcome) -> list[str]:
    """Return the notes to print below a check's line, except those printed before its search."""
    already_warned = no_fairness(outcome.check) is not None
    return summary.standalone_notes(outcome, ("no-fairness",) if already_warned else ())
