"""Records the routes that calls were seen to take through the code, and how to get there again.

A `put` may have the routes SELECT, INSERT and SELECT, UPDATE. The model does not show this
difference, but each route may have races of its own.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

from modelcheck.conformance.drive.pausing.pauses import Route, route_of
from modelcheck.conformance.drive.planning.graph import InputEdge, Node
from modelcheck.conformance.drive.schedule import CallRecord, Entry, Input, Overlap

MOST_ROUTES = 64
"""An action with more routes than this probably has random text in its statements."""


class ObservedRoute(NamedTuple):
    """The entries that have led from the initial state `start` to a call."""

    start: Node | None
    prefix: tuple[Entry, ...]
    edge: InputEdge


class Routes:
    """The routes of the calls that ran alone. Each one has to be tested with overlapping calls.

    observed_routes  for each action and route with a contact, the shortest run that has shown it
    countless  the actions with further routes that were not kept, as an ordered set
    """

    def __init__(self) -> None:
        self.observed_routes: dict[tuple[str, Route], ObservedRoute] = {}
        self.countless: dict[str, None] = {}
        self._latest: dict[tuple[Node, Input], Route] = {}
        self._counts: Counter[str] = Counter()

    def add(
        self,
        edge: InputEdge,
        call: CallRecord,
        start: Node | None,
        prefix: Callable[[], Sequence[Entry]],
    ) -> None:
        """Note a call that overlapped with no other."""
        action = call.input.action
        route = route_of(call.points)
        # An earlier call may have done work that happens only once, such as connecting.
        self._latest[edge.source, edge.input] = route
        if not route or call.input.is_fault:
            return
        entries = tuple(prefix())
        known = self.observed_routes.get((action, route))
        if sum(isinstance(entry, Overlap) for entry in entries) > 1:
            return  # each further interruption could leave more behind, without end
        if known is None and self._counts[action] >= MOST_ROUTES:
            self.countless[action] = None
        elif known is None or len(entries) <= len(known.prefix):
            self._counts[action] += known is None
            self.observed_routes[action, route] = ObservedRoute(start, entries, edge)

    def of(self, edge: InputEdge) -> Route | None:
        """Return the route of an input in a state; None if it was not given there."""
        return self._latest.get((edge.source, edge.input))

    def has_contact(self, action: str) -> bool:
        """Return true if a call of an action was seen to have a contact."""
        return self._counts[action] > 0
