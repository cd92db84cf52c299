"""Breadth first, level by level, in native code.

A level is all states of one depth. It is expanded as a whole: states are judged
when they are discovered, steps while their level is expanded. Between levels the
search asks whether it may end. Small levels are left to the kernel, which does
many of them in one call; a large one is divided among threads.
"""

from __future__ import annotations

import ctypes
import time
from collections.abc import Callable, Collection, Sequence
from functools import partial
from typing import TypeAlias

from attrs import field

from modelcheck.classes import frozen
from modelcheck.model.estimate import Estimate, estimate
from modelcheck.model.limits import INTERRUPTION, Limits
from modelcheck.model.members import Member
from modelcheck.model.progress import Progress, Reports, Snapshot
from modelcheck.native.budget import OutOfMemory
from modelcheck.native.kernel.abi import Status, struct
from modelcheck.native.memory import SHARE, Words, as_bytes, available_memory, state_words
from modelcheck.native.record import joined
from modelcheck.native.search.initial import Combinations, InitialTables
from modelcheck.native.search.levels import Levels
from modelcheck.native.search.store import SearchCode, Stopped, Store, job_of
from modelcheck.native.search.tier_up import TierUp
from modelcheck.native.threads import ThreadPool

INITIAL = -1
"""The number of the expansion that finds the initial states."""

NEVER = -2
"""The number of an expansion that has not been."""

_LARGE_LEVEL = 1 << 12
_LOG_ROOM = 1 << 16
_TRUSTED_GROWTH = 5
_NO_LIMIT = (1 << 63) - 1


