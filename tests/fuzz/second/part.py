"""A piece of a drawn protocol: it can be written as a `.model` text, and as plain Python.

Each piece has a pattern for either text, with a place for each of its parts:

    $0          the first part, in parentheses if it is an operator
    $any0       never in parentheses
    $sum0       in parentheses if it binds looser than a sum: see LEVELS
    $block0     below, indented
    $*          all parts, with commas between them
    $+          all parts, with a space between them
    $&          all parts, each on a line of its own

Parentheses are only left out of `.model` texts: the levels are those of the language page.
"""

from __future__ import annotations

import re
from functools import cache
from typing import TYPE_CHECKING, Any, Literal

from attrs import evolve, frozen

if TYPE_CHECKING:
    from .kinds import Kind

Language = Literal["model", "plain"]

LEVELS = ("any", "implies", "or", "and", "not", "compared", "with", "sum", "product", "minus", "")
"""From loosest to tightest. `forall`, `count`, `if` and their kind are of the loosest."""

_BETWEEN = {"*": ", ", "+": " ", "&": "\n"}
_HOLE = re.compile(r"\$([a-z]*)(\d|[*+&])")


@frozen(eq=False)
class Part:
    """A piece of a protocol, with the patterns of its two texts.

    kind   of a term
    level  how tightly its outermost operator binds
    """

    model: str
    plain: str
    parts: tuple[Part, ...] = ()
    kind: Kind | None = None
    level: str = ""

    def text(self, language: Language) -> str:
        """The piece in one of the two languages."""
        pattern, *holes = _pieces(self.model if language == "model" else self.plain)
        found = [pattern]
        for need, which, text in holes:
            if which in _BETWEEN:
                texts = (part.text(language) for part in self.parts)
                found.append(_BETWEEN[which].join(filter(None, texts)))
            else:
                part = self.parts[int(which)]
                inner = part.text(language)
                if need == "block":
                    if language == "plain":
                        inner = inner or "pass"
                    inner = inner and "\n" + inner
                    inner = inner.replace("\n", "\n  ")
                elif language == "model" and LEVELS.index(part.level) < LEVELS.index(need):
                    inner = f"({inner})"
                found.append(inner)
            found.append(text)
        return "".join(found)

    def as_a(self, kind: Kind) -> Part:
        """The same term, taken for one of another kind that has its values."""
        return evolve(self, kind=kind)


@cache
def _pieces(pattern: str) -> tuple[Any, ...]:
    """A pattern's first text, and then what each hole needs, its part, and the text behind it."""
    first, *rest = _HOLE.split(pattern)
    return (first, *zip(rest[::3], rest[1::3], rest[2::3], strict=True))


def lines(parts: list[Part]) -> Part:
    """Parts that stand below each other, and of which any may be left out."""
    return Part("$&", "$&", tuple(parts))
