"""Chooses the steps of a long trace that a text report does not show in full.

Each function maps their numbers to a text. The first of consecutive steps has the text for all.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Hashable
from itertools import groupby

from modelcheck.report.trace.picture.data import Picture, Row

_LONG_AFTERMATH = 12
"""Up to so many steps after the last fault are all shown."""


def after_blocking(picture: Picture, blocked: int | None) -> dict[int, str]:
    """Only name the unmarked steps between the one that blocks a goal and the loop.

    A trace goes on after its goal is blocked, because the mistake may come later. Once the marked
    steps have located it, the rest of that continuation matters little, except for its loop.
    """
    if blocked is None or not picture.blamed:
        return {}
    texts: dict[int, str] = {}
    end = picture.last if picture.loop is None else picture.loop
    later = (row for row in picture.rows if blocked < row.number <= end)
    for is_marked, group in groupby(later, key=lambda row: row.number in picture.blamed):
        rows = list(group)
        if len(rows) > 1 and not is_marked:
            names = "; ".join(row.label for row in rows)
            texts |= {row.number: "" for row in rows}
            texts[rows[0].number] = f"steps {rows[0].number} to {rows[-1].number}: {names}"
    return texts


def after_faults(picture: Picture, faults_end: int | None) -> dict[int, str]:
    """Only count the steps after the last fault that are like an earlier one of these.

    A fair loop must serve every member and every message, so five nodes repeat a few kinds of step
    dozens of times. The marked steps stay, and so does the one to which the loop returns.
    """
    if faults_end is None or picture.last - faults_end <= _LONG_AFTERMATH:
        return {}
    later = [row for row in picture.rows if row.number > faults_end]
    firsts = {_kind(picture, row): row.number for row in reversed(later)}
    shown = {*firsts.values(), *picture.blamed, picture.loop}
    texts: dict[int, str] = {}
    for is_shown, group in groupby(later, key=lambda row: row.number in shown):
        rows = list(group)
        if len(rows) > 1 and not is_shown:
            counts = ", ".join(f"{n} {name}" for name, n in Counter(map(_action, rows)).items())
            texts |= {row.number: "" for row in rows}
            texts[rows[0].number] = f"steps {rows[0].number} to {rows[-1].number}, alike: {counts}"
    return texts


def _action(row: Row) -> str:
    return row.text.partition("(")[0]


def _kind(picture: Picture, row: Row) -> Hashable:
    """Return a step's action, the kinds of lane that it changes, and the conditions that failed."""
    changed = {(lane.kind, lane.variables) for lane in picture.lanes if lane.name in row.cells}
    conditions = (re.sub(r" \(`.*", "", reason) for reason in row.reasons)  # without the values
    return _action(row), frozenset(changed), tuple(conditions)
