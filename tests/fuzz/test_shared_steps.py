"""An interpreter that looks up its steps gives those of the plain one, in one model or in many."""

from __future__ import annotations

from itertools import islice

import pytest

from modelcheck.checking.variants.folding import ConstantFolder
from modelcheck.checking.variants.shared_steps import SharedSteps
from modelcheck.core.model.model import Model
from modelcheck.core.model.values import State
from modelcheck.engines.reference.semantics import Semantics
from tests.fuzz.generate.loading import fixed, resolve_files
from tests.fuzz.generate.population import model
from tests.loading import load

COUNTERS = """\
protocol Counters
state
  s
    x: 0..2 = 0
    y: 0..2 = 0
    volatile z: 0..2 = 0
    marks: set of 0..2 = {}
let is_low = s.y < 2
effect copy()
  s.z := s.x
action raise_x
  limit s.x < 2
  s.x += 1
action raise_y
  when is_low
  s.y += 1
action mark(n in 1..s.x)
  s.marks += n
action copy_sometimes
  if s.y == 1
    copy()
action overflow
  s.z += 2
fault crash at most 1
  lose s
check only
  expect holds
"""

EDITS = [
    ("s.y < 2", "s.y < 1"),
    ("s.z := s.x", "s.z := s.y"),
    ("z: 0..2 = 0", "z: 0..2 = 1"),
    ("z: 0..2", "z: 0..3"),
    ("y: 0..2", "volatile y: 0..2"),
    ("at most 1", "at most 2"),
    ("limit s.x", "when s.x"),
    ("action overflow", "action overflow\n  limit false"),
]


def assert_same_steps(written: Model, tabled: Semantics, states: int) -> None:
    plain = Semantics(written)

    def observed(semantics: Semantics, state: State) -> object:
        steps = [
            (e.action.name, *e[1:5], e.enabled, e.failure and e.failure.reason)
            for e in semantics.successors(state)
        ]
        return steps, semantics.limits_at(state)

    found = [each for each, _ in islice(plain.initial_states(), 3)]
    for state in islice(found, states):
        assert observed(tabled, state) == observed(plain, state)
        for each in plain.successors(state):
            if each.after is not None and len(found) < states and each.after not in found:
                found.append(each.after)


def test_a_model_gets_no_step_of_a_similar_one() -> None:
    shared = SharedSteps()
    folder = ConstantFolder()
    for text in [COUNTERS, *(COUNTERS.replace(*each) for each in EDITS)]:
        written = load(text)["only"].model
        assert_same_steps(written, shared.semantics(folder.folded_model(written)), states=300)


@pytest.mark.parametrize("seeds", [range(5), pytest.param(range(5, 30), marks=pytest.mark.nightly)])
def test_generated_protocols(seeds: range) -> None:
    shared = SharedSteps()
    for seed in seeds:
        written = fixed(resolve_files(model(seed).files).checks()[0]).model
        assert_same_steps(written, shared.semantics(written), states=30)
