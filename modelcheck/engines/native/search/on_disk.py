"""A search that continues on disk when memory is full.

This is delayed duplicate detection (Stern and Dill, 1998). The visited states move to a file, and
a level is expanded by reading it from there. The store then only collects *candidates*: successors
that may or may not be new. Whenever it is full, and at the end of each level, one pass over the
file strikes out the old ones, and the others are appended.

Invariants, once the search is on disk:

(1) The file holds every state once, in the order of `Levels`. The states after the last finished
    level belong to the next one.
(2) A state is checked and counted after it is in the file, and never as a candidate. So counts and
    events are those of a search in memory, and every event has a state for its trace.
(3) The initial states also stay in the arena, at their indices. The dictionaries of compressed
    states and the histories stay in memory.

Cost: the whole file is read once for each level, and once more whenever the store is full.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

from attrs import evolve

from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.native.budget import OutOfMemory, OutOfTime
from modelcheck.engines.native.kernel.abi import KernelStatus
from modelcheck.engines.native.memory import available_memory
from modelcheck.engines.native.search.breadth_first import BreadthFirstSearch, Decided, Explored
from modelcheck.engines.native.search.checkpoint import LevelRecord
from modelcheck.engines.native.search.levels import Range, length
from modelcheck.engines.native.search.marks import StatesLost
from modelcheck.engines.native.search.searcher import Counts, Ended
from modelcheck.engines.native.search.sieve import new_states, short_ranges
from modelcheck.engines.native.search.state_file import StateFile, default_folder
from modelcheck.support.limits import Stop, StopReason

T = TypeVar("T")

MOST_READS = 1_000
ANY_READS_BYTES = 1 << 33
"""The search gives up when it has read this many times the size of its file, and this many bytes.

