"""Simulation: checks random runs of instances that are too large to search exhaustively.

Runs are numbered. Each is a function of the seed and its number, so threads may execute them in any
order. The simulation ends at the earliest event, by run and step, that decides everything; work
that threads did beyond that point is not counted. The result therefore does not depend on the
number of threads.
"""

from __future__ import annotations

import time
from array import array
from collections.abc import Callable, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from typing import TypeAlias

from attrs import Factory, evolve

from modelcheck.diagnostics import Diagnostic
from modelcheck.lazy_attrs import define, frozen
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import INTERRUPTION, Stop
from modelcheck.model.model import (
    ERROR_KINDS,
    AlwaysPossible,
    Check,
    ExpectError,
    ExpectProperty,
    Liveness,
    Model,
    Property,
    Reachable,
    Refinement,
)
from modelcheck.model.stopping import (
    NOTE_GRACE_SECONDS,
    TRACE_GRACE_SECONDS,
    OutOfTime,
    StopCondition,
    stopping_when,
)
from modelcheck.native.cancellation import Cancellation
from modelcheck.native.histories import histories_of
from modelcheck.native.kernel.abi import C, Status
from modelcheck.native.lower.events import Events
from modelcheck.native.simulation.run_trace import Occurrence, RunTrace, TraceBuilder
from modelcheck.native.simulation.walker import (
    MOST_LISTED,
    Tally,
    Walker,
    Walks,
    compile_walks,
    nothing,
)
from modelcheck.native.threads import start_threads
from modelcheck.results.conclude import broken_off
from modelcheck.results.expectations import all_decided, check_expectations, matters
from modelcheck.results.notes import note
from modelcheck.results.outcome import KINDS, Outcome, PropertyKind, PropertyResult, Stats, Verdict
from modelcheck.results.progress import NOTHING
from modelcheck.results.reasons import NoTimeForTrace, NotInRuns, Undecided
from modelcheck.results.sample import Origin, SimulationResult

RUNS, SEED, STEPS = 1000, 0, 1000

Progress: TypeAlias = Callable[[int, int], None]
"""A progress callback, which receives the numbers of runs and steps so far."""

_TICK_SECONDS = 0.05
_SHORT_SECONDS = 0.05
_LONG_SECONDS = 0.2
_LEAST_SECONDS = 0.5
"""The time that runs still get if compiling used up the limit; at most the limit itself."""
_NO_END = 1 << 62
_MOST_STARTS = 64


@frozen
class Settings:
    """The options of a random simulation.

    runs     the number of runs; None for as many as `seconds` allows, or RUNS without a time limit
    steps    the maximum length of a run
    seconds  the time limit, which includes compilation
    """

    runs: int | None = None
    seed: int = SEED
    steps: int = STEPS
    seconds: float | None = None
    threads: int = 1
    keep_going: bool = False


def simulate(
    check: Check,
    settings: Settings | None = None,
    progress: Progress | None = None,
    deadline: Deadline | None = None,
) -> SimulationResult:
    """Check the model on random runs, and return the result. Raises Unsupported, OutOfMemory.

    An interruption ends the simulation, and the result then covers the runs made so far.

    deadline  replaces `settings.seconds`, if the time began to run before this simulation
    """
    settings = settings or Settings()
    deadline = deadline or Deadline(settings.seconds)
    try:
        with stopping_when(deadline.is_over, _LEAST_SECONDS):
            walks = compile_walks(check.model)
    except OutOfTime:
        outcome = broken_off(check, NOTHING, deadline.reason)
        return SimulationResult(outcome, settings.seed, settings.runs, settings.steps, 0, 0, 0)
    simulation = _Simulation(check, settings, progress, walks, deadline)
    if simulation.walks.tables is None:
        simulation.empty = True
    else:
        simulation.run()
    return _Verdicts(simulation).result()


@define(eq=False)
class _Block:
    """The finished runs in `range(first, last)`, with their counts."""

    first: int
    last: int
    tally: Tally


