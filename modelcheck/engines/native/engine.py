"""The entry point of the native engine: searches a check's model and builds the results.

Invariants, step properties, `reachable`, deadlock and runtime errors are checked while the search
runs. Properties of the whole state graph, such as liveness, are left to `native/graph/`.

The search returns only the depth at which it first saw each event. That gives the verdict and the
length of a shortest trace. The trace itself is rebuilt from the stored states, if it is wanted. A
safety property without a violation holds only if `why_incomplete` is None, which means that every
reachable state was expanded.
"""

from __future__ import annotations

import itertools
import sys
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from contextlib import ExitStack, closing, suppress
from functools import cached_property, partial
from pathlib import Path
from typing import TypeAlias, assert_never

from attrs import evolve

from modelcheck.core.analysis.possible_errors import errors_that_hide_each_other
from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import (
    ERROR_KINDS,
    AlwaysPossible,
    Check,
    Claim,
    ErrorKind,
    Invariant,
    Linearizable,
    Liveness,
    Model,
    Property,
    Reachable,
    Refinement,
    SequentiallyConsistent,
    StepProperty,
)
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State
from modelcheck.core.results.conclude import why_incomplete
from modelcheck.core.results.control import Control, StoppingRule
from modelcheck.core.results.expectations import expects_length, is_expected, matters
from modelcheck.core.results.outcome import (
    KINDS,
    Coverage,
    DiskUse,
    Measured,
    PropertyKind,
    PropertyResult,
    Stats,
    Verdict,
)
from modelcheck.core.results.progress import Exercised, Snapshot
from modelcheck.core.results.reasons import (
    IN_INIT,
    NoTimeForTrace,
    Reason,
    TraceLost,
    TraceTooLong,
    UndecidedReason,
    Where,
)
from modelcheck.core.results.spread import LEAST_STATES_TO_SAMPLE, Spread
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native import record
from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.histories import histories_of
from modelcheck.engines.native.kernel_config import KernelConfig, Tuning
from modelcheck.engines.native.lower.events import Events
from modelcheck.engines.native.lower.properties import MOST_CONJUNCTS
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.search.breadth_first import BreadthFirstSearch, Fallback
from modelcheck.engines.native.search.checkpoint import Checkpoint, discard, log_other_versions
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.in_memory import memory_allowed
from modelcheck.engines.native.search.initial import Combinations
from modelcheck.engines.native.search.marks import Goal, StatesLost
from modelcheck.engines.native.search.on_disk import Undecidable, move_to_disk
from modelcheck.engines.native.search.prepare import (
    Prepared,
    combinations,
    model_digest,
    prepare,
    version_digest,
)
from modelcheck.engines.native.search.spread import spread_of
from modelcheck.engines.native.search.stepper import Stepper, StepRecord
from modelcheck.engines.native.search.store import Store
from modelcheck.engines.native.search.tally import NEVER
from modelcheck.engines.native.search.trace import Backtracker, ShortestPath, step_failures
from modelcheck.engines.native.symmetry import NO_SYMMETRY, Symmetry, symmetry_of
from modelcheck.engines.native.tier_up import stop_optimising
from modelcheck.support.limits import INTERRUPTION, Stop, StopReason
from modelcheck.support.stopping import TRACE_GRACE_SECONDS, OutOfTime, StopCondition, stopping_when

MOST_STEPS = 200_000
"""The length of the longest trace that is built. A longer one would take minutes, and go unread."""


class NotCompiled(Exception):
    """Raised when a limit stops compilation or the listing of initial values, before any search.

    `limit` says which limit was reached.
    """

    def __init__(self, limit: Stop) -> None:
        super().__init__(limit)
        self.limit = limit


class OrderMatters(Exception):
    """Raised when a search must be repeated without symmetry reduction to get the right result.

    The result can depend on the order of members for some runtime errors, and if the limit on
    states is reached among the initial states.
    """


Answer: TypeAlias = "PropertyResult | None"
"""The result for one property; None for a property of the whole state graph, decided later."""


