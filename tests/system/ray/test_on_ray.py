"""The command line on a real cluster of two nodes, which lose workers and are lost."""

from __future__ import annotations

import json
import os
import re
import secrets
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack
from importlib.util import find_spec
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

import pytest

if find_spec("ray") is None or sys.platform != "linux":
    pytest.skip("needs Ray, and Linux", allow_module_level=True)

from tests.system.robustness.decoys import Decoys, installed, needs_decoys
from tests.unit.engines.native.cluster.same import ROOT, timeless

from .network import LOOPBACK
from .nodes import PATIENT_MODELCHECK, Nodes, agent_ports, kill, ray_command

pytestmark = [pytest.mark.nightly, pytest.mark.xdist_group("ray")]

TWO_PHASE = "benchmarks/search/models/twophase.model {} --symmetry off"
CLUSTER = "--cluster auto --hand-over 5000"

_started: list[subprocess.Popen[str]] = []


@pytest.fixture(scope="module")
def nodes() -> Iterator[Nodes]:
    with Nodes(2) as made:
        yield made


@pytest.fixture(autouse=True)
def no_search_outlives_its_test() -> Iterator[None]:
    """A search that hangs would keep the cluster's processors, and fail all later tests."""
    yield
    while _started:
        _started.pop().kill()


def start(call: str) -> subprocess.Popen[str]:
    command = [sys.executable, "-m", "modelcheck", "check", *call.split(), "--format", "json"]
    pipes: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    _started.append(subprocess.Popen(command, cwd=ROOT, text=True, **pipes))
    return _started[-1]


def taken_over(call: str) -> subprocess.Popen[str]:
    """The process, when the workers have begun."""
    process = start(call)
    assert process.stderr is not None
    assert any(" over at depth" in line for line in iter(process.stderr.readline, ""))
    return process


def result(process: subprocess.Popen[str]) -> tuple[dict[str, Any], str]:
    """The check without what was measured, and the standard error."""
    out, errors = process.communicate(timeout=300)
    assert process.returncode == 0, out + errors
    return timeless(json.loads(out)["files"][0]["checks"][0]), errors


def test_a_malformed_address_is_refused_for_a_small_check_too() -> None:
    process = start("fencing/fenced_leader fenced --cluster nonsense")
    assert '"no-cluster"' in process.communicate()[0] and process.returncode == 2


@pytest.mark.usefixtures("nodes")
def test_histories_and_traces_are_those_of_one_machine() -> None:
    call = "registers/quorums repairs_later"
    assert result(taken_over(f"{call} --cluster auto --hand-over 1"))[0] == result(start(call))[0]


@needs_decoys
@pytest.mark.usefixtures("nodes")
def test_no_process_of_a_cluster_loads_from_the_current_directory(
    here: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    decoys = Decoys(tmp_path_factory.mktemp("decoys"))
    decoys.plant(here)
    call = "check fencing/fenced_leader fenced --cluster auto --hand-over 1"
    done = subprocess.run([installed("modelcheck"), *call.split()], capture_output=True, text=True)
    assert decoys.loaded() == []
    assert done.returncode == 0 and " over at depth" in done.stderr, done.stdout + done.stderr


@pytest.mark.usefixtures("nodes", "interruptible")
def test_an_interrupted_search_goes_on_without_the_cluster(tmp_path: Path) -> None:
    call = f"{TWO_PHASE.format('n9')} --checkpoint {tmp_path}"
    process = taken_over(f"{call} {CLUSTER}")
    while len(list(tmp_path.glob("*/states-*"))) < 3 and process.poll() is None:
        time.sleep(0.01)
    process.send_signal(signal.SIGINT)
    out, _ = process.communicate(timeout=60)
    assert process.returncode == 130
    assert json.loads(out)["files"][0]["checks"][0]["verdict"] == "undecided"
    assert "resuming from the checkpoint" in result(start(call))[1]


# Twelve losses give every combination of the two kinds below at least twice.
TWELVE_SEARCHES = [pytest.mark.release, pytest.mark.timeout(1800)]


@pytest.mark.parametrize(
    ("check", "losses"), [("n8", 2), pytest.param("n9", 12, marks=TWELVE_SEARCHES)]
)
def test_a_loss_at_a_random_moment_changes_nothing(
    check: str, losses: int, nodes: Nodes, tmp_path: Path
) -> None:
    """Of a worker or a whole node, with and without a checkpoint. Other checkers have the counts.

    A kill that the search does not meet any more does not count.
    """
    call, random = f"{TWO_PHASE.format(check)} {CLUSTER}", Random(losses)
    process, began = taken_over(call), time.monotonic()
    straight, seconds = result(process)[0], time.monotonic() - began
    while losses:
        saves = f"--checkpoint {tmp_path}/{random.random()}" if losses % 4 < 2 else ""
        process = taken_over(f"{call} {saves}")
        time.sleep(random.uniform(0, seconds))
        whole_node = losses % 3 == 1
        nodes.kill_node() if whole_node else nodes.kill_worker()
        said, errors = result(process)
        assert said == straight
        if whole_node:
            nodes.add_node()
        if "all machines resume from depth" in errors:
            losses -= 1
        else:
            seconds *= 0.8


@pytest.mark.release
def test_the_lines_for_virtual_machines_start_a_cluster(tmp_path: Path) -> None:
    """With a token in the home folder, on another port, and with less memory."""
    page = (ROOT / "docs/how-to/cluster.md").read_text("utf-8").partition("### Virtual machines")[2]
    head, other, check = page.split("```")[1].splitlines()[1:]
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = str(free.getsockname()[1])
    (tmp_path / ".ray").mkdir()
    (tmp_path / ".ray/auth_token").write_text(secrets.token_hex(32), "ascii")
    environment = {key: value for key, value in os.environ.items() if not key.startswith("RAY_")}
    replaced = {
        "6379": port,
        "HEAD": "127.0.0.1",
        "4000000000": "100000000 --block --num-cpus=1 --min-worker-port=0 --max-worker-port=0",
        "FILE CHECK": "fencing/fenced_leader fenced --hand-over 1",
        "/shared": str(tmp_path),
    }

    def words(line: str) -> list[str]:
        name, *rest = re.sub("|".join(replaced), lambda found: replaced[found[0]], line).split()
        if name == "ray":
            return [*ray_command(LOOPBACK), *rest, *agent_ports()]
        assert name == "modelcheck"
        return [sys.executable, "-c", PATIENT_MODELCHECK, *rest]

    with ExitStack() as stack:
        short = stack.enter_context(TemporaryDirectory(dir="/tmp", ignore_cleanup_errors=True))
        environment |= {"HOME": str(tmp_path), "RAY_TMPDIR": short, "PYTHONUNBUFFERED": "1"}
        how: dict[str, Any] = {"env": environment, "stdout": subprocess.PIPE, "text": True}
        for line in (head, other):
            node = subprocess.Popen(
                words(line), stdin=subprocess.PIPE, start_new_session=True, **how
            )
            stack.callback(kill, node)
            assert any("Ray runtime started" in said for said in node.stdout or ())
        environment["RAY_ADDRESS"] = f"127.0.0.1:{port}"  # other tests run a cluster too
        done = subprocess.run(words(check), stderr=subprocess.STDOUT, timeout=500, **how)
    assert done.returncode == 0 and "with 2 machines" in done.stdout, done.stdout
