"""Code that cannot be controlled gives no pass, and nothing of `drive` is left behind."""

from __future__ import annotations

import asyncio
import os
import socket
import sqlite3
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from pathlib import Path

import psutil
import pytest

import modelcheck
from modelcheck import Status
from modelcheck.conformance.drive.campaign import Campaign
from modelcheck.conformance.drive.pausing import proxy
from modelcheck.conformance.drive.races.plans import Plans

from .subjects import COUNTER, Counter, counter_server
from .test_races import InMemory, Remote, is_race


def patchable():
    classes = threading.Thread, asyncio.BaseEventLoop, subprocess.Popen
    return [dict(vars(each)) for each in classes], sqlite3.connect, os.replace, open


def resources():
    threads = {each for each in threading.enumerate() if each.name.startswith("drive")}
    return threads | {each.fd for each in psutil.Process().net_connections()}


@pytest.fixture(autouse=True)
def nothing_is_left_behind():
    before = patchable(), resources()
    yield
    assert patchable() == before[0] and resources() <= before[1]


class Cleaning(Counter):
    """Calls `trouble` during another call's pause, and counts the calls that have not unwound."""

    def __init__(self, trouble, open_calls):
        self.trouble, self.open_calls = trouble, open_calls

    def add(self, c):
        self.open_calls.append(c)
        try:
            if len(self.open_calls) > 1:
                self.trouble()
            modelcheck.pause()
            self.value += 1
        finally:
            self.open_calls.pop()


@pytest.mark.slow
def test_an_exception_during_a_pause_fails_and_unwinds_the_paused_call(drive):
    open_calls = []
    result = drive(COUNTER, Cleaning, lambda: 1 / 0, open_calls)
    assert result.status is Status.FAIL
    assert "ZeroDivisionError" in result.failure.diagnostic.headline
    assert open_calls == []


@pytest.mark.nightly
def test_a_call_that_never_returns_during_a_pause_is_undecided(drive):
    def spin():
        while True:
            pass

    open_calls = []
    result = drive(COUNTER, Cleaning, spin, open_calls, timeout=0.5)
    assert result.status is Status.UNDECIDED
    assert result.failure.diagnostic.id == "adapter-timeout"
    assert open_calls == []


STUCK_IN_A_POOL = """
import asyncio, concurrent.futures, threading, modelcheck

class Stuck:
    async def wait(self):
        await asyncio.to_thread(threading.Event().wait)

class StuckAtStart(Stuck):
    setup = Stuck.wait

class StuckInOwnPool:
    async def wait(self):
        pool = concurrent.futures.ThreadPoolExecutor()
        await asyncio.wrap_future(pool.submit(threading.Event().wait))

try:
    {}
except (modelcheck.Undecided, modelcheck.SpecError):
    print("undecided")
"""


@pytest.mark.nightly
@pytest.mark.parametrize(
    "call",
    [
        "modelcheck.drive(Stuck, timeout=1)",
        "asyncio.run(modelcheck.drive_async(Stuck, timeout=1))",
        "asyncio.run(modelcheck.drive_async(StuckAtStart, timeout=1))",
        "asyncio.run(modelcheck.drive_async(StuckInOwnPool, timeout=1))",
    ],
)
def test_a_call_that_is_stuck_in_a_thread_pool_does_not_keep_the_process_alive(call):
    command = [sys.executable, "-c", STUCK_IN_A_POOL.format(call)]
    assert subprocess.check_output(command, text=True, timeout=60) == "undecided\n"


def test_a_running_loop_gets_its_own_thread_pool_back():
    class Pooled(InMemory):
        async def add(self, c):
            await asyncio.to_thread(super().add, c)

    async def test():
        await asyncio.to_thread(int)  # the loop creates its pool
        with pytest.raises(modelcheck.Mismatch):
            await modelcheck.drive_async(Pooled)
        return await asyncio.to_thread(threading.current_thread)

    assert asyncio.run(test()).name.startswith("asyncio")


def test_a_default_executor_of_the_user_runs_the_jobs():
    """Its size or initializer may be what makes the code correct. This race needs both threads."""
    names = set()

    class Pooled(InMemory):
        async def add(self, c):
            names.add((await asyncio.to_thread(threading.current_thread)).name)
            await asyncio.to_thread(super().add, c)

    async def test():
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(2, "theirs"))
        with pytest.raises(modelcheck.Mismatch):
            await modelcheck.drive_async(Pooled)

    asyncio.run(test())
    assert names and names <= {"theirs_0", "theirs_1"}


