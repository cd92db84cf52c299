"""The kernel's loops against the reference engine's: the same steps, whatever the ties."""

from __future__ import annotations

import random
from itertools import pairwise
from pathlib import Path

import pytest

from modelcheck.core.model.values import values_of
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.reasons import TraceTooLong
from modelcheck.engines.native.graph import loop_search
from modelcheck.engines.native.graph.labels import sort_key
from modelcheck.language.loading import loader
from tests.searching import plain_search
from tests.seeds import NewSeeds

TYPES = {
    "bool": ["false", "true"],
    "-2..1": ["-2", "-1", "0", "1"],
    "Shape": ["Dot", "Line(0, true)", "Line(1, false)"],
    "set of 0..2": ["{0}", "{0, 2}", "{1}", "{0, 1, 2}"],
    "seq of bool up to 2": ["[false]", "[false, true]", "[true]"],
    "Wide": ["Wide(0, 7)", "Wide(1, 0)", "Wide(2, 3)"],
}
"""Some values of each type. The bits of most of them sort in another order than they do."""

HEAD = """\
protocol Ties

sort Node
type Shape = Dot | Line(start: 0..1, long: bool)
type Huge = 0..1099511627775
type Wide = Wide(high: Huge, low: Huge)
"""

FAIRNESS = ["", "fair ", "fair ", "fair per v ", "strongly fair ", "strongly fair per v "]

SEEDS = range(4)


def random_model(chance: random.Random) -> str:
    """A model in which a clock turns, and actions overwrite variables at some of its hours."""
    hours = chance.randint(2, 4)
    first, second = chance.choices(list(TYPES), k=2)
    # Steps are generated in the order of a sequence, so the kernel has to sort them.
    firsts = ", ".join(chance.sample(TYPES[first], len(TYPES[first])))
    seconds = ", ".join(chance.sample(TYPES[second], 2))

    def guard() -> str:
        return chance.choice(["true", *(f"g.hour != {hour}" for hour in range(hours))])

    def effect() -> str:
        return chance.choice(["g.hour", f"(g.hour + 1) mod {hours}", "0"])

    return f"""{HEAD}
type First = {first}
type Second = {second}

state
  g
    hour: 0..{hours - 1} = 0
    done: bool = false
    first: First = {TYPES[first][0]}
    ghost parity: 0..1 = 0
  each Node
    second: Second in {{{seconds}}}

{chance.choice(FAIRNESS)}action put(n in Node, v in [{seconds}])
  when {guard()}
  n.second := v
  g.hour := {effect()}

{chance.choice(FAIRNESS)}action set_first(v in [{firsts}])
  when {guard()}
  g.first := v
  g.parity := 1 - g.parity

fair action tick
  g.hour := (g.hour + 1) mod {hours}

action finish
  g.done := true

invariant Counted
  g.parity <= 1

liveness Done
  eventually g.done

liveness Rests
  eventually always (g.done or g.hour != {chance.randrange(hours)})

liveness Agree
  forall n in Node: always eventually (g.done or exists m in Node: m != n and m.second == n.second)

check c
  Node = 2
  expect holds
"""


def both(text: str, tmp_path: Path) -> tuple[Outcome, Outcome]:
    path = tmp_path / "ties.model"
    path.write_text(text, "utf-8")
    check = loader.load(path)["c"]
    return plain_search(check, threads=1), plain_search(check, engine="reference")


def compare(seed: int, tmp_path: Path) -> None:
    text = random_model(random.Random(seed))
    ours, right = both(text, tmp_path)
    assert ours["Done"].verdict is Verdict.LIVELOCKS, text
    assert ours.results == right.results, text


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_random_models_have_the_loops_of_the_reference_engine(seed: int, tmp_path: Path) -> None:
    compare(seed, tmp_path)


def test_new_random_models(new_seeds: NewSeeds, tmp_path: Path) -> None:
    for seed in new_seeds:
        compare(seed, tmp_path)


def test_a_search_resumes_after_every_state_and_needs_no_earlier_graph(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(loop_search, "_STATES_PER_CALL", 1)
    monkeypatch.setattr(loop_search, "_KEPT_BYTES", 0)
    compare(SEEDS[0], tmp_path)


def test_a_loop_of_too_many_steps_is_left_out(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(loop_search, "MOST_STEPS", 1)
    done = both(random_model(random.Random(SEEDS[0])), tmp_path)[0]["Done"]
    assert (done.verdict, done.trace, done.reason) == (Verdict.LIVELOCKS, None, TraceTooLong(None))


def test_sort_keys_are_ordered_as_the_values_and_none_begins_another(tmp_path: Path) -> None:
    types = [each for each in TYPES if each != "Wide"] + ["set of Shape", "bag of Node up to 2"]
    names = "".join(f"type T{number} = {each}\n" for number, each in enumerate(types))
    variables = "".join(f"    v{number}: T{number} in T{number}\n" for number in range(len(types)))
    path = tmp_path / "types.model"
    path.write_text(f"{HEAD}{names}state\n  g\n{variables}check c\n  Node = 2\n  expect holds\n")
    for variable in loader.load(path)["c"].model.variables:
        keys = [list(sort_key(value)) for value in sorted(values_of(variable.type))]
        for before, after in pairwise(keys):
            assert before < after and before != after[: len(before)], variable.type
