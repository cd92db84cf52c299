"""The search skips candidates for initial states; the reference engine tries them all."""

from __future__ import annotations

from math import factorial
from random import Random

import pytest
from attrs import evolve

from modelcheck.core.model.constant import constant
from modelcheck.core.model.model import Check
from modelcheck.core.model.terms import Equal, Read
from modelcheck.engines.native.engine import NativeRun
from modelcheck.engines.native.lower import pruning
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.search import initial_order
from modelcheck.engines.search import native as search
from modelcheck.support.limits import Limits
from tests.markers import nightly_after
from tests.outcomes import NEVER, compare, differences
from tests.seeds import NewSeeds
from tests.tuning import SANITY

from .test_orbits import check_of

RING = """
state
  each Node
    place: 1..size(Node) in 1..size(Node)
    active: bool = true
let apart(x: Node, y: Node) = x == y or x.place != y.place
let all_apart = forall a in Node, b in Node: apart(a, b)
init
  {init}
action rest(n in Node)
  when n.active
  n.active := false
"""
DISTINCT = "forall a in Node, b in Node: a.place == b.place implies a == b"


def tried(check: Check, *, symmetry: bool = True) -> int:
    """Return the number of candidates that the search has looked at."""
    initial = NativeRun(check, SearchOptions(symmetry=symmetry)).explored.initial
    assert initial is not None
    return int(initial.c.tried)


@pytest.mark.parametrize("nodes", [9, 12])
def test_members_with_different_places(nodes: int) -> None:
    check = check_of(RING.format(init=DISTINCT), nodes)
    stats = search.native(check, SearchOptions()).stats
    # Each subset of the nodes is active once in each order, and an active node has one step.
    assert stats.distinct == factorial(nodes) * 2**nodes
    assert stats.generated == factorial(nodes) * (1 + nodes * 2 ** (nodes - 1))
    assert tried(check) < nodes**2 * 2**nodes  # the increasing prefixes, each extended


@pytest.mark.parametrize(
    "init",
    [
        DISTINCT,
        "not exists a in Node, b in Node where a != b: a.place == b.place",
        "forall a in Node, b in Node where a.place == b.place: a == b",
        "all_apart",
    ],
)
def test_a_prefix_is_given_up_at_its_first_bad_pair(init: str) -> None:
    # Each of the 1 + 5 + 20 + 60 + 120 proper prefixes without a duplicate has five extensions.
    assert tried(check_of(RING.format(init=init), 5), symmetry=False) <= 5 * 206


@pytest.mark.parametrize(("most", "prunes"), [(24, False), (25, True)])
def test_a_quantifier_with_too_many_instances_is_not_split(
    most: int, prunes: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pruning, "_MOST_INSTANCES", most)
    assert (tried(check_of(RING.format(init=DISTINCT), 5), symmetry=False) < 5**5) == prunes


