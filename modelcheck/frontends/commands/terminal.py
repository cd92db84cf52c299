"""Terminal input and output for the commands: printing, progress bars and exit codes."""

from __future__ import annotations

import contextlib
import errno
import io
import os
import re
import sys
import traceback
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import cache
from typing import IO, TYPE_CHECKING, Any

from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.progress_line import progress_line
from modelcheck.support.address_space import is_lack_of_addresses

if TYPE_CHECKING:
    from modelcheck.core.results.progress import Progress, Snapshot
    from modelcheck.report.color import Color

AS_EXPECTED = 0
NOT_AS_EXPECTED = 1
INVALID_INPUT = 2
NOT_DECIDED = 3
BUG = 70
CLOSED = 141
"""The exit code for a closed output pipe, which is what a shell reports for SIGPIPE."""

_QUIET_SECONDS = 1.0
"""The delay before progress is shown. Most searches finish sooner."""

_ADVICE = (
    "this search may take long; stop it and try `modelcheck prove`, "
    "add `--seconds 60`, or see `modelcheck explain does-not-finish`"
)

_DECIDED = "what is decided"  # the subject of a note; no property has this name

NARROWEST = 40
"""The minimum width of a report, in columns."""

_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")
"""All control characters but the tab and the line feed."""

_BY_WEIGHT = (AS_EXPECTED, NOT_DECIDED, NOT_AS_EXPECTED, INVALID_INPUT, BUG)


def worst(codes: Iterable[int]) -> int:
    """Return the most severe exit code: bug, invalid input, unexpected, undecided, success."""
    return max(codes, key=_BY_WEIGHT.index, default=AS_EXPECTED)


class OutputClosed(Exception):
    """Raised when the reader of standard output has closed the pipe, as `| head` does."""


class OutputLost(Exception):
    """Raised when standard output cannot be written, for example because the disk is full."""


def ensure_streams() -> None:
    """Replace each missing standard stream with the null device."""
    for name, mode in (("stdin", "r"), ("stdout", "w"), ("stderr", "w")):
        if getattr(sys, name) is None:
            setattr(sys, name, open(os.devnull, mode, encoding="utf-8"))  # noqa: SIM115


@contextmanager
def complete_output() -> Iterator[None]:
    """Ensure that all output of a block is written. Raises OutputClosed, OutputLost."""
    stream = sys.stdout
    # Under `PYTHONUNBUFFERED`, Python ignores that the system has accepted only a part of a write.
    # A buffer writes the rest, and so meets the error.
    if isinstance(getattr(stream, "buffer", None), io.FileIO):
        stream = open(stream.fileno(), "w", 1, stream.encoding, stream.errors, closefd=False)  # noqa: SIM115
    with contextlib.redirect_stdout(stream):
        try:
            yield
        finally:
            if not sys.stdout.closed:  # the language server closes it
                write("")  # click and the user's adapters print by other means


class Printer:
    """Writes reports to the standard output, each at once and whole.

    verbatim  true for output that a program reads, such as JSON: its lines are never broken
    """

    def __init__(self, color: Color = "auto", *, verbatim: bool = False) -> None:
        from modelcheck.report.color import wants_color

        # What the terminal cannot show comes as an escape, never as an exception.
        reconfigure = getattr(sys.stdout, "reconfigure", None)
        if reconfigure is not None:
            reconfigure(errors="backslashreplace")
        self._color = wants_color(sys.stdout, color)
        self._verbatim = verbatim

    def show(self, text: str) -> None:
        """Print a report and a line end. Control characters in it are shown as escapes.

        On a terminal, lines that are too wide are broken.
        """
        text = _without_controls(text)
        if not self._verbatim:
            text = _fitted(text, sys.stdout)
        if self._color:
            from modelcheck.report.color import paint

            text = paint(text)
        write(text + "\n")


def _fitted(text: str, stream: IO[Any]) -> str:
    """Break the lines of a text that are too wide, if the stream is a terminal."""
    if not stream.isatty():
        return text
    from modelcheck.report.fit import fit

    return fit(text, terminal_width())


