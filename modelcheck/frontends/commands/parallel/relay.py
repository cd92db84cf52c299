"""The output of a worker, which it sends to the main process instead of printing it.

A piece of output is a function that the main process calls with its own console.
"""

from __future__ import annotations

import io
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from enum import Enum, auto
from functools import partial
from typing import TextIO, TypeAlias

from modelcheck.core.results.progress import Progress
from modelcheck.core.results.result import Status
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.terminal import INVALID_INPUT
from modelcheck.report.reports import Report
from modelcheck.support.diagnostics import Diagnostic


class MessageKind(Enum):
    """What a worker sends. The last message of each task is `RESULT` or `TOO_DEEP`."""

    OUTPUT = auto()
    VERDICT = auto()
    """Output that is worth showing even if the task never finishes."""
    RESULT = auto()
    TOO_DEEP = auto()
    """The task has finished, but its result is nested too deeply to be pickled."""


Send: TypeAlias = Callable[[MessageKind, Callable[[Console], None]], None]
Pace: TypeAlias = Callable[[Progress], AbstractContextManager[Progress]]


class RelayConsole(Console):
    """A console with the settings of `main`, which sends all that a task may print or record.

    pace  wraps the progress callback for the duration of each search
    """

    def __init__(self, main: Console, send: Send, pace: Pace) -> None:
        super().__init__(main.printer, main.format, main.ci_files, seconds=main.seconds)
        self._send = send
        self._output = partial(send, MessageKind.OUTPUT)
        self._pace = pace

    def add_code(self, code: int) -> None:
        super().add_code(code)  # the task looks for its own internal errors
        self._output(partial(Console.add_code, code=code))

    def tally(self, report: Report, *, selected: bool = True) -> None:
        self._output(partial(Console.tally, report=report, selected=selected))

    def record(self, report: Report) -> None:
        self._output(partial(Console.record, report=report))

    def keep(self, report: Report) -> None:
        self._output(partial(Console.keep, report=report))

    def show(self, report: Report) -> None:
        # A PASS must not be shown without its assumptions, which come with the task's result.
        kind = MessageKind.OUTPUT if report.status is Status.PASS else MessageKind.VERDICT
        self._send(kind, partial(Console.show, report=report))

    def remark(self, text: str) -> None:
        self._output(partial(Console.remark, text=text))

    def say(self, text: str, *, blank_after: bool = False) -> None:
        self._output(partial(Console.say, text=text, blank_after=blank_after))

    def say_apart(self, text: str) -> None:
        self._output(partial(Console.say_apart, text=text))

    def report(self, diagnostics: Iterable[Diagnostic], code: int = INVALID_INPUT) -> None:
        self._output(partial(Console.report, diagnostics=tuple(diagnostics), code=code))

    @contextmanager
    def progress(self, label: str) -> Iterator[Progress]:
        with super().progress(label) as advance, self._pace(advance) as paced:
            yield paced


class RelayStream(io.StringIO):
    """Replaces standard error, and so sends notes and the progress line."""

    def __init__(self, original: TextIO, send: Send) -> None:
        super().__init__()
        self._original = original
        self._send = send

    def write(self, text: str) -> int:
        self._send(MessageKind.OUTPUT, partial(_write_error, text))
        return len(text)

    def isatty(self) -> bool:
        return self._original.isatty()

    def fileno(self) -> int:
        return self._original.fileno()  # the progress line asks for the width of the terminal


def _write_error(text: str, _: Console) -> None:
    with suppress(OSError, ValueError):
        sys.stderr.write(text)
        sys.stderr.flush()
