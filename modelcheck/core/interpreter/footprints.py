"""Executes an action only once for all states that agree on the entries that it touches.

Most states of a model differ only in what a given action neither reads nor writes: the variables
of other components, and the counters of the faults.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from operator import itemgetter
from typing import Protocol, Self

from modelcheck.core.analysis.dependencies import positions_read, written_by
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import Assign, Change, Lose
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk


class Footprint:
    """The entries of a state that some actions may read or write, or that a `condition` reads.

    of  returns a key that is equal for states that agree on these entries
    """

    def __init__(
        self, model: Model, actions: Iterable[Action], condition: Term | None = None
    ) -> None:
        actions = tuple(actions)
        written = {action.counter for action in actions if action.counter is not None}
        if model.history is not None:
            written.add(model.history_position)
        for node in walk(actions, terms=False):
            if isinstance(node, Assign | Change | Lose):
                written.update(written_by(node, model))
        self._written = tuple(written)
        # An update may change only a part of a variable, so its old value counts too.
        positions = sorted(written | positions_read((actions, condition)))
        self.of: Callable[[State], Hashable] = itemgetter(*positions) if positions else lambda _: ()

    def applied(self, after: State, state: State) -> State:
        """Return where a step leads from `state`, given that it led to `after` for the same key."""
        entries = list(state)
        for position in self._written:
            entries[position] = after[position]
        return tuple(entries)


class _Successor(Protocol):
    """A named tuple that describes a step. `after` is None if the step cannot be taken."""

    @property
    def after(self) -> State | None: ...

    def _replace(self, *, after: State | None) -> Self: ...


class StepTable[Step: _Successor]:
    """The steps of one action, by the key of its footprint. No entry is ever removed."""

    def __init__(self, model: Model, action: Action) -> None:
        self.footprint = Footprint(model, [action])
        self._action = action.name
        self._known: dict[Hashable, list[Step]] = {}

    def steps(self, state: State, compute: Callable[[str, State], Iterable[Step]]) -> list[Step]:
        """Return the steps from a state. The caller must not change the list.

        compute  is called with the action's name and the state, if no state had this key before
        """
        key = self.footprint.of(state)
        known = self._known.get(key)
        if known is None:
            known = self._known[key] = list(compute(self._action, state))
            return known
        applied = self.footprint.applied
        return [
            step if step.after is None else step._replace(after=applied(step.after, state))
            for step in known
        ]
