"""However a command ends, its workers, compilers and other child processes end too.

The children in these tests would never end by themselves. They are found by a variable in their
environment, because an orphan has another parent and may have its own process group.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

from tests.forking import start

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux has workers")

MARK = "MODELCHECK_TEST_FOLDER"
PATIENCE_SECONDS = 60

COUNTER = """\
protocol Counter
state
  s
    x: 0..TOP = 0
action add
  when s.x < TOP
  s.x += 1
stops when true
invariant Natural
  s.x >= 0
check a
  expect holds
check b
  expect holds
"""

# Each search starts an optimiser at once, and continues only when it is waiting for that process.
ENDLESS_OPTIMISER = """
import time
from modelcheck.engines.native import budget, tier_up

sys.executable = os.path.abspath("compiler")
tier_up._KERNEL_SECONDS = -1e9
budget.Budget.count_subprocess = lambda *_: open(f"ready {os.getpid()}", "w").close()

def start_job(job, *arguments, original=tier_up._Job.__init__):
    original(job, *arguments)
    while not os.path.exists(f"ready {os.getpid()}"):
        time.sleep(0.01)

tier_up._Job.__init__ = start_job
"""

# It reads a request first, so `drive` has finished starting it.
STUBBORN_ADAPTER = "trap '' TERM; read request; sleep 600 & touch ready; wait"


@pytest.fixture(autouse=True)
def _folder(here: Path, monkeypatch: pytest.MonkeyPatch, interruptible: None) -> Iterator[None]:
    monkeypatch.setenv(MARK, str(here))
    for name, top in (("short", 3), ("endless", 10**12)):
        (here / f"{name}.model").write_text(COUNTER.replace("TOP", str(top)), "utf-8")
    (here / "compiler").write_text("#!/bin/sh\nexec sleep 600\n", "utf-8")
    (here / "compiler").chmod(0o755)
    yield
    for process in running():
        with suppress(psutil.NoSuchProcess):
            process.kill()


def running() -> list[psutil.Process]:
    """Return the processes that this test has started, directly or not."""
    return [
        process
        for process in psutil.process_iter(["environ"])
        if (process.info["environ"] or {}).get(MARK) == os.environ[MARK]
    ]


def wait_until_ready(command: subprocess.Popen[str], count: int = 1) -> None:
    while len(list(Path().glob("ready*"))) < count:
        assert command.poll() is None, command.communicate()
        time.sleep(0.01)


def send(command: subprocess.Popen[str], number: signal.Signals) -> None:
    if number == signal.SIGINT:  # a terminal sends Ctrl-C to the whole process group
        os.killpg(command.pid, number)
    else:
        command.send_signal(number)


def assert_none_is_left(command: subprocess.Popen[str]) -> None:
    with command:
        command.wait()
    end = time.monotonic() + PATIENCE_SECONDS  # a killed process takes a moment to end
    while left := running():
        assert time.monotonic() < end, left
        time.sleep(0.02)


@pytest.mark.nightly
@pytest.mark.parametrize(
    "arguments",
    [
        "check short.model -j2",
        pytest.param("check short.model -j1", marks=pytest.mark.nightly),
        pytest.param("simulate short.model a", marks=pytest.mark.nightly),
        pytest.param("audit short.model a -j2", marks=pytest.mark.nightly),
    ],
)
def test_an_optimiser_does_not_outlive_a_finished_command(arguments: str) -> None:
    command = start(*arguments.split(), before=ENDLESS_OPTIMISER, stdout=subprocess.DEVNULL)
    assert_none_is_left(command)
    assert list(Path().glob("ready*"))
    assert Path("forked").exists() == ("-j2" in arguments)


@pytest.mark.parametrize("workers", [pytest.param(1, marks=pytest.mark.nightly), 2])
@pytest.mark.parametrize(
    "number",
    [
        pytest.param(signal.SIGINT, marks=pytest.mark.nightly),
        pytest.param(signal.SIGTERM, marks=pytest.mark.nightly),
        signal.SIGKILL,
    ],
    ids=lambda number: number.name,
)
def test_a_signal_ends_the_workers_and_optimisers(number: signal.Signals, workers: int) -> None:
    command = start("check", "endless.model", f"-j{workers}", before=ENDLESS_OPTIMISER)
    wait_until_ready(command, workers)
    send(command, number)
    assert_none_is_left(command)


@pytest.mark.nightly
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL], ids=lambda each: each.name)
def test_a_signal_ends_the_workers_of_an_audit(number: signal.Signals) -> None:
    command = start("audit", "endless.model", "a", "-j2", before=ENDLESS_OPTIMISER)
    wait_until_ready(command)
    assert Path("forked").exists()
    send(command, number)
    assert_none_is_left(command)


@pytest.mark.nightly
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL], ids=lambda each: each.name)
def test_a_signal_ends_an_adapter_that_hangs_and_its_children(number: signal.Signals) -> None:
    command = start("drive", "short.model", "a", "--", "sh", "-c", STUBBORN_ADAPTER)
    wait_until_ready(command)
    send(command, number)
    assert_none_is_left(command)


@pytest.mark.nightly
def test_a_check_ends_with_a_language_server_that_is_killed() -> None:
    pytest.importorskip("pygls")
    from modelcheck.frontends.lsp.server import RUN

    server = start("lsp", stdin=subprocess.PIPE)
    assert server.stdin is not None and server.stdout is not None
    path = Path("endless.model").absolute()
    text = path.read_text("utf-8")
    document = {"uri": path.as_uri(), "languageId": "modelcheck", "version": 0, "text": text}
    run = {"command": RUN, "arguments": [path.as_uri(), "a"]}
    for message in (
        {"id": 1, "method": "initialize", "params": {"capabilities": {}}},
        {"method": "textDocument/didOpen", "params": {"textDocument": document}},
        {"id": 2, "method": "workspace/executeCommand", "params": run},
    ):
        body = json.dumps({"jsonrpc": "2.0", **message})
        server.stdin.write(f"Content-Length: {len(body)}\r\n\r\n{body}")
    server.stdin.flush()
    while len(psutil.Process(server.pid).children()) < 2:  # the check and its guard
        time.sleep(0.01)
    server.kill()
    assert_none_is_left(server)