@frozen
class Counts:
    """What was counted.

    distinct   states within the constraint
    outside    states that violate it
    generated  initial states and enabled instances, with repetitions
    enabled    of each action, its enabled instances; then the states at limits
    depth      how many levels have states within the constraint
    """

    distinct: int
    outside: int
    generated: int
    enabled: tuple[int, ...]
    depth: int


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
    """

    counts: Counts
    exact: Counts
    first_hit: tuple[int, ...]
    levels: Levels
    complete: bool
    partial: bool
    limits: tuple[str, ...]
    seconds: float
    bytes: int
    load: float
    estimate: Estimate | None
    store: Store | None = field(repr=False)
    initial: InitialTables | None = field(repr=False)

    def initial_state(self, index: int) -> int:
        """The bits of the first initial state for which the stored one stands."""
        store = self.store
        assert store is not None and self.initial is not None
        if not store.shape.symmetry:
            return joined(store.state(index))
        out, find = (
            state_words(0, store.shape.words),
            store.program.native.function("first_initial", 4),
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
    beside: Callable[[], int] = lambda: 0,
    spent: float = 0.0,
    pinned: Collection[Member] = (),
) -> Explored:
    """The states reachable within the limits, up to the level with which `decided` says so.

    decided   asked with the initial states, and after every level that saw something new
    beside    the bytes that the search takes beside its store; they count
    spent     seconds of the limit that are gone: the compiler's
    pinned    members that symmetry reduction must not rename

    The counts, the levels as sets and the events are the same for any number of threads. An
    interruption stops the threads and goes on.
    """
    search = _Search(program, limits, decided, threads, progress, beside, spent)
    try:
        search.run(initial, pinned)
    finally:
        search.tier_up.close()
        search.pool.close()
    return search.explored()


def memory_allowed(limits: Limits) -> int:
    """The bytes that a search may take: the limit, or most of what is free."""
    return int(SHARE * available_memory()) if limits.memory is None else limits.memory


def memory_clause(size: int) -> str:
    """A limit of memory as it is written: "memory: 50M"."""
    for unit, exponent in (("G", 30), ("M", 20), ("K", 10)):
        if size >= 1 << exponent:
            return f"memory: {size / (1 << exponent):.1f}".removesuffix(".0") + unit
    return f"memory: {size}"


class _Search:
    def __init__(
        self,
        program: SearchCode,
        limits: Limits,
        decided: Decided,
        threads: int,
        progress: Progress | None,
        beside: Callable[[], int],
        spent: float,
    ) -> None:
        self.program, self.limits, self.decided = program, limits, decided
        self.reports, self.beside = Reports(progress), beside
        self.started, self.spent = time.monotonic(), spent
        self.pool = ThreadPool(threads, self._stop, self._tick)
        self.levels = Levels()
        self.first_hit = [NEVER] * program.shape.hits
        self.growing = False
        self.cut: tuple[str, ...] = ()
        self.complete = False
        self.between_levels = True
        self.budget = memory_allowed(limits)
        self.tier_up = TierUp(program, self.budget)
        self.store: Store | None = None
        self.initial: InitialTables | None = None
        self.job, self.small = job_of([], 1), struct("SmallLevels")
        self.depth = 0
        self.level_inside = 0
        self.exact = Counts(0, 0, 0, (0,) * program.shape.actions, 0)

    # --- the search ---

    def run(self, initial: Combinations, pinned: Collection[Member]) -> None:
        """Level by level, until everything is known or a limit is met."""
        try:
            self.store = Store(self.program, self.pool.size, self.budget, pinned)
            self._prepare()
            if not self._begin(initial):
                return
            news = True
            while True:
                if self.level_inside == 0:
                    self.complete = True
                    return
                if news and self.decided(self.first_hit):
                    return
                self._stop_between_levels()
                if self.cut:
                    return
                if not self._expand():
                    return
                news = self._note_hits(len(self.levels) - 2)
        except OutOfMemory:
            self._out_of_memory()

    def _prepare(self) -> None:
        small, shape = self.small, self.program.shape
        self.known = as_bytes(small.allocate("known", shape.hit_words))
        self.log = small.allocate("log", _LOG_ROOM)
        self.begun_counts = small.allocate("begun_counts", shape.counts_length)
        self._store.reserve(small.bytes)
        most = self.limits.states
        small.most_inside = _NO_LIMIT if most is None else min(most, _NO_LIMIT)
        small.large = _LARGE_LEVEL if self.pool.size > 1 else _NO_LIMIT

    @property
    def _store(self) -> Store:
        assert self.store is not None
        return self.store

    def _begin(self, initial: Combinations) -> bool:
        """Whether there was room and time for all initial states: there may be too many."""
        store, most = self._store, self.small.most_inside
        tables = self.initial = InitialTables(initial, self.program.shape, most)
        store.reserve(tables.bytes)
        first = store.workers[0].c.address
        self.levels.add_piece(0, 0)
        self.between_levels = False
        finished = self._call("initial", [(first, tables.c.address)])
        if not finished:
            self._note_hits(INITIAL)
            return False
        if tables.c.limited:
            self._note_hits(INITIAL)
            self.cut += (f"states: {most}",)
            return False
        self._end_level()
        self._note_hits(INITIAL)
        return True

    def _stop_between_levels(self) -> None:
        states, steps = self.limits.states, self.limits.depth
        if states is not None and self.exact.distinct >= states:
            self.cut += (f"states: {states}",)
        if steps is not None and len(self.levels) - 1 >= steps:
            self.cut += (f"depth: {steps}",)

    def _expand(self) -> bool:
        """Whether there was time to expand the level, and perhaps some after it."""
        size = self.levels.size(len(self.levels) - 1)
        self.between_levels = False
        if self.pool.size > 1 and size >= _LARGE_LEVEL:
            finished = self._expand_together(size)
        else:
            finished = self._expand_alone()
        if not finished:
            self._note_hits(len(self.levels) - 1)
        return finished

    def _expand_together(self, size: int) -> bool:
        store = self._store
        self._begin_level(min(4096, max(32, size // (16 * self.pool.size))))
        places = [(w.c.next, w.c.block_end) for w in store.workers]
        begun = store.c.next
        job = self.job.address
        finished = self._call("expand", [(w.c.address, job) for w in store.workers])
        rests, found = [], []
        for (next_, end), worker in zip(places, store.workers, strict=True):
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
        if finished:
            self._end_level()
        return finished

    def _expand_alone(self) -> bool:
        """Levels in one thread, as many as the kernel does without asking."""
        store, small = self._store, self.small
        worker = store.workers[0].c
        self._begin_level(4096)
        room = len(self.log)
        if self.limits.depth is not None:
            room = min(room, self.limits.depth - len(self.levels) + 1)
        if self.limits.states is not None and store.shape.symmetry:
            room = 1  # the kernel would compare the limit with the number of representatives
        next_, end = worker.next, worker.block_end
        begun = store.c.next
        small.begun_next, small.begun_block_end = next_, end
        small.begun_shared = begun
        small.begun_inside = worker.inside
        small.others = store.inserted - worker.inserted
        small.others_inside = store.inside - worker.inside
        small.log_room = room
        before = self.levels.states
        finished = self._call("levels", [(worker.address, small.address)])
        if next_ < end:
            self.levels.add_piece(before, next_)
        self.levels.add_piece(before + end - next_, begun)
        logged, small.logged = small.logged, 0
        self.levels.end_many(memoryview(self.log)[:logged])
        self.depth += logged
        if finished:
            self._count_level(small.level_inside, logged_already=True)
        elif logged:
            self._count_logged()
        return finished

    # --- levels ---

    def _begin_level(self, chunk: int) -> None:
        self.job = job_of(self.levels.ranges(len(self.levels) - 1), chunk)
        self.small.job = self.job.address

    def _end_level(self) -> None:
        inside = self._counts(0).distinct
        self.levels.end(self._store.inserted)
        self._count_level(inside - self.exact.distinct, logged_already=False)

    def _count_level(self, inside: int, *, logged_already: bool) -> None:
        """A level has ended, with so many new states within the constraint."""
        self.level_inside = inside
        if not logged_already:
            self.depth += 1
        if not inside:
            self.depth -= 1
        self.between_levels = True
        self.exact = self._counts(self.depth)

    def _count_logged(self) -> None:
        """The last of several levels was not finished: the counts of those before."""
        inside = self.small.begun_inside + self.small.others_inside
        self.exact = self._summed(self.begun_counts, self.levels.states, inside, self.depth)

    def _counts(self, depth: int) -> Counts:
        store = self._store
        return self._summed(store.workers[0].counts, store.inserted, store.inside, depth)

    def _summed(self, of_first: Words, stored: int, inside: int, depth: int) -> Counts:
        """The counts of the first thread with those of the others."""
        symmetry, (first, *others) = self.program.shape.symmetry, self._store.workers
        size, rows = symmetry.count_words, [of_first, *(each.counts for each in others)]
        starts = range(0, len(of_first), size)
        *enabled, outside, distinct = (sum(joined(r[i : i + size]) for r in rows) for i in starts)
        if not symmetry:
            outside, distinct = stored - inside, inside
        steps = sum(enabled[: len(enabled) - self.program.shape.limits])
        return Counts(distinct, outside, first.c.generated + steps, tuple(enabled), depth)

    def _note_hits(self, expansion: int) -> bool:
        """Whether there are events that no expansion before has seen."""
        store, news = self._store, False
        for number, seen in enumerate(zip(*(w.hits for w in store.workers), strict=True)):
            if any(seen) and not self.known[number]:
                self.known[number] = 1
                self.first_hit[number] = expansion
                news = True
        return news

    # --- native calls ---

    def _call(self, name: str, arguments: Sequence[tuple[int, ...]]) -> bool:
        """Call a kernel function in as many threads as there are arguments, until it is done.

        False if time was up, or memory.
        """
        store = self._store
        left = list(arguments)
        while left:
            function = self.program.native.function(name, len(arguments[0]))
            store.use_latest_code()
            store.c.stop = 0
            store.c.alone = int(len(arguments) == 1)
            if self._must_end():
                return False
            if self._is_full():
                self._out_of_memory()
                return False
            assert store.sound, "the table lacks states: to go on would count some twice"
            calls = [partial(function, *each) for each in left]
            statuses = self.pool.run(calls)
            left = [
                each
                for each, status in zip(left, statuses, strict=True)
                if status is not Status.DONE
            ]
            if Status.NEED_ROOM in statuses:
                store.c.stop = 0
                self.growing = True
                try:
                    store.make_room(self.pool)
                except OutOfMemory:
                    self._out_of_memory()
                    return False
                except Stopped:
                    pass
                self.growing = False
        return True

    def _stop(self) -> None:
        if self.store is not None:
            self.store.c.stop = 1

    def _tick(self) -> None:
        guess = self._estimate()
        growth = 1 if guess is None else min(max(1, guess.factor / 2), _TRUSTED_GROWTH)
        expected = (time.monotonic() - self.started) * growth
        # Not while the table grows: it would be left half filled.
        if not self.growing and self.tier_up.is_ready(expected):
            self._stop()  # called again, the kernel goes on with the faster code
        if not self.growing and self._is_full():
            self._stop()
        if self._ending() is not None:
            self._stop()

    def _must_end(self) -> bool:
        clause = self._ending()
        if clause is not None and clause not in self.cut:
            self.cut += (clause,)
        return clause is not None

    def _ending(self) -> str | None:
        """Why the search is to end, as a clause: time is up, or whoever waits has had enough."""
        if self.reports.tell(self._snapshot):
            return INTERRUPTION
        seconds = self.limits.seconds
        if seconds is not None and time.monotonic() - self.started + self.spent > seconds:
            return f"seconds: {seconds:g}"
        return None

    def _is_full(self) -> bool:
        return self.store is not None and self.store.bytes + self.beside() > self.budget

    def _out_of_memory(self) -> None:
        self.cut += (memory_clause(self.budget),)

    def _snapshot(self) -> Snapshot:
        store = self._store
        counts = self._counts(0)
        job = self.job
        return Snapshot(
            counts.distinct,
            counts.generated,
            self.depth + self.small.logged,
            job.total,
            min(job.cursor, job.total),
            store.bytes,
            time.monotonic() - self.started,
            stored=store.inside,
            estimate=self._estimate(),
        )

    def _estimate(self) -> Estimate | None:
        """From the finished levels, with those that only the kernel's log has so far."""
        levels, logged = self.levels, self.small.logged

        def within(count: int) -> int:
            entry = count - len(levels) - 1
            return levels.within(count) if entry < 0 else int(self.log[entry])

        return estimate(within, len(levels) + logged, max(1, self._store.inserted))

    # --- the result ---

    def explored(self) -> Explored:
        store, counts = self.store, self.exact
        if store is not None and not self.between_levels:
            job = self.job
            self.levels.cut(store.inserted, min(job.cursor, job.total))
            counts = self._counts(self.depth)
            if counts.distinct > self.exact.distinct:
                counts = self._counts(self.depth + 1)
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
            None if store is None or self.complete else self._estimate(),
            store,
            self.initial,
        )
