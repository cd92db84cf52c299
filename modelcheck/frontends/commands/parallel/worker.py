"""A forked process that runs one task after another, and the main process's handle on it.

A worker stays for further tasks, because its first one also loads the kernel and warms up Python.
"""

from __future__ import annotations

import ctypes
import gc
import os
import signal
import sys
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from multiprocessing.connection import Connection, Pipe
from typing import Any, NoReturn

from attrs import Factory

from modelcheck.core.results.progress import Progress, Snapshot
from modelcheck.engines.native.memory import available_memory, count_as_available
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.events import ExitCode
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.parallel.relay import MessageKind, RelayStream, send_events
from modelcheck.frontends.commands.parallel.task import Task
from modelcheck.frontends.commands.parallel.transfer import encode
from modelcheck.frontends.commands.parallel.turns import NO_TASK, Turns, shared_number
from modelcheck.frontends.commands.terminal import report_bug
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.memory_watch import resident_bytes

_LONG_SECONDS = 1.0
"""A search that has run for this long is taken to keep all cores busy."""

_PR_SET_PDEATHSIG = 1
"""The option of Linux's `prctl` that sends a signal to a process when its parent dies."""


@frozen
class Workload:
    """What every worker inherits.

    bytes_ahead  the memory with which a search that is ahead of its turn stops to wait for it
    free_bytes   the memory that was available before any worker started
    """

    tasks: Sequence[Task[Any]]
    out: Console
    turns: Turns
    bytes_ahead: int
    free_bytes: int = Factory(available_memory)


class Worker:
    """Forks a worker process. Raises OSError if the system has none left.

    task          the number of the task that it is running; None while it is idle
    others_bytes  the memory that the other workers hold, and would give up for this one
    """

    def __init__(self, workload: Workload) -> None:
        self.task: int | None = None
        self.others_bytes = shared_number()
        self.connection, theirs = Pipe()
        self._inherited_bytes = resident_bytes(os.getpid())
        parent = os.getpid()
        # A handler that raised in the child now would unwind into the code of the main process.
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        try:
            self._pid = os.fork()
            if self._pid == 0:
                try:
                    self.connection.close()
                    _end_with(parent)
                    interruption.listen_only_to(signal.SIGUSR1)
                    signal.pthread_sigmask(signal.SIG_SETMASK, mask)
                    count_as_available(lambda: self.others_bytes.value, workload.free_bytes)
                    _TaskLoop(workload, theirs).serve()
                finally:
                    os._exit(1)
        finally:
            theirs.close()
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def start(self, task: int) -> None:
        """Give the worker a task. If it has died, the next read from `connection` shows that."""
        self.task = task
        with suppress(OSError):
            self.connection.send(task)

    def grown_bytes(self) -> int:
        """Return the resident memory that the worker has beyond what it has inherited."""
        return max(0, resident_bytes(self._pid) - self._inherited_bytes)

    def interrupt(self) -> None:
        """Have the worker end its task as after Ctrl-C, with what it has found so far."""
        with suppress(ProcessLookupError):
            os.kill(self._pid, signal.SIGUSR1)

    def end(self) -> str:
        """Kill the process unless it has died, wait for it, and return how it has ended."""
        self.connection.close()
        try:
            os.kill(self._pid, signal.SIGKILL)
            _, status = os.waitpid(self._pid, 0)
        except ProcessLookupError, ChildProcessError:  # the command was started ignoring SIGCHLD
            return "cause unknown"
        code = os.waitstatus_to_exitcode(status)
        return f"signal {-code}" if code < 0 else f"exit code {code}"


class _TaskLoop:
    """The code of the worker process."""

    def __init__(self, workload: Workload, connection: Connection) -> None:
        self._workload = workload
        self._turns = workload.turns
        self._connection = connection
        self._sending = threading.Lock()  # the thread of the random runs may log a warning

    def serve(self) -> NoReturn:
        gc.freeze()  # a collection would write to every inherited object, and so copy its page
        sys.stderr = RelayStream(sys.stderr, self._send)
        while True:
            self._turns.own = self._connection.recv()
            result = self._run(self._workload.tasks[self._turns.own])
            try:
                self._send(MessageKind.RESULT, result)
            except RecursionError:
                self._send(MessageKind.TOO_DEEP, None)

    def _run(self, task: Task[object]) -> object:
        out = self._workload.out.for_task(partial(send_events, self._send), self._paced)
        try:
            return task.run(out)
        except KeyboardInterrupt:
            return None
        except Exception as error:
            out.emit(ExitCode(report_bug(task.stage, error)))
            return None

    def _send(self, kind: MessageKind, value: object) -> None:
        file = self._workload.tasks[self._turns.own].file
        with self._sending, interruption.held():  # half a message would block the main process
            self._connection.send((kind, encode(value, file)))

    @contextmanager
    def _paced(self, advance: Progress) -> Iterator[Progress]:
        """Make a search leave the cores and the memory to the task whose turn it is."""
        turns = self._turns

        def paced(so_far: Snapshot) -> None:
            is_long = so_far.seconds >= _LONG_SECONDS
            is_large = so_far.bytes > self._workload.bytes_ahead
            turns.wait_while(lambda: is_large or (is_long and turns.needs_all_cores()))
            if is_long and not turns.is_ahead():
                turns.long_search.value = turns.own
            advance(so_far)

        try:
            yield paced
        finally:
            if not turns.is_ahead():
                turns.long_search.value = NO_TASK


def _end_with(parent: int) -> None:
    """Have the system kill this process when its parent dies, even by SIGKILL."""
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))
    if os.getppid() != parent:  # it has died already
        os._exit(1)
