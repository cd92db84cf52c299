"""What `drive` has not examined prevents a pass, and slowness alone never is a failure."""

from __future__ import annotations

from itertools import count
from types import SimpleNamespace

import pytest

import modelcheck
from modelcheck import Undecided
from modelcheck.conformance.drive import run
from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from modelcheck.conformance.drive.adapters.threads import Threads

from .test_planning import MAIL, Mail

LAMP = """
protocol Lamp
state
  lamp
    lit: bool = false
    wear: 0..1 = 0
action press
  lamp.lit := not lamp.lit
{}
check correct
  expect holds
"""


class Lamp:
    atomic = True
    lit = False

    def press(self):
        self.lit = not self.lit

    def observe(self):
        return {"lamp.lit": self.lit, "lamp.wear": 0}


@pytest.fixture
def drive(write_model):
    def result_of(text, adapter, **options):
        try:
            return modelcheck.drive(write_model(text), "correct", adapter, steps=100, **options)
        except Undecided as undecided:
            return undecided.result

    return result_of


def open_gaps(result):
    return [gap.name for gap in result.caveats.open]


def test_a_step_with_a_runtime_error_is_a_gap(drive) -> None:
    text = LAMP.format("action age\n  lamp.wear := if lamp.lit then lamp.wear + 2 else 0")
    assert "age.error" in open_gaps(drive(text, type("Old", (Lamp,), {"age": lambda _: None})))


@pytest.mark.slow
def test_a_liveness_property_must_hold_in_the_model(drive) -> None:
    text = LAMP.format("liveness Lit\n  eventually lamp.lit")
    assert open_gaps(drive(text, Lamp)) == ["Lit"]
    result = drive(text.replace("action", "fair action"), Lamp)
    assert result and "(Lit)" in result.caveats.assumptions[0]


def test_a_guard_that_the_adapter_excludes_is_an_assumption(drive) -> None:
    text = LAMP.format("action dim\n  when lamp.lit\n  lamp.lit := false")
    members = {"dim": lambda self: self.press(), "only_if_enabled": ("dim",)}
    result = drive(text, type("Dim", (Lamp,), members))
    assert result and "`lamp.lit` of `dim`" in result.caveats.assumptions[0]


def test_a_receiver_that_is_never_called_does_not_pass(drive) -> None:
    text = LAMP.replace(
        "action press", "  channel wire\n    notes: set of bool = {{}}\naction press"
    )
    text = text.format(
        "action send\n  when lamp.lit\n  wire.notes += true\n"
        "action receive(m in wire.notes)\n  allowed: when not m\n  lamp.wear := 1\n"
        "invariant New\n  lamp.wear == 0\ncheck worn\n  without allowed\n  expect New fails"
    )
    adapter = type("Deaf", (Lamp,), {"by_itself": ("send",), "receive": lambda _, m: 1 / 0})
    result = drive(text, adapter)
    assert not result and "send" in open_gaps(result)
    assert result.counterexamples == 0 and not result.without_counterexample
    assert set(open_gaps(result)) == {"send", "worn"}
    assert result.missed == ("receive(true) refused by `not m`",)
    assert result.coverage[0].total == result.coverage[0].covered + 1


WEAR = """action age
  when lamp.lit
  lamp.wear := 1
action mend
  if lamp.wear == 1
    lamp.lit := false"""


class Ageing(Lamp):
    """Ages while `press` switches it on, unless it is sturdy."""

    by_itself = ("age",)
    wear = 0

    def __init__(self, is_sturdy=False):
        self.is_sturdy = is_sturdy

    def press(self):
        super().press()
        self.wear = int(not self.is_sturdy)

    def mend(self):
        pass  # the bug

    def observe(self):
        return {"lamp.lit": self.lit, "lamp.wear": self.wear}


def test_a_goal_behind_an_own_step_is_tried_or_a_gap(write_model) -> None:
    path = write_model(LAMP.format(WEAR))
    with pytest.raises(modelcheck.Mismatch):
        modelcheck.drive(path, "correct", Ageing)
    with pytest.raises(Undecided, match="required goal") as raised:
        modelcheck.drive(path, "correct", Ageing, True)
    assert "mend" in raised.value.result.missed


def test_a_goal_behind_an_outcome_that_the_system_never_picks_is_a_gap(drive) -> None:
    text = LAMP.format(WEAR.replace("when lamp.lit", "lamp.lit := not lamp.lit"))
    members = {"age": Lamp.press, "press": Lamp.press, "mend": lambda _: None}
    result = drive(text, type("Sturdy", (Lamp,), members), waive=["age"])
    assert open_gaps(result) == ["missed-goals"] and "mend" in result.missed


@pytest.mark.parametrize("is_own", [False, True], ids=["one method", "by itself"])
def test_neither_of_two_actions_with_the_same_effect_counts_as_taken(drive, is_own) -> None:
    actions = (
        f"action {name}\n  when lamp.wear == 0\n  lamp.wear := 1" for name in ("age", "rust")
    )

    class Worn(Ageing):
        by_itself = ("age", "rust") if is_own else ()

        def press(self):
            self.lit, self.wear = not self.lit, self.wear or int(is_own)

        def age(self):
            self.wear = 1

        age = rust = None if is_own else age

    assert drive(LAMP.format("\n".join(actions)), Worn).never_taken == ("age", "rust")


@pytest.mark.parametrize(("slowdown", "verdict"), [(1, "pass"), (100, "undecided")])
def test_a_late_fair_step_is_no_failure(drive, monkeypatch, slowdown, verdict) -> None:
    clock = SimpleNamespace(monotonic=count(0, slowdown / 10).__next__, sleep=lambda _: None)
    monkeypatch.setattr(run, "time", clock)
    assert drive(MAIL, Mail).status.value == verdict


@pytest.mark.parametrize(("slowdown", "verdict"), [(1, "pass"), (100, "undecided")])
def test_a_slow_call_is_no_failure(drive, monkeypatch, slowdown, verdict) -> None:
    real_wait = Threads.wait

    def wait(threads, seconds, until):
        if not is_pressing:
            return real_wait(threads, seconds, until)
        is_pressing.clear()
        return slowdown < seconds and real_wait(threads, seconds, until)

    def begin(adapter, *arguments):
        is_pressing.append(True)
        return real_begin(adapter, *arguments)

    is_pressing, real_begin = [], PythonAdapter.begin
    monkeypatch.setattr(Threads, "wait", wait)
    monkeypatch.setattr(PythonAdapter, "begin", begin)
    assert drive(LAMP.format(""), Lamp).status.value == verdict


@pytest.mark.parametrize(
    ("fairness", "guard", "is_awaited"),
    [("fair", "lamp.lit", False), ("strongly fair", "lamp.lit", True), ("fair", "true", True)],
)
def test_only_fairness_forces_a_system_out_of_a_cycle(drive, fairness, guard, is_awaited) -> None:
    text = LAMP.format(
        "fair action blink\n  when lamp.wear == 0\n  lamp.lit := not lamp.lit\n"
        f"{fairness} action burn\n  when {guard}\n  lamp.wear := 1"
    )
    result = drive(text, type("New", (Lamp,), {"by_itself": ("blink", "burn")}), patience=0.001)
    assert (result.failure is not None) == is_awaited


def test_a_wait_ends_even_if_its_time_is_up_at_once() -> None:
    """`SimpleQueue.get` may then wait for ever, as a busy machine has shown."""
    threads = Threads(None, print)
    for number in range(5000):
        threads.wake()
        assert not threads.wait(number % 200 * 1e-7, bool)
