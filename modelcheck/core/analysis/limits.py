"""Builds the predicates that say where a `limit` keeps an action from being taken.

A limit *stops* a step if it is the first false guard. It *holds the step back* if, in addition, the
step may change the state without the limits (`no_change.py`). Only then does the limit hide runs.
"""

from __future__ import annotations

from collections.abc import Callable, Container

from attrs import evolve

from modelcheck.core.analysis.definedness import FALSE, TRUE, all_of
from modelcheck.core.analysis.no_change import NoChange, lets_in
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import Bind, Guard, Statement
from modelcheck.core.model.terms import And, Exists, Let, Not, Or, Term
from modelcheck.core.model.types import BOOL
from modelcheck.core.model.variables import Variable


def is_ordinary(variable: Variable) -> bool:
    """Return true if a change of the variable is progress, which rules out a deadlock."""
    return not variable.ghost


def is_any(_: Variable) -> bool:
    """Count every variable, as one must for a goal, which may read ghosts."""
    return True


def held_back(action: Action, counts: Callable[[Variable], bool] = is_ordinary) -> Term | None:
    """Build the condition that a `limit` holds back a step of the action.

    Return None for a fault, and for an action without a limit.

    counts  whether a change of a variable is one of the state
    """
    no_change = NoChange(counts)

    def would_change(position: int) -> Term:
        unchanged = no_change.of(action.body[position:], lets_in(action.body[:position]))
        return TRUE if unchanged == FALSE else Not(unchanged)

    return None if action.fault else _stopped_if(action, None, would_change)


def stopped(action: Action, limits: Container[str]) -> Term | None:
    """Build the condition that one of these limits stops a step of an action or fault.

    Return None if it has none of them.
    """
    return _stopped_if(action, limits, lambda _: TRUE)


def _stopped_if(
    action: Action, limits: Container[str] | None, beyond: Callable[[int], Term]
) -> Term | None:
    """Build the condition that one of the limits stops a step; None stands for all of them.

    beyond  builds a further condition on that step, given the position of its limit
    """
    term: Term | None = None
    for position, statement in reversed(list(enumerate(action.guards))):
        if _is_limit(statement, limits):
            assert isinstance(statement, Guard)
            is_stopped = Not(statement.condition)
            if (further := beyond(position)) == TRUE:
                term = Or((is_stopped, term or FALSE))
            else:  # the later guards may be undefined where this one is false
                passes = all_of(statement.condition, term or FALSE)
                term = Or((And((is_stopped, further)), passes))
        elif term and isinstance(statement, Guard):
            term = And((statement.condition, term))
        elif term and isinstance(statement, Bind):
            term = Let(statement.name, statement.value, term, type=BOOL)
    if term is None:
        return None
    return Exists(action.binders, term) if action.binders else term


def any_held_back(model: Model) -> Term | None:
    """Build the condition that a `limit` may keep a run from a goal; None without limits."""
    conditions = tuple(filter(None, (held_back(action, is_any) for action in model.actions)))
    return Or(conditions) if conditions else None


def without_limits(model: Model, removed: Container[str] | None = None) -> Model:
    """Return the model without the limits that have these texts; by default, without any.

    Its types stay as they are, so a step beyond a limit may have a runtime error.
    """
    actions = (
        evolve(action, body=tuple(line for line in action.body if not _is_limit(line, removed)))
        for action in model.actions
    )
    return evolve(model, actions=tuple(actions))


def _is_limit(line: Statement, texts: Container[str] | None) -> bool:
    return isinstance(line, Guard) and bool(line.limit) and (texts is None or line.limit in texts)
