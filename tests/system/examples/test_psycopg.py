"""Calls that use psycopg are paused, blocked and interrupted soundly, on a real PostgreSQL."""

from __future__ import annotations

import sys
from contextlib import closing, nullcontext

import pytest

import modelcheck
from examples.job_claims.adapters import Pool
from modelcheck import Status
from modelcheck.conformance.drive import campaign
from tests.unit.conformance.drive.overlap.subjects import COUNTER, with_impatient_waits
from tests.unit.conformance.drive.overlap.test_races import has_overlapped, is_race

psycopg = pytest.importorskip("psycopg")
pytestmark = pytest.mark.xdist_group("examples")

INCREMENT = "update counter set value = value + 1"


class HealingPool(Pool):
    def connection(self):
        self.idle = [each for each in self.idle if not each.closed]
        return super().connection()


@pytest.fixture
def drive(postgres, tmp_path, monkeypatch):
    """Drive an adapter, and then require that none of its connections is in a transaction."""
    model = tmp_path / "counter.model"
    model.write_text(COUNTER.replace("0..3", "0..9").replace("< 3", "< 2"), "utf-8")
    monkeypatch.setattr(campaign, "DEFAULT_STEPS", 40)
    with closing(HealingPool(postgres)) as pool:
        pool.observer.execute("create table if not exists counter as select 0 as value")

        def result_of(adapter, **options):
            try:
                return modelcheck.drive(model, "correct", adapter, pool, **options)
            except (modelcheck.Mismatch, modelcheck.Undecided) as error:
                return error.result

        yield result_of
        for db in (pool.observer, *(each for each in pool.idle if not each.closed)):
            assert db.info.transaction_status.name == "IDLE"
            db.commit()  # psycopg forbids that if it counts an open block


class Counter:
    def __init__(self, pool):
        self.pool = pool
        pool.observer.execute("update counter set value = 0")

    def add(self, c):
        with self.pool.connection() as db:
            self.increment(db)

    def increment(self, db):
        db.execute(INCREMENT)

    def observe(self):
        return {"counter.value": read(self.pool.observer)}


def read(db, clause=""):
    return db.execute(f"select value from counter {clause}").fetchone()[0]


class Racy(Counter):
    def increment(self, db):
        db.execute("update counter set value = %s", [read(db) + 1])


class Locking(Counter):
    def increment(self, db):
        with db.transaction():
            db.execute("update counter set value = %s", [read(db, "for update") + 1])


class LockingObserver(Locking):
    def observe(self):
        return {"counter.value": read(self.pool.observer, "for update")}


def test_calls_that_share_a_connection_do_not_pass(drive):
    """The driver makes one wait for the other, which hides the race."""

    class Shared(Racy):
        def setup(self):
            self.db = self.pool.connect(self.pool.port)

        def add(self, c):
            self.increment(self.db)

        def close(self):
            self.db.close()

    result = drive(Shared)  # once the first call continues, the two may also collide by chance
    assert is_race(result) or [gap.name for gap in result.gaps] == ["add.blocked"]


def test_calls_that_share_a_connection_of_a_driver_in_c_do_not_pass(drive):
    """The innermost Python frame of the waiting call is then the user's, as it is at a lock."""
    psycopg2 = pytest.importorskip("psycopg2")

    class Shared(Counter):
        def setup(self):
            self.db = psycopg2.connect(self.pool.address, port=self.pool.port)
            self.db.autocommit = True

        def add(self, c):
            self.db.cursor().execute(INCREMENT)

        def close(self):
            self.db.close()

    assert [gap.name for gap in drive(Shared).gaps] == ["add.blocked"]


def test_a_connection_that_bypasses_the_proxy_does_not_pass(drive):
    class Direct(Racy):
        def add(self, c):
            self.increment(self.pool.observer)

    assert drive(Direct).status is Status.UNDECIDED


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux lists the connections")
@pytest.mark.parametrize("is_new", [False, True], ids=["kept open", "opened by the call"])
def test_another_contact_does_not_hide_that_the_proxy_is_bypassed(drive, tmp_path, is_new):
    class Logging(Racy):
        def add(self, c):
            (tmp_path / "log").write_text(c)
            kept = self.pool.observer
            with self.pool.connect(kept.info.port) if is_new else nullcontext(kept) as db:
                self.increment(db)

    (gap,) = drive(Logging).gaps
    assert gap.name == "add.bypass" and "127.0.0.1:" in gap.description


