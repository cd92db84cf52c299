"""Representatives and full counts, against known sequences and against trying every renaming."""

from __future__ import annotations

from itertools import permutations, product
from math import factorial
from pathlib import Path

import pytest

from modelcheck.core.analysis.members import renamed, sorts_in
from modelcheck.core.model.model import Check
from modelcheck.core.model.values import cardinality, values_of
from modelcheck.engines.native.kernel_config import Tuning
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import native as search
from modelcheck.language.loading import loader
from tests.searching import plain_search
from tests.tuning import SANITY

TWO_PHASE = Path(__file__).parents[3] / "benchmarks/search/models/twophase.model"
GRAPHS = """
    knows: set of Node = {}
action learn(n in Node, m in Node where m != n)
  n.knows += m"""
UNDIRECTED = GRAPHS + "\n  m.knows += n"
PAIRS = """
    partner: Node? = none
action pair(a in Node, b in Node where a != b)
  when a.partner == none and b.partner == none
  a.partner := b
  b.partner := a"""
PERMUTATIONS = """
    to: Node? = none
let image(n: Node): Node = if n.to is some(m) then m else n
effect point(n: Node, m: Node)
  n.to := if n == m then none else m
action swap(a in Node, b in Node where a != b)
  point(a, image(b))
  point(b, image(a))"""
SWITCHES = """
    lit: bool = false
action light(n in Node)
  n.lit := true"""


def check_of(body: str, nodes: int, values: int = 2) -> Check:
    text = f"protocol P\nsort Node\nsort Val\n{body}\nstops when true\n"
    text += f"check c\n  Node = {nodes}\n  Val = {values}\n  expect holds\n"
    return loader.load_source(loader.decode("p.model", text.encode()))["c"]


def counts(check: Check, tuning: Tuning | None = None) -> tuple[int, int]:
    stats = search.native(check, SearchOptions(threads=2, tuning=tuning)).stats
    assert stats.measured is not None
    return stats.distinct, stats.measured.stored


def involutions(n: int) -> int:
    ways = (factorial(n - 2 * k) * factorial(k) * 2**k for k in range(n // 2 + 1))
    return sum(factorial(n) // each for each in ways)


@pytest.mark.ci_cases(7)
@pytest.mark.parametrize(
    ("name", "nodes", "states", "orbits"),
    [
        ("GRAPHS", 3, 2**6, 16),  # OEIS A000273
        ("GRAPHS", 4, 2**12, 218),
        ("GRAPHS", 5, 2**20, 9608),
        pytest.param("GRAPHS", 6, 2**30, 1540944, marks=pytest.mark.release),
        ("UNDIRECTED", 5, 2**10, 34),  # A000088
        ("UNDIRECTED", 8, 2**28, 12346),
        *(("PAIRS", n, involutions(n), n // 2 + 1) for n in (4, 6, 12, 20, 21, 44)),
        ("PERMUTATIONS", 6, factorial(6), 11),  # A000041; no colour tells cycles apart
        ("PERMUTATIONS", 15, factorial(15), 176),
        *(("SWITCHES", n, 2**n, n + 1) for n in (1, 2, 20, 21, 32, 63, 64)),
    ],
)
def test_known_sequences(name: str, nodes: int, states: int, orbits: int) -> None:
    check = check_of("state\n  each Node" + globals()[name], nodes)
    assert counts(check) == (states, orbits)
    if nodes <= 6 and orbits < 300:
        assert counts(check, SANITY) == counts(check, Tuning(listed=720)) == (states, orbits)


@pytest.mark.parametrize(("last", "stored"), [(63, 1), (64, 64)])
def test_at_most_255_members_are_renamed(last: int, stored: int) -> None:
    text = "protocol P\nsort A\nsort B\nsort C\nsort D\nstate\n  s\n"
    text += "".join(f"    {sort.lower()}: {sort}? = none\n" for sort in "ABCD")
    text += "action take(d in D)\n  s.d := d\n"
    text += f"check c\n  A = 64, B = 64, C = 64, D = {last}\n  expect holds\n"
    check = loader.load_source(loader.decode("p.model", text.encode()))["c"]
    assert counts(check) == (1 + last, 1 + stored)


@pytest.mark.parametrize("n", [9, 20, pytest.param(50, marks=pytest.mark.nightly)])
def test_two_phase_commit_has_its_closed_form(n: int) -> None:
    stats = plain_search(loader.load(TWO_PHASE).instance("n9", {"Manager": n})).stats
    assert stats.distinct == 6**n + 4**n + 2**n
    if n < 50:
        assert stats.generated == {9: 123_558_402, 20: 97_520_648_166_834_178}[n]


TYPES = """
type Vote = Vote(who: Node, term: 1..2)
type Edge = Edge(source: Node, target: Node)
type Msg = Stop | Ask(term: 1..2, who: Node?) | Tell(what: Val)
type Fact = Nil | Has(who: Node, what: Val)
type Nodes = set of Node
type Team = Team(head: Node, others: Nodes)
type Flags = map Node to bool
type Line = seq of Node up to 2
type Vals = set of Val
type Votes = map Node to Val?
type Owners = map bool to Node?
"""


@pytest.mark.ci_cases(7)
@pytest.mark.parametrize(
    "type_",
    [
        *("Node?", "Vote?", "Edge?", "Msg", "Team", "set of Vote", "set of Msg", "set of Edge"),
        *("set of Fact", "set of Line up to 2"),
        *("bag of Edge up to 3", "bag of Line up to 2", "seq of Fact up to 3", "map Node to Node"),
        *(
            "map Node to Line",
            "map Edge to bool",
            "map Val to Nodes",
            "map bool to Flags",
            "map Node to Val?",
        ),
    ],
)
def test_all_values_of_a_type(type_: str) -> None:
    compare_all_values(type_, 3, 2)


def compare_all_values(type_: str, nodes: int, values: int) -> Check:
    """Fail unless a variable that takes every value of the type has the orbits of brute force."""
    body = f"{TYPES}type T = {type_}\nstate\n  s\n    x: T in T\naction a\n  s.x := s.x"
    check = check_of(body, nodes, values)
    kind = check.model.variables[0].type
    sorts, left, orbits = sorts_in(kind), set(values_of(kind)), 0
    while left:
        value, orbits = left.pop(), orbits + 1
        for orders in product(*(permutations(range(cardinality(sort))) for sort in sorts)):
            pairs = zip(sorts, orders, strict=True)
            names = {(sort, old): new for sort, order in pairs for old, new in enumerate(order)}
            left.discard(renamed(kind, value, names.__getitem__))
    assert counts(check, Tuning(listed=0)) == (cardinality(kind), orbits)
    return check


def test_a_check_may_expect_more_states_than_64_bits_count() -> None:
    text = f"protocol P\nsort Node\nstate\n  each Node{SWITCHES}\nstops when true\n"
    text += f"check c\n  Node = 64\n  expect distinct {2**64}\n"
    assert plain_search(
        loader.load_source(loader.decode("p.model", text.encode()))["c"]
    ).as_expected
