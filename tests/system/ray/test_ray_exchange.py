"""RayExchange on a real cluster: what it has in common with InProcess, losses and refusals."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from importlib.util import find_spec
from pathlib import Path

import psutil
import pytest

if find_spec("ray") is None or sys.platform != "linux":
    pytest.skip("needs Ray, and Linux", allow_module_level=True)

from modelcheck.engines.native.cluster import ray_exchange
from modelcheck.engines.native.cluster.exchange import Exchange, Lost, NoCluster
from modelcheck.engines.native.cluster.ray_exchange import RayExchange, disconnect
from tests.in_process import InProcess
from tests.unit.engines.native.cluster.toy import Toy, refuse

from .nodes import Nodes

pytestmark = [pytest.mark.nightly, pytest.mark.xdist_group("ray")]

LARGE = 200_000


def idle() -> None:
    pass


def start(exchange: Exchange, answer: Callable[[object], object] = repr) -> list[str]:
    """A node that has just died may be listed for a while."""
    for _ in range(20):
        with suppress(Lost):
            return list(exchange.start(Toy, answer, idle))
    raise AssertionError("the losses do not end")


def refusal(address: str = "auto") -> str:
    """Reason and help, from a new connection."""
    disconnect()
    with pytest.raises(NoCluster) as caught, closing(RayExchange(address)) as exchange:
        start(exchange)
    return "\n".join(caught.value.args)


def eventually(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


@pytest.fixture(scope="module")
def nodes() -> Iterator[Nodes]:
    before = set(psutil.Process().children())
    with Nodes(2) as cluster:
        yield cluster
    assert set(psutil.Process().children()) <= before


@pytest.fixture
def exchange(nodes: Nodes) -> Iterator[RayExchange]:
    with closing(RayExchange(nodes.address)) as made:
        yield made


def conversation(exchange: Exchange) -> list[object]:
    shared = b"x" * LARGE
    heard: list[object] = [len(set(start(exchange))), exchange.call("where", [(), ()], idle)]
    heard.append(exchange.call("echo", [(shared, 0), (None, shared, [1])], idle))
    for size in (1, LARGE, 0, 1):
        heard.append(exchange.turn("send", [(size,), (2 * size,)], idle))
        heard.append(exchange.call("ask", [(range(size % 7 * 9),), (["?"],)], idle))
    for error in (MemoryError("full"), NoCluster("why", "help")):
        with pytest.raises(type(error)) as caught:
            exchange.call("fail", [(None,), (error,)], idle)
        heard.append((caught.type, caught.value.args))
    heard.append(exchange.turn("send", [(1,), (1,)], idle))
    start(exchange)
    heard.append(exchange.turn("send", [(1,), (1,)], idle))
    return heard


def test_workers_say_the_same_as_in_this_process(exchange: RayExchange, nodes: Nodes) -> None:
    assert conversation(exchange) == conversation(InProcess(2))
    first, second = exchange.call("memory", [(), ()], idle)
    assert first > 0 and second > 0 and first + second < psutil.virtual_memory().total
    exchange.close()
    eventually(lambda: not nodes.workers())
    with pytest.raises(MemoryError):
        exchange.start(refuse, repr, idle)


def test_all_listens_on_loopback_only(exchange: RayExchange) -> None:
    start(exchange)
    addresses = set()
    for process in psutil.Process().children(recursive=True):
        with suppress(psutil.NoSuchProcess):
            addresses |= {e.laddr.ip for e in process.net_connections() if e.status == "LISTEN"}
    assert {each.removeprefix("::ffff:") for each in addresses} == {"127.0.0.1"}


def test_what_tick_or_answer_raises_ends_the_wait(exchange: RayExchange, nodes: Nodes) -> None:
    asked: list[object] = []

    def tick() -> None:
        if asked:
            raise KeyboardInterrupt

    start(exchange, asked.append)
    with pytest.raises(KeyboardInterrupt):
        exchange.call("hang", [(), ()], tick)
    exchange.close()
    eventually(lambda: not nodes.workers())
    start(exchange, lambda _: 1 / 0)
    with pytest.raises(ZeroDivisionError):
        exchange.call("hang", [(), ()], idle)


def test_a_search_goes_on_with_the_nodes_that_are_left(exchange: RayExchange, nodes: Nodes) -> None:
    killed: list[bool] = []
    start(exchange, lambda _: killed or killed.append(nodes.kill_worker()))
    with pytest.raises(Lost, match=r"the worker on .+ is gone"):
        exchange.call("hang", [(), ()], idle)
    assert len(start(exchange)) == 2
    exchange.turn("send", [(LARGE,), (LARGE,)], idle)
    nodes.kill_node()
    with pytest.raises(Lost):
        exchange.turn("send", [(1,), (1,)], idle)
    assert len(start(exchange)) == 1
    assert exchange.turn("send", [(1,)], idle) == [[]]
    assert exchange.turn("send", [(1,)], idle) == [[(b"\0\0", 2)]]
    nodes.add_node()
    assert len(start(exchange)) == 2


def test_processors_in_use_and_other_code_are_refused(
    exchange: RayExchange, monkeypatch: pytest.MonkeyPatch
) -> None:
    start(exchange)
    with monkeypatch.context() as patch:
        patch.setattr(ray_exchange, "START_SECONDS", 0.5)
        assert "did not become free" in refusal()
    monkeypatch.setattr(ray_exchange, "code_digest", lambda: "other")
    with pytest.raises(NoCluster, match="differs from the version on this machine"):
        start(exchange)


@pytest.mark.usefixtures("nodes")
def test_a_wrong_or_missing_token_is_refused(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("RAY_AUTH_TOKEN", "wrong")
    assert "token" in refusal()
    monkeypatch.delenv("RAY_AUTH_TOKEN")
    monkeypatch.setenv("HOME", str(tmp_path))
    assert "token" in refusal()
    assert not list(tmp_path.iterdir())


@pytest.mark.usefixtures("nodes")
def test_a_wrong_address_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    for address in ("ray://head:10001", "local", "head"):  # Ray would start a `local` one
        assert "neither `auto` nor" in refusal(address)
    monkeypatch.setattr(ray_exchange, "CONNECT_SECONDS", 0.2)
    assert "no Ray cluster answers at 127.0.0.1:1" in refusal("127.0.0.1:1")


PROGRAM = f"""
import os, ray
from {Toy.__module__} import Toy
from modelcheck.engines.native.cluster.ray_exchange import RayExchange

