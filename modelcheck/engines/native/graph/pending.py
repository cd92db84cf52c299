"""The further searches of liveness, such as for the nearest state in which a goal is pending.

Whether a goal is pending depends on the path, so the shortest path to a state need not be one on
which it is. To find the beginning of a counterexample, the model is therefore searched again with
that fact as an extra bit.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from contextlib import ExitStack, closing
from functools import partial

from attrs import evolve

from modelcheck.core.analysis.members import Member
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.engine import NativeRun
from modelcheck.engines.native.lower.pending import SearchAddresses, lower_pending
from modelcheck.engines.native.passes.monitor import PassMonitor
from modelcheck.engines.native.passes.passes import Bitmap
from modelcheck.engines.native.search.breadth_first import BreadthFirstSearch
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.initial import Combinations
from modelcheck.engines.native.search.marks import Goal
from modelcheck.engines.native.search.prepare import combinations, prepare_code
from modelcheck.engines.native.search.stepper import Stepper
from modelcheck.engines.native.search.tally import NEVER
from modelcheck.engines.native.search.trace import Backtracker
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import Limits


@frozen(eq=False)
class Stem:
    """The part of a lasso before its loop: its length, and a function that builds its trace."""

    steps: int
    trace: Callable[[], Trace]


def search_again(
    run: NativeRun,
    program: TieredCode,
    initial: Combinations,
    pinned: Collection[Member],
    monitor: PassMonitor,
    memory: ExitStack,
    until: int | None = None,
) -> Explored:
    """Run a further search within the limits that `run` has left. Raises OutOfTime, OutOfMemory.

    pinned  members that symmetry reduction must not rename
    memory  frees the states of the new search
    until   an event that occurs, and ends the search; by default all states are searched
    """

    def decided(first_hit: Sequence[int]) -> bool:
        return until is not None and first_hit[until] != NEVER

    limits = Limits(memory=run.store.spare_memory())
    control = monitor.control.child(monitor.with_search)
    with closing(
        BreadthFirstSearch(program, limits, decided, run.options.threads, control)
    ) as search:
        explored = search.run(initial, pinned)
    if not (explored.complete or decided(explored.first_hit)):
        monitor.check()
        raise OutOfMemory("not enough memory for a second search")
    assert explored.store is not None
    memory.callback(explored.store.close)
    return explored


def shortest_pending(
    run: NativeRun,
    premise: Bitmap | None,
    open_: Bitmap,
    targets: Bitmap,
    monitor: PassMonitor,
    memory: ExitStack,
) -> Stem:
    """Return the shortest path to a target state in which a liveness goal is pending.

    Such a state must exist.

    premise  the states in which the goal becomes pending; None if it is pending from the start
    open_    the states in which the goal is false
    memory   frees the states of the new search, after which the trace cannot be built

    This runs a new search, up to the target, over states extended by a pending bit. It costs as
    much as the original search, or twice that if every state occurs with both values of the bit.

    Raises OutOfTime, OutOfMemory, Unsupported.
    """
    store = run.store
    options = run.options
    symmetry = run.config.symmetry
    assert store.indexed and store.sound
    known = SearchAddresses(
        find=store.program.native.address("find"),
        shared=store.c.address,
        premise=0 if premise is None else premise.address,
        open=open_.address,
        targets=targets.address,
    )
    prepared = prepare_code(
        lambda level: lower_pending(
            run.model, known, level, symmetry, search_steps=run.prepared.steps
        ),
        options.tuning,
        arrives=True,
    )
    lowered = prepared.lowered
    program = prepared.program
    initial = combinations(lowered, program.native)
    if premise is None:
        pending_bit = 1 << lowered.layout.entries[-1].offset
        initial = evolve(initial, base=initial.base | pending_bit)
    pinned = store.group.pinned
    # Event 0 is the violation of the extended model's only property: a target with the bit set.
    # `first_hit` has the depth whose expansion has found it, or -1 for an initial state.
    explored = search_again(run, program, initial, pinned, monitor, memory, until=0)
    goal = Goal(max(0, explored.first_hit[0] + 1), checking=0)

    def build() -> Trace:
        detailed = partial(lower_pending, run.model, known, symmetry=symmetry, detailed=True)
        stepper = Stepper(run.model, program.config, detailed)
        trace = Backtracker(stepper, explored).path_to(goal).trace
        return evolve(trace, states=tuple(state[:-1] for state in trace.states))

    return Stem(goal.steps, build)
