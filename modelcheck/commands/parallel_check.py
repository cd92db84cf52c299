"""Checks the last files of a command in worker processes, while this process checks the first.

A worker returns the reports of a file. It has little time and memory, and handles no trouble: a
file that needs more, or has an error, is left to the main process with its progress line and all
its limits. So the output is the same with and without workers.
"""

from __future__ import annotations

import multiprocessing
import os
from collections.abc import Sequence
from concurrent.futures import Future, wait
from concurrent.futures.process import BrokenProcessPool
from contextlib import ExitStack, closing, nullcontext, suppress
from typing import Any, TypeAlias

from attrs import evolve

from modelcheck import api
from modelcheck.checking.faults.causes import violations_with_faults
from modelcheck.commands.check import (
    CheckedFile,
    Checking,
    chosen_checks,
    may_grow,
    report_of,
    vacuity_of,
)
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.diagnose.blocked import with_continuations
from modelcheck.lazy_attrs import frozen
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import StopReason
from modelcheck.model.stopping import stopping_when
from modelcheck.native.memory import available_memory
from modelcheck.report.caveats import file_notes
from modelcheck.report.reports import ReportOptions
from modelcheck.results.result import Status
from modelcheck.worker_pool import WorkerPool, can_fork

Files: TypeAlias = Sequence[tuple[api.File, Sequence[str]]]
"""Loaded files, each with the names of its selected checks."""

_SECONDS_A_CHECK = 20
_BYTES_A_WORKER = 1 << 28
_SHARE_OF_MEMORY = 0.1


@frozen
class _Job:
    """What the workers inherit. `begun` is shared memory, with a flag for each file."""

    options: Options
    report_options: ReportOptions
    files: Files
    begun: Any

    def claim(self, index: int) -> bool:
        """Claim a file for this process; return false if another process has begun it.

        There is no lock, which a dying worker could keep. If two processes claim a file at the same
        moment, both check it, and the main process uses its own results.
        """
        is_free = not self.begun[index]
        self.begun[index] = True
        return is_free


def check_files(checking: Checking, files: Files) -> None:
    """Check files, in parallel if workers can be started, and print the results in order."""
    affordable = int(_SHARE_OF_MEMORY * available_memory()) // _BYTES_A_WORKER
    count = min(min(checking.options.search.threads, len(files)) - 1, affordable)
    futures: dict[int, Future[CheckedFile | None]] = {}
    with ExitStack() as stack:
        if count > 0 and can_fork():
            with suppress(OSError, BrokenProcessPool):
                unguarded = evolve(checking.out.report_options, guard=nullcontext)
                begun = multiprocessing.RawArray("b", len(files))
                job = _Job(checking.options, unguarded, files, begun)
                pool = stack.enter_context(closing(WorkerPool(job, count, _silence)))
                for index in reversed(range(len(files))):
                    futures[index] = pool.submit(_check_file, index)
        try:
            for index, (file, names) in enumerate(files):
                future = futures.get(index)
                if future is not None and not job.claim(index):
                    while wait([future], timeout=0.05).not_done:
                        interruption.leave()
                    if _show(checking, file, future):
                        continue
                checking.check_file(file, names)
        except KeyboardInterrupt:
            for index, future in sorted(futures.items()):
                file, _ = files[index]
                if file.path not in checking.outcomes:
                    _show(checking, file, future)
            raise


def _show(checking: Checking, file: api.File, future: Future[CheckedFile | None]) -> bool:
    """Print a worker's reports; return false if it has none, or has raised or died."""
    if not future.done() or future.exception() is not None or (checked := future.result()) is None:
        return False
    with interruption.held():
        checking.show_file(file, checked)
    return True


def _silence(_: _Job) -> None:
    for stream in (1, 2):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream)


def _check_file(job: _Job, index: int) -> CheckedFile | None:
    """Check a file in a worker; None if it is left to the main process."""
    file, names = job.files[index]
    if not job.claim(index) or not file.checks:
        return None
    options = job.options
    limits = evolve(options.limits, seconds=_SECONDS_A_CHECK, memory=_BYTES_A_WORKER)
    limited = evolve(options.search, limits=limits, disk=False)
    chosen, columns = chosen_checks(file, names)
    outcomes, reports = [], []
    for name in chosen:
        deadline = Deadline(_SECONDS_A_CHECK)
        with stopping_when(deadline.is_over):
            check = file.instance(name, options.settings)
            search = limited if job.report_options.needs_all_traces else limited.for_text(check)
            outcome = with_continuations(api.check_with(check, search))
            out_of_resources = outcome.stop_reasons & {StopReason.SECONDS, StopReason.MEMORY}
            if outcome.status is Status.UNDECIDED or out_of_resources:
                return None
            if violations_with_faults(outcome):  # their causes need further searches
                return None
            outcomes.append(outcome)
            reports.append(report_of(options, job.report_options, file, outcome, columns))
        if deadline.has_expired:  # the report may lack an explanation for which no time was left
            return None
    vacuity = vacuity_of(options, file, outcomes)
    return CheckedFile(
        tuple(reports), file_notes(outcomes), tuple(vacuity), any(map(may_grow, outcomes))
    )
