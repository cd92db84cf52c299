"""Races are found with the defaults, at each kind of contact, and their fixes pass."""

from __future__ import annotations

import asyncio
import os
import socket
import sqlite3
import subprocess
import sys
import threading
import time
from contextlib import closing, nullcontext

import pytest

import modelcheck
from modelcheck import Status
from tests.markers import nightly_after

from .subjects import COUNTER, JOBS, Counter, Jobs, with_impatient_waits


def is_race(result):
    return result.status is Status.FAIL and "a race" in str(result)


def has_overlapped(result):
    return any(e.name == "overlapping pairs" and e.covered == e.total for e in result.coverage)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("racy", ["claim", "complete", "rescue", "cancel"])
def test_a_test_that_is_separate_from_its_update_is_found(drive, racy):
    result = drive(JOBS, Jobs, racy)
    assert is_race(result)
    assert len(result.failure.inputs) <= 3
    (paused,) = (each for each in result.failure.timeline if each.stack)
    assert paused.call.startswith(racy)
    assert "`update job set" in paused.detail
    assert paused.stack[-1].function == "change"
    assert drive(JOBS, Jobs, racy, overlap=False, steps=200)


@pytest.mark.nightly
def test_conditional_updates_pass(drive):
    result = drive(JOBS, Jobs)
    assert result and has_overlapped(result)


class InMemory(Counter):
    def __init__(self, new_lock=nullcontext):
        self.lock = new_lock()

    def add(self, c):
        with self.lock:
            value = self.value
            modelcheck.pause("between read and write")
            self.value = value + 1


@pytest.mark.slow
def test_an_explicit_pause_shows_a_race_in_memory(drive):
    result = drive(COUNTER, InMemory)
    assert is_race(result)
    assert "pause('between read and write')" in result.failure.timeline[0].detail


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    "new_lock",
    [
        lambda: threading.Lock(),
        lambda: threading.RLock(),
        lambda: threading.Semaphore(),
    ],
)
def test_a_lock_blocks_the_other_call_until_the_paused_one_ends(drive, new_lock):
    result = drive(COUNTER, InMemory, new_lock)
    assert result and has_overlapped(result)


@pytest.mark.slow
def test_a_lock_may_be_older_than_the_test(drive):
    lock = threading.RLock()
    result = drive(COUNTER, InMemory, lambda: lock)
    assert result and has_overlapped(result)


@pytest.mark.slow
def test_a_stale_read_before_a_lock_is_found_although_the_other_call_is_blocked(drive):
    class ReadsFirst(InMemory):
        def add(self, c):
            value = self.value
            with self.lock:
                modelcheck.pause()
                self.value = value + 1

    result = drive(COUNTER, ReadsFirst, lambda: threading.Lock())
    assert is_race(result)
    assert "is blocked" in [each.detail for each in result.failure.timeline]


@pytest.mark.slow
def test_locks_that_are_taken_in_opposite_orders_give_no_pass(drive):
    class Opposite(Counter):
        def __init__(self):
            locks = [threading.Lock(), threading.Lock()]
            self.locks = {"c1": locks, "c2": locks[::-1]}

        def add(self, c):
            with self.locks[c][0]:
                modelcheck.pause()
                while not self.locks[c][1].acquire(timeout=0.1):  # so that it can be ended
                    pass
                self.value += 1
                self.locks[c][1].release()

    result = drive(COUNTER, Opposite, timeout=3)
    assert (result.status, result.failure.diagnostic.id) == (Status.UNDECIDED, "adapter-timeout")


@pytest.mark.slow
def test_a_call_that_polls_for_a_lock_is_blocked(drive):
    class Polling(InMemory):
        is_taken = False

        def add(self, c):
            while self.is_taken:
                time.sleep(0.1)
            self.is_taken = True
            super().add(c)
            self.is_taken = False

    result = drive(COUNTER, Polling)
    assert result
    assert any("stay silent" in each for each in result.assumptions)


class Transactions:
    """A counter in an SQLite file, with a connection for each client or one for all."""

    def __init__(self, path, begin, journal, is_shared=False):
        path.unlink(missing_ok=True)
        self.begin = begin
        self.db = sqlite3.connect(path, isolation_level=None)
        self.db.executescript(f"pragma journal_mode = {journal}; pragma synchronous = off")
        self.db.execute("create table counter as select 0 value")
        self.clients = {
            c: self.db if is_shared else sqlite3.connect(path, 60, isolation_level=None)
            for c in ("c1", "c2")
        }
        for each in self.clients.values():
            each.execute("pragma synchronous = off")

    def add(self, c):
        with self.clients[c] as db:
            db.execute(self.begin)
            ((value,),) = db.execute("select value from counter").fetchall()
            db.execute("update counter set value = ?", (value + 1,))

    def observe(self):
        return {"counter.value": self.db.execute("select value from counter").fetchall()[0][0]}

    def close(self):
        for each in (self.db, *self.clients.values()):
            each.close()


@pytest.mark.slow
@pytest.mark.parametrize("journal", nightly_after(1, ["memory", "wal"]))
def test_an_immediate_transaction_passes(drive, tmp_path, journal):
    result = drive(COUNTER, Transactions, tmp_path / "db", "begin immediate", journal)
    assert result and has_overlapped(result)


