"""Lists the conditions under which a variable might be dead, and evaluates them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cache
from itertools import product
from typing import Any, assert_never

from modelcheck.checking.advice.entries import Entries, Numbering, Row
from modelcheck.model.model import Model
from modelcheck.model.stopping import poll
from modelcheck.model.types import Bag, Bool, Option, Range, Seq, Set, Type, Union, identity
from modelcheck.model.values import Value
from modelcheck.model.variables import Variable
from modelcheck.results.advice import Condition, Predicate, entry_type, index_types

MOST_ENTRIES = 256
"""A variable with more entries is not analysed."""


def conditions(model: Model, dead: Variable) -> Iterator[Condition | None]:
    """Yield the conditions to try for a variable.

    Of two that coincide in a small instance the first is reported. So the narrower comes first: it
    is more likely to be right at other sizes.
    """
    yield None
    own = index_types(dead)
    for tested in model.variables:
        if tested == dead or tested.ghost or not 0 < Entries(tested).count <= MOST_ENTRIES:
            continue
        choices = ([*_same(own, each), None] for each in index_types(tested))
        for indexes in product(*choices):
            for for_all in (True, False) if None in indexes else (True,):
                for negated, test in product((False, True), _tests(entry_type(tested), own)):
                    yield Condition(tested.position, indexes, for_all, *test, negated)


def _same(types: Sequence[Type], wanted: Type) -> list[int]:
    return [number for number, each in enumerate(types) if identity(each) == identity(wanted)]


def _tests(type_: Type, own: Sequence[Type]) -> Iterator[tuple[Predicate, int | None]]:
    """Yield the predicates that apply to an entry of a type, each with its operand."""
    match type_:
        case Bool():
            yield Predicate.TRUE, None
        case Option():
            yield Predicate.NONE, None
        case Union(_, forms):
            yield from ((Predicate.VARIANT, number) for number in range(len(forms)))
        case Set(element) | Bag(element) | Seq(element):
            yield Predicate.EMPTY, None
            yield from ((Predicate.CONTAINS_INDEX, each) for each in _same(own, element))
        case Range():
            if type_.inferred is None:
                yield from ((Predicate.MAXIMUM, None), (Predicate.MINIMUM, None))
            numeric = (number for number, each in enumerate(own) if isinstance(each, Range))
            yield from product((Predicate.ABOVE_INDEX, Predicate.BELOW_INDEX), numeric)
    yield from ((Predicate.EQUALS_INDEX, each) for each in _same(own, type_))


def _predicate(condition: Condition, type_: Any) -> Callable[[Any, Any], object]:
    """Return a condition's predicate as a function of an entry and the dead entry's indexes."""
    operand = condition.operand
    match condition.predicate:
        case Predicate.TRUE:
            return lambda entry, _: entry
        case Predicate.NONE | Predicate.EMPTY:
            return lambda entry, _: entry == ()
        case Predicate.MAXIMUM:
            return lambda entry, _: entry == type_.high
        case Predicate.MINIMUM:
            return lambda entry, _: entry == type_.low
        case Predicate.VARIANT:
            return lambda entry, _: entry[0] == operand
        case Predicate.EQUALS_INDEX:
            return lambda entry, own: entry == own[operand]
        case Predicate.ABOVE_INDEX:
            return lambda entry, own: entry > own[operand]
        case Predicate.BELOW_INDEX:
            return lambda entry, own: entry < own[operand]
        case Predicate.CONTAINS_INDEX:
            return lambda entry, own: own[operand] in entry
        case _:
            assert_never(condition.predicate)


class Candidate:
    """The conjecture that a variable's entries are dead while a condition holds, in one instance.

    initial  the variable's initial value, for one member if it belongs to a group
    dead     maps the number of a value of the variable at `tested` to the entries that are dead
    cleared  maps that number and the number of the dead variable's value to the number of the
             value whose dead entries are reset
    """

    def __init__(
        self,
        model: Model,
        numbering: Numbering,
        entries: Entries,
        initial: Value,
        condition: Condition | None,
    ) -> None:
        self.condition = condition
        self.initial = initial
        self.position = entries.variable.position
        self.tested = self.position if condition is None else condition.position
        self._entries = entries
        self._others = Entries(model.variables[self.tested])
        self._numbering = numbering
        self._groups = cache(self._list_groups)
        self.dead = cache(self._dead)
        self.cleared = cache(self._cleared)

    def applied(self, row: Row) -> Row:
        """Return a state with its dead entries reset."""
        cleared = self.cleared(row[self.tested], row[self.position])
        return (*row[: self.position], cleared, *row[self.position + 1 :])

    def _list_groups(self) -> list[tuple[tuple[Value, ...], list[int]]]:
        """For each entry, its indexes and the entries of the tested variable that decide on it."""
        assert self.condition is not None
        tied = [(at, own) for at, own in enumerate(self.condition.indexes) if own is not None]
        groups: dict[tuple[Value, ...], list[int]] = {}
        for number, indexes in enumerate(self._others.indexes()):
            groups.setdefault(tuple(indexes[at] for at, _ in tied), []).append(number)
        return [
            (each, groups[tuple(each[own] for _, own in tied)]) for each in self._entries.indexes()
        ]

    def _dead(self, tested: int) -> int:
        poll()
        if (condition := self.condition) is None:
            return self._entries.below(())
        others = self._others.split(self._numbering.values[self.tested][tested])
        predicate = _predicate(condition, entry_type(self._others.variable))
        quantifier = all if condition.for_all else any
        return sum(
            1 << number
            for number, (own, group) in enumerate(self._groups())
            if quantifier(bool(predicate(others[each], own)) != condition.negated for each in group)
        )

    def _cleared(self, tested: int, number: int) -> int:
        poll()
        if not (dead := self.dead(tested)):
            return number
        entries = self._entries.split(self._numbering.values[self.position][number])
        in_group = self._entries.variable.owner.key is not None
        initial = self._entries.split((self.initial,) if in_group else self.initial)
        kept = [
            initial[at % len(initial)] if dead >> at & 1 else each
            for at, each in enumerate(entries)
        ]
        return self._numbering.number(self.position, self._entries.join(kept))
