"""Draws the lanes of a diagram, with their headings and legend, for both the SVG and the page."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby

from rich.cells import cell_len

from modelcheck.report.trace.picture import primitives
from modelcheck.report.trace.picture.activity import Condition, Marker
from modelcheck.report.trace.picture.arrows import ArrowKind, DrawnArrow, arrows_of
from modelcheck.report.trace.picture.geometry import Point
from modelcheck.report.trace.picture.labels import labels_of
from modelcheck.report.trace.picture.layout import LETTER, Layout

_MARKERS: dict[Marker, str] = {"fault": "fault", "crash": "crash", "restart": "comes up"}
_CONDITIONS: dict[Condition, str] = {
    "down": "down",
    "zombie": "zombie",
    "has-zombie": "has a zombie",
}
_ARROWS: dict[ArrowKind, str] = {
    "message": "message",
    "ignored": "no effect",
    "pending": "not received",
    "lost": "lost",
    "write": "call or write",
    "read": "read",
    "flow": "events move",
    "joint": "shared step",
}


def heads(layout: Layout) -> Iterator[str]:
    """Yield the markup of the lanes' headings, which end at y = 0."""
    for lane, x in layout.x.items():
        name, sort = layout.head(lane)
        width = LETTER * cell_len(name) + 16
        yield primitives.element(
            "rect", "plate", x=x - width / 2, y=-25, width=width, height=22, rx=6
        )
        yield primitives.text("head", x, -14, name)
        yield primitives.text("small soft", x, -35, sort)


def lanes(layout: Layout) -> Iterator[str]:
    """Yield the markup of the lanes and of all that is on and between them, in painting order."""
    for lane in layout.x:
        yield from _lifeline(layout, lane)
    yield from _operations(layout)
    arrows = arrows_of(layout)
    labels = labels_of(layout, arrows)
    # The longest line of a shared step comes first, so that it covers no dot of a shorter one.
    joints = [arrow for arrow in reversed(arrows) if arrow.kind == "joint"]
    for arrow in (*joints, *(arrow for arrow in arrows if arrow.kind != "joint")):
        label = labels.pop(arrow, None)
        words = primitives.text("small", *label.centre, label.text, label.angle) if label else ""
        yield primitives.arrow(arrow, words)
    for number in layout.texts:
        colour = "bad" if number in layout.picture.blamed else ""
        for lane, kind in layout.summary.steps[number].markers.items():
            if lane in layout.x:
                yield primitives.marker(kind, Point(layout.x[lane], layout.y[number]), colour)
    if layout.picture.loops:
        yield _loop(layout)


def legend(layout: Layout) -> Iterator[tuple[str, str]]:
    """Yield the markup and meaning of each symbol that occurs, 26 by 18 pixels around (0, 0)."""
    steps = [layout.summary.steps[number] for number in layout.texts]
    arrows = {arrow.kind for arrow in arrows_of(layout)}
    markers = {step.markers.get(lane) for step in steps for lane in layout.x}
    conditions = {step.conditions.get(lane) for step in steps for lane in layout.x}
    for kind, words in _ARROWS.items():
        if kind in arrows:
            yield primitives.arrow(DrawnArrow(kind, Point(-11, 0), Point(9, 0))), words
    for marker, words in _MARKERS.items():
        if marker in markers:
            yield primitives.marker(marker, Point(3, 0)), words
    for condition, words in _CONDITIONS.items():
        if condition in conditions:
            yield primitives.lifeline(condition, Point(6, -9), 9), words
    if layout.picture.operations:
        yield primitives.element("rect", "operation", y=-8, width=10, height=16, rx=5), "operation"


def _lifeline(layout: Layout, lane: str) -> Iterator[str]:
    steps = layout.summary.steps
    stretches = groupby(layout.texts, lambda number: steps[number].conditions.get(lane))
    firsts = [(next(numbers), condition) for condition, numbers in stretches]
    edges = [-3, *(layout.y[number] for number, _ in firsts[1:]), layout.bottom]
    for (_, condition), top, bottom in zip(firsts, edges, edges[1:], strict=False):
        yield primitives.lifeline(condition, Point(layout.x[lane], top), bottom)


def _operations(layout: Layout) -> Iterator[str]:
    """Yield a bar from each call to its return. That of a pending one runs to the end."""
    for operation in layout.picture.operations:
        if operation.lane in layout.x:
            top = layout.y[operation.called] - 8
            bottom = layout.y[operation.ended] + 8 if operation.ended else layout.bottom
            classes = "operation" if operation.placed else "operation bad"
            x = layout.x[operation.lane] - 7
            about = primitives.tooltip(operation.text)
            yield primitives.element(
                "rect", classes, about, x=x, y=top, width=14, height=bottom - top, rx=7
            )


def _loop(layout: Layout) -> str:
    """Draw an arrow in the left margin, from the last step back to the first of the loop."""
    top = layout.y[(layout.picture.loop or 0) + 1] - 5
    bottom = layout.y[layout.picture.last] + 5
    line = primitives.element("path", "shaft", d=f"M17,{bottom}h-5q-5,0 -5,-5V{top + 5}q0,-5 5,-5")
    tip = primitives.path("tip", Point(19, top), Point(12, top - 4), Point(12, top + 4))
    return primitives.element("g", "loop bad", line + tip)
