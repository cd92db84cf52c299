"""The driver of a distributed search, which starts locally and moves to a cluster when large.

The driver keeps the levels that it found itself. The partitions receive the last of these as their
level 1 and all earlier ones together as their level 0, and search the rest. The driver starts and
ends each level and sums the partitions' reports, so verdicts and counts equal those of a search on
one machine.

When a machine is lost, all partitions restart: they read the levels in the checkpoint and search
the rest again. That takes no longer than recovering the lost partition alone, and leaves no stale
data, such as a cache of the states already sent to it. The set of machines may change at a restart.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Sequence
from functools import partial
from importlib.util import find_spec
from itertools import islice
from math import inf
from typing import Any, NoReturn

from attrs import evolve

from modelcheck.core.model.model import AlwaysPossible, Liveness, Refinement
from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import NeedsOneMachine, Reason, Stopped
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.cluster.exchange import Exchange, Lost, NoCluster
from modelcheck.engines.native.cluster.owners import ALL_BITS, by_all_bits, learned
from modelcheck.engines.native.cluster.partition import ClusterPartition, Code
from modelcheck.engines.native.cluster.partition_set import PartitionSet
from modelcheck.engines.native.histories import histories_of
from modelcheck.engines.native.memory import SHARE, available_memory
from modelcheck.engines.native.passes.refinement import Seen
from modelcheck.engines.native.search.advance import FINISHED, Advance, Ended
from modelcheck.engines.native.search.checkpoint import Extent, LevelRecord, NoCheckpoint, damage
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.in_memory import MemoryLevelStore
from modelcheck.engines.native.search.marks import Goal, Marked, StatesLost, joined
from modelcheck.engines.native.search.prepare import Prepared
from modelcheck.engines.native.search.searcher import Counts
from modelcheck.engines.native.search.tally import NEVER
from modelcheck.support.callbacks import never
from modelcheck.support.limits import Stop, StopReason
from modelcheck.support.stopping import OutOfTime, current_condition, stopping_when

MOST_LOSSES = 10
"""The number of machine losses, with no level finished in between, that ends the search."""

GRACE_SECONDS = 1.0
"""How long a search that must end still waits for a partition that does not respond."""

UNEVEN = 1.5
UNEVEN_WHEN_FULL = 1.1
"""A partition that exceeds its share of the states by this factor triggers a repartition."""

_LOST = Stop(StopReason.MACHINE_LOST)
_MIN_STATES_FOR_BALANCE = 10_000
_PACKETS_PER_TURN = 32
_TABLE_BYTES = 9
"""A lower bound on the hash table's bytes per state."""

_log = logging.getLogger(__name__)


class _Uneven(Exception):
    """The partitions are so unbalanced that the states must be repartitioned."""


