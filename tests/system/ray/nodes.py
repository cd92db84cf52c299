"""A real Ray cluster on this machine, for tests."""

from __future__ import annotations

import os
import random
import secrets
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from unittest.mock import patch

import psutil

from modelcheck.engines.native.cluster.ray_exchange import disconnect

from .network import LOOPBACK, Host

_RAY = """
import os, sys, threading
threading.Thread(target=lambda: (os.read(0, 1), os.killpg(0, 9)), daemon=True).start()
os.environ["RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER"] = "1"
from ray._private import services
from ray.scripts.scripts import main

# Ray would find its address by connecting a socket to a public DNS server. The processes that it
# starts do not ask if the variable is 0, which this process has already read.
address = sys.argv.pop(1)
services.node_ip_address_from_perspective = lambda *_: address
os.environ["RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER"] = "0"
# Even without a dashboard and usage statistics, this server asks the clouds' metadata services.
services.start_api_server = lambda *_, **__: (None, None)

# `ray start` does not tell the raylet this one of the agents' ports: see `agent_ports`.
port = [word for word in sys.argv if word.startswith("--dashboard-agent-listen-port=")]
start = services.start_ray_process
def start_with_port(command, kind, **options):
    return start(command + port if kind == "raylet" else command, kind, **options)
services.start_ray_process = start_with_port
main()
"""
_SETTINGS = {
    "RAY_USAGE_STATS_ENABLED": "0",
    "RAY_worker_niceness": "0",
    # A killed node refuses at once; one that is only slow has time to answer.
    "RAY_health_check_initial_delay_ms": "0",
    "RAY_health_check_period_ms": "400",
    "RAY_health_check_failure_threshold": "4",
    # A busy machine starts processes slowly.
    "RAY_gcs_server_port_wait_time_s": "300",
    "RAY_agent_register_timeout_ms": "300000",
    "RAY_worker_register_timeout_seconds": "300",
    "PYTHONUNBUFFERED": "1",
}
_OPTIONS = (
    *("--block", f"--object-store-memory={150 << 20}"),
    *("--min-worker-port=0", "--max-worker-port=0", "--include-log-monitor=false"),
)
_AGENTS = ("dashboard-agent-grpc", "dashboard-agent-listen", "metrics-export", "runtime-env-agent")
_ATTEMPTS = 4
"""How often a node is started. Ray gives up after 30 s, and has no setting for that."""

PATIENT_MODELCHECK = """
import runpy
from modelcheck.engines.native.cluster import ray_exchange
ray_exchange.CONNECT_SECONDS = ray_exchange.START_SECONDS = 600.0
runpy.run_module("modelcheck", run_name="__main__")
"""
"""The command, with timeouts that a busy machine does not exceed."""


def ray_command(host: Host) -> list[str]:
    """Return the words for `ray` on a host, changed so that it contacts nothing but the cluster.

    It ends with its standard input, together with its process group, even if the tests are killed.
    """
    return [*host.prefix, sys.executable, "-c", _RAY, host.address]


def agent_ports() -> list[str]:
    """Return options of `ray start` that give each of a node's agents a free port.

    Otherwise the node aborts if an agent is slow to start and to report the port that it chose.
    """
    free: list[int] = []
    # Linux assigns ports from 32768 up by itself, and might take one before the agent has started.
    for port in random.SystemRandom().sample(range(20_000, 32_768), 100):
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            free.append(port)
    return [f"--{agent}-port={free.pop()}" for agent in _AGENTS]


