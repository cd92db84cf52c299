"""Memoizes an analysis of immutable model nodes, for as long as each node is alive."""

from __future__ import annotations

import weakref
from collections.abc import Callable
from functools import wraps


def cached_by_identity[Node, Result](analyse: Callable[[Node], Result]) -> Callable[[Node], Result]:
    """Decorate a function of one node. Its result must not refer to that node.

    `functools.cache` would compare nodes, which traverses both, and would keep them alive.
    """
    known: dict[int, tuple[Result, weakref.ref[Node]]] = {}

    @wraps(analyse)
    def cached(node: Node) -> Result:
        key = id(node)
        entry = known.get(key)
        if entry is None:
            # The entry is removed before another object can get the same `id`.
            reference = weakref.ref(node, lambda _: known.pop(key, None))
            entry = known[key] = analyse(node), reference
        return entry[0]

    return cached
