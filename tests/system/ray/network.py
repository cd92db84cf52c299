"""Two network namespaces that are joined by a virtual Ethernet cable, and by nothing else."""

from __future__ import annotations

import json
import os
import secrets
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from attrs import frozen

_DEVICE = "cable"
_ADDRESSES = ("192.0.2.1", "192.0.2.2")
"""RFC 5737 reserves these for examples."""


@frozen
class Host:
    """An IP address, and the words that run a command in its network namespace."""

    address: str
    prefix: tuple[str, ...] = ()

    def run(self, *command: str) -> str:
        """Run a command on this host, and return its output."""
        return _run(*self.prefix, *command)

    def bytes_sent(self) -> int:
        """Return the bytes that this host has sent over the cable."""
        (link,) = json.loads(self.run("ip", "-json", "-statistics", "link", "show", _DEVICE))
        return int(link["stats64"]["tx"]["bytes"])

    def unroutable(self) -> int:
        """Return how often a process has tried to reach an IPv4 address beyond the cable."""
        names, values = self.run("cat", "/proc/net/snmp").splitlines()[:2]
        return int(values.split()[names.split().index("OutNoRoutes")])

    def unplug(self) -> None:
        """Disconnect the cable. The other host gets no answer any more, not even a refusal."""
        self.run("ip", "link", "set", _DEVICE, "down")


LOOPBACK = Host("127.0.0.1")


def unavailable() -> str:
    """Say why this process cannot make network namespaces; return "" if it can."""
    if not (shutil.which("ip") and shutil.which("nsenter")):
        return "ip or nsenter is not installed (Debian: apt install iproute2 util-linux)"
    try:
        with two_hosts():
            return ""
    except RuntimeError as error:
        return f"cannot make network namespaces: {error}"


@contextmanager
def two_hosts() -> Iterator[tuple[Host, Host]]:
    """Make the namespaces, which have no route but that to each other. Raises RuntimeError."""
    with ExitStack() as stack:
        paths = [stack.enter_context(_namespace()) for _ in _ADDRESSES]
        first, second = (
            Host(address, ("nsenter", f"--net={path}"))
            for address, path in zip(_ADDRESSES, paths, strict=True)
        )
        other_end = ("peer", "name", _DEVICE, "netns", paths[1])
        first.run("ip", "link", "add", "name", _DEVICE, "type", "veth", *other_end)
        for host in first, second:
            host.run("ip", "address", "add", f"{host.address}/30", "dev", _DEVICE)
            host.run("ip", "link", "set", _DEVICE, "up")
            host.run("ip", "link", "set", "lo", "up")
        yield first, second


@contextmanager
def _namespace() -> Iterator[str]:
    """Yield the path of a new network namespace.

    Its name is deleted at once, and only an open file keeps it. So the kernel removes it with its
    last process, even if the tests are killed.
    """
    name = f"modelcheck-{secrets.token_hex(8)}"
    _run("ip", "netns", "add", name)
    try:
        descriptor = os.open(f"/var/run/netns/{name}", os.O_RDONLY)
    finally:
        _run("ip", "netns", "delete", name)
    try:
        yield f"/proc/{os.getpid()}/fd/{descriptor}"
    finally:
        os.close(descriptor)


def _run(*command: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"`{' '.join(command)}` failed: {done.stderr.strip()}")
    return done.stdout
