"""The result of a native breadth-first search, from which verdicts and traces are built."""

from __future__ import annotations

import ctypes
from collections.abc import Iterable, Sequence

from attrs import field

from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.outcome import Machines
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.native.memory import state_words
from modelcheck.engines.native.record import joined
from modelcheck.engines.native.search.initial import InitialTables
from modelcheck.engines.native.search.levels import Levels, Range
from modelcheck.engines.native.search.marks import Elsewhere
from modelcheck.engines.native.search.searcher import Counts
from modelcheck.engines.native.search.state_file import StateFile
from modelcheck.engines.native.search.store import Store
from modelcheck.engines.native.threads import stoppable
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import Stop


@frozen
class Explored:
    """The result of a native breadth-first search: its counts, events and stored states.

    counts     the counts of everything seen; lower bounds if the last level is unfinished
    exact      the counts of the finished levels
    first_hit  for each event, the expansion that first saw it: see `LevelTally`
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
        if self.file is None or depth == 0:
            return [self.levels.ranges(depth)]
        end = self.levels.within(depth + 1) if depth < len(self.levels) else self.file.count
        return self.file.batches(self.levels.within(depth), end)

    def initial_state(self, index: int) -> int:
        """Return, packed, the first initial state that the stored state at `index` represents.

        Raises OutOfTime.
        """
        store = self.store
        assert store is not None and self.initial is not None
        if not store.config.symmetry:
            return store.state(index)
        out = state_words(0, store.config.words)
        find = stoppable(store.program.native.function("first_initial", 4), polls=True)
        find(store.c.address, self.initial.c.address, index, ctypes.addressof(out))
        return joined(out[:-1])

    @property
    def snapshot(self) -> Snapshot:
        """The search's final counts as a progress snapshot."""
        return Snapshot(
            distinct=self.counts.distinct,
            generated=self.counts.generated,
            depth=self.counts.depth,
            frontier=0,
            expanded=0,
            bytes=self.bytes,
            seconds=self.seconds,
            stored=self.levels.states,
            disk=0 if self.file is None else self.file.bytes,
        )
