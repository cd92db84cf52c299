"""Renders a trace's picture as an SVG document: the verdict, the diagram, and the notes below."""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape
from importlib.resources import files
from typing import Literal, TypeAlias

from rich.cells import cell_len

from modelcheck.report.trace.picture import diagram, primitives
from modelcheck.report.trace.picture.data import Finding, Picture, Row, SourceLine
from modelcheck.report.trace.picture.geometry import Point
from modelcheck.report.trace.picture.layout import HEADS, LETTER, NAMES, Layout
from modelcheck.report.trace.picture.row_text import SEPARATOR, Phrase, cut, length
from modelcheck.support.text import truncated, visible, wrap

Theme: TypeAlias = Literal["auto", "light", "dark"]

COLOURS = {
    "paper": ("#ffffff", "#0d1117"),
    "shade": ("#f3f6f9", "#161c24"),
    "stripe": ("#f8fafc", "#11161d"),
    "tint": ("#fdeeee", "#2b1518"),
    "rule": ("#c9d1d9", "#3d444d"),
    "ink": ("#1f2328", "#e6edf3"),
    "soft": ("#59636e", "#9198a1"),
    "bad": ("#c4162a", "#ff7b72"),
    "fault": ("#a35200", "#e0a458"),
    "good": ("#17702f", "#56d364"),
    "accent": ("#0b62c4", "#79b8ff"),
    "violet": ("#7a3fd1", "#c8a4ff"),
}
"""The (light, dark) colours by name. Red is only for the deciding step and the violation."""

_NARROWEST = 680
_WIDEST = 1000  # pixels, unless the lanes leave the rows less than `_FEWEST_COLUMNS`
_FEWEST_COLUMNS = 52
_PLAIN_COLUMNS = 120  # for the rows of a race, which no other view has in full
_PAD = 20
_LINE = 19

# Proportional text cannot be measured here. These widths of a character suit a wide font.
_PROSE_LETTER = 7.8
_TITLE_LETTER = 11.8
_KEY_LETTER = 6.2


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


def svg(
    picture: Picture,
    subtitle: str,
    theme: Theme | None = "auto",
    *,
    fold: bool = True,
    notes: Sequence[str] = (),
) -> str:
    """Render a trace's picture, with its verdict and legend, as an SVG document.

    theme  if None, no style sheet is included: the surrounding page must provide it
    fold   whether quiet stretches of a long trace are folded, and long rows are cut
    notes  about the search that found the trace; they follow the notes of the violation
    """
    finding = picture.finding
    assert finding is not None
    document = _Document(Layout(picture, fold=fold), cuts_rows=fold)
    document.add_heading(finding, subtitle)
    document.add_diagram()
    document.add_finding(finding, notes)
    document.add_legend()
    steps = "; ".join(f"{row.number} {truncated(row.text, 80)}" for row in picture.rows[1:])
    about = f"<title>{escape(_title(finding))}</title><desc>{escape(steps)}</desc>"
    sheet = "" if theme is None else f"\n<style>{style(theme)}</style>"
    return document.markup(about + sheet)


