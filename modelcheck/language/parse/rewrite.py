"""Rewrites syntax trees."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeAlias

from attrs import evolve, fields

from modelcheck.language.parse import tree

Edit: TypeAlias = Callable[[tree.Node, Any], tree.Node | None]
"""Given a node and its copy with rewritten children, returns what replaces it.

None removes a statement from its block, and empties an optional field.
"""


def rewritten[T](part: T, edit: Edit) -> T:
    """Apply `edit` to every node of a tree, children first. Unchanged subtrees are not copied."""
    result: T = _rewritten(part, edit)
    return result


def _rewritten(part: Any, edit: Edit) -> Any:
    if isinstance(part, tuple):
        items = [_rewritten(child, edit) for child in part]
        if all(new is old for new, old in zip(items, part, strict=True)):
            return part
        return tuple(child for child in items if child is not None)
    if not isinstance(part, tree.Node):
        return part
    old = {field.name: getattr(part, field.name) for field in fields(type(part))}
    new = {name: _rewritten(value, edit) for name, value in old.items()}
    changes = {name: value for name, value in new.items() if value is not old[name]}
    return edit(part, evolve(part, **changes) if changes else part)
