"""Runs modelcheck with time limits that count processor time, so that load changes no verdict.

    python -m benchmarks.proofs.cpu_clock prove FILE -j 1 --seconds 60

This patches the package. Use it only in a process that does nothing else, and with one thread.
"""

from __future__ import annotations

import time
from math import inf
from threading import Thread
from typing import Any

import z3

from modelcheck.model.deadline import Deadline
from modelcheck.solver import interruptible, queries

_POLL_SECONDS = 0.05


def install() -> None:
    """Replace the clock of every deadline, and Z3's own timeout, which counts wall time."""
    Deadline.__init__.__kwdefaults__ = {"clock": time.process_time}
    queries.set_timeout = _set_timeout
    interruptible.check = _check


def _set_timeout(solver: Any, seconds: float | None) -> None:
    solver.processor_seconds = inf if seconds is None else seconds


def _check(solver: Any, *assumptions: Any, cancelled: object = None) -> Any:
    solver.set(ctrl_c=False)
    end = time.process_time() + getattr(solver, "processor_seconds", inf)
    answers = []
    thread = Thread(target=lambda: answers.append(solver.check(*assumptions)), daemon=True)
    thread.start()
    while thread.is_alive():
        thread.join(_POLL_SECONDS)
        if thread.is_alive() and time.process_time() > end:
            solver.interrupt()
    return answers[0] if answers else z3.unknown


if __name__ == "__main__":
    install()
    # The command's own deadline is made on import, and must get the new clock too.
    from modelcheck.cli import main
    from modelcheck.commands.interruption import interruption

    interruption._clock = time.process_time
    main()
