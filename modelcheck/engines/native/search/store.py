"""The native search's state store: allocates and grows the arena and the hash table.

The *arena* is an array of states, allocated in *segments* so that no state moves when it grows.
Each thread reserves a *block* of indices at a time. The hash table finds a state in the arena, and
its size is counted in cache *lines*. Wide states are stored as numbers of their parts, which
*dictionaries* decode. The C kernel does all insertions, through the structs named `c`.

Invariants:

(1) Memory is counted before it is taken, and the peak while growing is what counts.
(2) Nothing grows while a thread is in the kernel.
(3) Every index below `limit` has its place in the arena, and with as many states in it
    the table is no fuller than `_most_load`.
"""

from __future__ import annotations

import contextlib
import ctypes
from collections.abc import Callable, Collection, Sequence
from functools import partial
from itertools import accumulate

from modelcheck.core.analysis.members import Member
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.compression import GROUPS, NUMBER_BITS
from modelcheck.engines.native.kernel.abi import C, KernelStatus, Struct, struct
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.memory import (
    Region,
    Words,
    address_space_is_limited,
    allocate,
    state_words,
)
from modelcheck.engines.native.search.levels import Range, chunks, without
from modelcheck.engines.native.symmetry import Group
from modelcheck.engines.native.threads import ThreadPool
from modelcheck.engines.native.tier_up import TieredCode, TierUp
from modelcheck.support.callbacks import do_nothing

_LINE_SLOTS: int = C.LINE_SLOTS
_LINE_BYTES = 8 * _LINE_SLOTS

_LOAD = 0.8
_COMPRESSED_LOAD = 0.9
_GROWTH = 1.4
"""8 / (_LOAD / _GROWTH) = 14: just after it has grown, the table takes 14 bytes for each state."""

_SMALL_GROWTH = 1.1
"""The table's growth factor when memory is too short for `_GROWTH`."""

_SMALL_LINES = 1 << 17
"""Tables of up to 8 MiB double."""

_AMPLE_BYTES = 1 << 30
_MEDIUM_LINES = 1 << 20
_MEDIUM_GROWTH = 1.6
_EXTRA_LINES = 1 << 16
"""With an ample budget, a table of up to 64 MiB grows to 16 bytes for each state plus 4 MiB.

That saves rehashing, on which a search of a few million states would spend a tenth of its time.
"""

_SMALL_DICTIONARY = 1 << 19
"""With ample memory left, a dictionary of fewer values doubles. All threads wait while it grows."""

_MOST_THREADS_TO_SPREAD = 3
"""Only one thread can rehash in place. Refilling from the arena is up to three times the work."""

_LINES_CLEARED_AT_ONCE = 1 << 15
"""One huge page, so that two threads seldom wait for the same one."""

_SPARE_SEGMENTS = 32
"""When the arena grows, one spare segment is added per this many existing segments."""

_HUGE_PAGES_FROM = 1 << 22

_SHARE_OF_THREADS = 1 / 8
"""The most of the budget that the threads' buffers may take. The rest is needed for states."""

_MOST_CANDIDATES = (1 << 32) - 2
"""The sieve of a search on disk has 32-bit slots."""

_CROWDED = 7 / 8
"""A dictionary that is this full grows when a store of candidates is empty, which is cheapest."""


class RebuildStopped(Exception):
    """Rebuilding the hash table was interrupted, which leaves it not `sound`."""


