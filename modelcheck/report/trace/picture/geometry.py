"""Plane geometry for the diagram, in pixels. The y axis points down."""

from __future__ import annotations

from collections.abc import Sequence
from math import cos, dist, radians, sin
from typing import NamedTuple, TypeAlias


class Point(NamedTuple):
    """A position."""

    x: float
    y: float

    def towards(self, other: Point, distance: float) -> Point:
        """Return the point at a distance from this one, on the line to another point."""
        share = distance / dist(self, other)
        return Point(self.x + share * (other.x - self.x), self.y + share * (other.y - self.y))

    def distance_to(self, start: Point, end: Point) -> float:
        """Return the distance to the straight line through two points."""
        area = (end.x - start.x) * (self.y - start.y) - (end.y - start.y) * (self.x - start.x)
        return abs(area) / dist(start, end)

    def moved(self, along: float, across: float, angle: float = 0) -> Point:
        """Return this point moved right and down, on axes turned clockwise by `angle` degrees."""
        turn = radians(angle)
        x = self.x + along * cos(turn) - across * sin(turn)
        y = self.y + along * sin(turn) + across * cos(turn)
        return Point(x, y)


Outline: TypeAlias = Sequence[Point]
"""The corners of a convex polygon in order, or the two ends of a line."""


def box(centre: Point, width: float, height: float, angle: float = 0) -> Outline:
    """Return a rectangle, turned clockwise about its centre by `angle` degrees."""
    corners = (-1, -1), (1, -1), (1, 1), (-1, 1)
    return [centre.moved(x * width / 2, y * height / 2, angle) for x, y in corners]


def overlap(one: Outline, other: Outline) -> bool:
    """Return true if two outlines have a point in common, by the separating axis theorem."""
    for outline in (one, other):
        for start, end in zip(outline, (*outline[1:], outline[0]), strict=True):
            normal = Point(start.y - end.y, end.x - start.x)
            first = [x * normal.x + y * normal.y for x, y in one]
            second = [x * normal.x + y * normal.y for x, y in other]
            if max(first) < min(second) or max(second) < min(first):
                return False
    return True
