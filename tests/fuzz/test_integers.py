"""Random lemmas over `int` and maps with `int` keys, compared with twins that have ranges instead.

The ranges of a twin reach far beyond all its numbers, and further with each nested quantifier. So
a line has the same value in both, and a check of the twin uses none of the code for windows.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from random import Random
from typing import Any

import pytest

from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import Invariant, Model
from modelcheck.core.model.types import Map, Type
from modelcheck.core.model.values import State, values_of
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.solver.queries import ProofOptions
from modelcheck.language.resolve.proof import instances
from modelcheck.proving.decide import decide
from tests.loading import load
from tests.markers import nightly_after

FILE = """\
protocol History

sort Node
type Vote(by: Node, epoch: int)

state
  c
    epoch: int = {start}
    votes: set of Vote = {{}}
    log: seq of bool = []
    {kind} wins: map {keys} to int = {default}
  each Node
    leads_in: int? = none
    {kind} seen: map {keys} to map {keys} to bool = false

action elect(n in Node)
  when c.epoch < {start} + 2
  c.epoch += 1
  c.votes += Vote(n, c.epoch)
  c.log += true
  c.wins[c.epoch + {shift}] += 1
  n.leads_in := c.epoch
  n.seen[c.epoch][c.epoch + {shift}] := true

stops when true

let grows(e: int) = exists later in {innermost}: later > e and c.wins[later] > c.wins[e]

lemma Line
  {line}

proof Any
  for any Node
  Line by induction

check two
  Node = 2
  expect holds
