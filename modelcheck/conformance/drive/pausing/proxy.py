"""A TCP proxy on a free port of 127.0.0.1, which links each connection to the real server.

The code under test connects to the proxy, so that `drive` can pause a call before a request or a
reply is passed on. The proxy reports both to the `CallMonitor` of the running call, whose methods
block for as long as the call is paused, and may cut the connection to simulate its loss.

    client sends `DEL lock`   monitor.on_request(...)   the server gets the request
    server answers            monitor.on_reply(...)     the client gets the reply

Between the two, PostgreSQL may commit a statement. `commits.py` makes a pause possible there.
"""

from __future__ import annotations

import os
import selectors
import socket
import threading
from collections.abc import Callable
from contextlib import ExitStack, suppress

from modelcheck.conformance.drive.pausing.framing import Framing, Piece
from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.wire import ServerRequest

THREAD_NAME = "drive proxy"

_CHUNK_BYTES = 1 << 16
_CLOSE_SECONDS = 10.0


class _Link:
    """Passes bytes between two sockets, with a thread for each direction, and then closes them.

    A request begins with the first bytes of the client after a reply, and a reply with the first
    bytes of the server after a request. How many pieces follow depends on timing, and is ignored.

    monitor  returns the monitor of the call that is running, if there is one
    """

    def __init__(self, client: socket.socket, monitor: Callable[[], CallMonitor | None]) -> None:
        self._client = client
        self._sockets = [client]
        self._framing = Framing()
        self._monitor = monitor
        # The request that has no reply yet, with its monitor and the count of replies there then.
        self._unanswered: tuple[CallMonitor, ServerRequest, int] | None = None
        self._is_passing = False
        self._is_cut = False
        self._is_stopped = False
        self._server_has_closed = threading.Event()

    @property
    def is_idle(self) -> bool:
        """True if the server has got all that the client has sent, and has begun to answer it."""
        # The three are tested in the order in which data moves, so it cannot slip between them.
        is_busy = _is_readable(self._client) or self._is_passing or self._unanswered is not None
        return not is_busy or self._server_has_closed.is_set()

    def run(self, server: socket.socket) -> None:
        """Pass bytes on until both sides have ended."""
        self._sockets.append(server)
        if self._is_stopped:  # while the server was being connected to
            return
        for sock in self._sockets:
            sock.settimeout(None)
            with suppress(OSError):  # the peer has already gone
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        replies = threading.Thread(
            target=self._pass_replies, args=(server,), name=THREAD_NAME, daemon=True
        )
        replies.start()
        self._pass_requests(server)
        replies.join()

    def cut(self) -> None:
        """End the connection for the server, and for the client once the server has closed it.

        So the server has rolled back by the time that the client sees an error. Otherwise a retry
        would race with the server.
        """
        self._is_cut = True
        _shut_down(self._sockets[-1], socket.SHUT_WR)

    def wait_until_closed(self) -> None:
        """Wait for the server to close a connection that was cut."""
        self._server_has_closed.wait(_CLOSE_SECONDS)

    def stop(self) -> None:
        """Make `run` return, even if it has not begun."""
        self._is_stopped = True
        for sock in self._sockets:
            _shut_down(sock, socket.SHUT_RDWR)

    def _pass_requests(self, server: socket.socket) -> None:
        with suppress(OSError):
            while self._client.recv(1, socket.MSG_PEEK):
                self._is_passing = True
                for piece in self._framing.feed(self._client.recv(_CHUNK_BYTES)):
                    self._pass_request(piece, server)
                self._is_passing = False
        _shut_down(server, socket.SHUT_WR)

    def _pass_request(self, piece: Piece, server: socket.socket) -> None:
        """Report the contacts of a piece, and send it. This blocks while the call is paused."""

        def send(data: bytes) -> None:
            if not self._is_cut:
                server.sendall(data)

        if (monitor := self._monitor()) is None:
            send(piece.data)
            return
        monitor.on_data(piece.data)
        if piece.request is not None:
            self._announce(monitor, piece.request)
        monitor.has_encrypted_commits |= self._framing.is_encrypted_postgres
        commit = piece.commit
        session = self._framing.session
        if commit is None or session is None or self._is_cut:
            send(piece.data)
        elif not commit.can_be_held:
            monitor.unheld_commits.append(commit.request)
            send(piece.data)
        elif monitor.passes_commit(commit.request):
            send(piece.data)
        else:
            session.split(piece.data, commit, send, lambda: monitor.on_commit(self, commit.request))

    def _announce(self, monitor: CallMonitor, request: ServerRequest) -> None:
        """Report a request, unless it continues one of the same call that has no reply yet.

        This blocks while the call is paused, and the link may have been cut when it returns.
        """
        unanswered = self._unanswered  # the thread of the replies may clear it
        if unanswered is None or unanswered[0] is not monitor:
            self._unanswered = None
            monitor.on_request(self, request)
            self._unanswered = monitor, request, monitor.replies

    def _pass_replies(self, server: socket.socket) -> None:
        try:
            while data := server.recv(_CHUNK_BYTES):
                if (session := self._framing.session) is not None:
                    data = session.on_reply(data)
                if not data:
                    continue
                unanswered = self._unanswered
                self._unanswered = None
                if unanswered is not None and not self._is_cut:
                    monitor, request, replies_before = unanswered
                    monitor.on_reply(self, request, replies_before)
                if not self._is_cut:
                    self._client.sendall(data)
        except OSError:
            self._pass_withheld()
            self.stop()
        else:
            self._pass_withheld()
        _shut_down(self._client, socket.SHUT_RDWR if self._is_cut else socket.SHUT_WR)
        self._server_has_closed.set()

    def _pass_withheld(self) -> None:
        """Pass on what PostgreSQL has sent before it closed the connection, such as the reason."""
        rest = b"" if self._framing.session is None else self._framing.session.close()
        if rest and not self._is_cut:
            with suppress(OSError):
                self._client.sendall(rest)


