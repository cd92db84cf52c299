"""`CoveringSearch`: searches a check in rounds, until each event has a real run or is gone.

A round ends at the first failure that has no real run. Other events wait until it is complete, and
get further chances on the way, because all that is tracked for them makes the search larger. The
next round tracks more elements, covers fewer sets, or has a larger bound. So the rounds end.

Nothing here reads the clock, so all results are the same on every machine.
"""

from __future__ import annotations

from collections.abc import Collection, Generator, Iterator, Mapping
from itertools import islice
from typing import NoReturn

from attrs import evolve

from modelcheck.core.analysis.covering.items import Item
from modelcheck.core.analysis.covering.refusal import Obstacle, Refusal
from modelcheck.core.analysis.covering.variant import Variant, sets_of_messages
from modelcheck.core.analysis.exceeded import too_small
from modelcheck.core.model.capacities import MODERATE, Inferred
from modelcheck.core.model.model import ERROR_KINDS, Check, Reachable
from modelcheck.core.model.values import State
from modelcheck.core.results.disagreement import EnginesDisagree
from modelcheck.core.results.outcome import Outcome, PropertyResult
from modelcheck.core.results.progress import Exercised
from modelcheck.engines.native.covering.numbering import TooManyElements
from modelcheck.engines.native.covering.renamings import small_part_of
from modelcheck.engines.native.covering.store import CoveringStore, ListIsFull
from modelcheck.engines.native.covering.walk import Conflict, Needs, RunTooLong, walk_back
from modelcheck.engines.native.kernel.abi import KernelStatus
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.search.advance import NO_LIMIT
from modelcheck.engines.native.symmetry import NO_SYMMETRY, symmetry_of
from modelcheck.engines.search.covering.events import (
    Fact,
    facts_by_event,
    facts_in,
    facts_of_no_event,
)
from modelcheck.engines.search.covering.instance import (
    LIST_SIZES,
    CoveredInstance,
    instance_of,
    sizes_in,
)
from modelcheck.engines.search.covering.real_runs import Examined, NotReal, RealRuns
from modelcheck.engines.search.covering.verdicts import Complete, concluded, with_trace
from modelcheck.engines.search.verdict_cache import load_covered, store_covered
from modelcheck.support.effort import count_one
from modelcheck.support.stopping import polling

_SLICE = 2_000_000
_WORK_OF_STATE = 200_000
"""In word steps: between two progress reports, and for a state that the interpreter expands."""

_MOST_INITIAL_STATES = 20_000
_SAMPLED_STEPS = 150
"""The interpreter tests that a complete search covers the states of so many random steps."""


class _Rebuild(Exception):
    """Raised once the bounds or the excluded sets have changed."""


class _GiveUp(Exception):
    """Raised if further rounds can decide nothing."""


class Tracked:
    """The elements on which two states must agree to be united. Of a ghost set, all or none."""

    def __init__(self) -> None:
        self.items: set[Item] = set()
        self.variables: set[int] = set()

    def __contains__(self, item: object) -> bool:
        return item in self.items or (
            isinstance(item, Item) and item.slot.position in self.variables
        )


