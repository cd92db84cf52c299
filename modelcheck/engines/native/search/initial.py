"""Describes the candidate initial states, and builds the tables that the kernel enumerates.

The kernel counts through the candidates like an odometer, with one *digit* for each `Choice`, and
keeps those that satisfy `init`. With symmetry reduction it skips a candidate if exchanging two
members that are not pinned gives an earlier one.
"""

from __future__ import annotations

import ctypes
from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from itertools import accumulate, product
from operator import contains
from typing import NamedTuple

from modelcheck.core.analysis.members import Member
from modelcheck.engines.native.kernel.abi import Struct, struct
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.memory import Words, allocate, state_words
from modelcheck.support.lazy_attrs import frozen

_WORD = 64


@frozen
class Choice:
    """A bit field of the packed state, with the initial values that it may take.

    offset  the position of its lowest bit, counted from the lowest bit of the first word
    width   its number of bits, at least 1 and possibly more than 64
    values  the packed values, each below 2 ** width
    """

    offset: int
    width: int
    values: Sequence[int]


class Comparison(NamedTuple):
    """Compares one choice of a candidate with the same choice after two members are exchanged.

    choice, other  the positions of that choice, and of the one whose value moves there
    renamed        the position that each value of `other` gets; None if values do not change
    """

    choice: int
    other: int
    renamed: tuple[int, ...] | None


class Transposition(NamedTuple):
    """An exchange of two members. The first unequal comparison says which candidate is earlier."""

    members: tuple[Member, Member]
    comparisons: tuple[Comparison, ...]


@frozen
class Combinations:
    """The candidate initial states: the Cartesian product of the variables' initial values.

    The first choice varies slowest.

    base            a packed state, for the bits that no choice covers
    transpositions  symmetries of the initial states: see `initial_order.py`
    """

    base: int
    choices: tuple[Choice, ...] = ()
    transpositions: tuple[Transposition, ...] = ()

    def __iter__(self) -> Iterator[int]:
        """Yield the candidates, packed."""
        for values in product(*(choice.values for choice in self.choices)):
            yield self._with(values)

    def __contains__(self, code: int) -> bool:
        """Return true if a packed state is a candidate, without listing them."""
        values = [code >> choice.offset & (1 << choice.width) - 1 for choice in self.choices]
        return (
            all(map(contains, self._value_sets, values, strict=False))
            and self._with(values) == code
        )

    @cached_property
    def _value_sets(self) -> list[frozenset[int]]:
        return [frozenset(choice.values) for choice in self.choices]

    def _with(self, values: Sequence[int]) -> int:
        code = self.base
        for choice, value in zip(self.choices, values, strict=True):
            code = code & ~((1 << choice.width) - 1 << choice.offset) | value << choice.offset
        return code


class InitialTables:
    """The kernel's `Initial` struct, from which it enumerates candidate initial states.

    Costs time and memory in proportion to the number of values.

    Raises OutOfMemory.
    """

    def __init__(self, combinations: Combinations, config: KernelConfig, most_inside: int) -> None:
        self._choices = choices = [_choice(choice) for choice in combinations.choices]
        self.c = struct("Initial", count=len(choices), most_inside=most_inside)
        self.c.done = any(not choice.count for choice in choices)
        self.c.allocate("choices", len(choices))[:] = [choice.address for choice in choices]
        self.c.allocate("digits", len(choices))
        self.c.allocate("saved_digits", len(choices))
        self.c.allocate("base", config.words + 1)[:] = state_words(combinations.base, config.words)[
            :
        ]
        self.c.allocate("state", config.words + 1)
        self.bytes = sum(structure.bytes for structure in (self.c, *choices))
        self._tables = dict[tuple[int, ...], Words]()

    def skip_images(self, all_: Sequence[Transposition], pinned: Collection[Member]) -> None:
        """Skip the candidates that a transposition of unpinned members turns into earlier ones."""
        lists = [
            transposition.comparisons
            for transposition in all_
            if set(transposition.members).isdisjoint(pinned)
        ]
        words = list[int]()
        for choice, other, renamed in (comparison for list_ in lists for comparison in list_):
            words += (choice, other, 0 if renamed is None else self._address(renamed))
        self.c.transpositions = len(lists)
        self.c.allocate("comparisons", len(words))[:] = words
        self.c.allocate("starts", len(lists) + 1)[:] = [*accumulate(map(len, lists), initial=0)]

    def _address(self, table: tuple[int, ...]) -> int:
        if table not in self._tables:
            self._tables[table] = allocate(len(table))
            self._tables[table][:] = list(table)
        return ctypes.addressof(self._tables[table])


def _choice(choice: Choice) -> Struct:
    made = struct("Choice", offset=choice.offset, width=choice.width, count=len(choice.values))
    size = 8 * -(-choice.width // _WORD)
    data = b"".join(value.to_bytes(size, "little") for value in choice.values)
    ctypes.memmove(made.allocate("values", len(data) // 8), data, len(data))
    return made