@pytest.mark.slow
def test_a_stuck_job_in_the_executor_of_the_user_does_not_hide_the_report():
    released, ended = threading.Event(), []

    class Stuck(Counter):
        async def add(self, c):
            await asyncio.to_thread(lambda: ended.append(released.wait(30)))

    async def test():
        asyncio.get_running_loop().set_default_executor(pool)
        await modelcheck.drive_async(Stuck, timeout=0.5)

    with ThreadPoolExecutor(2) as pool:
        with pytest.raises(modelcheck.Undecided):
            asyncio.run(test())
        released.set()
    assert all(ended), "the loop has waited for the job"


@pytest.mark.slow
def test_a_deadlock_of_two_calls_is_named(drive):
    class Opposite(Counter):
        def __init__(self):
            self.locks = {"c1": asyncio.Lock(), "c2": asyncio.Lock()}

        async def add(self, c):
            async with self.locks[c]:
                await asyncio.sleep(0)
                async with self.locks["c2" if c == "c1" else "c1"]:
                    self.value += 1

    result = drive(COUNTER, Opposite, timeout=1, schedule=["add(c1) [pause 1] add(c2)"])
    assert result.status is Status.UNDECIDED
    assert "add(c2) was blocked while add(c1) was paused" in result.failure.diagnostic.help[0]


def test_a_proxy_is_closed_although_no_call_is_watched(drive, server):
    assert drive(COUNTER, Remote, server, overlap=False, steps=20)


def test_a_proxy_that_is_closed_while_it_connects_leaves_no_thread(monkeypatch):
    is_connecting, is_stopped = threading.Event(), threading.Event()
    connect, stop = proxy.Proxy._connect, proxy._Link.stop

    def connect_late(self):
        is_connecting.set()
        is_stopped.wait()
        return connect(self)

    monkeypatch.setattr(proxy.Proxy, "_connect", connect_late)
    monkeypatch.setattr(proxy._Link, "stop", lambda link: (stop(link), is_stopped.set()))
    with socket.create_server(("127.0.0.1", 0)) as silent:
        running = proxy.Proxy(silent.getsockname(), lambda: None)
        with socket.create_connection(("127.0.0.1", running.port)):
            is_connecting.wait()
            threads = list(running._links.values())
            running.close()
        assert not any(each.is_alive() for each in threads)


@pytest.mark.slow
def test_ctrl_c_during_a_pause_unwinds_the_paused_call(drive):
    def interrupt():
        raise KeyboardInterrupt

    open_calls = []
    with pytest.raises(KeyboardInterrupt):
        drive(COUNTER, Cleaning, interrupt, open_calls)
    assert open_calls == []


@pytest.mark.slow
def test_an_exception_during_an_async_pause_unwinds_the_paused_call(drive):
    open_calls = []

    class Failing(Counter):
        async def add(self, c):
            assert not open_calls
            open_calls.append(c)
            try:
                await asyncio.sleep(0)
                self.value += 1
            finally:
                open_calls.pop()

        def close(self):
            assert not open_calls

    assert drive(COUNTER, Failing).status is Status.FAIL
    assert open_calls == []


class Threaded(InMemory):
    def add(self, c):
        thread = threading.Thread(target=super().add, args=(c,))
        thread.start()
        thread.join()


def test_a_call_is_paused_in_a_thread_that_it_waits_for(drive):
    assert is_race(drive(COUNTER, Threaded))


@pytest.mark.slow
@pytest.mark.parametrize("has_model", [True, False])
def test_a_thread_that_outlives_its_call_is_a_gap(drive, drive_alone, has_model):
    class Leaving(Counter):
        def __init__(self):
            self.closed, self.threads = threading.Event(), []

        def add(self, c):
            modelcheck.pause()
            self.value += 1
            self.threads.append(threading.Thread(target=self.closed.wait))
            self.threads[-1].start()

        def close(self):
            self.closed.set()
            assert all(each.daemon for each in self.threads)

    result = drive(COUNTER, Leaving) if has_model else drive_alone(Leaving)
    assert (result.status, [gap.name for gap in result.gaps]) == (Status.UNDECIDED, ["add.threads"])


@pytest.mark.parametrize(
    "start",
    [
        lambda done: asyncio.create_task(asyncio.sleep(0)),
        lambda done: asyncio.get_running_loop().run_in_executor(None, done.wait),
    ],
    ids=["task", "job"],
)
def test_other_work_that_outlives_its_call_is_a_gap_however_short_it_is(drive, start):
    class Leaving(Counter):
        async def setup(self):
            self.done = threading.Event()
            await asyncio.to_thread(int)  # the pool has a thread now

        async def add(self, c):
            await asyncio.sleep(0)
            self.value += 1
            start(self.done)

        def close(self):
            self.done.set()

    result = drive(COUNTER, Leaving, schedule=["add(c1) [pause 1] add(c2)"])
    assert "add.threads" in [gap.name for gap in result.gaps]


