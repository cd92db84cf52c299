"""Instantiates liveness properties: one claim per line and choice of its bound variables.

A line that says "every node is eventually served" gives one claim for each node. These claims
differ only by a renaming of members, and so form a *family*.

With symmetry reduction, a step to a stored state may rename members, and the kernel must then find
the claim about the new names. That is the purpose of a family's table: with 3 members in all, the
claim about members 2 and 1 is at entry 2 * 3 + 1.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import reduce
from itertools import product
from typing import TypeAlias

from modelcheck.core.analysis.members import Member, renamed
from modelcheck.core.model.model import Invariant, Liveness, Obligation, Refinement
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import Binding, cardinality
from modelcheck.engines.native.lower.claims import Names, Predicate
from modelcheck.engines.native.memory import Words, allocate
from modelcheck.engines.native.symmetry import Symmetry
from modelcheck.support.lazy_attrs import frozen


@frozen(eq=False)
class BoundObligation:
    """A claim: one line of a liveness property, with values for its bound variables.

    line           the line's position in the property
    first          the index of the line's first predicate, which is the same for every choice of
                   values
    goal, premise  indices into the list of predicates; only `~>` has a premise
    lasting        the predicates that are true throughout the loop of a violation
    recurring      the claims whose goals are true somewhere on that loop
    must_miss      whether the goal is false somewhere on it. For an `exists`, `recurring` says more
    """

    line: int
    first: int
    obligation: Obligation
    binding: Binding
    goal: int
    premise: int | None
    lasting: tuple[int, ...]
    recurring: tuple[BoundObligation, ...]
    must_miss: bool

    @property
    def visits(self) -> list[int]:
        """What the loop of a violation visits, each as `2 * predicate + its value`."""
        return [2 * claim.goal + 1 for claim in self.recurring] + [2 * self.goal] * self.must_miss

    @property
    def predicates(self) -> set[int | None]:
        """All predicates on which the claim depends."""
        return {self.goal, self.premise, *self.lasting, *(claim.goal for claim in self.recurring)}


Choices: TypeAlias = Callable[[Obligation, Names], Iterable[tuple[Binding, Names]]]
"""Enumerates the values of the bound variables of an obligation, given the names around it.

Their domains do not depend on the state. Each choice is a binding and its `Names`, which also
include the names bound by patterns.
"""


def claims_of(
    liveness: Liveness,
    choices: Choices,
    predicates: list[Predicate],
    through: Refinement | None = None,
) -> tuple[BoundObligation, ...]:
    """Instantiate a liveness property's lines for every choice of their bound variables.

    The goal and the premise of each claim are appended to `predicates`.

    through  the refinement whose abstract model the obligations belong to, if any

    For example, a line `p(n) ~> q(n)` over two nodes turns an empty list into
    `[q(n1), p(n1), q(n2), p(n2)]`. Its claims have (goal, premise) = (0, 1) and (2, 3), and `first`
    is 0 in both. Unlike `line`, `first` also tells the lines of different properties apart.
    """

    def number(term: Term, names: Names) -> int:
        predicates.append(Predicate(Invariant(liveness.name, (term,)), names, through))
        return len(predicates) - 1

    def bound(line: int, obligation: Obligation, outer: Names) -> Iterator[BoundObligation]:
        first = len(predicates)
        for binding, names in choices(obligation, outer):
            goal = number(obligation.goal, names)
            premise = None if obligation.premise is None else number(obligation.premise, names)
            on_loop = [claim for inner in obligation.on_loop for claim in bound(line, inner, names)]
            lasting = tuple(c.goal for c in on_loop if c.obligation.kind == "eventually always")
            recurring = tuple(c for c in on_loop if c.obligation.kind == "always eventually")
            must_miss = not any(claim.obligation is obligation.unstable for claim in recurring)
            yield BoundObligation(
                line, first, obligation, binding, goal, premise, lasting, recurring, must_miss
            )

    lines = enumerate(liveness.obligations)
    return tuple(claim for line, obligation in lines for claim in bound(line, obligation, {}))


_LARGEST_TABLE = 1 << 16


@frozen(eq=False)
class Family:
    """A set of liveness claims that are equivalent under symmetry.

    members  for each claim, the sort members that it mentions; they correspond by position
    table    maps the numbers of a claim's members, read as digits, to its position; None if the
             table would be too large, in which case each claim is its own family
    """

    members: dict[BoundObligation, Sequence[Member]]
    table: Words | None


def families(
    claims: Sequence[BoundObligation], symmetry: Symmetry, pinned: Collection[Member]
) -> dict[BoundObligation, Family]:
    """Group liveness claims by symmetry, and return the family of each claim.

    A line over two nodes a and b, of three, has nine claims in two families. The three with a = b
    mention one member, and their table has 3 entries. The other six mention two, and fill 6 of 9
    entries. An entry is an index into `claims`, which must include every renaming of each claim.
    """
    found: dict[BoundObligation, Family] = {}
    positions = {(claim.first, claim.binding): i for i, claim in enumerate(claims)}
    for claim in claims:
        if claim in found:
            continue
        named = (m for _, type_, value in claim.binding for m in symmetry.members_in(type_, value))
        mentioned = [member for member in dict.fromkeys(named) if member not in pinned]
        size = symmetry.members ** len(mentioned)
        family = found[claim] = Family(
            {claim: mentioned}, allocate(size) if size <= _LARGEST_TABLE else None
        )
        if family.table is None or not mentioned:
            continue
        candidates = [
            [(sort, m) for m in range(cardinality(sort)) if (sort, m) not in pinned]
            for sort, _ in mentioned
        ]
        for images in product(*candidates):
            # A renaming maps different members to different members.
            if len(set(images)) == len(images):
                position = positions[claim.first, _renamed(claim.binding, mentioned, images)]
                digits = (symmetry.numbers(sort)[member] for sort, member in images)
                family.table[reduce(lambda a, b: a * symmetry.members + b, digits)] = position
                family.members[claims[position]] = images
                found[claims[position]] = family
    return found


def _renamed(binding: Binding, old: Sequence[Member], new: Sequence[Member]) -> Binding:
    """Replace `old[i]` by `new[i]` in each (name, type, value) of a binding."""
    names = dict(zip(old, new, strict=True))
    return tuple((n, t, renamed(t, v, lambda m: names.get(m, m)[1])) for n, t, v in binding)
