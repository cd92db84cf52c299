"""What the updates of a step write to each place, where a loop may write one place again.

A variable of which that may happen has a table for each depth at which it is written: the
variable itself, the values of its keys, a field of these. A table has a row for each place: who
wrote it first, and what has been written. An update is compared with the rows that its place
covers, and with those that cover it, when it is executed. When the step is over, the rows are
written into the successor.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from math import prod
from typing import Any, TypeAlias

from attrs import define, evolve, frozen

from modelcheck.model.error_text import twice_clause
from modelcheck.model.statements import Statement
from modelcheck.model.types import INT, NOTHING, Bag, Map, Seq, Set, Type
from modelcheck.model.values import cardinality
from modelcheck.native.ir import Flag, Operand
from modelcheck.native.layout import Unsupported, capacity
from modelcheck.native.lower.bits import Value, Word
from modelcheck.native.lower.collections import most_of
from modelcheck.native.lower.kept import Kept
from modelcheck.native.lower.piles import Piles
from modelcheck.native.lower.places import Step, Target
from modelcheck.native.lower.plan import Chain
from modelcheck.native.lower.putting import Putting
from modelcheck.native.lower.scope import OneOf, Scope
from modelcheck.native.lower.values import join
from modelcheck.native.lower.waiting import Field, Gathered, Operator

_MOST_WORDS = 1 << 17
"""In the frame of a function, which is on the stack of a thread."""

Path: TypeAlias = "tuple[Field | Map | Seq, ...]"
"""Into a variable's value: a field, or what has a key or an index there."""


@define(eq=False)
class _Seen:
    """An update before its code is written: the type of what it writes, and how many elements it
    may add, or remove, in a step.
    """

    write: Gathered
    type: Type = NOTHING
    most: int = 0


@frozen(eq=False)
class Table:
    """The writes of a step to the places at one depth of a variable.

    path     to a place
    writes   each update that stands in the text, as it may be executed; assignments come first
    numbers  of these updates
    rows     how many places there are
    order    for each row a word: the order of its first write, 0 if there was none
    who      for each row a word: the number of that update
    written  by operator: what was assigned, or appended to a sequence, or changes together
    """

    path: Path
    writes: Sequence[Gathered]
    numbers: Mapping[Chain, int]
    rows: int
    order: str
    who: str
    written: Mapping[Operator, Kept | Piles]

    @property
    def assignments(self) -> int:
        return sum(write.operator == ":=" for write in self.writes)


