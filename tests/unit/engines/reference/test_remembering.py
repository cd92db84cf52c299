"""What the referee remembers of a term is never taken for its value in another state."""

from __future__ import annotations

import pytest

from modelcheck.core.interpreter import memo
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.language.loading import loader
from modelcheck.support.source import Source

TEXT = """\
protocol Sums
type Digit = 0..2
state
  it
    a: Digit = 0
    b: Digit = 0
    c: Digit = 0
let inner(k: Digit): Digit = it.b + k
let outer(k: Digit, m: Digit) = inner(k) + 2 * m + it.a
action tick
  it.c := 1
invariant Even
  exists k in Digit: outer(k, it.c) == 4
step Grows
  outer(0, 1)' > outer(1, 0)
check all
  expect holds
"""
STATES = [(a, b, c) for a in range(3) for b in range(3) for c in range(3)]


def value(meaning, *frame):
    try:
        return meaning(Frame(*frame))
    except Failed as failed:
        return failed.failure


@pytest.mark.parametrize("most", [2, 1000])
def test_values_and_failures_are_those_of_the_plain_meaning(most, monkeypatch):
    monkeypatch.setattr(memo, "_MOST", most)
    model = loader.load_source(Source("sums.model", TEXT))["all"].model
    (even,), (grows,) = (each.parts for each in model.properties)
    plain, kept = Evaluators(), memo.MemoizingEvaluators()
    for right, ours in (plain.of(even), kept.of_state(even)), (plain.of(grows), kept.of(grows)):
        seen = set()
        for state in STATES:
            for after in STATES:
                seen.add(wanted := value(right, state, {}, after))
                assert value(ours, state, {}, after) == wanted
        assert seen > {True, False}