class CoveringSearch:
    """The covering search of a check. Iterate over `slices` to make it.

    plain     what the check's own search has exercised so far, in a model with its latest bounds
    real      the facts that some run is known to show
    found     the results for which this search has a run
    outcome   None until it is known what no run shows. Other results are undecided in it
    instance  the latest one; None at first
    """

    def __init__(self, check: Check, options: SearchOptions, plain: Exercised) -> None:
        self.check = check
        self.options = options
        self.real: set[Fact] = set()
        self.found: dict[str, PropertyResult] = {}
        self.outcome: Outcome | None = None
        self.instance: CoveredInstance | None = None
        self.tracked = Tracked()
        # A check comes with generous bounds, so only those of a search tell what runs need.
        variables = plain.model.variables if plain.counts else ()
        self.sizes = sizes_in(*(variable.type for variable in variables))
        self.lists: dict[int, int] = {}
        self._excluded: dict[int, Obstacle] = {}
        self._earlier_work = 0
        self._store: CoveringStore | None = None

    @property
    def work(self) -> int:
        """The work so far, in word steps."""
        return self._earlier_work + (self._store.c.work if self._store else 0)

    @property
    def cores(self) -> int:
        """The number of cores in the current round."""
        return self._store.c.core_count if self._store else 0

    @property
    def refusals(self) -> tuple[Refusal, ...]:
        """Why each set of messages is not covered."""
        variables = (v for v in sets_of_messages(self.check.model) if v.position in self._excluded)
        dropped = (Refusal(v.full_name, self._excluded[v.position], v.span) for v in variables)
        return (*(self.instance.refusals if self.instance else ()), *dropped)

    def slices(self) -> Generator[None]:
        """Search, and yield about fifty times a second. `real` may be enlarged meanwhile.

        Raises OutOfTime, OutOfMemory, SpecError, Unsupported and EnginesDisagree.
        """
        while True:
            try:
                self.instance = instance_of(self.check, self.sizes, self.lists, self._excluded)
                if self.instance.variant is not None:
                    yield from self._search(self.instance, self.instance.variant)
                return
            except _Rebuild:
                continue
            except _GiveUp, RunTooLong:
                return
            finally:
                self._earlier_work, self._store = self.work, None

    def _search(self, instance: CoveredInstance, variant: Variant) -> Iterator[None]:
        options = self.options
        check = evolve(self.check, model=instance.whole)
        if (cached := load_covered(check, options)) is not None:
            self.outcome = cached
            return
        symmetry = small_part_of(symmetry_of(instance.model)) if options.symmetry else NO_SYMMETRY
        memory = options.limits.memory
        self._store = CoveringStore(
            variant, symmetry, instance.bounded, self.tracked, memory, options.tuning
        )
        yield
        rounds = _Rounds(self, instance, variant, self._store)
        try:
            complete = yield from rounds.until_exact()
        except ListIsFull as full:
            self.lengthen(*full.args)
        except TooManyElements as many:
            self.exclude(many.args, Obstacle.TOO_MANY)
        self.outcome = concluded(check, variant, complete, self.real, self.found)
        if rounds.hiding_deadlock:
            self.exclude(rounds.hiding_deadlock, Obstacle.NO_REAL_RUN)
        store_covered(check, options, self.outcome)

    # --- the reasons for another instance ---

    def exclude(self, positions: Collection[int], obstacle: Obstacle) -> NoReturn:
        """Go on without covering these variables."""
        self._excluded |= dict.fromkeys(positions, obstacle)
        raise _Rebuild

    def lengthen(self, position: int) -> NoReturn:
        """Go on with a longer list for a covered set. No run has to need it."""
        self.lists[position] = self.lists.get(position, 0) + 1
        if self.lists[position] >= len(LIST_SIZES):
            self.exclude([position], Obstacle.TOO_MANY)
        raise _Rebuild

    def enlarge(self, bounds: Collection[Inferred], sizes: Mapping[Inferred, int]) -> NoReturn:
        """Go on with the next sizes of bounds that a real run has exceeded."""
        for bound in bounds:
            size = bound.after(sizes[bound])
            if size is None or size > MODERATE[bound.kind]:  # only the plain search can tell why
                raise _GiveUp
            self.sizes[bound] = size
        raise _Rebuild


