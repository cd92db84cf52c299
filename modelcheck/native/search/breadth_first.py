"""Breadth first, level by level, in native code.

A level is all states of one depth. It is expanded as a whole: states are judged
when they are discovered, steps while their level is expanded. Between levels the
search asks whether it may end. Small levels are left to the kernel, which does
many of them in one call; a large one is divided among threads.
"""

from __future__ import annotations

import ctypes
import time
from array import array
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import closing
from functools import partial
from itertools import accumulate
from typing import TypeAlias

from attrs import evolve, field

from modelcheck.analysis.members import Member
from modelcheck.lazy_attrs import frozen
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import INTERRUPTION, Limits, Stop, StopReason
from modelcheck.native.budget import OutOfMemory
from modelcheck.native.kernel.abi import struct
from modelcheck.native.memory import SHARE, Words, as_bytes, available_memory, state_words
from modelcheck.native.record import joined
from modelcheck.native.search.checkpoint import Checkpoint, Record, Writer, damage, read_packets
from modelcheck.native.search.initial import Combinations, InitialTables
from modelcheck.native.search.levels import Levels
from modelcheck.native.search.marks import Elsewhere
from modelcheck.native.search.searcher import Counts, Searcher
from modelcheck.native.search.store import SearchCode, Store, job_of
from modelcheck.native.threads import stoppable
from modelcheck.results.estimate import Estimate, estimate
from modelcheck.results.outcome import Machines
from modelcheck.results.progress import Progress, Reports, Snapshot

INITIAL = -1
"""The number of the expansion that finds the initial states."""

NEVER = -2
"""The number of an expansion that has not been."""

_LARGE_LEVEL = 1 << 12
_LOG_ROOM = 1 << 16
_STATES_A_RECORD = 1 << 20
"""Small levels are written to a checkpoint when they have about so many together."""
_TRUSTED_GROWTH = 5
_NO_LIMIT = (1 << 63) - 1


Decided: TypeAlias = Callable[[Sequence[int]], bool]
"""Whether all that was asked for is known, given the expansion that first saw each event."""


@frozen
class Explored:
    """What a search has seen.

    counts     of all that was seen; if the last level was cut, there are at least so many
    exact      of the levels that were finished
    first_hit  for each event, the number of the expansion that first saw it: d if a step from a
               state of level d did, or one of the states discovered by it; INITIAL; NEVER
    levels     the finished ones: the last may be only discovered, not expanded
    complete   every state was expanded
    partial    a level was begun and not finished; `counts` and `exact` differ
    limits     the limits that stopped it, as clauses
    bytes      allocated for states and table
    load       share of the table's slots that is in use
    estimate   of the whole search, if it is not complete
    store      the states
    initial    the kernel's tables of the initial states
    elsewhere  the levels that are not among `levels`, if a cluster has some
    machines   of the cluster, if one has taken part
    cancelled  it was ended in the middle of a state. What it saw in the unfinished level is real,
               but the states that show it may be missing
    """

    counts: Counts
    exact: Counts
    first_hit: tuple[int, ...]
    levels: Levels
    complete: bool
    partial: bool
    limits: tuple[Stop, ...]
    seconds: float
    bytes: int
    load: float
    estimate: Estimate | None
    store: Store | None = field(repr=False)
    initial: InitialTables | None = field(repr=False)
    elsewhere: Elsewhere | None = field(default=None, repr=False)
    machines: Machines | None = None
    cancelled: bool = False

    def initial_state(self, index: int) -> int:
        """The bits of the first initial state for which the stored one stands. Raises OutOfTime."""
        store = self.store
        assert store is not None and self.initial is not None
        if not store.shape.symmetry:
            return joined(store.state(index))
        out, find = (
            state_words(0, store.shape.words),
            stoppable(store.program.native.function("first_initial", 4), polls=True),
        )
        find(store.c.address, self.initial.c.address, index, ctypes.addressof(out))
        return joined(out[:-1])

    @property
    def snapshot(self) -> Snapshot:
        """How far it has come."""
        counts = self.counts
        return Snapshot(
            counts.distinct,
            counts.generated,
            counts.depth,
            0,
            0,
            self.bytes,
            self.seconds,
            stored=self.levels.states,
        )


