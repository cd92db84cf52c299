"""A public function leaves the process as it was, and runs callbacks under the user's limit."""

from __future__ import annotations

import asyncio
import gc
import inspect
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import cache, partial
from pathlib import Path

import pytest

import modelcheck
from modelcheck.support.recursion import DEEPEST_RECURSION, deep_recursion, users_recursion_limit
from tests.command import run
from tests.reporters import StopWhen

USERS_LIMIT = 400
DEPTH = 150
"""The length of a chain of definitions. Each takes several frames, so it exceeds `USERS_LIMIT`."""

CHAIN = "\n".join(f"let flip{n + 1} = not flip{n}" for n in range(DEPTH))
MODEL = f"""\
protocol Counter
param MAX: int = 2
state
  counter
    value: 0..3 = 0
let flip0 = counter.value < 3
{CHAIN}
action up
  when counter.value < MAX
  counter.value += 1
stops when true
invariant Low
  flip{DEPTH}
  otherwise "it is {{flip{DEPTH}}}"
check small
  expect holds
check large
  MAX = 3
  expect Low fails
proof Always
  with MAX = 2
  Low by induction
"""
FILE = "counter.model"

limits_seen: set[int] = set()


def callback(*_: object) -> None:
    limits_seen.add(sys.getrecursionlimit())


def mapping(record: object) -> object:
    callback()
    return record


class Watcher(modelcheck.Reporter):
    progress = callback
    partial_result = callback
    should_stop = callback


class Counter:
    atomic = True

    def __init__(self) -> None:
        callback()
        self.value = 0

    def up(self) -> None:
        callback()
        self.value = min(self.value + 1, 2)

    def observe(self) -> dict[str, int]:
        callback()
        return {"counter.value": self.value}


class CounterWithProxy(Counter):
    def setup(self) -> None:
        modelcheck.through(5432)  # inside `drive`, which closes the proxy


@pytest.fixture(autouse=True)
def _users_process(here: Path) -> Iterator[None]:
    Path(FILE).write_text(MODEL, "utf-8")
    Path("log.jsonl").write_text('{"step": "up"}\n' * 2, "utf-8")
    limits_seen.clear()
    before = sys.getrecursionlimit()
    sys.setrecursionlimit(USERS_LIMIT)
    yield
    sys.setrecursionlimit(before)


def process_settings() -> dict[str, object]:
    return {
        "recursion limit": sys.getrecursionlimit(),
        "signal handlers": {each: signal.getsignal(each) for each in signal.valid_signals()},
        "garbage collector": (gc.isenabled(), gc.get_threshold(), gc.get_debug(), [*gc.callbacks]),
        "environment": dict(os.environ),
        "directory": os.getcwd(),
        "import path": list(sys.path),
        "hooks": (sys.unraisablehook, sys.excepthook, threading.excepthook),
    }


@cache
def violated() -> modelcheck.Outcome:
    return modelcheck.check(FILE, "small", settings={"MAX": 3}, engine="reference")


def trace() -> modelcheck.Trace:
    return violated()["Low"].trace


WITH_USERS_CODE: dict[str, Callable[[], object]] = {
    "check": lambda: modelcheck.check(FILE, reporter=Watcher()).warnings,
    "simulate": lambda: modelcheck.simulate(FILE, "large", reporter=Watcher()),
    "prove": lambda: modelcheck.prove(FILE, reporter=Watcher()),
    "audit": lambda: modelcheck.audit(FILE, lines=[DEPTH + 8], larger=0, reporter=Watcher()),
    "conform": lambda: modelcheck.conform(
        FILE, "small", "log.jsonl", map=mapping, reporter=Watcher()
    ),
    "drive": lambda: modelcheck.drive(FILE, "small", Counter, steps=20, reporter=Watcher()),
    "drive_async": lambda: asyncio.run(
        modelcheck.drive_async(FILE, "small", Counter, steps=20, reporter=Watcher())
    ),
    "through": lambda: modelcheck.drive(FILE, "small", CounterWithProxy, steps=20),
}

CALLS: dict[str, Callable[[], object]] = {
    **WITH_USERS_CODE,
    "load": lambda: modelcheck.load(FILE).instance("small"),
    "describe": lambda: modelcheck.describe(violated()),
    "describe_trace": lambda: modelcheck.describe_trace(violated(), "Low"),
    "violation_message": lambda: modelcheck.violation_message(violated(), "Low"),
    "walk": lambda: [callback() for _ in modelcheck.walk(violated().check.model, trace())],
    "reason_text": lambda: modelcheck.reason_text(violated()["Low"].reason),
    "pause": lambda: modelcheck.pause(),
    "acknowledge": modelcheck.acknowledge,
    "must_take": lambda: modelcheck.must_take("up"),
    "may_take": lambda: modelcheck.may_take("up"),
    "take_if_enabled": lambda: modelcheck.take_if_enabled("up"),
}


