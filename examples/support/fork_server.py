"""The other end of `Launcher`: loads a module, and forks a process for each socket it is sent.

Standard input is a socket to the launcher. It is closed however the launcher's process ends, and
the server then kills its whole process group, including the processes that are paused.
"""

import importlib
import marshal
import os
import signal
import socket
import traceback
from contextlib import nullcontext, suppress
from multiprocessing.connection import Connection

import examples.support.processes  # noqa: F401  (adapters import it, so load it before forking)
from examples.support.events import logging_to


def serve_object(connection: Connection) -> None:
    """Create the object of the first request, and apply each later request to it."""
    connection.send(os.getpid())
    instance = None
    while True:
        request = connection.recv()
        try:
            if instance is None:
                cls, arguments = request
                instance = cls(*arguments)
                answer = None, ""
            else:
                answer = request(instance), ""
        except Exception as error:
            answer = repr(error), traceback.format_exc()
        connection.send(answer)


def serve_launcher(launcher: socket.socket) -> None:
    """Load the launcher's version of the module, and fork until the launcher is gone."""
    with Connection(os.dup(launcher.fileno())) as connection:
        name, code, log = connection.recv()
        exec(marshal.loads(code), vars(importlib.import_module(name)))
        connection.send("ready")
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # the kernel reaps the children
    with logging_to(log) if log else nullcontext():
        while descriptors := socket.recv_fds(launcher, 1, 1)[1]:
            if os.fork() == 0:
                try:
                    with suppress(EOFError, ConnectionError):
                        serve_object(Connection(descriptors[0]))
                finally:
                    os._exit(0)
            os.close(descriptors[0])


if __name__ == "__main__":
    try:
        serve_launcher(socket.socket(fileno=0))
    except Exception:
        traceback.print_exc()
    finally:
        os.killpg(os.getpid(), signal.SIGKILL)
