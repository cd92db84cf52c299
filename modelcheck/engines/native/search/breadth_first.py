"""The native engine's breadth-first search, which proceeds level by level.

A level is the set of states at one depth, and is expanded as a whole. States are checked when they
are discovered, and steps while their level is expanded. Between levels the search tests whether it
may stop. The kernel handles many small levels in one call; a large level is divided among threads.

The model's code reports what it finds as numbered *events*, such as the violation of a property.
The search only notes the level at which each was first seen, and traces are rebuilt from that
later. A state is *inside* if it satisfies the model's constraint; the others are stored and
checked, but not expanded. The *arena* is the array of stored states, and an attribute `c` is a
struct shared with the C kernel. `cut` lists the limits that have stopped the search.
"""

from __future__ import annotations

import ctypes
import time
from array import array
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from itertools import accumulate
from typing import TypeAlias

from attrs import evolve, field

from modelcheck.core.analysis.members import Member
from modelcheck.core.results.estimate import Estimate, estimate
from modelcheck.core.results.outcome import Machines
from modelcheck.core.results.progress import STATES_OF_A_FAILED_CHECK, Progress, Reports, Snapshot
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.kernel.abi import struct
from modelcheck.engines.native.memory import SHARE, Words, as_bytes, available_memory, state_words
from modelcheck.engines.native.record import joined
from modelcheck.engines.native.search.checkpoint import (
    Checkpoint,
    LevelRecord,
    Writer,
    damage,
    read_packets,
)
from modelcheck.engines.native.search.initial import Combinations, InitialTables
from modelcheck.engines.native.search.levels import Levels, Range
from modelcheck.engines.native.search.marks import Elsewhere
from modelcheck.engines.native.search.searcher import Counts, Searcher
from modelcheck.engines.native.search.state_file import StateFile
from modelcheck.engines.native.search.store import Store, job_of
from modelcheck.engines.native.threads import stoppable
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.callbacks import never, no_bytes
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import INTERRUPTION, Limits, Stop, StopReason

INITIAL = -1
"""The number of the expansion that finds the initial states."""

NEVER = -2
"""The value of `first_hit` for an event that no expansion has seen."""

_LARGE_LEVEL = 1 << 12
_LOG_CAPACITY = 1 << 16
_STATES_PER_RECORD = 1 << 20
"""Small levels are written to the checkpoint together once they hold about this many states."""
_NO_LIMIT = (1 << 63) - 1


Decided: TypeAlias = Callable[[Sequence[int]], bool]
"""A callback that returns true if the search may stop, given `first_hit` for each event."""


@frozen
class Explored:
    """The result of a native breadth-first search: its counts, events and stored states.

    counts     the counts of everything seen; lower bounds if the last level is unfinished
    exact      the counts of the finished levels
    first_hit  for each event, the number of the expansion that first saw it: d if a step from a
               state of level d did, or one of the states discovered by it; INITIAL; NEVER
    levels     the finished levels; the last may be discovered but not expanded
    complete   every state was expanded
    partial    a level was begun and not finished; `counts` and `exact` differ
    limits     the limits that stopped the search
    threads    the number of threads that searched, which is less than requested if memory is short
    bytes      the memory allocated for the states and the hash table
    load       the fraction of the table's slots in use
    estimate   the estimated size of the whole search, if it is not complete
    store      the states
    initial    the kernel's tables of the initial states
    elsewhere  the levels that are not among `levels`, if a cluster has some
    machines   statistics of the cluster, if one took part
    cancelled  the search was stopped in the middle of a state. The events of the unfinished level
               are real, but the states that show them may be missing
    file       the states, if the search went on to disk. The store then has only level 0, and
               the others must be read with `batches`
    """

    counts: Counts
    exact: Counts
    first_hit: tuple[int, ...]
    levels: Levels
    complete: bool
    partial: bool
    limits: tuple[Stop, ...]
    seconds: float
    threads: int
    bytes: int
    load: float
    estimate: Estimate | None
    store: Store | None = field(repr=False)
    initial: InitialTables | None = field(repr=False)
    elsewhere: Elsewhere | None = field(default=None, repr=False)
    machines: Machines | None = None
    cancelled: bool = False
    file: StateFile | None = field(default=None, repr=False)

    @property
    def is_in_memory(self) -> bool:
        """True if the store has all states: none is on disk, or on another machine."""
        return self.file is None and self.elsewhere is None

    def batches(self, depth: int) -> Iterable[Sequence[Range]]:
        """Return the states at `depth` as batches of arena ranges, each valid until the next.

        The depth may be that of an unfinished level. Raises StatesLost, OutOfTime.
        """
        levels = self.levels
        file = self.file
        if file is None or depth == 0:
            return [levels.ranges(depth)]
        end = levels.within(depth + 1) if depth < len(levels) else file.count
        return file.batches(levels.within(depth), end)

    def initial_state(self, index: int) -> int:
        """Return, packed, the first initial state that the stored state at `index` represents.

        Raises OutOfTime.
        """
        store = self.store
        assert store is not None and self.initial is not None
        if not store.shape.symmetry:
            return store.state(index)
        out = state_words(0, store.shape.words)
        find = stoppable(store.program.native.function("first_initial", 4), polls=True)
        find(store.c.address, self.initial.c.address, index, ctypes.addressof(out))
        return joined(out[:-1])

    @property
    def snapshot(self) -> Snapshot:
        """The search's final counts as a progress snapshot."""
        counts = self.counts
        return Snapshot(
            distinct=counts.distinct,
            generated=counts.generated,
            depth=counts.depth,
            frontier=0,
            expanded=0,
            bytes=self.bytes,
            seconds=self.seconds,
            stored=self.levels.states,
            disk=0 if self.file is None else self.file.bytes,
        )


