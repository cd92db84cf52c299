"""The levels of a search in this machine's memory, where every search begins.

The kernel expands many small levels in one call. A large level is divided among the threads.
"""

from __future__ import annotations

from array import array
from collections.abc import Callable, Collection, Iterable
from functools import partial

from attrs import evolve

from modelcheck.core.analysis.members import Member
from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import Stopped
from modelcheck.engines.native.kernel.abi import struct
from modelcheck.engines.native.memory import SHARE, as_bytes, available_memory
from modelcheck.engines.native.search.advance import FINISHED, FULL, NO_LIMIT, Advance
from modelcheck.engines.native.search.checkpoint import Checkpoint, LevelRecord
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.initial import Combinations, InitialTables
from modelcheck.engines.native.search.saved_levels import SavedLevels
from modelcheck.engines.native.search.searcher import Counts, Searcher
from modelcheck.engines.native.search.tally import NEVER, LevelTally
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.limits import Limits, Stop, StopReason

_LARGE_LEVEL = 1 << 12
_LARGE_LEVEL_ALONE = 1 << 15
"""One thread gains nothing from a call for each level, but a trace gains `from_discoverer`."""
_LOG_CAPACITY = 1 << 16
_STATES_PER_RECORD = 1 << 20
"""Small levels are written to the checkpoint together once they hold about this many states."""


def memory_allowed(limits: Limits) -> int:
    """Return a search's memory budget in bytes: the limit, or most of the free memory."""
    return int(SHARE * available_memory()) if limits.memory is None else limits.memory