def _without_controls(text: str) -> str:
    """The last defence against terminal escape sequences in file names and specifications.

    It cannot tell a line feed in a file name from one of ours: use `text.visible` on names.
    """
    return _CONTROL.sub(lambda control: f"\\x{ord(control[0]):02x}", text)


def write(text: str) -> None:
    """Write to the standard output. Raises OutputClosed, OutputLost."""
    try:
        sys.stdout.write(text)
        sys.stdout.flush()
    except BrokenPipeError:
        raise OutputClosed from None
    except OSError as error:  # Windows has another number for it
        if error.errno == errno.EINVAL and os.name == "nt":
            raise OutputClosed from None
        raise OutputLost((error.strerror or type(error).__name__).lower()) from None


def give_up_output() -> None:
    """Let the interpreter's last flush of a closed standard output succeed."""
    with contextlib.suppress(OSError, ValueError):
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def terminal_width() -> int:
    """Return the terminal's width in columns, or COLUMNS if set; 100 without a terminal."""
    from shutil import get_terminal_size

    from modelcheck.support.text import WIDTH

    return max(get_terminal_size((WIDTH, 24)).columns, NARROWEST)


def line_width() -> int | None:
    """Return the width at which to wrap lines; None if standard output is not a terminal."""
    return terminal_width() if _wraps_lines() else None


def _wraps_lines() -> bool:
    """Return false for a pipe or a file, where `grep` needs each result on one line."""
    return sys.stdout.isatty()


@contextmanager
def progress(
    label: str, *, is_unlimited: bool = False, said: set[str] | None = None
) -> Iterator[Progress]:
    """Provide a search progress callback that reports on standard error.

    The callback prints violations as they are found, and on a terminal also a progress line.

    is_unlimited  true if there is no `--seconds`; a long search then gets a note on what to try,
                  and one as soon as some properties are known to hold
    said          the subjects of the notes so far, if the searches of one check share them
    """
    reported = set() if said is None else said

    def is_due(subject: str) -> bool:
        return is_unlimited and subject not in reported and not interruption.is_requested()

    def show(line: str) -> None:
        if bar is None:
            complain(line)
        else:
            bar.write(_fitted(_without_controls(line), sys.stderr), file=sys.stderr)

    def advance(so_far: Snapshot) -> None:
        for line in _news(label, so_far, reported):
            show(line)
        if so_far.decided is not None and is_due(_DECIDED):
            reported.update((_DECIDED, _ADVICE))
            if (note := _decided_note(so_far)) is not None:
                show(f"note: {label}: {note}")
        if is_due(_ADVICE) and so_far.is_long:
            reported.add(_ADVICE)
            show(f"note: {label}: {_ADVICE}")
        if bar is not None:
            line = progress_line(label, so_far, bar.ncols or terminal_width())
            bar.set_description_str(line, refresh=False)
            bar.update()

    with _bar(label, "{desc}") as bar, _logging_to(show, label):
        yield advance


@contextmanager
def _bar(label: str, bar_format: str) -> Iterator[Any]:
    """Provide a tqdm bar on standard error; None if that is not a terminal."""
    if not sys.stderr.isatty():
        yield None
        return
    how = {"delay": _QUIET_SECONDS, "leave": False, "miniters": 0, "file": sys.stderr}
    with _bar_class()(desc=label, bar_format=bar_format, **how) as bar:
        yield bar


@cache
def _bar_class() -> Any:
    """Return a subclass of tqdm that starts no thread and no process."""
    from threading import RLock

    from tqdm import tqdm  # type: ignore[import-untyped]

    class Bar(tqdm):  # type: ignore[misc]
        monitor_interval = 0  # a thread would rule out `fork`

    # The default lock is that of multiprocessing. It starts a resource tracker with `python -c`,
    # which imports modules from the current directory.
    Bar.set_lock(RLock())
    return Bar


