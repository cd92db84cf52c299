"""Compiled code and the interpreter agree on which mutants have the runs of the protocol."""

from __future__ import annotations

from copy import copy

import pytest

from modelcheck.auditing.mutation import equivalence
from modelcheck.auditing.mutation.mutants import mutants_of
from modelcheck.auditing.mutation.searcher import MutantSearcher
from modelcheck.auditing.mutation.separation import separated
from modelcheck.auditing.mutation.trials import MutationTarget
from modelcheck.checking.variants.variants import Variants
from tests.loading import load

from .models import TANK

# `pour` has more steps than the stepper's list holds at first, and only its last one has an effect.
# The level exceeds the first bound that is inferred for an `int`.
POURING = """\
protocol Pouring

state
  tank
    level: int = 0
    volatile is_open: bool = false
    was_open: bool = false

action open
  when not tank.is_open
  tank.is_open := true
  tank.was_open := true

action pour(n in 1..70)
  when tank.is_open and tank.was_open
  when tank.level < 5
  if n == 70
    tank.level += 1

fault crash at most 1
  when tank.is_open
  lose tank

stops when true

check only
  expect holds
"""


def equivalent_mutants() -> list[tuple[int, str]]:
    file = load(POURING)
    parts = separated(file.resolved.module.file)
    mutants = mutants_of(parts, file["only"].model)
    searcher = MutantSearcher(file, parts, mutants, 1000, Variants())
    target = MutationTarget("only", frozenset(), states=100)
    return [
        (e.line, e.description) for i, e in enumerate(mutants) if searcher.is_equivalent(i, target)
    ]


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("most", [0, 1000])
def test_only_mutants_with_the_same_steps_are_equivalent(monkeypatch, most):
    monkeypatch.setattr(equivalence, "MOST_INTERPRETED", most)
    assert equivalent_mutants() == [
        (10, "without the test `not tank.is_open`"),
        (15, "without the test `tank.was_open`"),
        (17, "without the test `n == 70`"),
        (17, "with `n <= 70`"),
        (17, "with `n >= 70`"),
        (21, "without the test `tank.is_open`"),
    ]


def test_a_worker_lists_the_states_of_a_check_only_once(monkeypatch):
    listed = []
    reachable_states = equivalence.reachable_states
    monkeypatch.setattr(
        equivalence, "reachable_states", lambda *given: listed.append(1) or reachable_states(*given)
    )
    file = load(TANK)
    parts = separated(file.resolved.module.file)
    mutants = mutants_of(parts, file["small"].model)
    searcher = MutantSearcher(file, parts, mutants, 1000, Variants())
    target = MutationTarget("small", frozenset(), states=3)
    for index in (0, 1):
        searcher.is_equivalent(index, copy(target))  # a worker gets a copy with each task
    assert len(listed) == 1
