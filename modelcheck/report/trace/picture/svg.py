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
from modelcheck.report.trace.picture.layout import LABELS, LETTER, LINE, PAD, Layout, Point
from modelcheck.text import clipped, visible, wrap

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
    "e1": ("#d3e5f5", "#1d3a57"),
    "e2": ("#94c0e4", "#2c5a86"),
    "e3": ("#2f6fa8", "#86bbe6"),
    "e4": ("#174a78", "#c4e0f7"),
}
"""The (light, dark) colours by name. Epochs are four shades of blue; red is only for hazards."""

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
    drawing = _Drawing(picture, 1040, fold)
    drawing.text(PAD, -_HEADS - 34, clipped(picture.finding.title, 90), "title", 1.25)
    drawing.text(PAD, -_HEADS - 15, clipped(visible(subtitle), 120), "soft")
    drawing.heads()
    drawing.run()
    bottom = drawing.legend(drawing.finding(picture.finding))
    steps = "; ".join(f"{row.number} {clipped(row.text, 80)}" for row in picture.rows[1:])
    about = f"<title>{escape(picture.finding.title)}</title><desc>{escape(steps)}</desc>"
    sheet = "" if theme is None else f"\n<style>{style(theme)}</style>"
    return drawing.element(-_HEADS - 64, bottom, about + sheet)


def page_svgs(picture: Picture) -> tuple[str, str]:
    """Render a picture as two SVGs for the HTML page: the lane headings, and the clickable rows."""
    drawing = _Drawing(picture, 840, fold=False)
    drawing.run()
    bottom = drawing.legend(drawing.at.bottom + 8)
    drawing.targets()
    rows = drawing.element(0, bottom, "<desc>The run, step by step</desc>")
    drawing.heads()
    return drawing.element(-_HEADS, 0), rows