@contextmanager
def _logging_to(show: Callable[[str], None], label: str) -> Iterator[None]:
    """Pass the search's log messages, about checkpoints, disks and clusters, to `show`."""
    import logging

    class Shown(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            word = "warning" if record.levelno >= logging.WARNING else "note"
            show(f"{word:12}{label}  {record.getMessage()}")

    logger = logging.getLogger("modelcheck")
    handler = Shown()
    level = logger.level
    logger.setLevel(logging.INFO)
    logger.addHandler(handler)
    try:
        yield
    finally:
        logger.removeHandler(handler)
        logger.setLevel(level)


def _decided_note(so_far: Snapshot) -> str | None:
    from modelcheck.report.checks.unfinished import decided_note

    return decided_note(so_far, "Ctrl-C shows what is still open")


def _news(label: str, so_far: Snapshot, reported: set[str]) -> Iterator[str]:
    """Yield a line for each violation that is not yet in `reported`, after the initial delay."""
    from modelcheck.report.checks.words import finding

    violated = so_far.violated if so_far.seconds >= _QUIET_SECONDS else ()
    for result in (*violated, *so_far.sampled):
        how = "" if result.origin is None else " in a random run, perhaps not the shortest"
        if result.name not in reported:
            reported.add(result.name)
            yield f"note: {label}: {finding(result)}{how}; the search continues"


class StageBar:
    """The progress line of all work but a search: a stage, and how much of it is done."""

    def __init__(self, label: str, unit: str, bar: Any) -> None:
        self._label = label
        self._unit = unit
        self._bar = bar  # None without a terminal

    def show(self, stage: str, done: int | None = None, total: int | None = None) -> None:
        """Show a stage, or clear the line for an empty one."""
        if self._bar is not None and not stage:
            self._bar.clear()
        elif self._bar is not None:
            text = f"{self._label}: {stage}"
            if done is not None:
                of_total = "" if total is None else f" of {total:,}"
                text += f", {done:,}{of_total} {self._unit}".rstrip()
            # A stage without counts is announced only once, so it must not be skipped.
            self._bar.mininterval = 0 if done is None else 0.1
            self._bar.set_description_str(text, refresh=False)
            self._bar.update()

    def show_or_leave(self, stage: str, done: int | None = None, total: int | None = None) -> None:
        """Do as `show` does, for work that is stopped by KeyboardInterrupt."""
        self.show(stage, done, total)
        interruption.leave()


@contextmanager
def stages(label: str, unit: str = "") -> Iterator[StageBar]:
    """Provide a progress line on standard error, if that is a terminal. `unit` is a plural."""
    with _bar(label, "{desc} [{elapsed}]") as bar:
        yield StageBar(label, unit, bar)


def complain(text: str) -> None:
    """Print a line on standard error, ignoring write errors."""
    with contextlib.suppress(OSError, ValueError):
        print(_fitted(_without_controls(text), sys.stderr), file=_stderr(), flush=True)


def _stderr() -> IO[Any]:
    reconfigure = getattr(sys.stderr, "reconfigure", None)
    if reconfigure is not None:
        reconfigure(errors="backslashreplace")
    return sys.stderr


def report_unexpected(stage: str, error: Exception) -> int:
    """Print an error that no stage has handled, as a lack of memory or a bug; return the code."""
    if not is_lack_of_addresses(error):
        return report_bug(stage, error)
    from modelcheck.support.text import visible

    complain(f"out of memory: {visible(stage)}")
    complain(f"  {type(error).__name__} near the limit of `ulimit -v`; raise that limit")
    return NOT_DECIDED


def report_bug(stage: str, error: BaseException) -> int:
    """Print an internal error with a request to report it, and return the exit code for bugs."""
    from modelcheck.support.text import visible

    complain(f"this is a bug in modelcheck, not in the specification: {_short(error)}")
    complain(f"  stage: {visible(stage)}")
    if os.environ.get("MODELCHECK_DEBUG") == "1":
        complain("".join(traceback.format_exception(error, limit=-12)).rstrip())
    else:
        complain("  set MODELCHECK_DEBUG=1 to see where it happened")
    complain("  please report it, with the file, the command line and these lines")
    return BUG


def _short(error: BaseException) -> str:
    text = str(error).split("\n", 1)[0]
    return f"{type(error).__name__}: {text[:200]}" if text else type(error).__name__
