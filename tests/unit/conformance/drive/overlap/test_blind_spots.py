"""A race is found wherever a call does its work, or the result says that it was not looked for."""

from __future__ import annotations

import asyncio
import queue
import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, nullcontext, suppress

import pytest

import modelcheck
from modelcheck import Status

from .subjects import COUNTER, Counter

GUARDED = COUNTER.replace("limit", "when")
STEPS = 400

IN_A_TASK = {
    "create_task": asyncio.create_task,
    "gather": lambda work: asyncio.gather(work, asyncio.sleep(0)),
    "wait_for": lambda work: asyncio.wait_for(work, 60),
}


def gaps(result):
    return [each.name for each in result.gaps]


def assumes(result, text):
    return any(text in each for each in result.assumptions)


class Delegating(Counter):
    def __init__(self, start, new_lock=nullcontext):
        self.start, self.lock = start, new_lock()

    async def add(self, c):
        await self.start(self.work())

    async def work(self):
        async with self.lock:
            value = self.value
            await asyncio.sleep(0)
            self.value = value + 1


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("start", IN_A_TASK.values(), ids=IN_A_TASK)
def test_a_race_in_a_task_of_the_call_is_found_and_its_fix_passes(drive, start):
    result = drive(COUNTER, Delegating, start, steps=STEPS)
    assert result.status is Status.FAIL
    assert result.failure.timeline[0].stack[-1].function == "work"
    assert drive(COUNTER, Delegating, start, asyncio.Lock, steps=STEPS)


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("interruption", ["kill", "cancellation"])
@pytest.mark.parametrize("start", IN_A_TASK.values(), ids=IN_A_TASK)
def test_a_task_of_the_call_is_interrupted_with_it(drive, start, interruption):
    class Whole(Delegating):
        atomic = ("add",)
        interrupts = {"add": (interruption,)}

    class Halved(Whole):
        async def work(self):
            await asyncio.sleep(0)
            self.value += 2
            await asyncio.sleep(0)
            self.value -= 1

    assert drive(COUNTER, Whole, start, steps=STEPS)
    assert drive(COUNTER, Halved, start, steps=STEPS).status is Status.FAIL


class Marked(Counter):
    def work(self):
        value = self.value
        modelcheck.pause()
        self.value = value + 1


class MarkedCoroutine(Marked):
    async def add(self, c):
        await asyncio.sleep(0)
        self.work()


class MarkedThread(Marked):
    async def add(self, c):
        await asyncio.to_thread(self.work)


@pytest.mark.slow
@pytest.mark.parametrize("schedule", [None, ["add(c1) [pause 1] add(c2)"]])
def test_an_explicit_pause_works_in_a_thread_and_is_a_gap_in_a_coroutine(drive, schedule):
    result = drive(COUNTER, MarkedCoroutine, schedule=schedule)
    assert result.status is Status.UNDECIDED and gaps(result) == ["add.pause"]
    assert drive(COUNTER, MarkedThread, schedule=schedule).status is Status.FAIL


def test_an_await_for_a_thread_without_contacts_is_a_gap(drive):
    class Hidden(Counter):
        async def add(self, c):
            await asyncio.to_thread(self.work)

        def work(self):
            self.value += 1

    assert gaps(drive(COUNTER, Hidden)) == ["add.unseen"]


class Stored:
    def __init__(self):
        self.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.execute("create table t as select 0 n")

    def read(self):
        return self.db.execute("select n from t").fetchall()[0][0]

    def read_and_write(self):
        self.db.execute("update t set n = ?", (self.read() + 1,))

    def observe(self):
        return {"counter.value": self.read()}

    def close(self):
        self.db.close()


