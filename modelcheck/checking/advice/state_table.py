"""Holds all states of an instance as a table of numbers, and counts what is left of them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from functools import partial
from itertools import permutations, product

from modelcheck.analysis.members import Member, renamed
from modelcheck.checking.advice.conditions import Candidate
from modelcheck.checking.advice.entries import Numbering, Row
from modelcheck.model.model import Model
from modelcheck.model.stopping import poll, polling
from modelcheck.model.types import Map, Sort
from modelcheck.model.values import State, cardinality


class StateTable:
    """A non-empty set of states, with one column for each position. Methods raise OutOfTime."""

    def __init__(self, rows: Iterable[Row]) -> None:
        self._columns: list[Sequence[int]] = list(zip(*set(rows), strict=True))

    def __len__(self) -> int:
        return len(self._columns[0])

    def count_without(self, positions: Collection[int]) -> int:
        """Count the states that differ in something other than these variables."""
        poll()
        kept = (each for at, each in enumerate(self._columns) if at not in positions)
        return max(1, len(set(zip(*kept, strict=True))))

    def varies(self, position: int) -> bool:
        """Return true if a variable has several values."""
        return len(set(self._columns[position])) > 1

    def is_changed_by(self, candidate: Candidate) -> bool:
        """Return true if a dead entry differs from its initial value in some state."""
        return self._cleared(candidate) != tuple(self._columns[candidate.position])

    def after(self, candidate: Candidate) -> StateTable:
        """Return the states that are left if the dead entries are reset."""
        columns = list(self._columns)
        columns[candidate.position] = self._cleared(candidate)
        return StateTable(zip(*columns, strict=True))

    def counts_after(self, candidates: Sequence[Candidate]) -> list[int]:
        """Return the size of `after` for each candidate, in less time."""
        others: dict[int, list[int]] = {}
        counts: dict[tuple[int, tuple[int, ...]], int] = {}
        found = []
        for each in candidates:
            if each.position not in others:
                kept = (c for at, c in enumerate(self._columns) if at != each.position)
                numbers: dict[Row, int] = {}
                rows = zip(*kept, [0] * len(self), strict=True)
                others[each.position] = [numbers.setdefault(row, len(numbers)) for row in rows]
            key = each.position, self._cleared(each)
            if key not in counts:
                counts[key] = len(set(zip(others[each.position], key[1], strict=True)))
            found.append(counts[key])
        return found

    def _cleared(self, candidate: Candidate) -> tuple[int, ...]:
        poll()
        tested, own = self._columns[candidate.tested], self._columns[candidate.position]
        return tuple(map(candidate.cleared, tested, own))


def with_renamings(
    model: Model, numbering: Numbering, states: Sequence[State], sorts: Sequence[Sort]
) -> StateTable:
    """Return the table of some states and of all that result from permuting the sorts' members."""
    columns = list(zip(*map(numbering.row, polling(states)), strict=True))
    occurring = [set(each) for each in columns]
    rows: set[Row] = set()
    for orders in product(*(permutations(range(cardinality(sort))) for sort in sorts)):
        name = partial(_new_name, dict(zip(sorts, orders, strict=True)))
        permuted = list(columns)
        for variable in model.variables:
            at, key = variable.position, variable.owner.key
            type_ = variable.type if key is None else Map(key, variable.type)
            table = {}
            for number in polling(occurring[at]):
                value = renamed(type_, numbering.values[at][number], name)
                table[number] = numbering.number(at, value)
            permuted[at] = tuple(map(table.__getitem__, columns[at]))
        rows.update(zip(*permuted, strict=True))
    return StateTable(rows)


def _new_name(orders: dict[Sort, tuple[int, ...]], member: Member) -> int:
    sort, number = member
    return orders[sort][number] if sort in orders else number
