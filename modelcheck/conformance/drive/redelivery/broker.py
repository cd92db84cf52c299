"""Makes one run as an at-least-once broker would: a schedule, redeliveries, and an observation."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from typing import NamedTuple

from attrs import Factory

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from modelcheck.conformance.drive.adapters.python_values import ObservedValue
from modelcheck.conformance.drive.pausing.pauses import Contact, Interruption, route_of
from modelcheck.conformance.drive.redelivery.effects import ABSENT
from modelcheck.conformance.drive.redelivery.memory.worker_memory import Loss, WorkerMemory
from modelcheck.conformance.drive.redelivery.schedules import DeliveryPlanner, DeliverySchedule
from modelcheck.conformance.drive.redelivery.workers import DeliveryWorkers
from modelcheck.conformance.drive.run import System
from modelcheck.conformance.drive.running_call import raised
from modelcheck.conformance.drive.schedule import CallRecord, Ending, Input, Raised
from modelcheck.support.lazy_attrs import define

ROUNDS = 4
"""How often a message is redelivered, and how long background work may show no progress."""

ATTEMPTS = 6
"""A pool may hold connections that an earlier run has cut, and drops each after one error."""

MOST_BACKGROUND_ROUNDS = 20


class BackgroundRound(NamedTuple):
    """One call of each background operation.

    contacts  the number of contacts of each call
    state     the observation after them
    end       the number of calls in the run's `recovery` by then
    """

    contacts: tuple[int, ...]
    state: ObservedValue
    end: int


@define
class DeliveryRun:
    """What one run did.

    scheduled       the calls of the schedule; the last one has the fault
    recovery        the calls after them
    unacknowledged  the message that was given up, or ""
    loss            the memory that the later calls did not see
    error           that of the last `observe`
    rounds          the final rounds of background work
    is_settled      false if the background work kept changing the state
    """

    scheduled: list[CallRecord] = Factory(list)
    recovery: list[CallRecord] = Factory(list)
    state: ObservedValue = ABSENT
    unacknowledged: str = ""
    loss: Loss = Factory(Loss)
    error: AdapterFailure | None = None
    rounds: list[BackgroundRound] = Factory(list)
    is_settled: bool = False
    shares_transaction: bool = False

    @property
    def records(self) -> list[CallRecord]:
        """The calls in their order, without those during a pause."""
        return [*self.scheduled, *self.recovery]

    def busy_rounds(self, before: ObservedValue) -> int:
        """Count the `rounds` up to the last that had work. `before` is the state at their start.

        `observe` may not show that work, but its contacts differ from those of an idle round.
        """
        idle = self.rounds[-1].contacts
        count = 0
        for number, (contacts, state, _) in enumerate(self.rounds, 1):
            if contacts != idle or state != before:
                count = number
            before = state
        return count

    def is_acknowledged(self, message: str) -> bool:
        """Return true if the last delivery has acknowledged it, or one of two that overlapped.

        An earlier one does not count: a duplicate comes because its acknowledgement was lost.
        """
        for record in reversed(self.records):
            calls = (record, *during_pause(record))
            if deliveries := [call for call in calls if call.input.action == message]:
                return any(map(has_acknowledged, deliveries))
        return False


def has_returned(call: CallRecord) -> bool:
    """Return true if a call has ended normally."""
    return call.ending is Ending.RETURNED and not isinstance(call.reply, Raised)


def has_called_acknowledge(call: CallRecord) -> bool:
    """Return true if a call has reached `modelcheck.acknowledge()` while it was alive."""
    return any(point.contact is Contact.ACKNOWLEDGEMENT for point in call.points)


def has_acknowledged(call: CallRecord) -> bool:
    """Return true if the sender takes a delivery for a success."""
    return has_returned(call) or has_called_acknowledge(call)


def was_killed(call: CallRecord) -> bool:
    """Return true if a call has reached a kill."""
    return any(stop.stop.interruption is Interruption.KILL for stop in call.stops)


def during_pause(call: CallRecord) -> list[CallRecord]:
    """Return the calls that were made while a call was paused."""
    return [other for stop in call.stops for other in stop.others]


class RedeliveringBroker:
    """Makes runs, each on a new system. Its methods may raise AdapterFailure.

    current  the latest run, for the report if one of its calls hangs
    around   encloses the calls of each run, once its adapter has been created
    """

    def __init__(
        self,
        system: System,
        adapter: PythonAdapter,
        workers: DeliveryWorkers,
        planner: DeliveryPlanner,
        memory: WorkerMemory,
    ) -> None:
        self.current = DeliveryRun()
        self.around: Callable[[], AbstractContextManager[object]] = nullcontext
        self._system = system
        self._adapter = adapter
        self._workers = workers
        self._planner = planner
        self._memory = memory

    def observe_after(self, calls: Sequence[Input]) -> DeliveryRun:
        """Make some calls and nothing else, and observe."""
        with self._new_run(calls) as run:
            self._observe(run)
        return run

    def clean_run(self, *, studies_memory: bool = False) -> DeliveryRun:
        """Deliver each message once, and let the background work finish."""
        with self._new_run(()) as run, self._memory.studying() if studies_memory else nullcontext():
            self._make(run, self._planner.clean)
            self._settle(run, None)
        return run

    def run(
        self, schedule: DeliverySchedule, expected: ObservedValue, kept: Collection[str]
    ) -> DeliveryRun:
        """Run a schedule, deliver each message until it is acknowledged, and observe.

        kept  the names of further variables that survive a kill
        """
        with self._new_run(()) as run, ExitStack() as new_process:
            if schedule.loses_memory:
                self._memory.find_stores()
            self._make(run, schedule.prefix)
            if schedule.is_in_new_process:
                run.loss = new_process.enter_context(self._memory.lost(kept))
            first = schedule.phases[0] if schedule.phases else None
            if first is None:
                result = self._workers.make(schedule.call)
            elif first.stop.interruption:
                background = self._planner.background
                result, run.recovery = self._workers.interrupt(
                    schedule.call, first.stop, background
                )
            else:
                result, run.shares_transaction = self._workers.pause(schedule.call, schedule.phases)
            run.scheduled.append(result.record)
            result.raise_failure()
            if was_killed(result.record):
                run.loss = new_process.enter_context(self._memory.lost(kept))
            if first is not None and first.stop.interruption:
                self._recover(run, first.others)
            self._redeliver(run)
            self._settle(run, expected)
        return run

    def kill(self, schedule: DeliverySchedule) -> tuple[object, DeliveryRun]:
        """Run a kill with no recovery. Return the result of `observe` at the kill, and the run."""
        with self._new_run(schedule.prefix) as run:
            result, at_kill = self._workers.observe_and_kill(schedule.call, schedule.phases[0].stop)
            run.scheduled.append(result.record)
            result.raise_failure()
            self._observe(run)
        return at_kill, run

    @contextmanager
    def _new_run(self, prefix: Sequence[Input]) -> Iterator[DeliveryRun]:
        run = self.current = DeliveryRun()
        is_first = self._system.runs == 0
        with ExitStack() as stack:
            for attempts_left in reversed(range(ATTEMPTS)):
                try:
                    stack.enter_context(self._system.running({}))
                    break
                except AdapterFailure as failure:
                    if is_first or failure.fatal or not attempts_left:
                        raise
            with self._memory.following(), self.around():
                self._make(run, prefix)
                yield run

    def _make(self, run: DeliveryRun, calls: Sequence[Input]) -> None:
        for call in calls:
            self._system.on_step()
            result = self._workers.make(call)
            run.scheduled.append(result.record)
            result.raise_failure()

    def _redeliver(self, run: DeliveryRun) -> None:
        background = self._planner.background
        for message in self._planner.messages:
            is_new = all(record.input.action != message.action for record in run.records)
            # As in the clean run, the background work comes before the next message.
            if is_new and not run.recovery:
                self._recover(run, background)
            for _ in range(ROUNDS):
                if not run.is_acknowledged(message.action):
                    self._recover(run, (message, *background))
            if not run.is_acknowledged(message.action):
                run.unacknowledged = message.action
                return

    def _recover(self, run: DeliveryRun, calls: Sequence[Input]) -> None:
        for call in calls:
            self._system.on_step()
            result, meanwhile = self._workers.recover(call, self._planner.background)
            run.recovery += (result.record, *meanwhile)
            result.raise_failure()

    def _settle(self, run: DeliveryRun, expected: ObservedValue | None) -> None:
        """Repeat the background work until the state stays the same.

        A wrong state gets more rounds, since a repair may take steps that `observe` does not show.
        """
        background = self._planner.background
        # A second effect may take as many rounds to show as the first one did.
        delay = self._planner.later_rounds
        if_right = 2 if background else 1
        for _ in range(MOST_BACKGROUND_ROUNDS + 2 * delay):
            start = len(run.recovery)
            self._recover(run, background)
            self._observe(run)
            contacts = tuple(len(route_of(call.points)) for call in run.recovery[start:])
            run.rounds.append(BackgroundRound(contacts, run.state, len(run.recovery)))
            needed = delay + (if_right if run.state == expected else ROUNDS)
            if [round_.state for round_ in run.rounds[-needed:]] == [run.state] * needed:
                run.is_settled = True
                return

    def _observe(self, run: DeliveryRun) -> None:
        for _ in range(ATTEMPTS):
            try:
                run.state = self._adapter.observe_parts()
                run.error = None
                return
            except AdapterFailure as failure:
                if failure.fatal or failure.invalid:
                    raise
                # A query for the one payment raises if there is none, or a second.
                run.state = ObservedValue(f"the error {raised(failure).kind.__name__}")
                run.error = failure
