"""Runs the tasks of an audit in several processes, and reports its progress.

Results do not depend on the number of processes.
"""

from __future__ import annotations

import multiprocessing
from collections.abc import Callable, Sequence
from concurrent.futures import wait
from concurrent.futures.process import BrokenProcessPool
from contextlib import suppress
from typing import Any

from attrs import evolve

from modelcheck.auditing.mutation.searcher import MutantSearcher
from modelcheck.checking.audit_progress import AuditProgress, Monitor
from modelcheck.engines.native.memory import address_space_is_limited
from modelcheck.engines.native.process_count import process_count
from modelcheck.support.deadline import Deadline
from modelcheck.support.forking import can_fork
from modelcheck.support.worker_pool import WorkerPool


class Workers:
    """Applies functions to a searcher, in forked processes where that is possible.

    Create it before the first search: a process that has started threads cannot be forked safely.
    """

    def __init__(self, searcher: MutantSearcher, monitor: Monitor, count: int) -> None:
        self.searcher = searcher
        self.monitor = monitor
        self._pool: WorkerPool[MutantSearcher] | None = None
        count = process_count(count)
        # The pool needs threads with large stacks, and can hang if one of them does not start.
        if count > 1 and can_fork() and not address_space_is_limited():
            with suppress(OSError):
                self._must_stop = multiprocessing.RawValue("b", 0)
                self._pool = WorkerPool(searcher, count, self._prepare)

    def _prepare(self, searcher: MutantSearcher) -> None:
        """Make a worker stop when the parent says so: only the parent watches the time."""
        deadline = Deadline().interrupted_by(lambda: self._must_stop.value)
        searcher.variants = evolve(searcher.variants, deadline=deadline)

    def map[T](
        self,
        stage: str,
        work: Callable[..., T],
        tasks: Sequence[tuple[Any, ...]],
        progress: tuple[int, int] | None = None,
    ) -> list[T]:
        """Return `work(searcher, *task)` for each task. Raises MemoryError if a worker is killed.

        work      must return soon once `searcher.deadline` is over
        progress  if the stage has further tasks, how many are finished, and how many it has
        """
        earlier, total = progress or (0, len(tasks))
        if self._pool is None:
            results = []
            for done, task in enumerate(tasks, earlier):
                self.monitor.so_far = AuditProgress(stage, done, total)
                results.append(work(self.searcher, *task))
            return results
        try:
            futures = [self._pool.submit(work, *task) for task in tasks]
            waiting = set(futures)
            while waiting:
                done = earlier + len(tasks) - len(waiting)
                self.monitor.so_far = AuditProgress(stage, done, total)
                self._must_stop.value = self.monitor.deadline.is_over()
                waiting = wait(waiting, timeout=0.1).not_done
            return [future.result() for future in futures]
        except BrokenProcessPool:
            raise MemoryError("a worker process was killed") from None

    def close(self) -> None:
        """End the worker processes."""
        if self._pool is not None:
            self._pool.close()
