"""Extends the interpreter to the sparse design.

A *table* is a map whose keys have no upper end, as the pair `(default, entries)`. Its entries are
the ascending pairs `(key, value)` whose value is not the default, so equal maps are equal tables.
In a proof the entries may be a `Growing` collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple, Protocol, cast

from attrs import evolve

from modelcheck.checking.hangs.loops.bounds import NAMES_THE_BOUND
from modelcheck.checking.hangs.loops.opening import RESET, Mention, Numbers, OpenKey
from modelcheck.core.interpreter.frame import Evaluator, Frame, undefined
from modelcheck.core.interpreter.memo import MemoizingEvaluators
from modelcheck.core.interpreter.next_state import Write, Written, write_all, written_place
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model import terms as t
from modelcheck.core.model.model import Model
from modelcheck.core.model.statements import AtField, Place
from modelcheck.core.model.types import Bag, Int, Map, Option, Seq, Set, Type, Union
from modelcheck.core.model.values import State, values_of
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.identity_cache import cached_by_identity


class Growing(Protocol):
    """A set, a bag or the entries of a table, of which a proof lists only some elements."""

    def changed(self, removed: Iterable[Any], added: Iterable[Any], *, is_bag: bool) -> Growing:
        """Return the collection after `-=` and `+=`."""

    def value_at(self, key: Any, default: Any) -> Any:
        """Return the value that a table has at a key."""

    def with_entries(self, key: Any, entries: tuple[Any, ...]) -> Growing:
        """Return the entries with these, one or none, in place of that for the key."""


def is_table(type_: Type) -> bool:
    """Return true for the type of a table in the sparse design."""
    return isinstance(type_, Map) and isinstance(type_.key, Int)


def value_at(table: tuple[Any, Any], key: Any) -> Any:
    """Return the value of a table at a key."""
    default, entries = table
    if type(entries) is not tuple:
        return entries.value_at(key, default)
    return next((value for at, value in reversed(entries) if at == key), default)


def replaced(listed: tuple[Any, ...], key: Any, entries: tuple[Any, ...]) -> tuple[Any, ...]:
    """Return listed entries with these, one or none, in place of that for the key."""
    before = tuple(entry for entry in listed if entry[0] < key)
    return (*before, *entries, *(entry for entry in listed[len(before) :] if entry[0] != key))


def _stored(table: tuple[Any, Any], key: Any, value: Any) -> tuple[Any, Any]:
    default, entries = table
    new = () if value == default else ((key, value),)
    if type(entries) is tuple:
        return default, replaced(entries, key, new)
    return default, entries.with_entries(key, new)


class TableEvaluators(Evaluators):
    """Evaluators for the sparse design. A subclass says what `Numbers` are."""

    def _build(self, term: Any) -> Evaluator:
        match term:
            case t.MapOf() if is_table(term.type):
                default = self.of(term.body)
                return lambda frame: (default(frame), ())
            case t.Lookup() if is_table(term.map.type):
                table, key = self.of(term.map), self.of(term.key)
                return lambda frame: self._value_at(table(frame), key(frame))
            case OpenKey():
                return self._open_key(term)
            case Mention():

                def mention(frame: Frame) -> Any:
                    raise undefined(NAMES_THE_BOUND, term.span)

                return mention
        return super()._build(term)

    def _open_key(self, term: OpenKey) -> Evaluator:
        evaluate, low = self.of(term.key), term.low

        def key(frame: Frame) -> Any:
            if (value := evaluate(frame)) < low:
                raise undefined(f"a key is below {low}", term.span)
            return value

        return key

    def _value_at(self, table: tuple[Any, Any], key: Any) -> Any:
        return value_at(table, key)


class PlainEvaluators(TableEvaluators, MemoizingEvaluators):
    """Evaluators for plain states, in which one number stands for all beyond those of the state."""

    _last: tuple[State, int] = ((), 0)

    def _build(self, term: Any) -> Evaluator:
        if not isinstance(term, Numbers):
            return super()._build(term)
        low = self.of(term.low)

        def numbers(frame: Frame) -> range:
            if frame.state is not self._last[0]:
                self._last = frame.state, max(leaves(frame.state), default=0)
            first = low(frame)
            beyond = max(first, self._last[1], *leaves(tuple(frame.names.values()))) + 2
            return range(beyond if term.part == "beyond" else first, beyond + (term.part != "near"))

        return numbers


def leaves(value: Any) -> Iterator[Any]:
    """Yield all parts of a value that are no tuples."""
    if isinstance(value, tuple):
        for part in value:
            yield from leaves(part)
    else:
        yield value


class TableSemantics(Semantics):
    """The steps of the sparse design."""

    def __init__(self, model: Model, evaluators: TableEvaluators | None = None) -> None:
        # Only plain states have a hash, and only their evaluators are asked to memoize.
        super().__init__(model, cast(MemoizingEvaluators, evaluators or PlainEvaluators()))

    def after(self, state: State, written: Written) -> State:
        """Apply a step's resets and writes. Raises Failed."""
        base = super().after(state, Written(lost=written.lost)) if written.lost else state
        writes = written.writes
        if resets := [w._replace(operator=":=") for w in writes if w.operator == RESET]:
            base, writes = _after(base, resets), [w for w in writes if w.operator != RESET]
        return _after(base, writes)


