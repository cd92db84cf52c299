"""An interrupted call must have taken effect in full, or not at all."""

from __future__ import annotations

import asyncio
import sqlite3
from itertools import count

import pytest

import modelcheck
from modelcheck import SpecError, Status

from .subjects import COUNTER, Counter
from .test_races import Remote

TRANSFER = """\
protocol Transfer
state
  bank
    checking: 0..2 = 2
    savings: 0..2 = 0
action save
  when bank.checking > 0
  bank.checking -= 1
  bank.savings  += 1
stops when true
check correct
  expect holds
"""


class Bank:
    interrupts = {"save": "kill"}
    atomic = ("save",)

    def __init__(self, begin):
        self.begin = begin
        self.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.execute("create table bank as select 2 checking, 0 savings")

    def save(self):
        self.db.execute(self.begin)
        if self.db.execute("update bank set checking = checking - 1 where checking > 0").rowcount:
            try:
                self.db.execute("select 'the fraud check'")
            finally:
                self.db.execute("update bank set savings = savings + 1")
        self.db.commit()

    def observe(self):
        (row,) = self.db.execute("select * from bank").fetchall()
        return dict(zip(("bank.checking", "bank.savings"), row, strict=True))


@pytest.mark.slow
def test_a_kill_between_two_statements_is_found_although_finally_would_repair_it(drive):
    result = drive(TRANSFER, Bank, "select 'no transaction'")
    assert result.failure.schedule == ("save [kill 3]",)
    assert [each.calls for each in result.failure.orders] == [(), ("save",)]


@pytest.mark.slow
def test_the_transaction_of_a_killed_call_is_rolled_back(drive):
    result = drive(TRANSFER, Bank, "begin")
    assert result
    assert any(each.name == "interrupted calls" and each.covered for each in result.coverage)


class Retrying(Remote):
    """Repeats a request after a broken connection, with the same id or with a new one."""

    interrupts = {"add": ("lost connection", "lost reply")}

    def __init__(self, server, keeps_id):
        super().__init__(server)
        self.keeps_id, self.ids = keeps_id, count()

    def add(self, c):
        request = next(self.ids)
        while True:
            try:
                with self._connect() as connection:
                    return self._ask(connection, f"ADD {request}")
            except ConnectionError, ValueError:  # the reply is empty
                request = request if self.keeps_id else next(self.ids)


@pytest.mark.nightly
def test_a_retry_after_a_lost_reply_must_be_idempotent(drive, server):
    assert drive(COUNTER, Retrying, server, False).failure.schedule == ("add(c1) [lost reply 1]",)
    assert drive(COUNTER, Retrying, server, True)


@pytest.mark.slow
def test_a_call_that_hides_a_lost_connection_must_have_taken_effect(drive, server):
    class Swallowing(Retrying):
        def add(self, c):
            try:
                with self._connect() as connection:
                    self._ask(connection, f"ADD {next(self.ids)}")
            except ConnectionError, ValueError:  # the reply is empty
                return

    result = drive(COUNTER, Swallowing, server, True)
    assert result.failure.timeline[0].detail.endswith("but returns normally")


@pytest.mark.slow
def test_a_call_that_passes_its_cancellation_on_is_not_said_to_return(drive):
    class Overshooting(Counter):
        interrupts = {"add": "cancellation"}
        atomic = ("add",)

        async def add(self, c):
            self.value += 2
            await asyncio.sleep(0)
            self.value -= 1

    detail = drive(COUNTER, Overshooting).failure.timeline[0].detail
    assert "cancelled" in detail and "returns normally" not in detail


@pytest.mark.slow
@pytest.mark.parametrize(("interruption", "cleans_up", "passes"), [
    ("cancellation", False, False), ("cancellation", True, True), ("kill", False, False),
])  # fmt: skip
def test_a_retry_shows_what_an_interruption_leaves_behind(drive, interruption, cleans_up, passes):
    class Busy(Counter):
        interrupts = {"add": interruption}
        atomic = ("add",)
        is_busy = False

        async def add(self, c):
            if self.is_busy:
                return
            self.is_busy = True
            try:
                await asyncio.sleep(0)
            except asyncio.CancelledError:
                self.is_busy = not cleans_up
                raise
            self.value += 1
            self.is_busy = False

    result = drive(COUNTER, Busy)
    assert bool(result) == passes
    assert passes or result.failure.inputs == ("add(c1)", "add(c1)")


@pytest.mark.nightly
def test_a_task_that_outlives_a_cancelled_call_may_complete_it(drive):
    class Shielded(Counter):
        interrupts = {"add": "cancellation"}
        atomic = ("add",)

        def __init__(self, last_change):
            self.last_change = last_change

        async def add(self, c):
            await asyncio.shield(self.work(asyncio.current_task()))

        async def work(self, caller):
            self.value += 2
            for _ in range(20):
                await asyncio.sleep(0)
            self.value -= self.last_change if caller.cancelling() else 1

    assert drive(COUNTER, Shielded, 1)
    assert drive(COUNTER, Shielded, 0).status is Status.FAIL


@pytest.mark.slow
def test_a_kill_can_be_followed_by_the_crash_of_the_model(drive):
    class Journalled(Counter):
        """Leaves the value unreadable in the middle of a call; only a restart repairs that."""

        interrupts = {"add": "crash"}
        atomic = ("add",)

        def __init__(self, recovers):
            self.recovers, self.journal = recovers, None

        def add(self, c):
            self.journal, self.value = self.value + 1, 0
            modelcheck.pause()
            self.journal, self.value = None, self.journal

        def crash(self, c):
            if self.recovers and self.journal is not None:
                self.journal, self.value = None, self.journal

    model = COUNTER.replace("stops when", "fault crash(c in Client)\n  when true\nstops when")
    model = model.replace("value: 0..3 = 0", "value: 0..3 = 1")
    Journalled.value = 1
    assert drive(model, Journalled, True)
    assert drive(model, Journalled, False).failure.schedule == ("add(c1) [kill 1] crash(c1)",)


@pytest.mark.slow
def test_an_interruption_that_never_happens_is_a_gap(drive):
    class Local(Bank):
        interrupts = {"save": "lost reply"}

    result = drive(TRANSFER, Local, "begin")
    assert result.status is Status.UNDECIDED
    assert [gap.name for gap in result.gaps] == ["save.interrupts"]


@pytest.mark.parametrize(
    ("attributes", "problem"),
    [
        ({"interrupts": {"save": "murder"}}, "neither an interruption nor a fault"),
        ({"interrupts": {"safe": "kill"}}, "not an action with a method"),
        ({"interrupts": {"save": OSError}}, "not a list of names"),
        ({"interrupts": ("save",)}, "does not map actions to names"),
        ({"atomic": ("safe",)}, "not an action with a method"),
        ({"shared": "yes"}, "neither true nor false"),
        ({"may_abort": ("OSError",)}, "not a tuple of exception classes"),
        ({"may_abort": (BaseException,)}, "not a tuple of exception classes"),
    ],
)
def test_an_invalid_declaration_is_an_error(drive, attributes, problem):
    with pytest.raises(SpecError, match=problem):
        drive(TRANSFER, type("Adapter", (Bank,), attributes), "begin")
