"""`modelcheck.drive` and `modelcheck.drive_async`, and the exceptions that they raise."""

from __future__ import annotations

import asyncio
import os
import threading
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from contextvars import ContextVar, copy_context
from itertools import count
from pathlib import Path

from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from modelcheck.conformance.drive.driver import drive_adapter, drive_without_model
from modelcheck.conformance.drive.options import Cover, DriveOptions
from modelcheck.conformance.drive.report import picture
from modelcheck.conformance.drive.result import DriveResult
from modelcheck.conformance.drive.subject import Subject
from modelcheck.core.model.settings import SettingsLike, as_names
from modelcheck.core.results.result import Status
from modelcheck.frontends.api.arguments import StrPath, as_file, require_integer
from modelcheck.frontends.api.reporter import Relay, Reporter
from modelcheck.language.loading.file import File
from modelcheck.report import snippet
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.writing import write_named

_WIDTH = 76
"""The width of reports: pytest puts four characters before each line of an exception."""


class Mismatch(AssertionError):
    """Raised by `drive` for a race or a difference from the model. The message is the report.

    result  the `DriveResult`, whose `failure` has the run
    """

    def __init__(self, result: DriveResult) -> None:
        super().__init__(f"\n{result}")
        self.result = result


class Undecided(AssertionError):
    """Raised by `drive` if it found no mismatch, but tested too little to pass.

    result  the `DriveResult`, whose `reason` or `gaps` say why
    """

    def __init__(self, result: DriveResult) -> None:
        super().__init__(f"\n{result}")
        self.result = result


_ASYNC_TEST: ContextVar[tuple[asyncio.AbstractEventLoop | None, Callable[[], None]]]
_ASYNC_TEST = ContextVar("the test that awaits drive", default=(None, lambda: None))
"""The event loop of `drive_async`, and a function that raises once its task is cancelled."""


def drive(
    subject: File | StrPath | type,
    /,
    *arguments: object,
    settings: SettingsLike = None,
    cover: Cover = "guards",
    steps: int | None = None,
    seconds: float | None = None,
    seed: int = 0,
    patience: float = 2,
    timeout: float = 30,
    waive: str | Iterable[str] = (),
    overlap: bool = True,
    schedule: Sequence[str] | None = None,
    reproduce: str | None = None,
    svg: StrPath | None = None,
    reporter: Reporter | None = None,
) -> DriveResult:
    """Test a real system for races, or against a check of a model, and return what was covered.

    `drive(Adapter, *arguments)` needs no model. Each run creates `Adapter(*arguments)`, whose
    public methods are the operations. A call is paused at its contacts with the outside while
    others are made, and the calls must do what they do in some serial order. If the class lists
    message handlers in `redelivered`, they are repeated, killed and stalled instead, and
    `observe()` must end as after one clean run (docs/how-to/exactly-once.md).

    `drive(path, check, Adapter, *arguments)` calls a method for each step of the model, and
    compares what `observe()` returns with the model's state after each. Disabled steps are called
    too, and must change nothing. The model then also checks the overlapping calls.

    docs/reference/drive.md describes adapters.

    settings   as for `check`
    cover      the required goals: "guards" (each outcome of each guard, and again after each kind
               of fault), or "random" for unplanned, enabled steps
    steps      the budget of the whole test, in calls of step methods. Without it the required
               goals are finished, and optional ones are added up to 1,000 steps in total
    seconds    a time limit; a test that reaches it is undecided
    seed       for the random choices among the optional goals
    patience   the seconds to wait for a fair step of `by_itself`
    timeout    the seconds that one call of the adapter may take
    waive      the names of the gaps to accept; without a model, also those of races
    overlap    false to make one call at a time, and to patch nothing in this process
    schedule   the schedule from the report of a failure, to run nothing but that
    reproduce  a property that fails in the check, to run nothing but its counterexample
    svg        a file to which the picture of a failed run is written
    reporter   gets the number of steps, in which the start of each run counts as one

    Raises `Mismatch` if the system differs from the model, or a step raises; `Undecided` if time
    runs out, nothing was observed, or the result has a gap that is not waived; `SpecError` if the
    model or the adapter is invalid; and ValueError for an invalid option.
    """
    __tracebackhide__ = True
    require_integer("seed", seed, 0)
    relay = Relay(reporter)
    options = DriveOptions(
        cover=cover,
        steps=steps,
        seconds=seconds,
        seed=seed,
        patience=patience,
        timeout=timeout,
        waive=as_names(waive),
        overlap=overlap,
        schedule=_as_schedule(schedule),
        reproduce=reproduce,
        deadline=Deadline().interrupted_by(lambda: relay.is_stopped),
    )
    try:
        result = _run(subject, arguments, options, settings, relay)
    except SpecError as error:
        error.add_note(snippet.diagnostics(error.diagnostics, _WIDTH))
        raise error.with_traceback(None) from error.__cause__
    if result.failure is not None and svg is not None:
        with deep_recursion():
            write_named(Path(svg), picture(result))
    if result.status is Status.FAIL:
        raise Mismatch(result) from (None if result.failure is None else result.failure.cause)
    if not result:
        raise Undecided(result)
    return result