class ClusterLevelStore:
    """The `LevelStore` that takes over from `memory`, and has a cluster search the further levels.

    After the search it is the `Elsewhere` that builds traces from them. Raises NoCluster.

    first   the index of the first level that only the cluster has, which is the depth before it
    reason  why its levels could not be copied to this machine, if that was tried
    """

    def __init__(self, prepared: Prepared, exchange: Exchange, memory: MemoryLevelStore) -> None:
        memory.tally.discard_level()  # the cluster searches it again
        memory.saved.wait()
        self._memory = memory
        self._tally = memory.tally
        self._searcher = memory.searcher
        self._checkpoint = memory.saved.checkpoint
        self._code = Code(prepared)
        self._partitions = PartitionSet(exchange, self._waiting)
        self.first = memory.tally.levels
        self.reason: Reason | None = None
        self._handed = memory.tally.exact  # the counts when the cluster took over
        self._outgrown = not memory.is_level_too_large  # it took over because memory ran out
        self._records: list[LevelRecord] = []  # one for each level that the partitions finished
        self._ends = [memory.searcher.levels.states]  # the stored states before and after each
        self._ready = False  # the partitions are running, and hold all finished levels
        self._learns = True  # a few sampled bits choose a state's partition, not all bits
        self._given_up_at = inf
        # These serve the work after the search: traces and refinements.
        self._explored: Explored | None = None
        self._is_over: Callable[[], bool] = never
        self._late_stops: tuple[Stop, ...] = ()  # what has ended the wait in `cut_level`
        self._lost: Stop | None = None  # why the partitions' states are gone for good

    def close(self) -> None:
        """Stop the cluster's workers."""
        self._partitions.close()

    def advance(self, most_states: int) -> Advance:
        """Have the partitions find the next level. See `LevelStore`."""
        tally = self._tally
        try:
            record = self._surviving(lambda: self._level(tally.levels, tally.exact))
        except Ended as ended:
            return Stopped(ended.stops)
        self._records.append(record)
        self._ends.append(self._ends[-1] + record.sizes[0])
        tally.adopt(record)
        return FINISHED

    # --- starting and restarting the partitions ---

    def _surviving[T](self, work: Callable[[], T]) -> T:
        """Return the result of `work`, restarting the partitions after each loss. Raises Ended."""
        losses = 0
        while True:
            try:
                with stopping_when(self._is_to_end, GRACE_SECONDS):
                    if not self._ready:
                        self._set_up()
                    return work()
            except OutOfTime:
                self._give_up()
            except Lost as lost:
                _log.warning(f"{lost}; {self._what_follows()}")
                losses += 1
            except NoCluster as error:
                if not self._records:
                    raise
                _log.warning(error.reason)
                self._abandon_partitions()
                raise Ended(_LOST) from None
            except _Uneven:
                _log.info(f"one machine has too many of the states; {self._what_follows()}")
                self._learns = False
            self._abandon_partitions()
            if losses == MOST_LOSSES:
                raise Ended(Stop(StopReason.MACHINE_LOST, losses))

    def _abandon_partitions(self) -> None:
        """Rely no longer on the running partitions, nor on the level that they were expanding."""
        self._ready = False
        self._tally.discard_level()

    def _what_follows(self) -> str:
        kept = max(self.first, 0 if self._checkpoint is None else self._checkpoint.end)
        return f"all machines resume from depth {kept}"

    def _set_up(self) -> None:
        """Start new partitions, and load all finished levels into them."""
        partitions = self._partitions
        folder = None if self._checkpoint is None else self._checkpoint.folder
        make = partial(ClusterPartition, self._code, self._memory.limits.memory, folder)
        partitions.start(make, self._answer)
        last = self.first - 1
        if not self._records:
            machines = f"{len(partitions)} machine{'s' if len(partitions) > 1 else ''}"
            _log.info(f"the cluster takes over at depth {self.first}, with {machines}")
        self._assign_owners()
        # These become the partitions' levels 0 and 1.
        self._send(0, last)
        self._send(last, last + 1)
        counts = self._handed
        for record in self._records:
            counts = self._level(record.first, counts).counts
            assert counts == record.counts, "a level is the same each time"
        self._ready = True

    def _assign_owners(self) -> None:
        """Tell the partitions which states each of them owns. Raises Ended."""
        shares = self._partitions.shares
        # `learned` looks for bits that steps rarely change, and falls back to all bits.
        if self._learns:
            polls = self._code.prepared.lowered.module.polls
            sample = self._searcher.levels.ranges(self.first - 1)
            owners = learned(self._searcher.store, sample, shares, polls)
        else:
            owners = by_all_bits(shares)
        self._learns = owners.mask != ALL_BITS
        try:
            self._partitions.call("own", owners)
        except OutOfMemory:
            raise Ended(self._partitions.memory_limit(shares.index(min(shares)))) from None

    def _send(self, first: int, end: int) -> None:
        """Load this machine's levels in `range(first, end)` into the partitions, as one level."""
        count = len(self._partitions)
        packets = iter(self._searcher.packed(first, end))
        # Any partition can take any packet, because it forwards the states that it does not own.
        while some := list(islice(packets, count * _PACKETS_PER_TURN)):
            self._work("load", [(some[partition::count],) for partition in range(count)])
        size = self._end_level()
        assert size == self._searcher.levels.within(end) - self._searcher.levels.within(first)

    def _answer(self, query: Any) -> Any:
        """Answer a partition's history query, so that all use the same history numbers."""
        assert self._code.model.history is not None
        return histories_of(self._code.model.history).follow(query)

    # --- levels ---

    def _level(self, depth: int, before: Counts) -> LevelRecord:
        """Have the partitions search the level at `depth`, or read it from the checkpoint.

        `before` has the counts of the whole search without this level. The record has them with it.
        """
        if self._is_uneven(UNEVEN):
            raise _Uneven
        if (record := self._read(depth)) is not None:
            return record
        saves = self._checkpoint is not None and self._checkpoint.lacks(depth)
        if self._ready:  # otherwise `_set_up` repeats a level that the tally already has
            self._tally.begin_level()
        counted = self._partitions.counts
        self._work("expand", [()] * len(self._partitions))
        size = self._end_level(depth if saves else None)
        new = self._partitions.counts - counted
        counts = before + evolve(new, depth=int(new.stored > 0))
        # The events that are new in this level. If it is repeated, they have been noted already.
        first_hit = self._tally.first_hit
        hits = [event for event in self._partitions.hits if first_hit[event] in (NEVER, depth - 1)]
        # Each partition reports where it has written its states, or a message if that has failed.
        saved = [report.saved for report in self._partitions.reports]
        extents = [extent for extent in saved if isinstance(extent, Extent)]
        record = LevelRecord(depth, [size], new.stored, counts, hits, extents)
        if self._checkpoint is not None and saves and len(extents) == len(self._partitions):
            self._checkpoint.add(record)
        elif self._checkpoint is not None and saves:
            self._checkpoint.give_up(next(message for message in saved if isinstance(message, str)))
        return record

    def _read(self, depth: int) -> LevelRecord | None:
        """Have the partitions load a level from the checkpoint; return None if it must be searched.

        A record that holds several small levels is never loaded.
        """
        checkpoint = self._checkpoint
        partitions = len(self._partitions)
        if checkpoint is None or not (record := checkpoint.at(depth)) or len(record.sizes) > 1:
            return None
        shares = [(depth, record.extents[partition::partitions]) for partition in range(partitions)]
        # Each partition says what is wrong with its share of the files, or None. If this machine
        # finds the share intact, the fault is not in the checkpoint, which is then kept.
        found = self._partitions.call_each("damage", shares)
        for name, share, why in zip(self._partitions.names, shares, found, strict=True):
            if why and damage(checkpoint.folder, *share):
                checkpoint.drop(record, why)
                return None
            if why:
                raise NoCheckpoint(f"on {name}, but not here: {why}")
        self._work("read", shares)
        size = self._end_level()
        assert size == record.sizes[0]
        return record

    def _work(self, method: str, arguments: Sequence[tuple[Any, ...]]) -> None:
        """Call `method` on all partitions, then run further turns until every partition is done."""
        while True:
            if (stop := self._ending()) is not None:
                raise Ended(stop)
            self._turn(method, arguments)
            if all(report.done for report in self._partitions.reports):
                return
            method = "go_on"
            arguments = [()] * len(arguments)

    def _end_level(self, save: int | None = None) -> int:
        """End the current level on all partitions, and return its number of states.

        They first insert the states that are still under way. If `save` is not None, they write the
        level to the checkpoint under that depth.
        """
        self._turn("end_level", [(save,)] * len(self._partitions))
        return self._partitions.note_end_of_level()

    def _turn(self, method: str, arguments: Sequence[tuple[Any, ...]]) -> None:
        """Run one turn. Raises _Uneven or Ended if memory has run out, and Lost."""
        self._partitions.turn(method, arguments)
        for partition, report in enumerate(self._partitions.reports):
            if not report.full:
                continue
            if self._is_uneven(UNEVEN_WHEN_FULL):
                raise _Uneven
            raise Ended(self._partitions.memory_limit(partition))
        if self._searcher.beside() > self._searcher.budget:
            raise Ended(self._searcher.memory_limit)

    def _is_uneven(self, factor: float) -> bool:
        return (
            self._learns
            and self._partitions.inserted > _MIN_STATES_FOR_BALANCE * len(self._partitions)
            and self._partitions.uneven > factor
        )

    # --- stopping ---

    def _ending(self) -> Stop | None:
        # The limits of the search do not apply to running partitions that only serve traces.
        return None if self._explored is not None and self._ready else self._searcher.ending()

    def _waiting(self) -> None:
        """Give up waiting for the partitions if the search must end.

        Partitions that are set up get a grace period to finish their turn, because a trace needs
        their states.
        """
        if not self._is_to_end():
            return
        self._given_up_at = min(self._given_up_at, time.monotonic() + GRACE_SECONDS)
        if not self._ready or time.monotonic() > self._given_up_at:
            self._give_up()

    def _is_to_end(self) -> bool:
        return self._ending() is not None or self._is_over()

    def _give_up(self) -> NoReturn:
        """Stop waiting for the partitions. Raises Ended."""
        stop = self._ending()
        self._abandon_partitions()
        raise Ended if stop is None else Ended(stop)

    # --- progress ---

    def _so_far(self) -> Counts:
        """Return the counts, with the states that the partitions found in the unfinished level."""
        if self._tally.is_partial:
            return self._tally.exact + self._partitions.counts_of_level
        return self._tally.exact

    def snapshot(self) -> Snapshot:
        """Return a progress report."""
        counts = self._so_far()
        return Snapshot(
            distinct=counts.distinct,
            generated=counts.generated,
            depth=self._tally.exact.depth,
            frontier=sum(report.frontier for report in self._partitions.reports),
            expanded=sum(report.expanded for report in self._partitions.reports),
            bytes=self._partitions.bytes,
            seconds=self._searcher.seconds,
            stored=counts.stored,
            estimate=self.estimate(),
            machines=self._partitions.machines(),
        )

    def estimate(self) -> Estimate | None:
        """Return the estimated size of the whole search, if there are enough levels for that."""
        levels = self._searcher.levels
        later = self._ends[1 + len(levels) - self.first :]  # `_gather` adds to `levels`
        return levels.estimate(later, self._ends[-1] + (self._so_far() - self._tally.exact).stored)

    # --- the result ---

    def cut_level(self) -> Counts:
        """End the search within an unfinished level; return the counts including that level.

        If the partitions no longer answer, the level is discarded instead.
        """
        try:
            self._partitions.call("cut_level")
        except Lost, NoCluster:
            self._abandon_partitions()
        except Ended as ended:
            self._abandon_partitions()
            self._late_stops = ended.stops
        else:
            self._tally.note(self._partitions.hits)
        return self._so_far()

    def conclude(self, explored: Explored) -> Explored:
        """Return the search's result, with this object as its `elsewhere` if states stay remote."""
        late = tuple(stop for stop in self._late_stops if stop not in explored.limits)
        explored = evolve(
            explored,
            limits=explored.limits + late,
            machines=self._partitions.machines(),
            bytes=self._partitions.bytes or explored.bytes,
        )
        # The cluster has contributed no level, nor part of one, so all states are here.
        if not (self._records or explored.partial):
            return explored
        gathered = explored.complete and self._needs_graph() and self._gather()
        self._explored = explored
        if gathered:
            self._partitions.close()
        seconds = self._searcher.seconds
        return evolve(explored, seconds=seconds, elsewhere=None if gathered else self)

    def _needs_graph(self) -> bool:
        return any(
            isinstance(prop, AlwaysPossible | Liveness)
            or (isinstance(prop, Refinement) and prop.liveness)
            for prop in self._code.model.properties
        )

    def _gather(self) -> bool:
        """Copy all levels to this machine, to check the properties that need the whole graph.

        On failure, return false and set `reason`.
        """
        searcher = self._searcher
        store = searcher.store
        if self._memory.limits.memory is None:  # a partition may have taken what was free
            searcher.lower_budget(store.bytes + int(SHARE * available_memory()))
        self.reason = NeedsOneMachine(searcher.budget)
        if (
            self._outgrown
            or self._ends[-1] * (store.config.stride + _TABLE_BYTES) > searcher.budget
        ):
            return False
        for record in self._records:
            result = self._copy(record)
            if isinstance(result, Stopped) and result.stops != (searcher.memory_limit,):
                self.reason = result
            if result is not FINISHED:
                return False
        return True

    def _copy(self, record: LevelRecord) -> Advance:
        """Load one of the partitions' levels into this machine's memory."""
        level = self._level_of_partitions(record.first)
        try:
            packets = self._surviving(partial(self._partitions.call, "packets", level))
        except Ended as ended:
            return Stopped(ended.stops)
        return self._memory.load(record, (packet for some in packets for packet in some))

    # --- the `Elsewhere` protocol ---

    @property
    def finished(self) -> int:
        """The number of finished levels, on this machine and on the cluster together."""
        return self._tally.levels

    def mark(self, goal: Goal, after: Marked, mappings: Sequence[str]) -> Marked:
        """Have the partitions mark the states of a level that lie on a shortest path to the goal.

        Raises StatesLost, OutOfTime.
        """
        # A test is machine code and cannot be sent, so partitions rebuild it from this name.
        tests = ["" if test is None else test.refinement for test in (goal.state, goal.step)]
        own = evolve(goal, steps=self._level_of_partitions(goal.steps), state=None, step=None)
        is_over = current_condition()
        try:
            return joined(self._afterwards(is_over, "mark", own, tests, after, mappings))
        except StatesLost:
            if is_over():
                raise OutOfTime from None
            raise

    def refine(self, name: str, depth: int, steps: bool, is_over: Callable[[], bool]) -> list[Seen]:
        """Have the partitions check a refinement on the level at `depth`, and return their results.

        Raises StatesLost, OutOfTime.
        """
        found = list[Seen]()
        piece = 0
        while not is_over():
            started_at = self._partitions.started_at
            seen = self._afterwards(
                is_over, "refine", name, self._level_of_partitions(depth), steps, piece
            )
            # A partition answers None once `piece` is past its last piece of the level.
            found += filter(None, seen)
            if self._partitions.started_at != started_at:
                piece = 0  # restarted partitions divide the level differently
            elif any(seen):
                piece += 1
            else:
                return found
        raise OutOfTime

    def _level_of_partitions(self, depth: int) -> int:
        """Convert a depth to the partitions' numbering, in which depth `first - 1` is level 1."""
        return depth - self.first + 2

    def _afterwards(self, is_over: Callable[[], bool], method: str, *arguments: Any) -> list[Any]:
        """Call a method on all partitions after the search has ended. Raises StatesLost."""
        explored = self._explored
        assert explored is not None

        def work() -> list[Any]:
            # A restart has discarded the unfinished level, which is not reproducible.
            if explored.partial and not self._tally.is_partial:
                raise Ended
            return self._partitions.call(method, *arguments)

        self._is_over = is_over
        self._given_up_at = inf
        if self._lost is None:
            try:
                return self._surviving(work)
            except Ended as ended:
                self._lost = (*explored.limits, *ended.stops, _LOST)[0]
        raise StatesLost(self._lost)


def on_ray(address: str) -> Exchange:
    """Return the exchange of a Ray cluster, without connecting to it yet. Raises NoCluster."""
    if find_spec("ray") is None:
        raise NoCluster("Ray is not installed", "install modelcheck with its extra `cluster`")
    from modelcheck.engines.native.cluster.ray_exchange import RayExchange

    return RayExchange(address)
