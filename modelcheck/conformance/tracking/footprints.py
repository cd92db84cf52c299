"""Executes an action only once for all states that agree on the entries that it touches.

Most states of a model differ only in what a given action neither reads nor writes: the variables
of other components, and the counters of the faults.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from operator import itemgetter

from modelcheck.conformance.tracking.steps import Move
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import Lose, Place
from modelcheck.core.model.terms import Read
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk


class Footprint:
    """The entries of a state that some actions, or the model's constraint, may read or write.

    of  returns a key that is equal for states that agree on these entries
    """

    def __init__(self, model: Model, actions: Iterable[Action]) -> None:
        actions = tuple(actions)
        positions = {action.counter for action in actions if action.counter is not None}
        if model.history is not None:
            positions.add(model.history_position)
        for node in walk((*actions, model.constraint)):
            if isinstance(node, Read | Place):
                positions.add(node.variable.position)
            elif isinstance(node, Lose):
                positions.update(each.position for each in model.variables if node.resets(each))
        self._positions = sorted(positions)
        self.of: Callable[[State], Hashable] = (
            itemgetter(*self._positions) if positions else lambda _: ()
        )

    def copied(self, source: State, target: State) -> State:
        """Return `target` with the values that `source` has in this footprint."""
        entries = list(target)
        for position in self._positions:
            entries[position] = source[position]
        return tuple(entries)


class RememberedMoves:
    """A function from an action's name and a state to moves, with a cache by footprint."""

    def __init__(
        self, footprints: dict[str, Footprint], compute: Callable[[str, State], Iterable[Move]]
    ) -> None:
        self._footprints = footprints
        self._compute = compute
        self._known: dict[Hashable, list[Move]] = {}

    def __call__(self, action: str, state: State) -> list[Move]:
        """Return the moves of an action in a state. The caller must not change the list."""
        footprint = self._footprints[action]
        key = action, footprint.of(state)
        moves = self._known.get(key)
        if moves is None:
            moves = self._known[key] = list(self._compute(action, state))
            return moves
        return [
            move if move.after is None else move._replace(after=footprint.copied(move.after, state))
            for move in moves
        ]
