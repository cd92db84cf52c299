"""Computes the positions and texts of the rows and lanes of an SVG picture, in pixels.

All text is monospaced, so nothing has to be measured.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import TypeAlias

from modelcheck.report.trace.picture.data import Column, Picture, Row
from modelcheck.text import plural, truncated, wrap_call, wrap_values

LETTER = 7.25
LINE = 15
PAD = 16
LABELS = PAD + 36
"""The x coordinate at which the names of the steps begin."""

_MOST_LINES = 8  # of one text in a cell
_FOLD_FROM = 40  # a trace with more steps is folded
_QUIET = 6  # the fewest steps in a fold
_CONTEXT = 2  # steps that are kept on each side of an event

Point: TypeAlias = tuple[float, float]
"""An (x, y) position in pixels."""

Line: TypeAlias = tuple[str, str]
"""A line of text and its CSS classes."""


class Layout:
    """The pixel positions of a picture's rows and lanes, with values wrapped at `letters` columns.

    named   whether every value has its variable's name; if not, some names are in the headings
    rows    the rows that are shown
    folds   the y coordinate and the text of each stretch of hidden rows
    x, y    the coordinates by lane and by step; all steps of a fold have the fold's y
    height  of each row that is shown, by step
    right   the right edge of the last lane's text
    bottom  the lower edge of the last row
    """

    def __init__(self, picture: Picture, letters: int, *, fold: bool, named: bool) -> None:
        self.picture = picture
        self.named = named
        self._letters = letters
        self.lanes = picture.involved()
        hidden = _quiet(picture) if fold else set()
        self.rows = [row for row in picture.rows if row.number not in hidden]
        self.labels = {row.number: self._label(row) for row in self.rows}
        self.cells = {row.number: self._cells(row) for row in self.rows}
        self.y: dict[int, float] = {}
        self.height: dict[int, float] = {}
        self.folds: list[tuple[float, str]] = []
        self.bottom = self._place_rows()
        self.x: dict[str, float] = {}
        self.right = self._place_lanes()

    def head(self, lane: Column) -> tuple[str, str]:
        """Return a lane's two heading lines: its name, and the names of its variables."""
        variables = "" if self.named and lane.kind != "module" else ", ".join(lane.variables)
        return truncated(lane.name, 40), truncated(variables, 40)

    def is_obstructed(self, start: Point, end: Point, steps: range) -> bool:
        """Return true if a downward line runs through a dot or a text in the rows of `steps`."""
        (start_x, start_y) = start
        (end_x, end_y) = end
        slope = (end_x - start_x) / max(end_y - start_y, 1)
        for row in (each for each in self.rows if each.number in steps):
            for name, lines in self.cells[row.number].items():
                if not lines and name != row.actor:
                    continue
                top = self.y[row.number] - 8
                bottom = top + LINE * max(len(lines), 1)
                left, right = sorted(start_x + slope * (y - start_y) for y in (top, bottom))
                letters = max((len(text) for text, _ in lines), default=0)
                if left < self.x[name] + 13 + LETTER * letters and right > self.x[name] - 9:
                    return True
        return False

    def _place_rows(self) -> float:
        pitch = 32 if len(self.rows) <= 15 else 28
        texts = {row.number: row.text.partition("(")[0] for row in self.picture.rows}
        y = 16.0
        before = -1
        for row in self.rows:
            if missing := range(before + 1, row.number):
                actions = ", ".join(dict.fromkeys(texts[n] for n in missing if n in texts))
                label = f"... {plural(len(missing), 'step')}: {actions or 'left out'}"
                self.folds.append((y, truncated(label, 60)))
                self.y |= dict.fromkeys(missing, y)
                y += pitch
            self.y[row.number] = y
            before = row.number
            lines = map(len, self.cells[row.number].values())
            most = max([len(self.labels[row.number]), *lines])
            self.height[row.number] = max(pitch, LINE * most + 13)
            y += self.height[row.number]
        return y - 14

    def _place_lanes(self) -> float:
        x = LABELS + LETTER * max(len(t) for each in self.labels.values() for t in each) + 30
        for lane in self.lanes:
            texts = [text for row in self.cells.values() for text, _ in row.get(lane.name, ())]
            self.x[lane.name] = x
            x += 36 + LETTER * max([*map(len, texts), *(len(t) - 2 for t in self.head(lane))])
        return x - 22

    def _label(self, row: Row) -> list[str]:
        """Return the lines of a step's name, and of its calls if its actor has no lane for them."""
        has_lane = any(lane.name == row.actor for lane in self.lanes)
        texts = (row.label,) if has_lane else (row.label, *row.calls)
        return [line for text in texts for line in self._wrapped(text, 28)]

    def _cells(self, row: Row) -> dict[str, list[Line]]:
        cells: dict[str, list[Line]] = {lane.name: [] for lane in self.lanes}
        for lane, text, classes in self._texts(row):
            if lane in cells and text:
                cells[lane] += [(line, classes) for line in self._wrapped(text, self._letters)]
        return cells

    def _texts(self, row: Row) -> Iterator[tuple[str | None, str, str]]:
        """Yield the texts of a row as (lane, text, CSS classes)."""
        picture = self.picture
        number = row.number
        for each in picture.operations:
            if number == each.ended:
                answer = f"{each.text}: {each.answer or 'done'}"
                yield each.lane, answer, "head" if each.placed else "head bad"
            elif number == each.called:
                yield each.lane, each.text, "head"
        for call in row.calls:
            yield from ((row.actor, line, "head") for line in wrap_call(call, self._letters, " "))
        sent = [m for m in picture.messages if m.sent == number and number and not m.is_call]
        travels = sent or any(m.ended == number for m in picture.messages)
        for lane in self.lanes:
            text = ", ".join(row.cells.get(lane.name, ()))
            if lane.kind == "module":
                yield from ((lane.name, line, "") for line in row.cells.get(lane.name, ()))
            elif self.named and lane.variables:
                yield lane.name, row.named.get(lane.name, ""), "" if number else "soft"
            elif number == 0:
                initial = picture.initial.get(lane.name, "") if picture.last else text
                yield lane.name, initial, "soft"
            elif lane.kind != "channel" or not travels:
                yield lane.name, text, ""
        for read in row.reads:
            yield read.lane, read.text, "soft"
        by_sender: dict[str | None, dict[str, None]] = {}
        for m in sent:
            by_sender.setdefault(m.sender, {})[m.text] = None
        for sender, texts in by_sender.items():
            yield sender, "sends " + ", ".join(texts), "fault" if row.fault else "soft"

    def _wrapped(self, text: str, letters: int) -> list[str]:
        text = truncated(text, _MOST_LINES * letters)
        longest = min(32, max(map(len, text.split()), default=0) + 1)  # a word stays whole
        return [line.rstrip() for line in wrap_values(text, max(letters, longest), " ")]


def _quiet(picture: Picture) -> set[int]:
    """Return the steps of a long trace to fold: those far from anything notable, such as faults."""
    if picture.last <= _FOLD_FROM:
        return set()
    events = {_CONTEXT, picture.last - 2 * _CONTEXT, picture.last, picture.loop or 0}
    events |= {row.number for row in picture.rows if row.fault}
    events |= {picture.deciding.step} if picture.deciding else set()
    events |= {number for steps, _ in picture.remarks() for number in steps}
    events |= {read.changed or 0 for row in picture.rows for read in row.reads}
    events |= {number or 0 for each in picture.operations for number in (each.called, each.ended)}
    kept = {event + near for event in events for near in range(-_CONTEXT, _CONTEXT + 1)}
    stretches = groupby((row.number for row in picture.rows), kept.__contains__)
    quiet = [list(numbers) for is_kept, numbers in stretches if not is_kept]
    return {number for numbers in quiet if len(numbers) >= _QUIET for number in numbers}
