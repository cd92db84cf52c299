"""Turns a guard that needs elements to be absent into the removal of just those elements.

`when forall m in net.sent: m.to != n` becomes `for m in net.sent where m.to == n: net.sent -= m`.
No state that satisfies the guard has a removed element. That is condition 3 of this package.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import count
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.covering.refusal import Obstacle, Refused
from modelcheck.core.analysis.covering.sets import CoveredSets
from modelcheck.core.analysis.monotonicity import Direction, Names
from modelcheck.core.model import terms as core
from modelcheck.core.model.statements import Bind, Change, Choice, Place, Repeat, Statement
from modelcheck.core.model.types import Set
from modelcheck.core.model.visit import renamed
from modelcheck.support.source import Span

_TRUE = core.Truth(True)


class Forced(NamedTuple):
    """A condition that is true if some subset satisfies a guard, and the removals that give it."""

    condition: core.Term
    removals: tuple[Statement, ...] = ()


class Absence:
    """Forces the guards of an action with these parameters."""

    def __init__(self, sets: CoveredSets, parameters: Sequence[core.Binder]) -> None:
        self._sets = sets
        self._parameters = parameters
        self._fresh = count()
        self._names: Names = {}
        self._at: Span | None = None

    def forced(self, condition: core.Term, names: Names, at: Span | None) -> Forced:
        """Return what replaces a condition. Raises Refused if it has no largest satisfying set."""
        self._names, self._at = names, at
        return self._to(value=True, term=condition)

    def _to(self, value: bool, term: core.Term) -> Forced:
        """Force a predicate to have this value."""
        sets, names = self._sets, self._names
        if self._is_helped(value, term):
            return Forced(term if value else core.Not(term))
        match term, value:
            case core.Not(operand), _:
                return self._to(not value, operand)
            case core.Implies(left, right), _:
                return self._to(value, core.Or((core.Not(left), right)))
            case core.Exists(binders, body), _:
                return self._to(not value, core.Forall(binders, core.Not(body)))
            case core.Call(function, arguments), _ if not sets.affect(arguments, names):
                return self._to(value, self._inlined(function, arguments))
            case core.Let(name, bound, body), _ if not sets.affect(bound, names):
                condition, removals = self._to(value, body)
                block = Choice(_TRUE, (Bind(name, bound), *removals))  # it ends the name's scope
                return Forced(evolve(term, body=condition), (block,))
            case (core.And(operands), True) | (core.Or(operands), False):
                return self._all(value, operands)
            case (core.Or(operands), True) | (core.And(operands), False):
                return self._any(value, operands)
            case core.Forall(binders, body), True:
                return self._for_all(binders, body)
            case (core.IsEmpty(whole), True) | (core.Equal(whole, core.SetOf(())), True):
                return self._to(value=False, term=self._has_element(whole))
            case core.Equal(core.Size(whole), core.Number(0)), True:
                return self._to(value=False, term=self._has_element(whole))
            case core.Equal(core.Count(binders, body), core.Number(0)), True:
                return self._to(value=False, term=core.Exists(binders, body))
            case core.In(element, whole), False if not sets.affect(element, names):
                if (place := sets.place_of(whole, names)) is not None:
                    is_held = core.In(element, held) if (held := self._held(place)) else None
                    return Forced(core.Not(is_held) if is_held else _TRUE, (_less(place, element),))
        raise Refused(Obstacle.MIXED_GUARD, self._at)

    def _is_helped(self, value: bool, term: core.Term) -> bool:
        """Return true if more elements can only help a predicate to have this value."""
        return self._sets.of(term, self._names) in (Direction.UP if value else Direction.DOWN)

    def _all(self, value: bool, operands: Sequence[core.Term]) -> Forced:
        parts = [self._to(value, operand) for operand in operands]
        removals = tuple(removal for part in parts for removal in part.removals)
        return Forced(core.And(tuple(part.condition for part in parts)), removals)

    def _any(self, value: bool, operands: Sequence[core.Term]) -> Forced:
        """Remove elements only if no other operand has the value, and so none has it with fewer."""
        needy = [operand for operand in operands if not self._is_helped(value, operand)]
        if len(needy) > 1:
            raise Refused(Obstacle.MIXED_GUARD, self._at)
        parts = [self._to(value, operand) for operand in operands]
        removals = tuple(removal for part in parts for removal in part.removals)
        others = core.Or(tuple(part.condition for part in parts if not part.removals))
        condition = core.Or(tuple(part.condition for part in parts))
        return Forced(condition, (Choice(core.Not(others), removals),))

    def _for_all(self, binders: Sequence[core.Binder], body: core.Term) -> Forced:
        sets, names = self._sets, self._names
        first, *later = binders
        if later:
            body = core.Forall(tuple(later), body)
        if not sets.affect(first, names):
            condition, removals = self._to(value=True, term=body)
            return Forced(core.Forall((first,), condition), (Repeat((first,), removals),))
        place = sets.source_of(first, names)
        if place is None or sets.affect((first.where, first.lets, body), names):
            raise Refused(Obstacle.MIXED_GUARD, self._at)
        condition = _TRUE
        if (held := self._held(place)) is not None:
            condition = core.Forall((evolve(first, domain=core.Values(held)),), body)
        removal = _less(place, core.Name(first.name, type=first.type))
        return Forced(condition, (Repeat((first,), (Choice(core.Not(body), (removal,)),)),))

    def _has_element(self, whole: core.Term) -> core.Term:
        if isinstance(whole, core.Collect):
            return core.Exists(whole.binders, _TRUE)
        if not isinstance(whole.type, Set):
            raise Refused(Obstacle.MIXED_GUARD, self._at)
        name = f"element#{next(self._fresh)}"
        return core.Exists((core.Binder(name, core.Values(whole), type=whole.type.element),), _TRUE)

    def _held(self, place: Place) -> core.Term | None:
        """Return the set of the parameters that are chosen from a place, and so are not absent."""
        chosen = (b for b in self._parameters if self._sets.source_of(b, self._names) == place)
        items = tuple(core.Name(binder.name, type=binder.type) for binder in chosen)
        assert isinstance(place.type, Set)
        return core.SetOf(items, type=Set(place.type.element, len(items))) if items else None

    def _inlined(self, function: core.Function, arguments: Sequence[core.Term]) -> core.Term:
        tag = next(self._fresh)
        body: core.Term = renamed(function.body, lambda name: f"{name}#{tag}")
        for (name, _), argument in zip(function.parameters, arguments, strict=True):
            body = core.Let(f"{name}#{tag}", argument, body, type=body.type)
        return body


def _less(place: Place, element: core.Term) -> Change:
    return Change(place, "-=", core.SetOf((element,), type=Set(element.type, 1)))
