"""Explanations are added after the verdict of a search, and leave it as it is."""

from __future__ import annotations

import pytest
from attrs import evolve

from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import dispatch
from modelcheck.explaining.explanations import explained
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import poll
from tests.loading import load

BLINKER = """\
protocol Blinker
state
  s
    on: bool = false
    done: bool = false
    starts: 0..1 = 0
fair action blink
  s.on := not s.on
action finish
  s.done := true
action restart
  limit s.starts < 1
  s.starts += 1
liveness Ends
  eventually s.done
check c
  expect Ends livelocks
"""


@pytest.fixture
def decided() -> Outcome:
    return dispatch.search(load(BLINKER)["c"], SearchOptions(engine="reference"))


def test_only_notes_and_the_fairness_of_loops_are_added(decided: Outcome) -> None:
    outcome = explained(decided, Deadline())
    assert outcome["Ends"].verdict is Verdict.LIVELOCKS and outcome["Ends"].loop_fairness
    assert [warning.id for warning in outcome.warnings] == ["at-limit"]
    results = tuple(evolve(result, loop_fairness=()) for result in outcome.results)
    assert evolve(outcome, results=results, warnings=()) == decided


def test_the_notes_are_added_even_after_the_deadline(
    decided: Outcome, monkeypatch: pytest.MonkeyPatch
) -> None:
    def endless(outcome: Outcome) -> None:
        while True:
            poll()

    monkeypatch.setattr("modelcheck.explaining.explanations.fairness_of_loops", endless)
    monkeypatch.setattr("modelcheck.support.stopping._BETWEEN_CHECKS_SECONDS", 0)
    monkeypatch.setattr("modelcheck.explaining.adviser_loop.NOTE_GRACE_SECONDS", 0)
    outcome = explained(decided, Deadline(0))
    assert outcome.results == decided.results
    assert [warning.id for warning in outcome.warnings] == ["at-limit"]
