"""Builds the expressions about steps and messages from which `deadlock.py` makes its invariant.

A *message* is given by names: one for each key that leads to its set, and one for its element.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from attrs import Factory, evolve

from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action
from modelcheck.core.model.statements import (
    Assign,
    AtKey,
    Bind,
    Change,
    Choice,
    Guard,
    Invoke,
    Place,
    Repeat,
    Statement,
)
from modelcheck.core.model.terms import Name, Term
from modelcheck.core.model.types import BOOL, Map, Set, Type
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import rebuilt
from modelcheck.support.lazy_attrs import define

FALSE = core.Truth(False)


@define(eq=False)
class Narrowing:
    """Copies code so that it sees only some of the messages in the kept sets.

    is_seen  builds the condition that a message of a variable is among these
    """

    kept: frozenset[int]
    is_seen: Callable[[Variable, Sequence[Name]], Term]
    _functions: dict[int, core.Function] = Factory(dict)

    def copy[Part](self, part: Part) -> Part:
        """Return the copy of a node, or of a tuple of nodes. Cost: each function once."""
        copied: Part = self._copy(part)
        return copied

    def _copy(self, part: Any) -> Any:
        if isinstance(part, Variable | Type) or not (positions_read(part) & self.kept):
            return part
        match part:
            case core.Read(variable, index) if variable.position in self.kept:
                indexes = () if index is None else (self.copy(index),)
                keys = message_names(variable)[: len(indexes)]
                return call_of(keys, self._seen_part(variable, keys), indexes)
            case core.Function():
                if id(part) not in self._functions:
                    self._functions[id(part)] = rebuilt(part, self._copy)
                return self._functions[id(part)]
            case _:
                return rebuilt(part, self._copy)

    def _seen_part(self, variable: Variable, keys: Sequence[Name]) -> Term:
        """Build the set or map at these keys of a variable, without the unseen messages."""
        whole = value_at(variable, keys)
        names = message_names(variable)[: len(keys) + 1]
        if isinstance(whole.type, Map):
            return core.MapOf(names[-1].name, self._seen_part(variable, names), type=whole.type)
        is_seen = self.is_seen(variable, names)
        if is_seen == FALSE:
            return core.SetOf((), type=whole.type)
        binder = evolve(each_value(names[-1], whole), where=is_seen)
        return core.Collect(names[-1], (binder,), type=whole.type)


def some_step(action: Action, condition: Term, narrowing: Narrowing) -> Term:
    """Build the condition that the narrowed messages enable a step that meets `condition`.

    condition  may read the action's local names. It is not narrowed
    """
    if condition == FALSE:
        return FALSE
    for guard in reversed(narrowing.copy(action.guards)):
        if isinstance(guard, Guard):
            condition = core.And((guard.condition, condition))
        else:
            assert isinstance(guard, Bind)
            condition = core.Let(guard.name, guard.value, condition, type=BOOL)
    return core.Exists(narrowing.copy(action.binders), condition) if action.binders else condition


def executes(
    updates: Sequence[Statement], test: Callable[[Assign | Change], Term], free: Sequence[Name] = ()
) -> Term:
    """Build the exact condition that a step executes a write of which `test` is true.

    test  builds a condition on a write, which may read the local names there, and those in `free`
    """
    of_effects: dict[int, core.Function] = {}

    def in_block(block: Sequence[Statement]) -> Term:
        later: Term = FALSE
        for statement in reversed(block):
            if not isinstance(statement, Bind):
                later = any_of(in_statement(statement), later)
            elif later != FALSE:
                later = core.Let(statement.name, statement.value, later, type=BOOL)
        return later

    def in_statement(statement: Statement) -> Term:
        match statement:
            case Assign() | Change():
                return test(statement)
            case Choice(condition, then, otherwise):
                branches = in_block(then), in_block(otherwise)
                is_never = branches == (FALSE, FALSE)
                return FALSE if is_never else core.If(condition, *branches, type=BOOL)
            case Repeat(binders, body):
                inner = in_block(body)
                return FALSE if inner == FALSE else core.Exists(binders, inner)
            case Invoke(effect, arguments):
                if id(effect) not in of_effects:
                    names = [Name(name, type=type_) for name, type_ in effect.parameters]
                    of_effects[id(effect)] = _function((*names, *free), in_block(effect.body))
                return _call(of_effects[id(effect)], (*arguments, *free))
            case _:
                return FALSE

    return in_block(updates)


def message_names(variable: Variable) -> list[Name]:
    """Return the names for a message of a kept set. No name in a model can be equal to one."""
    types = []
    type_ = variable.whole_type
    while isinstance(type_, Map):
        types.append(type_.key)
        type_ = type_.value
    assert isinstance(type_, Set)
    types.append(type_.element)
    return [Name(f"<message {number}>", type=part) for number, part in enumerate(types)]


def keys_of(place: Place) -> list[Term] | None:
    """Return the member and the keys of a place; None if it is inside a record or a sequence."""
    keys = [] if place.index is None else [place.index]
    type_ = place.variable.type
    for step in place.path:
        if not (isinstance(step, AtKey) and isinstance(type_, Map)):
            return None
        keys.append(step.key)
        type_ = type_.value
    return keys


def value_at(variable: Variable, keys: Sequence[Term]) -> Term:
    """Build the expression that reads a variable at a member, if it has members, and at keys."""
    index, rest = (None, keys) if variable.owner.key is None else (keys[0], keys[1:])
    value: Term = core.Read(variable, index, type=variable.type)
    for key in rest:
        assert isinstance(value.type, Map)
        value = core.Lookup(value, key, type=value.type.value)
    return value


def call_of(parameters: Sequence[Name], body: Term, arguments: Sequence[Term]) -> Term:
    """Build a call of a new function, so that the names in `body` clash with none outside it."""
    return _call(_function(parameters, body), arguments)


def each_value(name: Name, collection: Term) -> core.Binder:
    """Build the binder `name in collection`."""
    return core.Binder(name.name, core.Values(collection), type=name.type)


def any_of(*conditions: Term) -> Term:
    """Build the disjunction of the conditions that are not `FALSE`."""
    possible = tuple(condition for condition in conditions if condition != FALSE)
    return core.Or(possible) if possible else FALSE


def _function(parameters: Sequence[Name], body: Term) -> core.Function:
    typed = tuple((parameter.name, parameter.type) for parameter in parameters)
    return core.Function("<never stuck>", typed, body.type, body)


def _call(function: core.Function, arguments: Sequence[Term]) -> Term:
    if function.body == FALSE:
        return FALSE
    return core.Call(function, tuple(arguments), type=function.result)
