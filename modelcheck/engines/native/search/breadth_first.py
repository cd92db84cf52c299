"""The native engine's breadth-first search: one loop, over levels in memory, on disk or on Ray.

The last level is expanded as a whole. States are checked when they are discovered, and steps while
their level is expanded. Between levels the search tests whether it may stop. It also does so within
a level that is long, so that a violation is shown without waiting for the rest of that level.

Every search begins in memory. When that is full, another `LevelStore` may take over, once.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple, Protocol

from attrs import evolve

from modelcheck.core.analysis.members import Member
from modelcheck.core.results.control import STATES_OF_A_FAILED_CHECK, Control
from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import Stopped, UndecidedReason
from modelcheck.core.results.word_steps import QUICK_WORK, word_steps, work_of_step
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.search.advance import (
    FINISHED,
    FOUND_ENOUGH,
    FULL,
    NO_LIMIT,
    NOT_NEEDED,
    Advance,
    Ended,
)
from modelcheck.engines.native.search.checkpoint import Checkpoint
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.in_memory import MemoryLevelStore
from modelcheck.engines.native.search.initial import Combinations
from modelcheck.engines.native.search.searcher import Counts
from modelcheck.engines.native.search.tally import Decided, LevelTally
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.callbacks import never, no_bytes
from modelcheck.support.limits import Limits, Stop, StopReason

_ENDED_EARLY = Stopped(())
"""The end of a search that has found enough: no limit was reached, but states are left."""


class LevelStore(Protocol):
    """The place that holds a search's levels and finds the next: memory, a disk or a cluster."""

    def advance(self, most_states: int) -> Advance:
        """Find the next level, or several small ones, and enter them in the search's tally.

        It must return after any level at which the search could end: one that has no inside state
        or a new event, or that reaches the limit on depth or `most_states` distinct states.
        """

    def snapshot(self) -> Snapshot:
        """Return a progress report. It is also called while `advance` waits for its threads."""

    def estimate(self) -> Estimate | None:
        """Return the estimated size of the whole search, if there are enough levels for that."""

    def cut_level(self) -> Counts:
        """End the search within an unfinished level; return the counts including that level."""

    def conclude(self, explored: Explored) -> Explored:
        """Return the search's result, with what only this store knows, such as its file."""

    def close(self) -> None:
        """Release threads, files and machines. Only the states in memory remain."""


class Fallback(NamedTuple):
    """Where a search continues when memory is full.

    take_over   returns the store that continues the search, or raises OutOfMemory or Ended
    level_size  a level of this many states counts as a full memory
    """

    take_over: Callable[[MemoryLevelStore], LevelStore]
    level_size: int = NO_LIMIT