A typical search reads 10 to 50 times the size. One with a million narrow levels would never end.
"""

_BYTES_TO_COMPILE = 1 << 25
"""The free memory needed to compile the sieve. LLVM aborts the process if it runs out."""

_MOST_NAMES = 3
"""A note lists at most this many properties by name."""

_log = logging.getLogger(__name__)


class Undecidable(NamedTuple):
    """The properties that need all states in memory, and so cannot be checked on disk.

    are_all_that_is_left  given `first_hit`, returns true if the search has nothing else to decide
    """

    names: tuple[str, ...]
    are_all_that_is_left: Decided

    def __str__(self) -> str:
        shown = ", ".join(f"`{name}`" for name in self.names[:_MOST_NAMES])
        others = len(self.names) - _MOST_NAMES
        return f"{shown} and {others:,} more" if others > 0 else shown


class DiskSearch(BreadthFirstSearch):
    """A breadth-first search that starts in memory and continues on disk if it must.

    The `Explored` that it returns may need the file to build traces, so close the search only
    after that.

    As in the base class, a method that finds levels returns false if a limit has stopped it, and
    adds the limit to `cut`. If that is only `_full`, this class clears it, makes space and goes on.
    `levels.within(d)` is the position in the file of the first state at depth d, and
    `levels.states` the end of the finished levels.

    folder       where the file goes; None for `default_folder`
    undecidable  the search does not use the disk for the sake of these properties alone
    how          the arguments of `BreadthFirstSearch`
    """

    def __init__(self, folder: Path | None, undecidable: Undecidable, *how: Any) -> None:
        self.folder = folder
        self._undecidable = undecidable
        self.file: StateFile | None = None
        """The visited states, once they have all been written."""
        self._expanded = 0  # the states of the level that were in earlier batches
        self._most_load = 0.0
        self._most_bytes = 0
        super().__init__(*how)

    def close(self) -> None:
        """Stop the threads, and delete the file."""
        super().close()
        if self.file is not None:
            self.file.close()

    @property
    def _full(self) -> Stop:
        return Stop(StopReason.MEMORY, self.budget)

    def _attempt(self, work: Callable[[], object]) -> bool:
        """Call `work`; return false if a limit or a failure of the disk ended it."""
        try:
            work()
        except Ended:
            return False
        except OutOfMemory:
            self.cut += (self._full,)
            return False
        except StatesLost as lost:
            self.cut += (self._full, lost.stop)
            return False
        return True

    # --- from memory to disk ---

    def _search_levels(self) -> bool:
        if super()._search_levels():
            return True
        return self._may_move() and self._attempt(self._move) and super()._search_levels()

    def _read_levels(self, record: LevelRecord) -> bool:
        if super()._read_levels(record):
            return True
        if not self._may_move():
            return False
        # `_move` finds the states through `levels`, which does not yet know those read so far.
        self._place_level()
        return self._attempt(self._move) and super()._read_levels(record)

    def _may_move(self) -> bool:
        """Return true if only memory has stopped the search, and moving to disk could help."""
        if self.file is not None or self.cut != (self._full,):
            return False
        if self._is_futile():
            _log.info(f"memory is full, and {self._undecidable} cannot be checked on disk")
            return False
        return True

    def _is_futile(self) -> bool:
        """Return true if a search on disk could not decide anything that is still asked for."""
        names, are_all_that_is_left = self._undecidable
        return bool(names) and are_all_that_is_left(self.first_hit)

    def _stop_between_levels(self) -> None:
        super()._stop_between_levels()
        if self.file is not None and not self.cut and self._is_futile():
            self.cut += (self._full,)

    def _move(self) -> None:
        """Write all states to a new file, and prepare to begin the unfinished level again.

        Until the file is complete the arena is left alone, so a failure loses nothing.

        `exact` has the counts of the finished levels, and `_not_stepped` is a correction that is
        added to the threads' counters. Raises OutOfMemory, StatesLost, Ended.
        """
        store = self._store
        self.cut = ()
        self._written()
        self._most_bytes = store.bytes
        self._most_load = store.load
        store.drop_table()  # its memory pays for the buffers
        if available_memory() < _BYTES_TO_COMPILE:
            raise OutOfMemory("no memory to compile the sieve")
        folder = self.folder or default_folder(store.inserted * store.shape.stride)
        if folder is None:
            _log.warning(
                "memory is full, and no temporary directory is on a disk with enough space; "
                "`--disk` chooses a directory"
            )
            raise OutOfMemory("there is no disk")
        file = StateFile(folder, store)
        _log.info(
            f"memory is full at depth {len(self.levels)}; "
            f"the search continues on disk, in a temporary file in `{folder}`"
        )
        if self._undecidable.names:
            _log.info(f"{self._undecidable} cannot be checked on disk, and will stay undecided")
        try:
            self._append(file, self.levels.between(0, store.inserted))
        except BaseException:
            file.close()
            raise
        self.file = file
        # The states of the unfinished level stay, but its steps will be counted again.
        steps = self._counts() - self.exact
        self._not_stepped -= Counts(0, 0, steps.generated, steps.enabled, 0, 0)
        store.collect_candidates(keep=self.levels.size(0))  # (3)
        self._resize()

    def _resize(self) -> None:
        # Histories grow without asking, so they get space in advance.
        self._store.resize(spare=self.beside() * 9 // 8)

    # --- levels ---

    def _expand(self) -> bool:
        if self.file is None:
            return super()._expand()
        if finished := self._attempt(partial(self._expand_from, self.file)):
            self._end_level()
        return finished

    def _expand_from(self, file: StateFile) -> None:
        """Expand the last finished level, and append the next one to the file.

        `file.batches` loads one piece after another into the *window*, a buffer with arena indices
        of its own. Raises OutOfMemory, StatesLost, Ended.
        """
        self._expanded = 0
        # The range is fixed here, so the states that `_settle` appends wait for the next level. But
        # each `_settle` compares with them too, so a successor that is collected again after the
        # store was emptied still enters the file only once (1).
        for ranges in file.batches(self.levels.within(len(self.levels) - 1), self.levels.states):
            calls = self._expanding_ranges(ranges)
            steps = -1
            while not self._collect(calls):
                # The calls resume where they stopped. Steps count only when their batch is stored,
                # so an unchanged count means that emptying the store has not helped.
                before = steps
                steps = self._counts().generated
                if steps == before and not self._store.has_full_dictionary:
                    raise OutOfMemory("the successors of a state do not fit into the empty store")
                self._settle(file, 0)
            self._expanded += self.job.total
            self.job.cursor = 0
        self._settle(file, 0)

    def _absorb(self, packets: Iterable[bytes], *, in_order: bool) -> bool:
        if (file := self.file) is None:
            return super()._absorb(packets, in_order=in_order)

        def absorb() -> None:
            # A checkpoint has no state twice, but the kernel repeats a batch that it has abandoned.
            calls = self._absorbing(packets, in_order=in_order)
            while not self._collect(calls):
                self._settle(file, self.levels.states)
            self._settle(file, self.levels.states)

        return self._attempt(absorb)

    def _save(self, record: LevelRecord) -> None:
        if self.file is None:
            super()._save(record)
            return
        assert self.writer is not None
        batches = self.file.batches(self.levels.within(record.first), self.levels.states)
        self.writer.write(record, self._store, batches)
        self._attempt(self._written)  # at once, because the next level needs the window

    # --- candidates ---

    def _collect(self, calls: Sequence[Callable[[], int]]) -> bool:
        """Run kernel calls that collect candidates; return false if they wait for memory.

        Raises Ended.
        """
        if self._run(calls):
            return True
        if self.cut != (self._full,):
            raise Ended
        self.cut = ()
        return False

    def _settle(self, file: StateFile, since: int) -> None:
        """Append, check and count the candidates that are new, and empty the store.

        since  the states before this position of the file cannot be among the candidates
        """
        store = self._store
        if used := store.used():
            if file.bytes_read > max(MOST_READS * file.bytes, ANY_READS_BYTES):
                _log.warning(
                    f"the search has read its states {MOST_READS:,} times from disk, and gives up: "
                    "it has too many levels, or too little memory"
                )
                raise OutOfMemory("the disk does not help")
            self._most_load = max(self._most_load, length(used) / store.slots)
            # This is the *sieve*: it reads the file, and returns arena ranges of the new states.
            new = new_states(store, file, since, self._in_parallel)
            self._append(file, new)
            self._in_parallel(self._check, new)  # (2)
        store.forget_candidates()
        if store.has_crowded_dictionary or self._is_full():
            self._resize()

    def _append(self, file: StateFile, ranges: Iterable[Range]) -> None:
        def append(_: int, chunk: Range) -> None:
            first, end = chunk
            file.append(self._store.address_of(first), end - first)

        self._in_parallel(append, short_ranges(self._store, ranges), threads=1)

    def _check(self, thread: int, chunk: Range) -> None:
        """Check the properties of the states in an arena range, and count them for this thread."""
        self._kernel("check_states", self._store.workers[thread].c.address, *chunk)

    def _in_parallel(
        self, work: Callable[[int, T], object], items: Iterable[T], threads: int | None = None
    ) -> None:
        """Call `work(thread, item)` once for each item, and report progress meanwhile.

        Threads are numbered from 0, and by default all take part. They return between items when
        `store.c.stop` is set, and go on with the rest unless a limit was reached. Raises Ended.
        """
        store = self._store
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
        while not self._must_end():
            store.use_latest_code()
            store.c.stop = 0
            try:
                if KernelStatus.STOPPED not in self.pool.run(calls):
                    return
            except OutOfTime:
                if not self._must_end():  # it was a `tick` that raised it
                    raise
                self.was_cancelled = True
        raise Ended

    # --- progress and the result ---

    def _snapshot(self) -> Snapshot:
        so_far = super()._snapshot()
        if self.file is None:
            return so_far
        frontier = self.levels.size(len(self.levels) - 1)
        expanded = min(frontier, self._expanded + so_far.expanded)
        return evolve(so_far, frontier=frontier, expanded=expanded, disk=self.file.bytes)

    def _cut_level(self) -> Counts:
        if self.file is None:
            return super()._cut_level()
        # An event may come from any state: the level was begun twice, if the search moved in it.
        self.levels.cut(self.file.count, self.levels.size(len(self.levels) - 1))
        return self._counts()

    def _explored(self) -> Explored:
        explored = super()._explored()
        if self.file is not None:
            self._store.shrink()  # traces need the memory
        size = max(explored.bytes, self._most_bytes)
        return evolve(explored, bytes=size, load=self._most_load or explored.load, file=self.file)
