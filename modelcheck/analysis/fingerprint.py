"""A canonical text for a check or model that ignores doc comments and source positions."""

from __future__ import annotations

from enum import Enum
from typing import Any

from attrs import fields

from modelcheck.model.model import Check
from modelcheck.source import Documented, Span

PLAIN = (type(None), bool, int, float, str)


class Content:
    """A structural description of a check or model, in which equal nodes share one number."""

    def __init__(self, whole: object) -> None:
        self._described: dict[str, int] = {}
        self._parts: list[object] = []
        self._numbers: dict[int, int] = {}
        self._spans: dict[Span, int] = {}
        self._describe(whole)

    @property
    def text(self) -> str:
        """The description as a string: for each node its class, and its fields or their numbers."""
        return repr(list(self._described))

    def _describe(self, part: Any) -> str:
        if type(part) in PLAIN or isinstance(part, Enum):
            return repr(part)
        if id(part) not in self._numbers:
            if isinstance(part, Span):
                # Record only which spans are equal, not their positions.
                inside = [str(self._spans.setdefault(part, len(self._spans)))]
            else:
                inside = list(map(self._describe, _content(part)))
            text = f"{type(part).__module__}.{type(part).__name__}({','.join(inside)})"
            number = self._described.setdefault(text, len(self._parts))
            self._numbers[id(part)] = number
            if number == len(self._parts):
                self._parts.append(part)
        return f"#{self._numbers[id(part)]}"


def _content(part: Any) -> tuple[object, ...]:
    """Return the fields of a node that affect a verdict, including those that `==` ignores.

    Doc comments are left out, and so are the fields of a check that no engine reads.
    """
    if isinstance(part, tuple):
        return part
    if isinstance(part, Check):
        return part.name, part.model, part.expectations, part.span
    names = (each.name for each in fields(type(part)))
    return tuple(getattr(part, n) for n in names if n != "doc" or not isinstance(part, Documented))