class Tables(Putting):
    """The code of updates that a loop may repeat at one place.

    seen  while the updates are only looked at: what was seen of each, by variable and path
    """

    block: Callable[[Sequence[Statement], Chain, Scope, Step], Scope]
    seen: dict[tuple[int, Path], dict[Chain, _Seen]] | None = None

    # --- before the code of a step is written ---

    def prepare(self, body: Sequence[Statement], scope: Scope, step: Step) -> None:
        """Make the tables that a step needs.

        What an update writes has a type once there is code for it. So the code is written
        twice, and the first time thrown away.
        """
        if not step.plan.repeated:
            return
        self.seen = {}
        with self.aside():
            quiet = evolve(scope, fail=lambda site, shown: self.f.unreachable())
            self.block(body, (), quiet, evolve(step, waiting=[], cleared=[]))
        seen, self.seen = self.seen, None
        for (position, path), updates in seen.items():
            step.tables.setdefault(position, []).append(self._table(path, updates))

    def _see(self, write: Gathered, chain: Chain, step: Step) -> None:
        assert self.seen is not None
        place, type_ = write.place, write.value.type
        updates = self.seen.setdefault((place.variable.position, _path(write)), {})
        seen = updates.setdefault(chain, _Seen(write))
        seen.type = join(seen.type, type_)
        if isinstance(type_, Set | Bag):
            seen.most = max(seen.most, step.passes * most_of(type_))

    def _table(self, path: Path, updates: dict[Chain, _Seen]) -> Table:
        f = self.f
        chains = sorted(updates, key=lambda chain: updates[chain].write.operator != ":=")
        writes = [updates[chain].write for chain in chains]
        place = writes[0].place
        key = place.variable.owner.key
        rows = prod(map(_parts, path)) * (1 if key is None else cardinality(key))
        words = 2
        written: dict[Operator, Kept | Piles] = {}
        for operator in {write.operator: None for write in writes}:
            seen = [each for each in updates.values() if each.write.operator == operator]
            type_: Type = NOTHING
            for each in seen:
                type_ = join(type_, each.type)
            if operator == ":=" or isinstance(place.type, Seq):
                room: Kept | Piles = Kept(self, type_, rows)
            else:
                room = Piles(self, type_, sum(each.most for each in seen), rows)
            written[operator] = room
            words += room.words
        if rows * words > _MOST_WORDS:
            raise Unsupported(f"a loop that may write {rows} places of a variable again")
        order, who = f.alloca(rows, "order"), f.alloca(rows, "who")
        self.zero(order, rows)
        numbers = {chain: number for number, chain in enumerate(chains)}
        return Table(path, writes, numbers, rows, order, who, written)

    # --- an update ---

    def enter(self, write: Gathered, chain: Chain, step: Step) -> None:
        """The update is executed: compare it with what was written, and note it."""
        f = self.f
        if self.seen is not None:
            self._see(write, chain, step)
            return
        end = f.label("entered")
        target = self._resolve(write, step, end)
        if target is None or not f.reachable:
            f.begin(end)
            return
        tables = step.tables[write.place.variable.position]
        own = next(table for table in tables if chain in table.numbers)
        row = self._row(own, write, target)
        for table in tables:
            if table is not own:
                self._meet_rows(write, own, row, table, step)

        def first() -> None:
            f.store(write.order, f.word(own.order, row))
            f.store(own.numbers[chain], f.word(own.who, row))
            for room in own.written.values():
                if isinstance(room, Piles):
                    room.empty(row)
            self._put_down(write, own, row)

        def again() -> None:
            self._again(write, own, row, step)

        f.either(f.icmp("eq", f.fetch(own.order, row), 0), first, again)
        f.begin(end)

    def _row(self, table: Table, write: Gathered, target: Target) -> Operand:
        """The number of a place: by its member, then by each key or index."""
        f = self.f
        row: Operand = 0 if write.slot is None else write.slot
        for step, position in zip(table.path, target.positions, strict=True):
            if not isinstance(position, Field):
                row = f.add(f.mul(row, _parts(step)), position)
        return row

    def _put_down(self, write: Gathered, table: Table, row: Operand) -> None:
        room = table.written[write.operator]
        value = write.value if isinstance(room, Piles) else self.retype(write.value, room.type)
        room.put(value, row)

    def _again(self, write: Gathered, table: Table, row: Operand, step: Step) -> None:
        """An update of a place that was written before."""
        f = self.f
        same, fine, clash, end = (f.label(hint) for hint in ("same", "fine", "clash", "end"))
        assigned = self._is_assigned(table, row)
        if write.operator == ":=":
            f.branch(assigned, same, clash)
            f.begin(same)
            if f.reachable:
                f.branch(self.equal(table.written[":="].get(row), write.value), end, clash)
        elif isinstance(write.place.type, Seq):
            f.jump(clash)
        else:
            f.branch(assigned, clash, fine)
        f.begin(clash)
        if f.reachable:
            self._note_clash(write, table, row, step)
            f.jump(end)
        f.begin(fine)
        if f.reachable:
            self._put_down(write, table, row)
        f.begin(end)

    def _is_assigned(self, table: Table, row: Operand) -> Flag:
        """Whether the first write of a row is an assignment."""
        count = table.assignments
        if count in (0, len(table.writes)):
            return count > 0
        return self.f.icmp("slt", self.f.fetch(table.who, row), count)

    def _meet_rows(
        self, write: Gathered, own: Table, row: Operand, other: Table, step: Step
    ) -> None:
        """The update with the rows of another depth that it covers, or the one that covers it."""
        f, depth = self.f, min(len(own.path), len(other.path))
        if own.path[:depth] != other.path[:depth] or len(own.path) == len(other.path):
            return

        def compare(at: Operand) -> None:
            f.when(f.icmp("ne", f.fetch(other.order, at), 0), lambda: judge(at))

        def judge(at: Operand) -> None:
            clash, end = f.label("clash"), f.label("apart")
            if write.operator == ":=" and other.assignments:
                both = f.label("both")
                f.branch(self._is_assigned(other, at), both, clash)
                f.begin(both)
                met = self._recalled(other, at, ":=")
                outer, inner = (write, met) if depth == len(own.path) else (met, write)
                f.branch(self._agree(outer, inner), end, clash)
            f.begin(clash)
            self._note_clash(write, other, at, step)
            f.begin(end)

        inside = prod(map(_parts, (*own.path[depth:], *other.path[depth:])))
        if depth == len(own.path):
            first = f.mul(row, inside)
            f.loop(first, f.add(first, inside), compare)
        else:
            compare(f.udiv(row, inside))

    def _note_clash(self, write: Gathered, table: Table, row: Operand, step: Step) -> None:
        """The place of a row was written, and now what does not go with that."""
        first = self._recalled(table, row, None)
        left, right = self._name_parts(first), self._name_parts(write)

        def describe(shown: Sequence[Any]) -> str:
            name = self._place_name(first, shown[: len(left)])
            return twice_clause(name, self._place_name(write, shown[len(left) :]))

        shown = [*left, *right]
        self._note(
            write.order, "two-writes", describe, first.span, shown, step, write.span, first.order
        )

    # --- rows ---

    def _recalled(self, table: Table, row: Operand, operator: Operator | None) -> Gathered:
        """The first write of a row; with what all with the operator have written."""
        f = self.f
        order, who = f.fetch(table.order, row), f.fetch(table.who, row)
        span = OneOf(who, tuple(write.span for write in table.writes))
        value: Value = Word(NOTHING, 0) if operator is None else table.written[operator].get(row)
        keys: list[Value | Field] = []
        for step in reversed(table.path):
            if isinstance(step, Field):
                keys.append(step)
                continue
            position, row = f.urem(row, _parts(step)), f.udiv(row, _parts(step))
            if isinstance(step, Map):
                keys.append(self.unrank(step.key, position))
            else:
                keys.append(Word(INT, f.add(position, 1)))
        place, member, slot = table.writes[0].place, None, None
        if place.variable.owner.key is not None:
            member, slot = self.unrank(place.variable.owner.key, row), row
        return Gathered(
            order, operator or ":=", place, span, True, member, slot, tuple(keys[::-1]), value
        )

    def write_tables(self, step: Step) -> None:
        """At the end of the step, what was written into the successor, outer places first."""
        f = self.f

        def write(table: Table, row: Operand) -> None:
            def assign() -> None:
                recalled = self._recalled(table, row, ":=")
                self.do(recalled, [recalled], step)

            def change() -> None:
                operators = [each for each in table.written if each != ":="]
                group = [self._recalled(table, row, operator) for operator in operators]
                self.do(group[0], group, step)

            f.either(self._is_assigned(table, row), assign, change)

        for tables in step.tables.values():
            for table in sorted(tables, key=lambda table: len(table.path)):

                def one(row: Operand, table: Table = table) -> None:
                    written = f.icmp("ne", f.fetch(table.order, row), 0)
                    f.when(written, lambda: write(table, row))

                if table.rows == 1:
                    one(0)
                else:
                    f.loop(0, table.rows, one)


def _path(write: Gathered) -> Path:
    """The types on the way to a place, and the fields."""
    path, type_ = list[Field | Map | Seq](), write.place.variable.type
    for key in write.keys:
        if isinstance(key, Field):
            path.append(key)
            type_ = key.type
        else:
            assert isinstance(type_, Map | Seq)
            path.append(type_)
            type_ = type_.value if isinstance(type_, Map) else type_.element
    return tuple(path)


def _parts(step: Field | Map | Seq) -> int:
    """How many places there are at one step of a path."""
    if isinstance(step, Field):
        return 1
    return cardinality(step.key) if isinstance(step, Map) else capacity(step)
