"""What Python 3.14 and a hardened system do differently does not crash or mislead a command."""

from __future__ import annotations

import multiprocessing
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.command import run

LIGHT = """\
protocol Light

state
  lamp
    lit: bool = false

action turn_on
  when not lamp.lit
  lamp.lit := true

stops when lamp.lit

check small
  expect holds
"""

# Without `from __future__ import annotations`, which would turn the annotations into text.
ONLY_FOR_TYPE_CHECKERS = """\
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Hashable, Mapping
"""

WEBHOOK = """
import modelcheck

class Webhook:
    redelivered = ("shipped",)

    def __init__(self):
        self.done = set()

    def shipped(self, w: Hashable) -> None:
        self.done.add(work())

    def observe(self):
        return {"done": sorted(self.done)}
"""

IN_A_POOL = """
import multiprocessing, sys
from concurrent.futures import ProcessPoolExecutor

def work():
    with ProcessPoolExecutor(1, multiprocessing.get_context(sys.argv[1])) as pool:
        return pool.submit(abs, -7).result()

if __name__ == "__main__":
    print(modelcheck.drive(Webhook))
"""

WITHOUT_EXECUTABLE_MEMORY = """\
import ctypes, os, sys

PR_SET_MDWE, REFUSE_EXEC_GAIN = 65, 1  # what systemd's MemoryDenyWriteExecute sets
if ctypes.CDLL(None).prctl(PR_SET_MDWE, REFUSE_EXEC_GAIN, 0, 0, 0) != 0:
    sys.exit(77)
os.execv(sys.executable, [sys.executable, "-m", "modelcheck", *sys.argv[1:]])
"""


def python(script: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    Path("script.py").write_text(script, "utf-8")
    return subprocess.run(
        [sys.executable, "script.py", *arguments],
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
        capture_output=True,
        text=True,
    )


@pytest.mark.parametrize("path", ["", ", path: Hashable"])
def test_the_annotations_of_a_mapping_function_are_not_evaluated(here, path):
    Path("light.model").write_text(LIGHT, "utf-8")
    Path("log.jsonl").write_text('{"what": "turn_on"}\n', "utf-8")
    function = f"def events(record: Mapping{path}):\n    return {{'step': record['what']}}\n"
    Path("events.py").write_text(ONLY_FOR_TYPE_CHECKERS + function, "utf-8")
    ran = run("conform", "light.model", "small", "log.jsonl", "--map", "events.py:events")
    assert ran.code == 0, ran.both


@pytest.mark.nightly
def test_the_annotations_of_an_adapter_are_not_evaluated(here):
    rest = "def work():\n    modelcheck.pause()\n    return 7\nprint(modelcheck.drive(Webhook))"
    done = python(ONLY_FOR_TYPE_CHECKERS + WEBHOOK + rest)
    assert done.stdout.startswith("PASS"), done.stdout + done.stderr


@pytest.mark.nightly
@pytest.mark.parametrize("method", multiprocessing.get_all_start_methods())
def test_the_process_pool_of_a_handler_is_one_contact_and_no_bypass(here, method):
    done = python(ONLY_FOR_TYPE_CHECKERS + WEBHOOK + IN_A_POOL, method)
    assert done.stdout.startswith("PASS"), done.stdout + done.stderr
    assert "paused at 1 contact" in done.stdout
    assert "assumed: the work of a child process is atomic (shipped)" in done.stdout


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="it asks Linux to forbid the memory")
def test_without_executable_memory_a_check_is_undecided_and_the_advice_works(here):
    Path("light.model").write_text(LIGHT, "utf-8")
    done = python(WITHOUT_EXECUTABLE_MEMORY, "check", "light.model")
    if done.returncode == 77:
        pytest.skip("Linux before 6.3 cannot forbid it")
    assert done.returncode == 3 and "forbids executable memory" in done.stdout + done.stderr
    advised = python(WITHOUT_EXECUTABLE_MEMORY, "check", "light.model", "--engine", "reference")
    assert advised.returncode == 0, advised.stdout + advised.stderr