class Nodes:
    """A head with `head_cpus`, and `count` nodes with `cpus` each. Any thread may call.

    The head runs on the host `head`, and the nodes on the host `others`.

    While it lasts, `environment` is part of `os.environ`. Nodes import what this process can.

    address      HOST:PORT
    environment  the variables that a process needs to join, with `auto` too
    """

    def __init__(
        self,
        count: int,
        cpus: int = 1,
        *,
        token: bool = True,
        head: Host = LOOPBACK,
        head_cpus: int = 0,
        others: Host = LOOPBACK,
    ) -> None:
        self._count, self._cpus = count, cpus
        self._head_host = head
        self._head_cpus = head_cpus
        self._others = others
        self._nodes: list[subprocess.Popen[bytes]] = []
        self._starting = threading.Lock()
        with socket.create_server(("127.0.0.1", 0)) as free:
            self._port = free.getsockname()[1]
        self.address = f"{head.address}:{self._port}"
        self.environment = {
            "RAY_ADDRESS": self.address,
            "RAY_AUTH_MODE": "token" if token else "disabled",
            "RAY_AUTH_TOKEN": secrets.token_hex(32),
        }

    def __enter__(self) -> Nodes:
        with ExitStack() as self._stack:
            # Not pytest's folder: the path of a socket must be short.
            folder = tempfile.TemporaryDirectory(dir="/tmp", ignore_cleanup_errors=True)
            self._folder = self._stack.enter_context(folder)
            self._stack.enter_context(patch.dict(os.environ, self.environment))
            self._stack.callback(disconnect)
            head = ("--head", f"--port={self._port}", "--include-dashboard=false", "--no-monitor")
            self._head = self._start(self._head_host, self._head_cpus, *head)
            for _ in range(self._count):
                self.add_node()
            self._stack = self._stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def add_node(self) -> None:
        """Returns when the cluster has it."""
        self._nodes.append(self._start(self._others, self._cpus, f"--address={self.address}"))

    def workers(self) -> list[psutil.Process]:
        """The processes of our actors."""
        found = []
        for process in [each for node in self._nodes[:] for each in _family(node)]:
            with suppress(psutil.Error):
                if "".join(process.cmdline()).startswith("ray::ModelcheckActor"):
                    found.append(process)
        return found

    def kill_worker(self) -> bool:
        """SIGKILL to any one of our actors; whether there was one."""
        with suppress(IndexError, psutil.NoSuchProcess):
            random.choice(self.workers()).kill()
            return True
        return False

    def kill_node(self) -> None:
        """SIGKILL to all processes of any one node but the head."""
        kill(self._nodes.pop(random.randrange(len(self._nodes))))

    def kill_head(self) -> None:
        kill(self._head)

    def _start(self, host: Host, cpus: int, *options: str) -> subprocess.Popen[bytes]:
        """One at a time: two nodes that start together take the same names for their sockets."""
        path = os.pathsep.join(map(os.path.abspath, sys.path))
        own = _SETTINGS | {"RAY_TMPDIR": self._folder, "PYTHONPATH": path}
        command = [*ray_command(host), "start", *_OPTIONS, *options]
        command += [f"--node-ip-address={host.address}", f"--num-cpus={cpus}"]
        with self._starting, tempfile.NamedTemporaryFile(dir=self._folder) as log:
            for _ in range(_ATTEMPTS):
                node = subprocess.Popen(
                    [*command, *agent_ports()],
                    stdin=subprocess.PIPE,
                    stdout=log,
                    stderr=log,
                    cwd=self._folder,
                    env=os.environ | self.environment | own,
                    start_new_session=True,
                )
                self._stack.callback(kill, node)
                if _has_started(node, Path(log.name)):
                    return node
                kill(node)
            raise AssertionError(Path(log.name).read_text("utf-8"))


def _has_started(node: subprocess.Popen[bytes], log: Path) -> bool:
    """Wait until a node has started or given up. Only the timeout of the test limits that."""
    while "Ray runtime started" not in log.read_text("utf-8"):
        # Not `poll`, after which `kill` would spare the processes that the node has left behind.
        if psutil.Process(node.pid).status() == psutil.STATUS_ZOMBIE:
            return False
        time.sleep(0.05)
    return True


def _family(node: subprocess.Popen[bytes]) -> list[psutil.Process]:
    with suppress(psutil.NoSuchProcess):
        return list(psutil.Process(node.pid).children(recursive=True))
    return []


def kill(node: subprocess.Popen[bytes]) -> None:
    """SIGKILL to a node and all that it has started."""
    if node.returncode is None:
        family = _family(node)  # workers have process groups of their own
        with suppress(ProcessLookupError):
            os.killpg(node.pid, signal.SIGKILL)
        for process in family:
            with suppress(psutil.NoSuchProcess):
                process.kill()
        node.communicate()
