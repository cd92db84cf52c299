"""An Exchange on a Ray cluster. Importing this raises ImportError if Ray is not installed.

Ray takes over the process that connects: it prints, replaces signal handlers, blocks for minutes,
and exits with code 1 when the head is gone. So a child process connects: `ray_driver`.
"""

from __future__ import annotations

import atexit
import json
import os
import pickle
import re
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from importlib.util import find_spec
from multiprocessing import Pipe
from typing import Any

from modelcheck.engines.native.cluster.exchange import Lost, NoCluster, Tick, WorkerContext
from modelcheck.support.cache import code_digest

if find_spec("ray") is None:
    raise ModuleNotFoundError("No module named 'ray'", name="ray")

CONNECT_SECONDS = 10.0
"""The timeout for connecting to the cluster's head."""
START_SECONDS = 60.0
"""The timeout for a node with processors to appear, and for busy processors to become free."""
_TICK_SECONDS = 0.1


class RayExchange:
    """An `Exchange` that runs one worker on each node of a Ray cluster that has processors.

    address  HOST:PORT, or `auto`: the cluster of this program's own `ray.init`, or else that of
             RAY_ADDRESS, or else the one that runs on this machine. Raises NoCluster

    A worker's exception is raised once all workers have finished the call. An exception from `tick`
    or `answer` is raised at once, and stops all workers. `answer` runs in the waiting thread.
    """

    def __init__(self, address: str) -> None:
        _cluster(address)  # rejects a malformed address before any search
        self._address = address
        self._driver: _Driver | None = None

    def start(
        self, make: Callable[[WorkerContext], object], answer: Callable[[Any], Any], tick: Tick
    ) -> Sequence[str]:
        """Connect to Ray if needed, start new workers, and return their machines' names."""
        self.close()
        self._answer = answer
        address, runtime_env = _cluster(self._address)
        self._driver = _idle.pop(address, None)
        if self._driver is None or self._driver.process.poll() is not None:
            self._driver = _Driver(address)
            try:
                self._request(tick, "connect", address, runtime_env, CONNECT_SECONDS)
            except NoCluster:
                self._driver.end()
                raise
        names: list[str] = self._request(tick, "start", code_digest(), START_SECONDS)
        self._run("make", "", [(make,)] * len(names), tick)
        return names

    def call(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        """Call a method on every Ray worker, each with its own arguments; return the results."""
        return self._run("call", method, arguments, tick)

    def turn(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        """Call a method on every Ray worker, passing data directly from worker to worker."""
        return self._run("turn", method, arguments, tick)

    def close(self) -> None:
        """Stop all workers, and keep the connection to Ray for the next search."""
        driver = self._driver
        self._driver = None
        if driver is not None:
            with suppress(OSError):
                driver.pipe.send(("close", ()))
            if _idle.setdefault(driver.address, driver) is not driver:
                driver.end()

    def _run(
        self, kind: str, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick
    ) -> list[Any]:
        distinct = {id(argument): argument for own in arguments for argument in own}
        pickled = {key: pickle.dumps(argument) for key, argument in distinct.items()}
        packed = [[pickled[id(argument)] for argument in own] for own in arguments]
        return list(map(_result, self._request(tick, "run", kind, method, packed)))

    def _request(self, tick: Tick, name: str, *arguments: object) -> Any:
        """Call a method of `ray_driver.Driver` in the child process, and return its result.

        The child replies with `("result", value)` or `("error", exception)`. Before that it may
        send any number of `("query", pickle)` for its workers, and waits for the answer to each.
        """
        driver = self._driver
        if driver is None or driver.pipe.closed:
            raise Lost("the workers have ended")
        try:
            driver.send((name, arguments))
            due = 0.0
            while True:
                if time.monotonic() >= due:
                    tick()
                    due = time.monotonic() + _TICK_SECONDS
                if driver.pipe.poll(_TICK_SECONDS):
                    kind, content = driver.receive()
                    if kind != "query":
                        break
                    driver.send(pickle.dumps(self._answer(pickle.loads(content))))
        except BaseException:
            driver.end()
            raise
        if kind == "error":
            raise content
        return content


class _Driver:
    """A handle on the child process that talks to Ray. Ray stops the workers when it exits."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.pipe, theirs = Pipe()
        with theirs:
            self.process = subprocess.Popen(
                [sys.executable, "-P", "-m", f"{__package__}.ray_driver", str(os.getpid())],
                stdin=theirs.fileno(),
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                env=driver_environment(address),
                start_new_session=True,
            )

    def send(self, message: object) -> None:
        """Send a message to the child process, ignoring a broken pipe."""
        with suppress(OSError):  # `receive` reports the broken pipe
            self.pipe.send(message)

    def receive(self) -> Any:
        """Wait for the child process's next message. Raises NoCluster if it has exited."""
        try:
            return self.pipe.recv()
        except EOFError, OSError:
            raise NoCluster(
                "the connection to the cluster was lost",
                "`ray status` shows whether its head and this machine's node are still running",
            ) from None

    def end(self) -> None:
        """Kill the child process, and wait for it to exit."""
        self.pipe.close()
        self.process.kill()
        self.process.wait()


def driver_environment(address: str) -> dict[str, str]:
    """Return the environment variables of the child process that connects to `address`."""
    environment = os.environ | {
        "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path)),
        "RAY_ADDRESS": address,
        "RAY_USAGE_STATS_ENABLED": "0",
        # Otherwise Ray reads 127.0.0.1 as the address that this machine has in the network.
        "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0",
        # Under `uv run`, Ray would upload the current directory, which the child changes to `/`.
        "RAY_ENABLE_UV_RUN_RUNTIME_ENV": "0",
    }
    environment.pop("RAY_RUNTIME_ENV_HOOK", None)  # it can name the same hook, or one like it
    environment.setdefault("RAY_gcs_rpc_server_reconnect_timeout_s", "20")  # for a lost head
    if environment.get("RAY_AUTH_MODE", "").lower() != "disabled":
        environment["RAY_AUTH_MODE"] = "token"
    return environment


_idle: dict[str, _Driver] = {}
"""Connections that wait for the next search, by address."""


@atexit.register
def disconnect() -> None:
    """Close the idle connections to Ray clusters. The next `start` connects again."""
    while _idle:
        _idle.popitem()[1].end()


def _cluster(address: str) -> tuple[str, dict[str, Any]]:
    """The address for Ray, and the runtime environment of the workers. Raises NoCluster."""
    ray = sys.modules.get("ray")
    runtime_env = {}
    if ray is not None and ray.is_initialized():
        context = ray.get_runtime_context()
        if address in ("auto", context.gcs_address):
            address = context.gcs_address
            runtime_env = json.loads(context.get_runtime_env_string())
    if address == "auto":
        address = os.environ.get("RAY_ADDRESS") or address
    if not re.fullmatch(r"auto|[^/\s]+:\d+", address):
        raise NoCluster(
            f"`{address}` is neither `auto` nor the HOST:PORT of a cluster's head",
            "run modelcheck on a machine of the cluster: ray:// and http:// do not work",
        )
    return address, runtime_env


def _result(outcome: bytes) -> Any:
    result, error = pickle.loads(outcome)
    if error is not None:
        raise error
    return result
