"""No command loads code from the current directory, which in CI is an untrusted checkout."""

from __future__ import annotations

import os
import re
import shlex
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import pytest

from modelcheck.frontends.cli import program
from tests.command import run
from tests.markers import nightly_if
from tests.system.cli.test_every_status import CHILD, GUARD_LINE, MODELS
from tests.system.deciding.repository import edited
from tests.system.editors.client import started
from tests.unit.checking.traps.designs import wedged

from .decoys import Decoys, installed, needs_decoys

pytestmark = needs_decoys

LINES = {
    "new": {"new lease": 0},
    "check": {
        "check right.model": 0,
        "check right.model known.model -j 2 --html report --junit out.xml --cache results": 0,
        "check wedged.model": 1,  # the solver explains the hang
        "check m.model --base HEAD": 1,  # Git finds the edit
        "check right.model --watch": 130,
    },
    "trace": {"trace known.model --svg out.svg": 0},
    "tour": {"tour 1.1": 0},
    "browse": {"browse known.model": 130},
    "why-not": {"why-not known.model small up": 0},
    "explain": {"explain syntax": 0},
    "audit": {f"audit right.model -j 2 --line {GUARD_LINE} --larger 0": 0},
    "simulate": {"simulate known.model": 0},
    "prove": {"prove right.model": 0, "prove known.model --bounded 3": 0},
    "matrix": {"matrix right.model -j 2": 0},
    "drive": {f"drive right.model small -- {shlex.quote(sys.executable)} -P adapter.py 2": 0},
    "conform": {
        "conform right.model small log.jsonl": 0,
        "conform right.model small log.jsonl --map own/mapping.py:event": 0,
    },
    "record": {"record known.model": 0},
    "replay": {"replay recorded": 0},
    "format": {"format right.model": 0},
    "list": {"list right.model": 0},
    "lsp": {"lsp": 0},
}
"""For each command, the command lines to try and their exit codes."""

IN_CI = "prove right.model"
"""On a terminal, it has a progress bar, Z3 in two processes, and LLVM."""


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> Decoys:
    return Decoys(tmp_path_factory.mktemp("decoys"))


@pytest.fixture
def decoys(built: Decoys, here: Path, monkeypatch: pytest.MonkeyPatch) -> Decoys:
    """The decoys, in a current directory that also has the inputs of the commands."""
    files = {f"{name}.model": text for name, text in MODELS.items()} | {
        "wedged.model": wedged(),
        "adapter.py": CHILD,
        "log.jsonl": '{"step": "up"}\n',
        "own/mapping.py": "def event(record):\n    return record\n",
    }
    Path("own").mkdir()
    for name, text in files.items():
        Path(name).write_text(text, "utf-8")
    built.plant(here)
    monkeypatch.delenv("PYTHONSAFEPATH", raising=False)
    monkeypatch.setenv("BROWSER", "true")
    return built


def finished(command: list[str], *, on_terminal: bool = False) -> tuple[int, str]:
    """Return a command's exit code and output, once it and all its children have ended.

    A command that waits for Ctrl-C is ended, after the page that it offers has been fetched.
    """
    ours, theirs = os.openpty() if on_terminal else os.pipe()
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=theirs, stderr=theirs)
    os.close(theirs)
    output = b""
    is_stopped = False
    try:
        while more := _read(ours):
            output += more
            if b"Ctrl-C" in output and not is_stopped:
                for address in re.findall(r"http://127\.0\.0\.1:\S+", output.decode()):
                    build_opener(ProxyHandler({})).open(address).close()
                is_stopped = True
                process.send_signal(signal.SIGINT)
        return process.wait(), output.decode()
    finally:
        os.close(ours)
        process.kill()


def _read(descriptor: int) -> bytes:
    with suppress(OSError):  # the end of a terminal's output is an error
        return os.read(descriptor, 1 << 16)
    return b""


def test_every_command_has_a_line_to_try() -> None:
    assert {name for name, lines in LINES.items() if lines} == set(program.commands)


@pytest.mark.usefixtures("interruptible")
@pytest.mark.parametrize(
    "on_terminal", [True, pytest.param(False, marks=pytest.mark.nightly)], ids=["terminal", "pipe"]
)
@pytest.mark.parametrize(
    "line",
    nightly_if(IN_CI.__ne__, [line for name in program.commands for line in LINES.get(name, ())]),
    ids=lambda line: line.partition(" -- ")[0],
)
def test_a_command_loads_no_decoy(decoys: Decoys, here: Path, line: str, on_terminal: bool) -> None:
    words = shlex.split(line)
    if "recorded" in words:
        assert run("record", "known.model", "--into", "recorded").code == 0
    if "--base" in words:
        edited(here)
    code, output = finished([installed("modelcheck"), *words], on_terminal=on_terminal)
    assert decoys.loaded() == []
    assert code == LINES[words[0]][line], output


@pytest.mark.nightly
def test_git_is_not_taken_from_a_relative_entry_of_the_path(
    decoys: Decoys, here: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    edited(here)
    monkeypatch.setenv("PATH", ".", prepend=os.pathsep)
    code, output = finished([installed("modelcheck"), "check", "m.model", "--base", "HEAD"])
    assert decoys.loaded() == []
    assert code == 1 and "no-base" in output, output


@pytest.mark.nightly
def test_a_proof_in_an_editor_loads_no_decoy(decoys: Decoys, here: Path) -> None:
    path = here / "right.model"
    with started(here, [installed("modelcheck")]) as editor:
        editor.write(path, MODELS["right"])
        for lens in editor.ask("codeLens", path):
            editor.wait(editor.click(lens.command))
        titles = [lens.command.title for lens in editor.ask("codeLens", path)]
    assert decoys.loaded() == []
    assert "PASS proved" in titles


@pytest.mark.nightly
def test_the_pytest_plugin_loads_no_decoy(decoys: Decoys, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    code, output = finished([installed("pytest"), "-v", "right.model"], on_terminal=True)
    assert decoys.loaded() == []
    assert code == 0 and "Always" in output, output


_OWN_PROGRAM = """
import builtins
import modelcheck
from modelcheck.engines.native import background_compile

names = set(vars(builtins))
assert modelcheck.check("right.model") and modelcheck.prove("right.model")
assert set(vars(builtins)) == names
assert background_compile.object_code_in_subprocess("", 1, 1 << 30)  # as for a large model
"""


@pytest.mark.nightly
def test_the_functions_and_the_compiler_load_no_decoy(decoys: Decoys) -> None:
    Path("own/program.py").write_text(_OWN_PROGRAM, "utf-8")
    code, output = finished([sys.executable, "own/program.py"], on_terminal=True)
    assert decoys.loaded() == []
    assert code == 0, output


def test_a_decoy_records_that_it_was_loaded(decoys: Decoys, here: Path) -> None:
    finished([sys.executable, "socket.py"])
    finished([sys.executable, "-P", "-c", "import ctypes; ctypes.CDLL('./libz3.so')"])
    finished(["./git"])
    assert decoys.loaded() == [str(here / "socket.py"), "a native library", "git"]
