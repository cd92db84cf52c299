"""Checks `always possible P`: from every stored state, some fault-free path leads to P.

This is backward reachability without stored edges. A set begins with the states that satisfy P. A
*sweep* goes over all stored states, and adds those with a successor in the set. If a few sweeps do
not reach a fixed point, a depth-first search settles the rest. The states that remain outside the
set are *dead ends*, and violate the property.
"""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress
from functools import partial

from attrs import evolve

from modelcheck.core.model.model import AlwaysPossible, Invariant, Model
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.kernel.abi import C, struct
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.lower.context import SearchSteps
from modelcheck.engines.native.lower.program import lower_without_faults
from modelcheck.engines.native.memory import Region
from modelcheck.engines.native.passes.passes import Bitmap, Passes
from modelcheck.engines.native.passes.predicates import PassCode
from modelcheck.engines.native.search.levels import Levels
from modelcheck.engines.native.search.marks import Goal, Test

SWEEPS = 4
"""The number of sweeps before the depth-first search. Sweeps use all threads and no memory."""


def as_invariant(prop: AlwaysPossible) -> Invariant:
    """Wrap the predicate of `always possible P` as an invariant, so that it can be compiled."""
    return Invariant(prop.name, prop.parts)


def compile_possible(
    model: Model,
    properties: Sequence[AlwaysPossible],
    config: KernelConfig,
    threads: int,
    search_steps: SearchSteps | None,
) -> PassCode:
    """Compile the predicates of `always possible`, and `spread_back`. Raises Unsupported."""
    bare = evolve(model, properties=tuple(map(as_invariant, properties)), stops=None)
    return PassCode(
        "possible", partial(lower_without_faults, bare, search_steps=search_steps), config, threads
    )


def nearest_dead_end(levels: Levels, goals: Bitmap, passes: Passes) -> Goal | None:
    """Return a trace goal for the nearest states with no path into `goals`; None if there are none.

    `goals` is overwritten, and the result refers to it. Raises OutOfTime, Stopped.
    """
    make_indexed(passes)
    spread_back(goals, passes)
    for depth in range(len(levels)):
        if any(goals.count(first, stop) < stop - first for first, stop in levels.ranges(depth)):
            is_clear = passes.code.native.function("is_clear", 3)
            return Goal(depth, state=Test(is_clear, goals.address))
    return None


def make_indexed(passes: Passes) -> None:
    """Rebuild the hash table, if needed, so that it maps states to indices. Raises Stopped."""
    store = passes.store
    if not (store.indexed and store.sound):
        store.index(passes.pool)


def spread_back(bits: Bitmap, passes: Passes) -> None:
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
        if not _sweep(passes, down=done % 2 == 1):
            return
        if done == SWEEPS:
            with suppress(OutOfMemory):
                _search_forward(passes)
                return


def _sweep(passes: Passes, *, down: bool) -> bool:
    """Add the states that have a successor in the set; return true if any were added."""
    for place in passes.places:
        place.c.changed = 0
        place.c.down = down
    passes.go("spread_back", passes.store.used(), down=down)
    return any(place.c.changed for place in passes.places)


def _search_forward(passes: Passes) -> None:
    """Complete the set by a depth-first search. Raises OutOfTime, OutOfMemory."""
    store = passes.store
    place = passes.places[0]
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
            passes.go("search_forward", store.used(), alone=True)
        finally:
            place.c.search = 0
