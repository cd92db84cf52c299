"""Compares the loops and proofs of random designs with the verdicts of their exact finite twins.

A design asks of its epoch only whether a worker has the current one, whether it is odd, and whether
it has reached a threshold. The twin keeps just those facts and needs no limit, so its verdict is
that of the design without limits.

`python -m tests.fuzz.test_loops FIRST LAST` prints the figures for a range of seeds.
"""

import sys
from collections import Counter
from random import Random
from typing import NamedTuple

import pytest

from modelcheck.core.results.outcome import VIOLATED
from tests.loading import load
from tests.markers import nightly_after
from tests.unit.checking.loops.looping import hidden_loop, proof_of, searched

GOALS = (
    "eventually g.done",
    "always eventually g.done",
    "eventually always g.done",
    "forall w in W: w.pc == 1 ~> w.pc != 1 or g.done",
    "g.flag ~> g.done",
)


class Record(NamedTuple):
    """A collection that grows with the epoch, and ways to ask if a worker's epoch is current."""

    variable: str
    update: str
    questions: tuple[str, ...]


RECORDS = {
    "number": Record("", "", ("w.mine == g.epoch", "not (w.mine < g.epoch)")),
    "log": Record(
        "log: seq of int = []",
        "g.log += g.epoch + 1",
        (
            "len(g.log) == w.mine",
            "(empty(g.log) or last(g.log) == w.mine)",
            "(forall e in g.log: e <= w.mine)",
            "(w.mine == len(g.log) or g.log[w.mine + 1] <= w.mine)",
            "empty(g.log[w.mine + 1..])",
        ),
    ),
    "queue": Record(
        "queue: seq of int = [0]",
        "g.queue := rest(g.queue) ++ [g.epoch + 1, g.epoch + 1]",
        (
            "last(g.queue) == w.mine",
            "len(g.queue) == w.mine + 1",
            "not (exists e in g.queue: e > w.mine)",  # old epochs leave, so `in` would not do
        ),
    ),
    "set": Record(
        "sent: set of int = {0}",
        "g.sent += g.epoch + 1",
        (
            "w.mine + 1 not in g.sent",
            "max(g.sent) == w.mine",
            "not (exists e in g.sent: e > w.mine)",
        ),
    ),
    "map": Record(
        "ended: map Epoch to bool = false",
        "g.ended[g.epoch] := true",
        (
            "not g.ended[w.mine]",
            "not (exists e in Epoch: g.ended[e] and e >= w.mine)",
            "(forall e in Epoch where e < g.epoch: e != w.mine)",
        ),
    ),
}


class Pair(NamedTuple):
    """A design and its twin. `bound` and `record` name the variant."""

    design: str
    twin: str
    bound: str
    record: str


def random_pair(seed):
    random = Random(seed)
    edge = random.choice((2, 5, 9))
    bound = random.choice(("MAX", "3"))
    kind = random.choice(("number", *RECORDS))
    record = RECORDS[kind]
    head = f"protocol P\nparam MAX: int = 3\nsort W\ntype Epoch = 0..{bound}\nstate\n  g\n"
    head += "    done: bool = false\n    flag: bool = false\n"
    workers = "  each W\n    pc: 0..2 = 0\n"
    epoch = "Epoch" if kind == "map" else random.choice(("int", "Epoch"))
    design = f"{head}    epoch: {epoch} = 0\n    {record.variable}\n{workers}    mine: int = 0\n"
    twin = f"{head}    epoch: 0..{edge} = 0\n    odd: bool = false\n"
    twin += f"{workers}    current: bool = true\n"
    for number in range(random.randint(4, 6)):
        start = random.choice(6 * ["fair action"] + 2 * ["strongly fair action"] + ["action"])
        header = f"{start} a{number}(w in W)\n"
        if number >= 3 and random.random() < 0.2:
            header = f"fault a{number}(w in W) at most 2\n"
        lines = _random_lines(random, number, edge, bound, record)
        design += header + "".join(f"  {line}\n" for line, _ in lines if line)
        twin += header + "".join(f"  {line}\n" for _, line in lines if line)
    end = f"stops when true\nliveness L\n  {random.choice(GOALS)}\n"
    end += f"check c\n  W = {random.choice((1, 2, 2))}\n  expect holds\n"
    return Pair(design + end, twin + end, "parameter" if bound == "MAX" else "literal", kind)


