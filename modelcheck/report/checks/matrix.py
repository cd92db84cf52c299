"""Formats the verdicts of a matrix as a table, with a column for each value of the last axis.

    MECHANISM  DETERMINISTIC  SINK = Idempotent   SINK = Deduplicating  SINK = Plain
    Spark      false          OneEffect fails, 7  Agree fails, 8        OneEffect fails, 7
               true           holds               holds                 OneEffect fails, 7

The number is that of the steps of the shortest trace. Where the columns do not fit side by side,
each cell has a row of its own; where even that is too wide, the cells are a list.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import product
from math import inf, prod
from typing import Any

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.expectations import fails_as_expected, is_sampled
from modelcheck.core.results.matrix import Axis, Cell, Matrix
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.result import Status
from modelcheck.core.results.selection import irrelevant_violations, relevant_results
from modelcheck.report.checks import json_output, summary
from modelcheck.report.status import Columns, result_line
from modelcheck.support.text import plural, visible, wrap_values

_GAP = "  "


def table(matrix: Matrix, width: int) -> str:
    """Format the verdicts of a matrix as a text table, without a trailing newline."""
    axes = [axis.name for axis in matrix.axes]
    # In both layouts, the last column of axis values is never blanked out.
    lines = _aligned(_without_repeats(_across(matrix), len(axes) - 2))
    if max(map(len, lines)) > width:
        rows = [[*place, text] for place, text in _texts(matrix)]
        lines = _aligned(_without_repeats([[*axes, "verdict"], *rows], len(axes) - 1))
    return "\n".join(lines if max(map(len, lines)) <= width else _listed(matrix, width))


def markdown(matrix: Matrix) -> str:
    """Format the verdicts of a matrix as a Markdown table."""
    head, *rows = _across(matrix)
    lines = [head, ["---"] * len(head), *rows]
    return "\n".join(f"| {' | '.join(visible(cell) for cell in line)} |" for line in lines)


def result_text(cell: Cell, outcome: Outcome) -> str:
    """Return the text of a matrix cell: `holds`, `OneEffect fails, 5`, or `undecided`.

    It begins with `FAIL:` if the file expects another result, and with `UNDECIDED:` if the result
    is the expected one but the check does not pass.
    """
    result = nearest(outcome)
    text = outcome.verdict if result is None else _violation_text(result)
    if left_out := _left_out(outcome):
        text += f" ({left_out})"
    if cell.named and outcome.as_expected and not outcome:
        return f"UNDECIDED: {text}"
    is_unexpected = cell.named and outcome.as_expected is False
    return f"FAIL: {text}" if is_unexpected else text


def check_line(outcome: Outcome, columns: Columns, width: int | None) -> str:
    """Format the result line of a check below the table; a passed check gets a short one."""
    if not outcome:
        return summary.line(outcome, columns, width)
    verdict = summary.result_text(outcome, is_brief=True)
    return result_line(
        Status.PASS,
        outcome.check.name,
        verdict,
        _left_out(outcome),
        columns,
        width,
        is_expected_failure=fails_as_expected(outcome),
        is_sampled=is_sampled(outcome),
    )


def _left_out(outcome: Outcome) -> str:
    """Format the part of a check's settings that leaves out properties; "" if there is none."""
    return str(Settings(properties=outcome.check.model.settings.properties))


def cells_that_hold(matrix: Matrix) -> str:
    """Count the cells that hold, for the summary line: `13 of 30 cells hold, 2 are undecided`."""
    hold = sum(outcome.verdict == "holds" for _, outcome in matrix.cells)
    total = prod(len(axis.values) for axis in matrix.axes)  # also those that have no result
    undecided = len(matrix.lost) + sum(its.verdict == "undecided" for _, its in matrix.cells)
    verb = "is" if undecided == 1 else "are"
    if undecided and not hold:  # "0 of 4 cells hold" would say that all four are violated
        return f"{undecided} of {plural(total, 'cell')} {verb} undecided"
    text = f"{hold} of {plural(total, 'cell')} {'holds' if 1 in (hold, total) else 'hold'}"
    if sampled := sum(outcome.verdict == "sampled" for _, outcome in matrix.cells):
        text += f", {sampled} {'is' if sampled == 1 else 'are'} sampled"
    return f"{text}, {undecided} {verb} undecided" if undecided else text