def test_every_public_function_has_a_case() -> None:
    public = {name for name in modelcheck.__all__ if inspect.isfunction(getattr(modelcheck, name))}
    assert public == set(CALLS)


@pytest.mark.ci_cases(4)
@pytest.mark.parametrize("name", CALLS)
def test_a_call_leaves_the_process_as_it_was(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    # Otherwise timing decides whether `progress` is also called from deep inside the chain.
    monkeypatch.setattr("modelcheck.support.stopping._BETWEEN_CHECKS_SECONDS", 1e9)
    before = process_settings()
    CALLS[name]()
    assert process_settings() == before
    assert limits_seen <= {USERS_LIMIT}
    if name in WITH_USERS_CODE and name != "simulate":  # which reports only after some time
        assert limits_seen


@pytest.mark.parametrize("show", [repr, str, modelcheck.Outcome._repr_svg_])
def test_showing_a_result_leaves_the_process_as_it_was(show: Callable[[object], str]) -> None:
    before = process_settings()
    assert "Low" in show(violated())
    assert process_settings() == before


def test_an_endless_recursion_of_the_user_is_an_ordinary_error_after_a_load() -> None:
    class Proxy:
        def __getattr__(self, name: str) -> object:
            return getattr(self.target, name)

    modelcheck.load(FILE)
    assert sys.getrecursionlimit() == USERS_LIMIT
    with pytest.raises(RecursionError):
        _ = Proxy().size


@pytest.mark.parametrize(("users", "ours"), [(700, 500_000), (0, 0), (900_000, 900_000)])
def test_garbage_is_collected_rarely_only_in_our_own_code(users: int, ours: int, request) -> None:
    request.addfinalizer(partial(gc.set_threshold, *gc.get_threshold()))
    gc.set_threshold(users)
    with deep_recursion():
        assert gc.get_threshold()[0] == ours
        with users_recursion_limit():
            assert gc.get_threshold()[0] == users
        assert gc.get_threshold()[0] == ours
    assert gc.get_threshold()[0] == users


def test_the_model_needs_more_than_the_users_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.support.recursion.DEEPEST_RECURSION", USERS_LIMIT)
    with pytest.raises(modelcheck.SpecError) as raised:
        modelcheck.check(FILE)
    assert raised.value.diagnostics[0].id == "too-deep"


def test_a_call_that_raises_leaves_the_process_as_it_was() -> None:
    before = process_settings()
    with pytest.raises(modelcheck.SpecError):
        modelcheck.check(FILE, "unknown")
    with pytest.raises(ZeroDivisionError):
        modelcheck.check(FILE, engine="reference", reporter=StopWhen(lambda _: 1 / 0))
    with pytest.raises(modelcheck.Mismatch):
        modelcheck.drive(FILE, "small", Counter, settings={"MAX": 1}, svg="failure.svg")
    assert process_settings() == before


def test_the_command_raises_the_limit_for_its_reports_too() -> None:
    ran = run("check", FILE, "small", "-D", "MAX=3", "--engine", "reference")
    assert (ran.code, ran.err) == (1, "")


@pytest.mark.nightly
def test_other_tests_keep_their_limit_beside_a_model(pytester: pytest.Pytester) -> None:
    pytester.makefile(".model", counter=MODEL)
    pytester.makeconftest(f"import sys\nsys.setrecursionlimit({USERS_LIMIT})")
    pytester.makepyfile(
        f"import sys\ndef test_limit():\n    assert sys.getrecursionlimit() == {USERS_LIMIT}"
    )
    pytester.runpytest_subprocess().assert_outcomes(passed=4)


def test_the_limit_stays_raised_while_another_thread_needs_it() -> None:
    other = deep_recursion()
    with ThreadPoolExecutor(1) as pool:
        with deep_recursion():
            pool.submit(other.__enter__).result()
        assert sys.getrecursionlimit() == DEEPEST_RECURSION
        pool.submit(other.__exit__, None, None, None).result()
    assert sys.getrecursionlimit() == USERS_LIMIT


def test_a_limit_that_the_users_code_sets_is_kept() -> None:
    with deep_recursion():
        with users_recursion_limit():
            sys.setrecursionlimit(3000)
        assert sys.getrecursionlimit() == DEEPEST_RECURSION
    assert sys.getrecursionlimit() == 3000


def test_a_callback_does_not_fail_for_the_depth_of_our_own_stack() -> None:
    def descend(levels: int) -> None:
        if levels:
            descend(levels - 1)
        else:
            users_recursion_limit()(callback)()

    with deep_recursion():
        descend(2 * USERS_LIMIT)
    assert limits_seen == {DEEPEST_RECURSION}
