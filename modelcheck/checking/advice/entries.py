"""Splits variables into entries, and numbers their values so that states compare quickly.

`results/advice.py` defines entries and indexes. A set of entries of one variable is a bit mask.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import chain, product
from math import prod
from typing import Any, TypeAlias

from modelcheck.model.values import State, Value, cardinality, key_positions, values_of
from modelcheck.model.variables import Variable
from modelcheck.results.advice import index_types

Row: TypeAlias = tuple[int, ...]
"""A state in which each value is replaced by its number in a `Numbering`."""


class Entries:
    """The entries of one variable, in the order of their indexes."""

    def __init__(self, variable: Variable) -> None:
        self.variable = variable
        self.types = index_types(variable)
        self._sizes = [cardinality(each) for each in self.types]
        self.count = prod(self._sizes)

    def indexes(self) -> list[tuple[Value, ...]]:
        """List the indexes of each entry."""
        return list(product(*map(values_of, self.types)))

    def split(self, value: Value) -> list[Any]:
        """List the entries of the variable's value in a state."""
        entries: list[Any] = [value]
        for _ in self.types:
            entries = list(chain.from_iterable(entries))
        return entries

    def join(self, entries: Sequence[Value]) -> Value:
        """Build the variable's value in a state from its entries."""
        for size in reversed(self._sizes):
            entries = [tuple(entries[at : at + size]) for at in range(0, len(entries), size)]
        return entries[0]

    def below(self, indexes: Sequence[Value]) -> int:
        """Return the entries whose indexes begin with these. An invalid index ends the prefix."""
        first, count = 0, self.count
        for type_, size, index in zip(self.types, self._sizes, indexes, strict=False):
            if (position := key_positions(type_).get(index)) is None:
                break
            count //= size
            first += position * count
        return ((1 << count) - 1) << first


class Numbering:
    """Numbers the values at each position of a state, in the order in which they are met."""

    def __init__(self, width: int) -> None:
        self.values: list[list[Value]] = [[] for _ in range(width)]
        self._numbers: list[dict[Value, int]] = [{} for _ in range(width)]

    def number(self, position: int, value: Value) -> int:
        """Return the number of a value."""
        values = self.values[position]
        number = self._numbers[position].setdefault(value, len(values))
        if number == len(values):
            values.append(value)
        return number

    def row(self, state: State) -> Row:
        """Return the numbers of a state's values."""
        return tuple([self.number(position, value) for position, value in enumerate(state)])