def test_transactions_on_a_shared_connection_do_not_wait_for_each_other(drive, tmp_path):
    result = drive(COUNTER, Transactions, tmp_path / "db", "begin immediate", "memory", True)
    assert "within a transaction" in result.failure.diagnostic.headline


def test_a_connection_still_waits_for_a_lock_after_its_first_statement(drive, tmp_path):
    class Pinging(Transactions):
        def add(self, c):
            self.clients[c].execute("select 1")
            super().add(c)

    schedule = ["add(c1) [pause 3] add(c2)"]  # inside the transaction
    assert drive(COUNTER, Pinging, tmp_path / "db", "begin immediate", "memory", schedule=schedule)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("journal", ["memory", "wal"])
def test_a_deferred_transaction_fails_unless_the_adapter_lets_it_abort(drive, tmp_path, journal):
    class MayAbort(Transactions):
        may_abort = (sqlite3.OperationalError,)

    result = drive(COUNTER, Transactions, tmp_path / "db", "begin", journal)
    assert "database is locked" in result.failure.diagnostic.headline
    assert "`may_abort`" in result.failure.diagnostic.help[-1]
    assert drive(COUNTER, MayAbort, tmp_path / "db", "begin", journal)


@pytest.mark.slow
def test_a_call_that_aborts_must_have_no_effect(drive):
    class AbortsLate(Counter):
        may_abort = (TimeoutError,)

        def add(self, c):
            value = self.value
            modelcheck.pause()
            self.value += 1
            if self.value != value + 1:
                raise TimeoutError

    assert is_race(drive(COUNTER, AbortsLate))


class InFile:
    def __init__(self, folder, is_locked):
        self.path, self.is_locked = folder / "counter", is_locked
        self.path.write_text("0")

    def add(self, c):
        with open(self.path.with_suffix(".lock"), "w") as lock:
            if self.is_locked:
                import fcntl

                fcntl.flock(lock, fcntl.LOCK_EX)
            self.path.with_suffix(f".{c}").write_text(str(int(self.path.read_text()) + 1))
            os.replace(self.path.with_suffix(f".{c}"), self.path)

    def observe(self):
        return {"counter.value": int(self.path.read_text())}


@pytest.mark.slow
def test_an_atomic_rename_still_needs_a_lock(drive, tmp_path):
    pytest.importorskip("fcntl")
    result = drive(COUNTER, InFile, tmp_path, False)
    assert is_race(result)
    assert "`read(counter)`" in result.failure.timeline[0].detail
    assert drive(COUNTER, InFile, tmp_path, True)


class Remote:
    """A client of `counter_server` that opens a connection for each call."""

    def __init__(self, server, is_locked=False):
        server.value = 0
        server.requests.clear()
        self.server, self.is_locked = server, is_locked
        self.port = modelcheck.through(server.server_address[1])

    def _connect(self):
        return closing(socket.create_connection(("127.0.0.1", self.port)))

    def _ask(self, connection, command):
        connection.sendall(f"{command}\n".encode())
        return int(connection.recv(100))

    def add(self, c):
        with self._connect() as connection:
            if self.is_locked:
                self._ask(connection, "LOCK")
            self._ask(connection, f"SET {self._ask(connection, 'GET') + 1}")
            if self.is_locked:
                self._ask(connection, "UNLOCK")

    def observe(self):
        return {"counter.value": self.server.value}


@pytest.mark.slow
def test_a_race_between_two_requests_is_found(drive, server):
    result = drive(COUNTER, Remote, server)
    assert is_race(result)
    assert result.failure.timeline[0].detail == "is paused after the reply to `GET`"


@pytest.mark.nightly
def test_a_call_that_waits_for_a_lock_in_the_server_is_blocked(drive, server):
    result = drive(COUNTER, Remote, server, True)
    assert result and has_overlapped(result)
    assert "calls that stay silent during a pause are blocked by it (add)" in result.assumptions


class Awaiting(Counter):
    def __init__(self, new_lock=nullcontext):
        self.lock = new_lock()

    async def add(self, c):
        async with self.lock:
            value = self.value
            await asyncio.sleep(0)
            self.value = value + 1


@pytest.mark.slow
def test_a_race_across_an_await_is_found(drive):
    result = drive(COUNTER, Awaiting)
    assert is_race(result)
    assert result.failure.timeline[0].stack[-1].function == "add"


@pytest.mark.slow
@pytest.mark.parametrize("new_lock", [asyncio.Lock, asyncio.Semaphore])
def test_an_async_lock_blocks_the_other_call(drive, new_lock):
    result = drive(COUNTER, Awaiting, new_lock)
    assert result and has_overlapped(result)


@pytest.mark.slow
@pytest.mark.parametrize("adapter", [Awaiting, InMemory])
def test_calls_overlap_in_the_running_loop_too(write_model, adapter):
    with pytest.raises(modelcheck.Mismatch, match="a race"):
        asyncio.run(modelcheck.drive_async(write_model(COUNTER), "correct", adapter))