@pytest.mark.slow
def test_a_race_in_a_job_of_an_old_thread_pool_is_found(drive):
    class Pooled(Stored):
        def add(self, c):
            pool.submit(self.read_and_write).result()

    class OneRequest(Stored):
        async def add(self, c):
            await asyncio.to_thread(self.db.execute, "update t set n = n + 1")

    with ThreadPoolExecutor(2) as pool:
        pool.submit(int).result()
        paused = drive(COUNTER, Pooled).failure.timeline[0]
        assert [each.function for each in paused.stack] == ["add", "read_and_write"]
    assert drive(COUNTER, OneRequest, steps=STEPS)


@pytest.mark.slow
def test_blocking_contacts_of_a_coroutine_are_an_assumption(drive):
    class Blocking(Stored):
        async def add(self, c):
            await asyncio.sleep(0)
            self.read_and_write()

    assert assumes(drive(COUNTER, Blocking, steps=STEPS), "atomic between two `await`s")


def test_a_cursor_that_its_class_has_made_is_paused(drive):
    class Bare(Stored):
        def add(self, c):
            sqlite3.Cursor(self.db).execute("update t set n = ?", (self.read() + 1,))

    assert drive(COUNTER, Bare).status is Status.FAIL


class Scripted(Stored):
    SCRIPT = "create table {c} as select n from t; update t set n = 1 + (select n from {c});"

    def __init__(self, script):
        super().__init__()
        self.script = script

    def add(self, c):
        self.db.executescript(self.script.format(c=c))
        self.db.execute(f"drop table {c}")


@pytest.mark.slow
def test_a_script_is_paused_between_its_statements(drive):
    assert drive(COUNTER, Scripted, Scripted.SCRIPT, steps=STEPS).status is Status.FAIL
    atomic = "select ';'; -- a; comment\nupdate t set n = n + 1; create table {c} (n)"
    assert drive(COUNTER, Scripted, atomic)


@pytest.mark.slow
def test_rows_that_are_committed_one_by_one_can_be_interrupted(drive):
    class Rows(Stored):
        atomic = ("add",)
        interrupts = {"add": ("kill",)}

        def add(self, c):
            with closing(self.db.executemany("update t set n = n + ?", [(2,), (-1,)])) as cursor:
                assert cursor.rowcount == 2

    result = drive(COUNTER, Rows, steps=STEPS)
    assert result.status is Status.FAIL and result.failure.differences


@pytest.mark.slow
def test_a_refused_call_that_takes_back_a_change_is_paused(drive):
    class TakesBack(Counter):
        def add(self, c):
            self.value += 1
            if self.value > 3:
                modelcheck.pause()
                self.value -= 1

        def reset(self):
            self.value = 0

    class PausesFirst(TakesBack):
        atomic = ("reset",)

        def add(self, c):
            modelcheck.pause()
            self.value = min(3, self.value + 1)

    model = GUARDED.replace("stops", "action reset\n  counter.value := 0\nstops")
    assert drive(model, TakesBack).status is Status.FAIL
    assert drive(model, PausesFirst)


@pytest.mark.slow
@pytest.mark.parametrize(("model", "exempt"), [(COUNTER, ()), (GUARDED, ("add",))])
def test_overlaps_that_the_model_does_not_predict_are_a_gap(drive, model, exempt):
    class Racy(Marked):
        only_if_enabled = exempt

        def add(self, c):
            self.work()

    result = drive(model.replace("< 3", "< 1"), Racy, steps=STEPS)
    assert result.status is Status.UNDECIDED and "add.contacts" in gaps(result)
    assert "at the end of `add(c" in " ".join(str(result).split())


@pytest.mark.slow
@pytest.mark.parametrize("member", ["c1", "c2"])
def test_a_race_that_only_one_member_has_is_found(drive, member):
    class OneRacy(Counter):
        def add(self, c):
            value = self.value
            modelcheck.pause()
            self.value = (value if c == member else self.value) + 1

    assert drive(COUNTER, OneRacy).status is Status.FAIL


@pytest.mark.slow
def test_a_simple_queue_can_serve_as_a_lock(drive):
    class Pooled(Counter):
        def __init__(self):
            self.pool = queue.SimpleQueue()
            self.pool.put("token")

        def add(self, c):
            token = self.pool.get()
            value = self.value
            modelcheck.pause()
            self.value = value + 1
            self.pool.put(token)

    assert drive(COUNTER, Pooled, steps=STEPS)


