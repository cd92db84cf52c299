"""Checks `always possible P`: from every stored state, some fault-free path leads to P."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress

from attrs import evolve, field

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import AlwaysPossible, ErrorKind, Invariant, Model
from modelcheck.native.budget import OutOfMemory
from modelcheck.native.jit import Native
from modelcheck.native.kernel.abi import C, struct
from modelcheck.native.link import with_kernel
from modelcheck.native.lower.context import Lender
from modelcheck.native.lower.program import Program, lower_without_faults
from modelcheck.native.memory import Region
from modelcheck.native.passes.passes import Bitmap, Pass, Passes
from modelcheck.native.passes.predicates import Predicates, Truths
from modelcheck.native.search.breadth_first import Explored
from modelcheck.native.search.marks import Goal, Test
from modelcheck.native.search.prepare import shape_of
from modelcheck.native.shape import Shape

SWEEPS = 4
"""The number of sweeps before the depth-first search. Sweeps use all threads and no memory."""


@frozen(eq=False)
class PossibilityResult:
    """The results of the `always possible` properties, by position.

    failures  for each property, the goal of its counterexample, or None if it holds; a property
              that is undefined in some state has no entry
    """

    failures: dict[int, Goal | None]
    _keeps: object = field(default=None, repr=False)


def as_invariant(each: AlwaysPossible) -> Invariant:
    """Wrap the predicate of `always possible P` as an invariant, so that it can be compiled."""
    return Invariant(each.name, each.parts)


class PossibilityChecker:
    """Compiles `always possible` properties, and checks them on the stored states.

    Raises Unsupported.

    Costs a bit per state and property, one evaluation per state, and one `spread_back` per
    property, which takes time in proportion to the states and steps.
    """

    def __init__(
        self,
        model: Model,
        properties: Sequence[AlwaysPossible],
        shape: Shape,
        threads: int,
        level: int,
        lender: Lender | None = None,
    ) -> None:
        self.count = len(properties)
        invariants = tuple(as_invariant(each) for each in properties)
        bare = evolve(model, properties=invariants, stops=None)
        program = lower_without_faults(bare, level, lender)
        self.native = with_kernel("possible", program.module, shape, level)
        self.places = places_of(program, threads)
        self._predicates = Predicates(self.native, program, self.places)

    @property
    def may_meet(self) -> frozenset[ErrorKind]:
        """The kinds of runtime error that evaluating the properties can raise."""
        return self._predicates.program.may_meet

    def truths(self, explored: Explored, passes: Passes) -> Truths:
        """Evaluate each property's predicate in every state of a complete search.

        Raises OutOfTime, OutOfMemory.
        """
        return self._predicates.check(explored, passes)

    def check(self, explored: Explored, truths: Truths, passes: Passes) -> PossibilityResult:
        """Decide for each property whether every state can reach its predicate.

        The bitmaps in `truths` are overwritten. Raises OutOfTime, Stopped.
        """
        if len(truths.unclear) < self.count:
            make_indexed(passes)
        found: dict[int, Goal | None] = {}
        for number in range(self.count):
            if number not in truths.unclear:
                spread_back(self.native, truths.maps[number], passes)
                found[number] = self._goal(explored, truths.maps[number])
        return PossibilityResult(found, (self.native, truths.maps))

    def _goal(self, explored: Explored, bits: Bitmap) -> Goal | None:
        """Return a trace goal for the nearest states outside `bits`, or None if there are none."""
        levels = explored.levels
        for depth in range(len(levels)):
            if any(bits.count(first, stop) < stop - first for first, stop in levels.ranges(depth)):
                return Goal(depth, state=Test(self.native.function("is_clear", 3), bits.address))
        return None


def places_of(program: Program, threads: int) -> list[Pass]:
    """Allocate the per-thread buffers for running a program in passes over the states."""
    return [Pass(shape_of(program)) for _ in range(threads)]


def make_indexed(passes: Passes) -> None:
    """Rebuild the hash table, if needed, so that it maps states to indices. Raises Stopped."""
    store = passes.store
    if not (store.indexed and store.sound):
        store.index(passes.pool)


def spread_back(native: Native, bits: Bitmap, passes: Passes) -> None:
    """Add to `bits` every state with a path to one of its states. Raises OutOfTime.

    Steps each state at most `SWEEPS + 1` times. If `SWEEPS` sweeps do not settle all states, it
    takes 20 bytes for each stored state. Only if that memory is not there does it go on sweeping,
    which may take a sweep for each state.
    """
    assert passes.store.indexed and passes.store.sound
    for place in passes.places:
        place.c.reaches = bits.address
    for done in itertools.count(1):
        # Paths may lead up and down the store, so sweeps alternate in direction.
        if not _sweep(native, passes, down=done % 2 == 1):
            return
        if done == SWEEPS:
            with suppress(OutOfMemory):
                _search_forward(native, passes)
                return


def _sweep(native: Native, passes: Passes, *, down: bool) -> bool:
    """Add the states that have a successor in the set; return true if any were added."""
    for place in passes.places:
        place.c.changed = 0
    passes.go(native, "spread_back", passes.store.used(), down=down)
    return any(place.c.changed for place in passes.places)


def _search_forward(native: Native, passes: Passes) -> None:
    """Complete the set by a depth-first search. Raises OutOfTime, OutOfMemory."""
    store, place = passes.store, passes.places[0]
    if store.c.next + C.OPEN >= 1 << 32:
        raise OutOfMemory("the search numbers states with 32 bits")
    search = struct("Search", size=store.c.next)
    array_bytes = 4 * (store.c.next + 1)
    with ExitStack() as memory:
        for array in ("marks", "above", "below", "open", "starts"):
            store.reserve(array_bytes)
            memory.callback(store.reserve, -array_bytes)
            region = memory.enter_context(closing(Region.of(array_bytes, reserved=True)))
            setattr(search, array, region.address)
        place.c.search = search.address
        try:
            passes.go(native, "search_forward", store.used(), alone=True)
        finally:
            place.c.search = 0
