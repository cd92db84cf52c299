"""The memory in which the liveness check computes and keeps the edges of the state graph.

Without kept edges, each pass computes a state's successors and their representatives, and looks
them up. They are only a cache: any state may be missing, and all are discarded if memory is short.

The kernel writes each state's list of edges into a *pool*, of which threads take a chunk at a time.
The table `lists` says for each state where its list is.
"""

from __future__ import annotations

from modelcheck.core.model.model import Model
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.kernel.abi import C, struct
from modelcheck.engines.native.lower.claims import key_words
from modelcheck.engines.native.lower.program import Program
from modelcheck.engines.native.memory import Region
from modelcheck.engines.native.search.prepare import config_of
from modelcheck.engines.native.search.store import Store

_UNIT = 4
"""The bytes of a state's index, and of the unit in which the kernel measures the pool."""

_MOST_BYTES = _UNIT * ((1 << 32) - 1)
_HUGE_PAGE = 1 << 21
_HUGE_PAGES_FROM = 1 << 22
_CHUNK_BYTES = 1 << 18
_PAGES_OF_A_THREAD = 16

_FIRST_EDGES = 1 << 10
_MOST_EDGES = 1 << 30
_RECENT_WORDS = 1 << 13


def has_finite_faults(model: Model) -> bool:
    """Return the kernel's `HAS_FINITE`."""
    return any(action.is_finite for action in model.actions)


def _name_bytes(program: Program) -> int:
    return program.symmetry.members + has_finite_faults(program.model)


class KeptEdges:
    """The kernel's `Kept` struct, whose memory counts against the store's budget.

    No edge is kept before `open`, nor after `close`.

    Memory: 8 bytes per state. An edge takes 5 bytes, one per sort member, and if it is fair at
    least one for each word of a key.

    bytes  the memory that is reserved at present
    """

    def __init__(self, store: Store, program: Program) -> None:
        self.c = struct("Kept")
        self.bytes = 0
        self._store = store
        self._edge_bytes = _UNIT + _name_bytes(program) + 1 + key_words(program.model)
        self._regions = list[Region]()

    def open(self, degree: int, beside: int) -> None:
        """Reserve memory for the edges, but at most half of what the budget has left.

        degree  an estimate of the mean number of edges of a state
        beside  the bytes outside the store that also count against its budget
        """
        store = self._store
        lists = _UNIT * store.c.next
        # The estimate is doubled. Pages that the kernel does not write to take no memory.
        wanted = 2 * store.inserted * (_UNIT + degree * self._edge_bytes)
        wanted += len(store.workers) * _CHUNK_BYTES
        pool = min(wanted, (store.budget - store.bytes - beside) // 2 - lists, _MOST_BYTES)
        if pool > _HUGE_PAGES_FROM:
            pool -= pool % _HUGE_PAGE  # so that the system aligns it
        if pool < lists:  # too few edges would fit to pay for the table of lists
            return
        try:
            self._regions = [Region.of(size, reserved=True) for size in (lists, pool)]
        except OutOfMemory:
            return
        self._reserve(lists + pool)
        self._regions[0].use_huge_pages()
        self._regions[1].use_huge_pages(after=_HUGE_PAGES_FROM)
        self.c.lists, self.c.pool = (region.address for region in self._regions)
        self.c.size = pool // _UNIT
        # Two threads that meet on a new huge page would both clear one.
        is_large = pool >= _PAGES_OF_A_THREAD * _HUGE_PAGE * len(store.workers)
        self.c.chunk = (_HUGE_PAGE if is_large else _CHUNK_BYTES) // _UNIT
        store.evict = self.close

    def trim(self) -> None:
        """Return the unused part of the pool to the budget. No edge may be added afterwards."""
        if self._regions:
            used = _UNIT * self.c.used
            if used > _HUGE_PAGES_FROM:
                used += _HUGE_PAGE
            self._reserve(min(self.bytes, self._regions[0].size + used))

    def close(self) -> None:
        """Discard all edges, and return their memory to the budget. No thread may be running."""
        self.c.lists = 0
        while self._regions:
            self._regions.pop().close()
        self._reserve(0)

    def _reserve(self, total: int) -> None:
        self._store.reserve(total - self.bytes)
        self.bytes = total


class EdgeBatch:
    """The kernel's `Batch` struct, in which one thread computes edges. Raises OutOfMemory.

    bytes  the memory that is reserved for it, because some state has very many edges
    """

    def __init__(self, store: Store, program: Program, kept: KeptEdges) -> None:
        self.c = c = struct("Batch", store=store.c.address, kept=kept.c.address)
        self.bytes = 0
        self._store = store
        words = store.config.words
        stored_words = store.config.stored_words
        members = program.symmetry.members
        label = C.NUMBER_BYTES * (1 + key_words(program.model))
        self._edge_bytes = {"successors": _UNIT, "names": _name_bytes(program), "labels": label}
        # Each successor is built uncompressed in its place, and the model needs a spare word.
        c.allocate("out", (C.LOOKUPS - 1) * stored_words + words + 1)
        c.allocate("buffer", words + 1)
        config_of(program).allocate_reports(c)
        entry_words = 1 + words + stored_words + -(-members // 8)
        c.recent_count = max(1, _RECENT_WORDS // entry_words) if members else 1
        c.allocate("recent", c.recent_count * entry_words)
        self._allocate(_FIRST_EDGES)

    def enlarge(self) -> None:
        """Double the capacity if the edges of a state did not fit. Raises OutOfMemory."""
        if self.c.crowded:
            if self.c.capacity >= _MOST_EDGES:
                raise OutOfMemory("a state has too many steps")
            more = self.c.capacity * sum(self._edge_bytes.values())
            self._store.reserve(more)
            self.bytes += more
            self._allocate(2 * self.c.capacity)

    def close(self) -> None:
        """Return the reserved memory to the store's budget."""
        self._store.reserve(-self.bytes)
        self.bytes = 0

    def _allocate(self, capacity: int) -> None:
        for array, size in self._edge_bytes.items():
            self.c.allocate(array, capacity * size // 8 + 1)
        self.c.capacity = capacity
        self.c.crowded = False
