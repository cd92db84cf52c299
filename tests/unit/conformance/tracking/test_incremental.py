"""The shortcuts that keep the cost of a step small give the results of a full evaluation."""

from __future__ import annotations

from collections import Counter
from random import Random
from typing import Any

import pytest

from modelcheck.conformance.tracking.bounds import RequestedCheck, WidenedCheck
from modelcheck.conformance.tracking.incremental import Persistence, new_elements
from modelcheck.conformance.tracking.patterns import UNKNOWN, candidates_for
from modelcheck.core.model.model import Invariant
from modelcheck.engines.reference.semantics import Semantics
from tests.cases.language.small import small_protocol

CHANGING = """
sort Node
state
  each n in Node
    x: 0..3 = 0
    peer: Node in Node
  g
    floor: 0..3 = 0
    numbers: set of 0..15 = {}
    heap: bag of 0..3 up to 14 = {}
    row: seq of 0..3 up to 14 = []
let high(n: Node) = n.peer.x > 2
action set_x(n in Node, v in 0..3)
  n.x := v
action set_peer(n in Node, m in Node)
  n.peer := m
action set_floor(v in 0..3)
  g.floor := v
action swap(a in 0..15, b in 0..15, n in Node)
  g.numbers -= a
  g.numbers += b
  n.x := b mod 4
action pile(v in 0..3)
  if size(g.heap) < 14
    g.heap += v
    g.row  += v
  else
    g.heap -= v
    g.row  := rest(g.row) ++ [v]
invariant Lines
  forall a in Node, b in Node: a.x <= b.x + 2
  forall a in Node: a.x <= a.peer.x + 1
  forall n in Node: high(n) implies n.x > 0
  forall a in Node where a.x > 0, i in 1..a.x: i != g.floor
  forall a in g.numbers, b in g.numbers: a != b + 13
  forall a in g.numbers: a + 14 not in g.numbers
  forall n in Node, v in g.numbers: v != 4 * n.x + 2
  forall v in g.heap where v > 2: size(g.heap) < 3 or v > g.floor
  forall v in g.row: v != 3 or g.floor > 0
  not exists v in g.numbers: v == 5 * g.floor
  forall a in Node where (exists b in Node: b.x == 3), b in Node: b.x != 1
  g.floor != 1
check small
  Node = 3
  expect holds
"""


@pytest.mark.nightly
def test_a_condition_is_said_to_persist_only_if_it_does() -> None:
    model = WidenedCheck(RequestedCheck(small_protocol(CHANGING), "small"), {}).model
    semantics = Semantics(model)
    (invariant,) = (each for each in model.properties if isinstance(each, Invariant))
    tests = [(part, Persistence(part, semantics.evaluators)) for part in invariant.parts]
    random = Random(0)
    broken, skipped = Counter[int](), Counter[int]()

    def any_one(_: Any, values: Any) -> list[Any]:
        return [random.choice(list(values))]

    for _ in range(80):
        state, _ = next(semantics.initial_states())
        for _ in range(100):
            (step,) = semantics.steps_of(random.choice(model.actions).name, state, any_one)
            after = step.after or state
            for number, (part, persistence) in enumerate(tests):
                if semantics.evaluate(part, state):
                    holds = semantics.evaluate(part, after)
                    is_known = persistence.still_holds(state, after)
                    assert holds or not is_known, (number, state, after)
                    broken[number] += not holds
                    skipped[number] += is_known
            state = after
    assert all(broken[number] and skipped[number] for number in range(len(tests)))


def test_new_elements_are_all_found_and_few_others() -> None:
    random = Random(0)
    for _ in range(300):
        old = [random.randrange(random.choice((5, 1000))) for _ in range(random.randrange(200))]
        new = [*old[random.randrange(3) :], *random.sample(range(1000), random.randrange(3))]
        assert set(new_elements(tuple(old), tuple(new))) >= set(new) - set(old)
        found = list(new_elements(tuple(sorted(old)), tuple(sorted(new))))
        assert set(found) >= set(new) - set(old)
        assert len(found) < 20


def test_bisection_keeps_every_element_that_matches() -> None:
    random = Random(0)

    def drawn(*numbers: Any) -> Any:
        option = random.choice(((), (random.choice(numbers),)))
        return random.choice(numbers), (option, random.choice(numbers))

    elements = tuple(sorted(drawn(0, 1, 2) for _ in range(100)))
    for _ in range(300):
        pattern = drawn(0, 1, 2, UNKNOWN)
        matching = [each for each in elements if pattern == each]
        assert [each for each in candidates_for(pattern, elements) if pattern == each] == matching
