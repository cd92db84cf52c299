"""The initial states' tables, as the kernel reads them."""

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
    """Some bits of the state have one of these values.

    offset  of the lowest bit, counted from the lowest of the first word
    width   in bits, at least 1, and more than 64 too
    values  packed, each below 2 ** width
    """

    offset: int
    width: int
    values: Sequence[int]


@frozen
class Combinations:
    """What initial states are taken from: a value of each choice, the first choice slowest.

    base  a packed state, for the bits that no choice covers
    """

    base: int
    choices: tuple[Choice, ...] = ()


class InitialTables:
    """The kernel's `Initial`. Costs time and memory in proportion to the values.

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
