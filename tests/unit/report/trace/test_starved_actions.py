"""A livelock names the step that keeps disabling a weakly fair action, and blames no other."""

from __future__ import annotations

import pytest
from attrs import evolve

import modelcheck
from modelcheck.core.results.trace import LoopFairness
from modelcheck.explaining import explanations
from modelcheck.explaining.runs.fair_loop import weak_fairness_notes
from tests.rendering import explained
from tests.searching import plain_search

from .diagrams import file_of, trace_by_hand

STARVED = "enabled again and again but never taken"

GATES = """\
protocol Gates
state
  world
    open: set of 1..5 = {{}}
    noted: set of 1..5 = {{}}
    done: bool = false
fair action open_all
  when empty(world.open)
  world.open := {{1, 2, 3, 4, 5}}
fair action close
  when not empty(world.open)
  world.open -= min(world.open)
{starved}
liveness P
  eventually world.done
check it
  expect holds
"""

ROUNDS = """\
protocol Rounds
state
  world
    round: int = 0
    is_ready: bool = false
    done: bool = false
action prepare
  world.is_ready := true
action count_up
  world.round += 1
action preempt
  world.is_ready := false
fair action finish
  when world.is_ready
  limit world.round < {most}
  world.done := true
liveness P
  eventually world.done
check it
  expect holds
"""

LAMP = """\
protocol Lamp
state
  world
    is_busy: bool = false
    is_lit: bool = false
fair action toggle
  world.is_busy := not world.is_busy
  world.is_lit := not world.is_busy
fair action light
  world.is_lit := true
liveness P
  eventually world.is_lit and not world.is_busy
check it
  expect holds
"""


def notes_of(text: str) -> tuple[str, ...]:
    outcome = explanations.explained(plain_search(file_of(text)["it"]))
    return explained(outcome.check.model, outcome["P"]).notes


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("starved", "expected"),
    [
        pytest.param(
            "fair action pass(g in world.open where g == 2)\n  world.done := true",
            "`close` keeps disabling it: after step 3, `2` is not in `world.open`",
            id="the argument is gone",
        ),
        pytest.param(
            "action a\n  when 1 in world.open\n  world.done := true\n"
            "action b\n  when 2 in world.open\n  world.done := true\nfair one of a, b",
            "`close` keeps disabling it: after step 3, `2 in world.open` is false",
            id="shared fairness lasts until the last action is disabled",
        ),
        pytest.param(
            "fair per g action pass(g in 1..1, h in world.open where h < 4)\n  world.done := true",
            "`close` keeps disabling it: after step 4, ",
            id="another argument keeps it enabled",
        ),
    ],
)
@pytest.mark.slow
def test_the_disabling_step_is_the_one_that_leaves_no_fair_step(
    starved: str, expected: str
) -> None:
    assert expected in notes_of(GATES.format(starved=starved))[0]


def test_of_many_starved_actions_the_one_that_reaches_the_goal_comes_first() -> None:
    starved = (
        "fair action note(g in world.open)\n  when g == 5 or empty(world.noted)\n"
        "  world.noted += g\n  world.done := g == 5"
    )
    notes = notes_of(GATES.format(starved=starved))
    assert notes[0].startswith(f"`note(5)` is {STARVED}") and "after step 6" in notes[0]
    assert notes[3] == "and 2 more such actions"


def test_a_step_that_comes_to_change_nothing_is_named_if_it_would_have_reached_the_goal() -> None:
    assert notes_of(LAMP)[0].endswith("it changes nothing")


@pytest.mark.parametrize(
    ("most", "ending"),
    [(9, "`preempt` keeps disabling it: after step 3, `world.is_ready` is false"), (1, STARVED)],
)
def test_a_loop_may_end_with_higher_numbers_and_a_limit_is_no_cause(most: int, ending: str) -> None:
    text = ROUNDS.format(most=most)
    model = file_of(text)["it"].model
    trace = evolve(trace_by_hand(text, "prepare; count_up; preempt"), loop=0)
    starved = (LoopFairness(model.actions[-1], (), None, 0),)
    verdict = modelcheck.Verdict.LIVELOCKS
    result = modelcheck.PropertyResult("P", "liveness", verdict, 3, trace, loop_fairness=starved)
    assert weak_fairness_notes(model, result)[0].endswith(ending)
