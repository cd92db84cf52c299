"""Ctrl-C while the solver works ends the call, and reaches the program as KeyboardInterrupt."""

from __future__ import annotations

import os
import signal
import subprocess
import sys

import pytest

HARD = """
import ctypes, os, z3
from modelcheck.engines.solver.queries import Incremental, ProofOptions, ask, build_query
left, right = z3.BitVecs("left right", 96)
small = [z3.And(z3.ULT(1, each), z3.ULT(each, 1 << 50)) for each in (left, right)]
factors = z3.And(left * right == 0xFEDCBA9876543210ABCDEF12345, *small)
solver = Incremental(ProofOptions(seconds=300))
solver.add(factors)
try:
    print("ready", flush=True)
    {asks}
except (KeyboardInterrupt, ctypes.ArgumentError) as error:  # ctypes wraps one that meets a call
    print(repr(error), flush=True)
    os._exit(0)
"""
"""Seeks the factors of a number of 96 bits, which nobody finds within minutes."""


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="signals as POSIX has them")
@pytest.mark.parametrize(
    "asks",
    [
        "solver.check()",
        "ask(build_query('a step', 'Small', 1, [factors]), ProofOptions(seconds=300))",
    ],
    ids=["incremental", "whole"],
)
def test_an_interruption_of_the_solver_is_one_of_the_program(
    asks: str, interruptible: None
) -> None:
    process = subprocess.Popen(
        [sys.executable, "-c", HARD.format(asks=asks)],
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    assert process.stdout is not None
    assert process.stdout.readline() == "ready\n"
    for _ in range(60):
        try:
            out, err = process.communicate(timeout=1)
            break
        except subprocess.TimeoutExpired:
            process.send_signal(signal.SIGINT)
    else:
        process.kill()
        pytest.fail("it works on")
    assert "KeyboardInterrupt" in out, err
