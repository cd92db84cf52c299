"""Draws protocols whose goals are about counts, and are true or just miss being true.

The general generator seldom draws a goal whose proof needs a fact about sizes. Here every state is
initial, so a small search refutes a goal that is false at small sizes.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from random import Random
from unittest.mock import patch

import z3

from modelcheck.engines.solver.formulas import finite_sets

from . import provers
from .comparison import Result, claims_of, compare, load_uncached
from .protocols import CHECK, GOALS, PROOF, Drawn

_UPDATES = (
    "v.chosen += v.next",
    "v.chosen -= v.next",
    "v.chosen += p",
    "v.chosen := v.chosen union {{x | x in {sort} where x == v.next or x == p}}",
    "for x in {sort} where x == v.next\n    v.chosen += x",
    "for x in {sort} where x != v.next\n    v.chosen -= x",
    "v.chosen := {{x | x in {sort} where (x in v.chosen) != (x == v.next)}}",
)


def draw_counts(seed: int) -> Drawn:
    """The protocol of this seed."""
    random = Random(seed)
    pick = random.choice
    sort, size = pick((("Node", "size(Node)"), ("Node", "(count x in Node: true)"), ("Slot", "N")))

    def counted() -> tuple[str, str]:
        """A count, and the condition on `{0}` that it counts."""
        has = pick(("{0} in v.chosen",) * 3 + ("{0} not in v.chosen", "{0} != v.next"))
        has = pick((has, has, has, f"({has} or {{0}} == v.next)", f"({has} and {{0}} != v.next)"))
        condition = has.format("x")
        return pick(
            (f"(count x in {sort}: {condition})", f"size({{x | x in {sort} where {condition}}})")
        ), has

    def nearly_all() -> str:
        (count, has), (other, is_in) = counted(), counted()
        whole, inside = pick(((size, "true"), (size, "true"), (other, is_in)))
        lacks = f"({inside} and not ({has}))"
        conclusion = pick(
            (
                f"forall a in {sort}, b in {sort}: "
                f"{lacks.format('a')} and {lacks.format('b')} implies a == b",
                f"forall a in {sort}: {lacks.format('v.next')} and a != v.next "
                f"implies not {lacks.format('a')}",
                f"{pick(('', 'not '))}exists a in {sort}: {lacks.format('a')}",
            )
        )
        premise = f"{count} + {pick((0, 1, 1, 1, 2))} {pick(('==', '==', '>=', '<='))} {whole}"
        return f"invariant {{}}\n  {_quoted(premise)} implies ({_quoted(conclusion)})"

    def changed() -> str:
        count, has = counted()
        member = has.format(pick(("v.next", "v.next", "p")))
        before, after = pick(("not ", "not ", "")), pick(("", "", "not "))
        premise = pick(
            ("true", f"{before}({member})", f"{before}({member}) and {after}({member})'")
        )
        claim = f"({count})' {pick(('==', '==', '<=', '>='))} {count} + {pick((1, 1, 1, 0, -1, 2))}"
        return f"step {{}} on act(p)\n  {_quoted(premise)} implies {_quoted(claim)}"

    names = [f"Goal{number}" for number in range(GOALS)]
    lines = [
        "protocol Counts\nsort Node\nparam N, M: int\naxiom Sizes\n  N >= 1\ntype Slot = 1..N",
        f"state\n  v\n    chosen: set of {sort} in subset of {sort}\n    next: {sort} in {sort}",
        f"action act(p in {sort})\n  {pick(_UPDATES).format(sort=sort)}",
        *(pick((nearly_all, changed))().format(name) for name in names),
        f"proof {PROOF}\n  for any Node, N, M",
        *(f"  {name} by induction" for name in names),
        f"check {CHECK}\n  Node = 2, N = 2, M = 2\n  expect holds\n",
    ]
    return Drawn("\n".join(lines))


def _quoted(text: str) -> str:
    return text.replace("{", "{{").replace("}", "}}")


@contextmanager
def _without_the_two_facts() -> Iterator[None]:
    with (
        patch.object(finite_sets, "_of_nearly_all", lambda *_: z3.BoolVal(True)),
        patch.object(finite_sets, "_of_named_members", lambda *_: z3.BoolVal(True)),
    ):
        yield


def compare_counts(seed: int) -> Result:
    """Compare the prover with the search, and count the goals that need one of the two facts."""
    drawn = draw_counts(seed)
    result = compare(drawn, is_measured=True)
    if proved := result.counts["goals proved"]:
        with _without_the_two_facts():
            anyway = set(claims_of(provers.verdicts_only(load_uncached(drawn.text), drawn)))
        needy = proved - sum(name.startswith("Goal") for name in anyway)
        result.counts["goals that need the facts about nearly all and named members"] += needy
    return result
