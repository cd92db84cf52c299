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
from collections.abc import Callable, Iterable, Sequence
from contextlib import ExitStack, closing
from pathlib import Path
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import Stopped
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.memory import available_memory
from modelcheck.engines.native.search.advance import FINISHED, FULL, Advance, Ended
from modelcheck.engines.native.search.checkpoint import LevelRecord
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.in_memory import MemoryLevelStore
from modelcheck.engines.native.search.levels import Range, length
from modelcheck.engines.native.search.marks import StatesLost
from modelcheck.engines.native.search.searcher import Counts, Searcher
from modelcheck.engines.native.search.sieve import new_states, short_ranges
from modelcheck.engines.native.search.state_file import StateFile, default_folder
from modelcheck.engines.native.search.tally import Decided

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

    def leave_nothing_for_disk(self, first_hit: Sequence[int]) -> bool:
        """Return true if a search on disk could not decide anything that is still asked for."""
        return bool(self.names) and self.are_all_that_is_left(first_hit)

    def __str__(self) -> str:
        shown = ", ".join(f"`{name}`" for name in self.names[:_MOST_NAMES])
        others = len(self.names) - _MOST_NAMES
        return f"{shown} and {others:,} more" if others > 0 else shown


def move_to_disk(
    folder: Path | None, undecidable: Undecidable, memory: MemoryLevelStore
) -> DiskLevelStore:
    """Write all states of a full memory to a new file, and return the store that goes on with it.

    Until the file is complete the arena is left alone, so a failure loses nothing.

    folder       where the file goes; None for `default_folder`
    undecidable  the search does not use the disk for the sake of these properties alone

    Raises OutOfMemory if the disk cannot help, and Ended.
    """
    searcher = memory.searcher
    store = searcher.store
    if undecidable.leave_nothing_for_disk(memory.tally.first_hit):
        _log.info(f"memory is full, and {undecidable} cannot be checked on disk")
        raise OutOfMemory("the disk would decide nothing")
    memory.saved.wait()
    memory.drop_table()  # its memory pays for the buffers
    if available_memory() < _BYTES_TO_COMPILE:
        raise OutOfMemory("no memory to compile the sieve")
    folder = folder or default_folder(store.inserted * store.config.stride)
    if folder is None:
        _log.warning(
            "memory is full, and no temporary directory is on a disk with enough space; "
            "`--disk` chooses a directory"
        )
        raise OutOfMemory("there is no disk")
    try:
        with ExitStack() as on_failure:
            file = on_failure.enter_context(closing(StateFile(folder, store)))
            _log.info(
                f"memory is full at depth {len(searcher.levels)}; "
                f"the search continues on disk, in a temporary file in `{folder}`"
            )
            if undecidable.names:
                _log.info(f"{undecidable} cannot be checked on disk, and will stay undecided")
            _append(searcher, file, searcher.levels.between(0, store.inserted))
            on_failure.pop_all()
    except StatesLost as lost:
        raise Ended(searcher.memory_limit, lost.stop) from None
    # The states of the unfinished level stay, but its steps will be counted again.
    excess = memory.tally.exact - searcher.counts()
    searcher.correct_counts(Counts(0, 0, excess.generated, excess.enabled, 0, 0))
    store.collect_candidates(keep=searcher.levels.size(0))  # (3)
    return DiskLevelStore(memory, file, undecidable)


def _append(searcher: Searcher, file: StateFile, ranges: Iterable[Range]) -> None:
    """Append the states in arena ranges to the file. Raises StatesLost, Ended."""

    def append(_: int, chunk: Range) -> None:
        first, end = chunk
        file.append(searcher.store.address_of(first), end - first)

    searcher.in_parallel(append, short_ranges(searcher.store, ranges), threads=1)