async def drive_async(
    subject: File | StrPath | type,
    /,
    *arguments: object,
    settings: SettingsLike = None,
    cover: Cover = "guards",
    steps: int | None = None,
    seconds: float | None = None,
    seed: int = 0,
    patience: float = 2,
    timeout: float = 30,
    waive: str | Iterable[str] = (),
    overlap: bool = True,
    schedule: Sequence[str] | None = None,
    reproduce: str | None = None,
    svg: StrPath | None = None,
    reporter: Reporter | None = None,
) -> DriveResult:
    """Do the same as `drive`, with the same arguments, but in the running event loop.

    Use it in an async test whose fixtures belong to that loop. `drive` runs an async adapter in a
    loop of its own.
    """
    __tracebackhide__ = True
    loop = asyncio.get_running_loop()
    cancelled = threading.Event()

    def raise_if_cancelled() -> None:
        if cancelled.is_set():
            raise InterruptedError

    def run() -> DriveResult:
        __tracebackhide__ = True
        _ASYNC_TEST.set((loop, raise_if_cancelled))
        return drive(
            subject,
            *arguments,
            settings=settings,
            cover=cover,
            steps=steps,
            seconds=seconds,
            seed=seed,
            patience=patience,
            timeout=timeout,
            waive=waive,
            overlap=overlap,
            schedule=schedule,
            reproduce=reproduce,
            svg=svg,
            reporter=reporter,
        )

    # In the default executor, the driver would occupy a thread that overlapping calls may need.
    pool = ThreadPoolExecutor(1, "drive")
    work = loop.run_in_executor(pool, copy_context().run, run)
    try:
        return await asyncio.shield(work)
    except asyncio.CancelledError:
        cancelled.set()
        with suppress(Exception):
            await work  # the thread still needs this loop to close the system
        raise
    finally:
        # After a second cancellation the thread still needs this loop, so it cannot be joined.
        pool.shutdown(wait=work.done() and not work.cancelled())


def _as_schedule(schedule: Sequence[str] | None) -> tuple[str, ...] | None:
    if schedule is None:
        return None
    if not isinstance(schedule, list | tuple):  # a string would be split into its characters
        raise ValueError("`schedule` must be a list of strings, as a report prints it")
    return tuple(schedule)


def _run(
    subject: File | StrPath | type,
    arguments: Sequence[object],
    options: DriveOptions,
    settings: SettingsLike,
    relay: Relay,
) -> DriveResult:
    loop, raise_if_cancelled = _ASYNC_TEST.get()
    counter = count()

    def on_step() -> None:
        raise_if_cancelled()
        relay.progress("steps", next(counter))

    if not isinstance(subject, File | str | os.PathLike):
        if (
            settings is not None
            or options.reproduce
            or options.cover != "guards"
            or not options.overlap
        ):
            raise ValueError("`settings`, `reproduce`, `cover` and `overlap` need a model")
        with PythonAdapter(subject, arguments, options.timeout, loop) as adapter:
            name = getattr(subject, "__name__", "")
            return drive_without_model(name, adapter, options, _WIDTH, on_step)
    if len(arguments) < 2 or not isinstance(check := arguments[0], str):
        raise TypeError("the path of a model must be followed by a check's name and an adapter")
    with deep_recursion():
        tested = Subject(as_file(subject), check, settings)
        with PythonAdapter(arguments[1], arguments[2:], options.timeout, loop) as adapter:
            return drive_adapter(tested, adapter, options, width=_WIDTH, on_step=on_step)
