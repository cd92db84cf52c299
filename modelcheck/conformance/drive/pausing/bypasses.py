"""Finds the connections that a call uses although it cannot be paused at them.

These are connections to a server that do not lead through a proxy, and those to SQLite that are
older than the hooks. Hooks see Python code connect and send. `sockets.py` finds the connections of
drivers in C, but only on Linux does it see whether they are used.

The driver calls `attribute_to("put")` before a call, `poll` while it waits, and
`attribute_to(None)` afterwards. At the end of the test, `by_action` may give
`{"put": ["127.0.0.1:5432"]}`.
"""

from __future__ import annotations

import gc
import math
import os
import socket
import sqlite3
import ssl
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from modelcheck.conformance.drive.pausing.patches import MethodPatch
from modelcheck.conformance.drive.pausing.proxy import THREAD_NAME, Proxy
from modelcheck.conformance.drive.pausing.sockets import (
    DESCRIPTORS,
    LinuxSockets,
    connected_servers,
)

OLD_SQLITE = "an SQLite connection from before the test"

_SHORTEST_POLL_SECONDS = 0.001
_POLL_SHARE = 0.1
"""Polls are this share of a call's duration apart, or a blocked call would cost thousands."""

_PROXY_HOSTS = ("127.0.0.1", "::ffff:127.0.0.1", "localhost", "::1", "0.0.0.0", "")
"""What a client connects to on its way to a proxy. For `localhost` it may try `::1` first."""

_NAME_SERVICES = ("/run/nscd/", "/run/systemd/")
"""The C library asks the servers in these folders for the names of hosts and users."""

_SENDING = {socket.socket: ("send", "sendall", "sendmsg"), ssl.SSLSocket: ("send", "write")}


class _ConnectionUse(NamedTuple):
    """A connection that an action has used. `peer` is a host and a port, or a text."""

    action: str
    peer: Any
    inode: int | None = None


