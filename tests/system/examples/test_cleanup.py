"""The examples leave no process running, however a test ends."""

from __future__ import annotations

import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path
from shutil import rmtree

import psutil
import pytest

from .availability import require
from .catalog import FOLDER

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux's parent-death signal")

# Python would handle a signal that arrives just before a read only when that read returns.
PRELUDE = """
from select import select
def fail_at_end_of_input():
    while not select([0], [], [], 0.1)[0]:
        pass
    raise EOFError
"""

PAUSED_WORKER = """
from examples.sqlite_sink import sink
from examples.support.processes import Launcher
with Launcher(sink) as launcher:
    pause = launcher.start(list).paused()
    pause.__enter__()
    print(flush=True)
    fail_at_end_of_input()
"""

SERVERS = """
from examples.support.servers import running_etcd, running_postgres, running_redis
with running_etcd() as etcd, running_postgres() as postgres, running_redis() as redis:
    postgres.kill()
    postgres.start()
    print(etcd.folder, postgres.folder, redis.folder, flush=True)
    fail_at_end_of_input()
"""

ENDINGS = pytest.mark.parametrize(
    "ending", [None, signal.SIGINT, signal.SIGKILL], ids=["failure", "SIGINT", "SIGKILL"]
)


def end_and_await_descendants(program: str, ending: signal.Signals | None) -> list[str]:
    """End a program once it has printed a line, and return the words of that line."""
    with subprocess.Popen(
        [sys.executable, "-c", PRELUDE + program],
        cwd=FOLDER.parent,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    ) as owner:
        line = owner.stdout.readline()
        descendants = psutil.Process(owner.pid).children(recursive=True)
        if ending is None:
            owner.stdin.close()
        else:
            owner.send_signal(ending)
        owner.wait()
    assert len(descendants) >= 2
    deadline = time.monotonic() + 120
    while survivors := list(filter(is_alive, descendants)):
        if time.monotonic() > deadline:
            for each in survivors:
                each.kill()
            pytest.fail(f"still running: {survivors}")
        time.sleep(0.01)
    return line.split()


def is_alive(process: psutil.Process) -> bool:
    with suppress(psutil.NoSuchProcess):
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    return False


@pytest.mark.ci_cases(1)
@ENDINGS
@pytest.mark.usefixtures("interruptible")
def test_a_paused_process_ends_with_its_launcher(ending: signal.Signals | None) -> None:
    end_and_await_descendants(PAUSED_WORKER, ending)


@pytest.mark.nightly
@ENDINGS
@pytest.mark.usefixtures("interruptible")
def test_the_servers_end_with_the_test(ending: signal.Signals | None) -> None:
    require("etcd", "postgresql", "redis-server")
    folders = end_and_await_descendants(SERVERS, ending)
    assert len(folders) == 3
    for folder in map(Path, folders):
        assert folder.exists() == (ending == signal.SIGKILL)
        rmtree(folder, ignore_errors=True)
