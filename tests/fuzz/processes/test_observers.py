"""Adding a ghost or a property that reads the locals of a process changes no other verdict."""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.searching import plain_search
from tests.seeds import NewSeeds

from .generator import KINDS, Generator
from .program import text
from .test_processes import TooLarge, explored

HEADER = """\
protocol Random
sort Worker
state
  store
    open: bool = false
    ghost noted: 0..1 = 0
process worker(me in Worker)
  let i: 0..1 = 0
  let j: 0..1 = 1
  let k: 0..1 = 0
"""


def polling(random: Random) -> tuple[str, dict[str, list[str]]]:
    """Draw loops of one action each; also return the numbers that are visible at each action."""
    lines, actions = [], [f"step{n}" for n in range(random.randint(1, 2))]
    for action in actions:
        lines.append("loop" if action == actions[-1] else f"while {random.choice('ijk')} == 0")
        lines.append(f"  {random.choice(('fair ', 'fair ', ''))}action {action}(s in 0..1)")
        if random.random() < 0.3:
            lines.append(f"    when {random.choice('ijk')} <= s")
        for name in random.sample("ijk", 2):
            lines.append(f"    let {name} = {random.choice(('s', '1 - s', *'ijk'))}")
        if random.random() < 0.3:
            lines.append(f"    store.open := {random.choice('ijks')} == 1")
    body = "".join(f"  {each}\n" for each in lines)
    claims = "liveness Opens\n  eventually store.open\ncheck only\n  Worker = 2\n  expect holds\n"
    return HEADER + body + claims, {each: list("ijk") for each in actions}


def general(seed: int) -> tuple[str, dict[str, list[str]]]:
    """Draw a program with every construct, in the same form. Raises TooLarge."""
    generator = Generator(Random(seed))
    program = generator.program()
    explored(program)
    visible = {
        action: sorted(name for name in names if KINDS.get(name) == "number")
        for action, (process, names) in generator.before.items()
        if process == "worker" and action not in generator.jumping  # no update can follow a jump
    }
    return text(program).replace("  store\n", "  store\n    ghost noted: 0..1 = 0\n", 1), visible


def with_property(written: str, visible: dict[str, list[str]]) -> str:
    """Add an invariant that reads every visible number."""
    reads = (
        f"w at {action} implies w.{e} >= 0" for action, names in visible.items() for e in names
    )
    lines = "".join(f"  forall w in Worker: {each}\n" for each in reads)
    return f"{written}invariant Added\n  true\n{lines}"


def with_ghost(written: str, visible: dict[str, list[str]]) -> str:
    """Add to each action an update of the ghost that reads every visible number."""
    lines, pending = [], ""
    for line in written.splitlines():
        if pending and not line.startswith(pending.partition("store")[0]):
            lines.append(pending)
            pending = ""
        lines.append(line)
        words = line.replace("(", " ").split()
        for action, names in visible.items():
            if names and action in words[:3] and "action" in words[:2]:
                indent = " " * (len(line) - len(line.lstrip()) + 2)
                pending = f"{indent}store.noted := ({' + '.join(names)}) mod 2"
    return "\n".join([*lines, ""])


def verdicts(written: str, engine: str) -> tuple[int, dict[str, object]]:
    """Return the number of states, and each verdict with the length of a finite counterexample."""
    check = loader.load_source(Source("random.model", written))["only"]
    outcome = plain_search(check, engine=engine, keep_going=True)
    results = (e for e in outcome.results if e.trace and e.name != "Added")
    found: dict[str, object] = {
        e.name: e.verdict if e.kind == "liveness" else e.steps for e in results
    }
    return outcome.stats.distinct, found


def agree(written: str, visible: dict[str, list[str]], engine: str) -> set[str]:
    """Compare a model with its two variants; return its violations, and if states were added."""
    states, expected = verdicts(written, "reference")
    seen = set(expected)
    for variant in (with_property(written, visible), with_ghost(written, visible)):
        more, found = verdicts(variant, engine)
        assert found == expected, variant
        if more > states:
            seen.add("more states")
    return seen


@pytest.mark.nightly
def test_an_observer_of_polling_loops_changes_no_other_verdict() -> None:
    seen = Counter[str]()
    for seed in range(16):
        seen.update(agree(*polling(Random(seed)), "reference" if seed % 4 else "native"))
    assert all(seen[kind] >= 3 for kind in ("deadlock", "Opens", "more states")), seen


def test_an_observer_of_new_random_processes_changes_no_other_verdict(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        agree(*polling(Random(seed)), "native")
        try:
            agree(*general(seed), "native")
        except TooLarge:
            continue