"""

ATOMS = (
    "{x} < {y}",
    "{x} == {y}",
    "{x} <= c.epoch",
    "{x} > 2",
    "c.wins[{x}] == c.wins[{y}]",
    "c.wins[{x}] == 0",
    "c.wins[{x}] < {y}",
    "n.seen[{x}][{y}]",
    "n.leads_in == {x}",
    "Vote(n, {x}) in c.votes",
    "{x} in {{v.epoch | v in c.votes}}",
    "(1 <= {x} and {x} <= len(c.log) and c.log[{x}])",
    "({x}, {y}) < (c.epoch, 1)",
    "({x}) mod 2 == 0",
)
NESTING = ("(exists i in {x}..c.epoch: c.wins[i] == 1)", "grows({x})")
"""These have a quantifier of their own. Three nested ones would take minutes to encode."""


def formula(random: Random, names: list[str], size: int) -> str:
    """Draw a condition. The domain of the k-th nested quantifier is written `<k>`."""
    if not names or (len(names) < 2 and random.random() < 0.4):
        name = "ef"[len(names)]
        word = random.choice(["forall", "exists"])
        return f"({word} {name} in <{len(names)}>: {formula(random, [*names, name], size)})"
    if size > 1:
        left, right = (formula(random, names, size // 2) for _ in range(2))
        return f"({left} {random.choice(['and', 'or', 'implies'])} {right})"
    x, y = (random.choice(names) + random.choice(["", "", " + 1", " - 1"]) for _ in range(2))
    atom = random.choice(ATOMS if len(names) > 1 else (*ATOMS, *NESTING)).format(x=x, y=y)
    return f"({random.choice(['', 'not '])}({atom}))"


def drawn(seed: int) -> tuple[str, str]:
    """Return a file with `int`, and its twin."""
    random = Random(seed)
    line = f"forall n in Node: {formula(random, [], random.choice([1, 2, 2, 4]))}"
    numbers = {name: random.randint(-1, 1) for name in ("start", "shift", "default")}

    def text(kind: str, keys: str, outer: str, inner: str, innermost: str) -> str:
        written = line.replace("<0>", outer).replace("<1>", inner)
        return FILE.format(kind=kind, keys=keys, innermost=innermost, line=written, **numbers)

    return text("proof", *["int"] * 4), text("ghost", "-40..40", "-20..20", "-32..32", "-40..40")


def widened(value: Any, type_: Type, wide: Type) -> Any:
    """Convert the value of a variable of an instance to one of its twin."""
    if not (isinstance(type_, Map) and isinstance(wide, Map)):
        return value
    entries = dict(zip(values_of(type_.key), value, strict=True))
    return tuple(
        widened(entries.get(key, type_.elsewhere), type_.value, wide.value)
        for key in values_of(wide.key)
    )


def in_twin(state: State, model: Model, twin: Model) -> State:
    pairs = zip(state, model.variables, twin.variables, strict=True)
    return tuple(widened(value, own.whole_type, wide.whole_type) for value, own, wide in pairs)


def holds(semantics: Semantics, state: State) -> bool:
    lemma = semantics.model.property("Line")
    assert isinstance(lemma, Invariant)
    return bool(semantics.evaluate(lemma.parts[0], state))


def reachable(semantics: Semantics) -> list[State]:
    states = [state for state, _ in semantics.initial_states()]
    for state in states:
        states += (step.after for step in semantics.successors(state) if step.after is not None)
    return states


def compare_values(seeds: Iterable[int]) -> Counter[object]:
    """Evaluate each line in the states of an instance, and count the values; None for no answer."""
    found = Counter[object]()
    for seed in seeds:
        text, twin_text = drawn(seed)
        instance = instances(load(text).resolved, "Any")({"Node": 2})
        assert instance is not None
        own, twin = Semantics(instance.model), Semantics(load(twin_text).instance("two").model)
        real = reachable(twin)
        for state in reachable(own)[::2]:
            wide = in_twin(state, own.model, twin.model)
            assert wide in real, text
            try:
                value = holds(own, state)
            except Failed as failed:
                assert failed.failure.leaves_window, text
                found[None] += 1
            else:
                assert value == holds(twin, wide), text
                found[value] += 1
    return found


def compare_verdicts(seeds: Iterable[int]) -> Counter[ProofVerdict]:
    """Prove each line, and confirm the verdict or its counterexample in the twin."""
    found = Counter[ProofVerdict]()
    for seed in seeds:
        text, twin_text = drawn(seed)
        (result,) = decide(load(text), None, ProofOptions(suggest=False, work=3_000_000))
        found[result.verdict] += 1
        if result.verdict is ProofVerdict.PROVED:
            twin = Semantics(load(twin_text).instance("two").model)
            assert all(holds(twin, state) for state in reachable(twin)), text
        for met in (met for step in result.steps for met in step.counterexamples):
            sized = twin_text.replace("Node = 2", f"Node = {dict(met.instance)['Node']}")
            twin = Semantics(load(sized).instance("two").model)
            *before, last = (in_twin(state, met.model, twin.model) for state in met.trace.states)
            assert met.failure is None and not holds(twin, last), text
            if met.initial:
                assert last in reachable(twin), text
            else:
                assert holds(twin, before[-1]), text
                assert last in [step.after for step in twin.successors(before[-1])], text
    return found


@pytest.mark.parametrize("lines", nightly_after(1, [10, 60]))
def test_a_line_has_its_real_value_in_a_finite_instance_or_none(lines: int) -> None:
    found = compare_values(range(lines))
    assert min(found[True], found[False]) > found[None]


def test_verdicts_agree_with_those_of_twins() -> None:
    found = compare_verdicts([6, 7, 32])  # these take little time
    assert set(found) == {ProofVerdict.PROVED, ProofVerdict.VIOLATED, ProofVerdict.NOT_INDUCTIVE}


@pytest.mark.nightly
def test_more_verdicts_agree_with_those_of_twins() -> None:
    found = compare_verdicts(range(8, 20))
    assert (
        min(found[ProofVerdict.PROVED], found[ProofVerdict.VIOLATED]) > found[ProofVerdict.UNKNOWN]
    )


def test_new_lines_agree_with_their_twins(new_seeds: Iterable[int]) -> None:
    for seed in new_seeds:
        compare_values([seed])
        compare_verdicts([seed])
