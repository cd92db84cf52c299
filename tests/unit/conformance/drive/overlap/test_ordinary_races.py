"""The double click and the last of ten items are found without a model."""

from __future__ import annotations

import sqlite3

import pytest

import modelcheck
from modelcheck import Status

pytestmark = pytest.mark.slow


class InSqlite:
    script = "create table t (n); insert into t values (10)"

    def __init__(self):
        self.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.executescript(self.script)

    def observe(self):
        return self.db.execute("select n from t").fetchone()[0]

    def close(self):
        self.db.close()


class Bonus(InSqlite):
    script = "create table bonus (customer)"

    def bonus(self, customer):
        if not self.db.execute("select * from bonus where customer = ?", [customer]).fetchall():
            self.db.execute("insert or ignore into bonus values (?)", [customer])

    def observe(self):
        return sorted(self.db.execute("select * from bonus"))


def test_a_double_click_is_tried_and_its_report_names_the_declaration(drive_alone):
    failure = drive_alone(Bonus).failure
    assert failure.schedule == ("bonus(c1) [pause 2] bonus(c1)",)
    assert "`shared = False`" in failure.notes[0]
    assert drive_alone(Bonus, schedule=failure.schedule).status is Status.FAIL
    assert drive_alone(type("Shared", (Bonus,), {"shared": True})).failure.notes == ()


def test_a_pass_says_whether_the_double_click_was_tried(drive_alone):
    apart = drive_alone(type("Apart", (Bonus,), {"shared": False}))
    assert apart and "two calls of one caller (`shared = False`)" in apart.tried.not_tried
    assert "two calls of one caller" not in apart.tried.scope
    unique = drive_alone(
        type("Unique", (Bonus,), {"script": "create table bonus (customer unique)"})
    )
    assert unique and "two calls of one caller" in unique.tried.scope


@pytest.mark.ci_cases(4)
@pytest.mark.parametrize("stock", [3, 4, 5, 10, 11])
@pytest.mark.parametrize("sign", ["contacts", "reply", "countdown", "effect"])
def test_the_last_item_is_raced_whatever_shows_that_it_was_the_last(drive_alone, stock, sign):
    class Stock:
        _left = stock

        def buy(self, c):
            is_available = self._left > 0
            if is_available or sign != "contacts":
                modelcheck.pause()
            self._left -= is_available
            return {"reply": is_available, "countdown": self._left}.get(sign)

        def observe(self):
            return self._left

    schedule = drive_alone(Stock).failure.schedule
    assert schedule == (*["buy(c1)"] * (stock - 1), "buy(c1) [pause 1] buy(c2)")


def test_a_limit_that_is_not_observed_is_raced_too(drive_alone):
    class Limited(InSqlite):
        def buy(self, c):
            if super().observe() > 0:
                return self.db.execute("update t set n = n - 1").rowcount
            return 0

        def observe(self):
            return super().observe() < 10

    assert len(drive_alone(Limited).failure.schedule) == 10


def test_a_correct_stock_passes_and_names_the_states_of_its_last_item(drive_alone):
    class Stock(InSqlite):
        def buy(self, c):
            return self.db.execute("update t set n = n - 1 where n > 0").rowcount

    result = drive_alone(Stock)
    assert result and "the states after 9, 10 calls of buy(c1)" in result.tried.scope