class _Document:
    """An SVG that is written from top to bottom. Its width is fixed first."""

    def __init__(self, layout: Layout, *, cuts_rows: bool) -> None:
        self._layout = layout
        self._picture = layout.picture
        self._out = list[str]()
        self._y: float = _PAD
        self._phrases: dict[int, Sequence[Phrase]] = {
            number: self._cut(number) if cuts_rows else text.phrases
            for number, text in layout.texts.items()
        }
        self._width = self._needed_width()

    def markup(self, first: str) -> str:
        """Return the whole `svg` element, which begins with the markup `first`."""
        height = round(self._y + _PAD / 2)
        paper = primitives.element(
            "rect", "paper", x=0.5, y=0.5, width=self._width - 1, height=height - 1, rx=8
        )
        size = f'viewBox="0 0 {self._width} {height}" width="{self._width}" height="{height}"'
        head = f'<svg xmlns="http://www.w3.org/2000/svg" class="run" role="img" {size}>{first}'
        return "\n".join([head, paper, *filter(None, self._out), "</svg>\n"])

    def _cut(self, number: int) -> list[Phrase]:
        text = self._layout.texts[number]
        free = _WIDEST - _PAD - self._layout.right - sum(map(_tag_width, text.tags))
        fewest = _FEWEST_COLUMNS if self._picture.summary else _PLAIN_COLUMNS
        is_aside = number == 0 and self._picture.last > 0  # it should not widen the picture
        return cut(text.phrases, fewest if is_aside else max(fewest, int(free / LETTER)))

    def _needed_width(self) -> int:
        finding = self._picture.finding
        assert finding is not None
        edges = [_NARROWEST, _PAD + _TITLE_LETTER * cell_len(truncated(_title(finding), 90))]
        for number, phrases in self._phrases.items():
            tags = sum(map(_tag_width, self._layout.texts[number].tags))
            edges.append(self._layout.right + LETTER * length(phrases) + tags)
        if self._layout.folds:
            edges.append(self._layout.right + LETTER * _FEWEST_COLUMNS)
        for line in finding.lines:
            for x, text, value in _pieces(line):
                edges.append(x + LETTER * max(cell_len(text), cell_len(value or "")))
        return round(max(edges) + _PAD)

    def _paragraph(self, text: str, classes: str = "") -> None:
        """Add wrapped prose, in which `this` is code."""
        if not text:
            return
        backticks = 0
        for line in wrap(truncated(text, 600), int((self._width - 2 * _PAD) / _PROSE_LETTER)):
            parts = enumerate(line.split("`"), backticks)
            markup = "".join(primitives.span("code", p) if n % 2 else escape(p) for n, p in parts)
            backticks += line.count("`")
            self._out.append(
                primitives.element("text", f"prose {classes}", markup, x=_PAD, y=self._y + 14)
            )
            self._y += _LINE

    def add_heading(self, finding: Finding, subtitle: str) -> None:
        """Add the verdict, the property's message and the deciding step."""
        self._out.append(
            primitives.text("title", _PAD, self._y + 10, truncated(_title(finding), 90))
        )
        self._y += 22
        self._paragraph(visible(subtitle), "soft")
        self._y += 8
        self._paragraph(finding.message, "strong")
        if deciding := self._picture.deciding:
            self._paragraph(deciding.headline, "strong bad")
            self._paragraph(deciding.detail)

    def add_diagram(self) -> None:
        """Add the rows, and the lanes on top of them."""
        has_sorts = any(self._layout.summary.lanes[lane] for lane in self._layout.x)
        self._y += HEADS + (10 if has_sorts else -4)
        parts = [self._row(row) for row in self._picture.rows if row.number in self._layout.texts]
        for number, text in self._layout.folds.items():
            y = self._layout.y[number]
            parts.append(primitives.text("number", NAMES - 12, y, "⋮"))
            parts.append(
                primitives.text("soft", self._layout.right, y, truncated(text, _FEWEST_COLUMNS))
            )
        parts += [*diagram.lanes(self._layout), *diagram.heads(self._layout)]
        markup = "\n".join(filter(None, parts))
        self._out.append(primitives.element("g", "", markup, transform=f"translate(0 {self._y})"))
        self._y += self._layout.bottom + 14

    def _row(self, row: Row) -> str:
        text = self._layout.texts[row.number]
        y = self._layout.y[row.number]
        name = escape(text.name) + primitives.span("soft", text.arguments)
        facts = SEPARATOR.join(
            primitives.span("soft", phrase.prefix) + primitives.span(phrase.style, phrase.text)
            for phrase in self._phrases[row.number]
        )
        parts = [
            primitives.tooltip("\n".join([row.label, *(p.prefix + p.text for p in text.phrases)])),
            self._background(row.number),
            primitives.text("number", NAMES - 12, y, str(row.number)),
            primitives.element("text", "label" if row.number else "soft", name, x=NAMES, y=y + 4),
            facts and primitives.element("text", "facts", facts, x=self._layout.right, y=y + 4),
        ]
        x = self._width - 4 - sum(map(_tag_width, text.tags))
        for tag in text.tags:
            width = _tag_width(tag) - 6
            plate = primitives.element("rect", "", x=x, y=y - 8.5, width=width, height=17, rx=8.5)
            words = primitives.text("", x + width / 2, y - 0.5, tag)
            classes = "pill filled" if tag == "deciding step" else "pill"
            parts.append(primitives.element("g", classes, plate + words))
            x += _tag_width(tag)
        return primitives.element("g", " ".join(["row", *text.styles]), "".join(parts))

    def _background(self, number: int) -> str:
        styles = self._layout.texts[number].styles
        height = self._layout.pitch
        top = self._layout.y[number] - height / 2
        is_tinted = "deciding" in styles or "violation" in styles
        markup = ""
        if is_tinted or number % 2:
            classes = "tint" if is_tinted else "stripe"
            markup = primitives.element(
                "rect", classes, x=1, y=top, width=self._width - 2, height=height
            )
        if "deciding" in styles:
            markup += primitives.element("rect", "solid bad", y=top, width=4, height=height)
        if "exit" in styles:
            # The line leaves out the lanes, where it would look like an arrow.
            y = top + height - 1
            markup += primitives.path(
                "shaft dashed bad", Point(self._layout.right, y), Point(self._width, y)
            )
        return markup

    def add_finding(self, finding: Finding, further_notes: Sequence[str]) -> None:
        """Add the violated source lines with their values, and the notes."""
        self._paragraph(finding.doc, "soft")
        for line in finding.lines:
            self._source(line)
        if any("'" in text for line in finding.lines for text, _ in line.pieces):
            self._paragraph("The mark ' means: the value after the last step.", "soft")
        for note in (*finding.notes, *further_notes):
            self._paragraph(note)
        for _, remark in self._picture.remarks()[:6]:
            self._paragraph(remark, "soft")

    def _source(self, line: SourceLine) -> None:
        y = self._y + 14
        filled = list[float]()  # how far each line of values is written
        for x, text, value in _pieces(line):
            self._out.append(primitives.text("", x, y, text))
            if value is not None:
                end = x + LETTER * cell_len(text)
                self._out.append(primitives.path("shaft bad", Point(x, y + 9), Point(end, y + 9)))
            if value:
                free = next((i for i, until in enumerate(filled) if until < x), len(filled))
                filled[free : free + 1] = [x + LETTER * (cell_len(value) + 1)]
                self._out.append(primitives.text("bad", x, y + _LINE * (free + 1), value))
        self._y = y + _LINE * len(filled) + 12

    def add_legend(self) -> None:
        """Add the idle lanes, the fields of records that are shown without, and the symbols."""
        active = {*self._layout.x, *(lane for row in self._picture.rows[1:] for lane in row.cells)}
        idle = (
            lane for lane in self._picture.lanes if lane.kind == "owner" and lane.name not in active
        )
        self._paragraph(self._picture.unchanged(idle), "soft")
        shown = " ".join(phrase.text for phrases in self._phrases.values() for phrase in phrases)
        unnamed = set(re.findall(r"\b(\w+)\((?!\w*[=…])", shown))
        if records := [r for r in self._layout.summary.records if r.partition("(")[0] in unnamed]:
            self._paragraph(f"record fields: `{', '.join(records)}`", "soft")
        symbols = list(diagram.legend(self._layout))
        if not symbols:
            return
        self._y += 10.5
        self._out.append(primitives.path("rule", Point(0, self._y), Point(self._width, self._y)))
        self._y += 17.5
        x = _PAD
        for symbol, words in symbols:
            width = round(_KEY_LETTER * len(words)) + 54
            if x + width > self._width:
                x = _PAD
                self._y += 22
            self._out.append(
                primitives.element("g", "", symbol, transform=f"translate({x + 13} {self._y})")
            )
            self._out.append(primitives.text("key soft", x + 31, self._y, words))
            x += width
        self._y += 8


def _title(finding: Finding) -> str:
    """A title is set in one font, so it does not mark its code."""
    return finding.title.replace("`", "")


def _tag_width(tag: str) -> float:
    return _KEY_LETTER * len(tag) + 16


def _pieces(line: SourceLine) -> list[tuple[float, str, str | None]]:
    """Return the x coordinate, the text and the value of each piece of a source line."""
    pieces = []
    x: float = _PAD
    for whole, value in line.pieces:
        text = truncated(whole, 100)
        pieces.append((x, text, value))
        x += LETTER * cell_len(text)
    return pieces