class Bypasses:
    """Attributes the traffic of this process to the action that is running. Always call `close`.

    sees_all  false if the traffic of drivers in C cannot be seen
    """

    def __init__(self, proxies: Mapping[str, Proxy]) -> None:
        self._proxies = proxies
        self._action: str | None = None
        self._since = 0.0
        self._uses: set[_ConnectionUse] = set()
        self._possible_uses: set[_ConnectionUse] = set()
        self._servers: set[tuple[str, int]] = set()
        self._sockets = LinuxSockets() if os.path.isdir(DESCRIPTORS) else None
        self.sees_all = self._sockets is not None
        # An instance refers to its class. The hooks create instances of a subclass.
        referrers = gc.get_referrers(sqlite3.Connection)
        self._databases = [
            referrer for referrer in referrers if type(referrer) is sqlite3.Connection
        ]
        self._changes = self._count_changes()

    def patches(self) -> Iterator[MethodPatch]:
        """Yield the replacements that note where Python code connects and sends to."""
        for name in "connect", "connect_ex":
            connect = getattr(socket.socket, name)
            yield MethodPatch(socket.socket, name, self._noting_connect(connect))
        for owner, names in _SENDING.items():
            for name in names:
                if hasattr(owner, name):  # Windows has no `sendmsg`
                    yield MethodPatch(owner, name, self._noting_send(getattr(owner, name)))

    def attribute_to(self, action: str | None) -> None:
        """Count the traffic from now on as that of an action; None to disregard it."""
        self._since = time.monotonic()
        if action != self._action:
            self.poll()
            self._action = action

    def poll(self) -> None:
        """Look at the open connections during a call, which may close them before it returns."""
        used = [] if self._sockets is None else self._sockets.used()
        self._servers = connected_servers() if self._sockets is None else self._sockets.servers
        before = self._changes
        self._changes = self._count_changes()
        if self._action is not None:
            self._uses.update(
                _ConnectionUse(self._action, open_socket.peer, open_socket.inode)
                for open_socket in used
            )
            if not self.sees_all:
                self._possible_uses.update(_ConnectionUse(self._action, s) for s in self._servers)
            if self._changes > before:
                self._uses.add(_ConnectionUse(self._action, OLD_SQLITE))

    @property
    def poll_seconds(self) -> float:
        """The time until the next `poll` is due; infinite if no action is running."""
        seconds = max(_SHORTEST_POLL_SECONDS, _POLL_SHARE * (time.monotonic() - self._since))
        return math.inf if self._action is None else seconds

    def by_action(self) -> dict[str, list[str]]:
        """Return what each action has used, each as "host:port", a path, or `OLD_SQLITE`."""
        return self._without_proxy(list(self._uses))

    def possible_by_action(self) -> dict[str, list[str]]:
        """Return the servers that a driver in C may have used during each action, unnoticed.

        One that has a proxy is left out, because `observe` is meant to connect to it directly.
        """
        proxied = {_normalised(*address) for p in self._proxies.values() for address in p.addresses}
        uses = (use for use in self._possible_uses if _normalised(*use.peer) not in proxied)
        return self._without_proxy(uses)

    def close(self) -> None:
        """Stop watching."""
        self._action = None
        if self._sockets is not None:
            self._sockets.close()

    def _without_proxy(self, uses: Iterable[_ConnectionUse]) -> dict[str, list[str]]:
        proxies = list(self._proxies.values())
        found: dict[str, set[str]] = {}
        for action, peer, inode in uses:
            host, port = peer[:2] if isinstance(peer, tuple) else (os.fsdecode(peer), None)
            # A proxy runs in this process, so both its sides are seen: the client's connection to
            # its `port`, and its own to the server, which is among its `inodes`.
            is_to_proxy = host in _PROXY_HOSTS and any(port == proxy.port for proxy in proxies)
            is_proxied = is_to_proxy or any(inode in proxy.inodes for proxy in proxies)
            if not is_proxied and not _is_of_the_runtime(str(host)):
                found.setdefault(action, set()).add(f"{host}:{port}" if port else host)
        return {action: sorted(found[action]) for action in sorted(found)}

    def _count_changes(self) -> int:
        total = 0
        for database in self._databases:
            with suppress(sqlite3.Error):  # it is closed
                total += database.total_changes
        return total

    def _noting_connect(self, connect: Callable[[socket.socket, Any], Any]) -> Callable[..., Any]:
        def noting(connection: socket.socket, address: Any) -> Any:
            is_own = threading.current_thread().name == THREAD_NAME
            # Windows makes a pair of sockets, such as that of an event loop, by connecting them.
            is_pair = sys._getframe(1).f_code.co_name.endswith("socketpair")
            is_to_server = connection.type == socket.SOCK_STREAM and not is_own and not is_pair
            if is_to_server and (action := self._action) is not None:
                self._uses.add(_ConnectionUse(action, address))
            return connect(connection, address)

        return noting

    def _noting_send(self, send: Callable[..., int | None]) -> Callable[..., int | None]:
        def noting(connection: socket.socket, /, *arguments: Any, **keywords: Any) -> int | None:
            is_own = threading.current_thread().name == THREAD_NAME
            if (action := self._action) and connection.type == socket.SOCK_STREAM and not is_own:
                with suppress(OSError):  # it is not connected, which `send` will report
                    peer = connection.getpeername()
                    # A server in this process sends too: to a client's port, or a nameless socket.
                    if peer[:2] in self._servers if isinstance(peer, tuple) else peer:
                        self._uses.add(_ConnectionUse(action, peer))
            return send(connection, *arguments, **keywords)

        return noting


def _is_of_the_runtime(host: str) -> bool:
    """Return true for a socket that the C library or Python uses for its own purposes."""
    # `multiprocessing` asks its fork server for each new process. No public name has that address.
    # The sockets of its managers, in the same folder, do count: they hold shared state.
    module = sys.modules.get("multiprocessing.forkserver")
    is_fork_server = module is not None and host == module._forkserver._forkserver_address
    return is_fork_server or any(folder in host for folder in _NAME_SERVICES)


def _normalised(host: str, port: int) -> tuple[str, int]:
    return "localhost" if host in _PROXY_HOSTS else host, port
