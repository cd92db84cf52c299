"""Checks the updates of one action against the conditions 4, 7 and 8 of this package."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Mapping, Sequence
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.covering.errors import Exposer
from modelcheck.core.analysis.covering.refusal import Obstacle, Refused
from modelcheck.core.analysis.covering.sets import CoveredSets
from modelcheck.core.analysis.monotonicity import Direction, Names
from modelcheck.core.analysis.possible_errors import has_own_errors
from modelcheck.core.model.statements import (
    Assign,
    AtKey,
    Bind,
    Change,
    Choice,
    Effect,
    Invoke,
    Place,
    Repeat,
    Statement,
)
from modelcheck.core.model.terms import Binder, Collect, Name, SetOf, Term


class _Scope(NamedTuple):
    """What surrounds a statement.

    varies    true in a loop that has more rounds if there are more elements
    elements  the variable of that loop with its set, if each element alone decides its rounds
    looped    the variables of all loops around it; None stands for one outside the effect
    """

    names: Names
    varies: bool = False
    elements: Mapping[str, Place] = {}
    looped: frozenset[str | None] = frozenset()


class Updates:
    """The updates of one action, in exposed form. Raises Refused.

    assigned  the positions of the covered variables that they assign
    """

    def __init__(
        self, sets: CoveredSets, exposer: Exposer, block: Sequence[Statement], names: Names
    ) -> None:
        self._sets = sets
        self._exposer = exposer
        self._assignments = Counter[int]()
        self._dependent: list[Assign] = []
        self._bodies: dict[Hashable, tuple[Statement, ...]] = {}
        self.block = self._of_block(block, _Scope(names))
        self.assigned = set(self._assignments)
        for assignment in self._dependent:
            if self._assignments[assignment.place.variable.position] > 1:
                raise Refused(Obstacle.HIDDEN_ERROR, assignment.span)

    def _of_block(self, block: Sequence[Statement], scope: _Scope) -> tuple[Statement, ...]:
        result: list[Statement] = []
        for statement in block:
            if isinstance(statement, Bind):
                value = self._exposer.exposed(statement.value, scope.names, statement.span)
                result.append(evolve(statement, value=value))
                way = self._sets.of(statement.value, scope.names)
                scope = scope._replace(names={**scope.names, statement.name: way})
            else:
                result.append(self._of_statement(statement, scope))
        return tuple(result)

    def _of_statement(self, statement: Statement, scope: _Scope) -> Statement:
        sets = self._sets
        match statement:
            case Choice(condition, then, otherwise):
                if sets.affect(condition, scope.names):
                    raise Refused(Obstacle.BRANCH, condition.span or statement.span)
                then, otherwise = self._of_block(then, scope), self._of_block(otherwise, scope)
                return evolve(statement, then=then, otherwise=otherwise)
            case Repeat():
                return self._of_loop(statement, scope)
            case Invoke():
                return self._of_call(statement, scope)
            case Assign(place) | Change(place) if place.variable.position in sets.growing:
                if sets.affect(place, scope.names) or not self._keeps_order(statement, scope):
                    raise Refused(Obstacle.UPDATE, statement.span)
                value = self._exposer.exposed(statement.value, scope.names, statement.span)
                return evolve(statement, value=value)
            case _:
                if scope.varies or sets.affect(statement, scope.names):
                    raise Refused(Obstacle.UPDATE, statement.span)
                return statement

    def _of_loop(self, loop: Repeat, scope: _Scope) -> Repeat:
        choices, names = self._sets.of_choices(loop.binders, scope.names)
        if choices not in Direction.UP:
            raise Refused(Obstacle.UPDATE, loop.span)
        inner = scope._replace(names=names, looped=scope.looped | {b.name for b in loop.binders})
        if choices is not Direction.SAME:
            elements = {} if scope.varies else self._elements(loop.binders, names)
            inner = inner._replace(varies=True, elements=elements)
        binders = self._exposer.binders(loop.binders, scope.names, loop.span)
        return evolve(loop, binders=binders, body=self._of_block(loop.body, inner))

    def _elements(self, binders: Sequence[Binder], names: Names) -> dict[str, Place]:
        """Return the binder over a covered set, if nothing else of these binders is affected."""
        sets = self._sets
        affected = [binder for binder in binders if sets.affect(binder, names)]
        if len(affected) != 1 or sets.affect((affected[0].where, affected[0].lets), names):
            return {}
        source = sets.source_of(affected[0], names)
        return {} if source is None else {affected[0].name: source}

    def _of_call(self, call: Invoke, scope: _Scope) -> Invoke:
        effect = call.effect
        if self._sets.affect(call.arguments, scope.names) and has_own_errors(call):
            raise Refused(Obstacle.HIDDEN_ERROR, call.span)
        passed = dict(zip((name for name, _ in effect.parameters), call.arguments, strict=True))
        names = {name: self._sets.of(argument, scope.names) for name, argument in passed.items()}
        # The names in an index or a key would mean something else in the effect.
        elements = {
            name: source
            for name, argument in passed.items()
            if isinstance(argument, Name) and (source := scope.elements.get(argument.name))
            if source == Place(source.variable)
        }
        looped = frozenset([None] if scope.looped else [])
        try:
            body = self._of_effect(effect, _Scope(names, scope.varies, elements, looped))
        except Refused as refused:
            raise Refused(refused.obstacle, call.span if effect.module else refused.span) from None
        arguments = self._exposer.exposed(call.arguments, scope.names, call.span)
        if body == effect.body and arguments == call.arguments:
            return call  # calls of one effect share its code
        return evolve(call, effect=evolve(effect, body=body), arguments=arguments)

    def _of_effect(self, effect: Effect, scope: _Scope) -> tuple[Statement, ...]:
        """Return the body of an effect. One with an assignment is counted again for each call."""
        key = (id(effect), *scope.names.values(), scope.varies, *scope.elements.items())
        if key in self._bodies:
            return self._bodies[key]
        assignments = self._assignments.total()
        body = self._of_block(effect.body, scope)
        if self._assignments.total() == assignments:
            self._bodies[key] = body
        return body

    def _keeps_order(self, write: Assign | Change, scope: _Scope) -> bool:
        """Return true if a covered set that includes another still does so after this write."""
        way = self._sets.of(write.value, scope.names)
        if isinstance(write, Assign):
            self._count(write, scope)
            return way in Direction.UP and not scope.varies
        if write.operator == "+=":
            return way in Direction.UP
        if way in Direction.DOWN and not scope.varies:
            return True
        return self._is_filter(write.place, write.value, scope)

    def _count(self, assignment: Assign, scope: _Scope) -> None:
        place = assignment.place
        keys = (place.index, *(step.key for step in place.path if isinstance(step, AtKey)))
        has_own_place = scope.looped <= {key.name for key in keys if isinstance(key, Name)}
        self._assignments[place.variable.position] += 1 if has_own_place else 2
        if self._sets.affect(assignment.value, scope.names):
            self._dependent.append(assignment)

    def _is_filter(self, place: Place, removed: Term, scope: _Scope) -> bool:
        """Return true if only an element itself decides whether it is removed from its set."""
        match removed:
            case SetOf((Name(name),)):
                return scope.elements.get(name) == place
            case Collect(Name(name), binders) if not scope.varies:
                _, names = self._sets.of_choices(binders, scope.names)
                return self._elements(binders, names).get(name) == place
            case _:
                return not scope.varies and self._sets.place_of(removed, scope.names) == place
