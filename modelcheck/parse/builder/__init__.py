"""Converts Lark's parse trees into the syntax nodes of `parse/tree.py`.

The builder works from the leaves up, without recursion, so that no nesting can exhaust
Python's stack. Each rule (or alias) of grammar.lark is either listed in `plain_rules.py` or has a
method of its name, which gets the span and the children: trees already built, `Identifier`s for
names, Lark's tokens for the rest, and None where something optional is absent. A declaration gets
its doc comment afterwards.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Any, Final, TypeAlias

from attrs import evolve, fields
from lark import Token, Tree

from modelcheck.parse import tree as t
from modelcheck.parse.builder.base import present
from modelcheck.parse.builder.behaviour import Protocol
from modelcheck.parse.builder.claims import ClaimMaker
from modelcheck.parse.builder.messages import Lines
from modelcheck.parse.builder.plain_rules import LIST_RULES, NODE_RULES, REPEATED_FROM
from modelcheck.parse.builder.processes import ProcessMaker
from modelcheck.parse.words import words
from modelcheck.source import Span

__all__ = ["Builder", "Item", "Protocol"]

Item: TypeAlias = t.AnyDeclaration | Protocol

_KEYWORDS: Final = words("BREAK CONTINUE FOLD GOTO LIMIT LOCAL MAPS OTHERWISE REACH RULE")
"""The tokens that are left out. Lark keeps these keywords only because a pattern defines them."""


class Builder(ClaimMaker, ProcessMaker):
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
        if not isinstance(item, t.Process | t.Procedure):
            self.structure.no_jumps(item)
        return item

    def _apply(self, rule: str, span: Any, children: list[Any]) -> Any:
        """The value of one grammar rule. `span` is None only for a rule that matched no text."""
        if rule in LIST_RULES:
            return present(tuple(children))
        if rule not in NODE_RULES:
            return _METHODS[rule](self, span, *children)
        parts: list[Any] = [str(each) if isinstance(each, Token) else each for each in children]
        if (first := REPEATED_FROM.get(rule)) is not None:
            parts[first:] = [present(tuple(parts[first:]))]
        if parts and isinstance(lines := parts[-1], Lines):
            return NODE_RULES[rule](*parts[:-1], lines.body, messages=lines.messages, span=span)
        node: Any = NODE_RULES[rule](*parts, span=span)
        absent = {name: () for name in _lists(node.__class__) if getattr(node, name) is None}
        return evolve(node, **absent) if absent else node


@cache
def _lists(kind: Any) -> list[str]:
    """Return the names of a node class's fields that are tuples and cannot be None."""
    return [each.name for each in fields(kind) if each.type.endswith(", ...]")]


_METHODS: Final[dict[str, Callable[..., Any]]] = {
    name: getattr(Builder, name)
    for name in dir(Builder)
    if not name.startswith("_") and callable(getattr(Builder, name))
}