class _Drawing:
    """An SVG under construction, with elements in painting order; the first row is at y = 0."""

    def __init__(self, picture: Picture, widest: int, fold: bool) -> None:
        for letters, named in _LAYOUTS:
            self.at = Layout(picture, letters, fold=fold, named=named)
            if self.at.right <= widest:
                break
        self.picture = picture
        self.out = list[str]()
        self._busy_until: dict[float, int] = {}  # by the x of a track, the last step that uses it
        loop_arrow = 34 if picture.loops else 0
        self.width = max(self.at.right + PAD + loop_arrow, 520)
        self._epochs = sorted({epoch for row in picture.rows for epoch in row.epochs.values()})
        self._faults = {row.number for row in picture.rows if row.fault}
        self._breaks = picture.finding and picture.finding.violated and not picture.loops

    def element(self, top: float, bottom: float, first: str = "") -> str:
        """Return everything drawn since the last call as one `svg` element."""
        size = f'width="{self.width:.0f}" height="{bottom - top:.0f}"'
        box = f'viewBox="0 {top:.0f} {self.width:.0f} {bottom - top:.0f}"'
        head = (
            f'<svg xmlns="http://www.w3.org/2000/svg" class="run" role="img" {box} {size}>{first}'
        )
        drawn = self.out
        self.out = []
        return "\n".join([head, f'<rect y="{top:.0f}" {size} class="paper"/>', *drawn, "</svg>\n"])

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
        dx, dy = (x - start[0]) / length, (y - start[1]) / length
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

    def _epoch(self, x: float, y: float, epoch: int) -> None:
        tone = self._tone(epoch)
        self._add("circle", f"e{tone}", cx=x, cy=y, r=9)
        self._add("text", "badge paper" if tone > 2 else "badge", str(epoch), x=x, y=y + 4)

    def _tone(self, epoch: int) -> int:
        return 1 + self._epochs.index(epoch) * 4 // max(4, len(self._epochs))

    # --- the run ---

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
        for name in at.x:
            self._lane(name)
        for message in picture.messages:
            if message.sender in at.x:
                self._message(message, at.x[message.sender])
        for row, before in zip(at.rows, [None, *at.rows], strict=False):
            self._row(row, before.epochs if before else {})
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

    def _lane(self, name: str) -> None:
        at = self.at
        x = self.at.x[name]
        stretches = groupby(at.rows, lambda row: (name in row.down, row.epochs.get(name)))
        starts = [(at.y[next(rows).number], *how) for how, rows in stretches]
        ends = [*(y for y, _, _ in starts[1:]), at.bottom]
        for (top, down, epoch), end in zip(starts, ends, strict=True):
            if epoch and not down:
                self._add(
                    "rect", f"e{self._tone(epoch)}", x=x - 4, y=top, width=8, height=end - top
                )
            else:
                self._path("line down" if down else "line lane", (x, top), (x, end))
        for zombie in self.picture.zombies:
            if zombie.lane == name:
                self._path("line bad dashed", (x, at.y[zombie.since]), (x, at.y[zombie.until]))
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
        if message.late:
            colour = "bad"
        elif sent in self._faults:
            colour = "fault"
        else:
            colour = ""
        tooltip = f"{message.text}: sent in step {sent}, {message.fate}"
        tooltip += f" in step {ended}" if ended else ""
        self.out.append(
            f'<g class="message" data-steps="{sent} {ended or sent}">'
            f"<title>{escape(clipped(tooltip, 200))}</title>"
        )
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
        (x, top), (goal, bottom) = start, end
        tracks = (max(x, goal) - distance for distance in _TRACKS)
        track = next((each for each in tracks if self._busy_until.get(each, 0) <= sent), None)
        if track is None or not self.at.is_obstructed(start, end, range(sent + 1, ended)):
            return [start, end]
        self._busy_until[track] = ended
        above = bottom - (14 if goal > x else 7)
        return [start, (track, top + 7), (track, above), end]

    def _row(self, row: Row, before: dict[str, int]) -> None:
        at = self.at
        number = row.number
        y = self.at.y[row.number]
        halo = " tinted" if self._breaks and number == self.picture.last else ""
        colour = "fault" if row.fault else ""
        self.out.append('<g class="row">')
        self.text(
            LABELS - LETTER * len(f"{number} "), y + 4, str(number), (colour or "soft") + halo
        )
        for i, line in enumerate(at.labels[number]):
            self.text(LABELS, y + 4 + LINE * i, line, f"label {colour}{halo}")
        reads = {read.lane: read for read in row.reads}
        changed = {e.name for e in at.lanes if number and e.name in row.cells and e.kind == "owner"}
        touched = [x for name, x in at.x.items() if name in (*changed, *reads, row.actor)]
        for (name, x), (_, end) in pairwise(at.x.items()):  # a line joins them, around the text
            if touched and touched[0] <= x < touched[-1]:
                written = [18 + LETTER * len(text) for text, _ in at.cells[number][name][:1]]
                self._path("line lane", (x + sum(written), y), (end, y))
        for name, x in at.x.items():
            if row.fault and name == row.actor:
                self._fault(x, y)
            elif row.epochs.get(name) not in (None, before.get(name)):
                self._epoch(x, y, row.epochs[name])
            elif name in reads:
                self._add("circle", "ring bad" if reads[name].changed else "ring", cx=x, cy=y, r=4)
            elif x in touched:
                self._add("circle", "dot", cx=x, cy=y, r=5 if name == row.actor else "3.5")
            for i, (line, classes) in enumerate(at.cells[number][name]):
                self.text(x + 13, y + 4 + LINE * i, line, classes + halo)
        self.out.append("</g>")

    def targets(self) -> None:
        """Draw a rectangle over each row, as a click target for the HTML page."""
        tops = [self.at.y[row.number] - 14 for row in self.at.rows]
        for row, top, end in zip(self.at.rows, tops, [*tops[1:], self.at.bottom], strict=True):
            self._add(
                "rect",
                "target",
                data_step=row.number,
                x=1,
                y=top,
                width=self.width - 2,
                height=end - top,
            )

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
            y = self._paragraph(y, remark.replace("`", ""), "bad")
        return y + 4

    def _source(self, y: float, line: SourceLine) -> float:
        x = float(LABELS)
        filled = list[float]()  # how far each line of values is written
        for whole, value in line.pieces:
            text = clipped(whole, 100)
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
        for line in wrap(clipped(text, 600), letters, "  ") if text else ():
            y += 16
            self.text(LABELS, y, line, classes)
        return y

    def legend(self, y: float) -> float:
        """Draw the legend of the symbols that occur in the picture; return the bottom y."""
        picture = self.picture
        x = self.width
        reads = {bool(read.changed) for row in picture.rows for read in row.reads}
        fates = {m.fate for m in picture.messages if m.arrives or m.sent}

        def arrow(colour: str, bar: bool = False) -> None:
            tip = 16 if bar else 10
            self._arrow((x - 9, y), (x + tip, y), colour, bar)

        def dot_on_line() -> None:
            self._path("line lane", (x - 12, y), (x + 4, y))
            self._add("circle", "dot", cx=x + 4, cy=y, r="3.5")

        owners = {lane.name for lane in self.at.lanes if lane.kind == "owner"}
        joined = any((owners & row.cells.keys()) - {row.actor} for row in self.at.rows[1:])
        marks: list[tuple[object, str, Callable[[], None]]] = [
            (picture.last, "takes the step", lambda: self._add("circle", "dot", cx=x, cy=y, r=5)),
            (
                joined,
                "changes in the same step",
                dot_on_line,
            ),
            (
                self._epochs,
                f"has this {clipped(picture.epoch or '', 30)}",
                lambda: self._epoch(x, y, self._epochs[0]),
            ),
            (self._faults, "fault", lambda: self._fault(x, y)),
            (False in reads, "read", lambda: self._add("circle", "ring", cx=x, cy=y, r=4)),
            (
                True in reads,
                "stale read",
                lambda: self._add("circle", "ring bad", cx=x, cy=y, r=4),
            ),
            (fates, "message", lambda: arrow("")),
            (any(m.late for m in picture.messages), "late message", lambda: arrow("bad")),
            (
                picture.zombies,
                "zombie: replaced, but still has an effect",
                lambda: self._path("line bad dashed", (x, y - 8), (x, y + 8)),
            ),
            ("ignored" in fates, "no effect", lambda: arrow("", bar=True)),
            ("lost" in fates, "lost", lambda: self._cross(x, y, "fault")),
            (
                fates & {"in flight", "cleared"},
                "not received",
                lambda: self._path("line dashed", (x - 9, y), (x + 9, y)),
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
