"""What is said to hold when messages stay also holds in the random model as it is written.

The models mix expressions that meet the condition with some that do not. An invariant for each
pair of local values makes every difference in the reachable states visible.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from random import Random

import pytest

from modelcheck.core.analysis.kept_messages import variant
from modelcheck.core.analysis.monotonicity import Direction, Monotonicity
from modelcheck.core.results.outcome import Verdict
from tests.keeping import said_to_hold
from tests.loading import load
from tests.searching import plain_search

# `K` stands for a random number, and `S` for a random one of the sets.
SETS = ["net.s", "net.s", "net.s", "net.box[0]", "net.box[p.y mod 2]"]
LOCAL = ["p.x == K", "p.y == K", "p.x < 2", "p.x <= p.y", "p.y != K", "true"]
RISING = [
    "K in S",
    "not empty(S)",
    "size(S) >= 2",
    "2 * size(S) - 1 > p.x",
    "has(S, K)",
    "(exists q in S: q > p.x)",
    "(count q in 0..2: q in S) > 1",
    "(forall q in {K, K}: q in S)",
    "not empty({q | q in S where q != p.y} minus {K})",
    "(empty(S) implies p.x == K)",
    "(K in S or p.x < 2 or [1, 2][p.y] > 0)",
]
OTHER = [
    "size(S) == 1",
    "(size(S) mod 2) in {1}",
    "(not empty(S) and max(S) == K)",
    "(if K in S then p.x == K else p.y == K)",
    "(K in S) == (p.x == 1)",
    "(sum q in S: q - 1) > 0",
    "(exists q in S: q + 1 not in S)",
]
UPDATES = 8 * ["p.x := K", "p.y := K", "p.y := min(p.y + 1, 2)"] + ["p.y := min(size(S), 2)"]
SENDS = ["net.s += K", "net.box[p.x mod 2] += K", "post(K)"]
RARE = [
    "net.s += {q | q in net.box[0] where q != K}",
    "net.s += {K, K} minus S",
    "net.s -= {q | q in S where q < K}",
    "net.box[size(S) mod 2] += K",
    "for q in {K, K} minus S\n      net.s += q",
    "post(min(size(S), 2))",
    "lose p",
]

HEAD = """protocol P
state
  p
    x: 0..2 = 0
    volatile y: 0..2 = 0
  channel net
    s: set of 0..2{capacity} = {{}}
    box: map 0..1 to set of 0..2 = {{}}
let has(all: set of 0..2, one: 0..2) = one in all
effect post(one: 0..2)
  net.s += one
action start
  when p.x == 0
  p.x := 1
  net.s += {{K, K}}
  net.box[0] += K
stops when true
"""


def random_model(seed: int) -> str:
    random = Random(seed)

    def test(weights: tuple[int, int, int, int] = (24, 8, 1, 1)) -> str:
        falling = [f"not ({each})" for each in RISING]
        return random.choice(random.choices([LOCAL, RISING, falling, OTHER], weights)[0])

    lines = [HEAD.format(capacity=random.choice(["", "", "", " up to 2"]))]
    for number in range(3):
        source = random.choice([None, "net.s", "net.s", "net.box[0]", "net.box[1]"])
        lines.append(f"action a{number}" + (f"(m in {source})" if source else ""))
        guard = random.choice(["when", "when", "limit"])
        lines.append(f"  {guard} {test()} {random.choice(['and', 'or'])} {test()}")
        if source:
            lines.append(f"  {source} -= m")
        lines.append(f"  if {test((40, 1, 1, 1))}")
        lines.append("    " + random.choice(UPDATES + 8 * ["p.y := m"] * bool(source)))
        if random.random() < 0.4:
            lines.append("    " + random.choice(RARE if random.random() < 0.3 else SENDS))
    budget = random.choice(["", " at most 1", " at most 0"])
    lines.append(f"fault drop(m in net.s){budget}\n  net.s -= m")
    if random.random() < 0.2:
        lines.append("fault reset at most 1\n  net.s := {}")
    lines += [
        f"invariant I{x}{y}\n  not (p.x == {x} and p.y == {y})" for x in range(3) for y in range(3)
    ]
    lines += [f"invariant J{n}\n  {test((0, 2, 2, 1))} or p.y != K or p.x != K" for n in range(3)]
    lines.append("step Local\n  p.x' != p.x or p.y' != K")
    lines.append("check c\n  expect holds")
    if random.random() < 0.15:
        lines.append(f"  constraint {test((2, 1, 1, 1))} or p.x < 2")
    text = re.sub(r"\bS\b", lambda _: random.choice(SETS), "\n".join(lines) + "\n")
    return re.sub(r"\bK\b", lambda _: str(random.randrange(3)), text)


def false_claims(seed: int) -> set[str] | None:
    """The properties that are said to hold, but do not; None if nothing is said to hold."""
    check = load(random_model(seed))["c"]
    if not (claimed := said_to_hold(check)):
        return None
    real = plain_search(check, engine="reference", keep_going=True)
    return {name for name in claimed if real[name].verdict is not Verdict.HOLDS}


def compare(seeds: Iterable[int]) -> int:
    """Assert that no claim is false, and return the number of models about which there is one."""
    found = {seed: false_claims(seed) for seed in seeds}
    assert {seed: names for seed, names in found.items() if names} == {}
    return sum(names is not None for names in found.values())


def test_a_few_random_models_get_only_true_claims() -> None:
    assert compare(range(8)) >= 3


@pytest.mark.release
def test_500_random_models_get_only_true_claims() -> None:
    assert compare(range(850)) >= 500


def test_new_random_models_get_only_true_claims(new_seeds: Iterable[int]) -> None:
    compare(new_seeds)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("disabled", ["actions", "properties"])
def test_without_the_condition_some_claim_is_false(
    disabled: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    if disabled == "actions":
        monkeypatch.setattr(variant._Condition, "allows", lambda *_: True)
    else:
        real = Monotonicity.of

        def of(self: Monotonicity, part: object, names: dict[str, Direction]) -> Direction:
            is_invariant = isinstance(part, tuple) and not names
            return Direction.SAME if is_invariant else real(self, part, names)

        monkeypatch.setattr(Monotonicity, "of", of)
    assert any(false_claims(seed) for seed in range(1000))
