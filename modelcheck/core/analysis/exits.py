"""Builds the model in which a step that a `limit` forbids is an exit, which meets every goal.

Beyond a limit nothing is known, so the exit assumes the best. It shares the fairness of its action,
and is enabled wherever the limit stops that action. So a fair run that misses a goal takes no exit,
and is a fair run of the design without limits too. Likewise, a state from which a goal is out of
reach has no path to an exit, and blocks that goal without the limits too.

A step that would change nothing, not even a ghost, leads nowhere new, and is no exit.
Faults get no exit: nothing forces a fault to happen, and no path to a goal may use one.
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.analysis.limits import held_back, is_any
from modelcheck.core.model.model import (
    Action,
    AlwaysPossible,
    Initial,
    Liveness,
    Model,
    Obligation,
    Property,
)
from modelcheck.core.model.statements import Assign, Guard, Place
from modelcheck.core.model.terms import And, Not, Or, Read, Term, Truth
from modelcheck.core.model.types import BOOL
from modelcheck.core.model.values import State
from modelcheck.core.model.variables import Owner, Variable

_EXITS = Owner(".exits", "single")  # no name in a file begins with a dot


def with_exits(model: Model) -> Model:
    """Return the model with an exit for each action that has a `limit`. No step follows an exit.

    It has one more variable, after those of `model`, and at most twice as many states.
    """
    flag = Variable("taken", _EXITS, BOOL, len(model.variables))
    has_left = Read(flag, type=BOOL)
    if model.start is not None:
        here = flag.position
        model = evolve(model, start=tuple((*s[:here], False, *s[here:]) for s in model.start))
    model = model.with_variables({flag: Initial(Truth(False))})
    limited = {action.name for action in model.actions if held_back(action) is not None}
    actions = [_sharing_fairness(_only_if(Not(has_left), a), limited) for a in model.actions]
    exits = [_exit(action, flag) for action in actions if action.name in limited]
    return evolve(
        model,
        actions=(*actions, *exits),
        properties=tuple(_also_met_by(has_left, prop) for prop in model.properties),
        stops=Truth(True),
    )


def without_exit_flag(model: Model, state: State) -> State:
    """Turn a state of `with_exits(model)` into one of `model`."""
    flag = len(model.variables)
    return (*state[:flag], *state[flag + 1 :])


def _only_if(condition: Term, action: Action) -> Action:
    first = 0 if action.control_guard is None else 1  # a control guard must stay the first
    return evolve(action, body=(*action.body[:first], Guard(condition), *action.body[first:]))


def _sharing_fairness(action: Action, limited: set[str]) -> Action:
    """Add to an action's fairness group the exits of the group's members."""
    exits = [_exit_name(name) for name in action.fair_with if name in limited]
    if action.fairness is None or not exits:
        return action
    return evolve(action, fairness=evolve(action.fairness, among=(*action.fair_with, *exits)))


def _exit(action: Action, flag: Variable) -> Action:
    # The exit keeps the parameters, because fairness may hold for each choice of them.
    is_stopped = held_back(evolve(action, binders=()), is_any)
    assert is_stopped is not None
    body = (Guard(is_stopped), Assign(Place(flag, type=BOOL), Truth(True)))
    return evolve(action, name=_exit_name(action.name), body=body)


def _exit_name(action: str) -> str:
    return f"{action} (exit)"


def _also_met_by(has_left: Term, prop: Property) -> Property:
    if isinstance(prop, AlwaysPossible):
        return evolve(prop, parts=(Or((has_left, And(prop.parts))),))
    if isinstance(prop, Liveness):
        return evolve(prop, obligations=tuple(_met_by(has_left, line) for line in prop.obligations))
    return prop


def _met_by(has_left: Term, line: Obligation) -> Obligation:
    unstable = line.unstable and evolve(
        line.unstable, goal=And((Not(has_left), line.unstable.goal))
    )
    return evolve(line, goal=Or((has_left, line.goal)), unstable=unstable)
