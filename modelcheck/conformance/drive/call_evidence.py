"""Derives from the records of finished calls what a test could not control, as caveats."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from modelcheck.conformance.drive.pausing.bypasses import OLD_SQLITE
from modelcheck.conformance.drive.pausing.pauses import AT_PROXY, Breakpoint, Contact, ContactPoint
from modelcheck.conformance.drive.pausing.stacks import short_place
from modelcheck.conformance.drive.pausing.stage import Stage
from modelcheck.conformance.drive.schedule import CallRecord, Ending, Input, StopRecord
from modelcheck.core.results.caveats import Caveats, Gap

CONNECT = "connect the code to its server at the port that `modelcheck.through(port)` returns"

_GAPS = {
    "threads": (
        "a thread or task that `{}` starts is still running when the call returns",
        "wait for it in the method, or start it in `__init__` or `setup`",
    ),
    "unseen": ("`{}` does work in a thread, in which no contact was seen", CONNECT),
    "parallel": (
        "`{}` uses several connections at once, so only some of its races were tested",
        "switch off background traffic, or make the requests one after another",
    ),
    "pause": (
        "`{}` cannot be paused at its `modelcheck.pause()`",
        "in a coroutine, use an `await` in its place",
    ),
    "aborts": (
        "`{}` aborted, and so did every call during its pause",
        "of several calls that conflict, one should succeed",
    ),
}
"""The gaps that an action can have, by the second part of their names."""

_SILENT = "calls that stay silent during a pause are blocked by it"
_BLOCKING = "`async` calls are atomic between two `await`s, although they block there"
_PROCESS = "the work of a child process is atomic"
_ABORTED = "calls that abort have met a conflict"
_ENCRYPTED = (
    "each statement on an encrypted connection to PostgreSQL is atomic: the proxy can hold its "
    "commit only with `sslmode=disable`"
)
_UNHELD = "{} is atomic: the proxy cannot hold its commit"
_LOCAL_LOCK = "all callers share the lock at {}, as they do in one process"
_PROXIED = "calls reach servers only through the proxy"


class CallEvidence:
    """What the calls of one test have shown. Only the `add` methods change it.

    paused_at  the kinds of contact at which a call was paused
    pausable   the actions that were seen to have a contact at which a pause is possible
    remote     the actions that were seen to send a request through the proxy
    """

    def __init__(self, stage: Stage | None) -> None:
        self.paused_at: set[Contact] = set()
        self.pausable: set[str] = set()
        self.remote: set[str] = set()
        self._stage: Final = stage
        self._with_contacts: set[str] = set()
        # The actions that each caveat applies to. A key is one of `_GAPS`, or an assumption's text.
        self._notes: dict[str, dict[str, None]] = {}
        # By its signature, the text of the first request whose commit could not be held.
        self._unheld: dict[str, str] = {}
        # By (paused action, its contact, other action): false if the other call always got stuck in
        # its client, as when both need the same connection.
        self._gets_to_server: dict[tuple[str, ContactPoint, str], bool] = {}

    def add(self, record: CallRecord) -> None:
        """Learn from any call that has ended, and from what its stops did to the other calls."""
        action = record.input.action
        for stop in record.stops:
            if stop.blocks_observe:
                self._note(_SILENT, "observe")
            if stop.stop.interruption is None:
                self._add_pause(action, stop)
        if record.input.is_fault:
            return
        if record.uncontrolled.has_left_work:
            self._note("threads", action)
        if record.uncontrolled.has_encrypted_commits:
            self._note(_ENCRYPTED, action)
        for request in record.uncontrolled.unheld_commits:
            text = self._unheld.setdefault(request.signature, request.show())
            self._note(_UNHELD.format(text), action)

    def add_undisturbed(self, record: CallRecord) -> None:
        """Learn more from a call that ran alone, so that all contacts were its own."""
        action = record.input.action
        kinds = {point.contact for point in record.points}
        if Contact.SEND in kinds:
            self.remote.add(action)
        if any(map(Breakpoint().counts, record.points)):
            self.pausable.add(action)
        # An `await` for a thread pool says nothing about what happens in there.
        if kinds - {Contact.AWAIT, Contact.READ, Contact.ACKNOWLEDGEMENT}:
            self._with_contacts.add(action)
        self.add_connections(record)
        blocking = [point.signature for point in record.points if point.contact is Contact.BLOCKING]
        signs = {
            "unseen": record.uncontrolled.has_threads,
            "pause": any(signature.startswith(Contact.MARK.name) for signature in blocking),
            _BLOCKING: any(not signature.startswith(Contact.READ.name) for signature in blocking),
            _PROCESS: Contact.PROCESS in kinds,
        }
        for key, is_seen in signs.items():
            if is_seen and not record.input.is_fault:
                self._note(key, action)

    def add_connections(self, record: CallRecord) -> None:
        """Learn only whether a call that ran alone has used several connections at once."""
        if record.uncontrolled.is_parallel and not record.input.is_fault:
            self._note("parallel", record.input.action)

    def add_aborts(self, record: CallRecord) -> None:
        """Note the aborted calls of an overlap as an assumption, and as a gap if all aborted.

        An abort excuses a call from its effect, and no model says whether it had a reason.
        """
        calls = [record, *(other for stop in record.stops for other in stop.others)]
        aborted = [call.input.action for call in calls if call.ending is Ending.ABORTED]
        for action in aborted:
            self._note(_ABORTED, action)
        if len(aborted) == len(calls):
            self._note("aborts", record.input.action)

    def _add_pause(self, paused: str, stop: StopRecord) -> None:
        point = stop.stop.point
        assert point is not None
        self.paused_at.add(point.contact)
        for other in stop.others:
            action = other.input.action
            # A call that ends without a request says nothing about its connection.
            has_sent = any(point.contact is Contact.SEND for point in other.points)
            if self.may_lack_connection(other.input, point) and (has_sent or other.was_blocked):
                key = paused, point, action
                is_free = not other.lacked_connection
                self._gets_to_server[key] = self._gets_to_server.get(key, False) or is_free
            if other.was_blocked:
                self._note(_SILENT, action)
            if other.lock is not None:
                self._note(_LOCAL_LOCK.format(short_place(other.lock)), action)

    def _note(self, key: str, action: str) -> None:
        self._notes.setdefault(key, {})[action] = None

    # --- conclusions ---

    def is_parallel(self, action: str) -> bool:
        """Return true if an action was seen to use several connections at once."""
        return action in self._notes.get("parallel", ())

    def may_lack_connection(self, call: Input, paused_at: ContactPoint) -> bool:
        """Return true if a call may need the connection of one that is paused at a contact."""
        return paused_at.contact in AT_PROXY and call.action in self.remote and not call.is_fault

    def caveats(self, atomic: frozenset[str]) -> Caveats:
        """Return what could not be controlled, except in the calls that are declared atomic."""
        lists = {key: [n for n in names if n not in atomic] for key, names in self._notes.items()}
        # These three come from overlaps that did happen, so `atomic` does not excuse them.
        lists |= {key: list(self._notes.get(key, ())) for key in (_SILENT, _ABORTED, "aborts")}
        lists["unseen"] = [n for n in lists.get("unseen", ()) if n not in self._with_contacts]
        gaps = [
            Gap(f"{name}.{key}", description.format(name), help)
            for key, (description, help) in _GAPS.items()
            for name in lists.get(key, ())
        ]
        gaps += [*self._bypasses(atomic), *self._blocked_pairs()]
        clauses = [f"{k} ({', '.join(v)})" for k, v in lists.items() if v and k not in _GAPS]
        # `bypasses` finds connections that avoid the proxy. It may be absent, or miss some.
        if self._stage is not None and not (self._stage.bypasses and self._stage.bypasses.sees_all):
            clauses.append(_PROXIED)
        return Caveats(tuple(gaps), tuple(clauses))

    def _bypasses(self, atomic: frozenset[str]) -> Iterator[Gap]:
        """Yield a gap for each action that may use a connection at which it cannot be paused."""
        if self._stage is None or self._stage.bypasses is None:
            return
        used = self._stage.bypasses.by_action()
        for action, peers in used.items():
            if action not in atomic:
                is_sqlite = peers == [OLD_SQLITE]
                how = "" if is_sqlite else " without the proxy"
                description = f"`{action}` uses {', '.join(peers)}{how}, so it was not paused there"
                help = "open the connection in `__init__`, and empty any pool there"
                yield Gap(f"{action}.bypass", description, help if is_sqlite else CONNECT)
        for action, peers in self._stage.bypasses.possible_by_action().items():
            if action not in atomic and action not in used:
                description = (
                    f"`{action}` may use {', '.join(peers)} without the proxy: a connection is "
                    "open, and only on Linux can `drive` see whether a call uses it"
                )
                yield Gap(f"{action}.bypass", description, CONNECT)

    def _blocked_pairs(self) -> Iterator[Gap]:
        """Yield a gap for each pair of actions that a client keeps apart at some contact."""
        pairs = (
            (paused, other)
            for (paused, _, other), is_free in self._gets_to_server.items()
            if not is_free
        )
        for paused, other in dict.fromkeys(pairs):
            yield Gap(
                f"{paused}.blocked",
                f"`{other}` could not send its request while `{paused}` was paused at the proxy, "
                "so their races could not show",
                "handle requests concurrently, and give each call its own connection; if `setup` "
                "creates an SQLAlchemy engine, connect once there",
            )
