"""Hooks that let `drive` pause or kill a call before each SQLite statement and each commit."""

from __future__ import annotations

import re
import sqlite3
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from functools import cache
from sqlite3 import connect
from typing import Any
from weakref import ref

from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.patches import FunctionPatch
from modelcheck.conformance.drive.pausing.pauses import Contact, Killed
from modelcheck.conformance.drive.pausing.stage import (
    contact,
    current_monitor,
    is_in_loop,
    is_in_system,
)
from modelcheck.conformance.drive.pausing.wire import statement

_POSITIONAL = ("timeout", "detect_types", "isolation_level", "check_same_thread", "factory")


def sqlite_patches() -> Iterator[FunctionPatch]:
    """Yield replacements for `connect` and `Cursor`. Methods in C cannot be replaced."""
    yield FunctionPatch(connect, _connect)
    yield FunctionPatch(Cursor.__base__, Cursor)


def _statements(script: str) -> Iterator[str]:
    """Split a script. A semicolon in a string, a comment or a trigger ends no statement."""
    start = 0
    for semicolon in re.finditer(";", script):
        if sqlite3.complete_statement(statement := script[start : semicolon.end()]):
            yield statement
            start = semicolon.end()
    if start == 0 or script[start:].strip():
        yield script[start:]


def _connect(database: Any, *arguments: Any, **keywords: Any) -> Any:
    if not is_in_system() or len(arguments) > len(_POSITIONAL):
        return connect(database, *arguments, **keywords)
    keywords |= zip(_POSITIONAL, arguments, strict=False)
    if isinstance(factory := keywords.get("factory", sqlite3.Connection), type):
        keywords["factory"] = _combined(factory, PausingConnection)
    # The adapter opens a connection in one thread, and `drive` makes its calls in others.
    keywords["check_same_thread"] = False
    return connect(database, **keywords)


@cache
def _combined(theirs: type, ours: type) -> type:
    """Return a class in which our methods come directly before those of `sqlite3`."""
    if issubclass(ours, theirs):
        return ours
    return theirs if issubclass(theirs, ours) else type(theirs.__name__, (theirs, ours), {})


class Cursor(sqlite3.Cursor):
    """A cursor whose statements are contacts."""

    _rows_of_many: int | None = None

    def execute(self, sql: str, parameters: Any = (), /) -> Any:
        """Execute a statement."""
        with self._as_contact(sql):
            return super().execute(sql, parameters)

    def executemany(self, sql: str, rows: Any, /) -> Any:
        """Execute a statement for each row. That is one contact, unless each row is committed."""
        connection = self.connection
        commits_rows = connection.isolation_level is None and not connection.in_transaction
        if not commits_rows or current_monitor() is None:
            with self._as_contact(sql):
                return super().executemany(sql, rows)
        changed = 0
        super().executemany(sql, ())
        for row in rows:
            with self._as_contact(sql):
                super().executemany(sql, [row])
            changed += super().rowcount
        self._rows_of_many = changed
        return self

    @property
    def rowcount(self) -> int:
        """The number of rows that the last `execute` or `executemany` has changed."""
        return super().rowcount if self._rows_of_many is None else self._rows_of_many

    def executescript(self, sql: str, /) -> Any:
        """Execute several statements. In a watched call, each one is a contact."""
        if current_monitor() is None or not isinstance(sql, str):
            return super().executescript(sql)
        for number, statement_sql in enumerate(_statements(sql)):
            with self._as_contact(statement_sql):
                # `executescript` commits first, and outside a transaction `execute` may begin one.
                if number == 0 or not self.connection.in_transaction:
                    super().executescript(statement_sql)
                else:
                    super().execute(statement_sql).fetchall()
        return self

    def _as_contact(self, sql: str) -> AbstractContextManager[None]:
        self._rows_of_many = None
        return _as_contact(self.connection, sql)


class PausingConnection(sqlite3.Connection):
    """A connection whose statements and commits are contacts."""

    def cursor(self, factory: Any = sqlite3.Cursor) -> Any:
        """Return a cursor whose statements are contacts."""
        return super().cursor(_combined(factory, Cursor) if isinstance(factory, type) else factory)

    def execute(self, sql: str, parameters: Any = (), /) -> Any:
        """Execute a statement."""
        return PausingConnection.cursor(self).execute(sql, parameters)

    def executemany(self, sql: str, rows: Any, /) -> Any:
        """Execute a statement for each row."""
        return PausingConnection.cursor(self).executemany(sql, rows)

    def executescript(self, sql: str, /) -> Any:
        """Execute several statements."""
        return PausingConnection.cursor(self).executescript(sql)

    def commit(self) -> None:
        """Commit the transaction, if there is one."""
        with _as_contact(self, "COMMIT") if self.in_transaction else nullcontext():
            super().commit()

    def __exit__(self, kind: Any, error: Any, traceback: Any, /) -> Any:
        if kind is None and self.in_transaction:
            try:
                # The original would commit without calling the method.
                PausingConnection.commit(self)
            except BaseException:
                self.rollback()
                raise
            return False
        return super().__exit__(kind, error, traceback)


def open_transactions(monitor: CallMonitor) -> list[sqlite3.Connection]:
    """Return the connections of a call that are in a transaction."""
    found = []
    for connection in monitor.databases:
        with suppress(sqlite3.Error):  # it is closed
            if connection.in_transaction:
                found.append(connection)
    return found


@contextmanager
def _as_contact(connection: sqlite3.Connection, sql: object) -> Iterator[None]:
    """Report the contacts of the statement that the `with` block runs."""
    monitor = _report_contact(connection, sql, "before")
    if monitor is None or not monitor.is_delivery:
        yield
        return
    was_in_transaction = connection.in_transaction
    changes = connection.total_changes
    with nullcontext() if is_in_loop() else monitor.in_statement():
        yield
    # What follows a commit may be an effect that is no contact, such as the call of a mock.
    has_written = was_in_transaction or connection.total_changes != changes
    if has_written and not connection.in_transaction:
        _report_contact(connection, sql, "after")


def _report_contact(connection: sqlite3.Connection, sql: object, when: str) -> CallMonitor | None:
    if current_monitor() is None or not isinstance(connection, PausingConnection):
        return None
    request = statement(str(sql))
    try:
        monitor = contact(Contact.SQLITE, request.signature, lambda: f"{when} {request.show()}")
    except Killed:
        # A `finally` block could commit without a statement, by setting `isolation_level`.
        _roll_back(ref(connection))
        raise
    if monitor is not None:
        monitor.databases.add(connection)
        # The reference is weak, so that a connection is still closed when the code drops it.
        monitor.at_death.callback(_roll_back, ref(connection))
    return monitor


def _roll_back(reference: ref[sqlite3.Connection]) -> None:
    """Undo the open transaction of a killed call, as the death of its process would."""
    with suppress(sqlite3.Error):  # it is closed
        if (connection := reference()) is not None:
            connection.rollback()