def _after(base: State, writes: Sequence[Write]) -> State:
    """Apply writes, where all those into one table or growing collection become one assignment."""
    plain = []
    tables: dict[tuple[int, ...], tuple[Write, Any, list[Write]]] = {}
    changes: dict[tuple[int, ...], tuple[Growing, list[Write]]] = {}
    for write in writes:
        outer = _up_to_table(write) if write.path else write
        for step in outer.path:
            hash(step)  # a number of a proof raises here, for it is no particular position
        if outer is not write:
            target, table = written_place(base, outer)
            tables.setdefault(target, (outer, table, []))[2].append(write)
            continue
        if write.operator != ":=" and isinstance(write.place.type, Set | Bag):
            target, old = written_place(base, write)
            if type(old) is not tuple:
                changes.setdefault(target, (old, []))[1].append(write)
                continue
        plain.append(write)
    for outer, table, inner in tables.values():
        plain.append(outer._replace(value=_with_writes(table, len(outer.path), inner)))
    for old, group in changes.values():
        removed = [element for write in group if write.operator == "-=" for element in write.value]
        added = [element for write in group if write.operator == "+=" for element in write.value]
        new = old.changed(removed, added, is_bag=isinstance(group[0].place.type, Bag))
        plain.append(group[0]._replace(operator=":=", value=new))
    return write_all(base, plain)


def _up_to_table(write: Write) -> Write:
    """Return an assignment to the first table on the path of a write; without one, the write."""
    if (places := _at_table(write.place)) is None:
        return write
    table = places.table
    path = write.path[: len(table.path)]
    return Write(":=", table, write.member, write.slot, path, write.value, write.span, None)


class _TablePlaces(NamedTuple):
    """The first table on the path of a place, and the rest as a place in one of its entries."""

    table: Place
    in_entry: Place


@cached_by_identity
def _at_table(place: Place) -> _TablePlaces | None:
    type_ = place.variable.type
    for at, step in enumerate(place.path):
        if is_table(type_):
            assert isinstance(type_, Map)
            variable = evolve(place.variable, position=0, type=type_.value)
            in_entry = evolve(place, variable=variable, path=place.path[at + 1 :])
            return _TablePlaces(evolve(place, path=place.path[:at], type=type_), in_entry)
        if isinstance(step, AtField):
            type_ = step.type
        else:
            assert isinstance(type_, Map | Seq)
            type_ = type_.value if isinstance(type_, Map) else type_.element
    return None


def _with_writes(table: Any, depth: int, writes: list[Write]) -> Any:
    """Apply the writes into a table. Each entry is treated as a state with one variable."""
    cells: list[tuple[Any, list[Write]]] = []
    for write in writes:
        key = write.path[depth][0]
        if (group := next((group for at, group in cells if at == key), None)) is None:
            cells.append((key, group := []))
        places = _at_table(write.place)
        assert places is not None
        group.append(write._replace(place=places.in_entry, slot=None, path=write.path[depth + 1 :]))
    for key, group in cells:
        table = _stored(table, key, _after((value_at(table, key),), group)[0])
    return table


def converted(value: Any, source: Type, target: Type) -> Any:
    """Convert a value between the sparse design and a dense one.

    A map becomes a table only in an initial state, where it has one value at every key.
    """
    match source, target:
        case Map(_, old), Map(key, new):
            if is_table(target):
                return converted(value[0], old, new), ()
            parts = (value_at(value, at) for at in values_of(key)) if is_table(source) else value
            return tuple(converted(part, old, new) for part in parts)
        case Union(_, old_variants), Union(_, new_variants):
            fields = (old_variants[value[0]].fields, new_variants[value[0]].fields)
            triples = zip(value[1:], *fields, strict=True)
            return value[0], *(converted(part, a.type, b.type) for part, a, b in triples)
        case (Option(old), Option(new)) | (Seq(old), Seq(new)):
            return tuple(converted(part, old, new) for part in value)
        case (Set(old), Set(new)) | (Bag(old), Bag(new)):
            return tuple(sorted(converted(part, old, new) for part in value))
    return value


def converted_state(state: State, source: Model, target: Model) -> State:
    """Convert a state as `converted` does, and leave out its history."""
    triples = zip(state, source.variables, target.variables, strict=False)
    variables = (converted(value, old.whole_type, new.whole_type) for value, old, new in triples)
    return (*variables, *state[len(source.variables) : source.history_position])
