"""The local HTTP server of `modelcheck browse`, which requires its secret token and host name.

Threads accept the requests, but the thread that calls `serve` computes every response, one at a
time. So Ctrl-C reaches a running search, and nothing that the search uses needs a lock.
"""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Callable
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from queue import Empty, Queue, SimpleQueue
from select import select
from socket import socket
from threading import Thread
from typing import TypeAlias

Answer: TypeAlias = Callable[[str, str], str | None]
"""A function from route and query string to the response body; None if there is no such page."""

_BETWEEN_LOOKS_SECONDS = 0.1
_WRONG_ADDRESS = "Use the address that modelcheck browse printed"
_OLD_LINK = (
    "The address changes with each start. An old link works again if you put its part from run? "
    "on in place of that part of the new address. To keep a run, press Save on its page"
)


class Server(ThreadingHTTPServer):
    """An HTTP server on 127.0.0.1; port 0 picks a free port. Raises OSError if it cannot listen."""

    def __init__(self, port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), _Handler)
        self.host = f"127.0.0.1:{self.server_port}"
        self.token = secrets.token_urlsafe(24)
        self.address = f"http://{self.host}/{self.token}/"
        # A `SimpleQueue` may wait for ever if its timeout ends before the wait has begun.
        self.requests: Queue[tuple[str, str, socket, SimpleQueue[str | None]]] = Queue()
        self._client: socket | None = None  # of the request that is being answered

    def serve(self, answer: Answer, is_over: Callable[[], bool]) -> None:
        """Answer HTTP requests with `answer` until `is_over()` is true, then stop listening."""
        Thread(target=self.serve_forever, args=(_BETWEEN_LOOKS_SECONDS,), daemon=True).start()
        try:
            while not is_over():
                with contextlib.suppress(Empty):
                    route, query, self._client, reply = self.requests.get(
                        timeout=_BETWEEN_LOOKS_SECONDS
                    )
                    reply.put(answer(route, query))
        finally:
            self.shutdown()
            self.server_close()

    def waiting_routes(self) -> list[str]:
        """Return the routes of the requests that wait until the current one is answered."""
        with self.requests.mutex:
            return [route for route, *_ in self.requests.queue]

    def is_abandoned(self) -> bool:
        """Return true if the browser has closed the connection of the current request."""
        # A browser sends nothing after its request, so only the end of the stream can be read.
        return self._client is not None and bool(select([self._client], [], [], 0)[0])


class _Handler(BaseHTTPRequestHandler):
    server: Server
    timeout = 60

    def handle(self) -> None:
        """Handle a connection, ignoring a client that disconnects."""
        with contextlib.suppress(ConnectionError):  # the tab was closed
            super().handle()

    def do_GET(self) -> None:
        """Authenticate a GET request, queue it for the serving thread, and send the response."""
        path, _, query = self.path.partition("?")
        token, _, route = path.removeprefix("/").partition("/")
        if not self._is_ours(token):
            self.send_error(HTTPStatus.FORBIDDEN, _WRONG_ADDRESS, _OLD_LINK)
            return
        reply: SimpleQueue[str | None] = SimpleQueue()
        self.server.requests.put((route, query, self.connection, reply))
        if (text := reply.get()) is None:
            self.send_error(HTTPStatus.NOT_FOUND)
            return
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Cache-Control", "no-store")
        self.send_header("X-Frame-Options", "DENY")
        self.end_headers()
        self.wfile.write(text.encode(errors="replace"))

    def _is_ours(self, token: str) -> bool:
        return (
            secrets.compare_digest(token.encode(), self.server.token.encode())
            and self.headers["Host"] == self.server.host
            and self.headers["Origin"] in (None, f"http://{self.server.host}")
            and self.headers["Sec-Fetch-Site"] in (None, "none", "same-origin")
        )

    def log_message(self, format: str, *args: object) -> None:
        """Requests are not logged: they hold the token."""