class NativeRun:
    """A finished native search of a check's model, from which verdicts and traces are built.

    The constructor compiles the model and runs the search.

    control    covers the search, and the passes and traces that follow it. It has the time limit
    trace_cut  the limit that left no time for some trace, as in `Outcome.limits`; else empty
    exceeded   the inferred bounds that were too small; if there are any, no result is of use

    Raises Unsupported, NotCompiled, OrderMatters, NoCheckpoint, NoCluster.
    """

    def __init__(
        self,
        check: Check,
        options: SearchOptions | None = None,
        control: Control | None = None,
    ) -> None:
        self.options = options or SearchOptions()
        self.check = check
        self.model = check.model
        self._numbers = {prop.name: i for i, prop in enumerate(self.model.properties)}
        symmetry = symmetry_of(self.model) if self.options.symmetry else NO_SYMMETRY
        self.rule = StoppingRule(
            check,
            keep_going=self.options.keep_going,
            until=self.options.until,
            stop_at_failure=self.options.stop_at_failure,
        )
        control = control or Control()
        self.control = control.child(self.rule.with_findings)
        # Only the search itself has side work, which must not stop the passes or the traces.
        searching = control.part(self._with_exercised)
        self._search: BreadthFirstSearch | None = None
        self.trace_cut: tuple[Stop, ...] = ()
        try:
            with stopping_when(self.control.deadline.is_over):
                self.prepared = self._prepare(self.options.tuning, symmetry)
                initial = self.combinations()
        except OutOfTime:
            raise NotCompiled(self.control.deadline.reason) from None
        self.events: Events = self.prepared.lowered.events
        self._steppers = dict[bool, Stepper]()  # copies of this run share them
        with ExitStack() as self._opened:
            self.explored = self._explore(initial, searching)
            # A trace repeats a part of the search. That part is large only on disk or a cluster.
            grace = TRACE_GRACE_SECONDS + self.explored.seconds
            self._tracing = StopCondition(self._is_tracing_over, grace)
            if self.model.history is not None:
                histories_of(self.model.history).raise_if_broken()
            reason = why_incomplete(self.explored.complete, self.explored.limits)
            if reason is UndecidedReason.ENDED_EARLY and searching.decided is not None:
                reason = searching.decided
            # If an unexpected violation has ended the search early, the reason says so.
            self.why_incomplete = self.rule.refined(reason)
            # The limit on states was reached among the initial states.
            if symmetry and self.explored.initial and self.explored.initial.c.limited:
                raise OrderMatters
            errors = self._errors_in(self.explored.first_hit)
            self.exceeded = self._exceeded(errors)
            if not self.exceeded:
                self.check_order(errors)
            # Traces will need the file or the cluster, so these stay open until `close`.
            if not self.explored.is_in_memory:
                self._opened = self._opened.pop_all()

    def _prepare(self, tuning: Tuning | None, symmetry: Symmetry) -> Prepared:
        """Compile the search within the limits. Raises OutOfTime, NotCompiled."""
        memory = memory_allowed(self.options.limits)
        try:
            with Budget(self.control.deadline, memory).applied():
                return self.compiled(
                    ("search", tuning, symmetry), lambda model: prepare(model, tuning, symmetry)
                )
        except OutOfMemory:
            raise NotCompiled(Stop(StopReason.MEMORY, memory)) from None

    def compiled[T](self, what: Hashable, make: Callable[[Model], T]) -> T:
        """Return the code that `make` compiles for the model, or an earlier search's, if shared.

        what  identifies `make` and everything else that it depends on
        """
        shared = self.options.shared
        return make(self.model) if shared is None else shared.compiled(self.model, what, make)

    def combinations(self) -> Combinations:
        """Return the candidate initial states. Raises OutOfTime."""
        lowered = self.prepared.lowered
        shared = self.options.shared
        found = combinations(lowered, self.prepared.program.native)
        # Shared code is that of a more general model, in which one variable selects this one.
        return found if shared is None else shared.narrowed(found, lowered.layout, self.model)

    def _explore(self, initial: Combinations, control: Control) -> Explored:
        """Run the search in memory, on disk or on a cluster. `_opened` closes what it opens."""
        prepared = self.prepared
        checkpoint = None
        if self.options.checkpoint is not None:
            log_other_versions(self.options.checkpoint, self.model.name, version_digest())
            folder = self.options.checkpoint / f"{self.model.name}-{prepared.digest}"
            histories = histories_of(self.model.history) if self.model.history else None
            checkpoint = self._opened.enter_context(closing(Checkpoint(folder, histories)))
        search = BreadthFirstSearch(
            prepared.program,
            self.options.limits,
            self._decided,
            self.options.threads,
            control,
            self.history_bytes,
            checkpoint,
            self._fallback(),
        )
        self._opened.callback(search.close)
        self._search = search
        explored = search.run(initial, has_failed=self.rule.has_failed)
        self._search = None
        if checkpoint is not None and explored.limits:
            checkpoint.log_saved_levels()
        return explored

    def _fallback(self) -> Fallback | None:
        """Return where the search continues when memory is full. Raises NoCluster."""
        options = self.options
        if (cluster := options.cluster) is not None:
            from modelcheck.engines.native.cluster.driver import ClusterLevelStore, on_ray

            exchange = on_ray(cluster) if isinstance(cluster, str) else cluster
            return Fallback(partial(ClusterLevelStore, self.prepared, exchange), options.hand_over)
        if options.disk is False:
            return None
        # The option is a folder, or True to let the search choose one.
        folder = None if options.disk is True else options.disk
        return Fallback(partial(move_to_disk, folder, self._undecidable_on_disk()))

    def _undecidable_on_disk(self) -> Undecidable:
        names = tuple(
            prop.name
            for prop in self.model.properties
            if isinstance(prop, Liveness | AlwaysPossible)
            and (matters(self.check, prop.name) or prop.name in self.options.until)
        )

        def are_all_that_is_left(first_hit: Sequence[int]) -> bool:
            return self.rule.is_enough(
                lambda name: name in names or self._steps(name, first_hit) is not None
            )

        return Undecidable(names, are_all_that_is_left)

    def close(self) -> None:
        """Release the optimiser, and the cluster or file with states. No trace can follow."""
        is_cut = sys.exception() is not None or INTERRUPTION in self.trace_cut
        if is_cut or self.options.shared is None:  # shared code serves the next search too
            stop_optimising()
        self._opened.close()

    def _exceeded(self, errors: Collection[ErrorKind]) -> tuple[Inferred, ...]:
        """Return the inferred bounds that a value has exceeded, given the kinds of error seen."""
        if INTERRUPTION in self.explored.limits:  # no other search will follow
            return ()
        # An event alone is not enough: a quantifier may skip the member that has the error.
        if not any(bound.kind in errors for bound in self.events.bounds):
            return ()
        bounds = enumerate(self.events.bounds, self.events.exceeded)
        return tuple(bound for event, bound in bounds if self._was_hit(event))

    def check_order(self, kinds: Collection[ErrorKind]) -> None:
        """Raise OrderMatters if symmetry reduction may have hidden other errors behind `kinds`."""
        if self._order_matters(kinds):
            raise OrderMatters

    def _order_matters(self, kinds: Collection[ErrorKind]) -> bool:
        symmetry = self.config.symmetry
        if not (kinds and symmetry):
            return False
        # In a history, operations take effect caller by caller.
        return bool(symmetry.in_history) or not self._hiding_errors.isdisjoint(kinds)

    @cached_property
    def _hiding_errors(self) -> set[ErrorKind]:
        return errors_that_hide_each_other(self.model)

    def _errors_in(self, first_hit: Sequence[int]) -> list[ErrorKind]:
        """Return the kinds of runtime error that the search has seen, also in `init`."""
        return [
            kind
            for event, kind in enumerate(ERROR_KINDS, self.events.initial)
            if first_hit[event] != NEVER or self._steps(kind, first_hit) is not None
        ]

    # --- counts ---

    @property
    def stats(self) -> Stats:
        """The statistics of the search. The counts are lower bounds if it ended within a level."""
        counts = self.explored.counts
        names = [action.name for action in self.model.actions]
        enabled = tuple(zip(names, counts.enabled, strict=False))
        return Stats(
            distinct=counts.distinct,
            generated=counts.generated,
            depth=counts.depth,
            enabled=enabled,
            seconds=self.explored.seconds,
            measured=self._measured(),
            at_limits=counts.enabled[len(names) :][: self.model.limit_counts],
        )

    def _measured(self) -> Measured:
        layout = self.prepared.lowered.layout
        explored = self.explored
        file = self.explored.file
        return Measured(
            threads=explored.threads,
            compile=self.prepared.seconds,
            bits=layout.bits,
            words=layout.words,
            bytes=explored.bytes,
            load=explored.load,
            stored=explored.counts.stored,
            frontier=explored.levels.last_size,
            estimate=explored.estimate,
            machines=explored.machines,
            disk=None if file is None else DiskUse(file.bytes, file.bytes_read),
        )

    def spread(self) -> Spread | None:
        """Return what makes the search large, if that is wanted and a limit has stopped it."""
        explored = self.explored
        is_large = explored.levels.states >= LEAST_STATES_TO_SAMPLE
        is_open = explored.limits and not self.rule.has_failed()
        if not (self.options.samples_states and is_large and is_open):
            return None
        with suppress(OutOfTime, StatesLost), self._tracing.applied():
            return spread_of(self.model, explored, self.unpack)
        return None

    # --- while it runs ---

    def history_bytes(self) -> int:
        """Return the bytes used outside the state store, which is by the history tracker."""
        return 0 if self.model.history is None else histories_of(self.model.history).tracker.bytes

    def _with_exercised(self, so_far: Snapshot) -> Snapshot:
        so_far = self.rule.with_findings(so_far)
        if self._search is None:
            return so_far
        first_hit, counts = self._search.finished
        numbers = range(len(self.model.properties))
        coverage = (self.events.coverage_of(n, lambda e: first_hit[e] != NEVER) for n in numbers)
        return evolve(so_far, exercised=Exercised(self.model, tuple(coverage), counts.enabled))

    def _decided(self, first_hit: Sequence[int]) -> bool:
        is_over = self.rule.is_over(lambda name: self._steps(name, first_hit))
        # A search that must be repeated without symmetry reduction is of no further use.
        return is_over or self._order_matters(self._errors_in(first_hit))

    def is_seen(self, name: str) -> bool:
        """Return true if the search saw a violation or witness of the named property.

        `name` may also be `deadlock` or a kind of runtime error.
        """
        return self._steps(name, self.explored.first_hit) is not None

    def _steps(self, name: str, first_hit: Sequence[int]) -> int | None:
        """Return the steps to the nearest violation or witness of `name`; None if none was seen.

        Errors in `init` are left out.
        """
        if name == "deadlock":
            return _steps_to_event(first_hit[self.events.deadlock], 0)
        if name in ERROR_KINDS:
            kind = ERROR_KINDS.index(name)
            distances = [
                _steps_to_event(first_hit[self.events.checking + kind], 1),
                _steps_to_event(first_hit[self.events.expanding + kind], 0),
                _steps_to_event(first_hit[self.events.stepping + kind], 1),
            ]
            return min((steps for steps in distances if steps is not None), default=None)
        return _steps_to_event(first_hit[self._numbers[name]], 1)

    # --- results ---

    def property_results(self) -> tuple[Answer, ...]:
        """Return the result for each property in file order; None for whole-graph properties."""
        return tuple(self._of_property(i, prop) for i, prop in enumerate(self.model.properties))

    def _of_property(self, number: int, prop: Property) -> Answer:
        match prop:
            case Invariant() | StepProperty() | Linearizable() | SequentiallyConsistent():
                return self._of_safety(number, prop)
            case Reachable():
                return self._of_reachable(number, prop)
            case AlwaysPossible() | Liveness() | Refinement():
                return None
            case _:
                assert_never(prop)

    def _of_safety(self, number: int, prop: Invariant | StepProperty | Claim) -> PropertyResult:
        kind = KINDS[type(prop)]
        coverage = self.coverage_of(number)
        steps = self._steps(prop.name, self.explored.first_hit)
        if steps is None:
            # This is where a safety property comes to hold: never violated, and nothing left out.
            reason = self._why_undecided(number)
            verdict = Verdict.HOLDS if reason is None else Verdict.UNDECIDED
            return PropertyResult(prop.name, kind, verdict, reason=reason, coverage=coverage)
        result = PropertyResult(prop.name, kind, Verdict.FAILS, steps, coverage=coverage)
        if self.is_untraced(prop.name, steps):
            return result
        is_step = isinstance(prop, StepProperty)
        goal = Goal(steps, stepping=number) if is_step else Goal(steps, checking=number)
        result, path = self.traced(result, goal)
        if path is None or not isinstance(prop, Invariant | StepProperty):
            return result
        return evolve(result, part=self._false_part(number, prop.parts, path))

    def _false_part(self, number: int, parts: Sequence[Term], path: ShortestPath) -> Term | None:
        """Return the property's first false conjunct; None if it has only one or none is known."""
        if len(parts) < 2:
            return None
        # `end` is the record of the last step, or None if a state is the violation. Either way the
        # code reports the position, counted from 1, and `stepper.check` leaves it in `hits`.
        if path.end is None:
            if self.in_time(lambda: self.stepper.check(path.last)) is None:
                return None
            position = self.stepper.hits[number]
        else:
            position = path.end.lines.get(number, 0)
        if position == MOST_CONJUNCTS < len(parts):
            return None
        return parts[position - 1] if 0 < position <= len(parts) else None

    def _of_reachable(self, number: int, prop: Reachable) -> PropertyResult:
        steps = self._steps(prop.name, self.explored.first_hit)
        traced = self.options.traced
        # `traced` names the properties whose traces are wanted. Without it, a witness gets its
        # trace unless only those of unexpected violations are wanted.
        is_unseen = self.options.unexpected_only if traced is None else prop.name not in traced
        if steps is not None:
            result = PropertyResult(prop.name, "reachable", Verdict.HOLDS, steps)
            return result if is_unseen else self.traced(result, Goal(steps, checking=number))[0]
        reason = self._why_undecided(number)
        verdict = Verdict.FAILS if reason is None else Verdict.UNDECIDED
        return PropertyResult(prop.name, "reachable", verdict, reason=reason)

    def is_untraced(self, name: str, steps: int | None, verdict: Verdict = Verdict.FAILS) -> bool:
        """Return true if the trace of a violation is skipped: it is expected, or not wanted."""
        if self.options.traced is not None:
            return name not in self.options.traced
        return self.options.unexpected_only and is_expected(self.check, name, steps, verdict)

    def is_unseen(self, name: str, steps: int | None, verdict: Verdict) -> bool:
        """Return true if nothing needs the trace to a state or loop that misses a goal."""
        # The trace shows whether a `limit` may be the cause: see `checking/hangs/limit_marks.py`.
        if any(self.stats.at_limits) and matters(self.check, name):
            return False
        # The length of a livelock is known only from its shortest trace.
        if steps is None and expects_length(self.check, name):
            return False
        return self.is_untraced(name, steps, verdict)

    def _why_undecided(self, number: int) -> Reason | None:
        """Return why a property whose event was never seen has no verdict; None if it has one."""
        # A state in which the property has a runtime error neither violates nor satisfies it.
        return (
            UndecidedReason.NO_VALUE
            if self._was_hit(self.events.unclear + number)
            else self.why_incomplete
        )

    def coverage_of(self, number: int) -> tuple[Coverage, ...]:
        """Return, for each conjunct of property `number`, which cases the search exercised."""
        coverage = self.events.coverage_of(number, self._was_hit)
        counts = self.explored.counts
        # A state outside the constraint is checked too. Without any state, not even an
        # unconditional conjunct was evaluated.
        if counts.distinct + counts.outside == 0:
            return tuple(evolve(conjunct, triggered=False) for conjunct in coverage)
        return coverage

    def _was_hit(self, event: int) -> bool:
        return self.explored.first_hit[event] != NEVER

    def deadlock(self) -> PropertyResult:
        """Return the verdict on deadlock, with a trace if a deadlock was found."""
        steps = self._steps("deadlock", self.explored.first_hit)
        if steps is None:
            return self._absent("deadlock")
        result = PropertyResult("deadlock", "deadlock", Verdict.FAILS, steps)
        if self.is_untraced("deadlock", steps):
            return result
        return self.traced(result, Goal(steps, expanding=self.events.deadlock))[0]

    def error(self, kind: ErrorKind) -> PropertyResult:
        """Return the verdict on one kind of runtime error, with a trace if the error occurred."""
        number = ERROR_KINDS.index(kind)
        if self._was_hit(self.events.initial + number):
            if (first := self.in_time(lambda: self._no_initial(kind))) is None:
                return PropertyResult(kind, kind, Verdict.FAILS, 0, reason=NoTimeForTrace())
            state, failure = first
            trace = Trace((state,), ())
            return PropertyResult(
                kind, kind, Verdict.FAILS, 0, trace, failure=failure, reason=IN_INIT
            )
        steps = self._steps(kind, self.explored.first_hit)
        if steps is None:
            return self._absent(kind)
        untraced = PropertyResult(kind, kind, Verdict.FAILS, steps)
        if not self.options.error_traces:
            return untraced
        result, path = self.traced(untraced, self.error_goal(kind, steps, self.events))
        if path is None:
            return result
        if (explained := self.in_time(lambda: self.explain(kind, path))) is None:
            return evolve(untraced, reason=NoTimeForTrace())
        return evolve(result, failure=explained[0], reason=explained[1])

    def error_goal(self, kind: ErrorKind, steps: int, events: Events) -> Goal:
        """Build the trace goal that matches a runtime error of `kind` at depth `steps`.

        events  those of the stepper that is to build the trace
        """
        number = ERROR_KINDS.index(kind)
        # States at this depth count only if the search expanded them.
        expansion = self.explored.first_hit[self.events.expanding + number]
        expanded = _steps_to_event(expansion, 0) == steps
        expanding = events.expanding + number if expanded else None
        return Goal(steps, events.checking + number, expanding, events.stepping + number)

    def _absent(self, kind: PropertyKind) -> PropertyResult:
        verdict = Verdict.HOLDS if self.why_incomplete is None else Verdict.UNDECIDED
        return PropertyResult(kind, kind, verdict, reason=self.why_incomplete)

    # --- states ---

    @property
    def store(self) -> Store:
        """The store of visited states. Must not be used if the search could not allocate one."""
        store = self.explored.store
        assert store is not None
        return store

    @property
    def config(self) -> KernelConfig:
        """The sizes and options for which the search's machine code was compiled."""
        return self.prepared.program.config

    def codes(self, depth: int) -> Iterator[int]:
        """Yield the packed states stored at one depth of the search, in arena order."""
        for first, stop in itertools.chain.from_iterable(self.explored.batches(depth)):
            for index in range(first, stop):
                yield self.store.state(index)

    def unpack(self, code: int) -> State:
        """Decode a packed state into its Python values."""
        return self.prepared.lowered.layout.unpack(code)

    # --- paths ---

    @property
    def stepper(self) -> Stepper:
        """The stepper that reports each step of an expanded state in detail."""
        has_errors = bool(self._errors_in(self.explored.first_hit))
        return self._stepper(lists_errors=has_errors or self.prepared.traced is None)

    def _stepper(self, *, lists_errors: bool) -> Stepper:
        """Return a stepper, made on first use. Only one that lists errors compiles the model."""
        if lists_errors not in self._steppers:
            make = partial(
                Stepper, config=self.config, search=None if lists_errors else self.prepared
            )
            with Budget().applied():  # no memory limit here; `in_time` limits the time
                made = self.compiled(("stepper", self.config, lists_errors), make)
            self._steppers[lists_errors] = made
        return self._steppers[lists_errors]

    def in_time[T](self, work: Callable[[], T]) -> T | None:
        """Run `work` for a trace and return its result, or None if the time limit ends it.

        After the limit, all such work together may take a little longer than the search has.
        """
        try:
            with self._tracing.applied():
                return work()
        except OutOfTime:
            self.trace_cut = (self.control.deadline.reason,)
            return None

    def _is_tracing_over(self) -> bool:
        # An exception may end the work on a trace. The violation is then taken from this report.
        self.control.report(lambda: self.explored.snapshot)
        return self.control.deadline.is_over()

    def path_to(self, goal: Goal) -> ShortestPath:
        """Build a shortest trace to a goal. Raises StatesLost, OutOfTime."""
        return Backtracker(self.stepper, self.explored).path_to(goal)

    def traced(
        self, result: PropertyResult, goal: Goal
    ) -> tuple[PropertyResult, ShortestPath | None]:
        """Add to a result a shortest trace to a goal, or the reason why there is none."""
        if goal.steps > MOST_STEPS:
            return evolve(result, reason=TraceTooLong(goal.steps)), None
        try:
            path = self.in_time(lambda: self.path_to(goal))
        except StatesLost:
            return evolve(result, reason=TraceLost()), None
        if path is None:
            return evolve(result, reason=NoTimeForTrace()), None
        return evolve(result, trace=path.trace), path

    def explain(
        self,
        kind: ErrorKind,
        path: ShortestPath,
        later: Iterable[tuple[StepRecord, Where]] = (),
        *,
        expanded: bool = True,
    ) -> tuple[Failure, Where | None]:
        """Return the failure at the end of a path, and its place if the trace does not show it.

        later     the errors that the checks after the search have met in the last state
        expanded  false to leave out the errors in its guards and in `stops when`
        """
        own = self._errors_at_end(path, expanded=expanded)
        for seen, where in itertools.chain(((r, self.stepper.where(r)) for r in own), later):
            if seen.failure is not None and seen.failure.kind == kind:
                return seen.failure, where
        raise AssertionError("the end of the path has the failure that was seen there")

    def _errors_at_end(self, path: ShortestPath, *, expanded: bool) -> Iterator[StepRecord]:
        """Yield the records that may have a runtime error of a path's last step or state.

        If `path.end`, the record of the last step, is None, the error is in the last state. If that
        record has no failure, the step was taken, and the error is in a step property.
        """
        stepper = self._stepper(lists_errors=True)
        end = path.end
        if end is None:
            yield from stepper.check(path.last)
            if expanded and stepper.inside(path.last):
                steps = stepper.steps(path.last)
                yield from (step for step in steps if step.what in (record.GUARD, record.STOPS))
        elif end.failure is not None:
            yield end
        else:
            events = stepper.steps(path.trace.states[-2])
            for number, seen in enumerate(events):
                is_same = (seen.number, seen.arguments) == (end.number, end.arguments)
                if seen.what == record.TAKEN and is_same:
                    yield from step_failures(events, number)

    def _no_initial(self, kind: ErrorKind) -> tuple[State, Failure]:
        """Return the first candidate initial state in which `init` fails, and the failure."""
        for code in self.combinations():
            _, seen = self.stepper.accept(code)
            for step_record in seen:
                if step_record.failure is not None and step_record.failure.kind == kind:
                    return self.unpack(self.stepper.code), step_record.failure
        raise AssertionError("some combination has the failure that was seen")


def discard_checkpoints(folder: Path, model: Model) -> None:
    """Delete what searches of a model have written to a checkpoint folder, unless it is in use."""
    for path in folder.glob(f"{model.name}-{model_digest(model)}*"):
        discard(path)


def _steps_to_event(expansion: int, later: int) -> int | None:
    """Convert the level whose expansion saw an event to a number of steps; None for NEVER.

    `later` is 0 for an event in the expanded states, and 1 for an event in their successors.
    """
    if expansion == NEVER:
        return None
    return max(0, expansion + later)
