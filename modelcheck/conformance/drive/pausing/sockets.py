"""Lists the connections of this process, including those of drivers that are written in C.

Linux also tells which of them are in use. Other systems only tell which are open.
"""

from __future__ import annotations

import select
import socket
import stat
import sys
from collections.abc import Iterator
from contextlib import suppress
from os import fstat, listdir  # without the hooks, which would double the cost of a poll
from typing import Any, NamedTuple

DESCRIPTORS = "/proc/self/fd"


def connected_servers() -> set[tuple[str, int]]:
    """Return the host and port of each TCP server that this process is connected to."""
    import psutil

    sockets = psutil.Process().net_connections("tcp")
    listening = {sock.laddr.port for sock in sockets if sock.status == psutil.CONN_LISTEN}
    connections = [sock for sock in sockets if sock.status == psutil.CONN_ESTABLISHED]
    outgoing = [connection for connection in connections if connection.laddr.port not in listening]
    # Windows makes a pair of sockets by connecting them to each other. Neither is a server.
    return {c.raddr[:2] for c in outgoing} - {connection.laddr[:2] for connection in outgoing}


class OpenSocket(NamedTuple):
    """A socket of this process.

    local  its own port, or the path of a Unix socket
    peer   the address of the other end; None unless this is a connection to a named socket
    """

    inode: int
    local: object
    peer: Any = None
    is_listening: bool = False


class LinuxSockets:
    """The sockets of this process on Linux, whichever library has opened them.

    servers  as `connected_servers` would have returned at the last call of `used`
    """

    def __init__(self) -> None:
        self.servers: set[tuple[str, int]] = set()
        self._known: dict[int, OpenSocket] = {}
        if sys.platform == "linux":
            self._events = select.epoll()

    def used(self) -> list[OpenSocket]:
        """Return the outgoing connections that were opened or got data since the last call."""
        if sys.platform != "linux":
            return []
        older = self._known
        self._known = {}
        new = []
        for descriptor, inode in _socket_inodes():
            if (open_socket := older.get(descriptor)) is None or open_socket.inode != inode:
                new.append(descriptor)
                open_socket = _inspected(descriptor, inode)
            if open_socket is not None:
                self._known[descriptor] = open_socket
        listening = {
            open_socket.local for open_socket in self._known.values() if open_socket.is_listening
        }
        peers = {d: s.peer for d, s in self._known.items() if s.peer and s.local not in listening}
        self.servers = {peer[:2] for peer in peers.values() if isinstance(peer, tuple)}
        for descriptor in new:
            if descriptor in peers:
                # A connection is always writable. So it is reported once now, and again whenever
                # data has arrived, even if the driver has read that data since.
                with suppress(OSError):  # it has been closed
                    mask = select.EPOLLIN | select.EPOLLOUT | select.EPOLLET
                    self._events.register(descriptor, mask)
        # Another thread may have closed a descriptor and got it again before it was registered, so
        # events can be of any socket. The garbage collector may shut an old one down at any time.
        return [
            self._known[descriptor]
            for descriptor, events in self._events.poll(0)
            if descriptor in peers and (descriptor in new or not events & select.EPOLLHUP)
        ]

    def close(self) -> None:
        """Stop watching."""
        if sys.platform == "linux":
            self._events.close()


def _socket_inodes() -> Iterator[tuple[int, int]]:
    """Yield the descriptor and the inode of each socket."""
    for descriptor in map(int, listdir(DESCRIPTORS)):
        try:
            status = fstat(descriptor)
        except OSError:  # it has been closed
            continue
        if stat.S_ISSOCK(status.st_mode):
            yield descriptor, status.st_ino


def _inspected(descriptor: int, inode: int) -> OpenSocket | None:
    """Return None if a socket is not connected yet, or has been closed meanwhile."""
    found = None
    with suppress(OSError):
        # With this flag, Python leaves the blocking mode of the descriptor as it is.
        sock = socket.socket(-1, socket.SOCK_STREAM | socket.SOCK_NONBLOCK, 0, descriptor)
        try:
            address = sock.getsockname()
            local = address[1] if isinstance(address, tuple) else address
            if sock.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
                found = OpenSocket(inode, local, is_listening=True)
            elif sock.getsockopt(socket.SOL_SOCKET, socket.SO_TYPE) != socket.SOCK_STREAM:
                found = OpenSocket(inode, local)
            else:
                peer = sock.getpeername()
                # The socket may have been connected since its own address was read.
                found = OpenSocket(inode, local, peer) if address == sock.getsockname() else None
        finally:
            sock.detach()
        return found if fstat(descriptor).st_ino == inode else None
    return None
