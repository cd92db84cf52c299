"""Counts fairness instances: one for each choice of a fair action's arguments.

They are counted by the types of the arguments, whether or not every choice ever occurs, because
that is what the file assumes and what the loop of a counterexample has to be fair to.
"""

from __future__ import annotations

from math import prod

from modelcheck.core.model.model import Action, Liveness, Model, Refinement
from modelcheck.core.model.types import Int, Type
from modelcheck.core.model.values import cardinality
from modelcheck.support.lazy_attrs import frozen

MOST_SHOWN = 10**15
"""An argument of a wide type has more values than Python or a reader of JSON can write out."""


@frozen
class InstanceCount:
    """A fair action and its number of fairness instances."""

    action: Action
    count: int


def promises(model: Model) -> tuple[InstanceCount, ...]:
    """Count the fairness instances of each fair action, in the order of the file.

    The actions of a `fair one of` share their instances, so only the first is listed.
    """
    return tuple(
        InstanceCount(action, _count(action, action.fairness.per))
        for action in model.actions
        if action.fairness is not None and action.name == action.fair_with[0]
    )


def _count(action: Action, positions: tuple[int, ...]) -> int:
    return prod(_choices(action.binders[position].type) for position in positions)


def _choices(type_: Type) -> int:
    """Return the number of values of a type, or 1 for an integer type without known bounds."""
    return 1 if isinstance(type_, Int) else cardinality(type_)


def checks_liveness(model: Model) -> bool:
    """Return true if the model has a property whose verdict depends on fairness."""
    return any(
        isinstance(prop, Liveness) or (isinstance(prop, Refinement) and prop.liveness)
        for prop in model.properties
    )


def shown(count: int) -> str:
    """Format a count with thousands separators, or as "more than 10^15" if it is huge."""
    return f"{count:,}" if count < MOST_SHOWN else "more than 10^15"
