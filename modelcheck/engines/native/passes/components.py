"""Finds fair strongly connected components among the stored states, using the C kernel.

A component is fair if it takes each weakly fair instance that is enabled in all its states, and
each strongly fair one that is enabled in any.

A *sweep* finds where claims are pending. A *walk* is the kernel's depth-first search for
components. This module allocates their arrays, and repeats a walk as strong fairness requires.
"""

from __future__ import annotations

import ctypes
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing

from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.kernel.abi import Struct, struct
from modelcheck.engines.native.lower.claims import key_words
from modelcheck.engines.native.lower.program import Program
from modelcheck.engines.native.memory import Region
from modelcheck.engines.native.passes.edges import EdgeBatch, KeptEdges
from modelcheck.engines.native.passes.monitor import PassMonitor
from modelcheck.engines.native.passes.passes import Bitmap, Passes
from modelcheck.engines.native.passes.predicates import PassCode
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.levels import Levels, Range
from modelcheck.engines.native.search.store import Store

_FIRST_INSTANCES = 64
_MOST_UNVISITED = 1 << 27
MOST_STATES = 1 << 30

_STAGE_STEPS = 1 << 17
"""A sweep takes small levels together, until they have about this many steps."""

_WORTH_A_PASS = 1 / 8
"""The share of the remaining states that a pass of `escape` must remove to be repeated."""

_CREDIT = 1 / 16
"""The share of its states that a thread may give up, beyond as many as it has completed."""


