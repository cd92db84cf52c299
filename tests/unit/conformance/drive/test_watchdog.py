"""A call that cannot be interrupted ends the process, with its place, also under pytest."""

from __future__ import annotations

import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs POSIX signals")

TEST = """
import ctypes, pathlib, signal, subprocess, threading
import modelcheck
from modelcheck.conformance.drive import watchdog

class Adapter:
    release = None
    def observe(self):
        return {{"service.holder": None}}
    def acquire(self, c):
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
        signal.setitimer(signal.ITIMER_REAL, 0)
        watchdog.{limit} = 0
        {statement}

def test_it():
    {setup}
    modelcheck.drive("example.model", "correct", Adapter, timeout=2)
"""


def hang(lock: Path, limit: str, statement: str, setup: str = "") -> str:
    text = TEST.format(limit=limit, statement=statement, setup=setup)
    (lock.parent / "test_hang.py").write_text(text, "utf-8")
    command = [sys.executable, "-m", "pytest", "-q", "test_hang.py"]
    done = subprocess.run(command, cwd=lock.parent, capture_output=True, text=True, timeout=120)
    assert done.returncode == 1
    return done.stderr


@pytest.mark.slow
def test_the_diagnostic_is_shown_and_servers_are_stopped(lock: Path) -> None:
    setup = 'pathlib.Path("pid").write_text(str(subprocess.Popen(["sleep", "100"]).pid))'
    errors = hang(lock, "EXIT_SECONDS", "threading.Event().wait()", setup)
    assert "error[adapter-timeout]: `Adapter.acquire` did not return within 2 s" in errors
    assert "test_hang.py:14" in errors
    with suppress(psutil.NoSuchProcess):
        server = psutil.Process(int((lock.parent / "pid").read_text("utf-8")))
        assert server.status() == psutil.STATUS_ZOMBIE


@pytest.mark.slow
def test_c_code_that_holds_the_interpreter_lock_is_ended_too(lock: Path) -> None:
    setup = "watchdog.LAST_RESORT_SECONDS = 1"
    errors = hang(lock, "EXIT_SECONDS", "ctypes.PyDLL(None).sleep(1000)", setup)
    assert 'test_hang.py", line 14 in acquire' in errors
