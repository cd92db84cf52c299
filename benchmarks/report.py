"""Formats measurements as Markdown tables."""

from __future__ import annotations

import os
import platform
from collections.abc import Iterator, Sequence
from pathlib import Path
from statistics import median

from benchmarks.cases import Figure, Table
from benchmarks.measure import Series

_COSTS = ("first CPU s", "first wall s", "repeated CPU s", "repeated wall s", "peak MiB")


def machine() -> str:
    """Describe this machine and its load."""
    lines = Path("/proc/cpuinfo").read_text("utf-8").splitlines()
    names = [line.partition(":")[2].strip() for line in lines if line.startswith("model name")]
    return (
        f"{names[0] if names else platform.machine()}, {os.cpu_count()} cores, "
        f"load {os.getloadavg()[0]:.1f} at the start, Python {platform.python_version()}"
    )


def heading(table: Table) -> str:
    """Return the header of a table, with the line under it."""
    columns = (*table.columns, *_COSTS)
    return f"{_line('case', 'program', *columns)}\n|---|---|{'--:|' * len(columns)}"


def label(series: Series) -> str:
    """Return the name of a series' program, with its commit if it has one."""
    commit = series.version.commit
    return series.program.label + (f" at {commit}" if commit else "")


def rows(table: Table, case: str, every: Sequence[Series]) -> Iterator[str]:
    """Yield a line for each series of a case that has no problem.

    After each time is its ratio to that of the case's first program. A series of another commit is
    instead compared with the same program in the working tree.
    """
    for place, series in enumerate(every):
        if series.problem is not None:
            continue
        base = every[place - 1] if series.version.commit else every[0]
        theirs = {} if base is series or base.problem is not None else _summary(base)
        own = _summary(series)
        cells = (_cell(name, own.get(name), theirs.get(name)) for name in (*table.columns, *_COSTS))
        yield _line(case, label(series), *cells)


def _summary(series: Series) -> dict[str, Figure]:
    """Return the medians of the measurements, and every value that a count or verdict has had."""
    first, repeated = series.first, series.repeated
    summary: dict[str, Figure] = {
        "first CPU s": median(run.cpu for run in first),
        "first wall s": median(run.wall for run in first),
        "peak MiB": round(median(run.peak for run in first)) >> 20,
    }
    if repeated:
        summary["repeated CPU s"] = median(run.cpu for run in repeated)
        summary["repeated wall s"] = median(run.wall for run in repeated)
    last = repeated or first
    for name, value in last[0].figures.items():
        if isinstance(value, float):
            summary[name] = median(float(run.figures[name]) for run in last)
        else:
            values = (_text(run.figures.get(name)) for run in (*first, *repeated))
            summary[name] = " / ".join(dict.fromkeys(values))
    return summary


def _cell(column: str, value: Figure | None, base: Figure | None) -> str:
    if column.endswith(" s") and isinstance(value, float) and isinstance(base, float) and base > 0:
        return f"{_text(value)} ({value / base:.2f}×)"
    return _text(value)


def _text(value: Figure | None) -> str:
    match value:
        case None:
            return "-"
        case float():
            return f"{value:,.2f}" if value < 1000 else f"{value:,.0f}"
        case int():
            return f"{value:,}"
    return value


def _line(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"
