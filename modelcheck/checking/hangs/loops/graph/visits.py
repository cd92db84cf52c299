"""Traverses the numbers of a state with a visitor, which may replace them."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from typing import Any, NamedTuple, TypeAlias

from modelcheck.checking.hangs.loops.flow import Slot, key_slot
from modelcheck.checking.hangs.loops.graph.classes import SHARED, Classes
from modelcheck.checking.hangs.loops.graph.numbers import Kind
from modelcheck.checking.hangs.loops.graph.runs import RunLengths
from modelcheck.core.model.types import Bag, Map, Option, Range, Seq, Set, Type, Union
from modelcheck.core.model.values import cardinality
from modelcheck.core.model.variables import Variable

Visit: TypeAlias = Callable[[Any, "Visitor"], Any]


class Holder(NamedTuple):
    """A place that holds a collection.

    name    the same for all members and in all attempts; None inside another collection
    type    that of the searched model; a `Map` for the entries of a table
    item    visits an element
    length  for a sequence, the slot and the class of its length
    """

    variable: Variable | None
    name: tuple[Hashable, ...] | None
    type: Set | Bag | Seq | Map
    item: Visit
    length: tuple[Slot, Kind] | None = None


class Visitor:
    """What a visit does with numbers and collections. This one only copies."""

    def number(self, kind: Kind, number: Any) -> Any:
        """Return what takes the place of a number."""
        return number

    def stored(self, slot: Slot, type_: Range, kind: Kind, number: Any) -> Any:
        """Return what takes the place of a number that has a type."""
        return self.number(kind, number)

    def collection(self, holder: Holder, value: Any) -> Any:
        """Return what takes the place of a set, bag or sequence, or of the entries of a table."""
        item = holder.item
        if type(value) is tuple:
            return tuple([item(element, self) for element in value])
        if type(value) is RunLengths and holder.length is not None:
            kind = holder.length[1]
            return RunLengths([(item(x, self), self.number(kind, end)) for x, end in value.parts])
        return value.visited(holder, self)


class Noting(Visitor):
    """Lists the numbers that it meets."""

    def __init__(self) -> None:
        self.found: list[tuple[Kind, Any]] = []

    def number(self, kind: Kind, number: Any) -> Any:
        """Note a number."""
        self.found.append((kind, number))
        return number


class Renaming(Visitor):
    """Applies a function to each number."""

    def __init__(self, rename: Callable[[Kind, Any], Any]) -> None:
        self.number = rename  # type: ignore[method-assign, assignment]


class _Place(NamedTuple):
    variable: Variable | None
    name: tuple[Hashable, ...] | None
    member: int


class Visits:
    """Compiles the visits of the values of the sparse design, from the types of the searched one.

    holders  all that have been compiled
    """

    def __init__(self, classes: Classes) -> None:
        self._classes = classes
        self._design = classes.design
        self.holders: list[Holder] = []

    def of_variable(self, variable: Variable) -> Visit | None:
        """Return the visit of a variable's item in a state; None if there is nothing to visit."""
        place = _Place(variable, (variable.position,), SHARED)
        owner, slot = variable.owner, variable.position
        if owner.key is None:
            return self._of(variable.type, slot, place)
        if owner.name in self._design.bounds.groups:
            return self._table(Map(owner.key, variable.type), slot, place)
        # The old elements of a collection are described once for all members.
        is_shared = any(name[0] == slot for name in self._classes.precision.summaries)
        members = (SHARED if is_shared else n for n in range(cardinality(owner.key)))
        visits = [self._of(variable.type, slot, place._replace(member=n)) for n in members]
        return _of_tuple(visits)

    def of_argument(self, type_: Type) -> Visit:
        """Return the visit of the records in an argument of an action."""
        return self._of(type_, None, _Place(None, None, SHARED)) or _unchanged

    def _of(self, type_: Type, slot: Slot, place: _Place) -> Visit | None:
        match type_:
            case Range() if slot is not None:
                is_small = type_.inferred is None and not self._design.flow.is_limited(slot)
                floor = type_.high if is_small and self._classes.is_exact else None
                kind = self._classes.kind(slot, place.member, floor)
                return lambda value, visitor: visitor.stored(slot, type_, kind, value)
            case Union():
                return self._union(type_, place)
            case Map(key) if key in self._design.bounds.keys:
                return self._table(type_, slot, place)
            case Option(item) | Map(_, item):
                if (visit := self._of(item, slot, place)) is None:
                    return None
                return lambda value, visitor: tuple([visit(part, visitor) for part in value])
            case Set(item) | Bag(item) | Seq(item):
                inner = self._of(item, slot, place._replace(name=None))
                if inner is None and isinstance(type_, Set):
                    return None
                length = None
                if isinstance(type_, Seq):
                    counted = self._design.flow.length_of(slot)
                    length = counted, self._classes.kind(counted, place.member, floor=0)
                holder = Holder(place.variable, place.name, type_, inner or _unchanged, length)
                self.holders.append(holder)
                return lambda value, visitor: visitor.collection(holder, value)
        return None

    def _union(self, type_: Union, place: _Place) -> Visit | None:
        def field(variant: str, name: str, part: Type) -> Visit | None:
            inner = place._replace(name=place.name and (*place.name, variant, name))
            return self._of(part, (type_.name, name), inner)

        variants = [
            _of_tuple([None, *(field(variant.name, f.name, f.type) for f in variant.fields)])
            for variant in type_.variants
        ]
        if not any(variants):
            return None
        return lambda value, visitor: (variants[value[0]] or _unchanged)(value, visitor)

    def _table(self, type_: Map, slot: Slot, place: _Place) -> Visit:
        assert isinstance(type_.key, Range)
        kind = self._classes.kind(key_slot(type_.key))
        value = self._of(type_.value, slot, place._replace(name=None)) or _unchanged

        def entry(pair: Any, visitor: Visitor) -> Any:
            return visitor.number(kind, pair[0]), value(pair[1], visitor)

        holder = Holder(place.variable, place.name, type_, entry)
        self.holders.append(holder)
        return lambda table, v: (value(table[0], v), v.collection(holder, table[1]))


def _unchanged(value: Any, visitor: Visitor) -> Any:
    return value


def _of_tuple(visits: Sequence[Visit | None]) -> Visit | None:
    needed = [(at, visit) for at, visit in enumerate(visits) if visit is not None]

    def of_tuple(value: Any, visitor: Visitor) -> Any:
        parts = list(value)
        for at, visit in needed:
            parts[at] = visit(parts[at], visitor)
        return tuple(parts)

    return of_tuple if needed else None
