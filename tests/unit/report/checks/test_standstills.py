"""Where no action can go on, a fault may: whoever counts on it has to say so."""

from __future__ import annotations

import pytest

from modelcheck.report.trace.violation import report
from tests.cases.language.small import run

# A call is answered, unless the answer is lost; then only a time-out helps.
CALL = """
type Phase = Idle | Waiting | Done

state
  caller
    phase: Phase = Idle
    tries: 0..3 = 0
  channel network
    answers: bag of Phase up to 1 = {{}}

fair action call
  when caller.phase == Idle
  caller.phase    := Waiting
  network.answers += Done

fair action hear(a in network.answers)
  network.answers -= a
  caller.phase    := Done

fault lose(a in network.answers)
  network.answers -= a

{time_out}
  when caller.phase == Waiting and empty(network.answers)
  caller.phase := {after}

{more}

stops when caller.phase == Done

liveness Ends
  eventually caller.phase == Done

always possible MayEnd
  caller.phase == Done
"""


def told(name: str, time_out: str, more: str = "", after: str = "Idle") -> str:
    outcome = run(CALL.format(time_out=time_out, more=more, after=after))
    return " ".join(report(outcome, outcome[name]).split())


ONE = "the fault `time_out` would"
ADVICE = "no run has to take a fault"
CRASH = "fault crash\n  when caller.tries < 3\n  caller.tries := caller.tries + 1\n"
IDLE = "fault blink\n  caller.tries := caller.tries\n"


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("name", ["deadlock", "Ends", "MayEnd"])
def test_a_fault_that_could_go_on_is_named(name: str) -> None:
    assert ONE in told(name, "fault time_out")
    assert ONE in told(name, "fault time_out at most 1")
    assert ONE in told(name, "fault time_out", IDLE)
    assert ONE in told(name, "fault time_out", CRASH)  # a crash is of no help


@pytest.mark.slow
@pytest.mark.parametrize("name", ["deadlock", "Ends", "MayEnd"])
def test_no_fault_is_named_that_would_not_help(name: str) -> None:
    assert ADVICE not in told(name, "fault time_out at most 0", CRASH)
    assert ADVICE not in told(name, "fault time_out", CRASH, after="Waiting")


def test_a_fault_that_helps_is_named_although_a_useless_action_goes_on() -> None:
    walks = "action walk\n  caller.tries := (caller.tries + 1) mod 4\n"
    assert "it blocks" in told("Ends", "fault time_out", walks)
    assert ONE in told("Ends", "fault time_out", walks)


def test_with_the_time_out_as_an_action_nothing_stands_still() -> None:
    outcome = run(CALL.format(time_out="action time_out", more="", after="Idle"))
    assert "deadlock" not in {f.name for f in outcome.results if f.verdict.value == "fails"}
    assert outcome["MayEnd"].verdict.value == "holds"
