"""Python adapters: how they are called, and that a bad one never passes."""

from __future__ import annotations

import abc
import asyncio
import cProfile
import sqlite3
import threading
from contextlib import closing, contextmanager
from pathlib import Path
from xml.etree import ElementTree

import pytest

import modelcheck
from modelcheck import Mismatch, SpecError, Undecided
from modelcheck.core.results.result import Status


class Lock:
    atomic = True

    def __init__(self, log=None):
        self.holder = None
        self.log = [] if log is None else log
        self.log.append("start")

    def acquire(self, c):
        self.holder = self.holder or c

    def release(self, c):
        if self.holder == c:
            self.holder = None

    def observe(self):
        return {"service.holder": self.holder}

    def close(self):
        self.log.append("close")


class AnyoneReleases(Lock):
    def release(self, c):
        self.holder = None


def variant(**attributes):
    return type("Variant", (Lock,), attributes)


def failing(kind, lock, adapter, **options):
    """Return the exception of a test that must not pass, after checking that all was closed."""
    log = []
    with pytest.raises(kind) as raised:
        modelcheck.drive(lock, "correct", adapter, log, **options)
    assert log == ["start", "close"] * (len(log) // 2)
    return raised.value


def raising(error):
    def method(self, *_):
        raise error

    return method


@pytest.mark.slow
def test_a_correct_system_passes_with_every_transition(lock: Path) -> None:
    log = []
    result = modelcheck.drive(lock, "correct", Lock, log)
    assert log == ["start", "close"] * result.runs
    transitions = next(each for each in result.coverage if each.name == "transitions")
    assert (transitions.covered, transitions.total) == (12, 12)  # 3 states with 4 inputs each
    assert str(result).startswith("PASS  correct  ")
    assert max(map(len, str(result).splitlines())) <= 80


@pytest.mark.slow
def test_a_missing_guard_is_found_only_because_disabled_steps_are_tried(lock: Path) -> None:
    failure = failing(Mismatch, lock, AnyoneReleases).result.failure
    assert failure.inputs in [("acquire(c1)", "release(c2)"), ("acquire(c2)", "release(c1)")]
    assert modelcheck.drive(lock, "correct", AnyoneReleases, cover="random", steps=200).steps == 200
    trusting = type("Trusting", (AnyoneReleases,), {"only_if_enabled": ("release",)})
    result = modelcheck.drive(lock, "correct", trusting)
    assert result.refusals > 0  # those of `acquire`
    assert result.untested_guards == ("`service.holder == c` of `release`",)
    assert "assumed: guards that `only_if_enabled` excludes" in str(result)
    assert result.coverage[0].covered == result.coverage[0].total - 1


def test_a_failure_is_shown_as_a_table_and_a_picture(lock: Path, tmp_path: Path) -> None:
    text = str(failing(Mismatch, lock, AnyoneReleases, svg=tmp_path / "new" / "run.svg"))
    picture = "".join(ElementTree.parse(tmp_path / "new" / "run.svg").getroot().itertext())
    for part in ("(disabled) release(", "the system has none", "service.holder == c"):
        assert part in text
        assert part in picture


def test_a_wrong_initial_state_is_a_failure(lock: Path) -> None:
    error = failing(Mismatch, lock, variant(observe=lambda _: {"service.holder": "c1"}))
    assert "in the initial state" in str(error)


def test_a_failure_that_does_not_happen_again_is_still_a_failure(lock: Path) -> None:
    calls = []

    def acquire(self, c):
        calls.append(c)
        if len(calls) > 1:
            Lock.acquire(self, c)

    error = failing(Mismatch, lock, variant(acquire=acquire))
    assert error.result.failure.reproduced is False
    assert "passed when they were repeated" in " ".join(str(error).split())


@pytest.mark.slow
@pytest.mark.parametrize("observed", [{}, {"service.holder": "?"}])
def test_an_adapter_that_observes_nothing_does_not_pass(lock: Path, observed) -> None:
    error = failing(Undecided, lock, variant(observe=lambda _: observed))
    assert "nothing was tested" in error.result.reason


def test_an_adapter_that_takes_no_step_does_not_pass(lock: Path) -> None:
    assert failing(Undecided, lock, variant(acquire=None)).result.left_out == ("acquire",)


def test_a_budget_that_ends_before_the_required_goals_does_not_pass(lock: Path) -> None:
    result = failing(Undecided, lock, Lock, steps=2).result
    assert result.steps == 2 and result.missed
    assert "not covered: " in str(result)
    enough = modelcheck.drive(lock, "correct", Lock, steps=30)
    assert (enough.steps, enough.missed) == (30, ())


@pytest.mark.parametrize("error", [KeyError("c"), SystemExit(0), TimeoutError()])
def test_an_exception_is_never_a_refusal(lock: Path, error: BaseException) -> None:
    def release(self, c):
        if self.holder not in (c, None):
            raise error
        self.holder = None

    raised = failing(Mismatch, lock, variant(release=release))
    failure = raised.result.failure
    assert (failure.diagnostic.id, len(failure.inputs)) == ("adapter-raised", 2)
    assert failure.diagnostic.primary.span.text == "raise error"
    assert raised.__cause__ is error


@pytest.mark.parametrize("name", ["__init__", "setup", "observe", "close"])
def test_an_exception_outside_a_step_is_an_error(lock: Path, name: str) -> None:
    with pytest.raises(SpecError, match=f"Variant.{name}` raised OSError: gone"):
        modelcheck.drive(lock, "correct", variant(**{name: raising(OSError("gone"))}))


def test_the_system_is_closed_after_an_interrupt_or_a_failed_setup(lock: Path) -> None:
    failing(KeyboardInterrupt, lock, variant(release=raising(KeyboardInterrupt())))
    failing(SpecError, lock, variant(setup=raising(OSError())))


def hangs(self, c):
    while True:
        try:
            threading.Event().wait()
        except Exception:
            continue


async def hangs_async(self, c):
    await asyncio.Event().wait()


def hangs_and_catches_all(self, c):
    while True:
        try:
            threading.Event().wait()
        except:  # noqa: E722
            continue


def hangs_in_sqlite(self, c):
    query = "with recursive c(x) as (select 1 union all select x + 1 from c) select count(*) from c"
    with closing(sqlite3.connect(":memory:")) as db:
        db.execute(query)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("method", [hangs, hangs_async, hangs_and_catches_all, hangs_in_sqlite])
def test_a_call_that_hangs_is_interrupted(lock: Path, method) -> None:
    before = set(threading.enumerate())
    # Under load another call may time out first. That must not pass either.
    error = failing((Undecided, SpecError), lock, variant(release=method), timeout=0.3)
    assert "did not return within 0.3 s" in " ".join(str(error).split())
    assert all(each.daemon for each in set(threading.enumerate()) - before)
    # This call must begin although an exception is pending for a blocked thread.
    assert cProfile.Profile().runcall(lambda: "returned") == "returned"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("observed", "message"),
    [
        (None, "returned None"),
        ([("service.holder", None)], "does not map names"),
        ({"service.owner": None}, "no variable `service.owner`"),
        ({7: None}, "no variable `7`"),
        ({"service.holder": "c3"}, "not a member"),
        ({"service.holder": object()}, "expected the name of a member"),
    ],
)
def test_a_nonsensical_observation_is_an_error_with_its_place(lock, observed, message) -> None:
    [diagnostic] = failing(SpecError, lock, variant(observe=lambda _: observed)).diagnostics
    assert diagnostic.id == "invalid-observation"
    assert message in diagnostic.headline
    assert "lambda _: observed" in diagnostic.primary.span.text


