"""Counts fairness instances: one for each choice of a fair action's arguments.

They are counted by the types of the arguments, whether or not every choice ever occurs, because
that is what the file assumes and what the loop of a counterexample has to be fair to.
"""

from __future__ import annotations

from math import prod

from modelcheck.core.model.model import Action, Liveness, Model, Refinement
from modelcheck.core.model.terms import Interval, Subsets
from modelcheck.core.model.types import Int, Type
from modelcheck.core.model.values import cardinality
from modelcheck.support.lazy_attrs import frozen

MANY = 1_000
"""The number of fairness instances above which a warning is given.

The shipped protocols need at most a few dozen, and a loop that is fair to a thousand is too long to
read.
"""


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
        isinstance(each, Liveness) or (isinstance(each, Refinement) and each.liveness)
        for each in model.properties
    )


def too_many(model: Model) -> str | None:
    """Return a warning message if the model has excessively many fairness instances, else None.

    Fairness for each subset or position gives None, because the resolver has already warned of it.
    """
    counts = promises(model)
    total = sum(each.count for each in counts)
    if total <= MANY or not checks_liveness(model):
        return None
    most = max(counts, key=lambda each: each.count)
    if _resolver_warns(most.action):
        return None
    of = f"{shown(total)} choices"
    if len(counts) > 1:
        of += f", {shown(most.count)} of them of `{most.action.name}`"
    return f"fairness is checked separately for {of}: {_repair(most.action)}"


def shown(count: int) -> str:
    """Format a count with thousands separators, or as "more than 10^15" if it is huge."""
    return f"{count:,}" if count < 10**15 else "more than 10^15"


def _resolver_warns(action: Action) -> bool:
    """Return true if the resolver warns that the action is fair for each subset or position."""
    assert action.fairness is not None
    whole = len(action.fairness.per) == len(action.binders)
    domains = (binder.domain for binder in action.binders)
    return whole and any(isinstance(domain, Subsets | Interval) for domain in domains)


def _repair(action: Action) -> str:
    """Return advice on how `fair per` would reduce the action's number of fairness instances."""
    assert action.fairness is not None
    per = action.fairness.per
    if len(per) == 1:
        binder = action.binders[per[0]]
        return (
            "give the action a parameter that identifies the process, "
            f"such as a field of `{binder.name}`, "
            "and use `fair per` with it"
        )
    # Suggest the acting process, since a scheduler is fair to processes. Otherwise suggest the
    # argument with the fewest values.
    kept = action.process if action.process in per else None
    if kept is None:
        kept = min(per, key=lambda position: (_count(action, (position,)), position))
    return f"`fair per {action.binders[kept].name}` needs only {shown(_count(action, (kept,)))}"
