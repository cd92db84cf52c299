"""Builds the condition that the rest of a step would leave the state as it is.

The condition never fails, so it can be evaluated beyond a `limit`. It is false in doubt: where the
step would have a runtime error, where it executes a `lose`, and where writes cancel each other in a
way that is not recognised. `+=` and `-=` are combined only for one number or set in one block.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from attrs import Factory

from modelcheck.core.analysis.definedness import (
    FALSE,
    TRUE,
    all_of,
    are_arguments,
    call_of,
    choose,
    for_every_choice,
    is_defined,
    with_name,
)
from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.terms import Term, is_positive
from modelcheck.core.model.types import BOOL, INT, Bag, Int, Map, Range, Seq, Set
from modelcheck.core.model.variables import Variable
from modelcheck.support.lazy_attrs import define

_Lets = Mapping[str, Term]


@define(eq=False)
class NoChange:
    """Builds the condition for blocks of statements. Cost: each effect is visited once.

    counts  whether a change of a variable is one of the state
    """

    counts: Callable[[Variable], bool]
    _effects: dict[int, core.Function] = Factory(dict)

    def of(self, block: Sequence[stmt.Statement], lets: _Lets) -> Term:
        """Build the condition that a `when` disables the block, or that it changes nothing.

        Its limits are ignored. The result is `FALSE` if it plainly always changes something, as a
        counter does.

        lets  the values of the names that the statements before the block have bound
        """
        changes: dict[stmt.Place, list[stmt.Change]] = {}
        for line in block:
            if isinstance(line, stmt.Change):
                changes.setdefault(line.place, []).append(line)
        later: Term = TRUE
        for position, line in reversed(list(enumerate(block))):
            match line:
                case stmt.Guard(condition, None):
                    later = all_of(is_defined(condition), choose(condition, later, TRUE))
                case stmt.Guard():
                    pass
                case stmt.Bind(name, value):
                    later = with_name(name, value, later)
                case stmt.Change(place):
                    # At the last change of a place, the names of all its changes are bound.
                    if (together := changes.pop(place, None)) and self.counts(place.variable):
                        later = all_of(_cancel_out(together), later)
                case _:
                    known = {**lets, **lets_in(block[:position])}
                    later = all_of(self._of_update(line, known), later)
        return later

    def _of_update(self, update: stmt.Statement, lets: _Lets) -> Term:
        match update:
            case stmt.Assign(place, value):
                return _has_value(place, value, lets) if self.counts(place.variable) else TRUE
            case stmt.Choice(condition, then, otherwise):
                branch = choose(condition, self.of(then, lets), self.of(otherwise, lets))
                return all_of(is_defined(condition), branch)
            case stmt.Repeat(binders, body):
                return for_every_choice(binders, self.of(body, lets))
            case stmt.Invoke(effect, arguments):
                if id(effect) not in self._effects:
                    name = f"<{effect.name} changes nothing>"
                    unchanged = self.of(effect.body, {})
                    self._effects[id(effect)] = core.Function(
                        name, effect.parameters, BOOL, unchanged
                    )
                called = call_of(self._effects[id(effect)], arguments)
                return all_of(are_arguments(effect.parameters, arguments), called)
            case _:  # `lose`, or a change of the history
                return FALSE


def lets_in(block: Sequence[stmt.Statement]) -> _Lets:
    """Return the value of each name that a statement of the block binds."""
    return {line.name: line.value for line in block if isinstance(line, stmt.Bind)}


def _has_value(place: stmt.Place, value: Term, lets: _Lets) -> Term:
    """Build the condition that a place already has the value that is assigned to it."""
    old = _read(place)
    match _looked_up(value, lets):
        case core.Arithmetic("+" | "-", left, step) if is_positive(step):
            if _looked_up(left, lets) == old:
                return FALSE
    return all_of(is_defined((old, value)), core.Equal(old, value))


def _looked_up(term: Term, lets: _Lets) -> Term:
    """Replace a name, or a `let` without parameters, by its definition."""
    match term:
        case core.Name(name) if name in lets:
            return _looked_up(lets[name], lets)
        case core.Call(function, ()):
            return _looked_up(function.body, {})
        case _:
            return term


def _cancel_out(changes: Sequence[stmt.Change]) -> Term:
    """Build the condition that the `+=` and `-=` of one place together leave it as it is."""
    old = _read(changes[0].place)
    added = [change.value for change in changes if change.operator == "+="]
    removed = [change.value for change in changes if change.operator == "-="]
    is_same: Term
    match old.type:
        case Range() | Int():
            if not (added and removed) and all(map(is_positive, (*added, *removed))):
                return FALSE
            is_same = core.Equal(_sum(added), _sum(removed))
        case Set():
            gains_nothing = (core.Subset(value, old) for value in added)
            is_same = all_of(*gains_nothing, *(_is_restored(old, gone, added) for gone in removed))
        case Bag():
            if any(isinstance(value, core.BagOf) and value.items for value in added):
                return FALSE
            loses_nothing = (_is_restored(old, gone, ()) for gone in removed)
            is_same = all_of(*map(core.IsEmpty, added), *loses_nothing)
        case _:  # a sequence gets longer
            return FALSE
    return all_of(is_defined((old, *added, *removed)), is_same)


def _is_restored(old: Term, removed: Term, added: Sequence[Term]) -> Term:
    """Build the condition that each element that is removed from `old` is also added to it."""
    assert isinstance(old.type, Set | Bag)
    element = core.Name("<element>", type=old.type.element)
    binder = core.Binder(element.name, core.Values(old), type=element.type)
    is_added = (core.In(element, value) for value in added)
    return core.Forall((binder,), core.Or((core.Not(core.In(element, removed)), *is_added)))


def _sum(numbers: Sequence[Term]) -> Term:
    total: Term = core.literal(0)
    for number in numbers:
        type_: Int | Range = INT
        if isinstance(total.type, Range) and isinstance(number.type, Range):
            type_ = Range(total.type.low + number.type.low, total.type.high + number.type.high)
        total = core.Arithmetic("+", total, number, type=type_)
    return total


def _read(place: stmt.Place) -> Term:
    """Build the expression that reads a place. It is undefined if the place does not exist."""
    value: Term = core.Read(place.variable, place.index, type=place.variable.type)
    for step in place.path:
        match step, value.type:
            case stmt.AtField(name), _:
                value = core.Get(value, name, type=step.type)
            case stmt.AtKey(key), Map(_, item):
                value = core.Lookup(value, key, type=item)
            case stmt.AtKey(key), Seq(item):
                value = core.At(value, key, type=item)
    return value
