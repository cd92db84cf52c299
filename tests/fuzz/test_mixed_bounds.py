"""Native code and the reference engine agree on records that differ only in their bounds.

Two instances of a module can have such records. They are one type to the resolver, but each has
its own encoding, so every operation that mixes them must convert. No other generator makes them.
"""

from __future__ import annotations

import re
from itertools import count
from random import Random

import pytest

from tests.differential.native.agreement import compare
from tests.loading import load
from tests.markers import nightly_after
from tests.seeds import NewSeeds

DECLARATIONS = """\
protocol MixedBounds
param YES: bool = true
template Store(LOW: int, HIGH: int, WIDE: int, CAPACITY: int)
  type Inner(v: LOW..WIDE)
  type Entry = Long(n: LOW..HIGH, flag: bool, inner: Inner, tags: set of LOW..HIGH up to CAPACITY)
    | Short(flag: bool, n: LOW..HIGH)
  state
    store
      plain: Entry = Long(1, false, Inner(1), {1})
      extreme: Entry = Long(HIGH, true, Inner(WIDE), {LOW})
      entries: set of Entry up to 3 = {Short(true, 1), Long(LOW, true, Inner(LOW), {})}
      queue: seq of Entry up to 3 = [Long(1, true, Inner(1), {}), Short(false, HIGH)]
      copies: bag of Entry up to 3 = {Short(true, 1)}
      spare: Entry? = Short(true, 1)
      table: map bool to Entry = Short(false, 1)
  let same(entry: Entry): Entry = entry
state
  world
    n: -9..9 = 0
    flag: bool = false
"""

GRAMMAR = {
    "entry": [
        "@.plain",
        "@.extreme",
        "chosen",
        "(if $bool then $entry else $entry)",
        "($entry with (n = $number))",
        "($entry with (flag = $bool))",
        "first($seq)",
        "$seq[$number]",
        "@.table[$bool]",
        "(the ~ in $set: true)",
        "@.same($entry)",
        "(if $option is some(~) then ~ else $entry)",
        "(if $bool then a.table else b.table)[$bool]",
    ],
    "set": [
        "@.entries",
        "{$entry, $entry}",
        "($set union $set)",
        "($set minus $set)",
        "($set intersect $set)",
        "(if $bool then $set else $set)",
        "{~ with (flag = true) | ~ in $seq}",
        "{~ | ~ in @.copies}",
    ],
    "seq": [
        "@.queue",
        "[$entry]",
        "($seq ++ $seq)",
        "rest($seq)",
        "(if $bool then $seq else $seq)",
        "[~ with (n = 1) | ~ in $seq]",
    ],
    "option": [
        "@.spare",
        "(if $bool then $entry else none)",
        "(if $bool then $option else $option)",
    ],
    "number": [
        "@.plain.n",
        "1",
        "$entry.n",
        "(if $entry is Long(_, _, ~, _) then ~.v else 0)",
        "(if $entry is Long(_, _, _, ~) then size(~) else 0)",
        "size($set)",
        "@.copies[$entry]",
        "(sum ~ in $set: ~.n)",
    ],
    "bool": [
        "YES",
        "(not YES)",
        "@.plain.flag",
        "$entry.flag",
        "($entry == $entry)",
        "($entry in $set)",
        "($entry in @.copies)",
        "($set subset $set)",
        "($set == $set)",
        "($option == $entry)",
        "($seq == $seq)",
        "($number < $number)",
        "(exists ~ in $set: ~ == $entry)",
        "(a.table == b.table)",
    ],
    "update": [
        "@.plain := $entry",
        "@.entries += $entry",
        "@.entries -= $set",
        "@.entries := $set",
        "@.queue += $entry",
        "@.queue := $seq",
        "@.spare := $option",
        "@.copies += $entry",
        "@.copies -= $entry",
        "@.table[$bool] := $entry",
        "world.n := $number",
        "world.flag := $bool",
        "for ~ in $set\n    @.copies += ~",
        "for ~ in $seq\n    @.table[~.flag] := ~\n    @.entries -= ~",
        "if $bool\n    a.plain := $entry\n  if $bool\n    a.plain.n := $number",
    ],
    "domain": ["@.entries", "a.entries union b.entries", "(if YES then a.queue else b.queue)"],
}
"""`$name` stands for a nonterminal, `@` for either instance, and `~` for a new bound variable."""


def model_text(random: Random) -> str:
    """A model with two instances of `Store`, and five actions that mix their values."""
    variables = count()

    def expand(nonterminal: str, depth: int) -> str:
        choices = [each for each in GRAMMAR[nonterminal] if depth > 0 or "$" not in each]
        text = random.choice(choices).replace("~", f"v{next(variables)}")
        text = re.sub("@", lambda _: random.choice("ab"), text)
        return re.sub(
            r"\$(\w+)", lambda found: expand(found[1], depth - random.randint(1, 2)), text
        )

    lines = [DECLARATIONS]
    for name in "ab":
        bounds = f"LOW = {random.choice([-2, 0, 1])}, HIGH = {random.randint(1, 3)}"
        wide = random.choice([1, 2, 300, 2**31, 2**58])
        lines.append(
            f"use Store({bounds}, WIDE = {wide}, CAPACITY = {random.randint(1, 2)}) as {name}"
        )
    for number in range(5):
        lines.append(f"action mix{number}(chosen in {expand('domain', 0)})")
        lines.append(f"  {expand('update', 4)}")
    lines.append("check it\n  expect holds\n")
    return "\n".join(lines)


def assert_agreement(seed: int) -> None:
    random = Random(seed)
    model = load(model_text(random))["it"].model
    compare(model, states=6, written=[random.choice([0, 2])])


@pytest.mark.parametrize("seed", nightly_after(1, range(20)))
def test_the_engines_agree_on_mixed_bounds(seed: int) -> None:
    assert_agreement(seed)


@pytest.mark.nightly
def test_the_engines_agree_on_new_models_with_mixed_bounds(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        assert_agreement(seed)
