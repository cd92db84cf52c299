"""Claims: the lines of liveness properties, each for one choice of its names."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from functools import reduce
from itertools import product
from typing import Protocol

from modelcheck.analysis.members import Member, renamed
from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Invariant, Model, Obligation, Refinement
from modelcheck.model.terms import Term
from modelcheck.model.values import Binding, cardinality
from modelcheck.native.lower.claims import Names, Predicate
from modelcheck.native.memory import Words, allocate
from modelcheck.native.symmetry import Symmetry


@frozen(eq=False)
class BoundObligation:
    """An obligation for one choice of its binders.

    line           its position in the property
    first          the position of the first predicate of that line, for any choice
    goal, premise  positions among the predicates; a premise only for "leads to"
    """

    line: int
    first: int
    obligation: Obligation
    binding: Binding
    goal: int
    premise: int | None


class Choices(Protocol):
    """The choices of an obligation's binders, whose domains read no state.

    Names have more than the binding if a pattern binds some.
    """

    def __call__(self, each: Obligation, model: Model) -> Iterable[tuple[Binding, Names]]:
        """The model is whose terms the obligation has."""


def claims_of(
    name: str,
    obligations: Sequence[Obligation],
    choices: Callable[[Obligation], Iterable[tuple[Binding, Names]]],
    predicates: list[Predicate],
    through: Refinement | None = None,
) -> tuple[BoundObligation, ...]:
    """The claims of a property; what they speak of is added to the predicates.

    through  their terms are of its abstract model
    """
    found = list[BoundObligation]()

    def number(term: Term, names: Names) -> int:
        predicates.append(Predicate(Invariant(name, (term,)), names, through))
        return len(predicates) - 1

    for line, each in enumerate(obligations):
        first = len(predicates)
        for binding, names in choices(each):
            goal = number(each.goal, names)
            premise = None if each.premise is None else number(each.premise, names)
            found.append(BoundObligation(line, first, each, binding, goal, premise))
    return tuple(found)


_LARGEST_TABLE = 1 << 16


@frozen(eq=False)
class Family:
    """Claims that renamings make of each other.

    members  of each claim, those that it names; they correspond by position
    table    the position of a claim, by the numbers of its members as digits; None if that is
             too large, and then each claim is a family by itself
    """

    members: dict[BoundObligation, Sequence[Member]]
    table: Words | None


def families(
    claims: Sequence[BoundObligation], symmetry: Symmetry, pinned: Collection[Member]
) -> dict[BoundObligation, Family]:
    """The family of each claim. If members are pinned, the claims must name no others."""
    found: dict[BoundObligation, Family] = {}
    positions = {(each.first, each.binding): i for i, each in enumerate(claims)}
    for claim in claims:
        if claim in found:
            continue
        named = (m for _, type_, value in claim.binding for m in symmetry.members_in(type_, value))
        old = [member for member in dict.fromkeys(named) if member not in pinned]
        size = symmetry.members ** len(old)
        family = found[claim] = Family(
            {claim: old}, allocate(size) if size <= _LARGEST_TABLE else None
        )
        if family.table is None or not old:
            continue
        for new in product(*([(sort, m) for m in range(cardinality(sort))] for sort, _ in old)):
            if len(set(new)) == len(new):
                position = positions[claim.first, _renamed(claim.binding, old, new)]
                digits = (symmetry.numbers(sort)[member] for sort, member in new)
                family.table[reduce(lambda a, b: a * symmetry.members + b, digits)] = position
                family.members[claims[position]], found[claims[position]] = new, family
    return found


def _renamed(binding: Binding, old: Sequence[Member], new: Sequence[Member]) -> Binding:
    names = dict(zip(old, new, strict=True))
    return tuple((n, t, renamed(t, v, lambda m: names.get(m, m)[1])) for n, t, v in binding)