def memory_allowed(limits: Limits) -> int:
    """Return a search's memory budget in bytes: the limit, or most of the free memory."""
    return int(SHARE * available_memory()) if limits.memory is None else limits.memory


class BreadthFirstSearch(Searcher):
    """A native breadth-first search that runs until it is complete, decided or at a limit.

    `exact` has the counts of the finished levels, and `level_inside` the number of inside states in
    the last of them. `between_levels` is false while a level is only partly discovered. Of the
    counts, `distinct` is the inside states before symmetry reduction, and `stored` after it.

    The inherited `_run` makes kernel calls in threads, growing the store as needed, and returns
    false if a limit has ended them. `_begin_level` and `_place_level` go around it, and tell
    `levels` where in the arena the new states lie.

    decided     called after the initial states, and after every level that saw a new event
    beside      returns the bytes used outside the store, which count against the budget
    deadline    replaces `limits.seconds`, if the time began to run before this search
    checkpoint  its levels are loaded instead of searched, and new levels are written to it

    The counts, the levels as sets and the events are the same for any number of threads. A
    KeyboardInterrupt stops the threads and propagates.
    """

    def __init__(
        self,
        program: TieredCode,
        limits: Limits,
        decided: Decided,
        threads: int,
        progress: Progress | None,
        beside: Callable[[], int] = no_bytes,
        deadline: Deadline | None = None,
        checkpoint: Checkpoint | None = None,
    ) -> None:
        self.limits = limits
        self.decided = decided
        self.reports = Reports(progress)
        self.deadline = deadline or Deadline(limits.seconds)
        self.checkpoint = checkpoint
        self.first_hit = [NEVER] * program.shape.hits
        self.complete = False
        self.between_levels = True
        self.initial: InitialTables | None = None
        self.small = struct("SmallLevels")
        self.level_inside = 0
        self.most_inside = _NO_LIMIT if limits.states is None else min(limits.states, _NO_LIMIT)
        self.exact = Counts(0, 0, 0, (0,) * program.shape.actions, 0, 0)
        self._not_stepped = self.exact
        """What this store's threads never counted: loaded levels, and skipped initial states."""
        super().__init__(program, threads, memory_allowed(limits), beside)
        self.writer = Writer(checkpoint, self.pool.size) if checkpoint else None

    def close(self) -> None:
        """Stop the checkpoint writer and the search threads. The stored states remain."""
        if self.writer is not None:
            self.writer.close()
        super().close()

    # --- the search ---

    def run(
        self,
        initial: Combinations,
        pinned: Collection[Member] = (),
        has_failed: Callable[[], bool] = never,
    ) -> Explored:
        """Search level by level until everything is decided or a limit is reached.

        `initial` has the candidates for initial states, and `pinned` the members that symmetry
        reduction must not rename. `has_failed` returns true once an unexpected violation limits the
        search to about `STATES_OF_A_FAILED_CHECK` states.

        Raises NoCheckpoint.
        """
        try:
            self.open(pinned)
            self._prepare()
            goes_on = self._begin(initial)
            last_hits = None
            while goes_on:
                if self.level_inside == 0:
                    self.complete = True
                    break
                if self.first_hit != last_hits:  # only a new event can decide anything
                    last_hits = self.first_hit.copy()
                    if self.decided(last_hits):
                        break
                if has_failed():
                    if self.exact.distinct >= STATES_OF_A_FAILED_CHECK:
                        break
                    self.most_inside = min(self.most_inside, STATES_OF_A_FAILED_CHECK)
                self._stop_between_levels()
                goes_on = not self.cut and self._advance()
        except OutOfMemory:
            self._out_of_memory()
        self._written()
        return self._explored()

    @property
    def finished(self) -> int:
        """The number of levels whose states have all been discovered."""
        return len(self.levels)

    def _prepare(self) -> None:
        """Fill in `small`, the struct with which the kernel expands many levels in one call.

        The kernel returns after a level with an event that is not marked in `known`, and before one
        of at least `large` states. `log` gets the total of stored states after each level.
        """
        small = self.small
        shape = self.program.shape
        self.known = as_bytes(small.allocate("known", shape.hit_words))
        self.log = small.allocate("log", _LOG_CAPACITY)
        self.begun_counts = small.allocate("begun_counts", shape.counts_length)
        self._store.reserve(small.bytes)
        small.large = _LARGE_LEVEL if self.pool.size > 1 or self.checkpoint else _NO_LIMIT

    def _begin(self, initial: Combinations) -> bool:
        """Store the initial states; return false if a limit was reached first."""
        store = self._store
        tables = self.initial = InitialTables(initial, self.program.shape, self.most_inside)
        store.reserve(tables.bytes)
        # Skip the candidates that an exchange of two members turns into earlier ones. `arrives`
        # says that the code still changes each state before it is stored.
        if not store.shape.arrives:  # otherwise candidates are not the states that are counted
            tables.skip_images(initial.transpositions, store.group.pinned)
        first = store.workers[0].c.address
        self.levels.add_piece(0, 0)
        self.between_levels = False
        finished = self._run([partial(self._kernel, "initial", first, tables.c.address)])
        self._note_hits(self._hits(), INITIAL)
        if tables.c.transpositions:
            self._count_skipped(tables)
        # `limited` says that there are more initial states than the limit on states allows.
        if finished and tables.c.limited:
            self.cut += (Stop(StopReason.STATES, self.most_inside),)
        elif finished:
            self._end_level()
        return self.between_levels

    def _count_skipped(self, tables: InitialTables) -> None:
        """Count the initial states that were skipped by symmetry: the rest of the stored orbits."""
        counts = self._counts()
        total = counts.distinct + counts.outside
        self._not_stepped = evolve(self._not_stepped, generated=total - counts.generated)
        if self.limits.states is not None and total > self.limits.states:
            tables.c.limited = True

    def _stop_between_levels(self) -> None:
        states = self.limits.states
        steps = self.limits.depth
        if states is not None and self.exact.distinct >= states:
            self.cut += (Stop(StopReason.STATES, states),)
        if steps is not None and self.finished - 1 >= steps:
            self.cut += (Stop(StopReason.DEPTH, steps),)

    def _advance(self) -> bool:
        """Find the next level, or several small ones; return false if a limit was reached."""
        record = self._readable(len(self.levels))
        return self._search_levels() if record is None else self._read_levels(record)

    def _search_levels(self) -> bool:
        """Expand one or more levels, note their events and save them; return false at a limit."""
        first = len(self.levels)
        self.between_levels = False
        finished = self._expand()
        # If the expansion finished, the level that it discovered is already the last one.
        expanded = len(self.levels) - (2 if finished else 1)
        self._note_hits(self._hits(), expanded)
        if self.writer is not None and len(self.levels) > first:
            self._written()
            # Not only the events of this call: the level may have been begun before.
            hits = [event for event, at in enumerate(self.first_hit) if finished and at == expanded]
            self._save(
                LevelRecord(first, self.levels.sizes(first), self.level_inside, self.exact, hits)
            )
        return finished

    def _expand(self) -> bool:
        if self.levels.size(len(self.levels) - 1) >= self.small.large:
            return self._expand_together()
        return self._expand_alone()

    def _expand_together(self) -> bool:
        """Expand the last level in all threads; return false if a limit was reached."""
        self._begin_level()
        finished = self._run(self._expanding())
        self._place_level()
        if finished:
            self._end_level()
        return finished

    def _expand_alone(self) -> bool:
        """Expand consecutive small levels in one thread, within a single kernel call."""
        store = self._store
        small = self.small
        worker = store.workers[0].c
        self.job = job_of(self.levels.ranges(len(self.levels) - 1), 4096)
        small.job = self.job.address
        # The kernel must return after any level at which `run` could stop. It tests for a new event
        # and for the limit on states itself. It also returns when its log, which has an entry for
        # each level, is full, so a shorter log enforces the limit on depth.
        capacity = len(self.log)
        if self.limits.depth is not None:
            capacity = min(capacity, self.limits.depth - len(self.levels) + 1)
        if self.most_inside < _NO_LIMIT and store.shape.symmetry:
            capacity = 1  # the kernel would compare the limit with the number of representatives
        # The `begun_` fields describe the start of the current level, and the kernel renews them
        # for each level. It finds the next level's states from them, as `_place_level` does.
        small.begun_next = worker.next
        small.begun_block_end = worker.block_end
        small.begun_shared = store.c.next
        small.begun_inside = worker.inside
        # The other threads are idle, so their share of the totals is constant.
        small.others = store.inserted - worker.inserted
        small.others_inside = store.inside - worker.inside
        small.log_capacity = capacity
        small.most_inside = self.most_inside
        if self.checkpoint is not None:
            small.most_inside = min(self.most_inside, store.inside + _STATES_PER_RECORD)
        self._begin_level()
        finished = self._run([partial(self._kernel, "levels", worker.address, small.address)])
        self._place_level()
        logged = small.logged
        small.logged = 0
        self.levels.end_many(memoryview(self.log)[:logged])
        if finished:
            self._count_level(self._counts(), small.level_inside, logged)
        elif logged:  # the last of several levels was not finished: the counts of those before
            inside = small.begun_inside + small.others_inside
            counts = self._summed(self.begun_counts, self.levels.states, inside, 0)
            self._count_level(counts, small.level_inside, logged)
            self.between_levels = False
        return finished

    # --- levels ---

    def _end_level(self) -> None:
        self.levels.end(self._store.inserted)
        counts = self._counts()
        self._count_level(counts, counts.stored - self.exact.stored)

    def _count_level(self, counts: Counts, inside: int, levels: int = 1) -> None:
        """Update the counts after levels ended; the last has `inside` states in the constraint."""
        # The depth counts levels with inside states, and only the last level can have none.
        self.exact = evolve(counts, depth=self.exact.depth + levels - (not inside))
        self.level_inside = inside
        self.between_levels = True

    def _summed(self, of_first: Words, inserted: int, inside: int, depth: int) -> Counts:
        return super()._summed(of_first, inserted, inside, depth) + self._not_stepped

    def _note_hits(self, events: Iterable[int], expansion: int) -> None:
        """Record the expansion that first saw each event."""
        for event in events:
            if self.first_hit[event] == NEVER:
                self.known[event] = 0xFF  # a mask: the byte of a violation may be a line number
                self.first_hit[event] = expansion

    # --- the checkpoint ---

    def _save(self, record: LevelRecord) -> None:
        """Start writing levels that have just ended to the checkpoint."""
        assert self.writer is not None
        self.writer.write(record, self._store, [self.levels.spanning(record.first, record.end)])

    def _written(self) -> None:
        """Wait until the checkpoint has all levels that have ended."""
        if self.writer is not None:
            self.writer.wait(self._tick)

    def _grow(self) -> None:
        if self._store.has_full_dictionary:  # growing moves it while the writer may read it
            self._written()
        super()._grow()

    def _readable(self, depth: int) -> LevelRecord | None:
        """Return the checkpoint's record at `depth`, unless it is damaged or spans a limit.

        A record has the levels in `range(first, end)`, with their `sizes`, and the counts and new
        events at the end of the last. So a search cannot stop in the middle of a record.
        """
        checkpoint = self.checkpoint
        limits = self.limits
        if checkpoint is None or (record := checkpoint.at(depth)) is None:
            return None
        too_deep = limits.depth is not None and record.end - 1 > limits.depth
        too_many = self.most_inside < _NO_LIMIT and record.counts.distinct >= self.most_inside
        if len(record.sizes) > 1 and (too_deep or too_many):
            return None
        if (why := damage(checkpoint.folder, depth, record.extents)) is not None:
            checkpoint.drop(record, why)
            return None
        return record

    def _read_levels(self, record: LevelRecord) -> bool:
        assert self.checkpoint is not None
        packets = read_packets(self.checkpoint.folder, record.first, record.extents)
        if finished := self._restore(record, packets):
            self._take(record)
        return finished

    def _restore(self, record: LevelRecord, packets: Iterable[bytes]) -> bool:
        """Load previously found levels into the store; return false if a limit was reached.

        In that case none of the levels counts.
        """
        self.job = job_of([], 1)
        # Several levels are told apart only by their sizes, so their states must keep their order.
        if not self._absorb(packets, in_order=len(record.sizes) > 1):
            return False
        _, *ends = accumulate(record.sizes, initial=self.levels.states)
        self.levels.end_many(memoryview(array("Q", ends)))
        missing = record.counts - self._counts(record.counts.depth)
        assert self.levels.states == self._store.inserted and missing.distinct == 0
        self._not_stepped += missing
        return True

    def _absorb(self, packets: Iterable[bytes], *, in_order: bool) -> bool:
        """Insert the states of packets, in one thread if `in_order`; return false at a limit."""
        self._begin_level()
        if finished := self._run(self._absorbing(packets, in_order=in_order)):
            self._place_level()
        return finished

    def _take(self, record: LevelRecord) -> None:
        """Adopt the counts and events of levels that this store's threads have not searched."""
        self.exact = record.counts
        self.level_inside = record.inside
        self.between_levels = True
        # The last level has the depth `end - 1`, and was found by expanding the one before.
        self._note_hits(record.hits, record.end - 2)

    # --- progress ---

    def _expected_factor(self) -> float:
        guess = self._estimate()
        return 1.0 if guess is None else guess.factor

    def _ending(self) -> Stop | None:
        """Report progress; return the reason to stop, if interrupted or out of time."""
        if self.reports.report(self._snapshot):
            return INTERRUPTION
        if self.deadline.has_expired:
            return self.deadline.reason
        return None

    def _snapshot(self) -> Snapshot:
        counts = self._counts()
        job = self.job
        return Snapshot(
            distinct=counts.distinct,
            generated=counts.generated,
            depth=self.exact.depth + self.small.logged,
            frontier=job.total,
            expanded=min(job.cursor, job.total),
            bytes=self._store.bytes,
            seconds=time.monotonic() - self.started,
            stored=counts.stored,
            estimate=self._estimate(),
        )

    def _estimate(self) -> Estimate | None:
        levels = self.levels
        (later, now) = self._growth()

        def within(count: int) -> int:
            """Return the number of stored states in the first `count` levels."""
            entry = count - len(levels) - 1
            return levels.within(count) if entry < 0 else later[entry]

        return estimate(within, len(levels) + len(later), max(1, now))

    def _growth(self) -> tuple[Sequence[int], int]:
        """Return the state totals after each finished level not yet in `levels`, and at present."""
        written = max(0, self.small.logged - 1)  # the kernel counts an entry before it writes it
        return as_bytes(self.log).cast("q")[:written], self._store.inserted

    # --- the result ---

    def _explored(self) -> Explored:
        store = self.store
        counts = self.exact
        if store is not None and not self.between_levels:
            counts = self._cut_level()
            counts = evolve(counts, depth=self.exact.depth + (counts.stored > self.exact.stored))
        return Explored(
            counts=counts,
            exact=self.exact,
            first_hit=tuple(self.first_hit),
            levels=self.levels,
            complete=self.complete,
            partial=not self.between_levels,
            limits=self.cut,
            seconds=time.monotonic() - self.started,
            threads=self.pool.size,
            bytes=0 if store is None else store.bytes,
            load=0.0 if store is None else store.load,
            estimate=None if not self.levels or self.complete else self._estimate(),
            store=store,
            initial=self.initial,
            cancelled=self.was_cancelled,
        )

    def _cut_level(self) -> Counts:
        """Record that the search stopped within a level; return the counts including that level."""
        self.levels.cut(self._store.inserted, min(self.job.cursor, self.job.total))
        return self._counts()
