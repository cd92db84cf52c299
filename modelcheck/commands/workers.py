"""Worker processes that check the last files of a command while it checks the first ones.

Most checks spend their time in Python and LLVM, where threads do not help. A worker records what
it would print. It has little time and memory: a file that needs more is left to the main process,
with its progress line and all its limits. So the output is the same with and without workers.
"""

from __future__ import annotations

import multiprocessing
import os
import pickle
import signal
import sys
import time
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any, TypeAlias

from attrs import Factory, evolve

from modelcheck import api
from modelcheck.commands.check import Checking
from modelcheck.commands.console import Console
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import BUG, INVALID_INPUT, NOT_DECIDED
from modelcheck.diagnostics import Diagnostic
from modelcheck.lazy_attrs import define
from modelcheck.model.limits import StopReason
from modelcheck.native.memory import available_memory
from modelcheck.report import json_output
from modelcheck.results.outcome import Outcome
from modelcheck.results.result import Status

if TYPE_CHECKING:
    from modelcheck.report.ci.cases import Case

Files: TypeAlias = Sequence[tuple[api.File, Sequence[str]]]
"""Loaded files, each with the names of its selected checks."""

_SECONDS_A_CHECK = 20
_BYTES_A_WORKER = 1 << 28
_SHARE_OF_MEMORY = 0.1


def check_files(options: Options, out: Console, files: Files) -> bool:
    """Check files in parallel and print the results in order; false if workers cannot be used.

    The process must have no other threads.
    """
    affordable = int(_SHARE_OF_MEMORY * available_memory()) // _BYTES_A_WORKER
    count = min(min(options.search.threads, len(files)) - 1, affordable)
    try:
        scratch = TemporaryDirectory()
    except OSError:
        return False
    with scratch as folder:
        results = [Path(folder, str(number)) for number in range(len(files))]
        fork = multiprocessing.get_context("fork")
        workers = [
            fork.Process(target=_work, args=(options, out, files, results)) for _ in range(count)
        ]
        try:
            with suppress(OSError):
                for worker in workers:
                    worker.start()
            for (file, names), result in zip(files, results, strict=True):
                if not _claim(result):
                    while not (result.exists() or any(each.exitcode for each in workers)):
                        interruption.leave()
                        time.sleep(0.01)
                if not _replay(result, out):
                    Checking(options, out).check_file(file, names)
        except KeyboardInterrupt:
            for (file, _), result in zip(files, results, strict=True):
                if file.path not in out.outcomes:
                    _replay(result, out)
            raise
        finally:
            for worker in (each for each in workers if each.pid):
                worker.kill()
                worker.join()
    return True


def _claim(result: Path) -> bool:
    """Claim a file for this process; return false if another process has claimed it."""
    try:
        result.with_suffix(".claim").touch(exist_ok=False)
    except FileExistsError:
        return False
    return True


class _TooLarge(BaseException):
    """Raised in a worker at a limit. A BaseException, so `Console.guarded` does not catch it."""


@define
class _Recorder(Console):
    """A worker's console, which records output calls for the main process to replay."""

    calls: list[tuple[str, Any, dict[str, Any]]] = Factory(list)

    def count(self, outcome: Outcome) -> None:
        """Record an outcome's exit code; raise _TooLarge if it is undecided or hit a limit."""
        out_of_resources = outcome.stop_reasons & {StopReason.SECONDS, StopReason.MEMORY}
        if outcome.as_expected is None or out_of_resources:
            raise _TooLarge
        super().count(outcome)

    def record(self, case: Case) -> None:
        """Save a CI test case for the main process."""
        self.calls.append(("record", case, {}))

    def heading(self, name: str) -> None:
        """Save the heading of a file for the main process, which decides whether to print it."""
        self.calls.append(("heading", name, {}))

    def tally(self, status: Status, *, cached: bool = False, selected: bool = True) -> None:
        """Save a result for the summary line of the main process."""
        self.calls.append(("tally", status, {"cached": cached, "selected": selected}))

    def remark(self, text: str) -> None:
        """Save a phrase for the summary line of the main process."""
        self.calls.append(("remark", text, {}))

    def say(self, text: str, *, blank_after: bool = False) -> None:
        """Save a text for the main process to print."""
        self.calls.append(("say", text, {"blank_after": blank_after}))

    def say_apart(self, text: str) -> None:
        """Save a text for the main process to print between empty lines."""
        self.calls.append(("say_apart", text, {}))

    def report(self, diagnostics: Iterable[Diagnostic], code: int = INVALID_INPUT) -> None:
        """Save diagnostics for the main process to report."""
        self.calls.append(("report", list(diagnostics), {"code": code}))


def _work(options: Options, out: Console, files: Files, results: Sequence[Path]) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    for stream in (1, 2):
        if stream == 2 or not sys.stdout.isatty():  # a terminal tells the width of lines
            os.dup2(os.open(os.devnull, os.O_WRONLY), stream)
    limits = evolve(options.limits, seconds=_SECONDS_A_CHECK, memory=_BYTES_A_WORKER)
    parent = os.getppid()
    for (file, names), result in zip(reversed(files), reversed(results), strict=True):
        if os.getppid() == parent and _claim(result):
            recorder = _Recorder(out.printer, out.format, out.reports)
            with suppress(_TooLarge):
                Checking(options.with_search(limits=limits), recorder).check_file(file, names)
                result.with_suffix(".claim").write_bytes(_recorded(recorder, file.path))
            result.symlink_to(result.with_suffix(".claim"))


def _recorded(recorder: _Recorder, path: str) -> bytes:
    """Serialise a worker's output; empty if an error went to standard error instead."""
    outcomes = recorder.outcomes[path]
    if {NOT_DECIDED, BUG} & set(recorder.codes):
        return b""
    as_json = json_output.document((), [(path, outcomes if recorder.as_json else [])])["files"][0]
    return pickle.dumps((path, recorder.codes, recorder.calls, as_json))


def _replay(result: Path, out: Console) -> bool:
    """Print the output that a worker has recorded; return false if there is none."""
    if not (result.exists() and (recorded := result.read_bytes())):
        return False
    path, codes, calls, as_json = pickle.loads(recorded)
    with interruption.held():
        out.outcomes[path], out.files[path] = [], as_json
        out.codes += codes
        for method, argument, named in calls:
            getattr(out, method)(argument, **named)
    return True