def test_a_task_that_the_call_has_cancelled_is_no_gap(drive):
    class Tidy(Counter):
        async def add(self, c):
            heartbeat = asyncio.create_task(asyncio.Event().wait())
            await asyncio.sleep(0)
            self.value += 1
            heartbeat.cancel()

    assert drive(COUNTER, Tidy, schedule=["add(c1) [pause 1] add(c2)"])


@pytest.mark.slow
@pytest.mark.parametrize("has_model", [True, False])
def test_a_server_that_goes_away_gives_no_pass(drive, drive_alone, has_model):
    with counter_server() as server:
        runs = count()

        class Losing(Remote):
            def setup(self):
                if next(runs) == 6:
                    server.shutdown()
                    server.server_close()

        result = drive(COUNTER, Losing, server) if has_model else drive_alone(Losing, server)
    assert result.status is not Status.PASS
    assert ("adapter-raised" if has_model else "cannot reach") in " ".join(str(result).split())


class Plain(Counter):
    def add(self, c):
        self.value += 1


class Reading(Plain):
    def add(self, c):
        Path(__file__).read_bytes()
        super().add(c)


@pytest.mark.slow
@pytest.mark.parametrize("adapter", [Plain, Reading])
def test_a_test_in_which_no_call_was_paused_does_not_pass(drive, drive_alone, adapter):
    for result in drive(COUNTER, adapter), drive_alone(adapter):
        assert result.status is Status.UNDECIDED
        assert [gap.name for gap in result.gaps] == [None]
        assert "modelcheck.through(port)" in str(result)


@pytest.mark.parametrize("atomic", [True, ("add",)])
def test_calls_that_are_declared_atomic_are_an_assumption(drive, atomic):
    for result in (
        drive(COUNTER, type("Atomic", (InMemory,), {"atomic": atomic})),
        drive(COUNTER, InMemory, overlap=False),
    ):
        assert result and "calls are atomic" in result.assumptions


def test_an_action_without_a_contact_has_to_be_declared_atomic(drive, drive_alone):
    class Mixed(Plain):
        def reset(self):
            modelcheck.pause()
            self.value = 0

    class Declared(Mixed):
        atomic = ("add",)

    model = COUNTER.replace("stops", "action reset\n  counter.value := 0\nstops")
    for result in drive(model, Mixed), drive_alone(Mixed):
        assert [gap.name for gap in result.gaps] == ["add.unseen"]
    assert drive(model, Declared)


@pytest.mark.parametrize("port", [0, 65536, "5432", None])
def test_a_proxy_needs_a_port_number(port):
    with pytest.raises(ValueError, match="`port` must be a number"):
        modelcheck.through(port)


@pytest.mark.slow
def test_a_module_that_is_loaded_during_a_run_gets_the_original_functions_back(
    drive, tmp_path, monkeypatch
):
    (tmp_path / "loaded_late.py").write_text("from os import replace\n")
    monkeypatch.syspath_prepend(tmp_path)

    class Importing(InMemory):
        def setup(self):
            __import__("loaded_late")

    drive(COUNTER, Importing)
    assert sys.modules.pop("loaded_late").replace is os.replace


def test_the_time_limit_ends_the_planning_of_overlaps_and_claims_nothing(drive, monkeypatch):
    def expire(campaign):
        monkeypatch.setattr(Campaign, "_is_out_of_time", out_of_time)
        overlapping_runs(campaign)

    def out_of_time(campaign):
        campaign.out_of_time = True
        return True

    overlapping_runs = Campaign._overlapping_runs
    monkeypatch.setattr(Campaign, "_overlapping_runs", expire)
    monkeypatch.setattr(Plans, "_add_overlaps", lambda *_: pytest.fail("planning went on"))
    result = drive(COUNTER, InMemory)
    assert result.status is Status.UNDECIDED
    assert not any("pause" in each for each in result.assumptions)


@pytest.mark.slow
def test_an_action_that_the_budget_did_not_reach_is_not_said_to_have_no_pause(drive):
    results = (drive(COUNTER, InMemory, steps=n) for n in range(1, 8))
    assert not any("be overlapped" in each for result in results for each in result.assumptions)
