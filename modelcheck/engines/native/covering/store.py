"""`CoveringStore`: the compiled variant and the memory of `kernel/covering.c`."""

from __future__ import annotations

import ctypes
import struct as binary
import time
from collections.abc import Collection, Container, Iterable, Iterator
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.covering.items import Item, Items
from modelcheck.core.analysis.covering.variant import Variant
from modelcheck.core.model.values import State
from modelcheck.core.results.word_steps import work_of_step
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.covering.elements import Elements
from modelcheck.engines.native.covering.renamings import Renamings, define_no_symmetry
from modelcheck.engines.native.histories import histories_of
from modelcheck.engines.native.ir import low_bits
from modelcheck.engines.native.kernel.abi import C, KernelStatus, struct
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.layout import WORD
from modelcheck.engines.native.lower.program import Program, context_of, write_program
from modelcheck.engines.native.lower.target import Target
from modelcheck.engines.native.memory import (
    SHARE,
    Words,
    allocate,
    as_bytes,
    available_memory,
    state_words,
)
from modelcheck.engines.native.search.prepare import config_of
from modelcheck.engines.native.stuttering import ghost_bits
from modelcheck.engines.native.symmetry import Symmetry
from modelcheck.engines.native.threads import stoppable
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.effort import charged_to

_NODE = binary.Struct("<II4xII4x")
"""The fields of the kernel's `struct node` that a walk reads, and the size of all but its mask."""

_SAMPLED_NODES = 2_000
_FIRST_CAPACITY = 1 << 10
_MOST_ENTRIES = 1 << 29
"""The kernel has 29 bits for a position in `stabilisers`, and 32 for a node or a core."""

_WORK_OF_CALL = 1_500
_WORK_OF_LINE = 5_000
"""In word steps: a call from Python, and generating and compiling a line of IR."""


class ListIsFull(Exception):
    """Raised with the position of a covered variable whose capacity is too small for a union."""


class Node(NamedTuple):
    """A stored mask of a core: see `struct node`. None stands for no node."""

    parent: int | None
    other: int | None
    core: int
    renaming: int
    mask: int


