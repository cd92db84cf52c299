"""The shortcut for several sorts: the main sort is sorted once for each order of the others."""

from __future__ import annotations

import re

import pytest

from modelcheck.core.model.model import Check
from modelcheck.engines.native.lower.program import lower
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.symmetry import symmetry_of
from modelcheck.engines.search import native as search
from modelcheck.language.loading import loader
from tests.outcomes import NEVER, compare, differences
from tests.tuning import SANITY

from .test_orbits import check_of, compare_all_values, counts


def method(check: Check) -> str:
    """Return how the model's members are ordered: `own`, `refined`, or by which main sort."""
    symmetry = symmetry_of(check.model)
    text = lower(check.model, 0, symmetry).module.text()
    constants = {
        name: int(value) for name, value in re.findall(r"@(\w+) = constant i64 (\d+)", text)
    }
    if not constants["LINKED"]:
        return "own"
    main = range(constants["MAIN_FIRST"], constants["MAIN_END"])
    return next((each.name for each in symmetry.sorts if symmetry.numbers(each) == main), "refined")


@pytest.mark.parametrize(
    ("type_", "nodes", "values", "expected"),
    [
        ("Votes", 3, 2, "Node"),  # 2 orders of the values
        ("Votes", 4, 3, "Node"),  # 6 are too many
        ("map Node to Vals", 2, 3, "Val"),
        ("map Val to Nodes", 3, 2, "Node"),
        ("set of Fact", 3, 2, "Node"),
        ("map Val to Node?", 3, 2, "Node"),
        ("map Node to Fact", 2, 2, "Val"),
        ("Owners", 3, 2, "own"),
        ("map bool to Owners", 3, 2, "own"),
        ("map Node to Node", 3, 2, "refined"),
    ],
)
def test_all_values_of_a_type(type_: str, nodes: int, values: int, expected: str) -> None:
    assert method(compare_all_values(type_, nodes, values)) == expected


VOTING = """
state
  each Node
    vote: Val? = none
  s
    proposed: set of Val = {}
fair action propose(v in Val)
  s.proposed += v
fair action vote(n in Node, v in s.proposed)
  n.vote := v
invariant Agreed
  forall a in Node, b in Node: a.vote == none or b.vote == none or a.vote == b.vote
liveness Voted
  forall n in Node: eventually n.vote != none
liveness Settled
  forall v in Val: eventually always (forall n in Node: n.vote != v)
"""


@pytest.mark.parametrize(
    ("nodes", "values"), [(3, 2), (3, 3), pytest.param(4, 4, marks=pytest.mark.nightly)]
)
def test_counts_verdicts_and_traces_are_those_of_the_reference(nodes: int, values: int) -> None:
    """With four values, the ties among them have 4, 6 or 24 orders."""
    check = check_of(VOTING, nodes, values)
    assert method(check) == "Node"
    compare(check, NEVER, threads=(1,))


def test_colliding_hashes_change_nothing() -> None:
    check = check_of(VOTING, 3, 2)
    usual, colliding = (
        search.native(check, SearchOptions(keep_going=True, tuning=each)) for each in (None, SANITY)
    )
    assert not list(differences(colliding, usual))


def test_two_other_sorts_are_ordered_together() -> None:
    text = "protocol P\nsort Node, Val, Key\nstate\n  each Node\n    v: Val? = none\n"
    text += "    k: Key? = none\naction a(n in Node, v in Val)\n  n.v := v\n"
    text += "action b(n in Node, k in Key)\n  n.k := k\nstops when true\n"
    text += "check c\n  Node = 3, Val = 2, Key = 2\n  expect holds\n"
    check = loader.load_source(loader.decode("p.model", text.encode()))["c"]
    assert method(check) == "Node"
    # Burnside's lemma on the multisets of three pairs: the identity fixes all 165, exchanging the
    # values or the keys fixes 10 + 3 * 3, and exchanging both fixes 1 + 4.
    assert counts(check) == (9**3, (165 + 19 + 19 + 5) // 4)


@pytest.mark.parametrize(("keys", "expected"), [(64, "own"), (65, "refined")])
def test_a_key_has_a_bit_for_each_of_64_entries(keys: int, expected: str) -> None:
    body = f"state\n  s\n    m: map 1..{keys} to Node? = none\n"
    body += f"action a(n in Node, k in {{1, 2, {keys}}})\n  s.m[k] := n"
    check = check_of(body, 3)
    assert method(check) == expected
    assert counts(check) == (4**3, 1 + 3 * 1 + 3 * 2 + 5)  # partitions of the entries that are set


@pytest.mark.parametrize(("bits", "expected"), [(62, "Node"), (63, "Val")])
def test_the_main_sort_has_keys_of_64_bits(bits: int, expected: str) -> None:
    body = f"state\n  each Node\n    pad: set of 1..{bits} = {{}}\n    vote: Val? = none\n"
    body += f"action a(n in Node, v in Val)\n  n.vote := v\naction b(n in Node)\n  n.pad += {bits}"
    check = check_of(body, 3)
    assert method(check) == expected
    # Burnside's lemma: 56 multisets of three pairs, of which exchanging the values fixes 4 + 2 * 2.
    assert counts(check) == (6**3, (56 + 8) // 2)
