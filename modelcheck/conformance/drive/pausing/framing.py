"""Cuts the bytes that a client sends through the proxy into requests.

A call can be paused before each request, and these points must not depend on how TCP splits data.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from modelcheck.conformance.drive.pausing import postgres
from modelcheck.conformance.drive.pausing.wire import ServerRequest, message, statement


class Piece(NamedTuple):
    """Bytes to pass on to the server.

    request  None if the bytes only set the connection up or end it
    """

    data: bytes
    request: ServerRequest | None


class Framing:
    """Reads the client's side of one connection.

    Only the statements of a PostgreSQL session count as requests. The rest depends on whether a
    pool has an idle connection, and on what the driver has prepared before. The bytes of any other
    protocol are passed on as they come.
    """

    def __init__(self) -> None:
        self._is_postgres: bool | None = None
        self._unsent = b""
        self._prepared: dict[bytes, bytes] = {}

    def feed(self, data: bytes) -> Iterator[Piece]:
        """Yield the pieces that new bytes complete."""
        self._unsent += data
        while self._unsent and (piece := self._next_piece()) is not None:
            self._unsent = self._unsent[len(piece.data) :]
            yield piece

    def _next_piece(self) -> Piece | None:
        data = self._unsent
        if self._is_postgres is None:
            if (length := postgres.opening_length(data)) is None:
                return None
            # After a special request the start-up follows, unless the server agrees to encrypt.
            if not postgres.is_special_request(opening := data[:length]):
                self._is_postgres = b"user\0" in opening
            if self._is_postgres is not False:
                return Piece(opening, None)
        if not self._is_postgres:
            return Piece(data, message(data))
        if (length := postgres.request_length(data)) is None:
            return None
        request = data[:length]
        statements = list(postgres.statements(postgres.messages(request), self._prepared))
        return Piece(request, statement("; ".join(statements)) if statements else None)
