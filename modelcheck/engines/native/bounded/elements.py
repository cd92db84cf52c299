"""Fills in the tables with which `kernel/bounded_steps.h` converts between masks and states."""

from __future__ import annotations

from collections.abc import Mapping

from modelcheck.core.analysis.bounded.messages import Separated, SetRole
from modelcheck.core.analysis.covering.items import Item
from modelcheck.core.model.values import values_of
from modelcheck.engines.native import layout
from modelcheck.engines.native.covering.numbering import MOST_ELEMENTS, Numbering, sets_at
from modelcheck.engines.native.covering.renamings import Renamings
from modelcheck.engines.native.kernel.abi import Struct
from modelcheck.engines.native.layout import WORD, StateLayout


class Messages(Numbering):
    """The elements of the separated sets, each of which is stored with a bit for each value.

    losses   the faults that only lose any one message, with the position of its set
    bits     those of a state that belong to the sets in any role
    outputs  those of them that a step writes
    """

    def __init__(
        self,
        c: Struct,
        separated: Separated,
        states: StateLayout,
        renamings: Renamings,
        losses: Mapping[str, int],
    ) -> None:
        super().__init__(c, separated.model, renamings)
        self._lossy = {*losses.values()}
        self._tested = separated.in_guards | separated.in_goals
        # Beyond the limits a message stays until it is taken, unless its loss goes on there.
        endless = (a.name for a in separated.model.actions if a.name in losses and not a.is_finite)
        self._untracked = (self._lossy - self._tested) | {losses[name] for name in endless}
        self._sets = {
            (role, slot._replace(position=own)): stored
            for (role, own), position in separated.variables.items()
            for slot, stored in sets_at(position, states)
        }
        assert all(layout.is_bit_set(stored.type) for stored in self._sets.values())
        self.bits = sum(stored.bits for stored in self._sets.values())
        self.outputs = sum(s.bits for (role, _), s in self._sets.items() if role >= SetRole.NEEDS)
        self._output_of_bit = c.allocate("output_of_bit", WORD * states.words)
        self._bit_of_input = c.allocate("bit_of_input", 3 * MOST_ELEMENTS)

    @property
    def possible(self) -> int:
        """The number of elements that the types allow."""
        return sum(
            s.bits.bit_count() for (role, _), s in self._sets.items() if role is SetRole.OFFERED
        )

    def at_bit(self, bit: int) -> Item:
        """Return the element for which a bit of a state stands."""
        (_, slot), stored = next(pair for pair in self._sets.items() if pair[1].bits >> bit & 1)
        return Item(slot, values_of(stored.type.element)[bit - stored.at])

    def _add(self, item: Item) -> int:
        number = super()._add(item)
        rank = layout.rank(self._sets[SetRole.OFFERED, item.slot].type.element, item.value)
        for role in (role for role in SetRole if (role, item.slot) in self._sets):
            bit = self._sets[role, item.slot].at + rank
            if role >= SetRole.NEEDS:
                self._output_of_bit[bit] = role << 32 | number
            else:
                self._bit_of_input[3 * number + role] = bit
        masks = {"tested": self._tested, "lossy": self._lossy, "untracked": self._untracked}
        for mask in (mask for mask, sets in masks.items() if item.slot.position in sets):
            self.mark(mask, number)
        return number
