"""One call of `matrix`: the cells of a file are searched, and their verdicts shown as a table."""

from __future__ import annotations

from itertools import product
from pathlib import Path
from typing import Any

from attrs import define, evolve, field

from modelcheck import api, shipped
from modelcheck.browse.documents import matrix_document
from modelcheck.browse.page import page
from modelcheck.commands.console import (
    AS_EXPECTED,
    NOT_AS_EXPECTED,
    NOT_DECIDED,
    progress,
    terminal_width,
)
from modelcheck.commands.interruption import interruption
from modelcheck.commands.session import Session, write_file
from modelcheck.model.matrix import Cell, Matrix
from modelcheck.model.outcome import Found, Outcome
from modelcheck.report import matrix as tables
from modelcheck.report import records, violation
from modelcheck.report.words import settings


@define
class MatrixSession(Session):
    """Loads a file, searches every cell, and shows; `code` is the exit code so far.

    traces  whether the trace of each violated cell is shown below the table
    html    where it is written as a page
    """

    markdown: bool = field(default=False, kw_only=True)
    html: Path | None = field(default=None, kw_only=True)
    traces: bool = field(default=True, kw_only=True)
    _records: dict[str, dict[str, Any]] = field(factory=dict, init=False)

    def close(self) -> None:
        """Show what is shown at the end: the JSON document."""
        if self.as_json:
            said = ((path, {"matrix": entry}) for path, entry in self._records.items())
            self._show_document(records.envelope(self._diagnostics, said))

    def span(self, file: api.File, name: str | None) -> None:
        """Search the matrix of the file; what is on no axis is as in the check `name`.

        A cell that cannot be run is told and left empty. What was found before an interruption is
        shown.
        """
        with self._guarded(f"matrix of {file.path}"):
            options = self.options
            axes = file.matrix_axes(options.settings)
            name = name or file.checks[0].name
            cells: list[tuple[Cell, Outcome]] = []
            try:
                for place in product(*(axis.values for axis in axes)):
                    interruption.leave()
                    with self._guarded(f"cell {', '.join(place)} of {file.path}"):
                        cell = file.cell(name, place, options.settings, options.faults)
                        cells.append((cell, self._searched(cell)))
            finally:
                if cells:
                    self._show(file, name, Matrix(axes, tuple(cells)))

    def _searched(self, cell: Cell) -> Outcome:
        with progress(", ".join(cell.place)) as advance:
            outcome = api.check(
                cell.check, self.options.limits, threads=self.options.threads, progress=advance
            )
        if outcome.as_expected is None:
            self._codes.append(NOT_DECIDED)
        elif cell.named:  # elsewhere the file expects nothing
            self._codes.append(AS_EXPECTED if outcome.as_expected else NOT_AS_EXPECTED)
        return outcome

    def _show(self, file: api.File, name: str, matrix: Matrix) -> None:
        if self.html:
            write_file(self.html, page(matrix_document(file, matrix)))
        if self.as_json:
            self._records[file.path] = tables.record(matrix)
            return
        called, markdown = shipped.called(file.path), self.markdown
        head = f"{called}: {settings(matrix.common)}" if matrix.common else called
        self._say(f"# {head}" if markdown else head)
        width = terminal_width()
        self._say_apart(tables.markdown(matrix) if markdown else tables.table(matrix, width))
        if self.traces:
            for cell, outcome in matrix.cells:
                found = tables.nearest(outcome)
                if found is not None:
                    self._show_cell(called, name, matrix, cell, outcome, found)
        self._say_apart(tables.closing(called, matrix))

    def _show_cell(
        self, path: str, name: str, matrix: Matrix, cell: Cell, outcome: Outcome, found: Found
    ) -> None:
        """The trace of a violated cell, below its name."""
        place = tables.at(matrix, cell)
        options, check = self.options, cell.check.name
        if not cell.named:
            options, check = evolve(options, settings=(*options.settings, *place)), name
        text = violation.report(
            outcome, found, command=options.command(path, check, found.name), width=terminal_width()
        )
        title = settings(place)
        if self.markdown:
            self._say_apart(f"## {title}\n\n```\n{text}\n```")
        else:
            self._say_apart(title)
            self._say_apart(text)
