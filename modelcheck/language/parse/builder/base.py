"""Helpers shared by the syntax tree builders: spans, doc comments and integer literals."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeAlias

from lark import Token

from modelcheck.language.parse import tree as t
from modelcheck.language.parse.words import LARGEST_LITERAL
from modelcheck.support.diagnostics import Collector
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Source, Span

Names: TypeAlias = tuple[t.Identifier, ...]
Parameters: TypeAlias = tuple[t.FormalParameter, ...]


@define(eq=False)
class Maker:
    """The base class of the syntax tree builders, with the source and its doc comments."""

    source: Source
    docs: dict[int, str]
    collector: Collector
    parse: Callable[[Source], t.File]  # for the placeholders of messages
    start: int = 0  # the offset of the current piece; Lark's positions are relative to it

    def _leaf(self, token: Token | None) -> Token | t.Node | None:
        if token is not None and token.type in ("LOWER", "UPPER", "BLANK"):
            return t.Identifier(str(token), span=self._span(token))
        if token is not None and token.type == "BASIC":
            return t.BasicType("int" if token == "int" else "bool", span=self._span(token))
        return token

    def _span(self, token: Token) -> Span:
        assert token.start_pos is not None and token.end_pos is not None
        return Span(self.source, self.start + token.start_pos, self.start + token.end_pos)

    def _number(self, token: Token) -> int:
        """Return the value of an integer literal; report it and return 0 if it exceeds 64 bits."""
        digits = token.lstrip("0") or "0"
        # Test the length first, because int() raises an error on thousands of digits.
        if len(digits) <= 19 and int(digits) <= LARGEST_LITERAL:
            return int(digits)
        self.collector.error(
            "int-too-large",
            "integer literal does not fit in 64 bits",
            self._span(token),
            notes=[f"the largest number is {LARGEST_LITERAL - 1}"],
        )
        return 0


def present(items: tuple[Any, ...]) -> tuple[Any, ...]:
    """Return the items that are not None. Lark represents an absent optional item as None."""
    return tuple(item for item in items if item is not None)
