"""Runs an object in a real process, so that a test can call it, pause it and kill it.

A test starts hundreds of processes, and Python needs up to 0.2 s to start and import a database
driver. So a `Launcher` loads the implementation once, in a fork server, and forks that.
"""

import marshal
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from multiprocessing.connection import Connection
from operator import methodcaller
from pathlib import Path
from types import ModuleType
from typing import Any, Self

import psutil

from examples.support.bugs import bugs_of


class ProcessDied(Exception):
    """Raised by a call if the process ends before it answers."""


class Process:
    """An object in a process of its own. `process.name(...)` calls the object's method `name`."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._process = psutil.Process(connection.recv())

    def __getattr__(self, name: str) -> Callable[..., Any]:
        return lambda *arguments: self.run(methodcaller(name, *arguments))

    def run(self, function: Callable[[Any], Any]) -> Any:
        """Return `function(object)`, evaluated in the process. Raises ProcessDied, RuntimeError."""
        return self._request(function)

    def kill(self) -> None:
        """Send SIGKILL, and wait until the process has ended. It may have ended already."""
        with suppress(psutil.NoSuchProcess):
            self._process.kill()
        while self._process.is_running():
            time.sleep(0.0005)
        self._connection.close()

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Stop all threads of the process with SIGSTOP, for the length of a `with` block."""
        self._process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self._process.send_signal(signal.SIGCONT)

    def _request(self, request: object) -> Any:
        try:
            self._connection.send(request)
            result, traceback = self._connection.recv()
        except EOFError, ConnectionError:
            raise ProcessDied(f"process {self._process.pid} has ended") from None
        if traceback:
            raise RuntimeError(f"{result}\n\nin process {self._process.pid}:\n{traceback}")
        return result


class Launcher:
    """Starts objects of one module in processes, and kills all of them at the end of `with`.

    bug  the name of an entry in the `bugs.toml` next to the module
    log  the file to which the processes append their steps

    Raises ValueError if the bug is unknown, or does not fit the source.
    """

    def __init__(self, module: ModuleType, bug: str | None = None, log: Path | None = None) -> None:
        path = Path(module.__file__)
        source = path.read_text("utf-8")
        if bug is not None:
            bugs = bugs_of(path.parent)
            if bug not in bugs:
                raise ValueError(f"{path.parent.name} has no bug {bug}; it has {', '.join(bugs)}")
            source = bugs[bug].applied_to(source)
        code = compile(source, path, "exec")  # a syntax error must not count as a bug that is found
        self._socket, theirs = socket.socketpair()
        with theirs:
            self._server = subprocess.Popen(
                [sys.executable, "-m", "examples.support.fork_server"],
                cwd=Path(__file__).parents[2],
                stdin=theirs,
                start_new_session=True,
            )
        with Connection(os.dup(self._socket.fileno())) as connection:
            connection.send((module.__name__, marshal.dumps(code), log and log.absolute()))
            connection.recv()

    def start(self, cls: type, *arguments: object) -> Process:
        """Create `cls(*arguments)` in a new process."""
        ours, theirs = socket.socketpair()
        with theirs:
            socket.send_fds(self._socket, [b"."], [theirs.fileno()])
        process = Process(Connection(ours.detach()))
        process._request((cls, arguments))
        return process

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._socket.close()
        self._server.wait()
