"""Marks the states of a level that lie on a shortest path to a goal, for building a trace.

The search keeps no predecessors, only its levels. So `trace.py` goes backwards from the goal's
level, and has a state marked if it meets the goal or has a step to a marked state of the next
level. The kernel does the work, on ranges of the arena.

To choose among shortest paths, a marked state has a *row* of `columns + 1` costs for the rest of
the path, in which a context switch costs more than any number of faults:

    0            the least cost over all processes
    1 + p        the cost if process p acts next
    columns - 1  the same for *collective* actions, which count as one extra process because the
                 process that takes them may depend on the order of members
    columns      the cost if the path ends here
"""

from __future__ import annotations

import ctypes
import threading
from array import array
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing
from typing import Any, Protocol

from attrs import Factory

from modelcheck.core.analysis.collective import is_collective
from modelcheck.core.results.reasons import Reason
from modelcheck.engines.native.jit import NativeFunction
from modelcheck.engines.native.kernel.abi import struct
from modelcheck.engines.native.memory import allocate, as_bytes, state_words
from modelcheck.engines.native.search.levels import Levels, Range, chunks
from modelcheck.engines.native.search.stepper import Stepper
from modelcheck.engines.native.search.store import Store
from modelcheck.engines.native.threads import ThreadPool, stoppable
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.limits import Stop
from modelcheck.support.stopping import poll

_CHUNK_WORDS = 1 << 16
"""The size, in words, of the buffer for the rows that one kernel call may mark."""

_FEW_CHUNKS = 4

_SHORT_CHUNK = 256
"""The number of states that one kernel call marks, if any one marked state is enough."""


@frozen(eq=False)
class Test:
    """A native predicate on a state (with its index) or on a step (two states).

    data        the first argument of the function
    refinement  the name of the refinement that it tests, from which another machine can rebuild it
    """

    function: NativeFunction
    data: int
    refinement: str = ""

    @property
    def address(self) -> int:
        """The address of the predicate's native function."""
        return ctypes.cast(self.function, ctypes.c_void_p).value or 0  # type: ignore[arg-type]


@frozen
class Goal:
    """The target of a trace: the events or tests to look for at exactly `steps` steps.

    Any one of the fields that are not None is enough. For `Marker`, `steps` is the depth of the
    states to mark: for a goal that is a step, the depth of its source.

    checking   an event raised when a new state is checked
    expanding  an event raised when a state is expanded, if states at that depth were expanded
    stepping   an event raised by a step, which is then the last step of the trace
    state      a test that the last state passes
    step       a test that the last step passes
    """

    steps: int
    checking: int | None = None
    expanding: int | None = None
    stepping: int | None = None
    state: Test | None = None
    step: Test | None = None


@define(eq=False)
class Marked:
    """The states of one level that lie on a shortest path to a goal, each with a row of costs.

    `rows` has the `count` rows one after another, and row n belongs to state n. The states are
    given by `indices`, their ascending arena indices. If they come from other stores or a file,
    that is empty, and `states` has their uncompressed words instead.
    """

    count: int = 0
    rows: array[int] = Factory(lambda: array("q"))
    indices: array[int] = Factory(lambda: array("q"))
    states: array[int] = Factory(lambda: array("q"))

    @property
    def bytes(self) -> int:
        """The memory that the arrays take."""
        return 8 * (len(self.rows) + len(self.indices) + len(self.states))


class StatesLost(Exception):
    """States on disk or on other machines were lost; `stop` says why they cannot be recovered."""

    def __init__(self, stop: Stop) -> None:
        super().__init__(stop)
        self.stop = stop


class Elsewhere(Protocol):
    """The interface to a search's last levels when a cluster's machines hold them.

    The methods raise StatesLost.

    first     the depth of the first remote level
    finished  the number of finished levels, local and remote
    reason    why the levels could not be copied to this machine, if that was tried
    """

    first: int
    reason: Reason | None

    @property
    def finished(self) -> int:
        """The number of finished levels of the search, local and remote together."""

    def mark(self, goal: Goal, after: Marked, mappings: Sequence[str]) -> Marked:
        """Mark the states of a remote level that lie on a shortest path to the goal.

        Like `Marker.mark`, with a stepper that also evaluates the mappings of the named
        refinements.
        """

    def refine(
        self, name: str, depth: int, steps: bool, is_over: Callable[[], bool]
    ) -> Iterable[Any]:
        """Check a refinement on a remote level; return a `Seen` for each piece.

        `is_over` returns true when the work must end.

        Raises OutOfTime.
        """


