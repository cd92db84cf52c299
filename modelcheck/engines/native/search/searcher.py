"""Runs the search kernel in threads over a state store, for a local search or a cluster's worker.

The kernel allocates no memory. A call returns when it is done, when the store must grow, or when
Python has set the flag `stop`, for instance to switch to optimised code. `Searcher.run` deals with
the cause and repeats the call. Meanwhile the waiting thread calls `tick`, which watches time and
memory.
"""

from __future__ import annotations

import operator
import sys
import threading
import time
from array import array
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from itertools import accumulate
from math import inf

from modelcheck.core.analysis.members import Member
from modelcheck.core.results.reasons import Stopped
from modelcheck.core.results.word_steps import word_steps
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.kernel.abi import KernelStatus
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.memory import Words
from modelcheck.engines.native.record import joined
from modelcheck.engines.native.search.advance import FINISHED, FOUND_ENOUGH, FULL, Advance, Ended
from modelcheck.engines.native.search.levels import Levels, Range, length, without
from modelcheck.engines.native.search.marks import StatesLost
from modelcheck.engines.native.search.packets import Absorbing, packed
from modelcheck.engines.native.search.store import RebuildStopped, Store, job_of, threads_that_fit
from modelcheck.engines.native.threads import ThreadPool, stoppable
from modelcheck.engines.native.tier_up import TieredCode, TierUp, stop_optimising
from modelcheck.support.callbacks import do_nothing, no_bytes
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import INTERRUPTION, Stop, StopReason
from modelcheck.support.stopping import OutOfTime

PAUSED = Stopped(())
"""The result of `Searcher.run` after the flag `pause` was set, as only a cluster's worker does."""

_PATIENCE_SECONDS = 0.2
"""How long stopping threads get to finish their current states before they are cancelled."""


@frozen
class Counts:
    """The numbers of states, steps and levels that a search has found.

    distinct   states within the constraint
    outside    states that violate it
    generated  initial states and enabled action instances, including duplicates
    enabled    the enabled instances of each action, followed by the counts of states at limits
    depth      the number of levels that have states within the constraint
    stored     states within the constraint, after symmetry reduction
    """

    distinct: int
    outside: int
    generated: int
    enabled: tuple[int, ...]
    depth: int
    stored: int

    @staticmethod
    def zero(actions: int) -> Counts:
        """Return the counts of a search that has found nothing; `enabled` has `actions` entries."""
        return Counts(0, 0, 0, (0,) * actions, 0, 0)

    def work(self, config: KernelConfig) -> int:
        """Return the work that these counts have taken, in word steps."""
        members = config.symmetry.members
        return word_steps(self.generated, self.stored, self.distinct, config.words, members)

    def __add__(self, other: Counts) -> Counts:
        return self._with(other, operator.add)

    def __sub__(self, other: Counts) -> Counts:
        return self._with(other, operator.sub)

    def _with(self, other: Counts, combine: Callable[[int, int], int]) -> Counts:
        return Counts(
            combine(self.distinct, other.distinct),
            combine(self.outside, other.outside),
            combine(self.generated, other.generated),
            tuple(map(combine, self.enabled, other.enabled, strict=False)),
            combine(self.depth, other.depth),
            combine(self.stored, other.stored),
        )


