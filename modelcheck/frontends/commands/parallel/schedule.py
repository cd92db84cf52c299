"""Runs tasks in parallel, with the output and the results of running them one after another."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from importlib import import_module
from typing import TYPE_CHECKING

from modelcheck.checking.options import CheckOptions
from modelcheck.engines.native.memory import SHARE, address_space_is_limited, available_memory
from modelcheck.engines.native.process_count import process_count
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.parallel.relay import pass_on
from modelcheck.frontends.commands.parallel.task import Task
from modelcheck.frontends.commands.parallel.transfer import decode
from modelcheck.frontends.commands.parallel.turns import Turns
from modelcheck.support.forking import can_fork
from modelcheck.support.lazy_imports import finish_imports

if TYPE_CHECKING:
    from modelcheck.frontends.commands.parallel.pool import TaskPool


_SMALL_MODEL_CHARACTERS = 5_000
"""Two checks of a shorter model, with its imports, gain nothing from workers.

Each worker loads the kernel for itself. In the benchmark `search/waiting`, workers made the
starters below this size use about half as much CPU time again, and `lock` take a quarter longer.
"""


class Schedule[T]:
    """Runs tasks in workers, or in this process if the options or the system rule those out.

    Take the `results` of all tasks in their order, and `close` the schedule in any case.

    turns  needed only if the tasks share an `OrderedFlag`
    """

    def __init__(
        self,
        tasks: Sequence[Task[T]],
        options: CheckOptions,
        out: Console,
        turns: Turns | None = None,
        *,
        may_fork: bool = True,
    ) -> None:
        self._numbers = {task: number for number, task in enumerate(tasks)}
        self._out = out
        self._turns = turns or Turns()
        self._pool = _pool_for(tasks, options, out, self._turns) if may_fork else None

    def results(self, tasks: Sequence[Task[T]]) -> Iterator[T]:
        """Print the output of the next tasks, and yield the result of each that has one.

        After an interruption, do so for those that have finished, and raise KeyboardInterrupt.
        """
        was_interrupted = False
        for task in tasks:
            try:
                result = self._take_turn(task)
            except KeyboardInterrupt:
                if self._pool is None or not interruption.is_requested():
                    raise
                self._pool.close()
                was_interrupted = True
                continue
            if result is not None:
                yield result
        if was_interrupted:
            raise KeyboardInterrupt

    def has_verdict(self, task: Task[T]) -> bool:
        """Return true if a worker has reached a verdict that `results` has yet to print."""
        if self._pool is None:
            return False
        inbox = self._pool.inboxes[self._numbers[task]]
        return inbox.is_finished or inbox.has_verdict

    def close(self) -> None:
        """End the worker processes. `results` can still print what they have finished."""
        if self._pool is not None:
            with interruption.held():
                self._pool.close()

    def _take_turn(self, task: Task[T]) -> T | None:
        pool = self._pool
        if pool is None:
            interruption.leave()
            return task.run(self._out)
        number = self._numbers[task]
        self._turns.current.value = number
        # After an interruption no task is started, but what a worker has found is still printed.
        if not (pool.is_running(number) or self.has_verdict(task)):
            interruption.leave()
        self._follow(pool, task)
        inbox = pool.inboxes.pop(number)
        if inbox.result is not None:
            result: T | None = decode(inbox.result, task.file)
            return result
        interruption.leave()
        if inbox.death is not None:
            # It is not tried again here, where the same death would end all other tasks too.
            task.on_death(inbox.death)
            return None
        pool.close()  # nobody would watch the memory of the workers while this process works
        for later, kept in list(pool.inboxes.items()):
            if not kept.is_finished and kept.death is None:  # it will start again, in this process
                del pool.inboxes[later]
        if inbox.is_finished:  # its output has been printed, but its result could not be sent
            return task.run(self._out.for_task(lambda _: None, nullcontext))
        return task.run(self._out)  # the system has no process for it

    def _follow(self, pool: TaskPool, task: Task[T]) -> None:
        """Keep the workers busy and print the task's output, until no worker is running it."""
        number = self._numbers[task]
        while True:
            with interruption.held():
                if interruption.acknowledge():
                    pool.interrupt()
                pool.dispatch()
            output = pool.inboxes[number].output
            while output:
                pass_on(decode(output.popleft(), task.file), self._out)
            if not pool.is_running(number):
                return
            with interruption.held():
                pool.receive()


def _pool_for[T](
    tasks: Sequence[Task[T]], options: CheckOptions, out: Console, turns: Turns
) -> TaskPool | None:
    """Return a pool with as many workers as are of use; None if that is fewer than two."""
    # `ulimit -v` applies to each process, so workers would multiply it.
    if not _allows_workers(options) or not can_fork() or address_space_is_limited():
        return None
    memory = int(SHARE * available_memory())
    if options.limits.memory is not None:
        memory = min(memory, options.limits.memory)
    size = process_count(min(options.search.threads, len(tasks)), memory)
    if size < 2 or _is_little_work(tasks):
        return None
    from modelcheck.frontends.commands.parallel.pool import TaskPool  # slow to load

    # These are loaded once, instead of in every worker.
    import_module("modelcheck.explaining.runs.results")
    import_module("modelcheck.report.trace.violation")
    if out.report_options.data:
        import_module("modelcheck.report.checks.json_output")
    if options.search.cache is None:  # cached verdicts need no compiler
        import_module("modelcheck.engines.search.native")
    finish_imports()
    return TaskPool(tasks, out, turns, size, memory)


def _is_little_work[T](tasks: Sequence[Task[T]]) -> bool:
    """Return true if there is little to compile. A long search uses all cores without workers."""
    lengths = (sum(len(source.text) for source in task.file.resolved.sources) for task in tasks)
    return len(tasks) <= 2 and max(lengths) < _SMALL_MODEL_CHARACTERS


def _allows_workers(options: CheckOptions) -> bool:
    search = options.search
    # A check that shares the cores would get less far in its time, or report wrong times.
    if options.limits.seconds is not None or options.grow is not None or options.stats:
        return False
    return search.engine == "native" and not (search.checkpoint or search.cluster)