def _is_readable(connection: socket.socket, seconds: float | None = 0) -> bool:
    """Return true if a socket has data or a new connection, or gets one within `seconds`."""
    with suppress(ValueError, OSError), selectors.DefaultSelector() as selector:  # it is closed
        selector.register(connection, selectors.EVENT_READ)
        return bool(selector.select(seconds))
    return False


def _shut_down(connection: socket.socket, how: int) -> None:
    with suppress(OSError):  # it is closed already
        connection.shutdown(how)


_CONNECT_SECONDS = 10.0


class Proxy:
    """A running proxy for one server. The constructor raises OSError.

    monitor          returns the monitor of the call that is running, if there is one
    is_required    true if a test in which nothing connects to it has a gap
    has_connected  true once the server has accepted a connection
    error          a clause that says why an attempt to connect has failed, if one has
    inodes         those of the sockets that it has connected to the server
    addresses      the server's numeric hosts with their port, once a client has connected
    """

    def __init__(
        self,
        server: tuple[str, int],
        monitor: Callable[[], CallMonitor | None],
        *,
        is_required: bool = False,
    ) -> None:
        self.is_required = is_required
        self.has_connected = False
        self.error: str | None = None
        self.inodes: set[int] = set()
        self.addresses: set[tuple[str, int]] = set()
        self._server = server
        self._monitor = monitor
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self._listener.getsockname()[1]
        self._lock = threading.Lock()
        self._is_closed = False
        self._links: dict[_Link, threading.Thread] = {}
        self._acceptor = threading.Thread(target=self._accept, name=THREAD_NAME, daemon=True)
        self._acceptor.start()

    @property
    def is_idle(self) -> bool:
        """True if no request is on its way to the server, or waits for its reply."""
        with self._lock:
            links = (link for link, thread in self._links.items() if thread.is_alive())
            return not _is_readable(self._listener) and all(link.is_idle for link in links)

    def close(self) -> None:
        """End all connections and threads. No monitor may be holding a call."""
        with self._lock:
            self._is_closed = True
            links = dict(self._links)
        with suppress(OSError):  # only a connection wakes the acceptor on every platform
            socket.create_connection(("127.0.0.1", self.port), _CONNECT_SECONDS).close()
        self._acceptor.join(_CONNECT_SECONDS)
        self._listener.close()
        for link, thread in links.items():
            link.stop()
            thread.join(_CONNECT_SECONDS)

    def _accept(self) -> None:
        while _is_readable(self._listener, None):
            with self._lock, suppress(ConnectionError):  # the client has given up
                if self._is_closed:
                    return
                client, _ = self._listener.accept()
                self._links = {k: thread for k, thread in self._links.items() if thread.is_alive()}
                link = _Link(client, self._monitor)
                self._links[link] = threading.Thread(
                    target=self._serve, args=(link, client), name=THREAD_NAME, daemon=True
                )
                self._links[link].start()

    def _serve(self, link: _Link, client: socket.socket) -> None:
        with client:
            try:
                server = self._connect()
            except (OSError, UnicodeError) as error:  # the latter for an impossible host name
                reason = str(getattr(error, "strerror", None) or error).lower()
                self.error = f"cannot reach {self._server[0]}:{self._server[1]}: {reason}"
            else:
                self.has_connected = True
                with server:
                    link.run(server)

    def _connect(self) -> socket.socket:
        """Connect to the first address of the server that answers. Raises OSError, UnicodeError."""
        failure = OSError("the host has no address")
        found = socket.getaddrinfo(*self._server, type=socket.SOCK_STREAM)
        self.addresses = {(str(address[0]), self._server[1]) for *_, address in found}
        for family, *_, address in found:
            try:
                with ExitStack() as on_failure:
                    server = on_failure.enter_context(socket.socket(family))
                    # Before it is connected, or it could be taken for a bypass of the proxy.
                    with suppress(OSError):  # on Windows, a socket is no file
                        self.inodes.add(os.fstat(server.fileno()).st_ino)
                    server.settimeout(_CONNECT_SECONDS)
                    server.connect(address)
                    on_failure.pop_all()
                    return server
            except OSError as error:
                failure = error
        raise failure
