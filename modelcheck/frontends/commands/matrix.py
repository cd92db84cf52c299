"""The `matrix` command, which checks every combination of axis values and prints a table."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import closing
from functools import partial
from itertools import product
from pathlib import Path

from attrs import evolve

from modelcheck.checking.matrix import (
    cells_at,
    free_axes,
    has_settings,
    matrix_axes,
    unchanged_checks,
)
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.variants.arguments import ArgumentVariants, merged
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.view import Changes
from modelcheck.core.results.expectations import fails_as_expected
from modelcheck.core.results.matrix import Axis, Cell, Matrix
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.explaining.runs.results import explain_result
from modelcheck.frontends.browse.documents import matrix_document
from modelcheck.frontends.browse.page import page
from modelcheck.frontends.commands.check import check_tasks
from modelcheck.frontends.commands.check_reporter import terminal_runner, warnings_for_a_page
from modelcheck.frontends.commands.console import Console, write_file
from modelcheck.frontends.commands.events import FileData, Listed, Remark
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.parallel.death import report_death
from modelcheck.frontends.commands.parallel.schedule import Schedule
from modelcheck.frontends.commands.parallel.task import Task
from modelcheck.frontends.commands.terminal import line_width, stages, terminal_width
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File, instance_for_verdicts
from modelcheck.pipelines.faults import held_faults
from modelcheck.pipelines.repairs import report as repairs
from modelcheck.pipelines.repairs.alternatives import list_repairs
from modelcheck.report import markup
from modelcheck.report.caveats import (
    caveat_data,
    caveat_lines,
    declared_notes,
    failure_notes,
    library_note,
    prerequisite_notes,
)
from modelcheck.report.checks import matrix as tables
from modelcheck.report.checks.report import check_report
from modelcheck.report.reports import assemble
from modelcheck.report.status import XFAIL, Columns, result_line
from modelcheck.report.trace import violation
from modelcheck.support.callbacks import no_items
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import Diagnostic
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.text import visible


@frozen
class _SearchedCell:
    """A cell with its outcome, and the paragraphs to print for it below the table."""

    cell: Cell
    outcome: Outcome
    trace: tuple[str, ...]


@define
class MatrixSearch:
    """The `matrix` command: searches every cell of a file's matrix and prints the verdicts.

    traces  whether the trace of each violated cell is shown below the table
    html    the file to which the matrix is written as a web page
    waivers  the names of the gaps that the user accepts
    """

    options: CheckOptions
    out: Console
    traces: bool
    html: Path | None
    waivers: tuple[str, ...] = ()

    def span(self, file: File, name: str | None) -> None:
        """Search and print a file's matrix, taking the other settings from the check `name`.

        Every other check of the file is run too, unless the command line changes its settings.
        A cell that cannot be run is reported and left empty. What was found before an interruption
        is shown. A file without axes whose modules have settings is searched for repairs instead.
        """
        with self.out.guarded(f"matrix of {file.path}"):
            if has_settings(file) and not self.html and not free_axes(file, self.options.settings):
                self._repair_all(file, [name] if name else list(file))
            else:
                self._search_table(file, name)

    def _search_table(self, file: File, name: str | None) -> None:
        axes = matrix_axes(file, self.options.settings)
        name = name or file.checks[0].name
        search_place = partial(self._search_place, file, name, axes)
        lost: list[tuple[str, ...]] = []

        def lose(place: tuple[str, ...], cause: str) -> None:
            lost.append(place)
            values = Settings.from_text(zip((axis.name for axis in axes), place, strict=True))
            report_death(self.out, file, f"{name} with {values}", cause)

        places = [
            Task(
                f"cell {', '.join(place)}", file, partial(search_place, place), partial(lose, place)
            )
            for place in product(*(axis.values for axis in axes))
        ]
        searched: list[_SearchedCell] = []
        others: list[Outcome] = []
        warnings: Sequence[Diagnostic] = file.warnings
        try:
            self._run(places, searched.extend)
            # Without any cell the command has already failed, and there is no table to show.
            if searched:
                names = self._outside_table(file, searched)
                checks = check_tasks(file, names, partial(self._search_other, file), self.out)
                self._run(checks, others.append)
            if searched and self.html:
                named = [one.outcome for one in searched if one.cell.named]
                warnings = warnings_for_a_page(file, [*named, *others], self.options, self.out)
        finally:
            if searched:
                cells = [(searched_cell.cell, searched_cell.outcome) for searched_cell in searched]
                matrix = evolve(Matrix.of(axes, cells, others, self.waivers), lost=tuple(lost))
                if self.html:
                    document = matrix_document(file, matrix, self.out.start_item, warnings)
                    write_file(self.html, page(document))
                self._show(file, name, matrix, searched)

    def _run[T](self, tasks: Sequence[Task[T]], on_result: Callable[[T], object]) -> None:
        """Run tasks in parallel, and pass on their results in order."""
        with closing(Schedule(tasks, self.options, self.out)) as schedule:
            for result in schedule.results(tasks):
                on_result(result)

    def _repair_all(self, file: File, names: Sequence[str]) -> None:
        def repair(name: str, out: Console) -> Model | None:
            with out.guarded(f"matrix of {file.path}"):
                return self._repair(file, name, out)
            return None

        models: list[Model] = []
        try:
            self._run(check_tasks(file, names, repair, self.out), models.append)
        finally:  # the verdicts before an interruption need their assumptions too
            assumed = dict.fromkeys(
                assumption for model in models for assumption in model.assumptions
            )
            self.out.say_notes(declared_notes([a for a in assumed if not a.module]))
            stages = [stage for model in models for stage in model.pipeline.stages]
            self.out.say_notes([*failure_notes(stages), *prerequisite_notes(stages)])
            if of_modules := [assumption for assumption in assumed if assumption.module]:
                # A check that ends at its expected failure claims nothing, and would list none.
                command = "check --stats --keep-going"
                self.out.say_notes([library_note(of_modules, stages, command=command)])

    def _repair(self, file: File, name: str, out: Console) -> Model | None:
        """Run a check, and print the changes of settings that repair its failed modules.

        Return its model if anything was said to hold, which then rests on the model's assumptions.
        """
        outcome = terminal_runner(self.options, out).decide(
            file.instance(name, self.options.settings), name, keep_going=True
        )
        out.count(outcome)
        parts = evolve(out.report_options, details=False, declared=False)
        with parts.guard(f"report of {name} of {file.path}"):
            outcome = explain_runs(outcome, parts.wanted)
        command = partial(self.options.command, shipped.called(file.path), name)
        report = check_report(outcome, parts, file.path, command)
        out.add(report, is_final=False)
        # Repairs are sought only for a module with a verdict of its own that has a violated
        # property, whether the check expects that or not.
        if not outcome.failed_modules:
            return outcome.check.model if outcome.says_holds else None

        held = held_faults(outcome.check.model)

        def changed(changes: Changes) -> Check:
            interruption.leave()
            out.start_item()
            return instance_for_verdicts(file, name, self.options.settings, merged(held + changes))

        deadline = Deadline().interrupted_by(interruption.acknowledged_stop)
        variants = ArgumentVariants(changed, Variants(self.options.search, deadline))
        with stages(name, "settings") as bar:
            found = list_repairs(variants, outcome, bar.show_or_leave)
        text = "\n".join(repairs.lines(found))
        out.say_apart(markup.code_block(text) if out.format == "markdown" else text)
        data = report.data | {"repairs": [repairs.record(found)]}
        out.emit(Listed(evolve(report, details=(text,), data=data)))
        is_repaired = any(module.repairs for module in found.modules)
        return outcome.check.model if is_repaired or outcome.says_holds else None

    def _outside_table(self, file: File, searched: Sequence[_SearchedCell]) -> list[str]:
        """The checks that apply to this command line but belong to no cell."""
        done = {
            searched_cell.cell.check.name for searched_cell in searched if searched_cell.cell.named
        }
        unchanged = unchanged_checks(file, self.options.settings)
        return [name for name in unchanged if name not in done]

    def _search(self, check: Check, label: str, out: Console, *, is_named: bool = True) -> Outcome:
        """Search a check, and build its traces only if some output has them.

        is_named  false for a cell that is no check of the file, and so neither passes nor fails
        """
        options = self.options
        if not is_named:
            options = evolve(options, tries_neighbours=False, vacuity="off")
        shows_traces = self.traces or self.html or self.out.as_json or self.out.wants_ci
        outcome: Outcome = terminal_runner(options, out).decide(
            check, label, traced=None if shows_traces else ()
        )
        wanted = Wanted.UNEXPECTED if out.wants_ci else Wanted.LINE
        with out.report_options.guard(f"report of {label}"):
            return explain_runs(outcome, Wanted.ALL if out.as_json else wanted)
        return outcome

    def _search_place(
        self, file: File, name: str, axes: Sequence[Axis], place: tuple[str, ...], out: Console
    ) -> list[_SearchedCell]:
        """Search the checks that have these values of the axes."""
        label = ", ".join(place)
        searched = []
        # This guard also keeps what was found before an interruption.
        guard = out.report_options.guard
        out.start_item()
        with guard(f"cell {label} of {file.path}"):
            for cell in cells_at(file, name, place, self.options.settings):
                outcome = self._search(cell.check, label, out, is_named=cell.named)
                # An undecided search counts in any cell.
                if cell.named or outcome.as_expected is None:  # elsewhere the file expects nothing
                    out.count(outcome)
                trace: tuple[str, ...] = ()
                if self.traces and not out.as_json:
                    with guard(f"trace of cell {label} of {file.path}"):
                        trace = self._trace(shipped.called(file.path), name, axes, cell, outcome)
                searched.append(_SearchedCell(cell, outcome, trace))
        return searched

    def _search_other(self, file: File, name: str, out: Console) -> Outcome | None:
        out.start_item()
        with out.guarded(f"search of {name} of {file.path}"):
            outcome = self._search(file[name], name, out)
            out.count(outcome)
            return outcome
        return None

    def _show(
        self, file: File, name: str, matrix: Matrix, searched: Sequence[_SearchedCell]
    ) -> None:
        if self.out.as_json:
            self.out.emit(FileData(file.path, {"matrix": tables.record(matrix)}))
        self._record_results(file, name, matrix)
        caveats = self._record_caveats(file, matrix)
        if self.out.as_json:
            return
        called = shipped.called(file.path)
        markdown = self.out.format == "markdown"
        head = f"{called}: {matrix.common}" if matrix.common else called
        self.out.say(f"# {markup.plain(head)}" if markdown else visible(head))
        width = terminal_width()
        self.out.say_apart(tables.markdown(matrix) if markdown else tables.table(matrix, width))
        traces = {id(searched_cell.cell): searched_cell.trace for searched_cell in searched}
        for cell, _ in matrix.cells:
            for paragraph in traces[id(cell)]:
                self.out.say_apart(paragraph)
        self._show_results(matrix)
        if caveats:
            self.out.say_apart(markup.code_block(caveats) if markdown else caveats)
        self.out.emit(Remark(tables.cells_that_hold(matrix)))

    def _record_results(self, file: File, name: str, matrix: Matrix) -> None:
        """Count the checks of the file and the undecided cells; `name` is the check of the others.

        The table is the text of these reports, and the JSON entry of the matrix has their data.
        """
        called = shipped.called(file.path)
        parts = evolve(self.out.report_options, details=self.out.wants_ci, data=False)
        for outcome in matrix.checked:
            command = partial(self.options.command, called, outcome.check.name)
            self.out.record(check_report(outcome, parts, file.path, command))
        for cell, outcome in matrix.undecided_cells:
            report = check_report(outcome, parts, file.path, lambda _: "")
            self.out.record(evolve(report, name=f"{name} with {tables.at(matrix.axes, cell)}"))

    def _record_caveats(self, file: File, matrix: Matrix) -> str:
        """Count the table as a result if it has a gap. Return the text for its caveats, or ""."""
        # The only possible gap is that cells are violated while none of the file's checks was run,
        # so that nothing says whether this is expected.
        if not matrix.caveats.gaps:
            self.out.emit(FileData(file.path, caveat_data("(matrix)", matrix.caveats)))
            return "\n".join(caveat_lines(matrix, line_width()))
        summary = "no check applies"
        report = assemble(
            matrix,
            self.out.report_options,
            path=file.path,
            name="(matrix)",
            at=None,
            summary=summary,
            line=result_line(matrix.status, "(matrix)", summary),
            details=no_items,
            data=dict,
        )
        self.out.record(report)
        return report.line

    def _show_results(self, matrix: Matrix) -> None:
        """Print a result line for each check of the file, and for each undecided cell.

        A decided cell without a check has no expectation, so it can neither pass nor fail.
        """
        outcomes = matrix.checked + [
            evolve(outcome, check=evolve(outcome.check, name="(cell)"))
            for _, outcome in matrix.undecided_cells
        ]
        if not outcomes:
            return
        columns = Columns(
            max(len(outcome.check.name) for outcome in outcomes),
            status=len(XFAIL) if any(map(fails_as_expected, outcomes)) else 0,
        )
        text = "\n".join(tables.check_line(outcome, columns, line_width()) for outcome in outcomes)
        self.out.say_apart(markup.code_block(text) if self.out.format == "markdown" else text)

    def _trace(
        self, path: str, name: str, axes: Sequence[Axis], cell: Cell, outcome: Outcome
    ) -> tuple[str, ...]:
        """Return the paragraphs with the name and the trace of a cell, if it is violated."""
        result = tables.nearest(outcome)
        if result is None:
            return ()
        place = tables.at(axes, cell)
        options = self.options
        check = cell.check.name
        if not cell.named:
            options = options.with_settings(place)
            check = name
        text = violation.report(
            outcome,
            explain_result(outcome.check, result),
            command=options.command(path, check, result.name),
            width=terminal_width(),
        )
        title = str(place)
        if self.out.format == "markdown":
            return (f"## {markup.plain(title)}\n\n{markup.code_block(text)}",)
        return title, text
