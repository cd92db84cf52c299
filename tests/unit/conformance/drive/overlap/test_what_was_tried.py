"""A result without a model shows what was tried, and a waiver accepts only one outcome."""

from __future__ import annotations

import asyncio
import threading

import pytest

import modelcheck
from modelcheck.conformance.drive.adapters.python_values import observed_value
from modelcheck.conformance.drive.races.outcomes import symptoms
from modelcheck.conformance.drive.tried import TriedOperation

from .test_ordinary_races import InSqlite
from .test_without_model import open_gaps

pytestmark = pytest.mark.slow


def words(result):
    return " ".join(str(result).split())


class Account(InSqlite):
    def deposit(self, c):
        self.db.execute("update t set n = n + 1")
        return 200

    def withdraw(self, c):
        self.db.execute("select 'a login'")
        return 200 if self.db.execute("update t set n = n - 9 where n >= 9").rowcount else 409


def test_a_pass_lists_each_operation_and_assumes_nothing_fixed(drive_alone):
    result = drive_alone(Account)
    assert result and result.assumptions == ()
    assert result.tried.operations == (
        TriedOperation("deposit", ("200",), (), True, paused_at=1, interrupted_at=0),
        TriedOperation("withdraw", ("200", "409"), (), True, paused_at=2, interrupted_at=0),
    )
    assert "withdraw returns 200, 409 changes the state paused at 2 contacts" in words(result)
    assert "not tried: separate processes; anything between two contacts" in words(result)


def test_an_operation_that_always_refuses_is_a_gap_before_any_overlap(drive_alone):
    class LoggedOut(Account):
        def withdraw(self, c):
            self.db.execute("select 'a login'")
            return 403

    result = drive_alone(LoggedOut)
    assert open_gaps(result) == {"withdraw"} and result.tried.schedules == 0
    assert "`withdraw` always returned 403, and never changed the state" in words(result)
    assert "withdraw returns 403 changes nothing" in words(result)
    waived = drive_alone(LoggedOut, waive="withdraw")
    assert waived and waived.tried.operations[1].paused_at == 1


def test_idle_work_without_a_reply_is_overlapped_before_it_is_a_gap(drive_alone):
    class Swept(InSqlite):
        def add(self):
            self.db.execute("update t set n = n + 1")
            self.db.execute("update t set n = n + 1")

        def sweep(self):
            self.db.execute("update t set n = 0 where n % 2")

    assert drive_alone(Swept).failure.pair == "add/sweep"
    whole = {"add": lambda self: self.db.execute("update t set n = n + 2").rowcount}
    assert open_gaps(drive_alone(type("Whole", (Swept,), whole))) == {"sweep"}


class Locked(InSqlite):
    shared = False
    _lock = threading.Lock()

    def add(self, c):
        with self._lock:
            self.db.execute("update t set n = ?", [self.observe() + 1])


class AsyncLocked(InSqlite):
    shared = False

    def setup(self):
        self._lock = asyncio.Lock()

    async def add(self, c):
        async with self._lock:
            await asyncio.sleep(0)
            self.db.execute("update t set n = n + 1")


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("adapter", [Locked, AsyncLocked])
def test_a_lock_of_the_process_is_named_with_its_line(drive_alone, adapter):
    result = drive_alone(adapter)
    place = f"test_what_was_tried.py:{adapter.add.__code__.co_firstlineno + 1},"
    assert result and any(place in each and "one process" in each for each in result.assumptions)


def test_a_race_in_memory_lies_outside_what_a_pass_claims(drive_alone):
    class InMemory(InSqlite):
        _count = 0

        def add(self, c):
            self.db.execute("insert into t values (1)")
            self._count += 1

        def observe(self):
            return self._count

    assert "between two contacts, such as a race in memory" in words(drive_alone(InMemory))


class Shop:
    """Loses counts of visits, which is harmless, and may sell its one seat twice."""

    def __init__(self, oversells):
        self._oversells, self._visits, self._sold, self._is_open = oversells, 0, [], False

    def buy(self, c):
        visits = self._visits
        modelcheck.pause()
        self._visits = visits + 1
        if not self._sold:
            if self._oversells:
                modelcheck.pause()
            self._sold.append(c)

    def observe(self):
        return {"visits": self._visits, "sold": self._sold, "open": self._is_open}


class WiderShop(Shop):
    def open(self):
        modelcheck.pause()
        self._is_open = True


VISITS, SOLD = "buy/buy:visits.less", "buy/buy:sold.more"


def test_each_outcome_of_a_pair_is_reported_with_its_schedule(drive_alone):
    result = drive_alone(Shop, True)
    (other,) = result.failure.other_outcomes
    assert (result.failure.waivers, other.waivers) == ((VISITS,), (SOLD,))
    assert "'sold': ['c2', 'c1']" in words(result) and f'waive=["{SOLD}"]' in words(result)
    assert drive_alone(Shop, True, schedule=other.schedule).failure.waivers == (SOLD,)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("schedule", [None, ["buy(c1) [pause 1] buy(c2)"]])
def test_a_waiver_hides_no_other_outcome(drive_alone, schedule):
    assert drive_alone(WiderShop, True, waive=VISITS, schedule=schedule).failure.waivers == (SOLD,)
    result = drive_alone(WiderShop, False, waive=VISITS, schedule=schedule)
    assert result and "races only in waived pairs" in words(result)


def test_the_name_of_a_pair_waives_only_a_single_symptom(drive_alone):
    assert open_gaps(drive_alone(WiderShop, True, waive="buy/buy")) == {VISITS, SOLD}
    assert drive_alone(WiderShop, False, waive="buy/buy")


@pytest.mark.parametrize("waiver", ["buy/buy", VISITS])
def test_a_test_whose_every_pair_is_waived_is_undecided(drive_alone, waiver):
    assert open_gaps(drive_alone(Shop, False, waive=waiver)) == {None}


@pytest.mark.parametrize(
    ("expected", "actual", "names"),
    [
        ([(2, 0)], [(1, -1)], ["0.less", "1.less"]),
        ({"jobs": [1]}, {"jobs": []}, ["jobs.less"]),
        ({"jobs": [1]}, {"jobs": [1, 1]}, ["jobs.more"]),
        ({"a": 1}, {"a": None, "b": 1}, ["a.None", "state.more"]),
        ({"x"}, {"y"}, ["state.differs"]),
        (409, 500, ["state.500"]),
    ],
)
def test_a_symptom_names_the_part_and_the_direction(expected, actual, names):
    assert list(symptoms(observed_value(expected, repr), observed_value(actual, repr), ())) == names
