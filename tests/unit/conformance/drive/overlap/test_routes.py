"""Each sequence of contacts is raced, from whichever state shows it, and so are retries."""

from __future__ import annotations

import os
import sqlite3
import threading
from itertools import count

import pytest

import modelcheck
from modelcheck import Status
from modelcheck.conformance.drive import campaign

from .subjects import COUNTER, Counter
from .test_races import Remote, is_race

pytestmark = pytest.mark.slow

LARGER = COUNTER.replace("0..3", "0..9").replace("< 3", "< 9")


@pytest.fixture(autouse=True)
def _only_required_overlaps(monkeypatch, _few_optional_steps):
    monkeypatch.setattr(campaign, "DEFAULT_OVERLAP_STEPS", 0)


class Table:
    def __init__(self):
        self.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.execute("create table t (id primary key, n)")

    def _read(self):
        return self.db.execute("select coalesce(max(n), 0) from t").fetchall()[0][0]

    def observe(self):
        return {"counter.value": self._read()}

    def close(self):
        self.db.close()


class Upserting(Table):
    def add(self, c):
        if not self.db.execute("insert or ignore into t values (1, 1)").rowcount:
            self.db.execute("update t set n = ?", [self._read() + 1])


class RetryingBlindly(Table):
    def setup(self):
        self.db.execute("insert into t values (1, 0)")

    def add(self, c):
        n = self._read()
        if not self.db.execute("update t set n = ? where n = ?", [n + 1, n]).rowcount:
            self._retry()

    def _retry(self):
        self.db.execute("update t set n = ?", [self._read() + 1])


class Retrying(RetryingBlindly):
    def _retry(self):
        self.add(None)


class Replacing(Table):
    interrupts = {"add": "kill"}
    lock = threading.Lock()

    def add(self, c):
        with self.lock:
            n = self._read()
            self.db.execute("delete from t")
            self.db.execute("insert into t values (1, ?)", [n + 1])


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize("has_model", [True, False])
@pytest.mark.parametrize(
    ("adapter", "schedule"),
    [
        (Upserting, ("add(c1)", "add(c1) [pause 3] add(c2)")),
        (RetryingBlindly, ("add(c1) [pause 2] add(c2) [pause 4] add(c2)",)),
        (Replacing, ("add(c1)", "add(c1) [kill 3]")),
    ],
)
def test_a_bug_beyond_the_first_state_or_pause_is_found(
    drive, drive_alone, adapter, schedule, has_model
):
    def result_of(**options):
        return drive(COUNTER, adapter, **options) if has_model else drive_alone(adapter, **options)

    assert result_of().failure.schedule == schedule
    assert result_of(schedule=schedule).status is Status.FAIL


def test_a_correct_retry_passes_and_the_result_states_the_bound(drive):
    result = drive(COUNTER, Retrying)
    assert result and "no race needs more than 2 pauses of one call" in " ".join(result.assumptions)


def test_a_kill_in_a_retry_is_found(drive):
    class Clearing(RetryingBlindly):
        interrupts = {"add": "kill"}

        def _retry(self):
            self.db.execute("update t set n = n + 2")
            self.db.execute("update t set n = n - 1")

    result = drive(LARGER, Clearing, schedule=["add(c1) [pause 2] add(c2) [kill 4]"])
    assert result.status is Status.FAIL
    assert drive(LARGER, Clearing).status is Status.FAIL


def test_a_route_of_a_distant_state_is_raced(drive):
    class Late(Counter):
        def add(self, c):
            modelcheck.pause()
            if (value := self.value) == 6:
                modelcheck.pause()
            self.value = value + 1

    assert len(drive(LARGER, Late).failure.schedule) == 7


