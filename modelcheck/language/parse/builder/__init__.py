"""Converts Lark's parse trees into the syntax nodes of `language/parse/tree.py`.

The builder works from the leaves up, without recursion, so that no nesting can exhaust
Python's stack. Each rule (or alias) of grammar.lark is either listed in `plain_rules.py` or has a
method of its name, which gets the span and the children: trees already built, nodes for names
and basic types, Lark's tokens for the rest, and None where something optional is absent. A
declaration gets its doc comment afterwards.
"""

from __future__ import annotations

from functools import cache
from typing import Any, Final, TypeAlias

from attrs import evolve, fields
from lark import Token, Tree

from modelcheck.language.parse import tree as t
from modelcheck.language.parse.builder.base import present
from modelcheck.language.parse.builder.behaviour import Protocol
from modelcheck.language.parse.builder.claims import ClaimMaker
from modelcheck.language.parse.builder.messages import Lines
from modelcheck.language.parse.builder.plain_rules import (
    CHILD_RULES,
    LIST_RULES,
    NODE_RULES,
    PlainRule,
)
from modelcheck.language.parse.structure import validate_structure
from modelcheck.language.parse.words import words
from modelcheck.support.source import Span

__all__ = ["Builder", "Item", "Protocol"]

Item: TypeAlias = t.AnyDeclaration | t.ForProofs | Protocol

_KEYWORDS: Final = words(
    """BREAK CONTINUE COROLLARY EXTEND EXTENDED_CHECK FOLD GOTO LIFTS LIMIT LOCAL MAPS ORDER
    OTHERWISE REACH REPLACE RULE"""
)
"""The tokens that are left out. Lark keeps these keywords only because a pattern defines them."""

_FROM_NAMES: Final[dict[str, Any]] = {"Name": t.Name, "NamedType | None": t.NamedType}
"""The classes to which an `Identifier` is converted, by the annotation of its field."""


class Builder(ClaimMaker):
    """Builds the syntax nodes of one source file, and reports errors that the grammar accepts."""

    def build(self, root: Tree[Token], start: int) -> Item:
        """Convert the Lark tree of a declaration at offset `start` into its syntax node."""
        self.start = start
        order: list[Tree[Token]] = []
        stack = [root]
        while stack:
            tree = stack.pop()
            order.append(tree)
            stack.extend(child for child in tree.children if isinstance(child, Tree))
        built: dict[int, Any] = {}
        for tree in reversed(order):
            meta = tree.meta
            span = None
            if not meta.empty:
                span = Span(self.source, start + meta.start_pos, start + meta.end_pos)
            children = [
                built.pop(id(child)) if isinstance(child, Tree) else self._leaf(child)
                for child in tree.children
                if not (isinstance(child, Token) and child.type in _KEYWORDS)
            ]
            made = self._apply(tree.data, span, children)
            if isinstance(made, t.Declaration) and span is not None:
                made = evolve(made, doc=self.docs.get(span.start))
            built[id(tree)] = made
        item: Item = built[id(root)]
        validate_structure(item, self.collector)
        return item

    def _apply(self, rule: str, span: Any, children: list[Any]) -> Any:
        """The value of one grammar rule. `span` is None only for a rule that matched no text."""
        if rule in CHILD_RULES:
            return children[0]
        if rule in LIST_RULES:
            return present(tuple(children))
        if rule not in NODE_RULES:
            return getattr(self, rule)(span, *children)
        kind, names, fixed, types = _node_rule(rule)
        if names and names[-1].startswith("*"):
            first = len(names) - 1
            children[first:] = [present(tuple(children[first:]))]
        values = dict(fixed)
        for name, child in zip((name.lstrip("*") for name in names), children, strict=False):
            if isinstance(child, Lines):
                values |= child._asdict()
            elif name != "_":
                values[name] = self._converted(child, types[name])
        return kind(**values, span=span)

    def _converted(self, child: Any, annotation: str) -> Any:
        """Convert a child to the type of its field. An optional keyword fills a Boolean."""
        if annotation == "bool":
            return child is not None and child != "false"
        if isinstance(child, Token):
            return self._number(child) if child.type == "INT" else str(child)
        if annotation == "str" or annotation.startswith("Literal"):
            return child and child.name
        if child is not None and annotation in _FROM_NAMES:
            return _FROM_NAMES[annotation](child.name, span=child.span)
        return () if child is None and annotation.endswith(", ...]") else child


@cache
def _node_rule(rule: str) -> tuple[Any, list[str], dict[str, Any], dict[str, str]]:
    """Return a rule's class, the fields of its children, its fixed fields, and all annotations."""
    entry = NODE_RULES[rule]
    plain = entry if isinstance(entry, PlainRule) else PlainRule(entry)
    names = plain.children or [field.name for field in fields(plain.kind) if not field.kw_only]
    return plain.kind, names, plain.fixed, {f.name: str(f.type) for f in fields(plain.kind)}
