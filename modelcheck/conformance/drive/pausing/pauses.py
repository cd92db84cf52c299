"""The points at which a call can be stopped, and the ways to stop it."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum, StrEnum
from typing import NamedTuple, TypeAlias


class Interruption(StrEnum):
    """A way to cut a call short. Each of its steps must have taken effect in full, or not at all.

    KILL             the process dies: nothing that the call does afterwards reaches the outside
    LOST_CONNECTION  the connection breaks before a request is sent
    LOST_REPLY       the connection breaks after the server has carried out a request
    CANCELLATION     the task of an `async` call is cancelled
    """

    KILL = "kill"
    LOST_CONNECTION = "lost connection"
    LOST_REPLY = "lost reply"
    CANCELLATION = "cancellation"


class Killed(BaseException):
    """Raised in a call whose process dies. An adapter's `except Exception` lets it pass."""


class Contact(Enum):
    """The kind of a point at which a call can be stopped. A result names it by its value."""

    SEND = "requests through the proxy"
    RECEIVE = "their replies"
    COMMIT = "implicit commits of PostgreSQL"
    SQLITE = "SQLite statements"
    WRITE = "changes of files"
    READ = "reads of files"
    PROCESS = "starts of processes"
    MARK = "`pause()`"
    AWAIT = "`await`"
    ANSWERED = "an `await` that a reply has ended"
    BLOCKING = "hooks that block the event loop"
    ACKNOWLEDGEMENT = "`acknowledge()`"


AT_PROXY = (Contact.SEND, Contact.COMMIT, Contact.RECEIVE)

# The contacts at which each interruption is possible. None stands for a pause.
_CONTACTS = {
    # To stop at ANSWERED is to stop at its reply again, and at BLOCKING no other call could run.
    # An ACKNOWLEDGEMENT may be made in an event loop too.
    None: frozenset(Contact) - {Contact.ANSWERED, Contact.BLOCKING, Contact.ACKNOWLEDGEMENT},
    # A kill at COMMIT would roll the request back, which is like a kill before it is sent.
    Interruption.KILL: frozenset(Contact) - {Contact.ANSWERED, Contact.COMMIT},
    Interruption.LOST_CONNECTION: frozenset({Contact.SEND}),
    Interruption.LOST_REPLY: frozenset({Contact.RECEIVE}),
    Interruption.CANCELLATION: frozenset({Contact.AWAIT, Contact.ANSWERED}),
}


class ContactPoint(NamedTuple):
    """A contact of a call. Unlike its number, this does not change if other traffic comes between.

    signature   the statement, command or operation, without the values that vary
    occurrence  counts the call's contacts of this kind and signature, from 1
    """

    contact: Contact
    signature: str
    occurrence: int


Route: TypeAlias = tuple[tuple[Contact, str], ...]
"""The sequence of a call's contacts, which stands for the way that it took through the code."""


def route_of(points: Iterable[ContactPoint]) -> Route:
    """Return the route of a call that had these contacts."""
    implied = Contact.COMMIT, Contact.RECEIVE, Contact.ANSWERED
    route = tuple(
        (contact, signature) for contact, signature, _ in points if contact not in implied
    )
    # Whether an `await` for a server suspends the call depends on how fast the server is.
    return tuple(point for point in route if point[0] is not Contact.AWAIT) or route


class Breakpoint(NamedTuple):
    """Where to stop a call, and how.

    number        the earliest contact to stop at, from 1, among those that `counts` accepts
    interruption  None to pause the call
    point         if given, the contact to stop at, whichever number it has
    passed        contacts that are not to be stopped at, since earlier runs have done so
    """

    number: int = 1
    interruption: Interruption | None = None
    point: ContactPoint | None = None
    passed: frozenset[ContactPoint] = frozenset()

    def counts(self, point: ContactPoint) -> bool:
        """Return true if this kind of stop is possible at a contact."""
        return point.contact in _CONTACTS[self.interruption]

    def is_at(self, point: ContactPoint, number: int) -> bool:
        """Return true if a call is to be stopped at a contact that has this number."""
        if self.point is not None:
            return point == self.point
        return self.counts(point) and number >= self.number and point not in self.passed


class CodeLine(NamedTuple):
    """A line of the code under test."""

    file: str
    line: int
    function: str
