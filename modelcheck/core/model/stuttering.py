"""Stuttering steps: the steps that change nothing, or only ghost variables.

A stuttering step does not prevent a deadlock, and it neither enables nor takes a fair action.
Otherwise it is a step like any other: its target is searched, and properties are checked on it.
The exception is a `fair process`: any of its steps satisfies its fairness, so it may retry forever.

Nothing that decides what a protocol does may read a ghost. So a model with ghosts has the same
runs as the model without them, if one looks at the ordinary variables only. Ignoring ghosts here
gives the two models the same deadlocks and the same fair runs as well. A `limit` may read a ghost,
because it is no part of the protocol: like any limit, it only cuts runs short, and results say so.

A *ghost local* is a local of a process that is stored only because a ghost or a property reads it.
It is ignored in the same way, or else adding that ghost or property would change other verdicts.

Fault counters and the history of calls and returns are not ghosts: a step that changes one of
them is not a stuttering step.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from operator import itemgetter
from typing import Any

from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import AbandonOperation, CallOperation, ReturnOperation
from modelcheck.core.model.values import State
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import walk
from modelcheck.support.identity_cache import cached_by_identity


def _without_ghost_locals(variable: Variable, value: Any) -> Any:
    def of_process(process: Any) -> Any:
        point, *fields = process
        ghosts = variable.ghost_locals[point]
        return point, *(field for n, field in enumerate(fields) if n not in ghosts)

    return of_process(value) if variable.owner.key is None else tuple(map(of_process, value))


def without_ghosts[Entry](
    model: Model,
    state: Sequence[Entry],
    without_locals: Callable[[Variable, Entry], Entry] = _without_ghost_locals,
) -> list[Entry]:
    """The entries of a concrete or symbolic state that a stuttering step leaves unchanged.

    without_locals  removes the ghost locals from the value of a process; by default a concrete one
    """
    ordinary = [
        without_locals(variable, state[variable.position])
        if variable.ghost_locals
        else state[variable.position]
        for variable in model.variables
        if not variable.ghost
    ]
    return [*ordinary, *state[len(model.variables) :]]


def is_stuttering(model: Model, before: State, after: State) -> bool:
    """Return true if the two states are equal, or differ only in ghost variables and locals."""
    if before == after:
        return True
    plain = _plain_entries(model)  # most steps change one of these, which is quick to see
    if plain(before) != plain(after):
        return False
    return without_ghosts(model, before) == without_ghosts(model, after)


@cached_by_identity
def _plain_entries(model: Model) -> Callable[[State], object]:
    """Return the function that picks the variables without anything of a ghost from a state."""
    positions = [v.position for v in model.variables if not (v.ghost or v.ghost_locals)]
    return itemgetter(*positions) if positions else lambda _: ()


def counts_for_fairness(model: Model, action: Action, before: State, after: State) -> bool:
    """Return true if a step of the action enables and takes a fairness instance."""
    if action.fairness is None:
        return False
    return action.fairness.counts_stuttering or not is_stuttering(model, before, after)


def may_change_history(action: Action) -> bool:
    """Return true if the action has a `call`, `return` or `abandon`, possibly in an effect.

    The states of a proof have no history. So a proof cannot tell whether a step of such an action
    is a stuttering step, and must not count on it.
    """
    markers = CallOperation | ReturnOperation | AbandonOperation
    return any(isinstance(node, markers) for node in walk(action))
