"""Compares the results of an adapter's methods with the model, and names those it could not."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from modelcheck.conformance.drive.graph import Graph, Input, Node
from modelcheck.conformance.patterns import ValuePatterns
from modelcheck.conformance.replies import compare, returns_a_value
from modelcheck.conformance.steps import Move
from modelcheck.results.caveats import Gap


class ReplyChecker:
    """Compares the replies of all runs against one adapter."""

    def __init__(self, graph: Graph) -> None:
        self._graph = graph
        self._patterns = ValuePatterns()
        self._actions = [each.name for each in graph.model.actions if returns_a_value(each)]
        self._inputs = {graph.interface.inputs.get(name) for name in self._actions}
        self._unknown: set[str] = set()

    def fits(self, input_: Input, data: object, node: Node, move: Move) -> bool:
        """Return false if the reply to an input rules out a move from a state."""
        if input_.action not in self._inputs:
            return True
        replies = self._graph.stepper.replies(self._graph.states[node], move)
        is_equal = compare(self._patterns, replies, data)
        if is_equal is None:
            self._unknown.add(move.action.name)
        return is_equal is not False

    def gaps(self, never_enabled: Collection[str]) -> Iterator[Gap]:
        """Yield a gap for each action with replies that were not compared in full."""
        for name in self._actions:
            if name in self._unknown:
                reason = "the adapter left them unknown, in whole or in part"
            elif name in self._graph.interface.by_itself and name not in never_enabled:
                reason = "the system takes it by itself"
            else:
                continue
            description = f"replies of `{name}` were not compared: {reason}"
            yield Gap(f"{name}.return", description, "return the reply from the action's method")
