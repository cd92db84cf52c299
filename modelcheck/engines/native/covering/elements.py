"""Numbers the elements that occur in covered sets, and fills in the kernel's tables about them.

A *mask* is an integer with a bit for each element. Far fewer elements occur than their types allow,
so a mask is short, however the model stores its sets.
"""

from __future__ import annotations

from array import array
from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from modelcheck.core.analysis.covering.items import Item, Slot
from modelcheck.core.analysis.covering.variant import Variant
from modelcheck.core.model.types import Map, Set, Type
from modelcheck.core.model.values import cardinality, values_of
from modelcheck.engines.native import layout
from modelcheck.engines.native.covering.renamings import Renamings
from modelcheck.engines.native.ir import low_bits
from modelcheck.engines.native.kernel.abi import C, Struct
from modelcheck.engines.native.layout import WORD, StateLayout, set_bits
from modelcheck.engines.native.memory import as_bytes, state_words

MOST_ELEMENTS: int = C.MOST_MASK_WORDS * WORD


class TooManyElements(Exception):
    """Raised with the position of the variable that has most of the `MOST_ELEMENTS`."""


class Stored(NamedTuple):
    """The type of one covered set, and its first bit in a packed state."""

    type: Set
    at: int

    @property
    def bits(self) -> int:
        """The mask of its bits in a packed state."""
        return low_bits(layout.width(self.type)) << self.at


class Elements:
    """The elements so far. With each one, all its renamings have numbers too.

    bounded  the positions of the covered variables whose capacity is not ours to raise
    lists    the covered sets that are stored as lists, in the kernel's order
    """

    def __init__(
        self,
        c: Struct,
        variant: Variant,
        states: StateLayout,
        renamings: Renamings,
        bounded: Collection[int],
    ) -> None:
        self.items: list[Item] = []
        self._c = c
        self._variant = variant
        self._renamings = renamings
        self._bounded = bounded
        self._numbers: dict[Item, int] = {}
        self._renamed = array("H")
        self._sets = dict(_sets_of(variant, states))
        self.lists = [slot for slot, set_ in self._sets.items() if not layout.is_bit_set(set_.type)]
        self.covered_bits = sum(set_.bits for set_ in self._sets.values())
        list_bits = sum(self._sets[slot].bits for slot in self.lists)
        c.point("covered", state_words(self.covered_bits, states.words))
        c.point("as_bits", state_words(self.covered_bits - list_bits, states.words))
        widths = (layout.width(self._sets[slot].type.element) for slot in self.lists)
        c.code_words = -(-max(widths, default=0) // WORD)
        c.list_count = len(self.lists)
        self._element_of_bit = c.allocate("element_of_bit", WORD * states.words)
        self._bit_of_element = c.allocate("bit_of_element", MOST_ELEMENTS)
        self._codes = as_bytes(c.allocate("codes", MOST_ELEMENTS * c.code_words))
        self._describe_lists()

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
        if item.slot in self.lists:
            self._describe_lists()

    def _after(self, renaming: int, item: Item) -> Item:
        type_ = self._variant.model.variables[item.slot.position].whole_type
        keys = []
        for index in item.slot.keys:
            assert isinstance(type_, Map)
            key = self._renamings.applied(renaming, type_.key, values_of(type_.key)[index])
            keys.append(layout.rank(type_.key, key))
            type_ = type_.value
        assert isinstance(type_, Set)
        value = self._renamings.applied(renaming, type_.element, item.value)
        return Item(item.slot._replace(keys=tuple(keys)), value)

    def _add(self, item: Item) -> None:
        number = self._numbers[item] = len(self.items)
        self.items.append(item)
        set_, at = self._sets[item.slot]
        position = item.slot.position
        if layout.is_bit_set(set_):
            bit = at + layout.rank(set_.element, item.value)
            self._element_of_bit[bit] = number + 1
            self._bit_of_element[number] = bit
        else:
            size = 8 * self._c.code_words
            code = layout.pack(set_.element, item.value).to_bytes(size, "little")
            self._codes[number * size : (number + 1) * size] = code
            self.mark("listed", number)
        if position in self._bounded:  # a union might not fit
            self.mark("bounded", number)
            self.mark("tracked", number)
        if position in self._variant.blocking:
            self.mark("blocking", number)
        if self._variant.model.variables[position].ghost:
            self.mark("ghosts", number)

    def mark(self, mask: str, number: int) -> None:
        """Add an element to one of the kernel's masks, such as `tracked`."""
        as_bytes(getattr(self._c, mask))[number // 8] |= 1 << number % 8

    def _describe_lists(self) -> None:
        """Write the kernel's `struct list` for each list, and the order of its elements."""
        fields: list[int] = []
        ordered: list[int] = []
        for slot in self.lists:
            set_, at = self._sets[slot]
            begin = len(ordered)
            own = sorted(item for item in self.items if item.slot == slot)
            ordered += (self._numbers[item] for item in own)
            fields += (at, layout.width(set_), at + layout.length_offset(set_))
            fields += (layout.length_width(set_), layout.capacity(set_))
            fields += (at + layout.element_offset(set_, 0), layout.stride_of(set_))
            fields += (layout.width(set_.element), begin, len(ordered))
        self._c.allocate("lists", len(fields))[:] = fields
        self._c.allocate("ordered", len(ordered))[:] = ordered


def _sets_of(variant: Variant, states: StateLayout) -> Iterator[tuple[Slot, Stored]]:
    for position in sorted(variant.covered):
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