@pytest.mark.parametrize(
    ("adapter", "message"),
    [
        (type("Bare", (), {"observe": Lock.observe}), "does not handle `acquire` and `release`"),
        (variant(observe=None), "no method `observe`"),
        (variant(release=3), "not a method"),
        (variant(by_itself="release"), "not a list of names"),
        (variant(only_if_enabled=("relaese",)), "`relaese`, which is not an action"),
        (Lock(), "not a class"),
    ],
)
def test_an_adapter_that_does_not_fit_is_rejected_before_any_run(lock, adapter, message) -> None:
    assert message in str(failing(SpecError, lock, adapter))


@pytest.mark.parametrize("option", [{"cover": "all"}, {"steps": 0}, {"timeout": float("nan")}])
def test_an_invalid_option_is_rejected(lock: Path, option) -> None:
    failing(ValueError, lock, Lock, **option)


def yields(self, c):
    yield


async def yields_async(self, c):
    yield


@pytest.mark.slow
@pytest.mark.parametrize("method", [yields, yields_async, contextmanager(yields)])
def test_a_method_with_yield_is_an_error(lock: Path, method) -> None:
    [diagnostic] = failing(SpecError, lock, variant(release=method)).diagnostics
    assert "returned a generator" in diagnostic.headline
    assert "def yields" in diagnostic.primary.span.text


