"""An accepted action with several calls and crashes equals those lines taken one by one."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from itertools import permutations, product
from random import Random

import pytest

from modelcheck.core.model.values import State, Value
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.language.loading import loader
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source
from tests.seeds import NewSeeds

MOST_STATES = 25

UPDATES = (
    "box.items += k",
    "box.items -= k",
    "box.copies += k",
    "box.copies -= k",
    "box.level += 1",
    "box.level -= 1",
    "box.level := k",
    "box.items += c.cache",
    "c.cache := 1",
    "c.cache := k",
    "c.disk := c.cache",
    "c.disk := 1 - c.disk",
    "for x in Client where x != c;   x.cache := 1",
    "if k in box.items;   c.disk := k",
)
"""The bodies of effects and of `on lose`, about a client `c` and a bit `k`."""

STATE = """\
protocol Random
sort Client
template Box(Client: type)
  state
    box
      items: set of 0..1 = {}
      copies: bag of 0..1 up to 2 = {}
      level: 0..2 = 1
    each Client
      volatile cache: 0..1 = 0
      disk: 0..1 = 0
"""

Arguments = tuple[Value, ...]


def indented(lines: str, depth: int) -> str:
    """Format lines that are separated by `; `."""
    return "".join(f"{'  ' * depth}{line}\n" for line in lines.split("; "))


def module(random: Random) -> str:
    """Draw the module, up to and including its `use`."""
    text = STATE
    for name in "fg":
        text += f"  effect {name}(c: Client, k: 0..1)\n{indented(random.choice(UPDATES), 2)}"
    text += f"  effect drop(c: Client, k: 0..1)\n{indented('lose c', 2)}"
    guard = random.choice(("c.cache == k", "box.level > 0", "true"))
    text += "  operation wait(c: Client, k: 0..1)\n"
    text += indented(f"when {guard}; {random.choice(UPDATES)}", 2)
    if random.random() < 0.7:
        text += f"  on lose c\n{indented(f'let k = 1; {random.choice(UPDATES)}', 2)}"
    return f"{text}use Box(Client = Client) as m\n"


def line(random: Random, members: str, calls: Sequence[str]) -> str:
    """Draw a call or a crash."""
    member = random.choice(members)
    if random.random() < 0.3:
        return f"lose {member}"
    bit = random.choice(("0", "1", "1", f"{member}.cache"))
    return f"m.{random.choice(calls)}({member}, {bit})"


def after(
    semantics: Semantics, state: State, steps: Sequence[tuple[str, Arguments]]
) -> State | str:
    """Take steps without interruption; return the last state, or why there is none."""
    for step in steps:
        found = (e for e in semantics.successors(state) if (e.action.name, e.arguments) == step)
        taken = next(found, None)
        if taken is None or taken.after is None:
            return "disabled" if taken is None else "error"
        state = taken.after
    return state


def agree(seed: int) -> str:
    """Compare one action with its lines; return what kind of action it was."""
    random = Random(seed)
    text, is_loop = module(random), random.random() < 0.25
    header = "(a in Client, b in Client)"
    if is_loop:
        lines = [line(random, "a", ("f", "g", "drop")) for _ in range(random.choice((1, 2)))]
        text += f"action whole\n  for a in Client\n{indented('; '.join(lines), 2)}"
    else:
        lines = [
            line(random, "aab", ("f", "g", "drop", "wait")) for _ in range(random.choice((2, 2, 3)))
        ]
        guard = random.choice(("true", "a != b"))
        lines[0] = f"when {guard}; {lines[0]}"
        text += f"action whole{header}\n{indented('; '.join(lines), 1)}"
    text += "".join(f"action line{n}{header}\n{indented(e, 1)}" for n, e in enumerate(lines))
    text += "action fill(c in Client)\n  c.cache := 1\ncheck only\n  Client = 2\n  expect holds\n"
    try:
        semantics = Semantics(loader.load_source(Source("random.model", text))["only"].model)
    except SpecError as error:
        assert {e.id for e in error.diagnostics} <= {"dependent-calls", "read-below-write"}, text
        return "rejected"

    def one_by_one(*pairs: Arguments) -> list[tuple[str, Arguments]]:
        return [(f"line{n}", pair) for pair in pairs for n in range(len(lines))]

    cases = [(pair, one_by_one(pair)) for pair in product((0, 1), repeat=2)]
    if is_loop:
        cases = [((), one_by_one(*order)) for order in permutations(((0, 0), (1, 1)))]
    states = [state for state, _ in semantics.initial_states()]
    for state in states:
        for arguments, steps in cases:
            whole = after(semantics, state, [("whole", arguments)])
            separate = after(semantics, state, steps)
            # The guards of all calls come first, so a disabled action raises no runtime error.
            if (whole, separate) != ("disabled", "error"):
                assert whole == separate, f"seed {seed}, {state}, {arguments}\n{text}"
        for each in semantics.successors(state):
            if each.after and each.after not in states and len(states) < MOST_STATES:
                states.append(each.after)
    return "loop" if is_loop else "crash" if "lose" in "".join(lines) else "calls"


@pytest.mark.nightly
def test_accepted_calls_equal_those_calls_made_one_by_one() -> None:
    seen = Counter(map(agree, range(100)))
    assert all(seen[kind] >= 5 for kind in ("rejected", "loop", "crash", "calls")), seen


def test_new_accepted_calls_equal_those_calls_made_one_by_one(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        agree(seed)
