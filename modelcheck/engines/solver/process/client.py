"""Starts the solvers' processes, waits for their replies, and kills one whose call must end.

Z3's limit on work, `rlimit`, ends a call at the same point on every run. But some of Z3's loops
count little or no work, as in nonlinear arithmetic. So a call is also ended if it *stalls*: it
takes far more processor time than its limit explains. That time does not grow on a busy machine.

The thread that holds the main context uses one process, which keeps its incremental solvers. Each
worker of `queries.ask_all` borrows another.
"""

from __future__ import annotations

import atexit
import os
import pickle
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from enum import Enum, auto
from math import inf
from typing import Any

from modelcheck.engines.solver.process.calls import GREETING, Heartbeat, Reply, Request
from modelcheck.support.deadline import count_processor_time
from modelcheck.support.lost_calls import count_lost_call
from modelcheck.support.memory_watch import resident_bytes

_PROGRAM = """
import sys
sys.path[:] = sys.argv[1:]
from modelcheck.engines.solver.process.server import serve
serve()
"""

_START_BYTES = 60 << 20
"""The size of an idle process. Most of that is the code of Z3, which all of them share."""

_MOST_FAILED_STARTS = 3
"""One suffices if nothing suggests that the next start might succeed."""

_MOST_IDLE = 3
_MOST_IDLE_BYTES = 200 << 20
"""So many processes of up to this size stay for the next proof, which need not wait for them."""


class Ended(Enum):
    """Why a call has no reply. `DIED` is a crash, or a limit of the operating system."""

    CANCELLED = auto()
    STALLED = auto()
    DIED = auto()
    NOT_STARTED = auto()


class SolverProcess:
    """A child process that is started when it is needed, also after it was killed.

    life    differs whenever the process has lost its incremental solvers
    unused  the numbers of those that it may delete at the next call
    """

    def __init__(self) -> None:
        self.life = object()
        self.unused: list[int] = []
        self._child: Any = None
        self._seconds = 0.0
        _processes.append(self)

    def call(
        self, request: Callable[[], Request], work: int | None, is_over: Callable[[], bool]
    ) -> Reply | Ended:
        """Wait for the reply. If the process dies, a new one gets the request once more.

        request  builds it, for a process that has its present `life`
        work     the limit that the request has; None if it cannot stall
        is_over  asked 20 times a second; once it returns true, the call is cancelled

        If a signal handler raises an exception, the call ends first.
        """
        result = self.call_once(request(), work, is_over)
        if result is Ended.DIED:
            result = self.call_once(request(), work, is_over)
        if isinstance(result, Ended) and result is not Ended.CANCELLED:
            count_lost_call()
        return result

    def call_once(
        self, request: Request, work: int | None, is_over: Callable[[], bool]
    ) -> Reply | Ended:
        """Do as `call` does, for a request that a new process could not serve."""
        result: Reply | Ended = Ended.DIED
        try:
            if self._child is None and not self._start():
                return Ended.NOT_STARTED if cannot_start() else Ended.DIED
            with suppress(OSError, EOFError, pickle.UnpicklingError):
                self._send(request)
                result = self._wait(inf if work is None else _allowed_seconds(work), is_over)
        finally:
            if isinstance(result, Ended):
                self.kill()
        return result

    def _start(self) -> bool:
        """Start the process, unless that has failed before. Return true if it has greeted us."""
        if cannot_start():
            return False
        self._seconds = 0.0
        with suppress(OSError):
            self._child = subprocess.Popen(
                # With `-P`, no module in the user's directory can take the place of one of ours.
                [sys.executable or "", "-P", "-c", _PROGRAM, *map(str, sys.path)],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                start_new_session=True,  # Ctrl-C is for this process, which then ends the call
            )
            if any(line.endswith(GREETING) for line in self._child.stdout):
                return True
        # A process may be killed as it starts, or memory may be short while others run.
        was_killed = self._child is not None and self._child.wait() < 0
        has_company = any(p._child is not None for p in _processes if p is not self)
        _failed_starts.extend([self] * (1 if was_killed or has_company else _MOST_FAILED_STARTS))
        return False

    def _send(self, request: Request) -> None:
        unused = [self.unused.pop() for _ in range(len(self.unused))]  # any thread may add one
        pickle.dump((request, unused), self._child.stdin)
        self._child.stdin.flush()

    def _wait(self, allowed_seconds: float, is_over: Callable[[], bool]) -> Reply | Ended:
        end = self._seconds + allowed_seconds
        while True:
            beat: Heartbeat = pickle.load(self._child.stdout)
            count_processor_time(beat.seconds - self._seconds)
            self._seconds = beat.seconds
            if isinstance(beat.result, str):
                raise RuntimeError(f"the solver's process has failed:\n{beat.result}")
            if beat.result is not None:
                return beat.result
            if is_over():
                return Ended.CANCELLED
            if beat.seconds > end:
                return Ended.STALLED

    def kill(self) -> None:
        """End the process at once, if it runs."""
        child = self._child
        self.abandon()
        if child is not None:
            child.kill()
            child.wait()

    def abandon(self) -> None:
        """Close the pipes and forget the process, which ends once nobody has them open."""
        child, self._child, self.life = self._child, None, object()
        if child is not None:
            child.stdin.raw.close()  # without writing the rest of a request
            child.stdout.raw.close()

    @property
    def size(self) -> int:
        """The bytes of the process; 0 if it does not run. Any thread may ask."""
        child = self._child
        return 0 if child is None else resident_bytes(child.pid)


def _allowed_seconds(work: int) -> float:
    """Z3 usually counts two to eight million units of work in a second."""
    return min(3 + work / 250_000, 60)


_processes: list[SolverProcess] = []
_spare: list[SolverProcess] = []
_failed_starts: list[SolverProcess] = []
_MAIN = SolverProcess()
_CURRENT = ContextVar("solver process", default=_MAIN)


def current_process() -> SolverProcess:
    """Return the process that this thread may call."""
    return _CURRENT.get()


@contextmanager
def borrowing_a_process() -> Iterator[None]:
    """Give this thread a process of its own during a block or a decorated function."""
    try:
        process = _spare.pop()
    except IndexError:
        process = SolverProcess()
    outer = _CURRENT.set(process)
    try:
        yield
    finally:
        _CURRENT.reset(outer)
        _spare.append(process)


def solvers_bytes() -> int:
    """Return by how much the solvers' processes have grown since their start."""
    return sum(max(0, process.size - _START_BYTES) for process in _processes)


def cannot_start() -> bool:
    """Return true if no process is started any more until the next `release`."""
    return len(_failed_starts) >= _MOST_FAILED_STARTS


def release() -> None:
    """Kill the processes that are not worth keeping, and allow new starts. No call may be open."""
    _failed_starts.clear()
    for number, process in enumerate(_processes):
        if number >= _MOST_IDLE or process.size > _MOST_IDLE_BYTES:
            process.kill()


@atexit.register
def _kill_all() -> None:
    """Wait for the processes, so that tools such as `time` count their processor time as ours."""
    for process in _processes:
        process.kill()


def _after_fork() -> None:
    for process in _processes:
        process.abandon()


if hasattr(os, "register_at_fork"):  # Windows does not fork
    os.register_at_fork(after_in_child=_after_fork)
