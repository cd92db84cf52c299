"""Renders a trace's picture as SVG. Time runs down; rows are numbered as in the text table."""

from __future__ import annotations

from collections.abc import Callable
from html import escape
from importlib.resources import files
from itertools import groupby, pairwise
from math import hypot
from typing import Literal, TypeAlias

from rich.cells import cell_len

from modelcheck.report.trace.picture.data import Finding, Message, Picture, Row, SourceLine
from modelcheck.report.trace.picture.layout import LABELS, LETTER, LINE, PAD, Layout, Line, Point
from modelcheck.text import truncated, visible, wrap

Theme: TypeAlias = Literal["auto", "light", "dark"]

COLOURS = {
    "paper": ("#ffffff", "#0d1117"),
    "shade": ("#f3f6f9", "#161c24"),
    "tint": ("#fdeeee", "#2b1518"),
    "rule": ("#c9d1d9", "#3d444d"),
    "ink": ("#1f2328", "#e6edf3"),
    "soft": ("#59636e", "#9198a1"),
    "bad": ("#c4162a", "#ff7b72"),
    "fault": ("#8a4b00", "#e0a458"),
}
"""The (light, dark) colours by name. Red is only for the deciding step and the violation."""

_WIDEST = 1040  # pixels, unless the narrowest layout needs more
_HEADS = 38  # the height of the lanes' names

_LAYOUTS = ((34, True), (26, True), (20, True), (26, False), (20, False), (15, False))
"""The layouts to try until one fits: the columns of a lane's text, and whether values are named."""

_TRACKS = (17, 22)
"""The distances to the left of a lane, in pixels, at which an arrow can run down past all text."""


def style(theme: Theme = "auto") -> str:
    """The style sheet of pictures; with "auto" it follows the reader's scheme."""
    light, dark = (
        ":root{" + ";".join(f"--{name}:{pair[i]}" for name, pair in COLOURS.items()) + "}"
        for i in (0, 1)
    )
    both = f"{light}@media(prefers-color-scheme:dark){{{dark}}}"
    rules = files(__package__).joinpath("svg.css").read_text("utf-8")
    colours = {"light": light, "dark": dark}.get(theme, both)
    return f"{colours}\n{rules}"


def svg(picture: Picture, subtitle: str, theme: Theme | None = "auto", *, fold: bool = True) -> str:
    """Render a trace's picture, with its verdict and legend, as an SVG document.

    If `theme` is None, no style sheet is included: the surrounding page must provide it.
    """
    assert picture.finding is not None
    drawing = _Drawing(picture, fold)
    opening = drawing.opening()
    top = -_HEADS - 64 - 16 * len(opening)
    drawing.text(PAD, top + 30, truncated(picture.finding.title, 90), "title", 1.25)
    drawing.text(PAD, top + 49, truncated(visible(subtitle), 120), "soft")
    for number, (line, classes) in enumerate(opening):
        drawing.text(PAD, top + 56 + 16 * number, line, classes)
    drawing.heads()
    drawing.run()
    bottom = drawing.legend(drawing.finding(picture.finding))
    steps = "; ".join(f"{row.number} {truncated(row.text, 80)}" for row in picture.rows[1:])
    about = f"<title>{escape(picture.finding.title)}</title><desc>{escape(steps)}</desc>"
    sheet = "" if theme is None else f"\n<style>{style(theme)}</style>"
    return drawing.element(top, bottom, about + sheet)


