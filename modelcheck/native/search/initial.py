"""Describes the candidate initial states, and builds the tables that the kernel enumerates."""

from __future__ import annotations

import ctypes
from collections.abc import Sequence

from modelcheck.lazy_attrs import frozen
from modelcheck.native.kernel.abi import Struct, struct
from modelcheck.native.memory import state_words
from modelcheck.native.shape import Shape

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


@frozen
class Combinations:
    """The candidate initial states: the Cartesian product of the variables' initial values.

    The first choice varies slowest.

    base  a packed state, for the bits that no choice covers
    """

    base: int
    choices: tuple[Choice, ...] = ()


class InitialTables:
    """The kernel's `Initial` struct, from which it enumerates candidate initial states.

    Costs time and memory in proportion to the number of values.

    Raises OutOfMemory.
    """

    def __init__(self, combinations: Combinations, shape: Shape, most_inside: int) -> None:
        self._choices = choices = [_choice(each) for each in combinations.choices]
        self.c = struct("Initial", count=len(choices), most_inside=most_inside)
        self.c.done = any(not each.count for each in choices)
        self.c.allocate("choices", len(choices))[:] = [each.address for each in choices]
        self.c.allocate("digits", len(choices))
        self.c.allocate("saved_digits", len(choices))
        self.c.allocate("base", shape.words + 1)[:] = state_words(combinations.base, shape.words)[:]
        self.c.allocate("state", shape.words + 1)
        self.bytes = sum(each.bytes for each in (self.c, *choices))


def _choice(choice: Choice) -> Struct:
    made = struct("Choice", offset=choice.offset, width=choice.width, count=len(choice.values))
    size = 8 * -(-choice.width // _WORD)
    data = b"".join(value.to_bytes(size, "little") for value in choice.values)
    ctypes.memmove(made.allocate("values", len(data) // 8), data, len(data))
    return made
