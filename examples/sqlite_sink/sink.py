"""Copies each line of an append-only file into SQLite exactly once.

The offset in the file is stored in the same transaction as the rows. After a crash, the worker
resumes from that offset.
"""

import sqlite3
from itertools import islice
from pathlib import Path

from examples.support.events import log_step

SCHEMA = """
pragma journal_mode = wal;
create table output (offset integer, line text);
create table progress (offset integer);
insert into progress values (0);
"""


class Worker:
    """The only writer of a database that has `SCHEMA`."""

    def __init__(self, source: Path, database: Path) -> None:
        self.db = sqlite3.connect(database, timeout=60)
        (self.position,) = self.db.execute("select offset from progress").fetchone()
        self.batch: list[int] = []
        self.source = source.open(encoding="utf-8")
        for _ in islice(self.source, self.position):
            pass
        log_step("restart", after={"worker.position": self.position})

    def write(self) -> None:
        """Add the next line, if there is one, to the open transaction."""
        line = self.source.readline()
        if not line:
            return
        self.position += 1
        self.db.execute("insert into output values (?, ?)", [self.position, line.rstrip()])
        self.batch.append(self.position)
        log_step("write", after={"worker.position": self.position})

    def commit(self) -> None:
        """Make the batch and the offset durable together."""
        if not self.batch:
            return
        self.db.execute("update progress set offset = ?", [self.position])
        self.db.commit()
        query = "select offset, count(*) from output where offset >= ? group by offset"
        log_step("commit", after={"database.copies": dict(self.db.execute(query, self.batch[:1]))})
        self.batch.clear()
