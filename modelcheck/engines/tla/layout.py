"""Breaks a text into lines, in the manner of Wadler's "A prettier printer" (2003).

A layout is a tree. A block is written on one line if it fits. Otherwise each of its own gaps
becomes a line break, and the blocks inside it decide for themselves. No line of a block starts left
of the block's first character, which TLA+ requires of an item in a list of conjuncts.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import cached_property
from typing import TypeAlias, assert_never

from modelcheck.support.lazy_attrs import frozen

WIDTH = 100


@frozen
class LineGap:
    """A place where a line may end.

    flat     the text if the line goes on
    indent   where the next line starts, in columns from the start of the block
    is_lazy  true if the line ends only when the next part does not fit, as in a paragraph
    """

    flat: str = " "
    indent: int = 0
    is_lazy: bool = False


@frozen
class Either:
    """A text that depends on whether its block is on one line."""

    flat: str
    broken: str


@frozen(eq=False)
class LineBlock:
    """Parts that stay on one line if they fit, unless the block `must_break`."""

    parts: Sequence[Layout]
    must_break: bool = False

    @cached_property
    def width(self) -> int:
        """The number of columns on one line; more than a line has if it must break."""
        return WIDTH + 1 if self.must_break else sum(map(_width, self.parts))


Layout: TypeAlias = str | LineGap | Either | LineBlock


def block(*parts: Layout) -> LineBlock:
    """Build a block."""
    return LineBlock(parts)


def separated(items: Iterable[Layout], *separator: Layout) -> list[Layout]:
    """Return the items with a separator between each two."""
    return [part for item in items for part in (*separator, item)][len(separator) :]


def render(layout: LineBlock) -> str:
    """Return the text, in lines of at most `WIDTH` columns wherever the gaps allow that."""
    lines = [""]
    _write(layout, lines, reserved=0)
    return "\n".join(line.rstrip() for line in lines)


def _write(layout: LineBlock, lines: list[str], reserved: int) -> None:
    """Append a block to the last line. `reserved` columns must follow it on the same line."""
    start = len(lines[-1])
    if start + layout.width + reserved <= WIDTH:
        lines[-1] += _flat(layout)
        return
    for part, following in zip(layout.parts, _widths_to_gaps(layout, reserved), strict=True):
        match part:
            case str():
                lines[-1] += part
            case Either():
                lines[-1] += part.broken
            case LineBlock():
                _write(part, lines, following)
            case LineGap(flat, is_lazy=True) if len(lines[-1] + flat) + following <= WIDTH:
                lines[-1] += flat
            case LineGap():
                lines.append(" " * (start + part.indent))
            case _:
                assert_never(part)


def _widths_to_gaps(layout: LineBlock, reserved: int) -> list[int]:
    """Return, for each part of a broken block, the width of what follows it up to the next gap."""
    widths = []
    following = reserved
    for part in reversed(layout.parts):
        widths.append(following)
        if isinstance(part, LineGap):
            following = 0
        else:
            following += len(part.broken) if isinstance(part, Either) else _width(part)
    return widths[::-1]


def _width(layout: Layout) -> int:
    return layout.width if isinstance(layout, LineBlock) else len(_flat(layout))


def _flat(layout: Layout) -> str:
    if isinstance(layout, LineBlock):
        return "".join(map(_flat, layout.parts))
    return layout if isinstance(layout, str) else layout.flat
