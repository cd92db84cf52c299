"""The code that the examples for Kafka, Flink and Spark share, as far as it needs no Java."""

from __future__ import annotations

import socket
from contextlib import closing, nullcontext
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from examples.spark_query.reproduction import Reproduction
from examples.spark_query.study import TIE
from examples.support import tie_command
from examples.support.cache import InstallError, cached
from examples.support.gates import Gate
from examples.support.ties import Tie


def calling(gate: Gate, line: bytes) -> socket.socket:
    caller = socket.socket(socket.AF_UNIX)
    caller.connect(str(gate.path))
    caller.sendall(line)
    return caller


def test_a_call_at_a_gate_waits_for_its_answer() -> None:
    with closing(Gate()) as gate, calling(gate, b"commit 3 -1 t1\n") as caller:
        call = gate.next()
        assert (call.name, call.arguments) == ("commit", (3, -1, "t1"))
        call.fail()
        assert caller.recv(16) == b"fail"
    assert not gate.path.parent.exists()


def test_a_call_that_was_cut_short_is_no_call() -> None:
    with closing(Gate()) as gate:
        calling(gate, b"commit 1").close()  # it may have been "commit 12"
        assert gate.poll(0) is None


def test_a_download_that_fails_leaves_nothing_in_the_cache(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail_halfway(target: Path) -> None:
        target.mkdir()
        raise InstallError("no network")

    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    with pytest.raises(InstallError):
        cached("jars", fail_halfway)
    assert list(tmp_path.glob("*/*")) == []


@pytest.mark.parametrize(("tool", "advice"), [("java", "a JDK"), ("mvn", "Maven")])
def test_a_command_says_which_tool_is_missing(
    tool: str,
    advice: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    tie = Tie(tmp_path, "release", "model", "check", "proof", (tool,), pytest.fail, {}, {})
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr("sys.argv", ["example", "record"])
    assert tie_command.main(tie) == 2
    assert capsys.readouterr().err.startswith(f"error: {advice} is not installed")


def test_an_engine_that_does_not_start_is_an_error_and_not_a_verdict(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    class Broken(Reproduction):
        def __init__(self) -> None:
            raise RuntimeError("java did not start")

    engine = SimpleNamespace(adapter=lambda *_: (Broken, ()))
    tie = replace(TIE, tools=(), start=lambda: nullcontext(engine))
    monkeypatch.setattr("sys.argv", ["example", "reproduce", "defaults", "--control"])
    assert tie_command.main(tie) == 2
    assert "java did not start" in capsys.readouterr().err