def test_a_route_that_depends_on_state_which_the_model_lacks_is_raced(drive):
    class Worn(Counter):
        was_reset = False

        def add(self, c):
            if (value := self.value) == 0 and self.was_reset:
                modelcheck.pause()
            self.value = value + 1

        def reset(self):
            modelcheck.pause()
            self.value, self.was_reset = 0, True

    model = COUNTER.replace("stops", "action reset\n  counter.value := 0\nstops")
    assert drive(model, Worn).failure.schedule[0] == "reset"


def test_a_route_that_does_not_come_again_is_an_assumption_also_next_to_a_limit(drive):
    class Warming(Counter):
        atomic = ("reset",)
        is_warm = False

        def add(self, c):
            if self.value == 2 and not Warming.is_warm:
                Warming.is_warm = True
                modelcheck.pause("fills a cache")
            modelcheck.pause()
            self.value += 1

        def reset(self):
            self.value = 0

    # At 2, the `limit` excludes the overlap of `add` with `add`, but not that with `reset`.
    result = drive(COUNTER.replace("stops", "action reset\n  counter.value := 0\nstops"), Warming)
    assert result and "did not come again have no race (add)" in " ".join(result.assumptions)


def test_traffic_that_shifts_the_contacts_does_not_hide_a_race(drive):
    calls = count()

    class Noisy(Counter):
        def add(self, c):
            for _ in range(next(calls) % 3):
                modelcheck.pause("noise")
            value = self.value
            modelcheck.pause()
            self.value = value + 1

    assert drive(COUNTER, Noisy).status is Status.FAIL


def test_a_retry_after_a_lost_connection_is_raced(drive, server):
    class Reconnecting(Remote):
        interrupts = {"add": "lost connection"}
        ids = count()

        def add(self, c):
            try:
                with self._connect() as connection:
                    self._ask(connection, f"ADD {next(self.ids)}")
            except ConnectionError, ValueError:
                super().add(c)

    (entry,) = drive(COUNTER, Reconnecting, server).failure.schedule
    assert entry.startswith("add(c1) [lost connection 1] [pause")


class InFile:
    def __init__(self, folder, write):
        self.path, self._write = folder / "count", write
        self.path.write_text("0")

    def add(self, c):
        self._write(self.path)

    def observe(self):
        return {"counter.value": int(self.path.read_text() or 0)}


def in_place(path):
    with path.open("r+") as file:
        n = int(file.read())
        file.seek(0)
        file.write(str(n + 1))


def by_descriptor(path):
    descriptor = os.open(path, os.O_RDWR)
    try:
        os.pwrite(descriptor, b"%d" % (int(os.read(descriptor, 9)) + 1), 0)
    finally:
        os.close(descriptor)


def truncating(path):
    path.write_text(str(int(path.read_text() or 0) + 1))


def renaming(path):
    path.with_suffix(".new").write_text(str(int(path.read_text()) + 1))
    path.with_suffix(".new").replace(path)


@pytest.mark.parametrize("write", [in_place, by_descriptor])
def test_a_write_to_an_open_file_is_a_contact(drive, tmp_path, write):
    assert is_race(drive(COUNTER, InFile, tmp_path, write))


@pytest.mark.parametrize(
    ("write", "passes"), [(truncating, False), (renaming, True), (in_place, True)]
)
def test_the_buffer_of_a_killed_call_does_not_reach_its_file(drive, tmp_path, write, passes):
    killed = type("Killed", (InFile,), {"interrupts": {"add": "kill"}, "atomic": True})
    assert drive(COUNTER, killed, tmp_path, write).status is (
        Status.PASS if passes else Status.FAIL
    )


def test_a_killed_call_closes_its_file_without_writing_or_raising(drive, tmp_path):
    closings = []

    def closing_last(path):
        n = int(path.read_text())
        file = path.open("r+")
        file.write(str(n + 1))
        try:
            file.flush()
        except BaseException:
            file.close()
            closings.append(n)
            raise
        file.close()

    killed = type("Killed", (InFile,), {"interrupts": {"add": "kill"}, "atomic": True})
    assert drive(COUNTER, killed, tmp_path, closing_last)
    assert closings
