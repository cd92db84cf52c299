"""`fresh(T)` avoids a value however deeply a variable of a random type holds it, in all engines."""

from __future__ import annotations

import random
from contextlib import suppress

import pytest

from modelcheck.engines.solver.formulas.scalars import Unsupported
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.differential.solver.agreement import walked
from tests.markers import nightly_after
from tests.outcomes import NEVER, compare
from tests.searching import plain_search

WRAPPERS = [
    ("type {new} = set of {old}", "{{x}}"),
    ("type {new} = bag of {old} up to 2", "[x, x]"),
    ("type {new} = seq of {old} up to 2", "[x]"),
    ("type {new} = map Side to {old}?", "each s in Side: if s == Right then x else none"),
    ("type {new}(flag: bool, item: {old}?)", "{new}(true, x)"),
    ("type {new} = No{new}(item: bool) | Some{new}(item: {old})", "Some{new}(x)"),
]
"""For each way to nest a type, its declaration, and the expression that wraps a value `x`."""


def generate(seed: int) -> str:
    """Return a protocol that copies an id into a random type, and then makes further ids."""
    chance = random.Random(seed)
    depth = chance.randint(1, 3)
    lines = ["protocol Hidden", "sort Node", "type Side = Left | Right", "type T0 = fresh"]
    wrapped = "cell.id"
    for level in range(1, depth + 1):
        names = {"old": f"T{level - 1}", "new": f"T{level}"}
        declaration, value = (each.format(**names) for each in chance.choice(WRAPPERS))
        lines += [declaration, f"let wrap{level}(x: {names['old']}): {names['new']} = {value}"]
        wrapped = f"wrap{level}({wrapped})"
    group, owner = chance.choice([("shelf", "shelf"), ("each Node", "n")])
    return (
        "\n".join(lines)
        + f"""
state
  cell
    id: T0 = fresh(T0)
  {group}
    copy: T{depth}? = none
action write
  cell.id := fresh(T0)
action copy(n in Node)
  {owner}.copy := {wrapped}
step Differs on write
  forall n in Node: ({owner}.copy != {wrapped})'
check only
  Node = 2
  expect holds
"""
    )


@pytest.mark.parametrize("seed", nightly_after(2, range(20)))
def test_a_fresh_value_differs_from_one_that_a_random_type_holds(seed: int) -> None:
    text = generate(seed)
    check = loader.load_source(Source("hidden.model", text))["only"]
    outcome = plain_search(check)
    assert outcome.as_expected, text
    compare(check, NEVER, threads=(1,))
    with suppress(Unsupported):  # the solver lacks some nested collections
        walked(outcome.check.model, 6).compare()
