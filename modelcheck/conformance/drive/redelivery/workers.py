"""Makes calls on behalf of workers that would be separate processes in production."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Final

from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from modelcheck.conformance.drive.adapters.python_job import PythonJob
from modelcheck.conformance.drive.overlapper import Overlapper
from modelcheck.conformance.drive.pausing.monitor import CallMonitor, Hold
from modelcheck.conformance.drive.pausing.pauses import Breakpoint, Contact, Interruption
from modelcheck.conformance.drive.pausing.sqlite import open_transactions
from modelcheck.conformance.drive.pausing.stacks import thread_frames
from modelcheck.conformance.drive.pausing.stage import Stage
from modelcheck.conformance.drive.redelivery.memory.worker_memory import WorkerMemory
from modelcheck.conformance.drive.running_call import CallResult, RunningCall
from modelcheck.conformance.drive.schedule import CallRecord, Input, Phase

_ASGI_CLIENTS = ("starlette.testclient", "httpx._transports.asgi", "httpx2._transports.asgi")
"""These return when the application has ended, and not when it has sent its response."""


class DeliveryWorkers(Overlapper):
    """An `Overlapper` that can also kill a paused call, and wait for the lock of a dead one.

    asgi_callers  the operations that were stopped during a request to an ASGI application
    on_call       gets the monitor of each call before that starts

    `interrupt` and `recover` make the `background` calls if their call waits, as for a lease to
    expire. They return the records of these after the result.
    """

    _MAKES_DELIVERIES = True

    def __init__(self, adapter: PythonAdapter, stage: Stage, memory: WorkerMemory) -> None:
        super().__init__(adapter, stage, errors_are_replies=True)
        self.asgi_callers: set[str] = set()
        self.on_call: Callable[[CallMonitor], None] = lambda _: None
        self._python: Final = adapter
        self._memory: Final = memory

    def interrupt(
        self, input_: Input, stop: Breakpoint, background: Sequence[Input]
    ) -> tuple[CallResult, list[CallRecord]]:
        """Interrupt a call. A client that retries a lost reply may then wait for its own lease."""
        call = self._new_call(input_, [stop])
        meanwhile: list[RunningCall] = []
        with self._catching_failure(call):
            with self._held(call) as hold:
                is_alive = hold is not None and self._stop(call, hold, (), None)
                if is_alive and self._is_waiting(call):
                    for other in self._unblockers(call, background):
                        meanwhile.append(other)
                        self._make_meanwhile(other)
            # A thread-local connection is broken now. A framework would replace it between two
            # requests, but its test client may not.
            self._python.retire(input_)
        return call.result(), [other.record() for other in meanwhile]

    def pause(self, input_: Input, phases: Sequence[Phase]) -> tuple[CallResult, bool]:
        """Pause a call while others are made, and kill it there if there is a second phase.

        Also return whether one of the others used an SQLite connection on which the paused call had
        an open transaction.
        """
        first, *kill = phases
        call = self._new_call(input_, [first.stop])
        shares_transaction = False
        with self._catching_failure(call), self._held(call) as hold:
            if hold is not None:
                shares_transaction = self._pause(call, hold, first.others)
                if kill:
                    self._kill_paused(call)
        return call.result(), shares_transaction

    def recover(
        self, input_: Input, background: Sequence[Input]
    ) -> tuple[CallResult, list[CallRecord]]:
        """Make a call after a fault."""
        began = time.monotonic()
        call = self._new_call(input_)
        meanwhile: list[RunningCall] = []
        with self._catching_failure(call):
            self._start(call)
            if self._is_waiting(call):
                for other in self._unblockers(call, background):
                    meanwhile.append(other)
                    self._make_meanwhile(other)
                self._finish_all(call)
            else:
                # With few durations, that of the first, cold call would set every wait.
                self._note_duration(call, began)
                self._finish_all(call)
                # In the few clean runs, a fast server may have answered before the second request.
                self.evidence.add_connections(call.record())
        return call.result(), [other.record() for other in meanwhile]

    def observe_and_kill(self, input_: Input, stop: Breakpoint) -> tuple[CallResult, object]:
        """Kill a call. Also return the result of `observe` at that moment, or None."""
        seen: list[object] = [None]

        def keep(observation: object) -> tuple[()]:
            seen.append(observation)
            return ()

        call = self._new_call(input_, [stop])
        with self._catching_failure(call), self._held(call) as hold:
            if hold is not None:
                call.add_stop(hold)
                for connection in open_transactions(call.monitor):
                    connection.rollback()  # `observe` may use the same connection
                self._observe(call, keep, hold.stop.point)
                self._set_running(call)
                call.job.interrupt(Interruption.KILL)
        return call.result(), seen[-1]

    def _start(self, call: RunningCall) -> None:
        if self._memory.is_studying:
            self._memory.observe("", None)
            call.monitor.on_contact = partial(self._note_contact, call)
        self.on_call(call.monitor)
        super()._start(call)

    def _finish(self, call: RunningCall, *, may_abort: bool) -> None:
        super()._finish(call, may_abort=may_abort)
        self._memory.observe(call.input.action, None)

    def _note_duration(self, call: RunningCall, began: float) -> None:
        # Reading the memory at each contact takes far longer than the call itself, and every
        # blocked call would then be given a multiple of that time.
        if not self._memory.is_studying:
            super()._note_duration(call, began)

    def _note_contact(self, call: RunningCall, contact: Contact) -> None:
        job = getattr(call, "job", None)  # the first contact may come before `start` has returned
        if contact is Contact.SEND and isinstance(job, PythonJob):  # this is the proxy's thread
            self._memory.observe(call.input.action, contact, job.work.frames())
        else:
            self._memory.observe(call.input.action, contact, thread_frames(threading.get_ident()))

    def _is_waiting(self, call: RunningCall) -> bool:
        """Wait until a call ends or falls silent, and return true in the second case."""
        return not self._waits.ends(call.input.action, "recovery", call.monitor, call.job.wait)

    def _unblockers(
        self, waiting: RunningCall, background: Sequence[Input]
    ) -> Iterator[RunningCall]:
        return (
            self._new_call(input_) for input_ in background if input_.action != waiting.input.action
        )

    def _make_meanwhile(self, call: RunningCall) -> None:
        """Make a call while another waits. If it is blocked too, it is finished with the first."""
        self._start(call)
        if not self._is_waiting(call):
            self._finish(call, may_abort=False)

    @contextmanager
    def _held(self, call: RunningCall) -> Iterator[Hold | None]:
        """Run a call up to its stop or its end, and finish all calls after the `with` block."""
        self._start(call)
        hold = call.wait_for_stop()
        if hold is not None and _is_in_asgi_client(call):
            self.asgi_callers.add(call.input.action)
        yield hold
        if self._in_progress:
            self._finish_all(self._in_progress[0])
        self._set_running(None)

    def _pause(self, call: RunningCall, hold: Hold, others: Sequence[Input]) -> bool:
        """Make other calls until one is blocked. Return true if one has shared a transaction."""
        assert hold.stop.point is not None
        call.add_stop(hold)
        transactions = open_transactions(call.monitor)
        monitors = []
        for other in map(self._new_call, others):
            monitors.append(other.monitor)
            if not self._make_during_pause(other, call, hold.stop.point):
                break
        return any(
            connection in monitor.databases for connection in transactions for monitor in monitors
        )

    def _kill_paused(self, call: RunningCall) -> None:
        """Kill the paused call, unless that would hit a blocked one too.

        Traffic does not say whose it is, so a blocked call must stand still until the killed one
        has ended. That is only certain if it waits for a database, whose answer can be held back.
        """
        blocked = self._in_progress[1:]
        if not all(blocked_call.monitor.can_outlive(call.monitor) for blocked_call in blocked):
            return
        with ExitStack() as frozen:
            for blocked_call in blocked:
                frozen.enter_context(blocked_call.monitor.outliving(call.monitor))
            call.add_stop(call.monitor.turn_pause_into_kill())
            self._set_running(call)
            call.job.interrupt(Interruption.KILL)
            call.monitor.resume()
            self._finish(call, may_abort=False)
            self._set_running(blocked[0] if blocked else None)


def _is_in_asgi_client(call: RunningCall) -> bool:
    assert isinstance(call.job, PythonJob)
    helpers = () if call.job.activity is None else call.job.activity.frames()
    modules = {frame.f_globals.get("__name__") for frame in (*call.job.work.frames(), *helpers)}
    return not modules.isdisjoint(_ASGI_CLIENTS)
