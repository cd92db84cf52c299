"""Takes the sets of messages out of a model's state: conditions 3 and 4 of this package.

Each set is replaced by inputs and outputs of a step: see `SetRole`. If the inputs are equal, the
steps are exact. With an upper and a lower bound, the result has every step that is possible between
them. With those two swapped, it has only the steps that are certain if what they need is there.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from enum import IntEnum
from typing import Any

from attrs import evolve

from modelcheck.core.analysis.covering.sets import CoveredSets
from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.analysis.monotonicity import Direction, Monotonicity
from modelcheck.core.analysis.possible_errors import errors_of, may_be_missing
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Initial, Model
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
from modelcheck.core.model.types import Map, Set, Type
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import rebuilt, walk


class SetRole(IntEnum):
    """The inputs and outputs that stand for a set. The kernel has the same numbers."""

    OFFERED = 0
    """The set itself, as the domain of a parameter or of a removal."""
    UPPER = 1
    """Read where more messages make a guard or a goal true."""
    LOWER = 2
    """Read where fewer messages do."""
    NEEDS = 3
    """The messages that the parameters of a step have chosen."""
    TAKES = 4
    SENDS = 5


class NeedsExactValue(Exception):
    """Raised with the position of a set that is used in a way which the conditions do not allow."""


class Separated:
    """A model without the values of the sets at these positions. Raises NeedsExactValue.

    goals      the predicates that are true if the given ones may be
    variables  the position of the variable for each role and set; only tested sets have bounds
    in_guards, in_goals  the positions of the sets that these test
    """

    def __init__(self, model: Model, sets: Collection[int], goals: Sequence[core.Term]) -> None:
        self.sets = frozenset(sets)
        self._given = model
        self._reads = CoveredSets(self.sets)
        self._copies: dict[tuple[SetRole, int], Variable] = {}
        self._tested: set[int] = set()
        actions = tuple(map(self._action, model.actions))
        self.in_guards, self._tested = self._tested, set()
        self.goals = tuple(map(self._possibly, goals))
        self.in_goals = self._tested
        self.variables = {(SetRole.OFFERED, position): position for position in sorted(sets)}
        self.variables |= {key: copy.position for key, copy in self._copies.items()}
        added = {copy: Initial(_empty(copy.type)) for copy in self._copies.values()}
        whole = evolve(model, actions=actions, init=(), equations=(), properties=())
        self.model = evolve(whole.with_variables(added), owners=model.owners)

    def _copy(self, role: SetRole, variable: Variable) -> Variable:
        key = role, variable.position
        if key not in self._copies:
            position = len(self._given.variables) + len(self._copies)
            name = f"{variable.name}.{role.name.lower()}"
            self._copies[key] = evolve(variable, name=name, position=position, ghost=True)
        return self._copies[key]

    def _add_to(self, role: SetRole, place: Place, elements: core.Term) -> Change:
        return Change(evolve(place, variable=self._copy(role, place.variable)), "+=", elements)

    def _unread[T](self, part: T) -> T:
        if read := self._reads.read_by(part):
            raise NeedsExactValue(min(read))
        return part

    # --- guards and goals ---

    def _possibly(self, term: core.Term, value: bool = True) -> core.Term:
        """Return a predicate that has this value if `term` may have it between the bounds."""
        if not (read := self._reads.read_by(term)):
            return term
        # If an operand may decide the result, the evaluation can skip an error in a later one.
        goes_on = isinstance(term, core.And) == value
        if isinstance(term, core.And | core.Or | core.Implies) and not goes_on and errors_of(term):
            raise NeedsExactValue(min(read))
        match term:
            case core.And(operands) | core.Or(operands):
                return evolve(term, operands=tuple(self._possibly(o, value) for o in operands))
            case core.Not(operand):
                return evolve(term, operand=self._possibly(operand, not value))
            case core.Implies(left, right):
                left, right = self._possibly(left, not value), self._possibly(right, value)
                return evolve(term, left=left, right=right)
            case core.Call(function, ()):
                body = self._possibly(function.body, value)
                return evolve(term, function=evolve(function, body=body))
        copies = {}
        for position in sorted(read):
            direction = Monotonicity(frozenset({position})).of(term, {})
            if direction is Direction.UNKNOWN or errors_of(term):
                raise NeedsExactValue(position)
            self._tested.add(position)
            variable = self._given.variables[position]
            upper, lower = self._copy(SetRole.UPPER, variable), self._copy(SetRole.LOWER, variable)
            copies[position] = upper if (direction is Direction.UP) == value else lower
        result: core.Term = _reading(term, copies, {})
        return result

    # --- actions ---

    def _action(self, action: Action) -> Action:
        binders, needs = [], []
        for binder in action.binders:
            if (source := self._source(binder.domain)) is None:
                self._unread(binder.domain)
            else:
                chosen = core.Name(binder.name, type=binder.type)
                needs.append(self._add_to(SetRole.NEEDS, source, _only(chosen)))
            self._unread(binder.lets)
            binders.append(evolve(binder, where=binder.where and self._possibly(binder.where)))
        guards = [
            evolve(line, condition=self._possibly(line.condition))
            if isinstance(line, Guard) and not line.limit
            else self._unread(line)
            for line in action.guards
        ]
        # The needs follow the guards, so these must not bind the name of a parameter again.
        names = {line.name for line in guards if isinstance(line, Bind)}
        if needs and not names.isdisjoint(binder.name for binder in binders):
            raise NeedsExactValue(min(self._reads.read_by(action.binders)))
        _require_lone_assignments(action.updates, self.sets)
        updates = self._block(action.updates)
        # A step that only takes and sends now changes only ghosts, and must be reported too.
        fairness = action.fairness and evolve(action.fairness, counts_stuttering=True)
        body = (*guards, *needs, *updates)
        return evolve(action, binders=tuple(binders), body=body, fairness=fairness)

    def _source(self, part: object, *, is_called: bool = False) -> Place | None:
        """Return the set of which a domain has each element that meets a condition on it alone."""
        match part:
            case core.Values(term):
                return self._source(term, is_called=is_called)
            case core.Call(function, arguments) if not self._reads.read_by(arguments):
                return self._source(function.body, is_called=True)
            case core.Collect(core.Name(name), (binder,)) if name == binder.name:
                if not self._reads.read_by((binder.where, binder.lets)):
                    return self._source(binder.domain, is_called=is_called)
            case core.Read() | core.Lookup():
                place = self._reads.place_of(part, {})
                # The names in an index or a key would mean something else outside a function.
                if place is not None and not (is_called and (place.index or place.path)):
                    return place if isinstance(place.type, Set) else None
        return None

    def _block(self, block: Sequence[Statement]) -> tuple[Statement, ...]:
        return tuple(map(self._update, block))

    def _update(self, line: Statement) -> Statement:
        match line:
            case Change(place, operator, value) if place.variable.position in self.sets:
                if not (operator == "-=" and self._source(value) == place):
                    self._unread(value)
                self._unread((place.index, place.path))
                return self._add_to(
                    SetRole.SENDS if operator == "+=" else SetRole.TAKES, place, value
                )
            case Assign(place, value) if place.variable.position in self.sets:
                self._unread((place.index, place.path))
                return self._add_to(SetRole.TAKES, place, self._removed_by(place, value))
            case Choice(condition, then, otherwise):
                self._unread(condition)
                return evolve(line, then=self._block(then), otherwise=self._block(otherwise))
            case Repeat(binders, body):
                source = self._source(binders[0].domain) if len(binders) == 1 else None
                if source is not None and _only_removes(body, binders[0].name, source):
                    self._unread((binders[0].where, binders[0].lets))
                else:
                    self._unread(binders)
                return evolve(line, body=self._block(body))
            case Invoke(effect, arguments):
                self._unread(arguments)
                body = self._block(effect.body)
                # The calls of an unchanged effect share its code.
                return (
                    line if body == effect.body else evolve(line, effect=evolve(effect, body=body))
                )
            case _:
                return self._unread(line)

    def _removed_by(self, place: Place, value: core.Term) -> core.Term:
        """Return what an assignment removes from its set, which is all that it may do."""
        match value:
            case core.SetOf(()):
                return _value_at(place)
            case core.Collect(_, (binder,)) if binder.where is not None and not binder.lets:
                is_whole = self._reads.source_of(binder, {}) == place
                if is_whole and self._source(value) == place:
                    return evolve(value, binders=(evolve(binder, where=core.Not(binder.where)),))
        raise NeedsExactValue(place.variable.position)


def plain_losses(model: Model, sets: Collection[int]) -> dict[str, int]:
    """Return the unlimited faults that only remove any one element, with their sets."""
    reads = CoveredSets(frozenset(sets))
    losses = {}
    for action in (a for a in model.actions if a.fault and a.at_most is None and a.binders):
        *members, element = action.binders
        source = reads.source_of(element, {})
        is_any = all(
            isinstance(b.domain, core.Values) and isinstance(b.domain.term, core.Universe)
            for b in members
        )
        if source is None or not is_any or any(binder.where for binder in action.binders):
            continue
        removal = Change(source, "-=", _only(core.Name(element.name)))
        if action.body == (removal,) and not (may_be_missing(source) or errors_of(action)):
            losses[action.name] = source.variable.position
    return losses


def _only_removes(block: Iterable[Statement], name: str, place: Place) -> bool:
    """Return true if a block does nothing but remove the element of this name from a place."""

    def is_removal(line: Statement) -> bool:
        match line:
            case Change(target, "-=", core.SetOf((core.Name(removed),))):
                return (target, removed) == (place, name)
            case Choice(_, then, otherwise):
                return _only_removes((*then, *otherwise), name, place)
            case Invoke(effect, (core.Name(passed),)) if passed == name:
                is_plain = place == Place(place.variable)
                return is_plain and _only_removes(effect.body, effect.parameters[0][0], place)
            case _:
                return False

    keys = walk((place.index, place.path))
    return core.Name(name) not in keys and all(map(is_removal, block))


def _require_lone_assignments(block: Sequence[Statement], sets: Collection[int]) -> None:
    """An assignment beside another write may be a conflict, which the outputs would not show."""
    writes = Counter[int]()
    assigned: set[int] = set()

    def count(lines: Sequence[Statement], *, is_looped: bool) -> None:
        for line in lines:
            match line:
                case Assign(place) | Change(place) if place.variable.position in sets:
                    is_filter = isinstance(line, Assign) and line.value != core.SetOf(())
                    writes[place.variable.position] += 2 if is_looped and is_filter else 1
                    assigned.update([place.variable.position] if isinstance(line, Assign) else [])
                case Choice(_, then, otherwise):
                    count((*then, *otherwise), is_looped=is_looped)
                case Repeat(_, body):
                    count(body, is_looped=True)
                case Invoke(effect):
                    count(effect.body, is_looped=is_looped)

    count(block, is_looped=False)
    for position in sorted(assigned):
        if writes[position] > 1:
            raise NeedsExactValue(position)


def _reading(part: Any, copies: dict[int, Variable], done: dict[int, Any]) -> Any:
    """Return a part that reads these variables in place of those at their keys."""
    if isinstance(part, Type | Variable) or copies.keys().isdisjoint(positions_read(part)):
        return part
    if id(part) not in done:
        copy = rebuilt(part, lambda child: _reading(child, copies, done))
        if isinstance(part, core.Read):
            copy = evolve(copy, variable=copies.get(part.variable.position, part.variable))
        done[id(part)] = copy
    return done[id(part)]


def _only(element: core.Term) -> core.Term:
    return core.SetOf((element,), type=Set(element.type, 1))


def _value_at(place: Place) -> core.Term:
    type_ = place.variable.type
    value: core.Term = core.Read(place.variable, place.index, type=type_)
    for step in place.path:
        assert isinstance(step, AtKey) and isinstance(type_, Map)
        type_ = type_.value
        value = core.Lookup(value, step.key, type=type_)
    if not isinstance(type_, Set):
        raise NeedsExactValue(place.variable.position)
    return value


def _empty(type_: Type) -> core.Term:
    if isinstance(type_, Map):
        return core.MapOf("key", _empty(type_.value), type=type_)
    return core.SetOf((), type=type_)
