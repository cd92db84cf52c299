"""A counter in PostgreSQL, which is incremented by the node that holds a lease in etcd.

A node can lose its lease without noticing, for example during a long pause. So every write carries
a fencing token, the etcd revision at which the node became leader, and the store rejects tokens
below the highest one that it has seen.
"""

import threading
import time
from contextlib import closing
from typing import NamedTuple

import psycopg

from examples.fenced_leader.etcd import Etcd, LeaseNotFound
from examples.support.events import log_step

SCHEMA = "create table if not exists counter (fence bigint, value bigint)"


class Config(NamedTuple):
    """The addresses of the servers, the key of the lock, and the lease's time to live."""

    etcd: str
    postgres: str
    key: bytes
    lease_seconds: int


class Write(NamedTuple):
    """A request from a node to the store."""

    by: str
    token: int
    value: int


class Node:
    """A candidate for leadership. Its role is Idle, Elected, Leading or Waiting."""

    def __init__(self, name: str, config: Config) -> None:
        self.name = name
        self.config = config
        self.etcd = Etcd(config.etcd)
        self.db = psycopg.connect(config.postgres, autocommit=True)
        self.role = "Idle"
        self.token = 0
        self.seen = 0

    def acquire(self) -> None:
        """Take the lock if it is free, or still has this node's name from before a restart."""
        if self.role != "Idle":
            return
        key, name = self.config.key, self.name.encode()
        lease = self.etcd.call("lease/grant", TTL=self.config.lease_seconds)["ID"]
        put = {"request_put": {"key": key, "value": name, "lease": lease}}
        is_free = {"key": key, "target": "CREATE", "create_revision": 0}
        is_mine = {"key": key, "target": "VALUE", "value": name}
        put_if_mine = {"request_txn": {"compare": [is_mine], "success": [put]}}
        try:
            answer = self.etcd.call(
                "kv/txn", compare=[is_free], success=[put], failure=[put_if_mine]
            )
        except LeaseNotFound:  # this process was paused for longer than the lease lasts
            self.acquire()
            return
        if answer.get("succeeded") or answer["responses"][0]["response_txn"].get("succeeded"):
            self.role = "Elected"
            self.token = int(answer["header"]["revision"])
            threading.Thread(target=self._keep_alive, args=[lease], daemon=True).start()
            log_step("acquire", args={"n": self.name}, after={"service.granted": self.token})

    def _keep_alive(self, lease: str) -> None:
        """Renew a lease until it is gone. The node learns of that only from the store."""
        while True:
            time.sleep(self.config.lease_seconds / 4)
            with closing(Etcd(self.config.etcd)) as etcd:
                if "TTL" not in etcd.call("lease/keepalive", ID=lease)["result"]:
                    return

    def take_over(self) -> None:
        """Raise the fence and read the counter in one statement, or step down."""
        if self.role != "Elected":
            return
        claim = "update counter set fence = %(token)s where fence <= %(token)s returning value"
        row = self.db.execute(claim, {"token": self.token}).fetchone()
        if row is None:
            self.role = "Idle"
            log_step("step_down", args={"n": self.name})
        else:
            self.role = "Leading"
            (self.seen,) = row
            log_step("take_over", args={"n": self.name}, after={"store.value": self.seen})

    def send(self) -> Write | None:
        """Return the next increment for the store, if this node leads and has none in flight."""
        if self.role != "Leading":
            return None
        write = Write(self.name, self.token, self.seen + 1)
        self.role = "Waiting"
        log_step("send", args={"n": self.name})
        return write

    def on_answer(self, write: Write, accepted: bool) -> None:
        """Handle the store's answer, which may belong to an earlier term of this node."""
        if self.role != "Waiting" or write.token != self.token:
            return
        if accepted:
            self.role = "Leading"
            self.seen = write.value
        else:
            self.role = "Idle"


class Store:
    """The service in front of the counter."""

    def __init__(self, config: Config) -> None:
        self.db = psycopg.connect(config.postgres, autocommit=True)

    def on_write(self, write: Write) -> bool:
        """Apply a write unless its token is below the fence, and return whether it was applied."""
        update = "update counter set fence = %(token)s, value = %(value)s where fence <= %(token)s"
        accepted = self.db.execute(update, write._asdict()).rowcount == 1
        log_step("accept" if accepted else "refuse", args={"w": write._asdict()})
        return accepted
