"""Tests jobs.py against jobs.model."""

import sqlite3
from contextlib import suppress
from pathlib import Path

import jobs
import pytest

import modelcheck

MODEL = Path(__file__).parent / "jobs.model"


class Adapter:
    def __init__(self, skips_duplicates: bool = True) -> None:
        self.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.executescript(jobs.SCHEMA)
        self.db.execute("insert into jobs (id) values ('j1'), ('j2')")
        self.new_worker = lambda: jobs.Worker(self.db, skips_duplicates=skips_duplicates)
        self.workers = {"w1": self.new_worker(), "w2": self.new_worker()}

    def close(self) -> None:
        self.db.close()

    def claim(self, w: str, j: str) -> None:
        with suppress(jobs.Rejected):
            self.workers[w].claim(j)

    def work(self, w: str) -> None:
        with suppress(jobs.Rejected):
            self.workers[w].work()

    def ack(self, w: str) -> None:
        with suppress(jobs.Rejected):
            self.workers[w].ack()

    def crash(self, w: str) -> None:
        jobs.end_session(self.db, self.workers[w].session)
        self.workers[w] = self.new_worker()

    def requeue(self, j: str) -> None:
        jobs.requeue(self.db, j)

    def observe(self) -> dict[str, object]:
        def column(query: str) -> list[str]:
            return [value for (value,) in self.db.execute(query)]

        return {
            "queue.ready": column("select id from jobs where state = 'ready'"),
            "queue.claimed": column("select id from jobs where state = 'claimed'"),
            "queue.results": column("select job from results"),
        }


def test_the_system_follows_the_model() -> None:
    print(modelcheck.drive(MODEL, "correct", Adapter))


def test_a_worker_that_records_duplicates_is_caught() -> None:
    with pytest.raises(modelcheck.Mismatch, match="check `duplicates` allows this run"):
        modelcheck.drive(MODEL, "correct", Adapter, False)