@pytest.mark.slow
def test_calls_of_one_member_overlap_only_if_the_adapter_is_shared(drive):
    class Shared(InMemory):
        shared = True

    alone = drive(COUNTER, InMemory, settings={"Client": 1})
    assert alone.status is Status.UNDECIDED
    assert "calls with the same first argument never overlap (add)" in alone.assumptions
    assert is_race(drive(COUNTER, Shared, settings={"Client": 1}))


LEASE = """\
protocol Lease
sort Client
state
  lease
    holder: Client? = none
action acquire(c in Client)
  when lease.holder == none
  lease.holder := c
action release(c in Client)
  when lease.holder == c
  lease.holder := none
action renew(c in Client)
  when lease.holder == c
fault expire
  lease.holder := none
stops when true
check correct
  Client = 2
  expect holds
"""


class Lease:
    holder = None

    def acquire(self, c):
        self.holder = self.holder or c

    def release(self, c):
        if self.holder == c:
            self.holder = None

    def renew(self, c):
        pass

    def expire(self):
        self.holder = None

    def observe(self):
        return {"lease.holder": self.holder}


@pytest.mark.slow
def test_a_race_that_needs_two_calls_during_the_pause_is_found(drive):
    class DeletesLate(Lease):
        def release(self, c):
            if self.holder == c:
                modelcheck.pause()
                self.holder = None

    schedule = drive(LEASE, DeletesLate).failure.schedule
    assert schedule == ("acquire(c1)", "release(c1) [pause 1] expire; acquire(c2)")


@pytest.mark.slow
def test_a_call_that_every_order_refuses_must_not_slip_through_a_gap(drive):
    class RenewsInTwoSteps(Lease):
        def renew(self, c):
            if self.holder == c:
                self.holder = None
                modelcheck.pause()
                self.holder = self.holder or c

    assert drive(LEASE, RenewsInTwoSteps).failure.inputs[-2:] == ("renew(c1)", "acquire(c2)")


@pytest.mark.slow
def test_a_refused_call_may_complete_the_work_of_the_paused_one(drive):
    class Helping(Lease):
        announced = None

        def finish(self):
            self.holder, self.announced = self.announced or self.holder, None

        def acquire(self, c):
            self.finish()
            if self.holder is None:
                self.announced = c
                modelcheck.pause()
                self.finish()

        def release(self, c):
            self.finish()
            super().release(c)

        def expire(self):
            self.finish()
            super().expire()

    assert has_overlapped(drive(LEASE, Helping))


@pytest.mark.slow
def test_the_replies_of_overlapping_calls_must_fit_one_order(drive):
    model = COUNTER.replace("value += 1", "value += 1\n  return counter.value by c")

    class RepliesEarly(Counter):
        def add(self, c):
            reply = self.value
            modelcheck.pause()
            self.value += 1
            return reply

    result = drive(model, RepliesEarly)
    assert is_race(result)
    assert all("would return 1, but returned 0" in each.reason for each in result.failure.orders)


@pytest.mark.slow
def test_a_slow_observation_during_a_pause_keeps_its_connection(drive, server, monkeypatch):
    class Connected(Remote):
        def setup(self):
            self.observer = socket.create_connection(self.server.server_address)

        def observe(self):
            return {"counter.value": self._ask(self.observer, "GET")}

        def close(self):
            self.observer.close()

    with_impatient_waits(monkeypatch)
    result = drive(COUNTER, Connected, server, True, waive="add.blocked")
    assert result and has_overlapped(result)


@pytest.mark.nightly
@pytest.mark.parametrize("racy", [None, "rescue"])
def test_a_map_can_be_observed_during_a_pause(drive, racy):
    class WithMap(Jobs):
        def observe(self):
            variables = super().observe()
            return variables | {"job.status": {0: variables["job.status"]}}

    model = JOBS.replace("status: Status", "status: map Only to Status")
    model = model.replace("job.status", "job.status[0]").replace(
        "state\n", "type Only = 0..0\nstate\n"
    )
    result = drive(model, WithMap, racy)
    assert is_race(result) if racy else result


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    "operation",
    [
        lambda path: subprocess.run([sys.executable, "-S", "-c", ""], check=True),
        lambda path: os.system("exit 0"),
        lambda path: path.write_text(""),
        lambda path: os.close(os.open(path, os.O_CREAT)),
        lambda path: path.parent.mkdir(exist_ok=True),
    ],
    ids=["subprocess", "system", "write_text", "os.open", "mkdir"],
)
def test_an_earlier_contact_does_not_hide_a_race_around_an_operation(drive, tmp_path, operation):
    class Racy(Counter):
        def add(self, c):
            modelcheck.pause()
            value = self.value
            operation(tmp_path / "file")
            self.value = value + 1

    assert is_race(drive(COUNTER, Racy))


@pytest.mark.slow
def test_the_inside_of_a_child_process_is_an_assumption(drive):
    class Delegating(Counter):
        def add(self, c):
            os.system("exit 0")
            self.value += 1

    assert "the work of a child process is atomic (add)" in drive(COUNTER, Delegating).assumptions
