"""Small models, and the means to drive adapters against them."""

from __future__ import annotations

import socketserver
import sqlite3
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from modelcheck.conformance.drive.pausing.waits import Waits

JOBS = """\
protocol Jobs
sort Worker
type Status = Available | Running | Completed | Cancelled
state
  job
    status: Status = Available
    owner: Worker? = none
    attempts: 0..3 = 0
action claim(w in Worker)
  when job.status == Available
  limit job.attempts < 3
  job.status   := Running
  job.owner    := w
  job.attempts += 1
action complete(w in Worker)
  when job.status == Running and job.owner == w
  job.status := Completed
action rescue
  when job.status == Running
  job.status := Available
  job.owner  := none
action cancel
  when job.status == Available
  job.status := Cancelled
stops when true
check correct
  Worker = 2
  expect holds
"""


class Jobs:
    """A job in SQLite. The action `racy` tests with SELECT, and then updates without a test."""

    def __init__(self, racy=None):
        self.racy = racy
        self.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.execute("create table job as select 'Available' status, null owner, 0 attempts")

    def change(self, name, condition, update):
        if self.db.execute(f"select 1 from job where {condition}").fetchall():
            self.db.execute(f"update job set {update} where {name == self.racy or condition}")

    def claim(self, w):
        update = f"status = 'Running', owner = '{w}', attempts = attempts + 1"
        self.change("claim", "status = 'Available'", update)

    def complete(self, w):
        self.change("complete", f"status = 'Running' and owner = '{w}'", "status = 'Completed'")

    def rescue(self):
        self.change("rescue", "status = 'Running'", "status = 'Available', owner = null")

    def cancel(self):
        self.change("cancel", "status = 'Available'", "status = 'Cancelled'")

    def observe(self):
        (row,) = self.db.execute("select * from job").fetchall()
        return dict(zip(("job.status", "job.owner", "job.attempts"), row, strict=True))

    def close(self):
        self.db.close()


COUNTER = """\
protocol Counter
sort Client
state
  counter
    value: 0..3 = 0
action add(c in Client)
  limit counter.value < 3
  counter.value += 1
stops when true
check correct
  Client = 2
  expect holds
"""


class Counter:
    """The base of adapters for `COUNTER` that keep the value in memory."""

    value = 0

    def observe(self):
        return {"counter.value": self.value}


class _Commands(socketserver.StreamRequestHandler):
    """GET, SET n, ADD id (once for each id), and LOCK, which lasts until UNLOCK or a disconnect."""

    def handle(self):
        server, is_locked = self.server, False
        try:
            for line in self.rfile:
                match line.decode().split():
                    case ["SET", value]:
                        server.value = int(value)
                    case ["ADD", request] if request not in server.requests:
                        server.requests.add(request)
                        server.value += 1
                    case ["LOCK"]:
                        is_locked = server.lock.acquire()
                    case ["UNLOCK"]:
                        is_locked = False
                        server.lock.release()
                self.wfile.write(b"%d\n" % server.value)
        except ConnectionError:
            pass
        finally:
            if is_locked:
                server.lock.release()


@contextmanager
def counter_server() -> Iterator[socketserver.TCPServer]:
    """Serve a counter on 127.0.0.1."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), _Commands) as server:
        server.daemon_threads = True
        server.value, server.requests, server.lock = 0, set(), threading.RLock()
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()


def with_impatient_waits(monkeypatch) -> None:
    """Take every call that does not answer at once to be blocked, as on an overloaded machine."""
    patiently = Waits.ends

    def ends(waits, action, situation, monitor, wait):
        return wait(0) if action else patiently(waits, action, situation, monitor, wait)

    monkeypatch.setattr(Waits, "ends", ends)
