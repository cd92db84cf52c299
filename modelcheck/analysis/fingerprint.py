"""What a check or a model says, without its doc comments and the positions of its spans."""

from __future__ import annotations

from enum import Enum
from typing import Any

from attrs import fields

from modelcheck.model.model import Check
from modelcheck.source import Documented, Span

PLAIN = (type(None), bool, int, float, str)


class Content:
    """Numbers the parts of a check or a model; parts with the same content get the same number."""

    def __init__(self, whole: object) -> None:
        self._described: dict[str, int] = {}
        self._parts: list[object] = []
        self._numbers: dict[int, int] = {}
        self._spans: dict[Span, int] = {}
        self._describe(whole)

    @property
    def text(self) -> str:
        """Of each part its class, and its fields or their numbers."""
        return repr(list(self._described))

    def _describe(self, part: Any) -> str:
        if type(part) in PLAIN or isinstance(part, Enum):
            return repr(part)
        if id(part) not in self._numbers:
            if isinstance(part, Span):  # which spans are the same counts, not where they are
                inside = [str(self._spans.setdefault(part, len(self._spans)))]
            else:
                inside = list(map(self._describe, _content(part)))
            text = f"{type(part).__module__}.{type(part).__name__}({','.join(inside)})"
            number = self._numbers[id(part)] = self._described.setdefault(text, len(self._parts))
            if number == len(self._parts):
                self._parts.append(part)
        return f"#{self._numbers[id(part)]}"


def _content(part: Any) -> tuple[object, ...]:
    """All fields, also those that `==` leaves out. Of a check, those that an engine reads."""
    if isinstance(part, tuple):
        return part
    if isinstance(part, Check):
        return part.name, part.model, part.expectations, part.span
    names = (each.name for each in fields(type(part)))
    return tuple(getattr(part, n) for n in names if n != "doc" or not isinstance(part, Documented))