def explore(
    program: SearchCode,
    initial: Combinations,
    limits: Limits,
    *,
    decided: Decided,
    threads: int = 1,
    progress: Progress | None = None,
    pinned: Collection[Member] = (),
) -> Explored:
    """The states reachable within the limits: see `Search`.

    pinned  members that symmetry reduction must not rename
    """
    with closing(Search(program, limits, decided, threads, progress)) as search:
        return search.run(initial, pinned)


def memory_allowed(limits: Limits) -> int:
    """The bytes that a search may take: the limit, or most of what is free."""
    return int(SHARE * available_memory()) if limits.memory is None else limits.memory


class Search(Searcher):
    """Finds the states within the limits, up to the level with which `decided` says so.

    decided     asked with the initial states, and after every level that saw something new
    beside      the bytes that the search takes beside its store; they count
    deadline    replaces `limits.seconds`, if the time began to run before this search
    checkpoint  levels that it has are read and not searched; the others are written to it

    The counts, the levels as sets and the events are the same for any number of threads. An
    interruption stops the threads and goes on.
    """

    def __init__(
        self,
        program: SearchCode,
        limits: Limits,
        decided: Decided,
        threads: int,
        progress: Progress | None,
        beside: Callable[[], int] = int,
        deadline: Deadline | None = None,
        checkpoint: Checkpoint | None = None,
    ) -> None:
        self.limits, self.decided, self.reports = limits, decided, Reports(progress)
        self.deadline = deadline or Deadline(limits.seconds)
        self.checkpoint = checkpoint
        self.first_hit = [NEVER] * program.shape.hits
        self.complete = False
        self.between_levels = True
        self.initial: InitialTables | None = None
        self.small = struct("SmallLevels")
        self.level_inside = 0
        self.exact = Counts(0, 0, 0, (0,) * program.shape.actions, 0, 0)
        self._not_stepped = self.exact
        """What this store has not counted, since levels were read."""
        super().__init__(program, threads, memory_allowed(limits), beside)
        self.writer = Writer(checkpoint, self.pool.size, self.packers) if checkpoint else None

    def close(self) -> None:
        if self.writer is not None:
            self.writer.close()
        super().close()

    # --- the search ---

    def run(self, initial: Combinations, pinned: Collection[Member] = ()) -> Explored:
        """Level by level, until everything is known or a limit is met. Raises NoCheckpoint."""
        try:
            self.open(pinned)
            self._prepare()
            goes_on, asked = self._begin(initial), None
            while goes_on:
                if self.level_inside == 0:
                    self.complete = True
                    break
                if self.first_hit != asked and self.decided(asked := self.first_hit.copy()):
                    break
                self._stop_between_levels()
                goes_on = not self.cut and self._advance()
        except OutOfMemory:
            self._out_of_memory()
        self._written()
        if self.cut and self.checkpoint is not None:
            self.checkpoint.say_what_is_kept()
        return self._explored()

    @property
    def finished(self) -> int:
        """How many levels are known as a whole."""
        return len(self.levels)

    def _prepare(self) -> None:
        small, shape = self.small, self.program.shape
        self.known = as_bytes(small.allocate("known", shape.hit_words))
        self.log = small.allocate("log", _LOG_ROOM)
        self.begun_counts = small.allocate("begun_counts", shape.counts_length)
        self._store.reserve(small.bytes)
        most = self.limits.states
        self.most_inside = _NO_LIMIT if most is None else min(most, _NO_LIMIT)
        small.large = _LARGE_LEVEL if self.pool.size > 1 or self.checkpoint else _NO_LIMIT

    def _begin(self, initial: Combinations) -> bool:
        """Whether there was room and time for all initial states: there may be too many."""
        store = self._store
        tables = self.initial = InitialTables(initial, self.program.shape, self.most_inside)
        store.reserve(tables.bytes)
        first = store.workers[0].c.address
        self.levels.add_piece(0, 0)
        self.between_levels = False
        finished = self._run([partial(self._kernel, "initial", first, tables.c.address)])
        self._note_hits(self._hits(), INITIAL)
        if finished and tables.c.limited:
            self.cut += (Stop(StopReason.STATES, self.most_inside),)
        elif finished:
            self._end_level()
        return self.between_levels

    def _stop_between_levels(self) -> None:
        states, steps = self.limits.states, self.limits.depth
        if states is not None and self.exact.distinct >= states:
            self.cut += (Stop(StopReason.STATES, states),)
        if steps is not None and self.finished - 1 >= steps:
            self.cut += (Stop(StopReason.DEPTH, steps),)

    def _advance(self) -> bool:
        """Whether there was room and time for the next level, and perhaps some after it."""
        first = len(self.levels)
        if (record := self._readable(first)) is not None:
            assert self.checkpoint is not None
            packets = read_packets(self.checkpoint.folder, first, record.extents)
            if finished := self._restore(record, packets):
                self._take(record)
            return finished
        self.between_levels = False
        if self.levels.size(first - 1) >= self.small.large:
            finished = self._expand_together()
        else:
            finished = self._expand_alone()
        news = self._note_hits(self._hits(), len(self.levels) - 1 - finished)
        if self.writer is not None and len(self.levels) > first:
            self._written()
            sizes, hits = self.levels.sizes(first), news if finished else []
            record = Record(first, sizes, self.level_inside, self.exact, hits)
            self.writer.write(record, self._store, self.levels.spanning(first, record.end))
        return finished

    def _expand_together(self) -> bool:
        self._begin_level()
        finished = self._run(self._expanding())
        self._place_level()
        if finished:
            self._end_level()
        return finished

    def _expand_alone(self) -> bool:
        """Levels in one thread, as many as the kernel does without asking."""
        store, small = self._store, self.small
        worker = store.workers[0].c
        self.job = job_of(self.levels.ranges(len(self.levels) - 1), 4096)
        small.job = self.job.address
        room = len(self.log)
        if self.limits.depth is not None:
            room = min(room, self.limits.depth - len(self.levels) + 1)
        if self.limits.states is not None and store.shape.symmetry:
            room = 1  # the kernel would compare the limit with the number of representatives
        small.begun_next, small.begun_block_end = worker.next, worker.block_end
        small.begun_shared = store.c.next
        small.begun_inside = worker.inside
        small.others = store.inserted - worker.inserted
        small.others_inside = store.inside - worker.inside
        small.log_capacity, small.most_inside = room, self.most_inside
        if self.checkpoint is not None:
            small.most_inside = min(self.most_inside, store.inside + _STATES_A_RECORD)
        self._begin_level()
        finished = self._run([partial(self._kernel, "levels", worker.address, small.address)])
        self._place_level()
        logged, small.logged = small.logged, 0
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
        """Levels have ended, the last with so many stored states within the constraint."""
        self.exact = evolve(counts, depth=self.exact.depth + levels - (not inside))
        self.level_inside, self.between_levels = inside, True

    def _summed(self, of_first: Words, inserted: int, inside: int, depth: int) -> Counts:
        return super()._summed(of_first, inserted, inside, depth) + self._not_stepped

    def _note_hits(self, events: Iterable[int], expansion: int) -> list[int]:
        """Those of the events that no expansion before has seen."""
        news = [event for event in events if self.first_hit[event] == NEVER]
        for event in news:
            self.known[event], self.first_hit[event] = 1, expansion
        return news

    # --- the checkpoint ---

    def _written(self) -> None:
        """Wait until the checkpoint has all levels that have ended."""
        if self.writer is not None:
            self.writer.wait(self._tick)

    def _make_room(self) -> None:
        if self._store.has_full_dictionary:  # it will move, and the writer reads it
            self._written()
        super()._make_room()

    def _readable(self, depth: int) -> Record | None:
        """The record for a depth, unless it is damaged or a limit lies among its levels."""
        checkpoint, limits = self.checkpoint, self.limits
        if checkpoint is None or (record := checkpoint.at(depth)) is None:
            return None
        too_deep = limits.depth is not None and record.end - 1 > limits.depth
        too_many = limits.states is not None and record.counts.distinct >= limits.states
        if len(record.sizes) > 1 and (too_deep or too_many):
            return None
        if (why := damage(checkpoint.folder, depth, record.extents)) is not None:
            checkpoint.drop(record, why)
            return None
        return record

    def _restore(self, record: Record, packets: Iterable[bytes]) -> bool:
        """Store levels that were found before. If a limit is met, none of them counts."""
        self.job = job_of([], 1)
        self._begin_level()
        if not self._run(self._absorbing(packets, in_order=len(record.sizes) > 1)):
            return False
        self._place_level()
        _, *ends = accumulate(record.sizes, initial=self.levels.states)
        self.levels.end_many(memoryview(array("Q", ends)))
        missing = record.counts - self._counts(record.counts.depth)
        assert self.levels.states == self._store.inserted and missing.distinct == 0
        self._not_stepped += missing
        return True

    def _take(self, record: Record) -> None:
        self.exact, self.level_inside, self.between_levels = record.counts, record.inside, True
        self._note_hits(record.hits, record.end - 2)

    # --- progress ---

    def _expected_seconds(self) -> float:
        guess = self._estimate()
        growth = 1 if guess is None else min(max(1, guess.factor / 2), _TRUSTED_GROWTH)
        return super()._expected_seconds() * growth

    def _ending(self) -> Stop | None:
        """Time is up, or whoever waits has had enough."""
        if self.reports.report(self._snapshot):
            return INTERRUPTION
        if self.deadline.has_expired:
            return self.deadline.reason
        return None

    def _snapshot(self) -> Snapshot:
        counts, job = self._counts(), self.job
        return Snapshot(
            counts.distinct,
            counts.generated,
            self.exact.depth + self.small.logged,
            job.total,
            min(job.cursor, job.total),
            self._store.bytes,
            time.monotonic() - self.started,
            stored=counts.stored,
            estimate=self._estimate(),
        )

    def _estimate(self) -> Estimate | None:
        levels, (later, now) = self.levels, self._growth()

        def within(count: int) -> int:
            entry = count - len(levels) - 1
            return levels.within(count) if entry < 0 else later[entry]

        return estimate(within, len(levels) + len(later), max(1, now))

    def _growth(self) -> tuple[Sequence[int], int]:
        """The number of states after each finished level that `levels` lacks, and now."""
        return as_bytes(self.log).cast("q")[: self.small.logged], self._store.inserted

    # --- the result ---

    def _explored(self) -> Explored:
        store, counts = self.store, self.exact
        if store is not None and not self.between_levels:
            counts = self._cut_level()
            counts = evolve(counts, depth=self.exact.depth + (counts.stored > self.exact.stored))
        return Explored(
            counts,
            self.exact,
            tuple(self.first_hit),
            self.levels,
            self.complete,
            not self.between_levels,
            self.cut,
            time.monotonic() - self.started,
            0 if store is None else store.bytes,
            0.0 if store is None else store.load,
            None if not self.levels or self.complete else self._estimate(),
            store,
            self.initial,
            cancelled=self.was_cancelled,
        )

    def _cut_level(self) -> Counts:
        """The search ends within a level; the counts with what was found of it."""
        self.levels.cut(self._store.inserted, min(self.job.cursor, self.job.total))
        return self._counts()
