"""Shrinking leaves out faults first, and then members and steps."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from modelcheck.checking.simulation import run_simulation
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.engines.native.simulation import shrink
from modelcheck.engines.native.simulation.shorten import Shortener
from modelcheck.engines.native.simulation.simulate import SimulationOptions

from . import texts

KAFKA = Path(__file__).with_name("models") / "eligible_leaders.model"

# The fault saves steps, and a run cannot do without it by deleting any: `creep` must be added.
DETOUR = """\
protocol Detour

state
  v
    n: 0..12 = 0

action creep
  when v.n < 12
  v.n += 1

fault leap
  when v.n == 0
  v.n := 11

{property}

check c
  expect P fails
"""

# A vote names its round, so deleting a round changes the arguments of all later steps.
ROUNDS = """\
protocol Rounds

sort Node

state
  clock
    round: 0..200 = 0
  each Node
    votes: 0..12 = 0

action next_round
  when clock.round < 200
  clock.round += 1

action vote(n in Node, r in {clock.round})
  when n.votes < 12
  n.votes += 1

invariant P
  forall n in Node: n.votes < 12

check c
  Node = 4
  expect P fails
"""


def violation(text: str, **options: object) -> PropertyResult:
    return run_simulation(texts.check_of(text), SimulationOptions(**options)).outcome["P"]


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "claim",
    ["invariant P\n  v.n < 12", "stops when true\nliveness P\n  always eventually v.n < 12"],
    ids=["invariant", "liveness"],
)
def test_a_longer_run_without_a_fault_is_preferred(claim: str) -> None:
    text = DETOUR.format(property=claim).replace("action", "fair action")
    result = violation(text, weights=(("leap", 100),), seed=1)
    assert result.origin.steps == 2, "the run that was found has the fault"
    assert (result.faults, len(result.trace.steps)) == ((), 12)


def test_a_fault_that_is_needed_stays() -> None:
    text = DETOUR.format(property="invariant P\n  v.n < 12")
    result = violation(text.replace("when v.n < 12", "when v.n in {0, 1, 11}"))
    assert (result.faults, result.steps) == (("leap",), 2)


def test_later_steps_get_other_arguments(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shrink, "_FRESH_STARTS", 0)
    monkeypatch.setattr(Shortener, "take_shortcuts", lambda _: False)
    result = violation(ROUNDS)
    assert result.origin.steps > 20
    assert [step.action.name for step in result.trace.steps] == ["vote"] * 12


@pytest.mark.nightly
@pytest.mark.slow
def test_a_run_of_kafka_loses_its_three_crashes_with_any_number_of_threads() -> None:
    # A scenario of 19 steps and two false suspicions is known.
    one, three = (
        modelcheck.simulate(KAFKA, steps=250, threads=threads).outcome["CandidatesComplete"]
        for threads in (1, 3)
    )
    assert one.faults == ("suspect",) and one.steps <= 25
    assert one.trace == three.trace
