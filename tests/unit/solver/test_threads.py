"""Only one thread at a time uses Z3's main context.

Two threads in one context corrupt its memory, but crash the process only now and then. So these
tests watch which thread makes each call, instead of waiting for a crash.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Any

import pytest
import z3

from modelcheck.results.query_subject import BaseCase
from modelcheck.solver.memory import Memory
from modelcheck.solver.queries import ProofOptions, Query, ask_all, build_query
from modelcheck.solver.strategies import GROUPS, Strategy

from .test_repeatable import only


def threads_in_main_context(monkeypatch: pytest.MonkeyPatch) -> set[threading.Thread]:
    """Return a set that gets each thread that calls Z3 in its main context from now on.

    Z3's bindings check for an error after each call. The exception is the release of an object,
    which any thread may do.
    """
    threads = set()
    main_context = z3.main_ctx().ref().value
    check_error = z3.z3core.Elementaries.Check

    def recording(function: Any, context: Any) -> None:
        if context.value == main_context:
            threads.add(threading.current_thread())
        check_error(function, context)

    monkeypatch.setattr(z3.z3core.Elementaries, "Check", recording)
    return threads


def contradiction() -> Query:
    """An unsatisfiable query with a quantifier that can be rewritten to an ordered sort."""
    ballot, promised = z3.Ints("ballot promised")
    voted = z3.Function("voted", z3.IntSort(), z3.BoolSort())
    is_bounded = z3.ForAll([ballot], z3.Implies(voted(ballot), ballot <= promised))
    return build_query(BaseCase(), "Promise", 0, [is_bounded, voted(promised + 1)])


@pytest.mark.parametrize(
    "memory",
    [lambda: None, Memory, lambda: Memory(is_kept=True)],
    ids=["no memory", "memory", "kept memory"],
)
@pytest.mark.parametrize("kind", ["default", "order", "simple", "light"])
def test_the_workers_stay_out_of_the_main_context(
    kind: str, memory: Callable[[], Memory | None], monkeypatch: pytest.MonkeyPatch
) -> None:
    flags: dict[str, Any] = {} if kind == "default" else {kind: True}
    only(monkeypatch, quick=[Strategy(100_000, {}, **flags)])
    threads = threads_in_main_context(monkeypatch)
    ((_, answer),) = ask_all([contradiction()], ProofOptions(threads=2, memory=memory()))
    assert answer.strategy == GROUPS["quick"][0], "a worker has proved the query"
    assert threads == {threading.current_thread()}
