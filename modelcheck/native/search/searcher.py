"""A store and its threads: runs the kernel, makes room for it, and sums what it has counted."""

from __future__ import annotations

import operator
import time
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from math import inf

from modelcheck.analysis.members import Member
from modelcheck.lazy_attrs import frozen
from modelcheck.model.limits import Stop, StopReason
from modelcheck.model.stopping import OutOfTime
from modelcheck.native.budget import OutOfMemory
from modelcheck.native.kernel.abi import Status
from modelcheck.native.memory import Words
from modelcheck.native.record import joined
from modelcheck.native.search.levels import Levels, Range
from modelcheck.native.search.packets import Absorbing, Packers, packed
from modelcheck.native.search.store import SearchCode, Stopped, Store, job_of
from modelcheck.native.search.tier_up import TierUp
from modelcheck.native.threads import ThreadPool, stoppable

_PATIENCE_SECONDS = 0.2
"""How long threads that are to end get to finish their states, before they are cancelled."""


@frozen
class Counts:
    """What was counted.

    distinct   states within the constraint
    outside    states that violate it
    generated  initial states and enabled instances, with repetitions
    enabled    of each action, its enabled instances; then the states at limits
    depth      how many levels have states within the constraint
    stored     states within the constraint, up to renaming
    """

    distinct: int
    outside: int
    generated: int
    enabled: tuple[int, ...]
    depth: int
    stored: int

    def __add__(self, other: Counts) -> Counts:
        return self._with(other, operator.add)

    def __sub__(self, other: Counts) -> Counts:
        return self._with(other, operator.sub)

    def _with(self, other: Counts, combine: Callable[[int, int], int]) -> Counts:
        return Counts(
            combine(self.distinct, other.distinct),
            combine(self.outside, other.outside),
            combine(self.generated, other.generated),
            tuple(map(combine, self.enabled, other.enabled)),
            combine(self.depth, other.depth),
            combine(self.stored, other.stored),
        )


