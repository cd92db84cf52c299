"""A canonical text for a check or model that ignores doc comments and source positions."""

from __future__ import annotations

from enum import Enum
from functools import cache
from hashlib import sha256
from typing import Any

from attrs import fields

from modelcheck.model.assumption import Assumption
from modelcheck.model.model import Check
from modelcheck.model.settings import Settings
from modelcheck.source import Documented, Span

PLAIN = (type(None), bool, int, float, str, Assumption)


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
        kind = type(part)
        if kind in PLAIN:
            return repr(part)
        number = self._numbers.get(id(part))
        if number is None:
            if kind is Span:
                # Record only which spans are equal, not their positions.
                inside = str(self._spans.setdefault(part, len(self._spans)))
            elif isinstance(part, Enum):
                return repr(part)
            else:
                # Not `map`: a recursion through C code could overflow the stack of the process.
                inside = ",".join([self._describe(each) for each in _content(part)])
            text = f"{kind.__module__}.{kind.__name__}({inside})"
            number = self._numbers[id(part)] = self._described.setdefault(text, len(self._parts))
            if number == len(self._parts):
                self._parts.append(part)
        return f"#{number}"


def digest(node: object) -> str:
    """Return a hash of the `Content` of a model or of a part of it."""
    return sha256(Content(node).text.encode()).hexdigest()


def _content(part: Any) -> tuple[object, ...]:
    """Return the fields of a node that affect a verdict, including those that `==` ignores.

    Doc comments, messages and views are left out, like the fields of a check that no engine reads.
    """
    if isinstance(part, tuple):
        return part
    if isinstance(part, Settings):
        return (str(part),)
    if isinstance(part, Check):
        # A search goes on after a failure if modules get verdicts of their own.
        return part.name, part.model, part.expectations, part.span, bool(part.model.summaries)
    return tuple([getattr(part, name) for name in _field_names(part.__class__)])


@cache
def _field_names(kind: Any) -> list[str]:
    for_reports = ("doc", "messages") if issubclass(kind, Documented) else ("views",)
    return [each.name for each in fields(kind) if each.name not in for_reports]