class DiskLevelStore:
    """The `LevelStore` that keeps the visited states in a file. `move_to_disk` makes one.

    `levels.within(d)` is also the position in the file of the first state at depth d.
    """

    def __init__(self, memory: MemoryLevelStore, file: StateFile, undecidable: Undecidable) -> None:
        self._memory = memory
        self._searcher = memory.searcher
        self._file = file
        self._undecidable = undecidable
        self._expanded = 0  # the states of the level that were in earlier batches
        self._most_load = 0.0

    def close(self) -> None:
        """Delete the file."""
        self._file.close()

    # --- levels ---

    def advance(self, most_states: int) -> Advance:
        """Load the next levels from the checkpoint, or expand the last one. See `LevelStore`."""
        tally = self._memory.tally
        if self._undecidable.leave_nothing_for_disk(tally.first_hit):
            return FULL
        # If the memory became full within an expansion, the file has some states of that level.
        record = None if tally.is_partial else self._memory.saved.next_record(most_states)
        try:
            if self._searcher.store.slots == 0:  # the move has dropped the hash table
                self._resize()
            if record is None:
                self._expand()
            else:
                self._load(record)
        except OutOfMemory:
            return FULL
        except Ended as ended:
            return Stopped(ended.stops)
        except StatesLost as lost:
            return Stopped((self._searcher.memory_limit, lost.stop))
        return FINISHED

    def _expand(self) -> None:
        """Find the next level and save it. Raises OutOfMemory, StatesLost, Ended."""
        tally = self._memory.tally
        saved = self._memory.saved
        tally.begin_level()
        try:
            self._append_successors()
        finally:  # the events of an unfinished level are real too
            tally.note(self._searcher.hits())
        self._memory.end_level()
        if saved.checkpoint is not None:
            saved.save(tally.record([self._searcher.levels.last_size]), self._last_level())
            saved.wait()  # at once, because the next level needs the window

    def _last_level(self) -> Iterable[Sequence[Range]]:
        """Return the last finished level in batches of arena ranges, each valid until the next.

        One batch after another is loaded into the file's window.
        """
        levels = self._searcher.levels
        return self._file.batches(levels.within(len(levels) - 1), levels.states)

    def _append_successors(self) -> None:
        """Expand the last finished level, and append the next one to the file."""
        self._expanded = 0
        # The range is fixed here, so the states that `_settle` appends wait for the next level. But
        # each `_settle` compares with them too, so a successor that is collected again after the
        # store was emptied still enters the file only once (1).
        for ranges in self._last_level():
            calls = self._searcher.expanding(ranges)
            steps = -1
            while not self._collect(calls):
                # The calls resume where they stopped. Steps count only when their batch is stored,
                # so an unchanged count means that emptying the store has not helped.
                before = steps
                steps = self._searcher.counts().generated
                if steps == before and not self._searcher.store.has_full_dictionary:
                    raise OutOfMemory("the successors of a state do not fit into the empty store")
                self._settle(0)
            self._expanded += self._searcher.job.total
            self._searcher.set_job([])
        self._settle(0)

    def _load(self, record: LevelRecord) -> None:
        """Append levels from the checkpoint to the file. Raises OutOfMemory, StatesLost, Ended."""
        searcher = self._searcher
        searcher.set_job([])
        calls = searcher.absorbing(self._memory.saved.packets(record), in_order=record.is_ordered)
        # A checkpoint has no state twice, but the kernel repeats a batch that it has abandoned.
        while not self._collect(calls):
            self._settle(searcher.levels.states)
        self._settle(searcher.levels.states)
        searcher.end_loaded_levels(record.sizes, record.counts)
        self._memory.tally.adopt(record)

    # --- candidates ---

    def _collect(self, calls: Sequence[Callable[[], int]]) -> bool:
        """Run kernel calls that collect candidates; return false if they wait for memory.

        Raises Ended.
        """
        result = self._searcher.run(calls)
        if isinstance(result, Stopped):
            raise Ended(*result.stops)
        return result is FINISHED

    def _settle(self, since: int) -> None:
        """Append, check and count the candidates that are new, and empty the store.

        since  the states before this position of the file cannot be among the candidates
        """
        store = self._searcher.store
        if used := store.used():
            if self._file.bytes_read > max(MOST_READS * self._file.bytes, ANY_READS_BYTES):
                _log.warning(
                    f"the search has read its states {MOST_READS:,} times from disk, and gives up: "
                    "it has too many levels, or too little memory"
                )
                raise OutOfMemory("the disk does not help")
            self._most_load = max(self._most_load, length(used) / store.slots)
            # This is the *sieve*: it reads the file, and returns arena ranges of the new states.
            new = new_states(store, self._file, since, self._searcher.in_parallel)
            _append(self._searcher, self._file, new)
            self._searcher.in_parallel(self._check, new)  # (2)
        store.forget_candidates()
        if store.has_crowded_dictionary or self._searcher.is_full():
            self._resize()

    def _check(self, thread: int, chunk: Range) -> None:
        """Check the properties of the states in an arena range, and count them for this thread."""
        searcher = self._searcher
        searcher.kernel("check_states", searcher.store.workers[thread].c.address, *chunk)

    def _resize(self) -> None:
        # Histories grow without asking, so they get space in advance.
        self._searcher.store.resize(spare=self._searcher.beside() * 9 // 8)

    # --- progress and the result ---

    def snapshot(self) -> Snapshot:
        """Return a progress report."""
        so_far = self._memory.snapshot()
        frontier = self._searcher.levels.last_size
        expanded = min(frontier, self._expanded + so_far.expanded)
        return evolve(so_far, frontier=frontier, expanded=expanded, disk=self._file.bytes)

    def estimate(self) -> Estimate | None:
        """Return the estimated size of the whole search, if there are enough levels for that."""
        return self._memory.estimate()

    def cut_level(self) -> Counts:
        """End the search within an unfinished level; return the counts including that level."""
        # An event may come from any state: the level was begun twice, if the search moved in it.
        self._searcher.levels.cut(self._file.count, self._searcher.levels.last_size)
        return self._searcher.counts()

    def conclude(self, explored: Explored) -> Explored:
        """Return the search's result with its file, and free the space for candidates."""
        explored = self._memory.conclude(explored)
        self._searcher.store.shrink()  # traces need the memory
        return evolve(explored, load=max(explored.load, self._most_load), file=self._file)