class MemoryLevelStore:
    """The `LevelStore` that keeps all states in memory.

    A store that takes over from it goes on to use its `tally`, `searcher` and `saved`.

    beside, ending  see `Searcher`
    full_at         `advance` returns FULL instead of expanding a level of this many states
    """

    def __init__(
        self,
        program: TieredCode,
        tally: LevelTally,
        limits: Limits,
        threads: int,
        checkpoint: Checkpoint | None,
        *,
        beside: Callable[[], int],
        ending: Callable[[], Stop | None],
        full_at: int,
    ) -> None:
        self.tally = tally
        self.limits = limits
        self._full_at = full_at
        self.initial: InitialTables | None = None
        self._peak: tuple[int, float] | None = None  # the bytes and the load before `drop_table`
        self._small = struct("SmallLevels")
        self.searcher = Searcher(
            program,
            threads,
            memory_allowed(limits),
            beside=beside,
            ending=ending,
            expected_factor=self._expected_factor,
            before_growth=self._before_growth,
        )
        self.saved = SavedLevels(checkpoint, self.searcher, limits.depth)

    def close(self) -> None:
        """Stop the checkpoint writer and the search threads. The stored states remain."""
        self.saved.close()
        self.searcher.close()

    def _before_growth(self) -> None:
        if self.searcher.store.has_full_dictionary:  # growing moves it while the writer may read it
            self.saved.wait()

    # --- the initial states ---

    def begin(self, initial: Combinations, pinned: Collection[Member], most_states: int) -> Advance:
        """Allocate the store, and find level 0: the initial states. Raises OutOfMemory."""
        searcher = self.searcher
        searcher.open(pinned)
        self._prepare_small_levels()
        store = searcher.store
        tables = self.initial = InitialTables(initial, store.config, most_states)
        store.reserve(tables.bytes)
        # Skip the candidates that an exchange of two members turns into earlier ones. `arrives`
        # says that the code still changes each state before it is stored.
        if not store.config.arrives:  # otherwise candidates are not the states that are counted
            tables.skip_images(initial.transpositions, store.group.pinned)
        first = store.workers[0].c.address
        searcher.levels.add_piece(0, 0)
        self.tally.begin_level()
        result = searcher.run([partial(searcher.kernel, "initial", first, tables.c.address)])
        self.tally.note(searcher.hits())
        if tables.c.transpositions:
            self._count_skipped(tables)
        if result is not FINISHED:
            return result
        if tables.c.limited:  # there are more initial states than the limit on states allows
            return Stopped((Stop(StopReason.STATES, most_states),))
        self.end_level()
        return FINISHED

    def _count_skipped(self, tables: InitialTables) -> None:
        """Count the initial states that were skipped by symmetry: the rest of the stored orbits."""
        counts = self.searcher.counts()
        total = counts.distinct + counts.outside
        skipped = evolve(Counts.zero(len(counts.enabled)), generated=total - counts.generated)
        self.searcher.correct_counts(skipped)
        if self.limits.states is not None and total > self.limits.states:
            tables.c.limited = True

    # --- further levels ---

    @property
    def is_level_too_large(self) -> bool:
        """True if the last level has `full_at` states or more."""
        return self.searcher.levels.last_size >= self._full_at

    def advance(self, most_states: int) -> Advance:
        """Load the next levels from the checkpoint, or expand the last one. See `LevelStore`."""
        if self.is_level_too_large:
            return FULL
        if (record := self.saved.next_record(most_states)) is None:
            return self._expand(most_states)
        result = self.load(record, self.saved.packets(record))
        if result is FINISHED:
            self.tally.adopt(record)
        return result

    def load(self, record: LevelRecord, packets: Iterable[bytes]) -> Advance:
        """Store levels that were found elsewhere, without entering them in the tally."""
        self.searcher.set_job([])
        self.searcher.begin_level()
        result = self.searcher.run(self.searcher.absorbing(packets, in_order=record.is_ordered))
        if result is FINISHED or result is FULL:  # a move to disk must find what has been read
            self.searcher.place_level()
        if result is FINISHED:
            self.searcher.end_loaded_levels(record.sizes, record.counts)
        return result

    def _expand(self, most_states: int) -> Advance:
        """Expand one or more levels, note their events, and save those that were finished."""
        levels = self.searcher.levels
        first = len(levels)
        self.tally.begin_level()
        if levels.last_size >= self._small.large:
            result = self._expand_together()
        else:
            result = self._expand_alone(most_states)
        self.tally.note(self.searcher.hits())
        if self.saved.checkpoint is not None and len(levels) > first:
            record = self.tally.record(levels.sizes(first))
            self.saved.save(record, [levels.spanning(first, len(levels))])
        return result

    def _expand_together(self) -> Advance:
        """Expand the last level in all threads."""
        searcher = self.searcher
        searcher.begin_level()
        calls = searcher.expanding(searcher.levels.last_ranges)
        job = searcher.job
        filled = job.allocate("filled", job.total // job.chunk + 1)
        result = searcher.run(calls)
        searcher.levels.note_discoveries(job.chunk, array("Q", bytes(filled)))
        searcher.place_level()
        if result is FINISHED:
            self.end_level()
        return result

    def end_level(self) -> None:
        """Finish a level that has all states stored since the last one, and count it."""
        self.searcher.end_level()
        self.tally.end_level(self.searcher.counts())

    # --- small levels ---

    def _prepare_small_levels(self) -> None:
        """Fill in `_small`, the struct with which the kernel expands many levels in one call.

        The kernel returns after a level with an event that is not marked in `known`, and before one
        of at least `large` states. `log` gets the total of stored states after each level.
        """
        store = self.searcher.store
        self._known = as_bytes(self._small.allocate("known", store.config.hit_words))
        self._log = self._small.allocate("log", _LOG_CAPACITY)
        self._begun_counts = self._small.allocate("begun_counts", store.config.counts_length)
        store.reserve(self._small.bytes)
        needs_each_level = self.searcher.pool.size > 1 or self.saved.checkpoint is not None
        large = _LARGE_LEVEL if needs_each_level else _LARGE_LEVEL_ALONE
        self._small.large = min(large, self._full_at)

    def _expand_alone(self, most_states: int) -> Advance:
        """Expand consecutive small levels in one thread, within a single kernel call."""
        searcher = self.searcher
        first = searcher.store.workers[0].c.address
        searcher.set_job(searcher.levels.last_ranges, 4096)
        self._describe_start()
        self._describe_end(most_states)
        searcher.begin_level()
        result = searcher.run([partial(searcher.kernel, "levels", first, self._small.address)])
        searcher.place_level()
        logged = self._small.logged
        self._small.logged = 0
        searcher.levels.end_many(memoryview(self._log)[:logged])
        if result is FINISHED:
            self.tally.end_levels(logged, searcher.counts(), self._small.level_inside)
        elif logged:  # the last of several levels was not finished: the counts of those before
            inside = self._small.begun_inside + self._small.others_inside
            counts = searcher.summed(self._begun_counts, searcher.levels.states, inside, 0)
            self.tally.end_levels(logged, counts, self._small.level_inside)
            self.tally.begin_level()
        return result

    def _describe_start(self) -> None:
        """Tell the kernel which states to expand first, and what the store holds now."""
        store = self.searcher.store
        worker = store.workers[0].c
        self._small.job = self.searcher.job.address
        # The `begun_` fields describe the start of the current level, and the kernel renews them
        # for each level. It finds the next level's states from them, as `place_level` does.
        self._small.begun_next = worker.next
        self._small.begun_block_end = worker.block_end
        self._small.begun_shared = store.c.next
        self._small.begun_inside = worker.inside
        # The other threads are idle, so their share of the totals is constant.
        self._small.others = store.inserted - worker.inserted
        self._small.others_inside = store.inside - worker.inside

    def _describe_end(self, most_states: int) -> None:
        """Make the kernel return after any level at which the search could end.

        It tests for a new event and for the limit on states itself. It also returns when its log,
        which has an entry for each level, is full, so a shorter log enforces the limit on depth.
        """
        store = self.searcher.store
        for event, expansion in enumerate(self.tally.first_hit):
            if expansion != NEVER:
                self._known[event] = 0xFF  # a mask: the byte of a violation may be a line number
        capacity = len(self._log)
        if self.limits.depth is not None:
            capacity = min(capacity, self.limits.depth - self.tally.levels)
        if most_states < NO_LIMIT and store.config.symmetry:
            capacity = 1  # the kernel would compare the limit with the number of representatives
        self._small.log_capacity = capacity
        self._small.most_inside = most_states
        if self.saved.checkpoint is not None:
            self._small.most_inside = min(most_states, store.inside + _STATES_PER_RECORD)

    # --- progress and the result ---

    def snapshot(self) -> Snapshot:
        """Return a progress report."""
        counts = self.searcher.counts()
        return Snapshot(
            distinct=counts.distinct,
            generated=counts.generated,
            depth=self.tally.exact.depth + self._small.logged,
            frontier=self.searcher.job.total,
            expanded=self.searcher.expanded,
            bytes=self.searcher.store.bytes,
            seconds=self.searcher.seconds,
            stored=counts.stored,
            estimate=self.estimate(),
        )

    def estimate(self) -> Estimate | None:
        """Return the estimated size of the whole search, if there are enough levels for that."""
        written = max(0, self._small.logged - 1)  # the kernel counts an entry before it writes it
        later = as_bytes(self._log).cast("q")[:written]
        return self.searcher.levels.estimate(later, self.searcher.store.inserted)

    def _expected_factor(self) -> float:
        guess = self.estimate()
        return 1.0 if guess is None else guess.factor

    def cut_level(self) -> Counts:
        """End the search within an unfinished level; return the counts including that level."""
        self.searcher.cut_level()
        return self.searcher.counts()

    def drop_table(self) -> None:
        """Free the hash table, after which this store cannot advance."""
        store = self.searcher.store
        self._peak = (store.bytes, store.load)
        store.drop_table()

    def conclude(self, explored: Explored) -> Explored:
        """Return the search's result, with the memory that a dropped hash table took."""
        if self._peak is None:
            return explored
        size, load = self._peak
        return evolve(explored, bytes=max(explored.bytes, size), load=load)
