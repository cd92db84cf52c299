"""Only one thread at a time uses Z3's main context.

Two threads in one context corrupt its memory, but crash the process only now and then. So these
tests watch which thread makes each call, instead of waiting for a crash.
"""

from __future__ import annotations

import os
import subprocess
import sys
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
import z3

from modelcheck import Reporter, prove
from modelcheck.core.model.model import Invariant
from modelcheck.core.results.query_subject import BaseCase
from modelcheck.engines.solver import main_context
from modelcheck.engines.solver.implication import follows
from modelcheck.engines.solver.main_context import holding_main_context
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask_all
from modelcheck.engines.solver.query import Query, build_query
from modelcheck.engines.solver.stored_memory import StoredMemory
from modelcheck.engines.solver.strategies import GROUPS, Strategy
from modelcheck.proving.bounded_check import run_bounded
from modelcheck.proving.decide import decide
from modelcheck.support.stopping import OutOfTime, stopping_when

from .test_repeatable import only
from .tokens import TOKENS, opened

_HANG_SECONDS = 300
"""Turns a deadlock into a failure of its test, before pytest ends the whole process."""

PROVABLE = f"""{TOKENS}
check small
  Node = 1, MAX = 1
  expect holds
proof Kept
  for any Node, MAX
  FenceNeverFalls by induction using TokenWasGranted
"""


def threads_in_main_context(monkeypatch: pytest.MonkeyPatch) -> set[threading.Thread]:
    """Return a set that gets each thread that calls Z3 in its main context from now on.

    Z3's bindings check for an error after each call. They skip that only when they release an
    object, which any thread may do.
    """
    threads = set()
    watched = {z3.main_ctx().ref().value}
    check_error = z3.z3core.Elementaries.Check

    def recording(function: Any, context: Any) -> None:
        if context.value in watched:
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
    [lambda: None, Memory, lambda: Memory(is_kept=True), lambda: StoredMemory(folder=Path("kept"))],
    ids=["no memory", "memory", "kept memory", "stored memory"],
)
def test_the_workers_stay_out_of_the_main_context(
    memory: Callable[[], Memory | None], monkeypatch: pytest.MonkeyPatch, here: Path
) -> None:
    only(monkeypatch, quick=[Strategy(1, {}), Strategy(100_000, {})])
    threads = threads_in_main_context(monkeypatch)
    ((_, answer),) = ask_all([contradiction()], ProofOptions(threads=2, memory=memory()))
    assert answer.strategy == GROUPS["quick"][1], "a worker has proved the query"
    assert threads == {threading.current_thread()}


@pytest.mark.parametrize("entry", ["proof", "bounded check", "implication"])
def test_an_entry_into_the_solver_waits_within_its_time_limit(
    entry: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    file = opened(PROVABLE)
    check = file["small"]
    goal, *premises = (each for each in check.model.properties if isinstance(each, Invariant))
    entries: dict[str, Callable[[], object]] = {
        "proof": lambda: decide(file),
        "bounded check": lambda: run_bounded(check, 1),
        "implication": lambda: follows(check.model, goal, premises),
    }

    def enter_without_time() -> None:
        with stopping_when(lambda: True):
            entries[entry]()

    threads = threads_in_main_context(monkeypatch)
    with ThreadPoolExecutor(1) as pool, holding_main_context():
        error = pool.submit(enter_without_time).exception(_HANG_SECONDS)
    assert isinstance(error, OutOfTime) and not threads


@pytest.mark.slow
def test_the_proofs_of_two_threads_run_one_after_the_other(
    monkeypatch: pytest.MonkeyPatch, here: Path
) -> None:
    Path("tokens.model").write_text(PROVABLE, "utf-8")
    events: list[str] = []
    first_has_begun = threading.Event()
    second_has_arrived = threading.Event()
    with_time_limit = ProofOptions.with_time_limit

    def start_clock(options: ProofOptions, seconds: float | None) -> ProofOptions:
        events.append("a time limit begins")
        return with_time_limit(options, seconds)

    class First(Reporter):
        def progress(self, stage: str, done: int, total: int | None) -> None:
            first_has_begun.set()
            second_has_arrived.wait()
            events.append("the first proof is running")

    class Second(Reporter):
        def progress(self, stage: str, done: int, total: int | None) -> None:
            second_has_arrived.set()

    monkeypatch.setattr(ProofOptions, "with_time_limit", start_clock)
    with ThreadPoolExecutor(2) as pool:
        first = pool.submit(prove, "tokens.model", reporter=First())
        first.add_done_callback(lambda _: first_has_begun.set())  # it may fail before it begins
        first_has_begun.wait()
        second = pool.submit(prove, "tokens.model", reporter=Second())
        second.add_done_callback(lambda _: second_has_arrived.set())
        assert first.result() and second.result()
    assert events[0] == events[-1] == "a time limit begins"
    assert set(events[1:-1]) == {"the first proof is running"}


def test_a_reporter_can_end_the_wait_for_another_thread() -> None:
    stages = []

    class Impatient(Reporter):
        def progress(self, stage: str, done: int, total: int | None) -> None:
            stages.append(stage)

        def should_stop(self) -> bool:
            return True

    with ThreadPoolExecutor(1) as pool, holding_main_context():
        error = pool.submit(prove, opened(PROVABLE), reporter=Impatient()).exception(_HANG_SECONDS)
    assert isinstance(error, TimeoutError)
    assert stages == ["waiting for another thread's proof"]


def is_free_for_another_thread(lock: threading.RLock) -> bool:
    def try_lock() -> bool:
        if is_free := lock.acquire(blocking=False):
            lock.release()
        return is_free

    with ThreadPoolExecutor(1) as pool:
        return pool.submit(try_lock).result()


def test_only_the_outermost_block_releases_the_lock() -> None:
    with holding_main_context():
        with holding_main_context():
            pass
        assert not is_free_for_another_thread(main_context._LOCK)
    assert is_free_for_another_thread(main_context._LOCK)


def test_ctrl_c_at_the_end_of_the_wait_releases_the_lock(monkeypatch: pytest.MonkeyPatch) -> None:
    lock = threading.RLock()

    def acquire(timeout: float) -> bool:
        lock.acquire(timeout=timeout)
        raise KeyboardInterrupt

    monkeypatch.setattr(main_context, "_LOCK", Mock(acquire=acquire, release=lock.release))
    with pytest.raises(KeyboardInterrupt), holding_main_context():
        pass
    assert is_free_for_another_thread(lock)


FORKING = """\
import os
from threading import Thread
from modelcheck.engines.solver.main_context import holding_main_context

def fork():
    if os.fork() == 0:
        try:
            with holding_main_context():
                print("usable", flush=True)
        except RuntimeError as error:
            print(error, flush=True)
        os._exit(0)
    os.wait()

fork()
with holding_main_context():
    fork()
    other = Thread(target=fork)
    other.start()
    other.join()
"""


@pytest.mark.slow
@pytest.mark.skipif(not hasattr(os, "fork"), reason="the system cannot fork")
def test_a_forked_process_does_not_wait_for_a_thread_of_its_parent() -> None:
    command = [sys.executable, "-c", FORKING]
    output = subprocess.check_output(command, text=True, timeout=_HANG_SECONDS)
    when_free, when_held_by_itself, when_held_by_another = output.splitlines()
    assert when_free == when_held_by_itself == "usable"
    assert "forked while another thread was using it" in when_held_by_another