class CoveringStore:
    """Searches a variant. Raises Unsupported, OutOfTime, OutOfMemory, TooManyElements, ListIsFull.

    bounded  the positions of the covered variables whose capacity is not ours to raise
    tracked  the elements on which two masks must agree to be united; it may grow between rounds
    memory   the limit in bytes; None for most of the free memory
    first_counter  the event that the first of the model's counters is not 0; the others follow
    """

    @charged_to("compiling")
    def __init__(
        self,
        variant: Variant,
        symmetry: Symmetry,
        bounded: Collection[int],
        tracked: Container[Item],
        memory: int | None,
        tuning: Tuning | None = None,
    ) -> None:
        self._variant = variant
        self._symmetry = symmetry
        self._tracked = tracked
        self._memory = memory
        self._items = Items(variant.model, variant.covered)
        self._arrays: dict[str, Words] = {}
        program = self._lowered(0)
        self.events, self.layout = program.events, program.layout
        self.first_counter = self.events.count
        config = config_of(program, tuning)
        self._config = config = evolve(config, hits=config.hits + config.actions)
        self._code = TieredCode("covering", config, program.module, self._lowered)
        self._polls = program.module.polls
        self.renamings = Renamings(symmetry)
        self.c = c = struct("Covering", first_counter=self.first_counter, mask_words=1)
        c.work = _WORK_OF_LINE * self._code.lines
        c.step_work = work_of_step(self._code.lines, config.words, 1) // 2
        self.elements = Elements(c, variant, self.layout, self.renamings, bounded)
        self._describe_model()
        self.hits = as_bytes(c.allocate("hits", config.hit_words))[: config.hits]
        self.known = as_bytes(c.allocate("known", config.hit_words))[: config.hits]
        # The model reads the sizes of classes of twins after its counters. None stands for another.
        counts = c.allocate("counts", config.actions + symmetry.members)
        counts[config.actions :] = [1] * symmetry.members
        self._state = c.allocate("state", config.words + 1)
        c.successor_capacity = 64
        self._allocate_buffers()

    def _lowered(self, level: int) -> Program:
        target = Target(level=level, symmetry=self._symmetry, walks=True)
        program = write_program(context_of(self._variant.model, target))
        if not self._symmetry:
            define_no_symmetry(program.module)
        return program

    def _describe_model(self) -> None:
        c, variant, words = self.c, self._variant, self.layout.words
        used = sum(low_bits(entry.bits) << entry.offset for entry in self.layout.entries)
        core = used - self.elements.covered_bits
        core_at = [i for i in range(words) if core >> WORD * i & low_bits(WORD)] or [0]
        c.core_words = len(core_at)
        c.allocate("core_at", len(core_at))[:] = core_at
        for _, _, ghosts in ghost_bits(variant.model, self.layout).masks():
            core &= ~ghosts
        c.point("visible", state_words(core, words))
        c.allocate("traits", len(variant.traits))[:] = [traits.value for traits in variant.traits]
        c.checks_cores, c.stays_stopped = variant.checks_cores, variant.stays_stopped
        self.renamings.describe_to(c, self._config.tuning.listed)

    # --- a round ---

    def begin(self, initial: Iterable[State], known: Container[int]) -> None:
        """Forget all states and events. Those in `known` will not be reported."""
        c = self.c
        c.node_count = c.core_count = c.queued = c.outside = c.deadlock_is_open = 0
        c.node_capacity = c.core_capacity = c.stabiliser_capacity = _FIRST_CAPACITY
        c.stabilisers_used = 1
        self._arrays.clear()
        for field, words in self._sizes().items():
            self._arrays[field] = c.allocate(field, words)
        self.totals = c.allocate("totals", self._config.actions)
        self.hits[:] = self.known[:] = bytes(event in known for event in range(len(self.hits)))
        self._note_elements()
        for state in initial:
            self.ask("add_state", *self._split(state), C.NO_NODE)

    def advance(self, work: int, most_cores: int) -> KernelStatus:
        """Search for this much work. Return DONE, STOPPED, or EVENT if `hits` has a new one."""
        self.c.most_work, self.c.most_cores = self.c.work + work, most_cores
        began = time.monotonic()
        with charged_to("searching"):
            status = self.ask("cover")
        self._code.spent += time.monotonic() - began
        self._code.advance_in_long_work(self._memory or available_memory())
        return KernelStatus(status)

    @property
    def finding(self) -> tuple[int, int]:
        """The node of the latest event, and the part of its mask that has shown it."""
        return self.c.finding, int.from_bytes(self.c.finding_mask, "little")

    def node(self, number: int) -> Node:
        """Return a stored node."""
        size = _NODE.size + 8 * self.c.mask_words
        data = as_bytes(self._arrays["nodes"])[number * size : (number + 1) * size]
        parent, other, core, renaming = _NODE.unpack_from(data)
        parent, other = (None if link == C.NO_NODE else link for link in (parent, other))
        return Node(parent, other, core, renaming, int.from_bytes(data[_NODE.size :], "little"))

    def differences(self) -> Iterator[int]:
        """Yield, for a sample of the unions so far, the mask in which their two parts differ."""
        count = self.c.node_count
        for node in map(self.node, range(0, count, 1 + count // _SAMPLED_NODES)):
            if node.parent is not None and node.other is not None:
                other = self.elements.renamed(self.node(node.other).mask, node.renaming)
                yield self.node(node.parent).mask ^ other

    # --- questions ---

    def bare_state(self, core: int, renaming: int) -> Words:
        """Return the packed bare state of a core, after a renaming."""
        bare = allocate(self.layout.words + 1)
        self.ask("bare_state", core, renaming, bare)
        return bare

    def state(self, bare: Words, mask: int) -> State:
        """Return a bare state with the elements of a mask."""
        self.ask("fill_state", bare, packed(mask))
        return self._latest_state()

    def is_covered(self, state: State) -> bool:
        """Return true if a stored state covers this one."""
        return bool(self.ask("is_covered", *self._split(state)))

    def ask(self, name: str, *arguments: int | Words) -> int:
        """Call a function of the kernel, and again after supplying whatever it has lacked."""
        c = self.c
        numbers = [a if isinstance(a, int) else ctypes.addressof(a) for a in arguments]
        function = stoppable(self._code.native.function(name, 1 + len(numbers)), polls=self._polls)
        while True:
            c.status = KernelStatus.DONE
            c.work += _WORK_OF_CALL
            answer = function(c.address, *numbers)
            if (history := self._variant.model.history) is not None:
                histories_of(history).raise_if_broken()
            if c.status == C.NEW_ELEMENT:
                self._mask_of(self._latest_state())
            elif c.status == KernelStatus.NEED_CAPACITY:
                self._grow()
            elif c.status == C.LIST_IS_FULL:
                raise ListIsFull(self.elements.lists[c.finding].position)
            else:
                return answer

    def _latest_state(self) -> State:
        code = as_bytes(self._state)[: 8 * self.layout.words]
        return self.layout.unpack(int.from_bytes(code, "little"))

    def _split(self, state: State) -> tuple[Words, Words]:
        return state_words(self.layout.pack(state), self.layout.words), packed(self._mask_of(state))

    def _mask_of(self, state: State) -> int:
        known = len(self.elements.items)
        mask = self.elements.mask_of(self._items.of(state))
        self._note_elements(known)
        return mask

    # --- memory ---

    def _note_elements(self, first: int = 0) -> None:
        """Mark the tracked ones among the elements from this number on, and widen the masks."""
        c, items = self.c, self.elements.items
        for number in range(first, len(items)):
            if items[number] in self._tracked:
                self.elements.mark("tracked", number)
        if len(items) <= WORD * c.mask_words:
            return
        narrow = _NODE.size // 8 + c.mask_words
        c.mask_words = -(-len(items) // WORD)
        wide = _NODE.size // 8 + c.mask_words
        old = as_bytes(self._arrays["nodes"]).cast("q")[: c.node_count * narrow]
        new = as_bytes(self._replaced("nodes")).cast("q")[: c.node_count * wide]
        for word in range(narrow):
            new[word::wide] = old[word::narrow]
        self._allocate_buffers()

    def _allocate_buffers(self) -> None:
        c = self.c
        entry = self.layout.words + 1 + c.mask_words
        self._require(8 * c.successor_capacity * entry)
        c.allocate("successors", (c.successor_capacity + 1) * entry)
        c.allocate("images", c.renamings * c.mask_words)

    def _sizes(self) -> dict[str, int]:
        """Return the words that the arrays of the store need at the current capacities."""
        c = self.c
        return {
            "nodes": c.node_capacity * (_NODE.size // 8 + c.mask_words),
            "cores": c.core_capacity * (1 + c.core_words),
            "table": 2 * c.core_capacity,
            "queue": c.core_capacity // 2,
            "stabilisers": c.stabiliser_capacity // 4,
        }

    def _grow(self) -> None:
        """Double whatever `has_capacity` or the list of successors has found too small."""
        c = self.c
        if c.successor_count > c.successor_capacity:
            c.successor_capacity = 2 * c.successor_count
            self._allocate_buffers()
        if c.node_count + c.renamings >= c.node_capacity:
            c.node_capacity *= 2
            self._enlarge("nodes")
        if c.stabilisers_used + c.renamings >= c.stabiliser_capacity:
            c.stabiliser_capacity *= 2
            self._enlarge("stabilisers")
        if c.core_count == c.core_capacity:
            c.core_capacity *= 2
            self._enlarge("cores")
            self._enlarge("queue")
            old = self._arrays["table"]
            self._replaced("table")
            self.ask("move_slots", old, len(old))

    def _enlarge(self, field: str) -> None:
        old = self._arrays[field]
        ctypes.memmove(self._replaced(field), old, ctypes.sizeof(old))

    def _replaced(self, field: str) -> Words:
        """Point a field at a new, zeroed array of the size that it needs now."""
        words = self._sizes()[field]
        self._require(8 * words)
        self._arrays[field] = self.c.allocate(field, words)
        return self._arrays[field]

    def _require(self, size: int) -> None:
        c = self.c
        is_too_large = max(c.node_capacity, c.core_capacity, c.stabiliser_capacity) > _MOST_ENTRIES
        left = SHARE * available_memory() if self._memory is None else self._memory - c.bytes
        if is_too_large or size > left:
            raise OutOfMemory("the covering search needs more memory")


def packed(mask: int) -> Words:
    """Convert a mask to an array that stays long enough when more elements get numbers."""
    return state_words(mask, C.MOST_MASK_WORDS)