class _Drawing:
    """An SVG under construction, with elements in painting order; the first row is at y = 0."""

    def __init__(self, picture: Picture, fold: bool) -> None:
        for letters, named in _LAYOUTS:
            self.at = Layout(picture, letters, fold=fold, named=named)
            if self.at.right <= _WIDEST:
                break
        self.picture = picture
        self.out = list[str]()
        self._busy_until: dict[float, int] = {}  # by the x of a track, the last step that uses it
        loop_arrow = 34 if picture.loops else 0
        self.width = max(self.at.right + PAD + loop_arrow, 520)
        self._faults = {row.number for row in picture.rows if row.fault}
        self._breaks = picture.finding and picture.finding.violated and not picture.loops

    def element(self, top: float, bottom: float, first: str) -> str:
        """Return everything drawn as one `svg` element, which begins with the markup `first`."""
        size = f'width="{self.width:.0f}" height="{bottom - top:.0f}"'
        box = f'viewBox="0 {top:.0f} {self.width:.0f} {bottom - top:.0f}"'
        head = (
            f'<svg xmlns="http://www.w3.org/2000/svg" class="run" role="img" {box} {size}>{first}'
        )
        paper = f'<rect y="{top:.0f}" {size} class="paper"/>'
        return "\n".join([head, paper, *self.out, "</svg>\n"])

    # --- shapes ---

    def _add(self, tag: str, classes: str, inside: str = "", **values: float | str) -> None:
        attributes = "".join(
            f' {name.replace("_", "-")}="{v if isinstance(v, str) else round(v)}"'
            for name, v in {**values, "class": classes.strip()}.items()
            if v != ""
        )
        self.out.append(
            f"<{tag}{attributes}>{escape(inside)}</{tag}>" if inside else f"<{tag}{attributes}/>"
        )

    def text(self, x: float, y: float, text: str, classes: str = "", size: float = 1) -> None:
        """Draw a text at (x, y), and widen the picture if the text does not fit."""
        if text:
            self._add("text", classes, text, x=x, y=y)
            self.width = max(self.width, x + size * LETTER * cell_len(text) + PAD / 2)

    def _path(self, classes: str, *points: tuple[float, float]) -> None:
        self._add(
            "path",
            classes,
            d="M" + " ".join(f"{x:.1f},{y:.1f}" for x, y in points).replace(".0", ""),
        )

    def _arrow(
        self, start: tuple[float, float], end: tuple[float, float], colour: str, bar: bool = False
    ) -> None:
        (x, y) = end
        length = hypot(end[0] - start[0], end[1] - start[1])
        dx = (x - start[0]) / length
        dy = (y - start[1]) / length
        base_x = x - 9 * dx
        base_y = y - 9 * dy
        half = 7 if bar else 4
        sides = (base_x - half * dy, base_y + half * dx), (base_x + half * dy, base_y - half * dx)
        self._path(f"line {colour}", start, (base_x, base_y))
        if bar:
            self._path(f"line bar {colour}", *sides)
        else:
            self._path(f"tip {colour or 'soft'}", end, *sides)

    def _cross(self, x: float, y: float, colour: str = "") -> None:
        for side in (-4, 4):
            self._path(f"line {colour}", (x - 4, y - side), (x + 4, y + side))

    def _fault(self, x: float, y: float) -> None:
        self._path("fault", (x, y - 9), (x + 9, y), (x, y + 9), (x - 9, y))
        self._add("text", "badge paper", "!", x=x, y=y + 4)

    # --- the run ---

    def opening(self) -> list[Line]:
        """Return the wrapped lines of the opening sentences, after an empty one; [] if none."""
        letters = min(120, max(80, int((self.width - 2 * PAD) / LETTER)))
        deciding = self.picture.deciding
        lines = [
            (line, "head bad" if deciding and sentence == deciding.headline else "")
            for sentence in self.picture.opening()
            for line in wrap(truncated(sentence, 600), letters)
        ]
        return [("", ""), *lines] if lines else []

    def heads(self) -> None:
        """Draw the heading of each lane: its name and the names of its variables."""
        for lane in self.at.lanes:
            name, variables = self.at.head(lane)
            self.text(self.at.x[lane.name] - 4, -21, name, "head")
            self.text(self.at.x[lane.name] - 4, -6, variables, "soft")

    def run(self) -> None:
        """Draw the body of the picture: lanes, messages, rows, folds and the loop arrow."""
        at = self.at
        picture = self.picture
        derived = [
            at.x[lane.name] - 14 for lane in at.lanes if lane.kind in ("abstract", "expression")
        ]
        if derived:
            self._add(
                "rect", "level", x=derived[0], width=at.right + 8 - derived[0], height=at.bottom
            )
        if self._breaks:
            top = at.y[picture.last] - 14
            self._add("rect", "broken", y=top, width="100%", height=at.bottom - top)
        self._deciding_step()
        for name in at.x:
            self._lane(name)
        for message in picture.messages:
            if message.sender in at.x:
                self._message(message, at.x[message.sender])
        for row in at.rows:
            self._row(row)
        for y, text in at.folds:
            self._add("rect", "level", y=y - 10, width="100%", height=20)
            self.text(LABELS, y + 4, text, "soft")
        if picture.loops:
            x = at.right + 20
            top = at.y[(picture.loop or 0) + 1] - 10
            end = at.y[picture.last] + 8
            self._path("line bad loop", (x - 14, end), (x, end), (x, top))
            self._arrow((x, top), (x - 16, top), "bad")
            turned = f"translate({x + 15:.0f} {(top + end) / 2 + 29:.0f}) rotate(-90)"
            self._add("text", "bad", "forever", transform=turned)

    def _deciding_step(self) -> None:
        """Tint the row of the deciding step, or draw a line where a step is missing."""
        deciding = self.picture.deciding
        if deciding is None or deciding.step not in self.at.height:
            return
        top = self.at.y[deciding.step] - 14
        height = self.at.height[deciding.step]
        if deciding.is_exit:
            self._path("line bad dashed", (PAD, top + height), (self.at.right, top + height))
        else:
            self._add("rect", "broken", y=top, width="100%", height=height)
            self._add("rect", "bad", y=top, width=5, height=height)

    def _lane(self, name: str) -> None:
        at = self.at
        x = self.at.x[name]
        stretches = groupby(at.rows, lambda row: name in row.down)
        starts = [(at.y[next(rows).number], down) for down, rows in stretches]
        ends = [*(y for y, _ in starts[1:]), at.bottom]
        for (top, down), end in zip(starts, ends, strict=True):
            self._path("line down" if down else "line lane", (x, top), (x, end))
        for each in self.picture.operations:
            if each.lane == name:
                top = at.y[each.called] - 4
                end = at.y[each.ended] + 4 if each.ended else at.bottom
                bracket = (x - 7, top), (x - 13, top), (x - 13, end), (x - 7, end)
                # The bracket of a pending operation stays open at the bottom.
                points = bracket if each.ended else bracket[:3]
                self._path("line" if each.placed else "line bad", *points)

    def _message(self, message: Message, x: float) -> None:
        """Draw a message arrow, from below the sending row's text to above the receiving row's."""
        at = self.at
        sent = message.sent
        ended = message.ended
        goal = at.x.get(message.receiver or "", x + 60)
        arrives = message.arrives and message.receiver in at.x
        hidden = sent not in at.cells and (not arrives or ended not in at.cells)
        if hidden or goal == x or (sent == 0 and not arrives):
            return
        cells = at.cells.get(sent, {})
        crossed = [len(cells[n]) for n in cells if min(x, goal) <= at.x[n] < max(x, goal)]
        start = x, at.y[sent] + 9 + LINE * (max([1, *crossed]) - 1)
        colour = "fault" if sent in self._faults else ""
        tooltip = f"{message.text}: sent in step {sent}, {message.fate}"
        tooltip += f" in step {ended}" if ended else ""
        self.out.append(f'<g class="message"><title>{escape(truncated(tooltip, 200))}</title>')
        if ended and arrives:
            *bends, end = self._route(start, (goal, at.y[ended] - 9), sent, ended)
            if len(bends) > 1:
                self._path(f"line {colour}", *bends)
            self._arrow(bends[-1], end, colour, bar=message.fate == "ignored")
        elif ended and message.fate == "lost":
            short = goal + (-24 if goal > x else 24), at.y[ended] - 10
            self._path("line dashed", start, short)
            self._cross(*short, "fault")
        else:
            self._path(
                f"line dashed {colour}", start, (x + (28 if goal > x else -28), start[1] + 7)
            )
        self.out.append("</g>")

    def _route(self, start: Point, end: Point, sent: int, ended: int) -> list[Point]:
        """Return the points of a message's arrow: a straight line, or a detour around text.

        A detour crosses lanes between two rows, and runs down a track beside the rightmost of its
        two lanes. If other arrows occupy all tracks there, the line stays straight.
        """
        (x, top) = start
        (goal, bottom) = end
        tracks = (max(x, goal) - distance for distance in _TRACKS)
        track = next((each for each in tracks if self._busy_until.get(each, 0) <= sent), None)
        if track is None or not self.at.is_obstructed(start, end, range(sent + 1, ended)):
            return [start, end]
        self._busy_until[track] = ended
        above = bottom - (14 if goal > x else 7)
        return [start, (track, top + 7), (track, above), end]

    def _row(self, row: Row) -> None:
        at = self.at
        number = row.number
        y = self.at.y[row.number]
        is_blamed = number == self.picture.blamed
        halo = " tinted" if is_blamed or (self._breaks and number == self.picture.last) else ""
        colour = "fault" if row.fault else ""
        if is_blamed:
            colour = "head bad"
        self.out.append('<g class="row">')
        self.text(
            LABELS - LETTER * len(f"{number} "), y + 4, str(number), (colour or "soft") + halo
        )
        for i, line in enumerate(at.labels[number]):
            self.text(LABELS, y + 4 + LINE * i, line, f"label {colour}{halo}")
        reads = {read.lane for read in row.reads}
        changed = {e.name for e in at.lanes if number and e.name in row.cells and e.can_act}
        touched = [x for name, x in at.x.items() if name in (*changed, *reads, row.actor)]
        for (name, x), (_, end) in pairwise(at.x.items()):  # a line joins them, around the text
            if touched and touched[0] <= x < touched[-1]:
                written = [18 + LETTER * len(text) for text, _ in at.cells[number][name][:1]]
                self._path("line lane", (x + sum(written), y), (end, y))
        for name, x in at.x.items():
            if row.fault and name == row.actor:
                self._fault(x, y)
            elif name in reads:
                self._add("circle", "ring", cx=x, cy=y, r=4)
            elif x in touched:
                self._add("circle", "dot", cx=x, cy=y, r=5 if name == row.actor else "3.5")
            for i, (line, classes) in enumerate(at.cells[number][name]):
                self.text(x + 13, y + 4 + LINE * i, line, classes + halo)
        self.out.append("</g>")

    # --- below the run ---

    def finding(self, finding: Finding) -> float:
        """Draw the violated source lines with their values, and the notes; return the bottom y."""
        y = self.at.bottom + 8
        if self.picture.loop == self.picture.last:
            y = self._paragraph(y, "The run stays in this state forever.", "bad") + 4
        y = self._paragraph(y, finding.doc, "soft") + 4
        if finding.lines:
            self._cross(LABELS - 14, y + 12, "bad")
        for line in finding.lines:
            y = self._source(y + 16, line)
        if any("'" in text for line in finding.lines for text, _ in line.pieces):
            y = self._paragraph(y, "The mark ' means: the value after the last step.", "soft")
        for note in (*finding.notes, *finding.fairness):
            y = self._paragraph(y, note.replace("`", ""), "")
        for _, remark in self.picture.remarks()[:6]:
            y = self._paragraph(y, remark.replace("`", ""), "soft")
        return y + 4

    def _source(self, y: float, line: SourceLine) -> float:
        x = float(LABELS)
        filled = list[float]()  # how far each line of values is written
        for whole, value in line.pieces:
            text = truncated(whole, 100)
            end = x + LETTER * len(text)
            self.text(x, y, text)
            if value is not None:
                self._path("line bad", (x, y + 5), (end, y + 5))
            if value:
                free = next((i for i, until in enumerate(filled) if until < x), len(filled))
                filled[free : free + 1] = [x + LETTER * (len(value) + 1)]
                self.text(x, y + 19 + LINE * free, value, "bad")
            x = end
        return y + LINE * len(filled) + 10

    def _paragraph(self, y: float, text: str, classes: str) -> float:
        letters = min(120, int((self.width - LABELS - PAD) / LETTER))
        if text:
            for line in wrap(truncated(text, 600), letters, "  "):
                y += 16
                self.text(LABELS, y, line, classes)
        return y

    def legend(self, y: float) -> float:
        """Draw the legend of the symbols that occur in the picture; return the bottom y."""
        picture = self.picture
        x = self.width
        reads = any(row.reads for row in picture.rows)
        fates = {m.fate for m in picture.messages if m.arrives or m.sent}

        def arrow(bar: bool = False) -> None:
            tip = 16 if bar else 10
            self._arrow((x - 9, y), (x + tip, y), "", bar)

        def dot_on_line() -> None:
            self._path("line lane", (x - 12, y), (x + 4, y))
            self._add("circle", "dot", cx=x + 4, cy=y, r="3.5")

        owners = {lane.name for lane in self.at.lanes if lane.can_act}
        joined = any((owners & row.cells.keys()) - {row.actor} for row in self.at.rows[1:])
        marks: list[tuple[object, str, Callable[[], None]]] = [
            (picture.last, "takes the step", lambda: self._add("circle", "dot", cx=x, cy=y, r=5)),
            (
                joined,
                "changes in the same step",
                dot_on_line,
            ),
            (self._faults, "fault", lambda: self._fault(x, y)),
            (reads, "read", lambda: self._add("circle", "ring", cx=x, cy=y, r=4)),
            (fates, "message", arrow),
            ("ignored" in fates, "no effect", lambda: arrow(bar=True)),
            ("lost" in fates, "lost", lambda: self._cross(x, y, "fault")),
            (
                fates & {"in flight", "cleared"},
                "not received",
                lambda: self._path("line dashed", (x - 9, y), (x + 9, y)),
            ),
            (
                picture.blamed is not None,
                "deciding step",
                lambda: self._add("rect", "bad", x=x - 2, y=y - 7, width=5, height=14),
            ),
            (
                picture.deciding and picture.deciding.is_exit,
                "a step is missing here",
                lambda: self._path("line bad dashed", (x - 9, y), (x + 9, y)),
            ),
            (
                self._breaks,
                "violation",
                lambda: self._add("rect", "broken", x=x - 9, y=y - 7, width=18, height=14),
            ),
        ]
        for occurs, words, draw in marks:
            if occurs:
                if x + LETTER * len(words) + 2 * PAD > self.width:
                    x, y = LABELS + 9, y + 20
                draw()
                self.text(x + 14, y + 4, words, "soft")
                x += LETTER * len(words) + 42
        fields = f"record fields: {', '.join(picture.fields)}" if picture.fields else ""
        idle = (
            each for each in picture.lanes if each.kind == "owner" and each.name not in self.at.x
        )
        y = self._paragraph(y + 8, picture.unchanged(idle), "soft")
        return self._paragraph(y, fields, "soft") + PAD
