"""Remembers the steps of each action, by the variables that it reads or writes.

A step changes few variables, so most actions do in one state what they have done in an earlier one.
These steps only serve to propose a loop: its proof executes them again.
"""

from __future__ import annotations

from operator import itemgetter
from typing import Any, NamedTuple, TypeAlias

from modelcheck.checking.hangs.loops.opening import Numbers
from modelcheck.core.analysis.dependencies import HISTORY, Influence, positions_read
from modelcheck.core.model.model import Action
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk
from modelcheck.engines.reference.semantics import ActionInstance, Semantics

_MOST = 5_000
"""The number of entries for one action."""

_Changes: TypeAlias = tuple[tuple[int, Any], ...]


class KnownStep(NamedTuple):
    """An instance as it was in some state, and the positions that it changes, with their values."""

    instance: ActionInstance
    changes: _Changes

    def after(self, state: State) -> State:
        """Return the next state, for a step that can be taken. Further entries are kept."""
        entries = list(state)
        for position, value in self.changes:
            entries[position] = value
        return tuple(entries)


class KnownSteps:
    """The steps of one action of the sparse design, in plain states."""

    def __init__(self, semantics: Semantics, action: Action, written: set[int]) -> None:
        self._semantics = semantics
        self._name = action.name
        self._written = sorted(written if action.counter is None else {*written, action.counter})
        used = {*self._written, *positions_read(action)}
        # An open domain ends above the highest number of the whole state.
        is_whole = not used or any(isinstance(node, Numbers) for node in walk(action))
        self._used = itemgetter(slice(None)) if is_whole else itemgetter(*used)
        self._known: dict[object, list[KnownStep]] = {}

    def at(self, state: State) -> list[KnownStep]:
        """Return the instances of `Semantics.steps_of`, whose `after` may be of another state."""
        if (steps := self._known.get(key := self._used(state))) is None:
            if len(self._known) >= _MOST:
                self._known.clear()
            instances = self._semantics.steps_of(self._name, state)
            steps = [KnownStep(i, self._changes(state, i.after)) for i in instances]
            self._known[key] = steps
        return steps

    def taken_at(self, state: State) -> list[ActionInstance]:
        """Return the instances that can be taken in a state, with their own next states."""
        steps = (step for step in self.at(state) if step.instance.after is not None)
        return [step.instance._replace(after=step.after(state)) for step in steps]

    def _changes(self, state: State, after: State | None) -> _Changes:
        if after is None:
            return ()
        return tuple([(at, after[at]) for at in self._written if after[at] != state[at]])


def known_steps(semantics: Semantics) -> dict[str, KnownSteps]:
    """Return the steps of each action by its name."""
    influence = Influence(semantics.model)
    return {
        action.name: KnownSteps(semantics, action, influence.written_by(action) - {HISTORY})
        for action in semantics.model.actions
    }
