"""One call of the adapter from its start to its end, and the record that it leaves."""

from __future__ import annotations

import traceback
from collections.abc import Iterable
from typing import Final, NamedTuple

from attrs import evolve

from modelcheck.conformance.drive.adapters.adapter import Adapter, AdapterFailure, Job
from modelcheck.conformance.drive.pausing.monitor import CallMonitor, Hold
from modelcheck.conformance.drive.pausing.pauses import AT_PROXY, Contact, ContactPoint
from modelcheck.conformance.drive.schedule import (
    CallRecord,
    Ending,
    Input,
    Raised,
    StopRecord,
    UncontrolledWork,
)
from modelcheck.conformance.tracking.patterns import Fact

OBSERVE = Input("observe", (), "observe")
"""Stands for a call of the adapter's `observe` while another call is held."""

_AT_AWAIT = (Contact.AWAIT, Contact.ANSWERED)


class CallResult(NamedTuple):
    """The record of a call. After a `failure`, it shows how far the call had come."""

    record: CallRecord
    failure: AdapterFailure | None

    def raise_failure(self) -> None:
        """Raise the failure, if there is one."""
        if self.failure is not None:
            raise self.failure


class RunningCall:
    """A call, with the job that runs it and the monitor that sees its contacts."""

    job: Job
    """Exists from `start` until `drop_job`."""

    def __init__(self, input_: Input, monitor: CallMonitor) -> None:
        self.input: Final = input_
        self.monitor: Final = monitor
        # `record` adds the contacts and the stops, which go on changing while other calls run.
        self._record = CallRecord(input_)
        self._stops: list[tuple[StopRecord, list[RunningCall]]] = []
        self._own_points: tuple[ContactPoint, ...] | None = None
        self._failure: AdapterFailure | None = None

    @property
    def was_paused(self) -> bool:
        """True if one of the stops so far is a pause."""
        return any(stop.stop.interruption is None for stop, _ in self._stops)

    @property
    def was_interrupted(self) -> bool:
        """True if one of the stops so far is an interruption."""
        return any(stop.stop.interruption for stop, _ in self._stops)

    def record(self) -> CallRecord:
        """Return what the call, and those at its stops, have done so far."""
        points = tuple(self.monitor.points) if self._own_points is None else self._own_points
        stops = (
            evolve(stop, others=tuple(c.record() for c in calls)) for stop, calls in self._stops
        )
        return evolve(self._record, points=points, stops=tuple(stops))

    def result(self) -> CallResult:
        """Return the record, with the failure that has ended the call."""
        return CallResult(self.record(), self._failure)

    def start(self, adapter: Adapter, *, is_watched: bool) -> None:
        """Start the call without waiting for it. Raises AdapterFailure."""
        if self.input is OBSERVE:
            self.job = adapter.begin_observation()
        else:
            self.job = adapter.begin(self.input, self.monitor if is_watched else None)

    def wait_for_stop(self) -> Hold | None:
        """Return the next stop that the call reaches, or None if it ends first."""
        self.job.wait(None, lambda: self.monitor.hold)
        return self.monitor.hold

    # --- as the stopped call ---

    def add_stop(self, hold: Hold) -> None:
        """Record the stop at which the call is held."""
        assert hold.stop.point is not None
        has_thread = hold.stop.point.contact not in (*AT_PROXY, *_AT_AWAIT)
        stack = self.job.stack(hold.thread if has_thread else None)
        self._stops.append((StopRecord(hold.stop, hold.description, stack), []))

    def add_other(self, other: RunningCall) -> None:
        """Record a call that is made at the latest stop."""
        self._stops[-1][1].append(other)

    def note_blocked_observation(self) -> None:
        """Record that the latest stop blocks `observe`."""
        stop, others = self._stops[-1]
        self._stops[-1] = evolve(stop, blocks_observe=True), others

    def ignore_later_contacts(self) -> None:
        """Record no more contacts, since a blocked call will run at the same time."""
        self._own_points = tuple(self.monitor.points)

    # --- as a call during a pause ---

    def note_changes(self, changes: Iterable[Fact]) -> None:
        """Record the observed values that have changed while only this call ran."""
        self._record = evolve(self._record, changes=tuple(changes))

    def note_blocked(self, *, may_lack_connection: bool) -> None:
        """Record that the call has fallen silent, and what it seems to wait for."""
        sent = [point for point in self.monitor.points if point.contact is Contact.SEND]
        waits_for_reply = len(sent) > self.monitor.replies
        # It has sent the same kind of request before, as when it tries a lock again and again.
        is_polling = bool(sent) and sent[-1].occurrence > 1
        lacked_connection = may_lack_connection and not (
            waits_for_reply or is_polling or self.job.waits_for_own_lock(has_sent=bool(sent))
        )
        lock = None if waits_for_reply else self.job.blocking_lock()
        self._record = evolve(
            self._record, was_blocked=True, lock=lock, lacked_connection=lacked_connection
        )

    # --- its end ---

    def wait_for_end(self, *, may_abort: bool, errors_are_replies: bool) -> None:
        """Record how the call ends. Raises AdapterFailure for an error that nothing excuses.

        may_abort  true if the call overlapped with another, which alone excuses a conflict
        """
        ending = Ending.RETURNED
        reply = None
        try:
            reply = self.job.result()
        except AdapterFailure as failure:
            # `observe` may fail during a pause: it was not written for half of a call.
            if failure.fatal or (failure.invalid and self.input is not OBSERVE):
                raise
            if self.was_interrupted or self.input is OBSERVE:
                ending = Ending.INTERRUPTED
            elif failure.aborted and may_abort:
                ending = Ending.ABORTED
            elif errors_are_replies:
                reply = raised(failure)
            else:
                if may_abort and failure.__cause__ is not None:
                    help = "if it reports a conflict and has no effect, list it in `may_abort`"
                    failure.replace_help(*failure.diagnostic.help, help)
                raise
        ending = Ending.INTERRUPTED if self.monitor.is_killed else ending
        self._record = evolve(self._record, ending=ending, reply=reply)

    def close(self) -> None:
        """Stop watching a call that has ended, and record what a pause may not hold in it."""
        activity = self.job.activity
        has_left_work = not self.was_interrupted and activity is not None and activity.has_left_work
        self.monitor.close()
        uncontrolled = UncontrolledWork(
            has_threads=activity is not None and bool(activity.threads or activity.jobs),
            has_left_work=has_left_work,
            is_parallel=self.monitor.is_parallel,
            unheld_commits=tuple(self.monitor.unheld_commits),
            has_encrypted_commits=self.monitor.has_encrypted_commits,
        )
        self._record = evolve(self._record, uncontrolled=uncontrolled)

    def drop_job(self) -> None:
        """Free the job of a closed call. Its exception may keep a cursor open, and so a lock."""
        del self.job

    def fail(self, failure: AdapterFailure) -> None:
        """Record a failure of this call, or of one that was made while it was in progress."""
        self._failure = failure


def raised(failure: AdapterFailure) -> Raised:
    """Return the exception of a call as its reply, with the first line of its message."""
    summary = traceback.format_exception_only(failure.__cause__)[0].splitlines()[0]
    # Keeping the exception could keep a cursor open, and its `id` may be used again.
    identity = vars(failure.__cause__ or failure).setdefault("_modelcheck_identity", object())
    return Raised(type(failure.__cause__), summary.partition(": ")[2], identity)
