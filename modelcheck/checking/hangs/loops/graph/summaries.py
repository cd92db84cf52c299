"""Abstracts a set, bag or table that grows: a summary replaces its old elements.

A number is *live* if the state holds it outside of such collections. An element is forgotten once
one of its numbers, in a table its key, is far from all live ones. What remains known of the
forgotten elements, the *rest*, is this:

- Each has one of the collection's *patterns*: it is a pattern with numbers in place of its holes.
- None of their numbers lies above the *horizon* of its class.
- Each has a number, in a table its key, that is above the floor and not among the *known* ones.

So a question about a current term or a new one has an exact answer. Any other splits the case.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping, Sequence
from typing import Any, TypeAlias

from modelcheck.checking.hangs.loops.graph.classes import Classes
from modelcheck.checking.hangs.loops.graph.numbers import Cases, Kind, Refusal, key
from modelcheck.checking.hangs.loops.graph.visits import Holder, Noting, Renaming, Visitor
from modelcheck.checking.hangs.loops.tables import replaced
from modelcheck.checking.hangs.loops.unhashable import distinct, set_of
from modelcheck.core.model.types import Bag, Map
from modelcheck.support.lazy_attrs import frozen

Numbers: TypeAlias = tuple[tuple[Kind, Any], ...]
Live: TypeAlias = Mapping[Kind, Sequence[Any]]
"""The live numbers of each class, ascending."""


@frozen
class _Hole:
    kind: Kind


@frozen
class Summarised:
    """A collection with forgotten elements, in the hashable form that a shape stores."""

    listed: tuple[Any, ...]
    horizon: Numbers
    known: Numbers

    def visited(self, holder: Holder, visitor: Visitor) -> Summarised:
        """Apply a visitor to all numbers."""
        horizon, known = (
            tuple([(kind, visitor.number(kind, number)) for kind, number in numbers])
            for numbers in (self.horizon, self.known)
        )
        return Summarised(tuple([holder.item(x, visitor) for x in self.listed]), horizon, known)


class Summary:
    """Forgets the old elements of one collection, and has their patterns for the whole graph."""

    def __init__(self, holder: Holder, classes: Classes, cases: Cases) -> None:
        self.holder = holder
        self.is_table = isinstance(holder.type, Map)
        self.is_bag = isinstance(holder.type, Bag)
        self.classes = classes
        self.cases = cases
        self.patterns: dict[Any, None] = {}

    def numbers(self, element: Any) -> list[tuple[Kind, Any]]:
        """List the numbers of an element that are above their floors."""
        self.holder.item(element, noting := Noting())
        return [(kind, n) for kind, n in noting.found if n > self.classes.scale(kind).floor]

    def deciding(self, element: Any) -> list[tuple[Kind, Any]]:
        """List the numbers that decide whether an element is old: in a table, only its key."""
        if not self.is_table:
            return self.numbers(element)
        self.holder.item(element, noting := Noting())
        kind, at = noting.found[0]
        return [(kind, at)] if at > self.classes.scale(kind).floor else []

    def pattern(self, element: Any) -> Any:
        """Return an element with holes for the numbers above their floors."""

        def hole(kind: Kind, number: Any) -> Any:
            is_high = number > self.classes.scale(kind).floor
            return _Hole(kind) if is_high else self.cases.settled(number)

        return self.holder.item(element, Renaming(hole))

    def is_old(self, element: Any, live: Live) -> bool:
        """Return true if an element is to be forgotten. One above all live numbers is new."""
        return any(
            live.get(kind) and number < live[kind][-1] and not self._is_near(kind, number, live)
            for kind, number in self.deciding(element)
        )

    def _is_near(self, kind: Kind, number: Any, live: Live) -> bool:
        width = self.classes.width
        return any(number - width < other < number + width for other in live.get(kind, ()))

    def forgetting(self, value: Any, live: Live) -> Any:
        """Return a tuple or a `Partial` without its old elements, for a shape."""
        partial = value if type(value) is Partial else None
        if partial is not None and partial.rest.summary is not self:
            raise Refusal("the design copies a collection that grows")
        kept, horizon = [], dict(partial.rest.horizon) if partial is not None else {}
        for element in value if partial is None else partial.listed:
            if not self.is_old(element, live):
                kept.append(element)
                continue
            self.patterns[self.pattern(element)] = None
            for kind, number in self.numbers(element):
                horizon[kind] = max(number, horizon.get(kind, number))
        if not horizon:
            return value
        # A horizon at a live number adds no gap to the shape.
        for kind, number in horizon.items():
            horizon[kind] = next((n for n in live.get(kind, ()) if n >= number), number)
        candidates = [(kind, n) for kind in horizon for n in live.get(kind, ())]
        candidates += [pair for element in kept for pair in self.deciding(element)]
        candidates += partial.rest.known if partial is not None else ()
        known = (
            (kind, number)
            for kind, number in candidates
            if kind in horizon
            and self.classes.scale(kind).floor < number <= horizon[kind]
            and self._is_near(kind, number, live)
            and (partial is None or partial.is_known(kind, number))
        )
        return Summarised(tuple(kept), tuple(sorted(horizon.items())), set_of(known))


class Rest:
    """The forgotten elements of one collection in one state."""

    def __init__(self, summary: Summary, horizon: Numbers, known: Numbers) -> None:
        self.summary = summary
        self.horizon = dict(horizon)
        self.known = known

    def is_known(self, kind: Kind, number: Any) -> bool:
        """Return true if no element was forgotten because of this number."""
        return (
            kind not in self.horizon or number > self.horizon[kind] or (kind, number) in self.known
        )

    def may_have(self, element: Any) -> bool:
        """Return false if the rest of a set or bag is known to lack an element."""
        numbers = self.summary.numbers(element)
        if any(kind not in self.horizon or n > self.horizon[kind] for kind, n in numbers):
            return False
        is_open = not all(self.is_known(kind, number) for kind, number in numbers)
        return is_open and self.summary.pattern(element) in self.summary.patterns

    def filled(self, name: Hashable, pattern: Any, first: Any = None) -> Any:
        """Return any element with a pattern, with a case for each; `first` fills the first hole."""
        cases, holes = self.summary.cases, 0

        def fill(kind: Kind, number: Any) -> Any:
            nonlocal holes
            if type(number) is not _Hole:
                return number
            holes += 1
            if holes == 1 and first is not None:
                return first
            cases.require(kind in self.horizon)
            floor = self.summary.classes.scale(kind).floor
            # The answer is a number, and not its index in a list that grows as the case narrows.
            chosen = cases.guess((name, holes), [*cases.listed(kind, floor + 1), None])
            if chosen is None:
                chosen = cases.unlisted((name, -holes), kind, near=True, beyond=False)
            cases.require(floor < chosen <= self.horizon[kind])
            return chosen

        return self.summary.holder.item(pattern, Renaming(fill))


class Partial:
    """A collection with forgotten elements during evaluation. It has no size and no iterator.

    removed  the elements, in a table the keys, that the step has taken from the rest
    """

    __slots__ = ("listed", "removed", "rest")

    def __init__(self, listed: tuple[Any, ...], rest: Rest, removed: tuple[Any, ...] = ()) -> None:
        self.listed = listed
        self.rest = rest
        self.removed = removed

    @property
    def parts(self) -> tuple[Any, ...]:
        """What the collection consists of."""
        return self.listed, id(self.rest), self.removed

    def visited(self, holder: Holder, visitor: Visitor) -> Any:
        """Raise `Refusal`: the value has been copied to a place that has no `Summary`."""
        raise Refusal("the design copies a collection that grows")

    def is_known(self, kind: Kind, number: Any) -> bool:
        """Return true if this number is not the reason why any remaining element was forgotten."""
        if self.rest.is_known(kind, number):
            return True
        return self.rest.summary.is_table and kind == self._key_kind() and number in self.removed

    def _key_kind(self) -> Kind:
        hole: _Hole = next(iter(self.rest.summary.patterns))[0]
        return hole.kind

    def forgotten(self, name: Hashable) -> Any:
        """Return any element of the rest of a set or bag, with a case for each."""
        rest = self.rest
        element = rest.filled(name, rest.summary.cases.guess(name, [*rest.summary.patterns]))
        rest.summary.cases.require(self._is_in_rest(element))
        return element

    def _is_in_rest(self, element: Any) -> bool:
        rest = self.rest
        if not rest.may_have(element) or (not rest.summary.is_bag and element in self.removed):
            return False
        return rest.summary.cases.guess((id(rest), key(element)), (False, True))

    def __contains__(self, element: Any) -> bool:
        return element in self.listed or self._is_in_rest(element)

    def __bool__(self) -> bool:
        question = (id(self.rest), "has more than", key(self.removed))
        return bool(self.listed) or self.rest.summary.cases.guess(question, (False, True))

    def count(self, element: Any) -> int:
        """Return how often a bag has an element that cannot have been forgotten."""
        if self.rest.may_have(element):
            raise Refusal("the design counts the old elements of a collection that grows")
        return self.listed.count(element)

    def changed(self, removed: Iterable[Any], added: Iterable[Any], *, is_bag: bool) -> Partial:
        """Return the set or bag after `-=` and `+=`."""
        listed, gone = list(self.listed), list(self.removed)
        for element in removed:
            is_listed = element in listed
            if is_listed:
                listed.remove(element)
            if is_bag and not is_listed and element in gone:
                raise Refusal("the design counts the old elements of a collection that grows")
            if not is_bag or (not is_listed and self._is_in_rest(element)):
                gone.append(element)
        for element in added:
            if is_bag and element in gone:
                gone.remove(element)
            elif is_bag or element not in listed:
                listed.append(element)
        return Partial(tuple(sorted(listed)), self.rest, tuple(gone))

    def value_at(self, at: Any, default: Any) -> Any:
        """Return the value that a table has at a key."""
        for other, value in self.listed:
            if other == at:
                return value
        summary, kind = self.rest.summary, self._key_kind()
        if at <= summary.classes.scale(kind).floor or self.is_known(kind, at):
            return default
        name = id(self.rest), key(at)
        pattern = summary.cases.guess(name, [*summary.patterns, None])
        return default if pattern is None else self.rest.filled(name, pattern, at)[1]

    def with_entries(self, at: Any, entries: tuple[Any, ...]) -> Partial:
        """Return the entries of a table with these in place of that for a key."""
        return Partial(replaced(self.listed, at, entries), self.rest, (*self.removed, at))

    def __eq__(self, other: object) -> bool:
        summary = self.rest.summary
        if type(other) is not Partial or other.rest is not self.rest:
            if type(other) is tuple and any(element not in other for element in self.listed):
                return False
            return summary.cases.guess((key(self), "equals", key(other)), (False, True))
        if summary.is_bag:
            return self.listed == other.listed and sorted(self.removed) == sorted(other.removed)
        touched = distinct((*self.removed, *other.removed))
        if summary.is_table:  # no listed or guessed value is the default, so `None` can stand in
            values = ((self.value_at(at, None), other.value_at(at, None)) for at in touched)
            return all(a is b if a is None or b is None else a == b for a, b in values)
        return all((x in self) == (x in other) for x in (*touched, *self.listed, *other.listed))

    __hash__ = None  # type: ignore[assignment]