def record(matrix: Matrix) -> dict[str, Any]:
    """The matrix as plain data; see docs/reference/json.md."""
    return {
        "axes": [{"name": axis.name, "values": list(axis.values)} for axis in matrix.axes],
        "settings": matrix.common.written(),
        "cells": [
            {
                "place": at(matrix.axes, cell).written(),
                "in_file": cell.named,
                **json_output.check(outcome),
                # A cell without a check has no expectation to pass or fail.
                **({} if cell.named or outcome.as_expected is None else {"status": None}),
            }
            for cell, outcome in matrix.cells
        ],
        "other_checks": [json_output.check(outcome) for outcome in matrix.others],
    }


def at(axes: Sequence[Axis], cell: Cell) -> Settings:
    """Return the values that the axes have in a matrix cell."""
    return Settings.from_text(zip((axis.name for axis in axes), cell.place, strict=True))


def nearest(outcome: Outcome) -> PropertyResult | None:
    """Return the violation with the shortest trace, preferring those that matter to the check.

    Livelocks come last, because their length is known only if their traces are built.

    A result matters if it can make the check fail. Returns None if nothing is violated.
    """
    relevant = [result for result in relevant_results(outcome) if result.verdict in VIOLATED]
    return min(relevant or irrelevant_violations(outcome), key=_shown_steps, default=None)


def _violation_text(result: PropertyResult) -> str:
    """Format a violation for a cell, without its module's name: `Agree fails, 8`, `deadlock, 3`.

    Only deadlock and runtime errors have their kind as their name.
    """
    name = result.name.rpartition(".")[2]
    text = name if result.kind == result.name else f"{name} {result.verdict.value}"
    steps = _shown_steps(result)
    text = text if steps == inf else f"{text}, {steps}"
    return text if result.at_limit is None else f"{text}, at a limit"


def _shown_steps(result: PropertyResult) -> float:
    """Return the number of steps that a cell shows for a violation; `inf` if it shows none."""
    return inf if result.steps is None or result.verdict is Verdict.LIVELOCKS else result.steps


# --- layout --------------------------------------------------------------------------


def _texts(matrix: Matrix) -> list[tuple[tuple[str, ...], str]]:
    """The place and the text of each cell that is not empty, in the order of the table."""
    texts = {cell.place: result_text(cell, outcome) for cell, outcome in matrix.cells}
    texts |= dict.fromkeys(matrix.lost, "undecided")
    places = product(*(axis.values for axis in matrix.axes))
    return [(place, texts[place]) for place in places if place in texts]


def _across(matrix: Matrix) -> list[list[str]]:
    """The header, then a row for each combination of all axes but the last."""
    *down, across = matrix.axes
    rows: dict[tuple[str, ...], dict[str, str]] = {}
    for place, text in _texts(matrix):
        rows.setdefault(place[:-1], {})[place[-1]] = text
    head = [axis.name for axis in down] + [f"{across.name} = {value}" for value in across.values]
    return [head] + [
        [*place, *(texts.get(value, "") for value in across.values)]
        for place, texts in rows.items()
    ]


def _listed(matrix: Matrix, width: int) -> Iterator[str]:
    """Yield the axis values of each cell, and its verdict below them."""
    names = [axis.name for axis in matrix.axes]
    for place, text in _texts(matrix):
        values = Settings.from_text(zip(names, place, strict=True))
        yield from wrap_values(str(values), width, _GAP)
        yield f"    {text}"


def _without_repeats(rows: list[list[str]], most: int) -> list[list[str]]:
    """Blank out values that repeat the row above, in at most the first `most` columns.

    Below `a x 1`, the row `a x 2` keeps only `2` if `most` is 2, whereas `b x 2` stays whole.
    `rows[0]` is the header, so the first two rows are compared with nothing.
    """
    thin = []
    for above, row in zip([[], [], *rows[1:]], rows, strict=False):
        same = 0
        while above and same < most and row[same] == above[same]:
            same += 1
        thin.append([""] * same + row[same:])
    return thin


def _aligned(rows: list[list[str]]) -> list[str]:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return [_GAP.join(map(str.ljust, row, widths, strict=False)).rstrip() for row in rows]
