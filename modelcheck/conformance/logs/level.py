"""The nodes of one level of a search through logs, without duplicates."""

from __future__ import annotations

from collections.abc import Hashable

_MOST_COMPARED = 16
"""A level with more nodes than this is a hash table."""


class Level[T]:
    """A list of nodes, each with a different key.

    A key contains a state, whose collections may grow with the log. Python hashes a tuple anew each
    time, through all its elements. But the states of a level share most elements, and a comparison
    skips shared ones. So keys are only compared as long as they are few, which they usually are.
    """

    def __init__(self) -> None:
        self.nodes: list[T] = []
        self._keys: list[Hashable] | set[Hashable] = []

    def __contains__(self, key: Hashable) -> bool:
        return key in self._keys

    def add(self, key: Hashable, node: T) -> None:
        """Add a node whose key the level does not have."""
        self.nodes.append(node)
        if isinstance(self._keys, set):
            self._keys.add(key)
        elif len(self._keys) < _MOST_COMPARED:
            self._keys.append(key)
        else:
            self._keys = {*self._keys, key}