class Marker:
    """Marks the stored states that lie on a shortest path to a goal, one level at a time.

    Large levels use as many threads as the search did.

    any_path  if set, only the first few states that are found in a level are marked
    """

    def __init__(self, stepper: Stepper, store: Store, levels: Levels) -> None:
        self.any_path = False
        self.stepper = stepper
        self.store = store
        self.levels = levels
        self.columns = len(stepper.processes) + 2
        # By action: what a step costs apart from a context switch, and whether it counts for the
        # extra process.
        self.faults = [int(action.fault) for action in stepper.model.actions]
        self.collective = [is_collective(action) for action in stepper.model.actions]
        self._chunk = _CHUNK_WORDS // (self.columns + 1) + 1
        self._short_chunk = min(self._chunk, _SHORT_CHUNK)
        # The kernel's struct with the goal and the marked states of the next level.
        self._next = struct("Marks", store=store.c.address)
        self._next.allocate("collective", len(self.faults))[:] = self.collective
        self._next.allocate("faults", len(self.faults))[:] = self.faults
        self._local = threading.local()

    def mark(self, goal: Goal, after: Marked) -> Marked:
        """Mark the states at depth `goal.steps` that meet the goal or have a step into `after`.

        `after` has the marked states at the next depth, and is empty for the last level.
        """
        self._aim_at(goal, after)
        if self.any_path and after.indices:
            ranges = self.levels.from_discoverer(goal.steps, after.indices[0])
            return self._mark_first(goal, chunks(ranges, self._short_chunk))
        # Of a level that was cut short, only the expanded states have steps.
        whole = goal.checking is not None or goal.state is not None
        ranges = self.levels.ranges(goal.steps) if whole else self.levels.expanded(goal.steps)
        if self.any_path:  # a search ends soon after it has met a goal, so that is near the end
            return self._mark_first(goal, reversed(list(chunks(ranges, self._short_chunk))))
        return self._mark_ranges(goal, ranges)

    def mark_batches(
        self, goal: Goal, after: Marked, batches: Iterable[Sequence[Range]], memory: int
    ) -> Marked:
        """Do as `mark` for a level that passes through the arena in batches.

        The result has the states in full. If they would take more than `memory` bytes it has only
        some of them, but at least one. Any of them still lies on a shortest path.
        """
        self._aim_at(goal, after)
        row_bytes = 8 * (self.columns + 1 + self.store.config.words)
        found = list[Marked]()
        left = max(1, memory // row_bytes)
        for ranges in batches:
            if self.any_path:
                marked = self._mark_first(goal, chunks(ranges, self._short_chunk))
            else:
                marked = self._mark_ranges(goal, ranges)
            marked.count = min(marked.count, left)
            del marked.indices[marked.count :]
            del marked.rows[marked.count * (self.columns + 1) :]
            found.append(self.with_states(marked))
            left -= marked.count
            if not left or (self.any_path and marked.count):
                break
        return joined(found)

    def _aim_at(self, goal: Goal, after: Marked) -> None:
        """Write the goal and the next level into `_next`, where -1 is no event and 0 no test."""
        self.look_among(after)
        c = self._next
        events = goal.checking, goal.expanding, goal.stepping
        c.checking, c.expanding, c.stepping = (-1 if event is None else event for event in events)
        c.state_test, c.state_data = (goal.state.address, goal.state.data) if goal.state else (0, 0)
        c.step_test, c.step_data = (goal.step.address, goal.step.data) if goal.step else (0, 0)

    def _mark_ranges(self, goal: Goal, ranges: Sequence[Range]) -> Marked:
        """Mark the states in half-open ranges of arena indices. `_aim_at` must have been called."""
        pieces = list(chunks(ranges, self._chunk))
        threads = len(self.store.workers)
        # A test has buffers for one thread only.
        if goal.state or goal.step or threads == 1 or len(pieces) <= _FEW_CHUNKS:
            return joined(self._mark_in_this_thread(goal, pieces))
        with closing(ThreadPool(threads, tick=poll)) as pool:
            return joined(pool.map(self._mark_chunk, self._optimising(pieces)))

    def _mark_first(self, goal: Goal, pieces: Iterable[Range]) -> Marked:
        """Mark ranges until one of them has a marked state, and return only that range's."""
        return next((m for m in self._mark_in_this_thread(goal, pieces) if m.count), Marked())

    def _mark_in_this_thread(self, goal: Goal, pieces: Iterable[Range]) -> Iterator[Marked]:
        # A refinement's test runs code from other LLVM modules, which may poll.
        refines = any(test and test.refinement for test in (goal.state, goal.step))
        polls = refines or self.stepper.program.module.polls
        return (self._mark_chunk(piece, polls=polls) for piece in self._optimising(pieces))

    def _optimising(self, pieces: Iterable[Range]) -> Iterator[Range]:
        """Yield the ranges, and have the stepper optimised if marking them takes long."""
        tier_up = self.store.tier_up(self.stepper.tiers)
        for piece in pieces:
            yield piece
            tier_up.tick()

    def _mark_chunk(self, chunk: Range, *, polls: bool = False) -> Marked:
        """Mark a range of at most `_chunk` states. Several threads may call this at once."""
        own = self._local
        if not hasattr(own, "rows"):
            own.stepper = self.stepper.new_struct()
            own.marks = struct("Marks")
            own.stepper.marks = own.marks.address
            own.indices = allocate(self._chunk)
            own.rows = allocate(self._chunk * (self.columns + 1))
        # Each thread has a copy of the goal and the next level, and its own arrays for the result.
        c = own.marks
        ctypes.memmove(c.address, self._next.address, ctypes.sizeof(c))
        indices = c.point("indices", own.indices)
        rows = c.point("rows", own.rows)
        # This function of three arguments fills `indices` and `rows`, and sets `c.count`.
        mark = self.stepper.tiers.native.function("mark", 3)
        stoppable(mark, polls=polls)(own.stepper.address, *chunk)
        marked = Marked(c.count)
        marked.indices.frombytes(as_bytes(indices)[: 8 * c.count])
        marked.rows.frombytes(as_bytes(rows)[: 8 * c.count * (self.columns + 1)])
        return marked

    def look_among(self, marked: Marked) -> None:
        """Index the marked states for lookups by `find`. The caller must keep `marked` alive."""
        c = self._next
        c.next_count = marked.count
        # The hash table has `mask + 1` slots: a power of two, with more than half of them empty.
        c.mask = (1 << (2 * marked.count).bit_length()) - 1
        # With a null pointer here, the kernel reads `next_states` instead.
        c.next_indices = marked.indices.buffer_info()[0] if marked.indices else 0
        c.next_states = marked.states.buffer_info()[0]
        c.next_rows = marked.rows.buffer_info()[0]
        c.allocate("table", c.mask + 1)
        self.stepper.native.function("index_marks", 1)(c.address)

    def find(self, code: int, process: int) -> tuple[int, int]:
        """Look up a packed state among the marked states; return its row, or -1.

        The second result is the number of `process` after renaming to the state's representative.

        The marked states are those of the last `look_among`.
        """
        buffer = state_words(code, self.store.config.words)
        c = self._next
        c.process = process
        row = self.stepper.native.function("find_mark", 2)(c.address, ctypes.addressof(buffer))
        return row, c.process

    def with_states(self, marked: Marked) -> Marked:
        """Return the marked states in full instead of as arena indices."""
        words = self.store.config.words
        states = array("q", bytes(8 * words * marked.count))
        start = states.buffer_info()[0]
        for row, index in enumerate(marked.indices):
            self.store.copy_states(index, index + 1, start + 8 * words * row)
        return Marked(marked.count, marked.rows, states=states)


def joined(several: Iterable[Marked]) -> Marked:
    """Concatenate several lists of marked states into one."""
    whole = Marked()
    for marked in several:
        whole.count += marked.count
        whole.rows += marked.rows
        whole.indices += marked.indices
        whole.states += marked.states
    return whole
