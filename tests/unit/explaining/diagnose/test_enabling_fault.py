"""The note on the write of a fault that enables a later step of a counterexample."""

from __future__ import annotations

import pytest

from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.trace import Trace
from modelcheck.explaining.runs.fault_cause import fault_cause_notes
from modelcheck.frontends.browse.stepping import ManualStepper
from tests.loading import load

PAYMENT = """\
protocol Payment

state
  worker
    up: bool = true
    has_paid: bool = false
    tries: 0..3 = 0
  bank
    paid: 0..3 = 0
    audits: 0..1 = 0
    is_alarmed: bool = false

action pay
  when worker.up and not worker.has_paid
  limit worker.tries < 2
  worker.has_paid := true
  worker.tries += 1
  bank.paid += 1

action pay_anyway
  when worker.up
  bank.paid += 1

action restart
  when not worker.up
  worker.up := true

action audit
  when bank.is_alarmed
  bank.audits := 1

fault crash
  worker.up := false
  worker.has_paid := false

fault alarm
  bank.is_alarmed := true

fault forget
  worker.tries := 0

invariant Once
  bank.paid <= MOST

check main
  expect holds
"""


def notes(steps: str, most: int = 1, watched: str = "bank.paid") -> tuple[str, ...]:
    model = load(PAYMENT.replace("bank.paid <= MOST", f"{watched} <= {most}"))["main"].model
    stepper = ManualStepper(model)
    trace: Trace = stepper.follow(next(stepper.semantics.initial_states())[0], steps.split())
    result = stepper.finding(trace)
    assert len(trace.steps) == len(steps.split()) and isinstance(result, PropertyResult)
    return fault_cause_notes(model, result)


def test_the_write_that_does_the_harm_is_named_and_not_the_one_that_a_restart_takes_back():
    assert notes("pay crash restart pay") == (
        "`crash` in step 2 set `worker.has_paid` to false; "
        "otherwise step 4, `pay`, would be disabled",
    )


@pytest.mark.parametrize(
    "steps",
    [
        "pay pay_anyway",
        "pay crash restart pay_anyway",  # the crash enables only the restart
        "pay alarm audit pay_anyway",  # the violation does not need the audit
    ],
)
def test_a_fault_that_the_violation_does_not_need_is_not_blamed(steps):
    assert notes(steps) == ()


def test_a_fault_that_only_starts_something_gets_no_note():
    """The violation needs the alarm, but nothing was forgotten."""
    assert notes("alarm audit", watched="bank.audits", most=0) == ()


def test_a_step_that_only_a_limit_would_stop_is_not_called_disabled():
    (note,) = notes("pay crash restart pay crash restart forget pay", most=2)
    assert note.startswith("`crash` in step 5")