@define(eq=False)
class _Simulation:
    """A simulation in progress, which hands out blocks of runs to threads and collects events.

    met     the first occurrence of each event
    end     the occurrence that decides everything; None until there is one
    limits  the limits that stopped the simulation
    empty   true if there is no initial state
    tally   the counts of all runs up to the end
    """

    check: Check
    settings: Settings
    progress: Progress | None
    walks: Walks
    deadline: Deadline
    met: dict[int, Occurrence] = Factory(dict)
    end: Occurrence | None = None
    limits: tuple[Stop, ...] = ()
    interrupted: bool = False
    empty: bool = False
    started: float = Factory(time.monotonic)
    tally: Tally = Factory(lambda self: nothing(self.walks.shape), takes_self=True)
    _blocks: list[_Block] = Factory(list)
    _starts: array[int] | None = None
    _next: int = 0
    _size: int = 1
    _stopping: bool = False
    _cancellation: Cancellation = Factory(Cancellation)
    _reported: float = 0.0

    @property
    def events(self) -> Events:
        """The numbering of the events that the compiled model reports."""
        return self.walks.program.events

    @property
    def _last(self) -> int:
        """The exclusive upper bound on run numbers."""
        if self.settings.runs is not None:
            return self.settings.runs
        return RUNS if self.settings.seconds is None else _NO_END

    def walker(self) -> Walker:
        """Create a walker with this simulation's seed and maximum run length."""
        return Walker(self.walks, self.settings.seed, self.settings.steps)

    # --- runs, in threads ---

    def run(self) -> None:
        """Execute random runs in threads until everything is decided or a limit is reached."""
        pool, threads = start_threads(self.settings.threads, "walk")
        with pool:
            walkers = [self.walker() for _ in range(threads)]
            for each in walkers:
                each.ignore(range(self.events.coverage, self.events.initial))
            try:
                self._run(walkers, pool)
            except KeyboardInterrupt:
                self.interrupted = True
            finally:
                self._cancellation.cancel()
                for each in walkers:
                    each.stop()
        if self.check.model.history is not None:
            histories_of(self.check.model.history).raise_if_broken()
        try:
            with stopping_when(self.is_over, TRACE_GRACE_SECONDS):
                self._count(walkers)
        except OutOfTime:
            self._stopping = True
            self.limits = (self.deadline.reason,)
            self._count(walkers)

    def is_over(self) -> bool:
        """Return true if the simulation was interrupted or its time limit has expired."""
        return self.interrupted or self.deadline.has_expired

    def _run(self, walkers: Sequence[Walker], pool: ThreadPoolExecutor) -> None:
        working: dict[Future[Status], tuple[Walker, float]] = {}

        def go_on(walker: Walker) -> None:
            walker.stop(False)
            working[pool.submit(self._cancellation.run, walker.walk)] = walker, time.monotonic()

        for walker in walkers:
            if self._assign(walker):
                go_on(walker)
        while working:
            done, _ = wait(working, _TICK_SECONDS, FIRST_COMPLETED)
            self._tick(walkers)
            for future in done:
                walker, since = working.pop(future)
                try:
                    answer = future.result()
                except OutOfTime:  # cancelled in the middle of a state, which does not count
                    continue
                if answer is Status.DONE:
                    self._adapt(time.monotonic() - since)
                    self._blocks.append(_Block(walker.first, walker.last, walker.tally()))
                    more = self._assign(walker)
                else:
                    more = self._answer(walker, answer)
                if more and not self._stopping:
                    go_on(walker)
            if self.end is not None:
                for walker, _ in working.values():
                    if walker.run >= self.end.run:
                        walker.stop()

    def _assign(self, walker: Walker) -> bool:
        """Give the walker its next block of runs; return false if none are left."""
        first = self._next
        if first >= self._last or (self.end is not None and first > self.end.run):
            walker.begin(first, first)
            return False
        self._next = min(first + self._size, self._last)
        walker.begin(first, self._next)
        return True

    def _adapt(self, seconds: float) -> None:
        """Adjust the block size so that a block takes about a tenth of a second."""
        if seconds < _SHORT_SECONDS:
            self._size = min(2 * self._size, 1 << 20)
        elif seconds > _LONG_SECONDS:
            self._size = max(self._size // 2, 1)

    def _answer(self, walker: Walker, answer: Status) -> bool:
        """Handle the status that a walker returned; return true if it should continue its block."""
        if answer is Status.EVENT:
            run, step, stage = walker.place
            for event in walker.news():
                met = Occurrence(run, step, stage, walker.state if stage == C.BEFORE else None)
                if event not in self.met or met.place < self.met[event].place:
                    self.met[event] = met
            self.end = self._decided()
        elif answer is Status.NEED_STARTS:
            self._list_starts(walker)
        return not self.empty and (self.end is None or walker.run < self.end.run)

    def _tick(self, walkers: Sequence[Walker]) -> None:
        now = time.monotonic()
        if self._stopping:  # they have had one tick to finish their states
            self._cancellation.cancel()
        elif self._out_of_time():
            self._stopping = True
            self.limits = (self.deadline.reason,)
            for each in walkers:
                each.stop()
        if self.progress is not None and now - self._reported > 2 * _TICK_SECONDS:
            self._reported = now
            done = [block.tally for block in self._blocks]
            steps = sum(tally.steps for tally in done) + sum(each.steps for each in walkers)
            self.progress(sum(tally.runs for tally in done), steps)

    def _list_starts(self, asking: Walker) -> None:
        """Give a walker whose random draws all failed the list of initial states, if feasible."""
        if self._starts is None:
            starts = array("q")
            if self.walks.total <= MOST_LISTED:
                try:
                    with stopping_when(self._out_of_time):
                        *_, starts = self.walker().list_starts()
                except OutOfTime:
                    return
                self.empty = not starts
            self._starts = starts
        asking.use_starts(self._starts)

    def _out_of_time(self) -> bool:
        least = min(_LEAST_SECONDS, self.settings.seconds or 0.0)
        return self.deadline.has_expired and time.monotonic() - self.started > least

    # --- what is decided ---

    def _decided(self) -> Occurrence | None:
        """Return the earliest occurrence that decides everything, or None."""
        if self.settings.keep_going:
            return None
        known: set[str] = set()
        for event, met in sorted(self.met.items(), key=lambda item: item[1].place):
            name = self.name_of(event)
            known.add(name)
            expected = self._is_expected_to_be_met(name)
            if (
                not expected
                or _may_need_capacity(self.check, name)
                or all_decided(self.check, known.__contains__)
            ):
                return met
        return None

    def name_of(self, event: int) -> str:
        """Return the name of the property, runtime error or `deadlock` that an event reports."""
        events, properties = self.events, self.check.model.properties
        if event < len(properties):
            return properties[event].name
        if event == events.deadlock:
            return "deadlock"
        first = events.initial if event >= events.initial else events.checking
        return ERROR_KINDS[(event - first) % len(ERROR_KINDS)]

    def _is_expected_to_be_met(self, name: str) -> bool:
        """Return true if an event for `name` is compatible with the check's expectations."""
        reachable = any(
            each.name == name and isinstance(each, Reachable)
            for each in self.check.model.properties
        )
        for each in self.check.expectations:
            match each:
                case ExpectProperty(other, verdict) if other == name:
                    return (verdict == "holds") == reachable
                case ExpectError(kind) if kind == name:
                    return True
                case _:
                    pass
        return reachable or not matters(self.check, name)

    # --- counting ---

    def _count(self, walkers: Sequence[Walker]) -> None:
        end = self.end
        if end is None or self._stopping or self.interrupted:
            tallies = [block.tally for block in self._blocks]
            done = {block.first for block in self._blocks}
            tallies += [
                each.tally()
                for each in walkers
                if each.first < each.last and each.first not in done
            ]
        else:
            tallies = [block.tally for block in self._blocks if block.last <= end.run]
            reached = [block.first for block in self._blocks if block.first <= end.run]
            reached += [each.first for each in walkers if each.first <= end.run]
            tallies.append(self._walk_again(max(reached), end))
        for tally in tallies:
            self.tally += tally

    def _walk_again(self, first: int, end: Occurrence) -> Tally:
        """Repeat the runs from `first` up to the occurrence `end`, and return their counts."""
        walker = self._watcher()
        if end.stage == C.BEFORE:
            walker.begin(first, end.run)
        else:
            walker.begin(first, end.run + 1, end.step)
        while walker.walk() is not Status.DONE:
            pass
        return walker.tally()

    def path(self, met: Occurrence) -> list[tuple[int, bytes]]:
        """Repeat a run up to an event's occurrence, and return its states: see `Walker.retrace`."""
        return self._watcher().retrace(met.run, met.step)

    def some_starts(self) -> list[bytes]:
        """Return a small, deterministic sample of packed initial states."""
        lister, size = self.walker(), 8 * self.walks.shape.words
        numbers = next(lister.list_starts())[:_MOST_STARTS]
        return [lister.combination(number).to_bytes(size, "little") for number in numbers]

    def _watcher(self) -> Walker:
        """Create a walker that repeats earlier runs without stopping at events."""
        walker = self.walker()
        walker.ignore(range(walker.shape.hits))
        walker.use_starts(array("q") if self._starts is None else self._starts)
        return walker


class _Verdicts:
    """Converts the events of a finished simulation to its result."""

    def __init__(self, simulation: _Simulation) -> None:
        self.simulation = simulation
        self.check = simulation.check
        self.model: Model = simulation.check.model
        end, met = simulation.end, simulation.met
        self.met = {
            event: each
            for event, each in sorted(met.items())
            if end is None or each.place <= end.place
        }
        self.interrupted = simulation.interrupted
        self.origins: list[tuple[str, Origin]] = []
        self._builder: TraceBuilder | None = None
        self._tracing = StopCondition(self._is_over, TRACE_GRACE_SECONDS)

    def _is_over(self) -> bool:
        return self.interrupted or self.simulation.is_over()

    def result(self) -> SimulationResult:
        """Build the simulation's result, with a verdict for every property and runtime error."""
        simulation, tally = self.simulation, self.simulation.tally
        results = [self._of_property(i, each) for i, each in enumerate(self.model.properties)]
        events = simulation.events
        results.append(self._of_event("deadlock", "deadlock", [events.deadlock]))
        for number, kind in enumerate(ERROR_KINDS):
            firsts = (events.initial, events.checking, events.expanding, events.stepping)
            results.append(self._of_event(kind, kind, [first + number for first in firsts]))
        results = [evolve(each, shortest=each.steps is None) for each in results]
        as_expected, unmet = check_expectations(
            self.check, results, Stats(0, 0, 0, ()), complete=False
        )
        actions = [action.name for action in self.model.actions]
        stats = Stats(
            0,
            tally.runs + sum(tally.enabled),
            0,
            tuple(zip(actions, tally.enabled, strict=True)),
            time.monotonic() - simulation.started,
        )
        limits = simulation.limits
        if self.interrupted:
            limits += (INTERRUPTION,)
        outcome = Outcome(
            self.check, stats, False, limits, tuple(results), as_expected, unmet,
            tuple(self._warnings()),
        )  # fmt: skip
        settings = simulation.settings
        wanted = settings.runs
        if wanted is None and settings.seconds is None:
            wanted = RUNS
        return SimulationResult(
            outcome, settings.seed, wanted, settings.steps, tally.runs, tally.steps,
            tally.longest, tally.lost, self.simulation.empty, tuple(self.origins),
            self.interrupted,
        )  # fmt: skip

    def _warnings(self) -> list[Diagnostic]:
        warnings = []
        lost = self.simulation.tally.lost
        if lost:
            runs = "1 run" if lost == 1 else f"{lost} runs"
            headline = f"{runs} found no combination of initial values that satisfies `init`"
            warnings.append(note("no-initial-state", headline))
        if self.model.constraint is not None:
            warnings.append(
                note("within-constraint", "a run ends in a state outside the constraint")
            )
        return warnings

    # --- results ---

    def _of_property(self, number: int, each: Property) -> PropertyResult:
        kind = KINDS[type(each)]
        if isinstance(each, AlwaysPossible | Liveness | Refinement):
            return PropertyResult(
                each.name, kind, Verdict.UNDECIDED, reason=Undecided.BEYOND_SIMULATION
            )
        met = self.met.get(number)
        if isinstance(each, Reachable):
            if met is not None:
                return PropertyResult(each.name, kind, Verdict.HOLDS, met.step)
            reason = NotInRuns(self.simulation.tally.runs, is_goal=True)
            return PropertyResult(each.name, kind, Verdict.UNDECIDED, reason=reason)
        result = self._of_event(each.name, kind, [number])
        if met is not None:  # the runs that were counted may end before it
            return result
        hits = self.simulation.tally.hits
        coverage = self.simulation.events.coverage_of(number, lambda event: bool(hits[event]))
        return evolve(result, coverage=coverage)

    def _of_event(self, name: str, kind: PropertyKind, events: Sequence[int]) -> PropertyResult:
        """Return the result for a property or error that any one of `events` violates."""
        met = [(self.met[event].place, event) for event in events if event in self.met]
        if not met:
            reason = NotInRuns(self.simulation.tally.runs)
            return PropertyResult(name, kind, Verdict.UNDECIDED, reason=reason)
        event = min(met)[1]
        place = self.met[event]
        if not (matters(self.check, name) or _may_need_capacity(self.check, name)):
            return PropertyResult(name, kind, Verdict.FAILS, place.step)
        try:
            with self._tracing.applied():
                run_trace, steps = self._build_trace(event, place)
        except OutOfTime:
            self.simulation.limits = self.simulation.limits or self._time_limit()
            return PropertyResult(name, kind, Verdict.FAILS, place.step, reason=NoTimeForTrace())
        self.origins.append((name, Origin(place.run, steps)))
        return PropertyResult(
            name,
            kind,
            Verdict.FAILS,
            len(run_trace.trace.steps),
            run_trace.trace,
            failure=run_trace.failure,
            reason=run_trace.reason,
        )

    def _time_limit(self) -> tuple[Stop, ...]:
        """Return the time limit as `Outcome.limits` lists it, or () if it has not expired."""
        deadline = self.simulation.deadline
        return (deadline.reason,) if deadline.has_expired else ()

    def _build_trace(self, event: int, met: Occurrence) -> tuple[RunTrace, int]:
        """Build the shortened trace of an event; also return its length before shortening."""
        if self._builder is None:
            self._builder = TraceBuilder(self.model)
        builder = self._builder
        if met.state is not None:
            return builder.build_initial(event, met.state), 0
        path = builder.path(self.simulation.path(met))
        shortener = builder.shortener(event, path, self.simulation.some_starts())
        try:
            if not self.interrupted:
                # Shortening stops first, which leaves time to build a trace from its result.
                with stopping_when(self._is_over, NOTE_GRACE_SECONDS):
                    shortener.shorten()
        except OutOfTime:
            self.simulation.limits = self.simulation.limits or self._time_limit()
        except KeyboardInterrupt:
            self.interrupted = True
        run_trace = builder.build(event, shortener.path)
        return run_trace, met.step + len(run_trace.trace.steps) - len(shortener.path)


def _may_need_capacity(check: Check, error: str) -> bool:
    return any(each.kind == error for each in check.model.inferred)