class _Walker:
    """One thread's kernel struct `Components`, for sweeps and walks. Raises OutOfMemory."""

    def __init__(self, program: Program, batch: EdgeBatch) -> None:
        self.c = struct("Components", batch=batch.c.address)
        self.batch = batch
        self._key_words = key_words(program.model)
        if members := program.symmetry.members:
            self.c.allocate("loop_table", members**2 * (members + 1) // 8 + 1)
            self.c.allocate("loops", members**2)
        self._make_instances(_FIRST_INSTANCES)

    def enlarge(self) -> None:
        """Enlarge whatever is crowded. Raises OutOfMemory."""
        self.batch.enlarge()
        if self.c.crowded:
            self._make_instances(2 * self.c.instance_capacity)

    def _make_instances(self, capacity: int) -> None:
        """Allocate an empty table and empty sets for the given number of fairness instances."""
        self.c.allocate("table", 2 * capacity * (2 + self._key_words))
        for name in ("strong", "enabled", "always", "sometimes", "taken"):
            self.c.allocate(name, capacity // 64)
        self.c.instance_capacity = capacity
        self.c.instances = 0
        self.c.crowded = False
        self.c.at = 0


class ComponentFinder:
    """Finds fair strongly connected components in a state store, one walk at a time.

    Raises OutOfMemory. The methods also raise OutOfTime, after which it can only be closed. A
    KeyboardInterrupt stops them and propagates.

    compiled  includes the kernel's `components`
    marks     a u32 for each state, which tells the fair components of the last walk apart

    Memory: 4 bytes per state, and up to 12 more during a walk, depending on the length of its path.
    Symmetry adds 4 bytes per state, and one per state and sort member. Time: each state is expanded
    once, and once more if its component has other states. That is cheap if its edges are kept.
    """

    def __init__(self, compiled: PassCode, store: Store, monitor: PassMonitor) -> None:
        program = compiled.program
        self._code = compiled.code
        self._store = store
        self._monitor = monitor
        self._has_walked = False
        self._size = size = store.c.next
        if size > MOST_STATES:
            raise OutOfMemory(f"liveness is decided on up to {MOST_STATES:,} states")
        self._memory = ExitStack()
        self._edges = self._memory.enter_context(closing(KeptEdges(store, program)))
        self._walkers = [
            _Walker(
                program, self._memory.enter_context(closing(EdgeBatch(store, program, self._edges)))
            )
            for _ in compiled.places
        ]
        members = program.symmetry.members
        self.marks = self._region(4 * size, is_dense=True)
        self._path = self._region(8 * size)
        self._unvisited = self._region(4 * (size + 2 * len(self._walkers)))
        self._tree = self._region(4 * size if members else 0)
        self._set(
            marks=self.marks.address, to_root=self._region(members * size, is_dense=True).address
        )

    def _region(self, size: int, *, is_dense: bool = False) -> Region:
        """Allocate an array. One that `is_dense` is used all over, in random order."""
        self._store.reserve(size)
        self._memory.callback(self._store.reserve, -size)
        region = self._memory.enter_context(closing(Region.of(size, reserved=True)))
        if is_dense:
            region.use_huge_pages()
        return region

    def close(self) -> None:
        """Free the component search's arrays, and return their bytes to the store's budget."""
        self._memory.close()

    def _set(self, **fields: int) -> None:
        """Set fields of every thread's struct."""
        for walker in self._walkers:
            for field, value in fields.items():
                setattr(walker.c, field, value)

    def _divide_stacks(self, threads: int) -> None:
        """Divide the stacks and the visit numbers equally among the first `threads` threads."""
        span = self._size // threads
        for number, walker in enumerate(self._walkers[:threads]):
            c = walker.c
            c.span = span
            c.base = number * span
            c.credit = int(_CREDIT * span)
            c.frames = self._path.address + 8 * c.base
            c.stack = c.frames + 8 * span
            c.tree = self._tree.address + 4 * c.base
            c.unvisited = self._unvisited.address + 4 * (c.base + 2 * number)
            c.unvisited_capacity = min(span, _MOST_UNVISITED)

    def _passes(self) -> closing[Passes]:
        return closing(Passes(self._store, self._walkers, self._monitor, self._code))

    def _enlarge(self) -> None:
        for walker in self._walkers:
            walker.enlarge()

    # --- sweeping ---

    def sweep(
        self,
        obligations: Sequence[Struct],
        dirty: Bitmap,
        roots: Bitmap,
        explored: Explored,
        beside: int,
    ) -> None:
        """Complete the sets of states in which the obligations are pending, and keep their edges.

        dirty   the states in which some obligation is pending so far; it is emptied
        roots   receives a state of every fair component in which an obligation is pending
        beside  the bytes outside the store that also count against its budget
        """
        self._edges.open(_degree(explored), beside)
        self._set(confined=False)
        self._spread(obligations, dirty, roots, explored)
        self._edges.trim()

    def sweep_components(
        self, obligations: Sequence[Struct], dirty: Bitmap, roots: Bitmap, explored: Explored
    ) -> None:
        """Do as `sweep`, but only along the steps within the fair components of the last walk."""
        self._set(confined=True)
        self._spread(obligations, dirty, roots, explored)

    def _spread(
        self, obligations: Sequence[Struct], dirty: Bitmap, roots: Bitmap, explored: Explored
    ) -> None:
        for walker in self._walkers:
            walker.c.allocate("obligations", len(obligations))[:] = [o.address for o in obligations]
        self._set(obligation_count=len(obligations), dirty=dirty.address, roots=roots.address)
        self._divide_stacks(len(self._walkers))
        with self._passes() as passes:
            # A worklist computes the least fixed point of this rule: a claim that is pending in a
            # state is pending in each successor that does not satisfy its goal. A state is dirty
            # until it has passed on all its claims. Pending bits are only ever set, so the loop
            # ends, and the result does not depend on the order of the threads.
            #
            # Claims mostly spread from one level to the next. A thread that ran ahead would find
            # nothing dirty, so all finish a stage before the next begins. A state that gets dirty
            # below the horizon goes onto the stack of the thread, unless that is full.
            while dirty:
                for stage in _stages(explored.levels, _STAGE_STEPS // _degree(explored) + 1):
                    self._set(horizon=max(end for _, end in stage))
                    passes.go("sweep", stage, enlarge=self._enlarge)

    def remove_escaping(self, states: Bitmap) -> None:
        """Remove most of the states from which kept, fair steps lead out of the set."""
        self._set(allowed=states.address)
        with self._passes() as passes:
            while left := states.bits.bit_count():
                self._set(removed=0)
                passes.go("escape", self._store.used(), down=True)
                if sum(walker.c.removed for walker in self._walkers) <= _WORTH_A_PASS * left:
                    break

    # --- walking ---

    def components(self, allowed: Bitmap, roots: Bitmap, must: Bitmap | None) -> Bitmap:
        """Return the states in the fair components of `allowed` that are reachable from `roots`.

        must  if given, a component must contain one of these states
        """
        fair = Bitmap(self._store, self._size)
        self._set(fair=fair.address, must=0 if must is None else must.address)
        # Each round is one level of the recursion of Emerson and Lei ("Modalities for model
        # checking", 1987). If a component never takes a strongly fair instance that it enables, a
        # fair run can stay only in those of its states that disable the instance. They go into
        # `left`, and may fall apart into smaller components. That instance is enabled in none of
        # these, so there is at most one more round than there are strongly fair instances.
        with self._passes() as passes, ExitStack() as memory:
            left = memory.enter_context(closing(Bitmap(self._store, self._size)))
            within = memory.enter_context(closing(Bitmap(self._store, self._size)))
            self._set(left=left.address)
            self._walk(passes, within, allowed.bits, roots)
            earlier = 0
            while states := left.bits:
                earlier = fair.bits
                left.bits = 0
                # The paths from the old roots may be cut now, so every state is a root.
                self._walk(passes, within, states, within)
            if earlier:  # each walk clears `marks`, which must label all fair components in the end
                self._walk(passes, within, fair.bits, within)
        return fair

    def _walk(self, passes: Passes, within: Bitmap, states: int, roots: Bitmap) -> None:
        """Search with all threads, and then with one, which completes what they have given up.

        within  is set to the allowed `states`, and loses those that are completed
        """
        within.bits = states
        self._set(allowed=within.address, roots=roots.address)
        if self._has_walked:  # new pages are zero, and are better fetched by all threads
            ctypes.memset(self.marks.address, 0, self.marks.size)
        self._has_walked = True
        for threads in sorted({len(self._walkers), 1}, reverse=True):
            self._divide_stacks(threads)
            passes.go("components", self._store.used(), alone=threads == 1, enlarge=self._enlarge)
        assert not roots.bits & within.bits, "the walk has completed every root"


def _degree(explored: Explored) -> int:
    return max(1, -(-explored.counts.generated // max(1, explored.counts.distinct)))


def _stages(levels: Levels, least: int) -> Iterator[list[Range]]:
    """Yield the arena ranges of consecutive levels, of at least `least` states except the last."""
    first = 0
    while levels.within(first) < levels.states:
        end = bisect_left(range(len(levels)), levels.within(first) + least, key=levels.within)
        yield levels.spanning(first, end)
        first = end