class _Rounds:
    """The rounds for one instance.

    hiding_deadlock  the sets of messages that would have to lose elements, but cannot, for a
                     deadlock. It stays open until all else is decided
    """

    def __init__(
        self,
        search: CoveringSearch,
        instance: CoveredInstance,
        variant: Variant,
        store: CoveringStore,
    ) -> None:
        self.hiding_deadlock: set[int] = set()
        self._search = search
        self._instance = instance
        self._variant = variant
        self._store = store
        model = instance.model
        self._runs = RealRuns(model, variant)
        self._facts = facts_by_event(variant.model, store.events, store.first_counter)
        self._goals = {prop.name for prop in model.properties if isinstance(prop, Reachable)}
        self._messages = {variable.position for variable in sets_of_messages(model)}
        self._ghosts = {variable.position for variable in model.variables if variable.ghost}
        self._doubts: dict[int, Conflict | NotReal] = {}
        self._retries: dict[int, int] = {}
        events = enumerate(store.events.bounds, store.events.exceeded)
        covered = {bound: position for position, bound in instance.capacities.items()}
        self._full_lists = {event: covered[bound] for event, bound in events if bound in covered}
        first = self._runs.semantics.initial_states()
        initial = list(islice(first, _MOST_INITIAL_STATES + 1))
        if not 0 < len(initial) <= _MOST_INITIAL_STATES or any(failure for _, failure in initial):
            raise _GiveUp
        self._initial = [state for state, _ in initial]
        search.real |= facts_of_no_event(variant.model, store.events)

    def until_exact(self) -> Generator[None, None, Complete]:
        """Search until all events of some complete round are real, and return that round."""
        latest: Complete | None = None
        possible: set[int] | None = None
        while latest is None or not self._are_real(possible):
            if (yield from self._round(possible)):
                latest, possible = self._completed(), set(self._doubts)
                self._resolve([doubt for e, doubt in self._doubts.items() if self._is_open(e)])
        return latest

    def _round(self, possible: set[int] | None) -> Generator[None, None, bool]:
        """Search anew. Return true if that is complete, and false if it has ended sooner.

        possible  the events of an earlier, complete round. It ends once all of them are real
        """
        search, store = self._search, self._store
        count_one("searches")
        self._doubts.clear()
        self._retries.clear()
        watched = {*filter(self._is_open, self._facts), *self._full_lists}
        store.begin(polling(self._initial), set(range(len(store.hits))) - watched)
        began = store.c.work
        most_cores = min(search.options.limits.states or NO_LIMIT, NO_LIMIT)
        while not self._are_real(possible):
            if search.real & {*ERROR_KINDS, *self._variant.must_hold}:
                raise _GiveUp  # states with more elements may lack steps, or hide errors
            store.c.seeks_deadlock = self._seeks_deadlock
            status = store.advance(_SLICE, most_cores)
            if status is KernelStatus.DONE:
                return True
            if status is KernelStatus.EVENT and not self._examine_events(began):
                return False
            if store.c.core_count >= most_cores:
                raise _GiveUp
            for event in [e for e, work in self._retries.items() if work <= store.c.work]:
                store.hits[event] = store.known[event] = 0
                del self._retries[event]
            yield
        return False

    @property
    def _seeks_deadlock(self) -> bool:
        return self._variant.may_deadlock and self._is_open(self._store.events.deadlock)

    def _is_open(self, event: int) -> bool:
        is_put_off = event == self._store.events.deadlock and bool(self.hiding_deadlock)
        return not (is_put_off or self._facts[event] <= self._search.real)

    def _is_failure(self, event: int) -> bool:
        return any(isinstance(f, str) and f not in self._goals for f in self._facts[event])

    def _are_real(self, events: Collection[int] | None) -> bool:
        return events is not None and not any(map(self._is_open, events))

    def _completed(self) -> Complete:
        store = self._store
        has_deadlock = "deadlock" in self._search.real
        is_open = has_deadlock or bool(self.hiding_deadlock or store.c.deadlock_is_open)
        complete = Complete(store.c.core_count, store.c.outside, tuple(store.totals), not is_open)
        if self._search.options.is_reported:
            sample = self._runs.sample(self._initial, _SAMPLED_STEPS)
            if not all(map(store.is_covered, sample)):
                raise EnginesDisagree(self._search.check, "the covering search has missed a state")
        return complete

    # --- events ---

    def _examine_events(self, began: int) -> bool:
        """Look for a real run to each new event. Return false if the round must begin again."""
        store = self._store
        new = {event for event, hit in enumerate(store.hits) if hit and not store.known[event]}
        store.known[:] = store.hits
        for event in sorted(new & self._full_lists.keys()):
            self._search.lengthen(self._full_lists[event])
        for event in (event for event in self._facts if event in new):
            if not self._is_open(event) or (doubt := self._doubt_about(event)) is None:
                continue
            if event == store.events.deadlock and isinstance(doubt, NotReal):
                if doubt.lost and doubt.lost <= self._messages:
                    self.hiding_deadlock = doubt.lost
                    continue
                self._resolve([doubt])
            if self._is_failure(event):
                self._resolve([doubt])
                return False
            if not isinstance(self._doubts.get(event), Conflict):
                self._doubts[event] = doubt
            self._retries[event] = store.c.work + (store.c.work - began) // 2
        return True

    def _resolve(self, doubts: Collection[Conflict | NotReal]) -> None:
        """Track the elements of the conflicts, or if there is none, cover fewer sets."""
        tracked = self._search.tracked
        items = {item for d in doubts if isinstance(d, Conflict) for item in d.items}
        tracked.items |= items
        tracked.variables |= {item.slot.position for item in items} & self._ghosts
        if doubts and not items:
            lost = {position for d in doubts if isinstance(d, NotReal) for position in d.lost}
            suspects = lost or self._variant.blocking or self._variant.covered
            self._search.exclude(suspects - self._messages or suspects, Obstacle.NO_REAL_RUN)

    def _doubt_about(self, event: int) -> Conflict | NotReal | None:
        """Walk back from the latest finding. Return None if a real run shows the event."""
        walk = walk_back(self._store, event)
        if isinstance(walk, Conflict):
            return walk
        try:
            self._confirm(event, walk)
        except NotReal as doubt:
            if event == self._store.events.deadlock:  # no ghost can have prevented it
                doubt.lost -= self._ghosts
            return doubt
        return None

    def _confirm(self, event: int, walk: Needs) -> None:
        """Note all that a real run along a walk shows. Raises NotReal if that is not the event."""
        runs = self._runs
        run = runs.along(walk)
        self._store.c.work += _WORK_OF_STATE * len(run)
        if self._note(run, runs.examined_alone(run[-1:]), event):
            return
        longer, left = runs.with_losses(run, walk.needs[-1])
        if not self._note(longer, runs.examined_alone(longer[len(run) - 1 :]), event):
            raise NotReal(left)

    def _note(self, run: list[State], end: Examined, event: int) -> bool:
        """Note what the last states of a real run show; return true if that includes the event."""
        search = self._search
        search.real |= facts_in(end.exercised)
        for result in end.results:
            overflow = result.failure and result.failure.overflow
            if overflow and (bounds := too_small(overflow.type, self._instance.sizes)):
                self._raise(bounds)
        for name in (result.name for result in end.results if result.steps is not None):
            if name not in search.real:
                self._store.c.work += 10 * _WORK_OF_STATE * len(run)
                result = with_trace(
                    search.check, search.options, self._instance, self._runs, run, name
                )
                search.found[name] = result
                search.real.add(name)
        # With other names for the members, a step can meet another of its errors first.
        return not self._is_open(event) or bool(search.real & {*ERROR_KINDS})

    def _raise(self, bounds: Collection[Inferred]) -> NoReturn:
        for position, bound in self._instance.capacities.items():
            if bound in bounds and len(bounds) == 1:
                self._search.lengthen(position)
        self._search.enlarge(bounds, self._instance.sizes)