class Worker:
    """One search thread's kernel `Thread` struct, with its buffers and counters.

    The thread's block is free from index `c.next` to `c.block_end`. `recent` is a cache of states
    that need no lookup.
    """

    def __init__(self, store: Struct, config: KernelConfig) -> None:
        self.c = c = struct("Thread", store=store.address)
        self.hits, _ = config.allocate_reports(c)
        self.counts = c.allocate("counts", config.counts_length)
        c.allocate("saved_counts", config.counts_length)
        c.allocate("own_counts", config.actions + config.symmetry.members)
        c.allocate("orbit_size", config.symmetry.count_words)
        # A batch has `config.buffer` stored states. Each is built uncompressed in its place, so the
        # last needs the full width, and a spare word.
        c.allocate("batch", (config.buffer - 1) * config.stored_words + config.words + 1)
        c.batch_end = c.batch + config.buffer * config.stride
        self.recent = c.allocate("recent", config.recent * config.recent_stride // 8)
        # Each state of a batch may queue one dictionary lookup for each of its `GROUPS` numbers.
        largest = sorted(config.dictionaries or ())[-GROUPS:]
        c.allocate("queue", 1 + config.buffer * sum(C.REQUEST_WORDS + words for words in largest))
        c.allocate("hashes", config.buffer)
        c.allocate("fetched", config.buffer + C.LOOK_AHEAD)


def threads_that_fit(config: KernelConfig, budget: int) -> int:
    """Return how many threads a store of `budget` bytes can afford; at least one."""
    buffer_bytes = Worker(struct("Store"), config).c.bytes
    return max(1, int(budget * _SHARE_OF_THREADS) // buffer_bytes)


def job_of(ranges: Sequence[Range], chunk: int) -> Struct:
    """Build a kernel `Job`: ranges of states that threads take in chunks of `chunk` states.

    It has capacity for two more ranges, which the kernel's `levels` fills in.
    """
    sums = list(accumulate((end - start for start, end in ranges), initial=0))
    job = struct("Job", total=sums[-1], chunk=chunk)
    job.allocate("sums", len(sums) + 2)[:-2] = sums
    job.allocate("starts", len(ranges) + 2)[:-2] = [start for start, _ in ranges]
    return job


def _run(pool: ThreadPool, calls: Sequence[Callable[[], int]]) -> None:
    """Run calls that rebuild the hash table, one per thread. Raises RebuildStopped."""
    if any(status is not KernelStatus.DONE for status in pool.run(calls)):
        raise RebuildStopped


class Store:
    """The set of visited states of a search: an arena of packed states and a hash table.

    `c.next` is the first index that no thread has reserved. If `config.direct`, states are so short
    that the table holds them in place of their indices, until `index` is called.

    budget  the limit in bytes for all of the store's memory
    pinned  members that symmetry reduction must not rename
    """

    def __init__(
        self, program: TieredCode, threads: int, budget: int, pinned: Collection[Member] = ()
    ) -> None:
        self.program = program
        self.config = program.config
        self.budget = budget
        self.lines = 0
        self._most_load = _COMPRESSED_LOAD if self.config.compressed else _LOAD
        self._most_indices = self.config.tuning.capacity
        self._kept = 0  # the indices below this hold no candidates
        self._segments: list[Region] = []
        self._table: Region | None = None
        self.indexed = not self.config.direct
        """True if the table maps states to their arena indices."""
        self.sound = True
        """True if the table holds every state, that is, no rebuild of it was interrupted."""
        self.evict: Callable[[], object] = do_nothing
        """Frees reserved memory that only saves time. It is called while no thread runs."""
        segments = min(budget, 1 << 47) // self.config.segment_bytes + 2
        self.group = Group(self.config.symmetry, pinned, self.config.tuning.listed)
        self.c = struct("Store", group=self.group.c.address)
        self._segment_words = self.c.allocate("segments", segments)
        self.workers = [Worker(self.c, self.config) for _ in range(threads)]
        # Not the list of segments: it is hardly touched, and its length follows the free memory.
        self._elsewhere = threads * self.workers[0].c.bytes
        self._add_segment()
        self._set_table(self.config.tuning.lines)
        # Each has the length of its values in words. Number 0 is taken by the all-zero value.
        self._dictionaries = [
            (struct("Dictionary", count=1), n) for n in self.config.dictionaries or ()
        ]
        addresses = [dictionary.address for dictionary, _ in self._dictionaries]
        self.c.allocate("dictionaries", len(addresses))[:] = addresses
        self.c.allocate("zeros", self.config.words)
        self._grow_dictionaries()

    def close(self) -> None:
        """Free the arena and the hash table now, without waiting for the garbage collector."""
        for region in (*self._segments, self._table):
            assert region is not None
            region.close()
        self._dictionaries.clear()

    def use_latest_code(self) -> None:
        """Point the kernel at the program's best functions. Threads may be running meanwhile."""
        native = self.program.native
        if self.config.symmetry:
            for name in ("canonical", "orbit", "rename_process"):
                setattr(self.group.c, name, native.address(name))
        if self.config.compressed:
            for name in ("compress", "flush", "decompress"):
                setattr(self.c, name, native.address(name))

    def tier_up(self, *codes: TieredCode) -> TierUp:
        """Return the tier-up of a pass over the stored states that runs `codes`.

        A pass calls the search's code for steps, symmetry reduction and compression. That is most
        of its time, so the search's code is optimised first.
        """
        self.use_latest_code()
        is_called = (
            self.program.exported_step.value or self.config.symmetry or self.config.compressed
        )
        called = [self.program] if is_called else []
        return TierUp(self.budget, [*called, *codes], self.use_latest_code)

    # --- what is there ---

    @property
    def slots(self) -> int:
        """The number of slots in the hash table."""
        return self.lines * _LINE_SLOTS

    @property
    def bytes(self) -> int:
        """The memory in bytes that the store has allocated or reserved."""
        return (
            self.lines * _LINE_BYTES
            + len(self._segments) * self.config.segment_bytes
            + self._elsewhere
        )

    @property
    def inserted(self) -> int:
        """The number of states in the arena."""
        return sum(worker.c.inserted for worker in self.workers)

    @property
    def inside(self) -> int:
        """The number of stored states that satisfy the model's constraint."""
        return sum(worker.c.inside for worker in self.workers)

    @property
    def load(self) -> float:
        """The fraction of the hash table's slots that are in use."""
        return self.inserted / self.slots if self.lines else 0.0

    def unused(self) -> list[Range]:
        """Return the ends of the threads' blocks in the arena, which have no states yet."""
        return [(w.c.next, w.c.block_end) for w in self.workers if w.c.next < w.c.block_end]

    def used(self) -> list[Range]:
        """Return the arena ranges that hold states."""
        return without([(self._kept, self.c.next)], self.unused())

    def state(self, index: int) -> int:
        """Return the stored state at `index`, packed."""
        buffer = (ctypes.c_uint64 * self.config.words)()
        self.copy_states(index, index + 1, ctypes.addressof(buffer))
        return int.from_bytes(buffer, "little")

    def address_of(self, index: int) -> int:
        """Return the address in the arena of the stored state at `index`."""
        segment, offset = divmod(index, self.config.segment)
        return self._segments[segment].address + offset * self.config.stride

    def copy_states(self, first: int, end: int, address: int) -> None:
        """Copy the stored states in `range(first, end)` to `address`, uncompressed."""
        self.program.native.function("copy_states", 4)(self.c.address, first, end, address)

    def index_of(self, code: int) -> int:
        """Return the arena index of a packed state's representative. Raises KeyError.

        The table must be `sound` and `indexed`.
        """
        assert self.indexed and self.sound
        words = state_words(code, self.config.words)
        index = self.program.native.function("find", 2)(self.c.address, ctypes.addressof(words))
        if index < 0:
            raise KeyError(code)
        return index

    def __contains__(self, code: int) -> bool:
        """Return true if a packed state's representative is stored. The table must be `sound`."""
        assert self.sound
        words = state_words(code, self.config.words)
        arguments = self.c.address, ctypes.addressof(words)
        if self.indexed:
            return self.program.native.function("find", 2)(*arguments) >= 0
        return bool(self.program.native.function("has_direct", 2)(*arguments))

    # --- growth ---

    def ensure_capacity(self, pool: ThreadPool) -> None:
        """Grow the store until every thread can reserve a block of states.

        Raises OutOfMemory, which loses nothing, and RebuildStopped.
        """
        self._grow_dictionaries()
        wanted = self.c.next + len(self.workers) * self.config.block
        if wanted > self._most_indices:
            raise OutOfMemory("there are no more indices for states")
        while len(self._segments) * self.config.segment < wanted:
            self._add_segment()
        # A state with many successors is expanded again after each growth, so add spare segments.
        with contextlib.suppress(OutOfMemory):
            for _ in range(len(self._segments) // _SPARE_SEGMENTS):
                if len(self._segments) * self.config.segment < int(self.slots * self._most_load):
                    self._add_segment()
        if int(self.slots * self._most_load) < wanted:
            self._grow_table(pool, wanted)
        self._set_limit()

    @property
    def has_full_dictionary(self) -> bool:
        """True if one of the dictionaries for state compression must grow."""
        return any(c.count >= c.capacity for c, _ in self._dictionaries)

    @property
    def has_crowded_dictionary(self) -> bool:
        """True if one of the dictionaries must grow, now or soon."""
        return any(c.count >= _CROWDED * c.capacity for c, _ in self._dictionaries)

    @property
    def dictionary_bytes(self) -> int:
        """The part of `bytes` that the dictionaries take."""
        return sum(8 * (words + 1) * c.capacity for c, words in self._dictionaries)

    def _grow_dictionaries(self, load: float = 1) -> None:
        """Enlarge each dictionary of which at least the fraction `load` is in use.

        Values keep their numbers, but move in memory. Raises OutOfMemory.
        """
        for c, words in self._dictionaries:
            if c.count < load * c.capacity:
                continue
            doubles = c.capacity < _SMALL_DICTIONARY and self.budget - self.bytes >= _AMPLE_BYTES
            capacity = int(c.capacity * (2 if doubles else _GROWTH)) + self.config.block
            # The bytes for one value, and for its two 32-bit slots in the dictionary's hash table.
            bytes_per_value = 8 * (words + 1)
            if capacity >> NUMBER_BITS:
                raise OutOfMemory("the values of a part of a state have 32-bit numbers")
            self._check(capacity * bytes_per_value)
            values = allocate(capacity * words)
            slots = allocate(capacity + 1)
            ctypes.memmove(values, c.values, 8 * words * c.capacity)
            self._elsewhere += (capacity - c.capacity) * bytes_per_value
            c.capacity = capacity
            c.point("values", values)
            c.point("slots", slots)
            self.program.native.function("index_values", 2)(c.address, words)

    def _set_limit(self) -> None:
        arena = len(self._segments) * self.config.segment
        self.c.limit = min(arena, int(self.slots * self._most_load), self._most_indices)

    def reserve(self, size: int) -> None:
        """Charge `size` bytes allocated elsewhere to the search's memory budget.

        A negative size releases them. Raises OutOfMemory.
        """
        if size > 0:
            self._check(size)
        self._elsewhere += size

    def spare_memory(self) -> int:
        """Return the memory limit for a second search, after freeing what only saves time."""
        self.evict()
        return max(1, self.budget - self.bytes)

    def _check(self, more: int) -> None:
        """Raise OutOfMemory unless `more` bytes fit into the budget, after `evict` if need be."""
        if self.bytes + more > self.budget:
            self.evict()
        if self.bytes + more > self.budget:
            raise OutOfMemory("the memory limit was reached")

    def _add_segment(self) -> None:
        self._check(self.config.segment_bytes)
        segment = Region.of(self.config.segment_bytes)
        if not self.config.direct:
            segment.use_huge_pages()
        self._segment_words[len(self._segments)] = segment.address
        self._segments.append(segment)

    def _set_table(self, lines: int) -> None:
        """Allocate an empty hash table of `lines` cache lines."""
        try:
            # Growth in place needs space after the table, which costs only address space.
            table = Region.of(max(lines * _LINE_BYTES, self._largest_table_bytes()), reserved=True)
        except OutOfMemory:
            table = Region.of(lines * _LINE_BYTES)
        # A table that begins small may stay small, and then huge pages would waste memory.
        table.use_huge_pages(
            after=0 if lines * _LINE_BYTES > _HUGE_PAGES_FROM else _HUGE_PAGES_FROM
        )
        self._table = table
        self.c.table = table.address
        self._set_lines(lines)
        self._set_limit()

    def _set_lines(self, lines: int) -> None:
        """Set the table's size, and how many bits of a slot hold an index and not the hash."""
        self.c.lines = self.lines = lines
        short = self.slots < self.config.tuning.short
        self.c.index_bits = C.SHORT_INDEX_BITS if short else C.INDEX_BITS

    def _largest_table_bytes(self) -> int:
        """Return the bytes of the largest table within the budget; 0 if addresses are scarce."""
        if address_space_is_limited():
            return 0
        for_each_state = 8 * _GROWTH / _LOAD
        share = for_each_state / (for_each_state + self.config.stride)
        return int(min(self.budget, 1 << 46) * share) + _LINE_BYTES

    def _next_lines(self) -> int:
        """Return the size to which the hash table grows if the budget has room for it."""
        if self.lines < _SMALL_LINES:
            return 2 * self.lines
        if self.lines < _MEDIUM_LINES and self.budget >= _AMPLE_BYTES:
            return int(self.lines * _MEDIUM_GROWTH) + _EXTRA_LINES
        return int(self.lines * _GROWTH)

    def _grow_table(self, pool: ThreadPool, wanted: int) -> None:
        """Enlarge the hash table for `wanted` states. Raises OutOfMemory, RebuildStopped."""
        assert self._table is not None
        least = -(-int(wanted / self._most_load + 1) // _LINE_SLOTS)
        lines = max(self._next_lines(), least)
        try:
            self._check((lines - self.lines) * _LINE_BYTES)
        except OutOfMemory:
            lines = max(int(self.lines * _SMALL_GROWTH), least)
            self._check((lines - self.lines) * _LINE_BYTES)
        old = self.lines
        in_place = lines * _LINE_BYTES <= self._table.size
        # Long indices leave too few bits of the hash in a slot to find its new line.
        has_long_indices = self.indexed and lines * _LINE_SLOTS >= self.config.tuning.short
        # The table is only an index of the arena, so it can be destroyed and rebuilt without losing
        # a state. If the rebuild is interrupted, `sound` stays false: a lookup could then take a
        # visited state for a new one.
        self.sound = False
        if not in_place:
            # The old one goes first: the peak is the arena and one table.
            self._table.close()
            try:
                self._set_table(lines)
            except OutOfMemory:
                # Even if the search ends here, later passes may look up its states.
                self._set_table(old)
                self._refill(pool, clear=0)
                self.sound = True
                raise
            self._refill(pool, clear=0)
        elif has_long_indices or len(self.workers) > _MOST_THREADS_TO_SPREAD:
            self._set_lines(lines)
            self._refill(pool, clear=old)
        else:
            self._set_lines(lines)
            self._clear(pool, old, lines)  # all threads fetch the new pages
            # Here a slot alone determines its line, so rehashing need not read the arena.
            spread = self.program.native.function("spread", 2)
            (status,) = pool.run([partial(spread, self.workers[0].c.address, old)])
            # Too many slots could not be moved in place, and the table's contents are lost.
            if status is KernelStatus.CROWDED:
                self._refill(pool, clear=lines)
            elif status is not KernelStatus.DONE:
                raise RebuildStopped
        self.sound = True

    def index(self, pool: ThreadPool) -> None:
        """Rebuild the hash table so that it maps states to arena indices. Raises RebuildStopped."""
        self.sound = False
        self.indexed = True
        self._refill(pool, clear=self.lines)
        self.sound = True

    def _refill(self, pool: ThreadPool, clear: int) -> None:
        """Clear the first `clear` lines of the table, then insert every stored state."""
        if clear:
            self._clear(pool, 0, clear)
        refill = self.program.native.function("refill", 3)
        # Structs of their own leave undisturbed the level that the threads are expanding.
        job = job_of(self.used(), 1 << 14)
        threads = [struct("Thread", store=self.c.address) for _ in self.workers]
        _run(pool, [partial(refill, t.address, job.address, self.indexed) for t in threads])

    def _clear(self, pool: ThreadPool, first: int, end: int) -> None:
        """Zero the table's lines in `range(first, end)` with all threads."""
        left = iter(list(chunks([(first, end)], _LINES_CLEARED_AT_ONCE)))  # threads can share it

        def clear() -> int:
            for start, stop in left:
                if self.c.stop:
                    return KernelStatus.STOPPED
                ctypes.memset(self.c.table + start * _LINE_BYTES, 0, (stop - start) * _LINE_BYTES)
            return KernelStatus.DONE

        _run(pool, [clear] * len(self.workers))

    # --- candidates, for a search on disk ---

    def index_of_window(self, window: Words) -> int:
        """Give arena indices to a buffer of at most one segment, and return the first.

        The hash table never refers to them. The caller must keep the buffer alive.
        """
        last = len(self._segment_words) - 1  # the budget does not let the arena reach it
        self._segment_words[last] = ctypes.addressof(window)
        return last * self.config.segment

    def collect_candidates(self, keep: int) -> None:
        """From now on, neither check nor count the states that are inserted. Call `resize` next.

        All states are forgotten, except that the first `keep` of them can still be read.
        """
        self.c.deferred = True
        self._kept = keep + -keep % self.config.block
        self.forget_candidates()
        for worker in self.workers:
            worker.c.position = 0
            worker.c.end = 0

    def forget_candidates(self) -> None:
        """Empty the arena and the threads' caches. The caller must empty the hash table."""
        self.c.next = self._kept
        for worker in self.workers:
            worker.c.checked = 0
            worker.c.next = 0
            worker.c.block_end = 0
            ctypes.memset(worker.recent, 0, ctypes.sizeof(worker.recent))

    def drop_table(self) -> None:
        """Free the hash table, which leaves the store not `sound`."""
        assert self._table is not None
        self.sound = False
        self._table.close()
        self.lines = 0

    def shrink(self) -> None:
        """Free the hash table, and the part of the arena that is for candidates."""
        self.drop_table()
        while (len(self._segments) - 1) * self.config.segment >= self._kept:
            self._segments.pop().close()

    def resize(self, spare: int) -> None:
        """Divide the budget, less `spare` bytes, among the dictionaries and the candidates.

        The store must have no candidates. Raises OutOfMemory, which leaves it not `sound`.
        """
        config = self.config
        self.shrink()
        self._grow_dictionaries()
        with contextlib.suppress(OutOfMemory):
            self._grow_dictionaries(_CROWDED)
        free = self.budget - spare - self._elsewhere
        in_table = 8 / self._most_load
        most = min(config.tuning.capacity, _MOST_CANDIDATES)

        def capacity(segments: int) -> int:
            """Return how many states fit with this many segments, if the table gets the rest."""
            rest = free - segments * config.segment_bytes
            return min(segments * config.segment, int(rest / in_table), most)

        # The last segment may be worth having even if the table cannot serve all of it.
        whole = int(free / (config.segment_bytes + config.segment * in_table))
        whole = min(whole, most // config.segment)
        segments = max((max(len(self._segments), n) for n in (whole, whole + 1)), key=capacity)
        self._most_indices = capacity(segments)
        while len(self._segments) < segments:
            self._add_segment()
        self._set_table(max(1, int(self._most_indices / self._most_load) // _LINE_SLOTS))
        self._most_indices = self.c.limit
        if self.c.limit < self._kept + len(self.workers) * (config.block + config.buffer):
            raise OutOfMemory("not every thread has space for a batch of candidates")
        self.sound = True
