"""Translates the fairness assumptions of a model."""

from __future__ import annotations

from collections.abc import Sequence
from math import prod

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.terms import Binder, Interval, Name, Universe, Values
from modelcheck.core.model.values import cardinality, is_finite
from modelcheck.core.model.visit import walk
from modelcheck.engines.tla import build
from modelcheck.engines.tla import syntax as tla
from modelcheck.engines.tla.actions import TlaAction
from modelcheck.engines.tla.behaviour import TlaBehaviour
from modelcheck.engines.tla.binders import domain_set
from modelcheck.engines.tla.scope import TlaScope
from modelcheck.engines.tla.syntax import Expr, Symbol

MOST_ARGUMENTS = 10_000
"""TLC expands a quantifier around a fairness condition, with one condition for each value."""

MOST_DISJUNCTIONS = 20
"""Each condition that is a disjunction, as strong fairness is, doubles TLC's normal form. TLC
builds that before its search, so with too many it would not even check the invariants."""


def has_too_many_arguments(model: Model) -> bool:
    """Return true if the actions are fair for more arguments than TLC can handle."""
    binders = (action.binders[n] for action in model.actions for n in _fair_positions(action))
    types = (binder.type for binder in binders if _varies(binder))
    if any(not is_finite(type_) or cardinality(type_) > MOST_ARGUMENTS for type_ in types):
        return True
    of_groups = {action.fair_with: _disjunctions(action) for action in model.actions}
    return sum(of_groups.values()) > MOST_DISJUNCTIONS


def _disjunctions(action: Action) -> int:
    """Estimate how many of an action's fairness conditions are disjunctions."""
    assumed = action.fairness
    if assumed is None or not (assumed.strong or assumed.counts_stuttering):
        return 0
    return prod(_number_of_values(action.binders[n]) for n in assumed.per)


def _number_of_values(binder: Binder) -> int:
    """Return the size of `_possible_values`; 1 for a constant set that only TLC computes."""
    match binder.domain:
        case Values(Universe()) | Interval() if is_finite(binder.type):
            return cardinality(binder.type)
    return cardinality(binder.type) if _varies(binder) else 1


def fairness(behaviour: TlaBehaviour) -> Expr:
    """Build the conjunction of all fairness conditions, and that finite faults stop."""
    groups: dict[tuple[str, ...], list[TlaAction]] = {}
    for tla_action in behaviour.actions.values():
        if tla_action.action.fairness is not None:
            groups.setdefault(tla_action.action.fair_with, []).append(tla_action)
    conditions = [_of_group(group, behaviour) for group in groups.values()]
    actions = behaviour.actions.values()
    if any(tla_action.action.is_finite for tla_action in actions):
        # To forbid the faults' steps would also forbid an action's step with the same effect.
        others = build.any_of(a.some_step() for a in actions if not a.action.is_finite)
        conditions.append(
            tla.Prefixed("<>[]", tla.Subscripted("or stutters", others, behaviour.vars))
        )
    return build.all_of(conditions)


def _of_group(group: Sequence[TlaAction], behaviour: TlaBehaviour) -> Expr:
    """Build the condition for the actions that share one assumption."""
    per_action = ([a.action.binders[n] for n in _fair_positions(a.action)] for a in group)
    arguments: list[tuple[Symbol, Expr]] = []
    for binders in zip(*per_action, strict=True):
        sets = dict.fromkeys(_possible_values(binder, behaviour.scope) for binder in binders)
        arguments.append((tla.BoundName(binders[0].name), build.combined("\\cup", sets)))
    step = build.any_of(
        tla_action.step_with(dict(zip(_fair_positions(tla_action.action), arguments, strict=True)))
        for tla_action in group
    )
    assumed = group[0].action.fairness
    assert assumed is not None
    subscript = behaviour.vars if assumed.counts_stuttering else behaviour.visible
    condition: Expr = tla.Subscripted("SF" if assumed.strong else "WF", step, subscript)
    if assumed.counts_stuttering:
        # TLA+ cannot see a step that changes nothing. Where one is possible, it may have happened.
        stutters = build.all_of([step, tla.Prefixed("UNCHANGED", behaviour.vars)])
        often = tla.Prefixed("[]<>", tla.Prefixed("ENABLED", stutters))
        condition = build.any_of([condition, often])
    for name, values in reversed(arguments):
        condition = build.for_all(name, values, condition)
    return condition


def _fair_positions(action: Action) -> tuple[int, ...]:
    return () if action.fairness is None else action.fairness.per


def _varies(binder: Binder) -> bool:
    """Return true if a parameter's domain may depend on the state or on other arguments."""
    reads_name = any(isinstance(node, Name) for node in walk(binder.domain, called=False))
    return reads_name or bool(variables_read(binder.domain))


def _possible_values(binder: Binder, scope: TlaScope) -> Expr:
    """Build a constant set with all values that a parameter can have in any state."""
    if _varies(binder):
        return scope.sets.universe(binder.type, binder.span)
    return domain_set(binder.domain, scope)