@pytest.mark.parametrize(("timeout", "status"), [(0, Status.FAIL), (30, Status.PASS)])
def test_only_a_short_wait_for_a_lock_without_an_owner_expires_in_a_pause(drive, timeout, status):
    class GivesUp(Marked):
        def __init__(self):
            self.done = threading.Lock()
            self.done.acquire()  # outside any call, as in an event or a semaphore
            self.is_busy = False

        def add(self, c):
            if not self.is_busy or self.done.acquire(timeout=timeout):
                self.is_busy = True
                self.work()
                self.is_busy = False
                if self.done.locked():
                    self.done.release()

    assert drive(COUNTER, GivesUp, schedule=["add(c1) [pause 1] add(c2)"]).status is status


@pytest.mark.parametrize(("timeout", "status"), [(0, Status.FAIL), (30, Status.PASS)])
def test_only_a_short_wait_for_a_simple_queue_expires_during_a_pause(drive, timeout, status):
    class GivesUp(Marked):
        def __init__(self):
            self.pool = queue.SimpleQueue()
            self.pool.put("token")

        def add(self, c):
            with suppress(queue.Empty):
                token = self.pool.get(timeout=timeout)
                self.work()
                self.pool.put(token)

    assert drive(COUNTER, GivesUp, schedule=["add(c1) [pause 1] add(c2)"]).status is status


@pytest.mark.slow
def test_a_race_in_the_event_loop_of_a_plain_method_is_found(drive):
    async def increment(counter):
        value = counter.value
        modelcheck.pause()
        counter.value = value + 1

    class Wrapper(Counter):
        def add(self, c):
            modelcheck.pause()
            asyncio.run(increment(self))

    assert drive(COUNTER, Wrapper).failure.timeline[0].stack[-1].function == "increment"


class Aborting(Counter):
    """Asks `aborts` with the number of calls that began during this one, and of those before."""

    may_abort = (TimeoutError,)
    begun = running = 0

    def __init__(self, aborts):
        self.aborts = aborts

    def add(self, c):
        begun, earlier = self.begun + 1, self.running
        self.begun, self.running = begun, earlier + 1
        modelcheck.pause()
        self.running -= 1
        if self.aborts(self.begun - begun, earlier):
            raise TimeoutError
        self.value += 1


@pytest.mark.slow
def test_an_abort_is_named_and_needs_a_call_that_succeeds(drive):
    optimistic = drive(COUNTER, Aborting, lambda during, _: during, steps=STEPS)
    assert optimistic and assumes(optimistic, "calls that abort have met a conflict (add)")
    assert drive(COUNTER, Aborting, lambda *_: True).status is Status.FAIL
    for schedule in None, ["add(c1) [pause 1] add(c2)"]:
        result = drive(COUNTER, Aborting, max, steps=STEPS, schedule=schedule)
        assert result.status is Status.UNDECIDED and gaps(result) == ["add.aborts"]


@pytest.mark.slow
def test_a_call_that_runs_alone_must_not_abort(drive):
    class StaysLocked(Aborting):
        interrupts = {"add": "restart"}
        atomic = ("add",)

        def restart(self):
            if self.running:
                raise TimeoutError

    model = COUNTER.replace("stops when", "fault restart\n  when true\nstops when")
    killed = drive(model, StaysLocked, lambda *_: False)
    assert killed.failure.diagnostic.headline.endswith("restart` raised TimeoutError")
    # The call has no second contact, and the model refuses it, so no effect is missing.
    refused = drive(
        GUARDED.replace("< 3", "< 0"),
        Aborting,
        lambda *_: True,
        schedule=["add(c1) [pause 2] add(c2)"],
    )
    assert refused.failure.diagnostic.headline.endswith("add` raised TimeoutError")
