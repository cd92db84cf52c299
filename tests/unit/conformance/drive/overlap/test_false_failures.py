"""Correct code does not fail because of the way in which `drive` runs it, or is told what to do."""

from __future__ import annotations

import asyncio
import sqlite3
import threading
from math import inf

import pytest

import modelcheck
from modelcheck.conformance.drive.overlapper import _differ
from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.pauses import Contact
from modelcheck.conformance.tracking.patterns import UNKNOWN, Entries

from .subjects import COUNTER, Counter
from .test_blind_spots import STEPS, assumes
from .test_races import has_overlapped, is_race

OLD_LOCAL = threading.local()


class WithDefaults(threading.local):
    def __init__(self):
        self.request = None


def notes(result):
    return " ".join(result.failure.notes)


@pytest.mark.slow
@pytest.mark.parametrize("new_local", [threading.local, WithDefaults, lambda: OLD_LOCAL])
def test_a_call_keeps_what_it_has_put_into_a_thread_local(drive, new_local):
    class Remembering(Counter):
        def __init__(self):
            self.local = new_local()

        def add(self, c):
            assert getattr(self.local, "request", None) is None
            self.local.request = c
            modelcheck.pause()
            self.value += self.local.request == c
            del self.local.request

    result = drive(COUNTER, Remembering, steps=STEPS)
    assert result and has_overlapped(result)


class Reentrant(Counter):
    """Takes its lock unless the thread holds it already."""

    def __init__(self, new_lock):
        self.local, self.lock = threading.local(), new_lock()

    def add(self, c):
        if getattr(self.local, "is_inside", False):
            self.work()
            return
        with self.lock:
            self.local.is_inside = True
            self.add(c)
            self.local.is_inside = False

    def work(self):
        value = self.value
        modelcheck.pause()
        self.value = value + 1


@pytest.mark.slow
def test_a_lock_whose_owner_is_in_a_thread_local_excludes_other_calls(drive):
    assert drive(COUNTER, Reentrant, lambda: threading.Lock(), steps=STEPS)
    assert is_race(drive(COUNTER, Reentrant, lambda: threading.Semaphore(2), steps=STEPS))


@pytest.mark.slow
def test_tasks_share_a_thread_local_as_they_do_in_production(drive):
    class Confused(Counter):
        def __init__(self):
            self.local = threading.local()

        async def add(self, c):
            self.local.request = c
            await asyncio.sleep(0)
            self.value += self.local.request == c

    assert is_race(drive(COUNTER, Confused))


@pytest.mark.slow
def test_each_caller_keeps_its_thread_from_call_to_call(drive):
    threads = {}

    class Remembering(Counter):
        def add(self, c):
            assert threads.setdefault(c, threading.current_thread()) is threading.current_thread()
            modelcheck.pause()
            self.value += 1

    assert drive(COUNTER, Remembering) and len(set(threads.values())) == 2


class Wrapping(Counter):
    def add(self, c):
        modelcheck.pause()
        asyncio.run(self.work())

    async def work(self):
        self.value += 1


def test_the_plain_method_of_an_action_may_run_a_loop_of_its_own(drive):
    class Mixed(Wrapping):
        async def observe(self):
            return super().observe()

    assert drive(COUNTER, Wrapping) and drive(COUNTER, Mixed)


RESTARTING = COUNTER.replace("stops when", "fault restart at most 1\n  when true\nstops when")


class Restarted:
    """A restart closes the connection under a call that is in progress."""

    def __init__(self, is_racy=False):
        self.is_racy = is_racy
        self.observer = self.connect()
        self.observer.execute("create table t as select 0 n")
        self.db = self.connect()

    def connect(self):
        return sqlite3.connect(
            "file:restarted?mode=memory&cache=shared", uri=True, isolation_level=None
        )

    def add(self, c):
        value = self.observe()["counter.value"] if self.is_racy else "n"
        self.db.execute(f"update t set n = {value} + 1")

    def restart(self):
        self.db.close()
        self.db = self.connect()

    def observe(self):
        return {"counter.value": self.observer.execute("select n from t").fetchall()[0][0]}

    def close(self):
        self.db.close()
        self.observer.close()


@pytest.mark.slow
def test_a_fault_that_ends_the_paused_call_has_to_be_declared(drive):
    class Declared(Restarted):
        interrupts = {"add": "restart"}

    assert '`"add": "restart"` in `interrupts`' in notes(drive(RESTARTING, Restarted))
    result = drive(RESTARTING, Declared)
    assert result and assumes(result, "no call continues after a fault")
    racy = drive(RESTARTING, Declared, True)
    assert is_race(racy) and not notes(racy)


@pytest.mark.slow
def test_the_crash_of_another_member_still_happens_during_a_pause(drive):
    class Disturbed(Counter):
        interrupts = {"add": "crash"}
        crashes = 0

        def add(self, c):
            crashes = self.crashes
            modelcheck.pause()
            self.value += self.crashes == crashes

        def crash(self, c):
            self.crashes += 1

    model = RESTARTING.replace("restart", "crash(c in Client)")
    assert drive(model, Disturbed).failure.schedule == ("add(c1) [pause 1] crash(c2)",)


@pytest.mark.parametrize(
    ("one", "other", "differ"),
    [
        ((1, 2), (1, 2), False),
        ((1, 2), (1, 3), True),
        ((1, 2), (1,), True),
        ((1, 2), (1, UNKNOWN), False),
        ((1, 2), UNKNOWN, False),
        (Entries({0: 1}, has_all_keys=False), UNKNOWN, False),
        (Entries({0: 1}, has_all_keys=False), Entries({1: 2}, has_all_keys=False), False),
        (Entries({0: 1}, has_all_keys=False), Entries({0: 2}, has_all_keys=False), True),
    ],
)
def test_observations_differ_only_in_what_both_know(one: object, other: object, differ: bool):
    assert _differ(one, other) == _differ(other, one) == differ


def test_a_new_contact_is_progress_but_polling_is_not() -> None:
    monitor = CallMonitor()

    def is_progress(request: str) -> bool:
        monitor.last_news = -inf
        monitor.arrive(Contact.SEND, request, lambda: request)
        return monitor.last_news > -inf

    assert [is_progress(each) for each in ("LOCK", "LOCK", "GET")] == [True, False, True]
