"""Finds where a parameter or an inferred bound has an effect on a model.

A model has no parameters, only their values. So this module compares two models that differ in one
setting, and reports the kinds of place in which they differ.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from enum import Enum, auto
from typing import Any, NamedTuple

from modelcheck.model import terms, types
from modelcheck.model.model import Model
from modelcheck.model.statements import Effect, Guard
from modelcheck.model.types import Type
from modelcheck.model.visit import children


class Role(Enum):
    """A kind of place in a model.

    LIMIT       a `limit` guard
    TYPE        a range or capacity of a stored value, or the type of an action's parameter
    CHOICE      the end of the interval from which an action's parameter is chosen
    ENUMERATED  a domain that a quantifier or loop enumerates, or the keys of a map
    MEMBERS     the members of an `each` group or of a majority
    RULE        a positive start of a range, or any other place in a guard, update or initial value
    PROPERTY    any other place in a property
    """

    LIMIT = auto()
    TYPE = auto()
    CHOICE = auto()
    ENUMERATED = auto()
    MEMBERS = auto()
    RULE = auto()
    PROPERTY = auto()


class Influence(NamedTuple):
    """The places at which one setting has an effect.

    limits  the texts of the `limit` guards
    types   the ranges and collection types, as they are before the setting changes
    """

    roles: frozenset[Role]
    limits: frozenset[str]
    types: frozenset[Type]


class _Use(NamedTuple):
    """A constant at some place. `where` tells places apart: a source offset, or a limit's text.

    role  None for a type that merely follows from other constants
    """

    role: Role | None
    where: object
    value: object


class Constants:
    """The constants of a model with their places."""

    def __init__(self, model: Model) -> None:
        self._uses = Counter[_Use]()
        self._seen: set[tuple[int, Role, str | None]] = set()
        for owner in model.owners:
            self._uses[_Use(Role.MEMBERS, owner.name, owner.key)] += 1
        for variable, initial in zip(model.variables, model.initial, strict=True):
            self._visit_type(variable.type, variable.full_name)
            self._visit(initial.value, Role.RULE)
            self._visit(initial.choice, Role.ENUMERATED)
        self._visit(model.init, Role.RULE)
        self._visit(model.properties, Role.PROPERTY)
        for action in model.actions:
            for binder in action.binders:
                self._visit_parameter(binder, action.name)
            self._visit(action.body, Role.RULE)

    def influence(self, changed: Constants) -> Influence:
        """Compare with the constants of the same model after one setting has changed."""
        old = self._uses - changed._uses
        new = changed._uses - self._uses
        return Influence(
            frozenset(use.role for use in (*old, *new) if use.role is not None),
            frozenset(str(use.where) for use in (*old, *new) if use.role is Role.LIMIT),
            frozenset(use.value for use in old if isinstance(use.value, _Bounded)),
        )

    def _visit_parameter(self, binder: terms.Binder, action: str) -> None:
        match binder.domain:
            case terms.Values(terms.Universe(types.Range() as numbers)):
                self._visit_type(numbers, action)
            case terms.Interval(low, high):
                self._uses[_Use(None, action, binder.type)] += 1
                self._visit(low, Role.RULE)
                self._visit(high, Role.CHOICE)
            case domain:
                self._visit(domain, Role.RULE)
        self._visit((binder.where, binder.lets), Role.RULE)

    def _visit_type(self, type_: Type, where: object) -> None:
        for part in parts_of(type_):
            if isinstance(part, _Bounded):
                self._uses[_Use(Role.TYPE, where, part)] += 1
            elif isinstance(part, types.Map):
                self._uses[_Use(Role.ENUMERATED, where, part.key)] += 1
            if isinstance(part, types.Range) and part.low > 0:
                # Raising the start of a range takes values away, so it does not lift a bound.
                self._uses[_Use(Role.RULE, where, part.low)] += 1

    def _visit(self, node: Any, role: Role, limit: str | None = None) -> None:
        """Record the constants in a part of the model. `limit` is the enclosing `limit` guard."""
        if not isinstance(node, tuple):
            if (id(node), role, limit) in self._seen:
                return
            self._seen.add((id(node), role, limit))
        span = getattr(node, "span", None)
        where = None if span is None else span.start
        match node:
            case Guard(condition, str(text)):
                self._visit(condition, Role.LIMIT, text)
                return
            case terms.Number(value) | terms.Truth(value):
                # A constant without a place is the index of an unrolled sequence comprehension.
                if role is Role.LIMIT:
                    self._uses[_Use(role, limit, value)] += 1
                else:
                    self._uses[_Use(Role.ENUMERATED if span is None else role, where, value)] += 1
            case terms.Universe(of):
                self._uses[_Use(Role.ENUMERATED, where, of)] += 1
            case terms.MapOf(type=types.Map(key)):
                self._uses[_Use(Role.ENUMERATED, where, key)] += 1
            case terms.Majority(_, of):
                self._uses[_Use(Role.MEMBERS, where, of)] += 1
            case terms.Interval(low, high):
                self._visit(low, role, limit)
                self._visit(high, Role.ENUMERATED)
                return
            case terms.Function() | Effect():
                for _, type_ in node.parameters:
                    self._visit_type(type_, where)
            case terms.Fold():
                self._visit_type(node.type, where)
            case terms.Make():
                self._visit_type(node.type, None)
        for child in children(node):
            self._visit(child, role, limit)


_Bounded = types.Range | types.Set | types.Bag | types.Seq


def parts_of(type_: Type) -> Iterator[Type]:
    """Yield a type and all types inside it."""
    yield type_
    match type_:
        case types.Option(inner) | types.Set(inner) | types.Bag(inner) | types.Seq(inner):
            yield from parts_of(inner)
        case types.Map(key, value):
            yield from parts_of(key)
            yield from parts_of(value)
        case types.Union(_, forms):
            for form in forms:
                for field in form.fields:
                    yield from parts_of(field.type)
