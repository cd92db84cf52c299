"""Random runs instead of all states: for instances that are too big to exhaust.

Runs are numbered. Each is a function of the seed and its number, so that threads
may walk any of them in any order. The simulation ends with the earliest event, by
number of the run and step in it, with which everything is decided; what threads
have walked beyond it is not counted. So the result does not depend on how many
there are.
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
"""Runs and steps so far."""

_TICK_SECONDS = 0.05
_SHORT_SECONDS = 0.05
_LONG_SECONDS = 0.2
_LEAST_SECONDS = 0.5
"""If compiling has used up the time, runs still get so long, or the whole limit if that is less."""
_NO_END = 1 << 62
_MOST_STARTS = 64


@frozen
class Settings:
    """
    runs     how many; None for as many as `seconds` allows, or RUNS
    steps    where a run ends at the latest
    seconds  when the walking ends at the latest; the compiler's time counts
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
    """What random runs of the check's model show. Raises Unsupported, OutOfMemory.

    An interruption ends it; the result is then about the runs that were walked until then.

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
    return _Verdicts(simulation).sampled()


@define(eq=False)
class _Block:
    """Runs from `first` to below `last`, which have all been walked."""

    first: int
    last: int
    tally: Tally


@define(eq=False)
class _Simulation:
    """
    met      for each event where it was first met
    end      where everything is decided; None while it is not
    limits   what stopped it, as clauses
    empty    there is no initial state
    tally    of all that counts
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
        return self.walks.program.events

    @property
    def _last(self) -> int:
        """The number below which runs are wanted."""
        if self.settings.runs is not None:
            return self.settings.runs
        return RUNS if self.settings.seconds is None else _NO_END

    def walker(self) -> Walker:
        return Walker(self.walks, self.settings.seed, self.settings.steps)

    # --- runs, in threads ---

    def run(self) -> None:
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
            self._stopping, self.limits = True, (self.deadline.reason,)
            self._count(walkers)

    def is_over(self) -> bool:
        """Whether the time is up, or an interruption has come."""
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
        """Whether there are runs left for the walker."""
        first = self._next
        if first >= self._last or (self.end is not None and first > self.end.run):
            walker.begin(first, first)
            return False
        self._next = min(first + self._size, self._last)
        walker.begin(first, self._next)
        return True

    def _adapt(self, seconds: float) -> None:
        """A block takes about a tenth of a second."""
        if seconds < _SHORT_SECONDS:
            self._size = min(2 * self._size, 1 << 20)
        elif seconds > _LONG_SECONDS:
            self._size = max(self._size // 2, 1)

    def _answer(self, walker: Walker, answer: Status) -> bool:
        """Whether the walker is to go on in its block."""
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
        """All initial states, if they can be listed: drawing has come upon none."""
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
        """The earliest event with which everything is decided."""
        if self.settings.keep_going:
            return None
        known: set[str] = set()
        for event, met in sorted(self.met.items(), key=lambda item: item[1].place):
            name = self.name_of(event)
            known.add(name)
            expected = self._is_expected_to_be_met(name)
            if (
                not expected
                or _may_need_room(self.check, name)
                or all_decided(self.check, known.__contains__)
            ):
                return met
        return None

    def name_of(self, event: int) -> str:
        """The property, the error or `deadlock` that the event is about."""
        events, properties = self.events, self.check.model.properties
        if event < len(properties):
            return properties[event].name
        if event == events.deadlock:
            return "deadlock"
        first = events.initial if event >= events.initial else events.checking
        return ERROR_KINDS[(event - first) % len(ERROR_KINDS)]

    def _is_expected_to_be_met(self, name: str) -> bool:
        """Whether that it was met leaves it open if everything comes out as the check expects."""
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

    # --- what counts ---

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
        """The runs from `first` to the end, without what came after it."""
        walker = self._watcher()
        if end.stage == C.BEFORE:
            walker.begin(first, end.run)
        else:
            walker.begin(first, end.run + 1, end.step)
        while walker.walk() is not Status.DONE:
            pass
        return walker.tally()

    def path(self, met: Occurrence) -> list[tuple[int, bytes]]:
        """The walk to an event: see `Walker.retrace`."""
        return self._watcher().retrace(met.run, met.step)

    def some_starts(self) -> list[bytes]:
        """A few initial states, the same ones every time."""
        lister, size = self.walker(), 8 * self.walks.shape.words
        numbers = next(lister.list_starts())[:_MOST_STARTS]
        return [lister.combination(number).to_bytes(size, "little") for number in numbers]

    def _watcher(self) -> Walker:
        """A walker that goes the ways of others once more."""
        walker = self.walker()
        walker.ignore(range(walker.shape.hits))
        walker.use_starts(array("q") if self._starts is None else self._starts)
        return walker


class _Verdicts:
    """From events to an outcome."""

    def __init__(self, simulation: _Simulation) -> None:
        self.simulation, self.check = simulation, simulation.check
        self.model: Model = simulation.check.model
        end, met = simulation.end, simulation.met
        self.met = {
            event: each
            for event, each in sorted(met.items())
            if end is None or each.place <= end.place
        }
        self.interrupted = simulation.interrupted
        self.origins: list[tuple[str, Origin]] = []
        self._teller: TraceBuilder | None = None
        self._tracing = StopCondition(self._is_over, TRACE_GRACE_SECONDS)

    def _is_over(self) -> bool:
        return self.interrupted or self.simulation.is_over()

    def sampled(self) -> SimulationResult:
        simulation, tally = self.simulation, self.simulation.tally
        found = [self._of_property(i, each) for i, each in enumerate(self.model.properties)]
        events = simulation.events
        found.append(self._of_event("deadlock", "deadlock", [events.deadlock]))
        for number, kind in enumerate(ERROR_KINDS):
            firsts = (events.initial, events.checking, events.expanding, events.stepping)
            found.append(self._of_event(kind, kind, [first + number for first in firsts]))
        found = [evolve(each, shortest=each.steps is None) for each in found]
        as_expected, unmet = check_expectations(
            self.check, found, Stats(0, 0, 0, ()), complete=False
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
            self.check, stats, False, limits, tuple(found), as_expected, unmet,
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
            headline = f"{runs} found no combination of first values that `init` lets pass"
            warnings.append(note("no-initial-state", headline))
        if self.model.constraint is not None:
            warnings.append(
                note("within-constraint", "a run ends in a state outside the constraint")
            )
        return warnings

    # --- findings ---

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
        found = self._of_event(each.name, kind, [number])
        if met is not None:  # the runs that were counted may end before it
            return found
        hits = self.simulation.tally.hits
        said = self.simulation.events.coverage_of(number, lambda event: bool(hits[event]))
        return evolve(found, coverage=said)

    def _of_event(self, name: str, kind: PropertyKind, events: Sequence[int]) -> PropertyResult:
        """Of what is violated as soon as one of the events was met."""
        met = [(self.met[event].place, event) for event in events if event in self.met]
        if not met:
            reason = NotInRuns(self.simulation.tally.runs)
            return PropertyResult(name, kind, Verdict.UNDECIDED, reason=reason)
        event = min(met)[1]
        place = self.met[event]
        if not (matters(self.check, name) or _may_need_room(self.check, name)):
            return PropertyResult(name, kind, Verdict.FAILS, place.step)
        try:
            with self._tracing.applied():
                told, steps = self._tell(event, place)
        except OutOfTime:
            self.simulation.limits = self.simulation.limits or self._time_limit()
            return PropertyResult(name, kind, Verdict.FAILS, place.step, reason=NoTimeForTrace())
        self.origins.append((name, Origin(place.run, steps)))
        return PropertyResult(
            name,
            kind,
            Verdict.FAILS,
            len(told.trace.steps),
            told.trace,
            failure=told.failure,
            reason=told.reason,
        )

    def _time_limit(self) -> tuple[Stop, ...]:
        """As `Outcome.limits` has it, if it is reached. An interruption is added to these later."""
        deadline = self.simulation.deadline
        return (deadline.reason,) if deadline.has_expired else ()

    def _tell(self, event: int, met: Occurrence) -> tuple[RunTrace, int]:
        """What is to be said, and how many steps the walk had."""
        if self._teller is None:
            self._teller = TraceBuilder(self.model)
        teller = self._teller
        if met.state is not None:
            return teller.build_initial(event, met.state), 0
        path = teller.path(self.simulation.path(met))
        shortener = teller.shortener(event, path, self.simulation.some_starts())
        try:
            if not self.interrupted:
                # It ends first, so that time is left to show the path as it is by then.
                with stopping_when(self._is_over, NOTE_GRACE_SECONDS):
                    shortener.shorten()
        except OutOfTime:
            self.simulation.limits = self.simulation.limits or self._time_limit()
        except KeyboardInterrupt:
            self.interrupted = True
        told = teller.build(event, shortener.path)
        return told, met.step + len(told.trace.steps) - len(shortener.path)


def _may_need_room(check: Check, error: str) -> bool:
    return any(each.kind == error for each in check.model.inferred)
