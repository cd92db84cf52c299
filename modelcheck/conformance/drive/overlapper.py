"""Makes the calls of a schedule: alone, during the pause of another one, or after its kill.

For the entry

    release(c1) [pause 3] expire; acquire(c2)

`release` is held at its third contact, the two other calls are made, and then it continues. One of
these that neither ends nor shows any activity counts as *blocked*, and is finished afterwards.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import ClassVar, Final, TypeAlias

from modelcheck.conformance.drive.adapters.adapter import Adapter, AdapterFailure
from modelcheck.conformance.drive.call_evidence import CallEvidence
from modelcheck.conformance.drive.pausing.monitor import CallMonitor, Hold
from modelcheck.conformance.drive.pausing.pauses import (
    Breakpoint,
    Contact,
    ContactPoint,
    Interruption,
)
from modelcheck.conformance.drive.pausing.stage import Stage
from modelcheck.conformance.drive.pausing.waits import Waits
from modelcheck.conformance.drive.running_call import OBSERVE, CallResult, RunningCall
from modelcheck.conformance.drive.schedule import Input, Phase
from modelcheck.conformance.tracking.patterns import Entries, Fact

Read: TypeAlias = Callable[[object], Sequence[Fact]]
"""Reads what `observe` has returned during a pause; the result is empty if that is invalid."""

_POLL_SECONDS = 0.001


class Overlapper:
    """Decides which call runs when, and returns the record of each.

    stage               None to monitor no call, so that none can be stopped
    errors_are_replies  true if an exception of a call is a reply like any other, and no failure
    evidence            is given the record of each call that ends
    steps               the calls so far

    Only methods of this class change `steps` and `_in_progress`. `evidence` and `_waits` learn from
    each call, also from those that the subclass `DeliveryWorkers` makes.
    """

    _MAKES_DELIVERIES: ClassVar[bool] = False

    def __init__(
        self, adapter: Adapter, stage: Stage | None, *, errors_are_replies: bool = False
    ) -> None:
        self.stage: Final = stage
        self.evidence: Final = CallEvidence(stage)
        self.steps = 0
        self._adapter: Final = adapter
        self._errors_are_replies: Final = errors_are_replies
        self._waits: Final = Waits(adapter.timeout)
        # The stopped call, and then those that it blocks.
        self._in_progress: list[RunningCall] = []

    def make(
        self, input_: Input, phases: Sequence[Phase] = (), read: Read | None = None
    ) -> CallResult:
        """Make a call, and stop it for each phase that it reaches.

        read  None not to observe the system during a pause

        An AdapterFailure is returned and not raised, because its report needs the record too. No
        call is in progress afterwards, unless one has ignored all attempts to end it.
        """
        call = self._new_call(input_, [phase.stop for phase in phases])
        with self._catching_failure(call):
            self._run(call, phases, read)
        return call.result()

    def _run(self, call: RunningCall, phases: Sequence[Phase], read: Read | None) -> None:
        began = time.monotonic()
        self._start(call)
        for phase in phases:
            hold = call.wait_for_stop()
            if hold is None or not self._stop(call, hold, phase.others, read):
                break
        self._finish_all(call)
        record = call.record()
        if record.stops:
            # The `others` of a kill are the fault that goes with it, such as a crash. It is made
            # only now that the call has ended.
            if record.stops[-1].stop.interruption is not None:
                for input_ in phases[len(record.stops) - 1].others:
                    fault = self._new_call(input_)
                    call.add_other(fault)
                    self._run(fault, (), None)
            self.evidence.add_aborts(call.record())
        elif self.stage is not None:
            self._note_duration(call, began)
            self.evidence.add_undisturbed(record)

    def _note_duration(self, call: RunningCall, began: float) -> None:
        self._waits.record(call.input.action, time.monotonic() - began)

    # --- one call ---

    def _new_call(self, input_: Input, stops: Sequence[Breakpoint] = ()) -> RunningCall:
        monitor = CallMonitor(stops, self._adapter.wake, is_delivery=self._MAKES_DELIVERIES)
        return RunningCall(input_, monitor)

    def _start(self, call: RunningCall) -> None:
        self.steps += call.input is not OBSERVE
        # One call in progress is the paused one. A second is blocked, and may go on at any time.
        self._set_running(call, is_alone=len(self._in_progress) < 2)
        call.start(self._adapter, is_watched=self.stage is not None)
        self._in_progress.append(call)

    def _set_running(self, call: RunningCall | None, *, is_alone: bool = False) -> None:
        """Say which call runs from now on. Only one that `is_alone` is blamed for bypasses."""
        if self.stage is None:
            return
        if call is None:
            self.stage.set_running(None, None)
        else:
            is_blamed = is_alone and not call.input.is_fault and call.input is not OBSERVE
            self.stage.set_running(call.monitor, call.input.action if is_blamed else None)

    def _finish(self, call: RunningCall, *, may_abort: bool) -> None:
        """Wait for a call to end, and add its record to the evidence."""
        if call.monitor.is_killed and not self._waits.ends(
            "", "killed", call.monitor, call.job.wait
        ):
            call.job.stop(waits=False)  # it may retry for ever
        call.wait_for_end(may_abort=may_abort, errors_are_replies=self._errors_are_replies)
        if call.was_interrupted:
            self._let_settle(call)
        call.close()
        self._in_progress.remove(call)
        call.drop_job()
        if call.input is not OBSERVE:
            self.evidence.add(call.record())

    def _finish_all(self, call: RunningCall) -> None:
        """Let a call end, and then those that it has blocked."""
        self._set_running(call, is_alone=len(self._in_progress) == 1)
        call.monitor.disarm()
        try:
            for other_call in list(self._in_progress):
                self._finish(other_call, may_abort=call.was_paused)
        except AdapterFailure as failure:
            if failure.diagnostic.id == "adapter-timeout":
                self._suggest_deadlock(failure, call)
            raise
        self._set_running(None)

    def _suggest_deadlock(self, failure: AdapterFailure, paused: RunningCall) -> None:
        """Correct the help of a timeout if a call had to wait for the one that does not return."""
        stuck, *others = self._in_progress
        blocked = [other_call.input for other_call in others if other_call.input is not OBSERVE]
        if stuck is paused and blocked:
            failure.replace_help(
                f"{blocked[0]} was blocked while {paused.input} was paused, so they may "
                "be in a deadlock: check that they take their locks in the same order"
            )

    def _let_settle(self, call: RunningCall) -> None:
        """Wait for the requests, tasks and threads that an interrupted call has left at work."""
        proxies = [] if self.stage is None else list(self.stage.proxies.values())
        activity = call.job.activity

        def has_settled(_: float) -> bool:
            if not (activity and activity.is_unwinding) and all(proxy.is_idle for proxy in proxies):
                return True
            time.sleep(_POLL_SECONDS)
            return False

        call.monitor.restart_silence()
        self._waits.ends("", None, call.monitor, has_settled)

    @contextmanager
    def _catching_failure(self, call: RunningCall) -> Iterator[None]:
        """End all calls if the block raises. An AdapterFailure goes into the result of `call`."""
        try:
            yield
        except AdapterFailure as failure:
            self._clean_up(is_patient=not failure.fatal)
            call.fail(failure)
        except BaseException:
            self._clean_up(is_patient=False)
            raise

    def _clean_up(self, *, is_patient: bool) -> None:
        """End the calls of a run that has failed. If they finish, no connection is broken."""
        calls = self._in_progress
        self._in_progress = []
        for call in calls:
            call.monitor.disarm()
        for call in calls:
            with suppress(AdapterFailure):
                call.job.wait(None if is_patient else _POLL_SECONDS)
            call.job.stop(waits=True)
            call.monitor.close()
        self._set_running(None)

    # --- stops ---

    def _stop(
        self, call: RunningCall, hold: Hold, others: Sequence[Input], read: Read | None
    ) -> bool:
        """Interrupt a call, or make others during its pause. Return true if it may stop again.

        It may not after a kill, nor if another call or `observe` is blocked. In the second case the
        call is still held, and `_finish_all` releases it.
        """
        call.add_stop(hold)
        if (interruption := hold.stop.interruption) is not None:
            call.job.interrupt(interruption)
            call.monitor.resume()
            return interruption is not Interruption.KILL
        point = hold.stop.point
        assert point is not None
        action = call.input.action
        # The start of a reply does not prove that the server is done, and at an `await` a request
        # may be on its way. A change could then be the paused call's.
        may_be_working = point.contact in (Contact.RECEIVE, Contact.AWAIT)
        if (may_be_working and action in self.evidence.remote) or self.evidence.is_parallel(action):
            read = None
        seen = self._observe(call, read, (action, point))
        for other in map(self._new_call, others):
            if not self._make_during_pause(other, call, point):
                break  # a later call would overlap with two
            before = seen
            seen = self._observe(call, read, (action, point))
            # If the call has ended meanwhile, what is held was not its own contact.
            if not call.job.wait(0):
                other.note_changes(_changes(before, seen))
        if len(self._in_progress) > 1:
            call.ignore_later_contacts()
            return False
        self._set_running(call, is_alone=True)
        call.monitor.resume()
        return True

    def _make_during_pause(
        self, call: RunningCall, paused: RunningCall, point: ContactPoint
    ) -> bool:
        """Make a call, and return false if it is blocked. It then stays in `_in_progress`."""
        paused.add_other(call)
        self._start(call)
        situation = paused.input.action, point
        if self._waits.ends(call.input.action, situation, call.monitor, call.job.wait):
            self._finish(call, may_abort=True)
            return True
        call.note_blocked(may_lack_connection=self.evidence.may_lack_connection(call.input, point))
        return False

    def _observe(self, held: RunningCall, read: Read | None, situation: Hashable) -> Sequence[Fact]:
        """Return the variables observed at a stop; none if that is unwanted or impossible.

        If `observe` is blocked, it stays in `_in_progress`, and is not called again at this stop.
        """
        if read is None or len(self._in_progress) > 1:
            return ()
        call = RunningCall(OBSERVE, CallMonitor())
        self._start(call)
        if not self._waits.ends("observe", situation, call.monitor, call.job.wait):
            held.note_blocked_observation()
            return ()
        self._finish(call, may_abort=False)
        return read(call.record().reply)


def _changes(before: Sequence[Fact], after: Sequence[Fact]) -> Iterator[Fact]:
    """Yield the facts of `after` that contradict those of `before` about the same variable."""
    earlier = {(fact.position, fact.slot): fact.pattern for fact in before}
    for fact in after:
        if _differ(earlier.get((fact.position, fact.slot), fact.pattern), fact.pattern):
            yield fact


def _differ(one: object, other: object) -> bool:
    """Return true if two observations of a value differ in a part that both of them know."""
    # `==` compares the pattern of a map with a value of the model, and not with another pattern.
    if isinstance(one, Entries) and isinstance(other, Entries):
        keys = one.known.keys() & other.known.keys()
        return any(_differ(one.known[key], other.known[key]) for key in keys)
    if isinstance(one, tuple) and isinstance(other, tuple):
        return len(one) != len(other) or any(map(_differ, one, other, strict=False))
    if isinstance(one, Entries) or isinstance(other, Entries):
        return False  # the other one is unknown
    return one != other
