"""Records the contacts of one call, holds the call at its stops, and interrupts it there.

A hook or the proxy reports each contact with `arrive`. At a stop, that sets `hold`, wakes the
driver, and returns a future (the *gate*) to wait for. The driver makes its other calls, and opens
the gate with `resume`.
"""

from __future__ import annotations

import sqlite3
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from contextlib import ExitStack, contextmanager
from typing import Final, NamedTuple, Protocol
from weakref import WeakSet

from modelcheck.conformance.drive.pausing.pauses import (
    Breakpoint,
    Contact,
    ContactPoint,
    Interruption,
)
from modelcheck.conformance.drive.pausing.wire import ServerRequest


class ProxiedConnection(Protocol):
    """A connection through a proxy."""

    def cut(self) -> None:
        """Pass nothing on any more, and end the connection."""

    def wait_until_closed(self) -> None:
        """Wait for the server to close a connection that was cut."""


class Hold(NamedTuple):
    """A stop that a call has reached.

    stop         with the number and the point that the contact had
    description  a phrase such as "before it sends `DEL lock`"
    gate         is done when the call may go on
    thread       the thread that waits for the gate
    """

    stop: Breakpoint
    description: str
    gate: Future[None]
    thread: int
    connection: ProxiedConnection | None


class CallMonitor:
    """Is told of all contacts while one call runs, from whichever thread makes them.

    Traffic does not say which call it belongs to. But the other calls are paused or blocked
    meanwhile, so it is this call's.

    on_hold       is called, in the thread of the contact, when the call reaches a stop
    on_contact    is called, in the thread of the contact, before each one is recorded
    on_data       is called, in a thread of the proxy, with the bytes that the call sends
    hold          where the call is being held; None if it is not
    is_killed     true if nothing that the call does may reach the outside any more
    is_closed     true once the call has ended
    is_parallel   true if it has waited for replies on two connections at once
    last_news     the `time.monotonic` of its last contact that was not a repetition
    at_death      what the operating system would clean up if the call's process died
    databases     the SQLite connections that it has used
    is_delivery   true in a test of redelivery. The end of an SQLite commit is then a contact too,
                  and what a server in this process does for the call is none
    unheld_commits         its requests to PostgreSQL that cannot be paused before their commit
    has_encrypted_commits  true if it has used an encrypted connection to PostgreSQL
    """

    def __init__(
        self,
        stops: Sequence[Breakpoint] = (),
        on_hold: Callable[[], None] = lambda: None,
        *,
        is_delivery: bool = False,
    ):
        self.points: list[ContactPoint] = []
        self.on_contact: Callable[[Contact], None] = lambda _: None
        self.on_data: Callable[[bytes], None] = lambda _: None
        self.hold: Hold | None = None
        self.is_killed = False
        self.is_parallel = False
        self.replies = 0
        self.last_request: ServerRequest | None = None
        self.last_news = time.monotonic()
        self.at_death = ExitStack()
        self.databases: WeakSet[sqlite3.Connection] = WeakSet()
        self.is_delivery: Final = is_delivery
        self._unanswered: set[ProxiedConnection] = set()
        self._is_in_statement = False
        self._may_go_on = threading.Event()
        self._may_go_on.set()
        self.unheld_commits: list[ServerRequest] = []
        self.has_encrypted_commits = False
        self._stops = list(stops)
        self._on_hold = on_hold
        self._lock = threading.RLock()
        self._occurrences: Counter[tuple[Contact, str]] = Counter()
        self._used: set[ProxiedConnection] = set()
        self._cut: set[ProxiedConnection] = set()
        self.is_closed = False

    def arrive(
        self,
        contact: Contact,
        signature: str,
        describe: Callable[[], str],
        connection: ProxiedConnection | None = None,
    ) -> Future[None] | None:
        """Record a contact. If it is the next stop, return the gate that the call must wait for.

        contact    its kind, such as SEND
        signature  the statement or command, without the values that vary from run to run
        describe   returns `Hold.description`
        """
        with self._lock:
            if self.is_closed or self.is_killed:
                return None
            self.on_contact(contact)
            self._occurrences[contact, signature] += 1
            self.points.append(
                point := ContactPoint(contact, signature, self._occurrences[contact, signature])
            )
            if point.occurrence == 1:
                self.last_news = time.monotonic()
            if not self._stops or self.hold is not None:
                return None
            # A stop numbers only the contacts at which its kind of stop is possible, from 1.
            number = sum(map(self._stops[0].counts, self.points))
            if not self._stops[0].is_at(point, number):
                return None
            stop = Breakpoint(number, self._stops.pop(0).interruption, point)
            gate: Future[None] = Future()
            gate.set_running_or_notify_cancel()  # a task that is cancelled must not open it
            self.hold = Hold(stop, describe(), gate, threading.get_ident(), connection)
        self._on_hold()
        return gate

    def on_request(self, connection: ProxiedConnection, request: ServerRequest) -> None:
        """Return when a request may be passed on, or its connection was cut."""
        with self._lock:
            self._used.add(connection)
            self.last_request = request
            if self.is_killed:
                self._cut_all({connection})
        self._pass(Contact.SEND, "before it sends", request, connection)
        self._unanswered.add(connection)

    def passes_commit(self, request: ServerRequest) -> bool:
        """Record the implicit commit of a request in advance, unless it is the next stop.

        If it is, return false: the proxy then has to hold the commit back, and call `on_commit`.
        """
        with self._lock:
            occurrence = self._occurrences[Contact.COMMIT, request.signature] + 1
            point = ContactPoint(Contact.COMMIT, request.signature, occurrence)
            if self._stops and self.hold is None:
                stop = self._stops[0]
                if stop.is_at(point, sum(map(stop.counts, [*self.points, point]))):
                    return False
            self.arrive(Contact.COMMIT, request.signature, request.show)
            return True

    def on_commit(self, connection: ProxiedConnection, request: ServerRequest) -> None:
        """Return when a request that the server has run may be committed."""
        self._pass(Contact.COMMIT, "before the implicit commit of", request, connection)

    def on_reply(
        self, connection: ProxiedConnection, request: ServerRequest, replies_before: int
    ) -> None:
        """Do the same for the start of a reply. `replies` was `replies_before` at the request."""
        self._unanswered.discard(connection)
        self._may_go_on.wait()
        with self._lock:
            self.is_parallel |= replies_before != self.replies and not self.is_closed
            self.replies += 1
        self._pass(Contact.RECEIVE, "after the reply to", request, connection)

    @property
    def waits_for_reply(self) -> bool:
        """True while a server works on a request of the call."""
        return bool(self._unanswered - self._cut)

    @contextmanager
    def in_statement(self) -> Iterator[None]:
        """Enclose an SQLite statement, which may wait for the lock of another call."""
        self._is_in_statement = True
        try:
            yield
        finally:
            self._is_in_statement = False
            self._may_go_on.wait()

    def can_outlive(self, paused: CallMonitor) -> bool:
        """Return true if this call waits for a database, so that `outliving` can hold it."""
        has_own_connection = self.databases.isdisjoint(paused.databases)
        return has_own_connection and (self.waits_for_reply or self._is_in_statement)

    @contextmanager
    def outliving(self, paused: CallMonitor) -> Iterator[None]:
        """Hold back the database's answer to this call, while a paused call is being killed."""
        paused._used -= self._used  # a pool has passed these connections on
        self._may_go_on.clear()
        try:
            yield
        finally:
            self._may_go_on.set()

    def turn_pause_into_kill(self) -> Hold:
        """Make `resume` kill the call that is paused."""
        assert self.hold is not None
        self.hold = self.hold._replace(stop=self.hold.stop._replace(interruption=Interruption.KILL))
        return self.hold

    def resume(self) -> None:
        """Let a call that is being held go on, after the interruption of its stop."""
        with self._lock:
            if (hold := self.hold) is None:
                return
            if hold.stop.interruption is Interruption.KILL:
                self.is_killed = True
                self._cut_all(self._used)
            elif hold.stop.interruption is not None and hold.connection is not None:
                self._cut_all({hold.connection})
            self.hold = None
        hold.gate.set_result(None)

    def restart_silence(self) -> None:
        """Count the call as silent only from now on."""
        self.last_news = time.monotonic()

    def disarm(self) -> None:
        """Forget the stops that the call has not reached, and let it go on."""
        with self._lock:
            self._stops.clear()
        self.resume()

    def close(self) -> None:
        """Record no more. Return when the servers have noticed what was cut."""
        self.disarm()
        self.is_closed = True
        for connection in list(self._cut):
            connection.wait_until_closed()
        if self.is_killed:
            self.at_death.close()

    def _pass(
        self, contact: Contact, when: str, request: ServerRequest, connection: ProxiedConnection
    ) -> None:
        gate = self.arrive(
            contact, request.signature, lambda: f"{when} {request.show()}", connection
        )
        if gate is not None:
            gate.result()

    def _cut_all(self, connections: set[ProxiedConnection]) -> None:
        for connection in connections - self._cut:
            connection.cut()
        self._cut |= connections