class Searcher:
    """The threads and the state store of one machine. Its owner decides which levels to expand.

    After `open`, a level is made by `begin_level`, then `run` with the calls of `expanding` or
    `absorbing`, then `place_level` and `end_level`.

    budget           the bytes allowed for the store and for what `beside` reports, together
    beside           returns the bytes that are in use outside the store
    ending           returns the reason why the search must stop now, or None
    expected_factor  returns the estimated size of the whole search, divided by its size so far
    before_growth    called before the store grows, while no thread runs; may raise OutOfMemory
    on_tick          called about 20 times a second while the threads run
    """

    def __init__(
        self,
        program: TieredCode,
        threads: int,
        budget: int,
        *,
        beside: Callable[[], int] = no_bytes,
        ending: Callable[[], Stop | None] = lambda: None,
        expected_factor: Callable[[], float] = lambda: 1.0,
        before_growth: Callable[[], object] = do_nothing,
        on_tick: Callable[[], object] = do_nothing,
    ) -> None:
        self.program = program
        self.budget = budget
        self.beside = beside
        self._ending = ending
        self._expected_factor = expected_factor
        self._before_growth = before_growth
        self._on_tick = on_tick
        self._started = time.monotonic()
        threads = min(threads, threads_that_fit(program.config, budget))
        self.pool = ThreadPool(threads, self._stop, self.tick)
        self.tier_up = TierUp(budget, [program], self._stop)  # the next call has the new code
        self._store: Store | None = None
        self.levels = Levels()
        self.job = job_of([], 1)
        self.was_cancelled = False
        """True if the search stopped within a state, so its last level cannot be resumed."""
        self._was_interrupted = False
        self._is_growing = False
        self._cancel_at = inf
        self._correction = Counts.zero(program.config.actions)
        # The parts of the arena that were free when the current level began.
        self._blocks: list[Range] = []
        self._unreserved = 0

    def open(self, pinned: Collection[Member] = ()) -> None:
        """Allocate the search's state store. Raises OutOfMemory."""
        self._store = Store(self.program, self.pool.size, self.budget, pinned)

    def close(self) -> None:
        """Stop the search threads. The stored states remain."""
        self.tier_up.charge()
        if self._was_interrupted or sys.exception() is not None:
            stop_optimising()  # the user expects that nothing keeps running
        self.pool.close()

    @property
    def is_open(self) -> bool:
        """True once the store has been allocated."""
        return self._store is not None

    @property
    def store(self) -> Store:
        """The stored states. The searcher must be open."""
        assert self._store is not None
        return self._store

    @property
    def seconds(self) -> float:
        """The time since the search began."""
        return time.monotonic() - self._started

    # --- memory ---

    @property
    def memory_limit(self) -> Stop:
        """The limit to report if FULL ends the search."""
        return Stop(StopReason.MEMORY, self.budget)

    def is_full(self) -> bool:
        """Return true if more memory is in use than the budget allows."""
        return self._store is not None and self._store.bytes + self.beside() > self.budget

    def lower_budget(self, most: int) -> None:
        """Reduce the budget to at most `most` bytes."""
        self.budget = self.store.budget = min(self.budget, most)

    # --- levels ---

    def begin_level(self) -> None:
        """From here on, new states belong to the next level."""
        store = self.store
        self._blocks = store.unused()
        self._unreserved = store.c.next

    def place_level(self) -> None:
        """Record in `levels` the arena ranges of the states found since the level began."""
        store = self.store
        count = self.levels.states
        # Each thread fills a block of its own, and keeps the rest of it for the next level, so a
        # level is not contiguous. But states never move: those of this level are exactly at the
        # indices that were free when it began, and are not free now.
        free_before = [*self._blocks, (self._unreserved, store.c.next)]
        for first, end in without(free_before, store.unused()):
            self.levels.add_piece(count, first)
            count += end - first
        assert count == store.inserted

    def end_level(self) -> None:
        """Finish a level that has all states stored since the last one."""
        self.levels.end(self.store.inserted)

    def end_loaded_levels(self, sizes: Sequence[int], counts: Counts) -> None:
        """Finish levels whose states were absorbed; `counts` are the search's after the last."""
        _, *ends = accumulate(sizes, initial=self.levels.states)
        self.levels.end_many(memoryview(array("Q", ends)))
        missing = counts - self.counts(counts.depth)
        assert self.levels.states == self.store.inserted and missing.distinct == 0
        self.correct_counts(missing)

    def cut_level(self) -> None:
        """Record in `levels` that the search stopped in the middle of the current level."""
        self.levels.cut(self.store.inserted, self.expanded)

    # --- work for the threads ---

    def set_job(self, ranges: Sequence[Range], chunk: int = 1) -> None:
        """Choose the states that the kernel expands next, `chunk` at a time in each thread."""
        self.job = job_of(ranges, chunk)

    @property
    def expanded(self) -> int:
        """The number of the job's states that the threads have taken."""
        job = self.job
        return int(min(job.cursor, job.total))

    def expanding(self, ranges: Sequence[Range]) -> list[Callable[[], int]]:
        """Return one call per thread; together they expand the states in the arena ranges."""
        self.set_job(ranges, min(4096, max(32, length(ranges) // (16 * self.pool.size))))
        job = self.job.address
        return [partial(self.kernel, "expand", w.c.address, job) for w in self.store.workers]

    def absorbing(
        self, packets: Iterable[bytes], *, in_order: bool = False
    ) -> Sequence[Callable[[], int]]:
        """Return one call per thread that inserts the packets' states; only one if `in_order`."""
        shared = Absorbing(self.store, packets)
        return [partial(shared.absorb, w) for w in self.store.workers[: 1 if in_order else None]]

    def packed(self, first: int, end: int) -> Iterable[bytes]:
        """Pack the states of the levels in `range(first, end)`."""
        return packed(self.store, self.levels.spanning(first, end), self.pool)

    # --- counts ---

    def counts(self, depth: int = 0) -> Counts:
        """Return the counts of all that has been found, in an unfinished level too."""
        store = self.store
        return self.summed(store.workers[0].counts, store.inserted, store.inside, depth)

    def summed(self, of_first: Words, inserted: int, inside: int, depth: int) -> Counts:
        """Add the given counters of the first thread to those of the other threads."""
        (first, *others) = self.store.workers
        # A thread has the counters of `Counts.enabled`, and then two for the states outside and
        # inside the constraint, which only symmetry reduction needs. Each has `size` words.
        size = self.program.config.symmetry.count_words
        rows = [of_first, *(worker.counts for worker in others)]
        starts = range(0, len(of_first), size)
        totals = [sum(joined(row[start : start + size]) for row in rows) for start in starts]
        *enabled, outside, distinct = totals
        if not self.program.config.symmetry:
            outside = inserted - inside
            distinct = inside
        steps = sum(enabled[: len(enabled) - self.program.config.limits])
        counts = Counts(distinct, outside, first.c.generated + steps, tuple(enabled), depth, inside)
        return counts + self._correction

    def correct_counts(self, difference: Counts) -> None:
        """Add `difference` to all later counts, for steps that the threads skip or repeat."""
        self._correction += difference

    def hits(self) -> list[int]:
        """Return the events that some thread has seen."""
        columns = zip(*(w.hits for w in self.store.workers), strict=True)
        return [event for event, seen in enumerate(columns) if any(seen)]

    # --- native calls ---

    def kernel(self, name: str, *arguments: int) -> int:
        """Call the named function of the kernel in this thread. Raises OutOfTime."""
        return stoppable(self.program.native.function(name, len(arguments)))(*arguments)

    def run(self, calls: Sequence[Callable[[], int]]) -> Advance:
        """Run each call in its own thread, and repeat it until it is done, growing the store.

        After FULL or PAUSED, the same calls can resume.
        """
        store = self.store
        left = list(calls)
        store.c.pause = 0
        # A call keeps its position in the kernel's structs, and rolls back the counts of a batch
        # that it abandons (invariant 4 of `kernel/search.c`). So repeating it neither skips a state
        # nor counts one twice, even with newly optimised code.
        while left:
            # `tick` is called only during a long call, and a search may have none but short ones.
            self.tier_up.tick()
            store.use_latest_code()
            store.c.stop = 0
            store.c.alone = int(len(calls) == 1)
            if store.c.pause:
                return PAUSED
            if (stop := self.ending()) is not None:
                return Stopped((stop,))
            if self.is_full():
                return FULL
            assert store.sound, "the table lacks states: to go on would count some twice"
            try:
                statuses = self.pool.run(left)
            except OutOfTime:
                if (stop := self.ending()) is None:  # it was a `tick` that raised it
                    raise
                self._forget_unchecked()
                return Stopped((stop,))
            left = [
                c for c, status in zip(left, statuses, strict=True) if status != KernelStatus.DONE
            ]
            # All threads have returned, so the table can be replaced without a lock.
            if KernelStatus.NEED_CAPACITY in statuses:
                try:
                    self._grow()
                except OutOfMemory:
                    return FULL
        return FINISHED

    def in_parallel[T](
        self, work: Callable[[int, T], object], items: Iterable[T], threads: int | None = None
    ) -> None:
        """Call `work(thread, item)` once for each item, and report progress meanwhile.

        Threads are numbered from 0, and by default all take part. They return between items when
        `store.c.stop` is set, and go on with the rest unless a limit was reached. Raises Ended.
        """
        store = self.store
        left = iter(items)
        lock = threading.Lock()

        def take(thread: int) -> int:
            while not store.c.stop:
                with lock:
                    item = next(left, None)
                if item is None:
                    return KernelStatus.DONE
                try:
                    work(thread, item)
                except StatesLost:
                    self._stop()
                    raise
            return KernelStatus.STOPPED

        calls = [partial(take, thread) for thread in range(threads or self.pool.size)]
        store.c.alone = int(len(calls) == 1)
        while (stop := self.ending()) is None:
            store.use_latest_code()
            store.c.stop = 0
            try:
                if KernelStatus.STOPPED not in self.pool.run(calls):
                    return
            except OutOfTime:
                if (stop := self.ending()) is None:  # it was a `tick` that raised it
                    raise
                self.was_cancelled = True
                break
        raise Ended(stop)

    def _grow(self) -> None:
        """Make space for the calls to go on. Raises OutOfMemory."""
        self.store.c.stop = 0
        self._is_growing = True
        try:
            self._before_growth()
            self.store.ensure_capacity(self.pool)
        except RebuildStopped:
            # The table is now incomplete. But during growth `tick` stops the threads only to end
            # the search, so `run` returns before it uses the table.
            pass
        finally:
            self._is_growing = False

    def _forget_unchecked(self) -> None:
        """After a cancellation, drop the states that were stored but not yet checked.

        The table still refers to them, so nothing more may be looked up or inserted.
        """
        self.was_cancelled = True
        self.store.sound = False
        for worker in self.store.workers:
            worker.c.next = worker.c.checked

    # --- stopping ---

    def ending(self) -> Stop | None:
        """Return the reason why the search must stop now, or None if it may continue."""
        stop = self._ending()
        if stop == INTERRUPTION:
            self._was_interrupted = True
        return stop

    def tick(self) -> None:
        """Stop the threads if time or memory has run out. Call it regularly while waiting."""
        self._on_tick()
        if not self._is_growing:  # otherwise the table would be left half filled
            self.tier_up.tick(self._expected_factor())
            if self.is_full():
                self._stop()
        if (stop := self._ending()) is None:
            return
        self._stop()
        if stop != FOUND_ENOUGH:  # a cancellation may drop the very state that was found
            self._cancel_at = min(self._cancel_at, time.monotonic() + _PATIENCE_SECONDS)
            if time.monotonic() > self._cancel_at:
                self.pool.cancellation.cancel()

    def _stop(self) -> None:
        if self._store is not None:
            self._store.c.stop = 1