class Searcher:
    """Finds states, level by level. A subclass says which, and when to end.

    budget  bytes that the store and what is `beside` it may take
    cut     the limits that were met, as clauses
    """

    def __init__(
        self, program: SearchCode, threads: int, budget: int, beside: Callable[[], int] = int
    ) -> None:
        self.program, self.budget, self.beside = program, budget, beside
        self.started = time.monotonic()
        self.pool = ThreadPool(threads, self._stop, self._tick)
        self.tier_up = TierUp(program, budget)
        self.store: Store | None = None
        self.levels, self.packers = Levels(), Packers(program.shape.words)
        self.job = job_of([], 1)
        self.cut: tuple[Stop, ...] = ()
        self.growing = False
        self.was_cancelled = False
        """It has ended in the middle of a state, so the last level cannot be stepped again."""
        self._cancel_at = inf
        self._blocks: list[Range] = []
        self._unreserved = 0

    def open(self, pinned: Collection[Member] = ()) -> None:
        """Allocate the store. Raises OutOfMemory."""
        self.store = Store(self.program, self.pool.size, self.budget, pinned)

    def close(self) -> None:
        """End the threads. The store stays."""
        self.tier_up.close()
        self.pool.close()

    @property
    def _store(self) -> Store:
        assert self.store is not None
        return self.store

    # --- levels ---

    def _begin_level(self) -> None:
        """From here on, new states belong to the next level."""
        store = self._store
        self._blocks = [(w.c.next, w.c.block_end) for w in store.workers]
        self._unreserved = store.c.next

    def _place_level(self) -> None:
        """Tell `levels` where the states lie that were found since the level began."""
        store, begun = self._store, self._unreserved
        rests, found = [], []
        for (next_, end), worker in zip(self._blocks, store.workers, strict=True):
            now, now_end = worker.c.next, worker.c.block_end
            if now_end == end:
                found.append((next_, now))
            else:
                found.append((next_, end))
                rests.append((now, now_end))
        for first, end in sorted(rests):
            found.append((begun, first))
            begun = end
        found.append((begun, store.c.next))
        count = self.levels.states
        for first, end in sorted(found):
            if first < end:
                self.levels.add_piece(count, first)
                count += end - first
        assert count == store.inserted

    def _expanding(self) -> list[Callable[[], int]]:
        """For each thread a call that steps states of the last level."""
        last = len(self.levels) - 1
        chunk = min(4096, max(32, self.levels.size(last) // (16 * self.pool.size)))
        self.job = job_of(self.levels.ranges(last), chunk)
        job = self.job.address
        return [partial(self._kernel, "expand", w.c.address, job) for w in self._store.workers]

    def _absorbing(
        self, packets: Iterable[bytes], *, in_order: bool = False
    ) -> Sequence[Callable[[], int]]:
        """For each thread a call that inserts states of the packets; one, to keep their order."""
        shared = Absorbing(self._store, packets)
        return [partial(shared.absorb, w) for w in self._store.workers[: 1 if in_order else None]]

    def _packed(self, first: int, end: int) -> Iterable[bytes]:
        """The states of the levels from `first` to below `end`."""
        ranges = self.levels.spanning(first, end)
        return packed(self._store, ranges, self.pool, self.packers, in_order=False)

    # --- counts ---

    def _counts(self, depth: int = 0) -> Counts:
        store = self._store
        return self._summed(store.workers[0].counts, store.inserted, store.inside, depth)

    def _summed(self, of_first: Words, inserted: int, inside: int, depth: int) -> Counts:
        """The counts of the first thread with those of the others."""
        symmetry, (first, *others) = self.program.shape.symmetry, self._store.workers
        size, rows = symmetry.count_words, [of_first, *(each.counts for each in others)]
        starts = range(0, len(of_first), size)
        *enabled, outside, distinct = (sum(joined(r[i : i + size]) for r in rows) for i in starts)
        if not symmetry:
            outside, distinct = inserted - inside, inside
        steps = sum(enabled[: len(enabled) - self.program.shape.limits])
        return Counts(distinct, outside, first.c.generated + steps, tuple(enabled), depth, inside)

    def _hits(self) -> list[int]:
        """The events that some thread has seen."""
        columns = zip(*(w.hits for w in self._store.workers), strict=True)
        return [event for event, seen in enumerate(columns) if any(seen)]

    # --- native calls ---

    def _kernel(self, name: str, *arguments: int) -> int:
        return stoppable(self.program.native.function(name, len(arguments)))(*arguments)

    def _run(self, calls: Sequence[Callable[[], int]]) -> bool:
        """Make each call in a thread of its own, and again until it is done.

        False if a limit was met, or the kernel paused. Then the same calls go on from there,
        unless the search `was_cancelled`.
        """
        store, left = self._store, list(calls)
        store.c.pause = 0
        while left:
            store.use_latest_code()
            store.c.stop = 0
            store.c.alone = int(len(calls) == 1)
            if store.c.pause or self._must_end():
                return False
            if self._is_full():
                self._out_of_memory()
                return False
            assert store.sound, "the table lacks states: to go on would count some twice"
            try:
                statuses = self.pool.run(left)
            except OutOfTime:
                if not self._must_end():  # it was a `tick` that raised it
                    raise
                self._forget_unchecked()
                return False
            left = [c for c, status in zip(left, statuses, strict=True) if status != Status.DONE]
            if Status.NEED_CAPACITY in statuses:
                store.c.stop = 0
                self.growing = True
                try:
                    self._make_room()
                except OutOfMemory:
                    self._out_of_memory()
                    return False
                except Stopped:
                    pass
                self.growing = False
        return True

    def _forget_unchecked(self) -> None:
        """After a cancellation, drop the states that were stored but not yet checked.

        The table still refers to them, so nothing more may be looked up or inserted.
        """
        self.was_cancelled, self._store.sound = True, False
        for worker in self._store.workers:
            worker.c.next = worker.c.checked

    def _make_room(self) -> None:
        self._store.ensure_capacity(self.pool)

    def _stop(self) -> None:
        if self.store is not None:
            self.store.c.stop = 1

    def _tick(self) -> None:
        # Not while the table grows: it would be left half filled.
        if not self.growing and self.tier_up.is_ready(self._expected_seconds()):
            self._stop()  # called again, the kernel goes on with the faster code
        if not self.growing and self._is_full():
            self._stop()
        if self._ending() is not None:
            self._stop()
            self._cancel_at = min(self._cancel_at, time.monotonic() + _PATIENCE_SECONDS)
            if time.monotonic() > self._cancel_at:
                self.pool.cancellation.cancel()

    def _expected_seconds(self) -> float:
        """How long the whole search takes at least."""
        return time.monotonic() - self.started

    def _ending(self) -> Stop | None:
        """Why the search must end now; None if it may go on."""
        return None

    def _must_end(self) -> bool:
        stop = self._ending()
        if stop is not None and stop not in self.cut:
            self.cut += (stop,)
        return stop is not None

    def _is_full(self) -> bool:
        return self.store is not None and self.store.bytes + self.beside() > self.budget

    def _out_of_memory(self) -> None:
        self.cut += (Stop(StopReason.MEMORY, self.budget),)
