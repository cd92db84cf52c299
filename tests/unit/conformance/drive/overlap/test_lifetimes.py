"""`drive` keeps no object of a call alive that Python would free.

Freeing a file flushes it and releases its lock, so a longer life changes what other calls see.
"""

from __future__ import annotations

import asyncio
import os
import weakref
from contextlib import suppress

import pytest

import modelcheck
from modelcheck import Status

from .subjects import COUNTER, Counter

OVERLAP = ["add(c1) [pause 1] add(c2)"]


@pytest.mark.slow
def test_a_race_is_found_on_a_file_that_is_closed_by_returning(drive_alone, tmp_path):
    path = tmp_path / "claims"

    class Claims:
        def __init__(self):
            path.write_text("")

        def claim(self):
            if path.stat().st_size:
                return False
            file = path.open("a")
            file.write("x")
            return True

        def observe(self):
            return path.read_text()

    with pytest.warns(ResourceWarning):
        result = drive_alone(Claims)
    assert result.status is Status.FAIL and "claim is not atomic" in str(result)


class Resource:
    """Stands for a file or a cursor."""


class Owner(Counter):
    """Appends to `counts` how many of its resources are alive at the end of each run."""

    def __init__(self, use, counts):
        self._use, self._counts = use, counts
        self._alive = weakref.WeakSet()

    def _acquire(self):
        self._alive.add(resource := Resource())
        return resource

    def close(self):
        self._counts.append(len(self._alive))


async def hold(acquire, awaitable):
    _resource = acquire()
    await awaitable()


async def operation_on_a_file(acquire):
    _resource = acquire()
    os.stat(__file__)


async def result_of_a_task(acquire):
    await asyncio.create_task(asyncio.sleep(0, acquire()))


async def result_of_a_job(acquire):
    await asyncio.to_thread(modelcheck.pause)  # a thread without a contact would be a gap
    await asyncio.to_thread(acquire)


async def cancelled_task(acquire):
    task = asyncio.create_task(hold(acquire, asyncio.Event().wait))
    await asyncio.sleep(0)
    task.cancel()
    await asyncio.wait([task])


async def failed_task(acquire):
    async def failing():
        fail(acquire)

    _resource = acquire()
    with suppress(KeyError):
        await asyncio.create_task(failing())


async def timeout(acquire):
    with suppress(TimeoutError):
        async with asyncio.timeout(0):
            await hold(acquire, asyncio.Event().wait)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "use",
    [operation_on_a_file, result_of_a_task, result_of_a_job, cancelled_task, failed_task, timeout],
)
def test_a_resource_is_freed_while_its_call_goes_on(drive, use):
    class Using(Owner):
        async def add(self, c):
            await asyncio.sleep(0)
            self.value += 1
            if c == "c1":
                await self._use(self._acquire)
                # The loop and a pool's thread let go of a result a moment after its delivery.
                while self._alive:
                    await asyncio.sleep(0.001)

    counts = []
    assert drive(COUNTER, Using, use, counts, schedule=OVERLAP)
    assert set(counts) == {0}


def fail(acquire):
    _resource = acquire()
    raise KeyError


def chained(acquire):
    try:
        fail(acquire)
    except KeyError:
        raise LookupError from None


def grouped(acquire):
    errors = []
    try:
        fail(acquire)
    except KeyError as error:
        errors.append(error)
    raise ExceptionGroup("", [errors.pop()])


@pytest.mark.parametrize("use", [fail, chained, grouped])
def test_the_exception_of_an_aborted_call_holds_no_resource(drive, use):
    class Aborting(Owner):
        may_abort = (LookupError, ExceptionGroup)

        def add(self, c):
            before = self.value
            modelcheck.pause()
            if self.value != before:
                self._use(self._acquire)
            self.value += 1

    counts = []
    assert drive(COUNTER, Aborting, use, counts, schedule=OVERLAP)
    assert set(counts) == {0}


def test_a_worker_survives_the_abort_of_a_call_to_which_it_has_handed_an_error(drive):
    def serve():
        while True:
            try:
                raise KeyError
            except KeyError as error:
                yield error

    class Delegating(Counter):
        may_abort = (LookupError,)

        def add(self, c):
            before = self.value
            modelcheck.pause()
            if self.value != before:
                raise LookupError from next(worker)
            self.value += 1

    worker = serve()
    assert drive(COUNTER, Delegating, schedule=OVERLAP)
    assert worker.gi_suspended