@pytest.mark.slow
def test_a_coroutine_that_an_async_method_returns_is_awaited(lock: Path) -> None:
    async def work(self, c):
        Lock.release(self, c)

    async def release(self, c):
        return work(self, c)

    assert (
        modelcheck.drive(lock, "correct", variant(release=release), steps=50).status is Status.PASS
    )


def test_a_method_of_the_metaclass_is_not_taken_for_an_action(lock: Path) -> None:
    lock.write_text(lock.read_text("utf-8").replace("release", "register"), "utf-8")
    with pytest.raises(SpecError, match="does not handle `register`"):
        modelcheck.drive(lock, "correct", abc.ABCMeta("Abstract", (Lock,), {}))


def test_an_observation_with_a_cycle_is_an_error(lock: Path) -> None:
    cycle = []
    cycle.append(cycle)
    error = failing(SpecError, lock, variant(observe=lambda _: {"service.holder": cycle}))
    assert error.diagnostics[0].headline.startswith("`observe` returned a value that contains")


class AsyncLock(Lock):
    async def setup(self):
        self.loop = asyncio.get_running_loop()

    async def acquire(self, c):
        await asyncio.sleep(0)
        assert asyncio.get_running_loop() is self.loop
        super().acquire(c)

    async def observe(self):
        return super().observe()

    async def close(self):
        super().close()


@pytest.mark.slow
def test_an_async_adapter_is_awaited(lock: Path) -> None:
    assert modelcheck.drive(lock, "correct", AsyncLock, steps=50).status is Status.PASS
    failing(Mismatch, lock, type("Wrong", (AsyncLock, AnyoneReleases), {}))


@pytest.mark.slow
def test_an_async_test_runs_the_adapter_in_its_own_loop(lock: Path) -> None:
    async def test():
        loop = asyncio.get_running_loop()

        class InThisLoop(AsyncLock):
            def setup(self):
                self.loop = loop

        with pytest.raises(SpecError, match="already running"):
            modelcheck.drive(lock, "correct", InThisLoop)
        return await modelcheck.drive_async(lock, "correct", InThisLoop, steps=50)

    assert asyncio.run(test()).status is Status.PASS


def test_a_cancelled_async_test_closes_the_system(lock: Path) -> None:
    log = []

    async def test():
        task = asyncio.current_task()
        adapter = type("Cancels", (AsyncLock,), {"setup": lambda _: task.cancel()})
        await modelcheck.drive_async(lock, "correct", adapter, log)

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(test())
    assert log[-2:] == ["start", "close"]


@pytest.mark.slow
def test_the_same_seed_gives_the_same_calls(lock: Path) -> None:
    def calls(seed):
        log = []
        adapter = variant(acquire=lambda self, c: (log.append(c), Lock.acquire(self, c)))
        modelcheck.drive(lock, "correct", adapter, steps=100, seed=seed)
        return log

    assert calls(1) == calls(1) != calls(2)


def test_a_record_that_was_given_as_an_argument_can_be_observed(write_model) -> None:
    text = """
protocol Mailbox
type Letter(urgent: bool)
state
  box
    last: Letter? = none
action post(letter in Letter)
  box.last := letter
check correct
  expect holds
"""

    class Mailbox:
        atomic = True
        last = None

        def post(self, letter):
            self.last = letter

        def observe(self):
            return {"box.last": self.last}

    assert modelcheck.drive(write_model(text), "correct", Mailbox, steps=30).status is Status.PASS


def test_the_python_name_is_given_only_for_an_action_that_lacks_a_method(write_model, lock):
    text = lock.read_text("utf-8").replace("acquire", "try").replace("release", "yield")
    with pytest.raises(SpecError) as raised:
        modelcheck.drive(write_model(text), "correct", variant(try_=Lock.acquire))
    advice = " ".join(raised.value.diagnostics[0].help)
    assert "the Python name of `yield` is `yield_`" in advice
    assert "`try_`" not in advice
