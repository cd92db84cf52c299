"""Helpers for tests that watch or patch what happens in the solver's process."""

from __future__ import annotations

import pytest

from modelcheck.engines.solver.process import server
from modelcheck.engines.solver.process.client import SolverProcess


def solve_in_this_process(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let patches of the rewritings take effect. Only one thread may ask, and no limit applies."""
    solvers = {}

    def call(process, request, *_):
        while process.unused:
            solvers.pop(process.unused.pop(), None)
        return server._reply(request, solvers)

    monkeypatch.setattr(SolverProcess, "call_once", call)


def recorded_calls(monkeypatch: pytest.MonkeyPatch) -> list:
    """Return a list that gets each request from now on, with its reply."""
    calls = []
    call = SolverProcess.call_once

    def recording(process, request, *limits):
        reply = call(process, request, *limits)
        calls.append((request, reply))
        return reply

    monkeypatch.setattr(SolverProcess, "call_once", recording)
    return calls
