"""Run the command line in a process of its own, where it forks workers."""

from __future__ import annotations

import re
import subprocess
import sys
from typing import Any

from tests.command import Ran

_PROGRAM = """
import ctypes, math, os, sys
from modelcheck.engines.native import options
from modelcheck.frontends.cli import entry_point

if sys.platform == "linux":  # PR_SET_PDEATHSIG: a failed test must not leave an endless search
    ctypes.CDLL(None).prctl(1, 9)

# As in conftest.py, the speed of the machine must not start random runs.
hunting = options.Hunting(after=math.inf)
options.Hunting = lambda: hunting
# The models of tests are small, but they are run here in order to get workers.
from modelcheck.frontends.commands.parallel import schedule
small_model = schedule._SMALL_MODEL_CHARACTERS
schedule._SMALL_MODEL_CHARACTERS = 0
os.register_at_fork(after_in_parent=lambda: open("forked", "w").close())
{before}
entry_point()
"""


def start(*arguments: str, before: str = "", **streams: Any) -> subprocess.Popen[str]:
    """Start `modelcheck` in a new process group, after the Python code `before`.

    If it forks, it creates the file `forked` in the current directory.
    """
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | streams
    command = [sys.executable, "-c", _PROGRAM.format(before=before), *arguments]
    return subprocess.Popen(command, text=True, start_new_session=True, **streams)


def finish(process: subprocess.Popen[str]) -> Ran:
    """Wait for a command and all its workers, and return its output with the time set to zero."""
    try:
        out, err = process.communicate()
    finally:
        process.kill()
    return Ran(process.returncode, re.sub(r" in [\d,.]+ s\b", " in 0.0 s", out), err or "")


def run_forking(*arguments: str, before: str = "") -> Ran:
    """Run a command to its end: see `start`."""
    return finish(start(*arguments, before=before))
