"""Checks `refines` on the stored states: each mapped step must be one of the abstract model.

The refinement mapping turns each state into a state of the abstract model. Three things violate the
refinement: an initial state whose image is not initial, a state whose image does not fit the
abstract types (`misfit`), and a step whose image is neither an abstract step nor unchanged
(`no_step`). Levels that are `elsewhere` are checked by the machines of a cluster that hold them.
"""

from __future__ import annotations

import ctypes
from collections.abc import Sequence
from contextlib import closing
from functools import partial, reduce
from operator import or_
from typing import NamedTuple

from modelcheck.core.model.model import ERROR_KINDS, ErrorKind, Model, Refinement
from modelcheck.engines.native.kernel.abi import Struct, struct
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.lower.context import SearchSteps
from modelcheck.engines.native.lower.mapping import abstract_of, lower_mapped
from modelcheck.engines.native.lower.program import lower
from modelcheck.engines.native.memory import state_words
from modelcheck.engines.native.passes.monitor import PassMonitor
from modelcheck.engines.native.passes.passes import Passes
from modelcheck.engines.native.passes.predicates import PassCode
from modelcheck.engines.native.record import joined
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.levels import Range
from modelcheck.engines.native.search.marks import Goal, Test
from modelcheck.engines.native.search.prepare import AT_ONCE, combinations, config_of
from modelcheck.engines.native.search.store import Store
from modelcheck.engines.native.threads import stoppable
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.lazy_attrs import frozen

_CACHE_WORDS = 1 << 16
_STATES_BETWEEN_CHECKS = 1 << 10


@frozen(eq=False)
class RefinementResult:
    """The result of checking a refinement's states and steps against the abstract model.

    goal     the nearest state or step that the abstract model does not allow
    initial  the index of the first initial state that it does not allow; if set, ignore `goal`
    errors   for each kind of runtime error in the mapping, its least depth
    """

    goal: Goal | None
    initial: int | None
    errors: dict[ErrorKind, int]


class Seen(NamedTuple):
    """The refinement violations seen in a batch of states: see `Pass` in `native/kernel/passes.h`.

    failed   a bit for each kind of runtime error that the mapping raised
    misfit   true if a mapped state does not fit the abstract model's types
    no_step  true if a mapped step is not a step of the abstract model
    """

    failed: int
    misfit: bool
    no_step: bool


