"""Builds the syntax nodes for types, binders, expressions and patterns."""

from __future__ import annotations

from typing import Any

from lark import Token

from modelcheck.parse import tree as t
from modelcheck.parse.builder.base import Maker
from modelcheck.source import Span


class TermMaker(Maker):
    """Builder methods for the grammar rules of types, binders, expressions and patterns."""

    # --- types -------------------------------------------------------------------

    def named_type(self, span: Span, name: t.Identifier, option: Token | None) -> t.NamedType:
        """Build the node for a type that is referred to by name, such as `Node` or `Node?`."""
        return t.NamedType(name.name, option is not None, span=span)

    def basic_type(self, span: Span, name: Token, option: Token | None) -> t.BasicType:
        """Build the node for the type `int` or `bool`, possibly optional."""
        return t.BasicType("int" if name == "int" else "bool", option is not None, span=span)

    # --- binders -----------------------------------------------------------------

    def in_maps(self, span: Span, key: t.ElementType, value: t.TypeRef) -> t.InMaps:
        """Build the node for the binder domain `map K to V`."""
        return t.InMaps(t.MapType(key, value, span=span), span=span)

    def in_basic(self, span: Span, name: Token) -> t.InBool | t.InInt:
        """Build the node for the binder domain `int` or `bool`."""
        return t.InInt(span=span) if name == "int" else t.InBool(span=span)

    # --- terms -------------------------------------------------------------------

    def else_term(self, span: Span, value: t.Term) -> t.Term:
        """Return the last branch of a conditional expression; its span does not include `else`."""
        return value

    def compare(self, span: Span, left: t.Term, operator: Token, right: t.Term) -> t.Compare:
        """Build the node for a comparison such as `a <= b`."""
        sign: Any = str(operator)
        return t.Compare(sign, left, right, span=span)

    def at_one(self, span: Span, subject: t.Term, action: t.Identifier) -> t.At:
        """Build the node for `h at charge`, which names a single action."""
        return t.At(subject, (action,), span=span)

    def binary(self, span: Span, left: t.Term, operator: Token, right: t.Term) -> t.Binary:
        """Build the node for a binary operation such as `a + b` or `S union T`."""
        sign: Any = str(operator)
        return t.Binary(sign, left, right, span=span)

    def negative(self, span: Span, minus: Token, operand: t.Term) -> t.Negative:
        """Build the node for the arithmetic negation `-t`."""
        return t.Negative(operand, span=span)

    def name(self, span: Span, name: t.Identifier) -> t.Name:
        """Build the node for a lower-case name that is used as an expression."""
        return t.Name(name.name, span=span)

    def upper(self, span: Span, name: t.Identifier) -> t.Upper:
        """Build the node for an upper-case name that is used as an expression."""
        return t.Upper(name.name, span=span)

    def part_call(
        self, span: Span, part: t.Term, name: t.Identifier, arguments: tuple[t.Term, ...] | None
    ) -> t.Call:
        """Build the node for a call with a qualified name: `module.f(x)`."""
        whole = f"{''.join(part.span.text.split())}.{name.name}"
        return t.Call(t.Identifier(whole, span=part.span.to(name.span)), arguments or (), span=span)

    def int_literal(self, span: Span, digits: Token) -> t.IntLiteral:
        """Build the node for an integer literal."""
        return t.IntLiteral(self._number(digits), span=span)

    def bool_literal(self, span: Span, word: Token) -> t.BoolLiteral:
        """Build the node for the literal `true` or `false`."""
        return t.BoolLiteral(word == "true", span=span)

    def named_term(self, span: Span, rule: t.Identifier, inner: t.Term) -> t.Parenthesized:
        """Build the node for a parenthesized expression that is a named rule."""
        return t.Parenthesized(inner, rule=rule, span=span)

    def rule_test(self, span: Span, rule: t.Identifier) -> t.RuleTest:
        """Build the node for the condition `rule name`."""
        return t.RuleTest(rule=rule, span=span)

    def tuple_term(self, span: Span, first: t.Term, rest: tuple[t.Term, ...]) -> t.TupleTerm:
        """Build the node for a tuple such as `(a, b)`."""
        return t.TupleTerm((first, *rest), span=span)

    # --- patterns ----------------------------------------------------------------

    def bind_pattern(self, span: Span, name: t.Identifier | Token) -> t.BindPattern:
        """Build the node for a pattern that is a lower-case name or `_`."""
        return t.BindPattern("_" if isinstance(name, Token) else name.name, span=span)

    def int_pattern(self, span: Span, digits: Token) -> t.IntPattern:
        """Build the node for a pattern that is a non-negative integer."""
        return t.IntPattern(self._number(digits), span=span)

    def negative_pattern(self, span: Span, minus: Token, digits: Token) -> t.IntPattern:
        """Build the node for a pattern that is a negative integer."""
        return t.IntPattern(-self._number(digits), span=span)

    def bool_pattern(self, span: Span, word: Token) -> t.BoolPattern:
        """Build the node for the pattern `true` or `false`."""
        return t.BoolPattern(word == "true", span=span)
