"""A job queue in SQLite: the system under test of docs/how-to/test-your-code.md."""

import sqlite3
import uuid

SCHEMA = """
    create table jobs (id text primary key, state text default 'ready', session text);
    create table sessions (id text primary key);
    create table results (job text);
"""


class Rejected(Exception):
    """The request is not allowed in the current state."""


class Worker:
    """One life of a worker process. Its session ends when its connection is lost."""

    def __init__(self, db: sqlite3.Connection, *, skips_duplicates: bool = True) -> None:
        self.db = db
        self.skips_duplicates = skips_duplicates
        self.session = uuid.uuid4().hex
        self.job: str | None = None
        self.done = False
        db.execute("insert into sessions values (?)", [self.session])

    def claim(self, job: str) -> None:
        """Take a job that is ready."""
        claim = "update jobs set state = 'claimed', session = ? where id = ? and state = 'ready'"
        if self.job is not None or not self.db.execute(claim, [self.session, job]).rowcount:
            raise Rejected
        self.job = job

    def work(self) -> None:
        """Record the result of the job, unless an earlier attempt has recorded it."""
        if self.job is None or self.done:
            raise Rejected
        recorded = self.db.execute("select 1 from results where job = ?", [self.job]).fetchone()
        if not (recorded and self.skips_duplicates):
            self.db.execute("insert into results values (?)", [self.job])
        self.done = True

    def ack(self) -> None:
        """Remove the finished job from the queue."""
        if not self.done:
            raise Rejected
        self.db.execute("delete from jobs where id = ?", [self.job])
        self.job, self.done = None, False


def end_session(db: sqlite3.Connection, session: str) -> None:
    """Note that a worker's connection is lost."""
    db.execute("delete from sessions where id = ?", [session])


def requeue(db: sqlite3.Connection, job: str) -> None:
    """Make a claimed job ready again if its worker is gone."""
    orphaned = "id = ? and session not in (select id from sessions)"
    db.execute(f"update jobs set state = 'ready', session = null where {orphaned}", [job])
