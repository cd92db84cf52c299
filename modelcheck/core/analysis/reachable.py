"""Breadth-first search in a graph whose edges are given by a function."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable


def reachable[Node: Hashable](
    starts: Iterable[Node], following: Callable[[Node], Iterable[Node]]
) -> dict[Node, None]:
    """Return the starts and all nodes that they lead to, nearest first, as an ordered set."""
    found = dict.fromkeys(starts)
    queue = list(found)
    for node in queue:
        for successor in following(node):
            if successor not in found:
                found[successor] = None
                queue.append(successor)
    return found
