"""The command line on two Ray nodes that have their own IP addresses and network namespaces.

They share the processors, the file system and the host name. All else goes over the cable.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import pytest

if find_spec("ray") is None or sys.platform != "linux":
    pytest.skip("needs Ray, and Linux", allow_module_level=True)

from benchmarks.search.instances import MODELS
from tests.unit.engines.native.cluster.same import ROOT, timeless

from .network import LOOPBACK, Host, two_hosts, unavailable
from .nodes import PATIENT_MODELCHECK, Nodes

pytestmark = [pytest.mark.release, pytest.mark.xdist_group("ray"), pytest.mark.timeout(1800)]

CLUSTER = ("--cluster", "auto", "--hand-over", "5000")


@pytest.fixture
def hosts() -> Iterator[tuple[Host, Host]]:
    if os.geteuid() != 0:
        pytest.skip("only root can make network namespaces")
    if reason := unavailable():
        is_required = "ip" in os.environ.get("REQUIRED_SERVERS", "").split()
        (pytest.fail if is_required else pytest.skip)(reason)
    with two_hosts() as made:
        yield made


@pytest.fixture
def nodes(hosts: tuple[Host, Host]) -> Iterator[Nodes]:
    """A head that also searches, and one more node, as in the guide for virtual machines."""
    with Nodes(1, head=hosts[0], head_cpus=1, others=hosts[1]) as made:
        yield made


@contextmanager
def searching(host: Host, check: str, *options: str) -> Iterator[subprocess.Popen[str]]:
    """Start a search of all states of two-phase commit, which goes on after a violation."""
    command = [*host.prefix, sys.executable, "-c", PATIENT_MODELCHECK, "check"]
    command += [str(MODELS / "twophase.model"), check, *options]
    command += ["--symmetry", "off", "--hunt", "off", "--keep-going", "--format", "json", "--stats"]
    pipes: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with subprocess.Popen(command, cwd=ROOT, text=True, **pipes) as process:
        try:
            yield process
        finally:
            process.kill()


def result(process: subprocess.Popen[str]) -> tuple[dict[str, Any], str]:
    """Return the JSON of the check, and the standard error."""
    out, errors = process.communicate()
    assert process.returncode == 0, out + errors
    return json.loads(out)["files"][0]["checks"][0], errors


def has_the_counts_and_the_trace_of_one_machine(check: dict[str, Any], steps: int) -> None:
    """`steps` is the length of the shortest trace that the other checkers have found."""
    with searching(LOOPBACK, check["name"]) as process:
        alone, _ = result(process)
    assert timeless(check) == timeless(alone)
    assert check["complete"]
    (violated,) = (each for each in check["properties"] if each["name"] == "Consistent")
    assert violated["steps"] == steps and violated["trace"]


def test_an_address_beyond_the_cable_has_no_route(hosts: tuple[Host, Host]) -> None:
    """Connecting a UDP socket only looks the route up. It sends nothing."""
    connect = "import socket; socket.socket(type=socket.SOCK_DGRAM).connect(('192.0.2.200', 9))"
    for host in hosts:
        assert len(host.run("ip", "route").splitlines()) == 1
        with pytest.raises(RuntimeError, match="Network is unreachable"):
            host.run(sys.executable, "-c", connect)
        assert host.unroutable() > 0


@pytest.mark.usefixtures("nodes")
def test_counts_and_traces_are_those_of_one_machine(hosts: tuple[Host, Host]) -> None:
    head, other = hosts
    with searching(head, "n8_bug", *CLUSTER) as process:
        check, errors = result(process)
    has_the_counts_and_the_trace_of_one_machine(check, 17)
    machines = check["stats"]["machines"]
    assert machines["count"] == 2 and "resume" not in errors
    assert 0 < machines["sent"] < head.bytes_sent() + other.bytes_sent()
    assert (head.unroutable(), other.unroutable()) == (0, 0)


def test_the_head_finishes_a_search_whose_other_node_is_unplugged_and_killed(
    hosts: tuple[Host, Host], nodes: Nodes, tmp_path: Path
) -> None:
    head, other = hosts
    with searching(head, "n8_bug", *CLUSTER, "--checkpoint", str(tmp_path)) as process:
        # The command and each of the two workers write a file, from their first level on.
        while sum(each.stat().st_size > 0 for each in tmp_path.glob("*/states-*")) < 3:
            assert process.poll() is None, process.communicate()
            time.sleep(0.01)
        process.send_signal(signal.SIGSTOP)  # the search must not end before the node does
        other.unplug()
        nodes.kill_node()
        process.send_signal(signal.SIGCONT)
        check, errors = result(process)
    has_the_counts_and_the_trace_of_one_machine(check, 17)
    assert "with 2 machines" in errors and "all machines resume from depth" in errors
    assert check["stats"]["machines"]["count"] == 1