def _random_lines(random, number, edge, bound, record):
    """Return the lines of an action, each for the design and for the twin."""

    def both(line):
        return line, line

    current = random.choice(record.questions)
    guards = [
        (f"when {current}", "when w.current"),
        both(f"when g.epoch < {edge}"),
        both("when not g.done"),
        both("when not g.flag"),
    ]
    if number:  # the first action must be enabled at the start
        guards += [
            (f"when not ({current})", "when not w.current"),
            ("when g.epoch mod 2 == 1", "when g.odd"),
            both(f"when g.epoch >= {edge}"),
        ]
    keeps = random.random() < 0.7
    bump = [
        (f"limit g.epoch < {bound}", ""),
        ("g.epoch += 1", f"g.epoch := min(g.epoch + 1, {edge})"),
        (record.update, "g.odd := not g.odd"),
        (
            "w.mine := g.epoch + 1" if keeps else "",
            f"for v in W\n    v.current := {'v == w' if keeps else 'false'}",
        ),
    ]
    attempt = [(f"g.done := g.done or {current}", "g.done := g.done or w.current")]
    bodies = [
        bump,
        attempt,
        attempt,
        [("w.mine := g.epoch", "w.current := true")],
        [both(f"g.done := {random.choice(('true', 'true', 'false'))}")],
        [both("g.flag := not g.flag")],
        [],
    ]
    return [
        both(f"when w.pc == {number % 3}"),
        *([random.choice(guards)] if random.random() < 2 / 3 else []),
        *(random.choice(bodies) if number else bump),
        both(f"w.pc := {random.choice((0, 1, 2, *4 * [(number + 1) % 3]))}"),
    ]


def compared(seed):
    """Return what the twin does and what is found in the design. Fail if they contradict."""
    pair = random_pair(seed)
    hangs = searched(load(pair.twin)["c"])[1].verdict in VIOLATED
    outcome, result = searched(load(pair.design)["c"])
    if result.verdict in VIOLATED and result.at_limit is None:
        finding = "fails in the search"
    elif proof_of(outcome.check).is_proved:
        finding = "proved to hold"
    elif (found := hidden_loop(outcome, result)) is None:
        finding = "no loop"
    else:
        finding = "proved loop" if found.loop.is_proved else "unproved loop"
    wrong = ("proved to hold",) if hangs else ("fails in the search", "proved loop")
    assert finding not in wrong, f"seed {seed}:\n{pair.design}"
    return "hangs" if hangs else "live", finding


@pytest.mark.parametrize("seeds", nightly_after(1, [range(120, 132), range(200, 250)]))
def test_a_proved_loop_is_a_hang_of_the_twin_and_few_are_missed(seeds):
    tally = Counter(map(compared, seeds))
    assert tally["hangs", "proved loop"] > 4 * tally["hangs", "no loop"]
    assert tally["live", "proved to hold"] > tally["live", "no loop"]
    assert tally["live", "unproved loop"] == 0


def test_a_proved_loop_is_a_hang_of_the_twin_for_new_seeds(new_seeds):
    for seed in new_seeds:
        compared(seed)


def _print_figures(first, last):
    seeds = {}
    for seed in range(first, last):
        pair = random_pair(seed)
        seeds.setdefault((*compared(seed), pair.bound, pair.record), []).append(seed)
    for row, found in sorted(seeds.items()):
        print(*row, len(found), found[:5], sep="\t")


if __name__ == "__main__":
    _print_figures(*map(int, sys.argv[1:]))