ray.init(os.environ.pop("RAY_ADDRESS"), logging_level="error", log_to_driver=False)
exchange = RayExchange("auto")
exchange.start(Toy, lambda _: os.kill(os.getpid(), 9), bool)
exchange.call("echo", [(), ()], bool)
exchange.call("hang", [(), ()], bool)
"""


def test_a_program_uses_its_own_cluster_and_takes_its_workers_along(nodes: Nodes) -> None:
    own = {"PYTHONPATH": os.pathsep.join(sys.path), "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0"}
    done = subprocess.run(
        [sys.executable, "-c", PROGRAM], env=os.environ | own, capture_output=True, timeout=120
    )
    assert (done.returncode, done.stdout, done.stderr) == (-signal.SIGKILL, b"", b"")
    eventually(lambda: not nodes.workers())


def test_a_cluster_without_a_token_takes_consent_and_a_lost_head_is_told(
    monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(ray_exchange, "START_SECONDS", 0.1)
    monkeypatch.setenv("RAY_gcs_rpc_server_reconnect_timeout_s", "1")
    with Nodes(0, token=False) as nodes, closing(RayExchange("auto")) as exchange:
        with monkeypatch.context() as patch:
            patch.delenv("RAY_AUTH_MODE")
            assert "RAY_AUTH_MODE=disabled" in refusal()
        assert "no node with processors" in refusal()
        nodes.kill_head()
        monkeypatch.setattr(ray_exchange, "START_SECONDS", 60)
        with pytest.raises(NoCluster, match="the connection to the cluster was lost"):
            start(exchange)
    assert capfd.readouterr() == ("", "")
