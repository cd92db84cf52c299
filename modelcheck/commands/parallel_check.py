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

from attrs import Factory, evolve

from modelcheck.checking.faults.causes import violations_with_faults
from modelcheck.commands.check import Checking, chosen_checks
from modelcheck.commands.check_reporter import FileSummary, report_of
from modelcheck.commands.interruption import interruption
from modelcheck.lazy_attrs import define, frozen
from modelcheck.loading.file import File
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import StopReason
from modelcheck.model.stopping import stopping_when
from modelcheck.native.memory import available_memory
from modelcheck.report.reports import Report, ReportOptions
from modelcheck.report.status import Columns
from modelcheck.results.outcome import Outcome
from modelcheck.results.result import Status
from modelcheck.running.options import CheckOptions
from modelcheck.running.reporter import RunReporter
from modelcheck.running.runner import Runner
from modelcheck.worker_pool import WorkerPool, can_fork

Files: TypeAlias = Sequence[tuple[File, Sequence[str]]]
"""Loaded files, each with the names of its selected checks."""

_SECONDS_A_CHECK = 20
_BYTES_A_WORKER = 1 << 28
_SHARE_OF_MEMORY = 0.1


@frozen
class _FileReports:
    """What a worker returns. Outcomes cannot be sent, because their checks hold functions."""

    checks: tuple[Report, ...]
    summary: FileSummary


class _LeftToMainProcess(Exception):
    """Raised in a worker when a file needs more time or memory than it has."""


@frozen
class _Job:
    """What the workers inherit. `begun` is shared memory, with a flag for each file."""

    options: CheckOptions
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
    futures: dict[int, Future[_FileReports | None]] = {}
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
                if file.path not in checking.out.files:
                    _show(checking, file, future)
            raise


def _show(checking: Checking, file: File, future: Future[_FileReports | None]) -> bool:
    """Print a worker's reports; return false if it has none, or has raised or died."""
    if not future.done() or future.exception() is not None or (checked := future.result()) is None:
        return False
    with interruption.held():
        checking.reporter.begin_file(file, [report.name for report in checked.checks])
        for report in checked.checks:
            checking.out.add(report)
        checking.reporter.show_summary(file, checked.summary)
    return True


def _silence(_: _Job) -> None:
    for stream in (1, 2):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream)


def _check_file(job: _Job, index: int) -> _FileReports | None:
    """Check a file in a worker; after None or an exception, the main process checks it."""
    file, names = job.files[index]
    if not job.claim(index) or not file.checks:
        return None
    limits = evolve(job.options.limits, seconds=_SECONDS_A_CHECK, memory=_BYTES_A_WORKER)
    options = job.options.with_search(limits=limits, disk=False)
    options = evolve(options, all_traces=job.report_options.needs_all_traces)
    _, columns = chosen_checks(file, names)
    reporter = _WorkerReporter(job, columns)
    result = Runner(options, reporter).run_file(file, names)
    return _FileReports(tuple(reporter.reports), FileSummary.of(result))


@define
class _WorkerReporter(RunReporter):
    """Collects the reports of a file, and gives up if the worker's limits could show in one."""

    job: _Job
    columns: Columns
    reports: list[Report] = Factory(list)
    _deadline: Deadline = Factory(Deadline)

    def check_started(self) -> None:
        self._deadline = Deadline(_SECONDS_A_CHECK)

    def searched(self, outcome: Outcome) -> None:
        out_of_resources = outcome.stop_reasons & {StopReason.SECONDS, StopReason.MEMORY}
        if outcome.status is Status.UNDECIDED or out_of_resources:
            raise _LeftToMainProcess
        if violations_with_faults(outcome):  # their causes need further searches
            raise _LeftToMainProcess

    def verdict(self, file: File, outcome: Outcome) -> None:
        job = self.job
        with stopping_when(self._deadline.is_over):
            report = report_of(file, outcome, job.options, job.report_options, self.columns)
        if self._deadline.has_expired:  # the report may lack an explanation
            raise _LeftToMainProcess
        self.reports.append(report)
