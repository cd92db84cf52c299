"""Finds the variables that a node reads, and those on which each update depends.

A set of numbers stands for the variables at these positions of a state.

The variables that can influence a property are its *cone of influence* (Clarke, Grumberg and Peled,
"Model Checking", 1999). A property cannot notice a bug that only changes other variables.
The analysis errs towards more influence: an update depends on all that its action has read before.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, KeysView, Sequence
from typing import TypeAlias, assert_never

from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.model.model import Action, Claim, Model, Property, Refinement
from modelcheck.core.model.statements import (
    AbandonOperation,
    Assign,
    Bind,
    CallOperation,
    Change,
    Choice,
    Effect,
    Guard,
    Invoke,
    Lose,
    Repeat,
    ReturnOperation,
    Statement,
)
from modelcheck.core.model.terms import Call, Function, Next, OperationResult, Read, Stateless, Term
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import walk
from modelcheck.support.identity_cache import cached_by_identity

HISTORY = -1
"""Stands for the history of calls and returns, among the positions of the variables."""

Update: TypeAlias = Assign | Change | Lose | CallOperation | ReturnOperation | AbandonOperation
"""A statement that changes a variable or the history."""


def variables_read(part: object) -> KeysView[Variable]:
    """Return the variables that a model node or a tuple of nodes may read, also through calls.

    The result is a set, in the order of first occurrence. The target of an update is not read.

    Cost: one traversal of `part`. A called `let` or effect is traversed only the first time.
    """
    found: dict[Variable, None] = {}
    for node in walk(part, called=False):
        if isinstance(node, Invoke):
            found |= _read_by_definition(node.effect)
        elif not isinstance(node, Term) or isinstance(node, Stateless):
            continue
        elif isinstance(node, Read):
            found[node.variable] = None
        elif isinstance(node, Call):
            found |= _read_by_definition(node.function)
        elif not isinstance(node, Next | OperationResult):
            assert_never(node)
    return found.keys()


@cached_by_identity
def _read_by_definition(called: Function | Effect) -> dict[Variable, None]:
    return dict.fromkeys(variables_read(called))


def positions_read(part: object) -> set[int]:
    """Return the positions in a state of the `variables_read`."""
    return {variable.position for variable in variables_read(part)}


def read_by(properties: Iterable[Property]) -> set[int]:
    """Return the variables that these properties read themselves; `HISTORY` for a claim."""
    found: set[int] = set()
    for prop in properties:
        if isinstance(prop, Claim):
            found.add(HISTORY)
        else:
            # Only the mapping of a refinement is about this model's variables.
            found |= positions_read(prop.mapping if isinstance(prop, Refinement) else prop)
    return found


def updates_of(action: Action) -> Iterator[tuple[Update, set[int]]]:
    """Yield each update of an action, with the variables on which it depends in that step.

    Cost: one traversal of the action, with an effect counted once for each call.
    """
    return _updates(action.body, positions_read(action.binders))


def _updates(block: Sequence[Statement], read: set[int]) -> Iterator[tuple[Update, set[int]]]:
    """Yield the updates of a block. `read` are the variables that were read on the way to it."""
    for statement in block:
        match statement:
            case Guard() | Bind():
                read = read | positions_read(statement)
            case Choice(condition, then, otherwise):
                yield from _updates(then, read | positions_read(condition))
                yield from _updates(otherwise, read | positions_read(condition))
            case Repeat(binders, body):
                yield from _updates(body, read | positions_read(binders))
            case Invoke(effect, arguments):
                yield from _updates(effect.body, read | positions_read(arguments))
            case _:
                yield statement, read | positions_read(statement)


class Influence:
    """The dependencies between the variables of a model, over any number of steps.

    Cost: that of `updates_of` for each action.
    """

    def __init__(self, model: Model) -> None:
        self._sources = defaultdict[int, set[int]](set)
        self._written = defaultdict[str, set[int]](set)
        for action in model.actions:
            for update, read in updates_of(action):
                for target in written_by(update, model):
                    self._sources[target] |= read
                    self._written[action.name].add(target)

    def written_by(self, action: Action) -> set[int]:
        """Return the variables that an action may change."""
        return self._written[action.name]

    def cone(self, roots: Iterable[int]) -> set[int]:
        """Return these variables and all that can influence them."""
        return set(reachable(roots, self._sources.__getitem__))

    def affects_others(self, position: int) -> bool:
        """Return true if an update of another variable depends on this one."""
        return any(position in read for other, read in self._sources.items() if other != position)


def written_by(update: Update, model: Model) -> list[int]:
    """Return the variables that an update may change."""
    match update:
        case Assign(place) | Change(place):
            return [place.variable.position]
        case Lose():
            return [variable.position for variable in model.variables if update.resets(variable)]
        case CallOperation() | ReturnOperation() | AbandonOperation():
            return [HISTORY]
        case _:
            assert_never(update)
