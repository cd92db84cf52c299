"""The search by stages agrees with the whole search, on random stages that misbehave.

They start early, go on after they have finished, get stuck, and read or write other stages.
"""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from tests.loading import load
from tests.stage_reduction import Compared, compare

# The reduction is only tried if a file has a link.
HEAD = """protocol Stages
template Linked(given: int)
  let passed = given
use Linked(given = 1) as earlier
use Linked(given = earlier.passed) as later
"""


def actions_of(random: Random, own: str, parent: str | None, other: str) -> str:
    def usually(text: str, *others: str) -> str:
        return random.choice(others) if random.random() < 0.07 else text

    done = f"{parent}.phase == 2" if parent else "true"
    early = f"{parent or own}.phase >= 1"
    given = f"{parent}.out" if parent else "0"
    running = f"{own}.phase == 1"
    return f"""
{usually("action", "fault")} start_{own}
  when {own}.phase == 0 and {usually(done, early, f"{done} and {given} != 1", "true")}
  {usually("when true", f"limit {given} != 2", f"when {other}.out != 1")}
  {own}.phase := 1
  {own}.out := {usually(f"{given} mod 2", given, f"{other}.out", f"[1, 2][{given}]")}
fault slip_{own} at most {usually("1", "0", "2")}
  when {usually(running, f"{own}.phase >= 1", f"{own}.phase == 0 and {done}", "false")}
  {usually(f"limit {own}.out < 2", "when true", f"when [1, 2][{given}] == 1 and false")}
  {usually(f"{own}.out += 1", f"{own}.phase := 0", f"{own}.out := {given}", f"{other}.out := 2")}
action finish_{own}
  when {running}
  {usually("when true", f"when {own}.out != 1", f"limit {own}.out != 1", f"when {given} < 2")}
  {own}.phase := 2
"""


def line_about(random: Random, own: str, other: str) -> str:
    claim = f"{own}.out {random.choice(['!=', '<=', '>='])} {random.randrange(3)}"
    lines = {
        claim: 2,
        f"{own}.phase == {random.randrange(3)} implies {claim}": 4,
        f"forall n in 1..{own}.out: n == 2 implies {own}.phase == 1": 2,
        f"let n = {own}.phase: n == 0 implies {claim}": 2,
        f"{other}.phase == 2 implies {claim}": 1,
    }
    return random.choices(list(lines), list(lines.values()))[0]


def random_stages(seed: int) -> str:
    random = Random(seed)
    names = [f"s{number}" for number in range(random.randint(2, 4))]
    lines = [HEAD, "state"]
    for own in names:
        out = random.choice(["= 0", "= 0", "= 1", "in {0, 1}"])
        lines += [f"  {own}", "    phase: 0..2 = 0", f"    out: 0..2 {out}"]
    for number, own in enumerate(names):
        parent = random.choice([None, *names[:number] * 4])
        lines.append(actions_of(random, own, parent, random.choice(names)))
        lines.append(f"invariant Holds{number}")
        lines += [f"  {line_about(random, own, random.choice(names))}" for _ in range(2)]
        lines.append(f"reachable Reaches{number}")
        lines.append(f"  {own}.phase == {random.randrange(3)} and {own}.out == {seed % 3}")
    ends = ["phase == 2", "phase != 1", "out != 2"]
    stops = (f"{own}.{random.choices(ends, [10, 4, 1])[0]}" for own in names)
    return "\n".join(
        [*lines, f"stops when {' and '.join(stops)}", "check only", "  expect holds\n"]
    )


@pytest.mark.parametrize(
    ("engine", "seeds"),
    [
        ("reference", range(25)),
        pytest.param("reference", range(25, 150), marks=pytest.mark.nightly),
        pytest.param("native", range(40), marks=pytest.mark.nightly),
    ],
)
def test_random_stages_have_the_results_of_the_whole_model(engine: str, seeds: range) -> None:
    endings = Counter[Compared]()
    for seed in seeds:
        try:
            endings[compare(load(random_stages(seed))["only"], engine)] += 1
        except AssertionError as error:
            raise AssertionError(random_stages(seed)) from error
    assert endings[Compared.EQUAL] >= len(seeds) // 5
    assert endings[Compared.GIVEN_UP] and endings[Compared.IDENTICAL]
