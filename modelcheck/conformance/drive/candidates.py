"""Tracks the states of the model in which the system may be, each with a run that leads there.

There are several if the observations leave variables open, or if the system takes own steps.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple, TypeAlias

from modelcheck.conformance.drive.graph import Graph, Input, Node
from modelcheck.conformance.patterns import Fact, differing
from modelcheck.conformance.steps import Move


class History(NamedTuple):
    """A run of the model, as a list that is linked backwards from its last state.

    move  the last step; None in an initial state. Its `after` is None if it was refused
    own   true if the system took the last step by itself
    """

    node: Node
    previous: History | None = None
    move: Move | None = None
    own: bool = False

    def in_order(self) -> list[History]:
        """Return the prefixes of the run, from the initial state to the whole run."""
        found = [self]
        while (previous := found[-1].previous) is not None:
            found.append(previous)
        return found[::-1]


Candidates: TypeAlias = dict[Node, History]
"""The states in which the system may be, with those that need the fewest own steps first."""


def with_own_steps(graph: Graph, candidates: Candidates) -> Candidates:
    """Add all states that the system may reach by itself."""
    found = dict(candidates)
    queue = list(found.values())
    for history in queue:
        for move, target in graph.own_steps(history.node):
            if target not in found:
                found[target] = History(target, history, move, own=True)
                queue.append(found[target])
    return found


def after_input(
    graph: Graph,
    candidates: Candidates,
    input_: Input,
    fits: Callable[[Node, Move], bool] = lambda *_: True,
) -> Candidates:
    """Return the states in which the system may be after an input, and own steps around it.

    fits  tells whether a move from a state agrees with the system's reply
    """
    found: Candidates = {}
    for node, history in with_own_steps(graph, candidates).items():
        edge = graph.edges(node).get(input_)
        for move in _moves_without_edge(graph, node, input_) if edge is None else edge.moves:
            target = node if move.after is None else graph.node(move.after)
            if fits(node, move):
                found.setdefault(target, History(target, history, move))
    return with_own_steps(graph, found)


def _moves_without_edge(graph: Graph, node: Node, input_: Input) -> list[Move]:
    """Return the outcomes of an input in a state in which the driver would not have given it.

    The system can get there by own steps just before the input. If it has delivered a message by
    itself, for example, then an input that delivers the same message must change nothing.

    A system knows nothing of the model's limits. If only a `limit` stops the input, the system may
    also carry it out, provided that the types of the model can hold the result.
    """
    names = [name for name, first in graph.interface.inputs.items() if first == input_.action]
    moves = [
        move
        for name in names
        for move in graph.stepper.taken(name, graph.states[node], {})
        if move.arguments == input_.arguments
    ]
    past_limit = [
        move._replace(after=after)
        for name in names
        for move in graph.stepper.tried(name, graph.states[node])
        if move.arguments == input_.arguments and graph.is_limited(move)
        if (after := graph.forced(node, name, move.arguments)) is not None
    ]
    refusal = Move(graph.stepper.actions[names[0]], input_.arguments, None)
    return [*(moves or [refusal]), *past_limit]


def matching(graph: Graph, candidates: Candidates, facts: Sequence[Fact]) -> Candidates:
    """Return the candidates that agree with an observation."""
    states = graph.states
    return {n: history for n, history in candidates.items() if not differing(facts, states[n])}
