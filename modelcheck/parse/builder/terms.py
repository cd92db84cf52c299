"""Trees of types, binders, terms and patterns."""

from __future__ import annotations

from typing import Any

from lark import Token

from modelcheck.parse import tree as t
from modelcheck.parse.builder.base import Maker, present
from modelcheck.source import Span


class TermMaker(Maker):
    """Methods for the rules of a type, binder, term or pattern."""

    # --- types -------------------------------------------------------------------

    def named_type(self, span: Span, name: t.Identifier, option: Token | None) -> t.NamedType:
        return t.NamedType(name.name, option is not None, span=span)

    def basic_type(self, span: Span, name: Token, option: Token | None) -> t.BasicType:
        return t.BasicType("int" if name == "int" else "bool", option is not None, span=span)

    # --- binders -----------------------------------------------------------------

    def in_maps(self, span: Span, word: Token, key: t.ElementType, value: t.TypeRef) -> t.InMaps:
        return t.InMaps(t.MapType(key, value, span=span), span=span)

    def in_basic(self, span: Span, name: Token) -> t.InBool | t.InInt:
        return t.InInt(span=span) if name == "int" else t.InBool(span=span)

    # --- terms -------------------------------------------------------------------

    def quantified(
        self, span: Span, word: Token, binders: tuple[t.Binder, ...], body: t.Term
    ) -> t.Quantified:
        quantifier: Any = str(word)
        return t.Quantified(quantifier, binders, body, span=span)

    def extreme(self, span: Span, word: Token, binder: t.Binder, key: t.Term) -> t.Extreme:
        return t.Extreme(str(word), binder, key, span=span)

    def compare(self, span: Span, left: t.Term, operator: Token, right: t.Term) -> t.Compare:
        sign: Any = str(operator)
        return t.Compare(sign, left, right, span=span)

    def is_not(self, span: Span, subject: t.Term, pattern: t.Pattern) -> t.Is:
        return t.Is(subject, pattern, True, span=span)

    def not_in(self, span: Span, element: t.Term, collection: t.Term) -> t.In:
        return t.In(element, collection, True, span=span)

    def with_(self, span: Span, subject: t.Term, *changes: tuple[t.Identifier, t.Term]) -> t.With:
        return t.With(subject, changes, span=span)

    def change(self, span: Span, name: t.Identifier, value: t.Term) -> tuple[t.Identifier, t.Term]:
        return name, value

    def binary(self, span: Span, left: t.Term, operator: Token, right: t.Term) -> t.Binary:
        sign: Any = str(operator)
        return t.Binary(sign, left, right, span=span)

    def negative(self, span: Span, minus: Token, operand: t.Term) -> t.Negative:
        return t.Negative(operand, span=span)

    def name(self, span: Span, name: t.Identifier) -> t.Name:
        return t.Name(name.name, span=span)

    def upper(self, span: Span, name: t.Identifier) -> t.Upper:
        return t.Upper(name.name, span=span)

    def call(
        self, span: Span, function: t.Identifier, arguments: tuple[t.Term, ...] | None
    ) -> t.Call:
        return t.Call(function, arguments or (), span=span)

    def part_call(
        self, span: Span, part: t.Term, name: t.Identifier, arguments: tuple[t.Term, ...] | None
    ) -> t.Call:
        whole = f"{''.join(part.span.text.split())}.{name.name}"
        return self.call(span, t.Identifier(whole, span=part.span.to(name.span)), arguments)

    def int_literal(self, span: Span, digits: Token) -> t.IntLiteral:
        return t.IntLiteral(self._number(digits), span=span)

    def bool_literal(self, span: Span, word: Token) -> t.BoolLiteral:
        return t.BoolLiteral(word == "true", span=span)

    def set_literal(self, span: Span, items: tuple[t.Term, ...] | None) -> t.SetLiteral:
        return t.SetLiteral(items or (), span=span)

    def seq_literal(self, span: Span, items: tuple[t.Term, ...] | None) -> t.SeqLiteral:
        return t.SeqLiteral(items or (), span=span)

    def named_term(self, span: Span, rule: t.Identifier, inner: t.Term) -> t.Parenthesized:
        return t.Parenthesized(inner, rule=rule, span=span)

    def tuple_term(self, span: Span, first: t.Term, rest: tuple[t.Term, ...]) -> t.TupleTerm:
        return t.TupleTerm((first, *rest), span=span)

    # --- patterns ----------------------------------------------------------------

    def seq_pattern(self, span: Span, *items: t.Pattern | None) -> t.SeqPattern:
        return t.SeqPattern(present(items), False, span=span)

    def head_pattern(self, span: Span, *items: t.Pattern) -> t.SeqPattern:
        return t.SeqPattern(items, True, span=span)

    def bind_pattern(self, span: Span, name: t.Identifier | Token) -> t.BindPattern:
        return t.BindPattern("_" if isinstance(name, Token) else name.name, span=span)

    def int_pattern(self, span: Span, digits: Token) -> t.IntPattern:
        return t.IntPattern(self._number(digits), span=span)

    def negative_pattern(self, span: Span, minus: Token, digits: Token) -> t.IntPattern:
        return t.IntPattern(-self._number(digits), span=span)

    def bool_pattern(self, span: Span, word: Token) -> t.BoolPattern:
        return t.BoolPattern(word == "true", span=span)
