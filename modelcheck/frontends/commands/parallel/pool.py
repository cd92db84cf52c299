"""Gives tasks to worker processes, collects their messages, and shares the memory between them.

Every search has the user's own limits, so its result is that of a sequential run. The task whose
turn it is has priority: before memory runs short, all other workers are killed, and their tasks
start again later. Nothing of those has been printed, so only time is lost.
"""

from __future__ import annotations

import heapq
from collections import defaultdict, deque
from collections.abc import Sequence
from multiprocessing.connection import wait
from typing import Any

from attrs import Factory

from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.parallel.relay import MessageKind
from modelcheck.frontends.commands.parallel.task import Task
from modelcheck.frontends.commands.parallel.turns import Turns
from modelcheck.frontends.commands.parallel.worker import Worker, Workload
from modelcheck.support.forking import can_fork
from modelcheck.support.lazy_attrs import define

_POLL_SECONDS = 0.05


@define
class Inbox:
    """What has arrived from a task, still pickled.

    output   what has not been printed yet
    result   None if the task has not finished, or could not send its result
    death    how its worker has died, if it has
    """

    output: deque[bytes] = Factory(deque)
    has_verdict: bool = False
    is_finished: bool = False
    result: bytes | None = None
    death: str | None = None


class TaskPool:
    """Runs tasks in at most `size` processes, which together use at most `memory` bytes.

    inboxes  by the number of the task
    """

    def __init__(
        self, tasks: Sequence[Task[Any]], out: Console, turns: Turns, size: int, memory: int
    ) -> None:
        self.inboxes = defaultdict[int, Inbox](Inbox)
        self._turns = turns
        self._size = size
        # Half, because a search can double its table between two looks at its memory.
        self._shared_bytes = memory // 2
        self._workload = Workload(tasks, out, turns, bytes_ahead=self._shared_bytes // size)
        self._workers: list[Worker] = []
        self._waiting = list(range(len(tasks)))  # a heap
        self._runs_alone: int | None = None
        self._is_interrupted = False

    def is_running(self, task: int) -> bool:
        """Return true if a worker is running the task."""
        return any(worker.task == task for worker in self._workers)

    def dispatch(self) -> None:
        """Start the first waiting tasks, as far as there are cores, memory and processes."""
        current = self._turns.current.value
        self._share_memory()
        while self._waiting and self._waiting[0] < current:  # the main process has run it
            heapq.heappop(self._waiting)
        is_exclusive = self._runs_alone == current or self._turns.needs_all_cores()
        while self._waiting and (self._waiting[0] == current or not is_exclusive):
            worker = self._idle_worker()
            if worker is None:
                return
            worker.start(heapq.heappop(self._waiting))

    def receive(self) -> None:
        """Wait briefly for messages, and put them into the inboxes."""
        ready = wait([worker.connection for worker in self._workers], _POLL_SECONDS)
        for worker in [worker for worker in self._workers if worker.connection in ready]:
            self._read(worker)

    def interrupt(self) -> None:
        """Ask the current task to report what it has found, end the others, and start no more."""
        if self._is_interrupted:
            return
        self._is_interrupted = True
        self._waiting.clear()
        for worker in list(self._workers):
            self._read(worker)
        for worker in list(self._workers):
            if worker.task == self._turns.current.value:
                worker.interrupt()
            else:
                self._remove(worker)

    def close(self) -> None:
        """End all workers. The inboxes keep what has arrived."""
        self._waiting.clear()
        for worker in list(self._workers):
            self._remove(worker)

    def _idle_worker(self) -> Worker | None:
        for worker in self._workers:
            if worker.task is None:
                return worker
        if len(self._workers) >= self._size or not can_fork():
            return None
        try:
            self._workers.append(Worker(self._workload))
        except OSError:
            self._size = len(self._workers)
            return None
        return self._workers[-1]

    def _read(self, worker: Worker) -> None:
        try:
            while worker.connection.poll():
                kind, data = worker.connection.recv()
                self._deliver(worker, kind, data)
        except EOFError, OSError:
            death = self._remove(worker)
            if worker.task is not None:
                self.inboxes[worker.task].death = death

    def _deliver(self, worker: Worker, kind: MessageKind, data: bytes) -> None:
        if worker.task is None:  # a late warning from a destructor or a thread
            return
        inbox = self.inboxes[worker.task]
        if kind in (MessageKind.OUTPUT, MessageKind.VERDICT):
            inbox.output.append(data)
            inbox.has_verdict |= kind is MessageKind.VERDICT
            return
        if kind is MessageKind.RESULT:
            inbox.result = data
        inbox.is_finished = True
        worker.task = None

    def _share_memory(self) -> None:
        current = self._turns.current.value
        used = {worker: worker.grown_bytes() for worker in self._workers}
        if sum(used.values()) > self._shared_bytes:
            self._runs_alone = current
            for worker in [worker for worker in self._workers if worker.task != current]:
                self._preempt(worker)
                del used[worker]
        for worker, own in used.items():
            worker.others_bytes.value = sum(used.values()) - own

    def _preempt(self, worker: Worker) -> None:
        self._remove(worker)
        if worker.task is not None:
            self.inboxes.pop(worker.task, None)
            heapq.heappush(self._waiting, worker.task)

    def _remove(self, worker: Worker) -> str:
        self._workers.remove(worker)
        return worker.end()
