"""Builds the actions of the variant. The docstring of this package has the conditions."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from enum import Flag, auto
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.covering.absence import Absence
from modelcheck.core.analysis.covering.errors import Exposer
from modelcheck.core.analysis.covering.refusal import Obstacle, Refused
from modelcheck.core.analysis.covering.sets import CoveredSets
from modelcheck.core.analysis.covering.updates import Updates
from modelcheck.core.analysis.dependencies import Update
from modelcheck.core.analysis.monotonicity import Direction
from modelcheck.core.analysis.possible_errors import errors_of
from modelcheck.core.model.model import Action
from modelcheck.core.model.statements import Assign, Bind, Change, Guard, Lose, Statement
from modelcheck.core.model.terms import And, Or, Term, Truth
from modelcheck.core.model.visit import bound_names, conjuncts, renamed, walk


class Trait(Flag):
    """What the search must know about the steps of an action."""

    NONE = 0
    FAULT = auto()
    ONLY_ADDS = auto()
    """It removes no element."""
    BLOCKABLE = auto()
    """More elements can disable it."""
    VARIES = auto()
    """More elements can change what it writes to covered sets."""


class Covered(NamedTuple):
    """An action of the variant.

    blocking  the positions of the sets whose elements can keep its step from changing a state
    """

    action: Action
    traits: Trait
    blocking: frozenset[int] = frozenset()


def updates_in(block: Iterable[Statement]) -> list[Update]:
    """Return the statements of a block and of its effects that change something."""
    return [node for node in walk(tuple(block), terms=False) if isinstance(node, Update)]


def lost_by(action: Action) -> set[int]:
    """Return the positions of the variables from which a fault removes, if it does nothing else."""
    updates = updates_in(action.body) if action.fault else []
    removals = [u for u in updates if isinstance(u, Change) and u.operator == "-="]
    return {r.place.variable.position for r in removals} if len(removals) == len(updates) else set()


def covered_forms(
    action: Action, sets: CoveredSets, exposer: Exposer, lossy: Collection[int]
) -> list[Covered]:
    """Return the actions that stand for one in the variant: itself, or a copy too. Raises Refused.

    lossy  the positions of the sets that have an unlimited loss
    """
    action = _with_plain_parameters(action, sets)
    choices, names = sets.of_choices(action.binders, {})
    if choices not in Direction.UP:
        raise Refused(Obstacle.MIXED_GUARD, action.span)
    binders = exposer.binders(action.binders, {}, action.span)
    absence = Absence(sets, action.binders)
    guards: list[Statement] = []
    forced_guards: list[Statement] = []
    removals: list[Statement] = []
    blocking: set[int] = set()
    for line in action.guards:
        if isinstance(line, Bind):
            guards.append(evolve(line, value=exposer.exposed(line.value, names, line.span)))
            forced_guards.append(guards[-1])
            names = {**names, line.name: sets.of(line.value, names)}
            continue
        assert isinstance(line, Guard)
        if not sets.affect(line, names):
            guards.append(line)
            forced_guards.append(line)
            continue
        if line.limit:
            raise Refused(Obstacle.LIMIT, line.span)
        parts: list[Term] = []
        forced_parts: list[Term] = []
        for part in conjuncts(line.condition):
            parts.append(exposer.exposed(part, names, line.span))
            condition, removed = absence.forced(part, names, line.span)
            if removed and errors_of(part):  # the forced condition does not evaluate all of it
                forced_parts.append(Or((parts[-1], Truth(True))))
            forced_parts.append(condition if removed else parts[-1])
            removals += removed
            blocking |= _written(removed)
            if not blocking <= {*lossy}:  # it would be sound, but most runs would not be real
                raise Refused(Obstacle.NO_LOSS, line.span)
        guards.append(evolve(line, condition=And(tuple(parts))))
        forced_guards.append(evolve(line, condition=And(tuple(forced_parts))))
    updates = Updates(sets, exposer, action.updates, names)
    if updates.assigned & blocking:  # the removals would conflict with the assignment
        raise Refused(Obstacle.MIXED_GUARD, action.span)
    traits = Trait.FAULT if action.fault else Trait.NONE
    if sets.affect(action.updates, names):
        traits |= Trait.VARIES
        blocking |= sets.read_by(action)
    exact = evolve(action, binders=binders, body=(*guards, *updates.block))
    if not removals:
        traits |= Trait.ONLY_ADDS if _only_adds(action, sets) else Trait.NONE
        return [Covered(exact, traits, frozenset(() if action.fault else blocking))]
    body = (*forced_guards, *removals, *updates.block)
    losing = Covered(evolve(exact, body=body, fault=True, fairness=None), Trait.FAULT)
    if action.fault:  # only the test for deadlock needs the exact action
        return [losing]
    return [Covered(exact, traits | Trait.BLOCKABLE, frozenset(blocking)), losing]


def _with_plain_parameters(action: Action, sets: CoveredSets) -> Action:
    """Turn each `where` of a parameter that more elements can make false into a guard."""
    binders = []
    guards = []
    for binder in action.binders:
        if binder.where is None or binder.lets or sets.of(binder.where, {}) in Direction.UP:
            binders.append(binder)
        else:
            binders.append(evolve(binder, where=None))
            guards.append(Guard(_with_own_names(binder.where), span=binder.where.span))
    return evolve(action, binders=tuple(binders), body=(*guards, *action.body))


def _with_own_names(term: Term) -> Term:
    """Rename what an expression binds, since a later parameter may have the same name."""
    bound = {name for node in walk(term, called=False) for name in bound_names(node)}
    result: Term = renamed(term, lambda name: f"{name}#where" if name in bound else name)
    return result


def _written(block: Iterable[Statement]) -> set[int]:
    writes = (update for update in updates_in(block) if isinstance(update, Assign | Change))
    return {write.place.variable.position for write in writes}


def _only_adds(action: Action, sets: CoveredSets) -> bool:
    updates = updates_in(action.body)
    others = (u for u in updates if not (isinstance(u, Change) and u.operator == "+="))
    return not (_written(others) & sets.growing or any(isinstance(u, Lose) for u in updates))
