"""Numbers the elements that occur in some sets, for the masks of `kernel/masks.h`.

A *mask* is an integer with a bit for each element. Far fewer elements occur than their types allow,
so a mask is short, however the model stores its sets.
"""

from __future__ import annotations

from array import array
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from modelcheck.core.analysis.covering.items import Item, Slot
from modelcheck.core.model.model import Model
from modelcheck.core.model.types import Map, Set, Type
from modelcheck.core.model.values import cardinality, values_of
from modelcheck.engines.native import layout
from modelcheck.engines.native.covering.renamings import Renamings
from modelcheck.engines.native.ir import low_bits
from modelcheck.engines.native.kernel.abi import C, Struct
from modelcheck.engines.native.layout import WORD, StateLayout, set_bits
from modelcheck.engines.native.memory import as_bytes

MOST_ELEMENTS: int = C.MOST_MASK_WORDS * WORD


class TooManyElements(Exception):
    """Raised with the position of the variable that has most of the `MOST_ELEMENTS`."""


class Stored(NamedTuple):
    """The type of one set, and its first bit in a packed state."""

    type: Set
    at: int

    @property
    def bits(self) -> int:
        """The mask of its bits in a packed state."""
        return low_bits(layout.width(self.type)) << self.at


class Numbering:
    """The elements so far. With each one, all its renamings have numbers too.

    c  the kernel's struct, whose table `renamed` is kept up to date
    """

    def __init__(self, c: Struct, model: Model, renamings: Renamings) -> None:
        self.items: list[Item] = []
        self._c = c
        self._model = model
        self._renamings = renamings
        self._numbers: dict[Item, int] = {}
        self._renamed = array("H")

    def mask_of(self, items: Iterable[Item]) -> int:
        """Return the mask of some elements, and number the new ones. Raises TooManyElements."""
        mask = 0
        for item in sorted(items):
            if item not in self._numbers:
                self._add_orbit(item)
            mask |= 1 << self._numbers[item]
        return mask

    def renamed(self, mask: int, renaming: int) -> int:
        """Return a mask after a renaming."""
        row = len(self._renamings)
        return sum(1 << self._renamed[number * row + renaming] for number in set_bits(mask))

    def orbit(self, number: int) -> int:
        """Return the mask of an element's renamings."""
        row = len(self._renamings)
        return sum(1 << image for image in set(self._renamed[number * row : (number + 1) * row]))

    def _add_orbit(self, item: Item) -> None:
        everyone = range(len(self._renamings))
        images = [self._after(renaming, item) for renaming in everyone]
        new = {image: renaming for renaming, image in enumerate(images)}
        if len(self.items) + len(new) > MOST_ELEMENTS:
            positions = [known.slot.position for known in (*self.items, *new)]
            raise TooManyElements(max(sorted(set(positions)), key=positions.count))
        for image in new:
            self._add(image)
        numbers = [self._numbers[image] for image in images]
        for first in new.values():
            self._renamed.extend(numbers[self._renamings.composed(first, r)] for r in everyone)
        self._c.renamed = self._renamed.buffer_info()[0]

    def _after(self, renaming: int, item: Item) -> Item:
        type_ = self._model.variables[item.slot.position].whole_type
        keys = []
        for index in item.slot.keys:
            assert isinstance(type_, Map)
            key = self._renamings.applied(renaming, type_.key, values_of(type_.key)[index])
            keys.append(layout.rank(type_.key, key))
            type_ = type_.value
        assert isinstance(type_, Set)
        value = self._renamings.applied(renaming, type_.element, item.value)
        return Item(item.slot._replace(keys=tuple(keys)), value)

    def _add(self, item: Item) -> int:
        """Give an element the next number, and return that. A subclass fills in its tables."""
        self._numbers[item] = len(self.items)
        self.items.append(item)
        return self._numbers[item]

    def mark(self, mask: str, number: int) -> None:
        """Add an element to one of the kernel's masks, such as `tracked`."""
        as_bytes(getattr(self._c, mask))[number // 8] |= 1 << number % 8


def sets_at(position: int, states: StateLayout) -> Iterator[tuple[Slot, Stored]]:
    """Yield the sets in a variable, which is a set or a map of them, for each member."""
    entry = states.entries[position]
    for copy in range(1 if entry.copies is None else entry.copies):
        slot = Slot(position, () if entry.copies is None else (copy,))
        yield from _sets_in(entry.type, slot, entry.offset + copy * entry.stride)


def _sets_in(type_: Type, slot: Slot, at: int) -> Iterator[tuple[Slot, Stored]]:
    if isinstance(type_, Set):
        yield slot, Stored(type_, at)
        return
    assert isinstance(type_, Map)
    for index in range(cardinality(type_.key)):
        inner = slot._replace(keys=(*slot.keys, index))
        yield from _sets_in(type_.value, inner, at + layout.entry_offset(type_, index))
