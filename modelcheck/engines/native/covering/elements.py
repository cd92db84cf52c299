"""Fills in the tables with which `kernel/covering.c` converts between masks and states."""

from __future__ import annotations

from collections.abc import Collection

from modelcheck.core.analysis.covering.items import Item
from modelcheck.core.analysis.covering.variant import Variant
from modelcheck.engines.native import layout
from modelcheck.engines.native.covering.numbering import MOST_ELEMENTS, Numbering, sets_at
from modelcheck.engines.native.covering.renamings import Renamings
from modelcheck.engines.native.kernel.abi import Struct
from modelcheck.engines.native.layout import WORD, StateLayout
from modelcheck.engines.native.memory import as_bytes, state_words


class Elements(Numbering):
    """The elements of the covered sets.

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
        super().__init__(c, variant.model, renamings)
        self._variant = variant
        self._bounded = bounded
        self._sets = dict(pair for at in sorted(variant.covered) for pair in sets_at(at, states))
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

    def _add_orbit(self, item: Item) -> None:
        super()._add_orbit(item)
        if item.slot in self.lists:
            self._describe_lists()

    def _add(self, item: Item) -> int:
        number = super()._add(item)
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
        return number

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
