"""Calls of Z3 that a signal or another thread can end.

Python runs signal handlers only between its own instructions, so SIGTERM would wait for a call of
Z3 to return. The call therefore runs in a thread of its own while the caller waits.
"""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future, wait
from threading import Thread
from typing import Any

from modelcheck.callbacks import never

_POLL_SECONDS = 0.05


def check(solver: Any, *assumptions: Any, cancelled: Callable[[], bool] = never) -> Any:
    """Run `solver.check(*assumptions)`, and return z3.sat, z3.unsat or z3.unknown.

    cancelled  once it returns true, the solver is stopped and the answer is z3.unknown

    If a signal handler raises an exception meanwhile, the solver is stopped before the exception
    is passed on.
    """
    # Z3's own handler would swallow Ctrl-C, and report it only as the reason for `unknown`.
    solver.set(ctrl_c=False)
    answer: Future[Any] = Future()

    def run() -> None:
        if not answer.set_running_or_notify_cancel():
            return
        try:
            answer.set_result(solver.check(*assumptions))
        except BaseException as error:
            answer.set_exception(error)

    try:
        Thread(target=run, daemon=True).start()
        while not wait([answer], _POLL_SECONDS).done:
            if cancelled():
                solver.interrupt()
    finally:
        # An interrupt is lost if it arrives before Z3 has begun, so it is repeated.
        while not (answer.done() or answer.cancel()):
            solver.interrupt()
            wait([answer], _POLL_SECONDS)
    return answer.result()
