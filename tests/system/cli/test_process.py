"""The command as a process of its own: how it exits, and what it leaves unloaded."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow


def run_after(before: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run `python -m modelcheck` with the arguments, after the Python code `before`."""
    script = f"{before}\nimport runpy\nrunpy.run_module('modelcheck', run_name='__main__')"
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    environment.pop("PYTHONUNBUFFERED", None)
    command = [sys.executable, "-c", script, *arguments]
    return subprocess.run(command, capture_output=True, text=True, env=environment)


def test_threads_and_exit_handlers_finish_before_the_process_ends() -> None:
    before = """
import atexit, threading
atexit.register(print, "first handler", end="")
atexit.register(print, "second handler")
threading.Thread(target=lambda: (threading.main_thread().join(), print("thread"))).start()
"""
    done = run_after(before, "check", "--no-such-option")
    assert (done.returncode, done.stdout) == (2, "thread\nsecond handler\nfirst handler")


def test_the_objects_of_an_adapter_are_finalised(tmp_path: Path) -> None:
    log = tmp_path / "log"
    before = f"import modelcheck.conformance\nlog = open({str(log)!r}, 'w')\nlog.write('a')"
    assert run_after(before, "--version").returncode == 0
    assert log.read_text("utf-8") == "a"
