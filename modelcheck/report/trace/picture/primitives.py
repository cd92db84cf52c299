"""The SVG markup of the diagram's symbols. All text is escaped here; svg.css has the colours."""

from __future__ import annotations

from html import escape
from math import atan2, degrees

from modelcheck.report.trace.picture.activity import Condition, Marker
from modelcheck.report.trace.picture.arrows import DrawnArrow
from modelcheck.report.trace.picture.geometry import Point
from modelcheck.support.text import truncated


def element(tag: str, classes: str, markup: str = "", **values: float | str) -> str:
    """Return an element around some markup. `_` in the name of an attribute stands for `-`."""
    attributes = "".join(
        f' {name.replace("_", "-")}="{escape(value) if isinstance(value, str) else _number(value)}"'
        for name, value in {"class": classes.strip(), **values}.items()
        if value != ""
    )
    return f"<{tag}{attributes}>{markup}</{tag}>" if markup else f"<{tag}{attributes}/>"


def text(classes: str, x: float, y: float, words: str, angle: float = 0) -> str:
    """Return a line of text whose middle is at the height y, turned by `angle` degrees."""
    turn = f"rotate({_number(angle)} {_number(x)} {_number(y)})" if angle else ""
    return words and element("text", classes, escape(words), x=x, y=y + 4, transform=turn)


def span(classes: str, words: str) -> str:
    """Return a part of a line of text."""
    return words and element("tspan", classes, escape(words))


def tooltip(words: str) -> str:
    """Return the tooltip of the enclosing element."""
    return words and element("title", "", escape(truncated(words, 400)))


def path(classes: str, *points: Point) -> str:
    """Return straight lines through points."""
    return element("path", classes, d="M" + " ".join(map(_pair, points)))


def lifeline(condition: Condition | None, top: Point, bottom: float) -> str:
    """Return a vertical stretch of a lane. A zombie's is a wave."""
    straight = path(f"lane {'down' if condition == 'down' else ''}", top, Point(top.x, bottom))
    if condition in (None, "down"):
        return straight
    bends = max(1, round((bottom - top.y) / 6.5))
    bend_height = (bottom - top.y) / bends
    curve = (
        f"M{_pair(top)}q5,{bend_height / 2:.2f} 0,{bend_height:.2f}"
        + f"t0,{bend_height:.2f}" * (bends - 1)
    )
    wave = element("path", "lane zombie", d=curve)
    return wave if condition == "zombie" else straight + wave


def marker(kind: Marker, at: Point, colour: str = "") -> str:
    """Return the symbol of a step: a dot, a lightning bolt, a cross or a triangle."""
    if kind == "step":
        return element("circle", f"dot {colour}", cx=at.x, cy=at.y, r=5.5)
    outlines = {
        "fault": "m1.8,-6 -5.6,7h3.2l-1.2,5 5.6,-7h-3.2z",
        "crash": "m-3.2,-3.2 6.4,6.4m0,-6.4 -6.4,6.4",
        "restart": "m-2.5,-4 7,4 -7,4z",
    }
    corner = 3 if kind == "crash" else 8
    plate = element("rect", "solid", x=at.x - 8, y=at.y - 8, width=16, height=16, rx=corner)
    return element("g", kind, plate + element("path", "icon", d=f"M{_pair(at)}{outlines[kind]}"))


def arrow(shown: DrawnArrow, label: str = "") -> str:
    """Return an arrow with the tip of its kind, and with the markup of its label."""
    start = shown.start
    end = shown.end
    angle = degrees(atan2(end.y - start.y, end.x - start.x))
    shaft_end = end
    match shown.kind:
        case "joint":
            tip = marker("step", start) + marker("step", end)
        case "pending":
            tip = element("circle", "ring", cx=end.x, cy=end.y, r=2.5)
        case "lost":
            tip = element("path", "stop", d=f"M{_pair(end)}m-4,-4 8,8m0,-8 -8,8")
        case "ignored":
            tip = path("stop", end.moved(-1, -5, angle), end.moved(-1, 5, angle))
        case _:
            shaft_end = end.moved(-7, 0, angle)
            tip = path("tip", end, end.moved(-9, -4, angle), shaft_end, end.moved(-9, 4, angle))
    markup = tooltip(shown.tooltip) + path("shaft", start, shaft_end) + tip + label
    steps = " ".join(map(str, shown.steps))
    return element("g", f"arrow {shown.kind} {shown.colour}", markup, data_steps=steps)


def _pair(point: Point) -> str:
    return f"{_number(point.x)},{_number(point.y)}"


def _number(value: float) -> str:
    # Rounding twice keeps the last bit of a sine, which differs between platforms, out of the file.
    return f"{round(value, 6):z.1f}".removesuffix(".0")