class RefinementChecker:
    """Compiles a refinement mapping and its abstract model, and checks the stored states.

    Raises Unsupported.

    Costs one more pass over the states. Each state is mapped, and is also expanded until a
    violation has been found. The successors of a mapped state are enumerated about once.
    """

    def __init__(
        self,
        model: Model,
        refinement: Refinement,
        config: KernelConfig,
        threads: int,
        search_steps: SearchSteps | None = None,
    ) -> None:
        write_abstract = partial(lower, abstract_of(refinement))
        abstract = write_abstract(AT_ONCE)
        self.name = refinement.name
        self.words = abstract.layout.words
        write = partial(lower_mapped, model, refinement, search_steps=search_steps)
        self.mapped = PassCode("refinement", write, config, threads, ABSTRACT_WORDS=self.words)
        self.abstract = TieredCode("abstract", config_of(abstract), abstract.module, write_abstract)
        self._polls = self.mapped.program.module.polls or abstract.module.polls
        self.first = combinations(abstract, self.abstract.native)
        self.places = self.mapped.places
        self._contexts = [_abstract_context(config_of(abstract)) for _ in self.places]
        for place, context in zip(self.places, self._contexts, strict=True):
            place.c.allocate("mapped", self.words + 1)
            place.c.allocate("after", self.words + 1)
            place.c.abstract = context.address
            # A restarted partition of a cluster uses `goal` without having checked any level.
            place.c.leads = self.abstract.native.address("leads")

    def passes(self, store: Store, monitor: PassMonitor) -> closing[Passes]:
        """Start the threads for `check` or `level`, as a context manager."""
        return self.mapped.passes(store, monitor, self.abstract)

    def check(self, explored: Explored, passes: Passes) -> RefinementResult:
        """Check the refinement level by level, and return the nearest violation.

        Raises OutOfTime.
        """
        levels = explored.levels
        store = passes.store
        errors: dict[ErrorKind, int] = {}
        nearest: int | None = None
        initial: int | None = None
        elsewhere = explored.elsewhere
        finished = len(levels) if elsewhere is None else elsewhere.finished
        # If initial states map to initial states, and each step maps to an abstract step or to no
        # change, then by induction each run maps to an abstract run (Abadi and Lamport, "The
        # existence of refinement mappings", 1991). So states and steps can be checked one by one.
        # The loop continues after a violation, because a deeper state may have a runtime error.
        for depth in range(finished):
            # An incomplete search has not finished expanding its last level.
            steps = nearest is None and depth < finished - (0 if explored.complete else 1)
            if elsewhere is not None and depth >= elsewhere.first:
                seen = list(elsewhere.refine(self.name, depth, steps, passes.monitor.is_over))
            else:
                seen = [self.level(batch, steps, passes) for batch in explored.batches(depth)]
            if depth == 0:
                initial = self._not_initial(store, levels.ranges(0), passes)
            for number, kind in enumerate(ERROR_KINDS):
                if any(result.failed >> number & 1 for result in seen):
                    errors.setdefault(kind, depth)
            # `nearest` counts the steps of a trace: `depth` to a state of this level, and one more
            # for a step from it. So states come first, and no later level has a shorter trace.
            if initial is not None:
                nearest = 0
            elif (nearest is None or nearest > depth) and any(result.misfit for result in seen):
                nearest = depth
            elif nearest is None and any(result.no_step for result in seen):
                nearest = depth + 1
        goal = None if nearest is None else self.goal(nearest)
        return RefinementResult(goal, initial, errors)

    def level(self, ranges: Sequence[Range], steps: bool, passes: Passes) -> Seen:
        """Check the refinement on the states in `ranges` and, if `steps`, on their steps too.

        Raises OutOfTime.
        """
        places = [place.c for place in self.places]
        for c in places:
            c.leads = self.abstract.native.address("leads")  # it may be optimised by now
            c.steps = steps
            c.failed = 0
            c.misfit = False
            c.no_step = False
        passes.go("refine", ranges)
        failed = reduce(or_, (c.failed for c in places))
        return Seen(failed, any(c.misfit for c in places), any(c.no_step for c in places))

    def goal(self, steps: int) -> Goal:
        """Return a trace goal for the states and steps `steps` away that break the refinement."""
        data = self.places[0].c.address
        state, step = (
            Test(self.mapped.code.native.function(name, 3), data, self.name)
            for name in ("is_misfit", "is_no_step")
        )
        return Goal(steps, state=state, step=step)

    def _not_initial(self, store: Store, ranges: Sequence[Range], passes: Passes) -> int | None:
        """Return the index of the first initial state that maps to no abstract initial state.

        An image is initial if it is in `self.first`, the combinations of the abstract variables'
        initial values, and the abstract `init` accepts it. `map_state` overwrites `mapped` with the
        image. Returns None if there is no such state.
        """
        place = self.places[0]
        known = dict[int, bool]()
        map_state = stoppable(self.mapped.code.native.function("map_state", 2), polls=self._polls)
        accepts = stoppable(self.abstract.native.function("accepts", 2), polls=self._polls)
        mapped = (ctypes.c_uint64 * self.words).from_address(place.c.mapped)
        abstract = place.c.abstract
        for first, stop in ranges:
            for index in range(first, stop):
                if (index - first) % _STATES_BETWEEN_CHECKS == 0:
                    passes.monitor.check()
                state = state_words(store.state(index), store.config.words)
                # 0 is success, 1 a misfit, and anything else a runtime error, which `level`
                # reports.
                answer = map_state(place.c.address, ctypes.addressof(state))
                if answer == 1:
                    return index
                if answer:
                    continue
                seen = joined(mapped[:])
                if seen not in known:
                    known[seen] = seen in self.first and bool(accepts(abstract, place.c.mapped))
                if not known[seen]:
                    return index
        return None


def _abstract_context(config: KernelConfig) -> Struct:
    entry = 1 + 2 * config.words
    context = struct("Abstract", entries=max(16, _CACHE_WORDS // entry))
    context.allocate("cache", context.entries * entry)
    context.allocate("out", config.words + 1)
    config.allocate_reports(context)
    return context
