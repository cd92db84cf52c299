"""The kernel is compiled while files are read, and no thread is left that would prevent a fork."""

from __future__ import annotations

import subprocess
import sys
import threading

import pytest

from modelcheck.engines.native import warm_up
from modelcheck.engines.native.compiler import BadIR


@pytest.mark.filterwarnings("error")
def test_the_kernel_is_compiled_beside_the_block_and_its_errors_are_left_to_the_search(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    together = threading.Barrier(2, timeout=60)

    def failing(part: str) -> bytes:
        together.wait()
        raise BadIR(part)

    monkeypatch.setattr(warm_up, "kernel_code", failing)
    with warm_up.compiling_kernel():
        together.wait()
    assert "kernel" not in [each.name for each in threading.enumerate()]


INTERRUPTED = """
import signal, threading, time
from modelcheck.engines.native import warm_up

def slow(part):
    time.sleep(0.2)
    signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
    threading.main_thread().join()
    time.sleep(0.5)
    print("compiled")

signal.signal(signal.SIGINT, signal.default_int_handler)
warm_up.kernel_code = slow
with warm_up.compiling_kernel():
    pass
"""


@pytest.mark.skipif(sys.platform == "win32", reason="sends a signal to a thread")
def test_an_interrupted_process_does_not_exit_while_it_compiles() -> None:
    command = [sys.executable, "-c", INTERRUPTED]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert done.stdout == "compiled\n"
