"""Checks the runs of a test of redelivery against a clean run, and collects what differs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Sequence
from contextlib import suppress
from functools import partial
from itertools import pairwise
from typing import Final

from attrs import evolve

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.pausing.pauses import Breakpoint, Contact, Interruption
from modelcheck.conformance.drive.races.racer import Avoided, OutOfBudget, Plan, RaceCoverage
from modelcheck.conformance.drive.redelivery import fidelity
from modelcheck.conformance.drive.redelivery.broker import (
    ATTEMPTS,
    DeliveryRun,
    RedeliveringBroker,
    during_pause,
    has_acknowledged,
    has_returned,
)
from modelcheck.conformance.drive.redelivery.effects import (
    KeyPath,
    differing_parts,
    name_of,
    part_at,
    waiver_of,
)
from modelcheck.conformance.drive.redelivery.explanation import (
    failed_run,
    lost_memory,
    outcome,
    segment,
    shown,
)
from modelcheck.conformance.drive.redelivery.report import headline
from modelcheck.conformance.drive.redelivery.schedules import (
    KILL,
    DeliveryPlanner,
    DeliverySchedule,
)
from modelcheck.conformance.drive.result import CallSegment, EffectKind, FailedRun, WrongEffect
from modelcheck.conformance.drive.run import System
from modelcheck.conformance.drive.schedule import CallRecord, Input, Overlap, Phase
from modelcheck.conformance.drive.tried import CallTally
from modelcheck.core.results.caveats import Gap

_REPETITIONS = 3

_RESET = "reset all state in `__init__`, and observe no time, random value or serial id"


class NoBaseline(Exception):
    """Ends a test whose undisturbed calls are unusable."""

    def __init__(self, description: str, help: str) -> None:
        self.gap = Gap(None, description, help)


class CleanRunOracle:
    """Makes the runs of one test. Call `run_clean` first. Raises NoBaseline and AdapterFailure.

    clean              the run without a fault, whose final state is expected of all others
    beginnings         its first 0, 1, 2, ... calls, each as a run of its own
    failures           by what differs, because one mistake usually shows under several faults
    failed_names       the names of the schedules that have failed, waived or not
    doubts             the gaps that the runs have shown, by name
    faults             the number of checked runs for each kind of fault
    last_fault         the last entry of the schedule of the latest of these
    coverage           the stops that were reached. Unlike a racer's, it includes failed runs
    has_spared_a_call  true if a kill was left out, because it would have hit a blocked call too
    deciding_memory    the variables whose loss has changed the verdict of a run
    last_doubt         is asked before a schedule counts as failed, and may return a gap instead
    """

    def __init__(
        self,
        system: System,
        broker: RedeliveringBroker,
        planner: DeliveryPlanner,
        waivers: Sequence[str],
        is_over_budget: Callable[[], bool],
    ) -> None:
        self.clean = DeliveryRun()
        self.beginnings: list[DeliveryRun] = []
        self.failures: dict[Hashable, FailedRun] = {}
        self.failed_names: set[str] = set()
        self.doubts: dict[str | None, Gap] = {}
        self.faults: Counter[str] = Counter()
        self.last_fault = ""
        self.coverage = RaceCoverage()
        self.has_spared_a_call = False
        self.deciding_memory: Final[set[str]] = set()
        self.last_doubt: Callable[[DeliverySchedule], Gap | None] = lambda _: None
        self.tally: Final = CallTally()
        self._system: Final = system
        self._broker: Final = broker
        self._planner: Final = planner
        self._waivers: Final = waivers
        self._is_over_budget: Final = is_over_budget
        self._latest_schedule: DeliverySchedule | None = None
        self._kills: dict[DeliverySchedule, tuple[object, DeliveryRun]] = {}

    def run_clean(self) -> None:
        """Find the expected state. Raises NoBaseline."""
        clean = self.clean = self._broker.clean_run(studies_memory=True)
        for call in clean.records:
            if not has_returned(call):
                help = "without a fault, each operation must return normally"
                raise NoBaseline(f"{call.input} {outcome(call.reply)} in a clean run", help)
        if clean.error is not None:
            raise clean.error
        if not clean.is_settled:
            raise NoBaseline(
                "what `observe` returns keeps changing after a clean run",
                "observe no time, and list each message in `redelivered`: any other public method "
                "is background work, and is called again and again",
            )
        # The first run has further contacts, such as those of imports and of new connections.
        second = self._require_same_clean_run(studies_memory=True)
        before = self._broker.observe_after(self._planner.clean).state
        self._planner.add_rounds(second.busy_rounds(before))
        calls = self._planner.clean
        self.beginnings = [self._broker.observe_after(calls[:n]) for n in range(len(calls) + 1)]
        if all(beginning.state == clean.state for beginning in self.beginnings):
            help = "return the effects from `observe`, and check that the message is accepted"
            first = clean.scheduled[0]
            description = f"a clean run changes nothing: {first.input} {outcome(first.reply)}"
            raise NoBaseline(description, help)
        if not self._planner.background and self.beginnings[-1].state != clean.state:
            raise NoBaseline("a second `observe` returns something else", "it must only read")

    def _require_same_clean_run(self, *, studies_memory: bool = False) -> DeliveryRun:
        run = self._usable(lambda: self._broker.clean_run(studies_memory=studies_memory))
        first = self.clean.state
        second = run.state
        for path, _ in differing_parts(first, first, second):
            values = " and ".join(shown(part_at(state, path).text) for state in (first, second))
            raise NoBaseline(f"two clean runs differ in `{name_of(path)}`: {values}", _RESET)
        return run

    def attempt(self, plan: Plan, entry: Input | Overlap) -> CallRecord:
        """Run a plan at the contact that an entry selects. Raises Avoided if the run fails."""
        prefix = tuple(
            prefix_entry for prefix_entry in plan.prefix if isinstance(prefix_entry, Input)
        )  # all are, here
        if isinstance(entry, Input):
            return self._usable(lambda: self._broker.observe_after((*prefix, entry))).scheduled[-1]
        schedule = DeliverySchedule(prefix, *plan.overlap).at(entry.phases[0].stop)
        return self.check(schedule).scheduled[-1]

    def second_phases(self, plan: Plan, first: Overlap) -> Iterable[tuple[Hashable, Phase]]:
        """Return nothing: a run has one fault."""
        return ()

    # --- one schedule ---

    def check(self, schedule: DeliverySchedule) -> DeliveryRun:
        """Run a schedule. If it fails, record that and raise Avoided."""
        if self._is_over_budget():
            raise OutOfBudget
        run = self._run(schedule)
        for _ in range(ATTEMPTS):
            if not schedule.phases or run.scheduled[-1].stops or not self._has_failed(run):
                break
            # The call may have met a connection that an earlier run has cut, and hidden the error.
            run = self._run(schedule)
        else:
            raise NoBaseline("a run without a fault differs from the clean run", _RESET)
        if schedule.is_in_new_process and not run.loss.names:
            return run  # it was the same as an ordinary duplicate
        call = run.scheduled[-1]
        if call.stops:
            self.coverage = self.coverage.with_last_stop(call)
        if (schedule.phases and not call.stops) or not self._is_in_order(run):
            return run
        if len(call.stops) < len(schedule.phases):
            self.has_spared_a_call = True  # it was only a zombie, which has its own schedule
            return run
        if call.stops:
            schedule = schedule.at(call.stops[0].stop)
        self.faults[schedule.fault] += 1
        self.last_fault = schedule.texts[-1]
        for record in run.records:
            self.tally.add(record)
        gap = self._effect_after_kill(schedule)
        if run.shares_transaction:
            gap = fidelity.shared_transaction(call.input.action)
        if gap is None and self._depends_on_a_guess(schedule, run):
            return run
        if gap is None and self._has_failed(run):
            gap = fidelity.doubt(run, self._system.overlapper.evidence.caveats(frozenset()).gaps)
            gap = gap or self._chance(schedule) or self.last_doubt(schedule)
            if gap is None:
                self._record_failure(schedule, run)
                raise Avoided
        for doubt in fidelity.hidden_failures(run) if gap is None else [gap]:
            self.doubts.setdefault(doubt.name, doubt)
        return run

    def try_out(self, schedule: DeliverySchedule) -> tuple[DeliveryRun, bool]:
        """Run a schedule without recording it. Return the run, and whether it has failed."""
        run = self._run(schedule)
        return run, self._has_failed(run)

    def _run(self, schedule: DeliverySchedule, kept: Iterable[str] = ()) -> DeliveryRun:
        self._latest_schedule = schedule
        make = partial(self._broker.run, schedule, self.clean.state, frozenset(kept))
        return self._usable(make, is_duplicate=not schedule.phases)

    def _usable(
        self, make: Callable[[], DeliveryRun], *, is_duplicate: bool = False
    ) -> DeliveryRun:
        """Make a run, and again while it meets a connection that an earlier run has cut.

        Otherwise a call could fail before its stop, which would pass for the end of its contacts.
        """
        for _ in range(ATTEMPTS):
            run = make()
            undisturbed = run.scheduled[:-1] if is_duplicate else run.scheduled
            failed = [call for call in undisturbed if not call.stops and not has_returned(call)]
            last = run.scheduled[-1]
            failed += filter(fidelity.met_broken_connection, (last, *during_pause(last)))
            if not failed:
                return run
        call = failed[0]
        help = fidelity.RECONNECT if fidelity.met_broken_connection(call) else _RESET
        raise NoBaseline(f"{call.input} {outcome(call.reply)} in a new run", help)

    def _has_failed(self, run: DeliveryRun) -> bool:
        return bool(run.unacknowledged) or bool(self._wrong_parts(run))

    def _wrong_parts(self, run: DeliveryRun) -> list[tuple[KeyPath, EffectKind]]:
        """Return how a run differs from the clean one. What the user accepts becomes a gap."""
        wrong = []
        for path, kind in differing_parts(self.beginnings[0].state, self.clean.state, run.state):
            if (waiver := waiver_of(name_of(path), kind)) in self._waivers:
                self.doubts[waiver] = Gap(waiver, f"`{name_of(path)}` can be {kind}")
            else:
                wrong.append((path, kind))
        return wrong

    def _is_in_order(self, run: DeliveryRun) -> bool:
        """Return false if a message came during a pause before the previous one was handled."""
        *prefix, last = run.scheduled
        previous = {
            later: earlier for earlier, later in pairwise(self._system.interface.redelivered)
        }
        handled = {None, *(call.input.action for call in prefix)}
        for call in during_pause(last):
            if previous.get(call.input.action) not in handled:
                return False
            if has_acknowledged(call):
                handled.add(call.input.action)
        return True

    def _chance(self, schedule: DeliverySchedule) -> Gap | None:
        """Repeat a failed run and the clean one. Return a gap unless it fails again."""
        self._require_same_clean_run()
        # A contact whose text is new in each run is only found by its number.
        by_number = [schedule.at(Breakpoint(phase.stop.number)) for phase in schedule.phases[:1]]
        if any(self._has_failed(self._run(s)) for s in (schedule, *by_number) * _REPETITIONS):
            return None
        description = f"`{schedule.texts[-1]}` had other effects than a clean run, but only once"
        return Gap(schedule.name, description, "the code may have a race that depends on timing")

    def _effect_after_kill(self, schedule: DeliverySchedule) -> Gap | None:
        """Return a gap if a schedule has a kill after which the dead call changes the state."""
        stop = schedule.phases[-1].stop if schedule.phases else Breakpoint()
        if stop.interruption is not Interruption.KILL or stop.point is None:
            return None
        # At an `await`, a request of the living call may still be on its way.
        if stop.point.contact is Contact.AWAIT:
            return None
        at_kill, run = self._killed(schedule, Breakpoint(point=stop.point))
        if run.error is not None or at_kill in (None, run.state):
            return None
        return fidelity.effect_after_kill(run.scheduled[-1])

    def _killed(self, schedule: DeliverySchedule, stop: Breakpoint) -> tuple[object, DeliveryRun]:
        """Kill the call of a schedule at a contact, with no recovery. Each run is made once."""
        kill = schedule._replace(phases=(KILL,)).at(stop)

        def make() -> DeliveryRun:
            self._kills[kill] = self._broker.kill(kill)
            return self._broker.current

        if kill not in self._kills:
            self._usable(make)
        return self._kills[kill]

    # --- memory ---

    def _depends_on_a_guess(self, schedule: DeliverySchedule, run: DeliveryRun) -> bool:
        """Return true, and record gaps, if the verdict of a run depends on a guess."""
        variables = self._deciding(schedule, run, run.loss.doubtful)
        for variable in variables:
            action = schedule.call.action
            gap = fidelity.unclear_memory(variable, action, fails_if_lost=self._has_failed(run))
            self.doubts.setdefault(gap.name, gap)
        return bool(variables)

    def _deciding(
        self, schedule: DeliverySchedule, run: DeliveryRun, lost: Sequence[str]
    ) -> list[str]:
        """Return the fewest of some lost variables with which a run gets the other verdict."""
        # A contact whose text is new in each run is only found by its number.
        if schedule.phases:
            schedule = schedule.at(Breakpoint(schedule.phases[0].stop.number))

        def decide(kept: Sequence[str]) -> bool:
            return bool(kept) and self._has_failed(self._run(schedule, kept)) != has_failed

        has_failed = self._has_failed(run)
        if not decide(lost):
            return []
        needed = list(lost)
        for variable in lost:
            if decide(rest := [other for other in needed if other != variable]):
                needed = rest
        self.deciding_memory.update(needed)
        return needed

    # --- failures ---

    def _record_failure(self, schedule: DeliverySchedule, run: DeliveryRun) -> None:
        self.failed_names.add(schedule.name)
        clean = self.clean.state
        parts = self._wrong_parts(run)
        symptom = run.unacknowledged or frozenset(kind for _, kind in parts)
        is_waived = schedule.name in self._waivers
        if symptom in self.failures and not is_waived:
            return
        effects = [
            WrongEffect(
                name_of(path),
                kind,
                clean=shown(part_at(clean, path).text),
                found=shown(part_at(run.state, path).text),
                origin=self._origin(path, schedule.call),
            )
            for path, kind in parts
        ]
        failure = failed_run(schedule, run, self.clean, effects)
        if variables := self._deciding(schedule, run, run.loss.names):
            failure = evolve(failure, notes=(lost_memory(variables), *failure.notes))
        assert failure.delivery is not None
        if is_waived:
            self.doubts[schedule.name] = Gap(schedule.name, headline(failure.delivery))
        else:
            self.failures[symptom] = failure

    def _origin(self, path: KeyPath, disturbed: Input) -> CallSegment | None:
        """Find where a clean run changes a part: at the first contact where a kill is too late."""
        start = [call.action for call in self._planner.clean].index(disturbed.action)
        for before, after in pairwise(self.beginnings[start:]):
            old = part_at(before.state, path)
            *prefix, call = after.scheduled
            if part_at(after.state, path) == old:
                continue
            schedule = DeliverySchedule(tuple(record.input for record in prefix), call.input)
            with suppress(NoBaseline):  # the failure stands without its origin
                for point in filter(KILL.stop.counts, call.points):
                    if self._is_over_budget():
                        break
                    _, run = self._killed(schedule, Breakpoint(point=point))
                    stops = run.scheduled[-1].stops
                    if stops and run.error is None and part_at(run.state, path) != old:
                        return evolve(segment(call, stops[0].description), stack=stops[0].stack)
            return segment(call, "")
        return None

    def hung_run(self, failure: AdapterFailure) -> FailedRun | None:
        """Describe the latest run, if the failure means that a call of a schedule hangs."""
        run = self._broker.current
        schedule = self._latest_schedule
        if not failure.fatal or schedule is None or not run.scheduled:
            return None
        if stops := run.scheduled[-1].stops:
            schedule = schedule.at(stops[0].stop)
        help = "if it waits for the lock of a dead worker, add an operation that expires the lock"
        failed = failed_run(schedule, run, self.clean, ())
        return evolve(failed, diagnostic=failure.diagnostic, reproduced=None, notes=(help,))