@pytest.mark.parametrize(("most", "expected"), [(8, 24), (9, 6)])
def test_a_variable_with_too_many_values_ends_the_comparisons(
    most: int, expected: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(initial_order, "_MOST_RENAMINGS", most)
    body = "state\n  s\n    token: Node in Node\n  each Node\n    up: bool in bool\n"
    run = NativeRun(check_of(body + "action a\n  s.token := s.token", 3))
    assert (run.stats.distinct, run.store.workers[0].c.generated) == (24, expected)


@pytest.mark.parametrize("most", [5, 6, 7])
def test_a_limit_counts_the_skipped_states(most: int) -> None:
    compare(check_of(RING.format(init=DISTINCT), 3), ({}, Limits(states=most)), threads=(1,))


def test_a_batch_that_is_repeated_skips_the_same_candidates() -> None:
    check = check_of(RING.format(init="exists a in Node: a.place == 2"), 4)
    usual, cramped = (search.native(check, SearchOptions(tuning=each)) for each in (None, SANITY))
    assert not list(differences(cramped, usual))


def test_an_init_that_names_a_member_is_not_symmetric() -> None:
    check = check_of("state\n  s\n    token: Node in Node\naction a\n  s.token := s.token", 3)
    (token,) = check.model.variables
    last = Equal(Read(token, type=token.type), constant(token.type, 2))
    assert NativeRun(evolve(check, model=evolve(check.model, init=(last,)))).store.inserted == 1


HIDDEN = """
state
  s
    x: 0..1 in 0..1
    y: 0..1 in 0..1
    z: 0..1 in 0..1
init
  {lines}
action a
  s.x := s.x
"""


@pytest.mark.parametrize(
    "lines",
    [
        ("([true][1 + s.y])", "s.x > 0 and s.x < 1"),
        ("s.z > 0", "([true][s.y])", "s.x > 0 and s.x < 1"),
        ("s.z > 0", "([true][s.x])"),
    ],
)
def test_pruning_hides_no_runtime_error(lines: tuple[str, ...]) -> None:
    check = check_of(HIDDEN.format(lines="\n  ".join(lines)), 1)
    assert search.native(check, SearchOptions())["undefined"].steps == 0
    compare(check, NEVER, threads=(1,))


VARIABLES = {
    "each Node\n    k: 0..2 in 0..2": ("a.k == 1", "a.k < b.k", "a.k != b.k", "[true, false][a.k]"),
    "each Node\n    up: bool in bool": ("a.up", "a.up == b.up", "(exists z in Node: z.up)"),
    "each Node\n    to: Node in Node": ("a.to == b", "a.to.to == a", "a.to != b.to"),
    "each Node\n    v: Val in Val": ("a.v == b.v", "(forall z in Node: z.v == a.v)"),
    "s\n    token: Node in Node": ("s.token == a", "s.token != b"),
    "t\n    team: set of Node in subset of Node": ("a in t.team", "size(t.team) == 2"),
    "u\n    low: 0..1 in 0..1\n    high: 0..2 = u.low + 1": ("u.high == 2", "u.low == 0"),
}


def random_check(seed: int) -> Check:
    """Draw a model with choices of many kinds, an `init`, and properties with traces."""
    chance = Random(seed)
    chosen = chance.sample(list(VARIABLES), chance.randint(2, 3))
    if sum(each.startswith("each") for each in chosen) == 3:
        chosen.pop()
    facts = [fact for each in chosen for fact in VARIABLES[each]]

    def fact() -> str:
        return f"{chance.choice(('', '', 'not '))}({chance.choice(facts)})"

    def line() -> str:
        where = chance.choice(("", " where a != b", f" where {fact()}"))
        quantifier = chance.choice(("forall", "forall", "not exists", "exists"))
        connective = "and" if "exists" in quantifier else "or"
        return f"{quantifier} a in Node, b in Node{where}: {fact()} {connective} {fact()}"

    own = [each.removeprefix("each Node") for each in chosen if each.startswith("each")]
    groups = ["each Node\n    done: bool = false" + "".join(own)]
    groups.insert(chance.randint(0, 1), "\n  ".join(x for x in chosen if not x.startswith("each")))
    text = "state\n  " + "\n  ".join(filter(None, groups))
    text += "\ninit\n  " + "\n  ".join(line() for _ in range(chance.randint(1, 2)))
    text += f"\nfair action go(a in Node, b in Node)\n  when {fact()}\n  a.done := true\n"
    text += f"invariant I\n  forall a in Node, b in Node: not a.done or {fact()}\n"
    text += "liveness L\n  forall a in Node: eventually a.done"
    return check_of(text, 3)


@pytest.mark.parametrize("seed", nightly_after(4, range(16)))
def test_random_models(seed: int) -> None:
    compare(random_check(seed), NEVER, threads=(1,))


def test_no_property_is_triggered_if_every_candidate_is_rejected_or_fails() -> None:
    check = random_check(107457465)
    assert search.native(check, SearchOptions()).stats.distinct == 0
    compare(check, NEVER, threads=(1,))


def test_new_random_models(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        compare(random_check(seed), NEVER, threads=(1,))
