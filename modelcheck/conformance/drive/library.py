"""`modelcheck.drive` and `modelcheck.drive_async`, and the exceptions that they raise."""

from __future__ import annotations

import asyncio
import os
import threading
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from contextvars import ContextVar, copy_context
from pathlib import Path
from typing import Any

from attrs import evolve

from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from modelcheck.conformance.drive.driver import drive_adapter, drive_without_model
from modelcheck.conformance.drive.options import Cover, DriveOptions
from modelcheck.conformance.drive.report import picture
from modelcheck.conformance.drive.result import DriveResult
from modelcheck.conformance.drive.subject import Subject
from modelcheck.diagnostics import SpecError
from modelcheck.loading import loader
from modelcheck.model.settings import SettingsLike
from modelcheck.recursion import (
    deep_recursion,
)
from modelcheck.report import snippet
from modelcheck.results.result import Status
from modelcheck.writing import write_named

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


_DEFAULTS = DriveOptions()

_ASYNC_TEST: ContextVar[tuple[asyncio.AbstractEventLoop | None, Callable[[], None]]]
_ASYNC_TEST = ContextVar("the test that awaits drive", default=(None, lambda: None))
"""The event loop of `drive_async`, and a function that raises once its task is cancelled."""


def drive(
    subject: str | os.PathLike[str] | type,
    /,
    *arguments: object,
    options: DriveOptions = _DEFAULTS,
    cover: Cover | None = None,
    steps: int | None = None,
    seconds: float | None = None,
    seed: int | None = None,
    patience: float | None = None,
    timeout: float | None = None,
    waive: str | Iterable[str] | None = None,
    overlap: bool | None = None,
    schedule: Sequence[str] | None = None,
    reproduce: str | None = None,
    settings: SettingsLike = None,
    svg: str | os.PathLike[str] | None = None,
) -> DriveResult:
    """Test a real system for races, or against a check of a model, and return what was covered.

    `drive(Adapter, *arguments)` needs no model. Each run creates `Adapter(*arguments)`, whose
    public methods are the operations. A call is paused at its contacts with the outside while
    others are made, and the calls must do what they do in some serial order.

    `drive(path, check, Adapter, *arguments)` calls a method for each step of the model, and
    compares what `observe()` returns with the model's state after each. Disabled steps are called
    too, and must change nothing. The model then also checks the overlapping calls.

    docs/reference/drive.md describes adapters.

    options   what to cover, and for how long. The keywords from `cover` to `reproduce` replace the
              fields of the same names; see `DriveOptions`
    settings  parameters, sorts, rules and fault budgets to override, as for `File.instance`
    svg       a file to which the picture of a failed run is written

    Raises `Mismatch` if the system differs from the model, or a step raises; `Undecided` if time
    runs out, nothing was observed, or the result has a gap that is not waived; `SpecError` if the
    model or the adapter is invalid; and ValueError for an invalid option.
    """
    __tracebackhide__ = True
    options = _overridden(
        options,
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
    )
    try:
        result = _run(subject, arguments, options, settings)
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
    subject: str | os.PathLike[str] | type, /, *arguments: object, **keywords: Any
) -> DriveResult:
    """Do the same as `drive`, with the same arguments, but in the running event loop.

    Use it in an async test whose fixtures belong to that loop. `drive` runs an async adapter in a
    loop of its own.
    """
    __tracebackhide__ = True
    loop = asyncio.get_running_loop()
    cancelled = threading.Event()

    def on_step() -> None:
        if cancelled.is_set():
            raise InterruptedError

    def run() -> DriveResult:
        __tracebackhide__ = True
        _ASYNC_TEST.set((loop, on_step))
        return drive(subject, *arguments, **keywords)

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


def _overridden(options: DriveOptions, **keywords: Any) -> DriveOptions:
    """Replace the fields for which a keyword argument was given. Raises ValueError."""
    given = {name: value for name, value in keywords.items() if value is not None}
    if "waive" in given:
        names = given["waive"]
        given["waive"] = (names,) if isinstance(names, str) else tuple(names)
    if isinstance(given.get("schedule"), list):
        given["schedule"] = tuple(given["schedule"])
    return evolve(options, **given)


def _run(
    subject: str | os.PathLike[str] | type,
    arguments: Sequence[object],
    options: DriveOptions,
    settings: SettingsLike,
) -> DriveResult:
    loop, on_step = _ASYNC_TEST.get()
    if not isinstance(subject, str | os.PathLike):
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
        tested = Subject(loader.load(subject), check, settings)
        with PythonAdapter(arguments[1], arguments[2:], options.timeout, loop) as adapter:
            return drive_adapter(tested, adapter, options, width=_WIDTH, on_step=on_step)