def test_a_race_is_found_in_an_implicit_transaction_on_a_new_connection(drive):
    class Connecting(Racy):
        def add(self, c):
            with psycopg.connect(self.pool.address, port=self.pool.port) as db:
                self.increment(db)

    assert is_race(drive(Connecting))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("base", "status"), [(Racy, Status.FAIL), (Counter, Status.PASS)])
def test_async_psycopg_is_paused_too(drive, base, status):
    class Awaiting(Counter):
        async def setup(self):
            connect = psycopg.AsyncConnection.connect
            self.dbs = {
                c: await connect(self.pool.address, port=self.pool.port, autocommit=True)
                for c in ("c1", "c2")
            }

        async def add(self, c):
            (value,) = await (await self.dbs[c].execute("select value from counter")).fetchone()
            await self.dbs[c].execute(
                f"update counter set value = {value + 1}" if base is Racy else INCREMENT
            )

        async def close(self):
            for db in self.dbs.values():
                await db.close()

    assert drive(Awaiting).status is status


def test_an_observation_may_wait_for_the_lock_of_the_paused_call(drive):
    result = drive(LockingObserver)
    assert result and has_overlapped(result)
    assert any("silent" in each and "observe" in each for each in result.assumptions)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("adapter", [Counter, Locking, LockingObserver])
def test_slow_calls_that_are_taken_to_be_blocked_cause_no_failure(drive, adapter, monkeypatch):
    with_impatient_waits(monkeypatch)
    result = drive(adapter, waive="add.blocked")
    assert result and has_overlapped(result), str(result)


def test_a_serialization_failure_must_be_declared(drive):
    class Serializable(Racy):
        def increment(self, db):
            with db.transaction():
                db.execute("set transaction isolation level serializable")
                super().increment(db)

    assert "SerializationFailure" in drive(Serializable).failure.diagnostic.headline
    Serializable.may_abort = (psycopg.errors.SerializationFailure,)
    assert drive(Serializable)


def test_a_deadlock_in_the_server_is_reported(drive):
    class Opposite(Counter):
        def add(self, c):
            with self.pool.connection() as db, db.transaction():
                for key in (1, 2) if c == "c1" else (2, 1):
                    db.execute("select pg_advisory_xact_lock(%s)", [key])
                self.increment(db)

    result = drive(Opposite, schedule=["add(c1) [pause 4] add(c2)"])
    assert "DeadlockDetected" in result.failure.diagnostic.headline


def test_a_failure_lets_a_call_end_that_waits_in_the_server(drive):
    class FailingWithLock(Counter):
        waiting = 0

        def increment(self, db):
            self.waiting += 1
            db.execute("select pg_advisory_lock(1)")
            self.waiting -= 1
            db.execute(INCREMENT)
            is_alone = not self.waiting
            db.execute("select pg_advisory_unlock(1)")
            assert is_alone

    result = drive(FailingWithLock, schedule=["add(c1) [pause 3] add(c2)"])
    assert result.failure.diagnostic.id == "adapter-raised"


class Retrying(Counter):
    def add(self, c):
        try:
            super().add(c)
        except psycopg.OperationalError:
            super().add(c)


class RetryingCommit(Retrying):
    def increment(self, db):
        db.execute("begin")
        db.execute(INCREMENT)
        db.commit()


class TwoStatements(Counter):
    def increment(self, db):
        db.execute("update counter set value = value + 2")
        db.execute("update counter set value = value - 1")


class OneTransaction(TwoStatements):
    def increment(self, db):
        with db.transaction():
            db.execute("select from counter for update nowait")  # fails if a rollback is late
            super().increment(db)


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    ("base", "interruption", "status"),
    [
        (Retrying, "lost connection", Status.PASS),
        (Retrying, "lost reply", Status.FAIL),
        (RetryingCommit, "lost connection", Status.PASS),
        (RetryingCommit, "lost reply", Status.FAIL),
        (TwoStatements, "kill", Status.FAIL),
        (OneTransaction, "kill", Status.PASS),
        (OneTransaction, "lost connection", Status.PASS),
        (OneTransaction, "lost reply", Status.PASS),
    ],
)
def test_an_interrupted_call_must_do_all_or_nothing(drive, base, interruption, status):
    declared = {"atomic": ("add",), "interrupts": {"add": interruption}}
    result = drive(type("Interrupted", (base,), declared))
    assert result.status is status, str(result)
    assert result.failure is None or result.failure.diagnostic is None