class BreadthFirstSearch:
    """A native breadth-first search that runs until it is complete, decided or at a limit.

    decided     called after the initial states, after every level that saw a new event, and within
                a long level
    control     has the time limit, so `limits.seconds` is not used
    beside      returns the bytes used outside the store, which count against the budget
    checkpoint  its levels are loaded instead of searched, and new levels are written to it
    fallback    without one, a full memory ends the search

    The counts, the levels as sets and the events are the same for any number of threads, and in any
    store. A KeyboardInterrupt stops the threads and propagates.
    """

    def __init__(
        self,
        program: TieredCode,
        limits: Limits,
        decided: Decided,
        threads: int,
        control: Control,
        beside: Callable[[], int] = no_bytes,
        checkpoint: Checkpoint | None = None,
        fallback: Fallback | None = None,
    ) -> None:
        self._limits = limits
        self._decided = decided
        self._control = control
        self._fallback = fallback
        self._config = config = program.config
        self._step_work = work_of_step(program.lines, config.words, config.symmetry.members)
        self._has_failed: Callable[[], bool] = never
        self._has_found_enough = False  # within a level
        self._tally = LevelTally(program.config)
        self._memory = MemoryLevelStore(
            program,
            self._tally,
            limits,
            threads,
            checkpoint,
            beside=beside,
            ending=self._ending,
            full_at=NO_LIMIT if fallback is None else fallback.level_size,
        )
        self._store: LevelStore = self._memory

    def close(self) -> None:
        """Release threads, files and machines. Build the traces first: they may need the states."""
        self._memory.close()  # first, because its threads may still read another store's file
        if self._store is not self._memory:
            self._store.close()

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

        Raises NoCheckpoint, NoCluster.
        """
        self._has_failed = has_failed
        try:
            result = self._search(initial, pinned)
        except OutOfMemory:
            result = FULL
        except Ended as ended:
            result = Stopped(ended.stops)
        if result in (Stopped((FOUND_ENOUGH,)), Stopped((NOT_NEEDED,))):
            result = _ENDED_EARLY
        self._memory.saved.wait()
        return self._explored(result)

    def _search(self, initial: Combinations, pinned: Collection[Member]) -> Advance:
        """Run the loop. Returns FINISHED only if every state has been expanded."""
        limit = self._limits.states
        # A symmetric model can reach a limit beyond 64 bits, which must not pass for no limit.
        most_states = NO_LIMIT if limit is None else min(limit, NO_LIMIT - 1)
        last_hits = None
        result = self._memory.begin(initial, pinned, most_states)
        while result is FINISHED and self._tally.frontier > 0:
            if self._tally.first_hit != last_hits:  # only a new event can decide anything
                last_hits = self._tally.first_hit.copy()
                if self._decided(last_hits):
                    return _ENDED_EARLY
            if self._has_failed():
                if self._tally.exact.distinct >= STATES_OF_A_FAILED_CHECK:
                    return _ENDED_EARLY
                most_states = min(most_states, STATES_OF_A_FAILED_CHECK)
            if stops := self._limits_reached():
                return Stopped(stops)
            with self._memory.searcher.tier_up.paused():
                self._control.pass_level(self._snapshot)
            if self._control.decided is not None:
                return _ENDED_EARLY
            if (distinct := self._tally.exact.distinct) >= most_states:  # it has work left
                most_states = min(distinct + distinct // 4, NO_LIMIT - 1)
            result = self._store.advance(most_states)
            if result is FULL and self._store is self._memory and self._fallback is not None:
                self._store = self._fallback.take_over(self._memory)
                result = self._store.advance(most_states)
        return result

    def _limits_reached(self) -> tuple[Stop, ...]:
        """Return the limits on states and depth that the finished levels have reached."""
        stops = []
        counts, most = self._tally.exact, self._limits.states
        # The width of a state is left out, since it varies with the guesses at inferred bounds.
        members = self._config.symmetry.members
        work = word_steps(counts.generated, counts.stored, counts.distinct, 1, members)
        has_worked = work >= self._limits.least_work
        if most is not None and counts.distinct >= most and has_worked:
            stops.append(Stop(StopReason.STATES, most))
        if self._limits.depth is not None and self._tally.levels >= self._limits.depth:
            stops.append(Stop(StopReason.DEPTH, self._limits.depth))
        return tuple(stops)

    @property
    def finished(self) -> tuple[Sequence[int], Counts]:
        """The first level of each event, and the counts, for the levels that are finished."""
        return self._tally.first_hit, self._tally.exact

    def _snapshot(self) -> Snapshot:
        counts = self._tally.exact
        work = self._step_work * word_steps(counts.generated, counts.stored, counts.distinct, 1, 1)
        return evolve(self._store.snapshot(), work=work)

    def _ending(self) -> Stop | None:
        """Report progress; return the reason to stop within a level, if there is one."""
        self._control.report(self._snapshot)
        if (reason := self._control.reason) is not None:
            return NOT_NEEDED if isinstance(reason, UndecidedReason) else reason
        self._has_found_enough = self._has_found_enough or self._is_level_needless()
        return FOUND_ENOUGH if self._has_found_enough else None

    def _is_level_needless(self) -> bool:
        """Return true if the level in progress is long, and would be the last one anyway."""
        tally = self._tally
        if not tally.is_partial:
            return False
        searcher = self._memory.searcher
        first_hit = tally.first_hit_with(searcher.hits())
        if first_hit == tally.first_hit and not self._has_failed():
            return False
        so_far = self._store.snapshot()
        # One call expands many small levels, and the tally gives all its events to the first.
        if so_far.depth != tally.exact.depth:
            return False
        counts = searcher.counts()
        done = evolve(counts, generated=counts.generated - tally.exact.generated).work(self._config)
        is_long = done * so_far.frontier > QUICK_WORK * max(1, so_far.expanded)
        return is_long and (self._decided(first_hit) or self._has_failed())

    def _explored(self, result: Advance) -> Explored:
        tally = self._tally
        searcher = self._memory.searcher
        states = searcher.store if searcher.is_open else None
        complete = result is FINISHED
        if isinstance(result, Stopped):
            limits = result.stops
        else:
            limits = () if complete else (searcher.memory_limit,)
        counts = tally.exact
        if tally.is_partial:
            counts = self._store.cut_level()
            counts = evolve(counts, depth=tally.exact.depth + (counts.stored > tally.exact.stored))
        explored = Explored(
            counts=counts,
            exact=tally.exact,
            first_hit=tuple(tally.first_hit),
            levels=searcher.levels,
            complete=complete,
            partial=tally.is_partial,
            limits=limits,
            seconds=searcher.seconds,
            threads=searcher.pool.size,
            bytes=0 if states is None else states.bytes,
            load=0.0 if states is None else states.load,
            estimate=None if complete or tally.levels == 0 else self._store.estimate(),
            store=states,
            initial=self._memory.initial,
            cancelled=searcher.was_cancelled,
        )
        return self._store.conclude(explored)
