"""Describes liveness properties as the kernel's `struct claim`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from modelcheck.core.model.model import Invariant, Liveness
from modelcheck.core.model.terms import Not, Truth
from modelcheck.engines.native.covering.renamings import Renamings
from modelcheck.engines.native.graph.claims import BoundObligation, Choices, claims_of
from modelcheck.engines.native.lower.claims import Predicate

MOST_CLAIMS = 64
"""A node has one word for those that are pending."""

_NEVER, _ALWAYS = 0, 1


class BoundedClaim(NamedTuple):
    """One choice of a line of the property `name`. The other fields are numbers of predicates.

    begins   where a wait begins
    missed   where the goal is false
    """

    name: str
    bound: BoundObligation
    is_pending_at_first: bool
    begins: int
    stays: int
    missed: int
    everywhere: tuple[int, ...]
    somewhere: tuple[int, ...]


class Claims:
    """The claims of some properties. Of each predicate it matters only where it may be true."""

    def __init__(self, properties: Sequence[Liveness], choices: Choices) -> None:
        self.predicates = [Predicate(Invariant("", (Truth(value),))) for value in (False, True)]
        self._given: list[Predicate] = []
        self._numbers: dict[tuple[int, bool], int] = {}
        self.all = [
            self._claim(prop.name, bound)
            for prop in properties
            for bound in claims_of(prop, choices, self._given)
        ]

    def of(self, name: str) -> int:
        """Return the claims of a property, as a mask."""
        return sum(1 << number for number, claim in enumerate(self.all) if claim.name == name)

    def can_begin(self, claims: int) -> bool:
        """Return true if one of these claims can become pending after the initial state."""
        return any(c.begins != _NEVER for n, c in enumerate(self.all) if claims >> n & 1)

    def fields(self) -> tuple[list[int], list[int]]:
        """Return the words of the kernel's `claims` and `conditions`."""
        words: list[int] = []
        conditions: list[int] = []
        for claim in self.all:
            words += (claim.is_pending_at_first, claim.begins, claim.stays, len(conditions))
            conditions += claim.everywhere
            words.append(len(conditions))
            conditions += claim.somewhere
            words.append(len(conditions))
        return words, conditions

    def renamed(self, renamings: Renamings) -> Iterator[int]:
        """Yield for each claim its number after each renaming."""
        numbers = {
            (claim.bound.first, tuple(value for *_, value in claim.bound.binding)): number
            for number, claim in enumerate(self.all)
        }
        for bound in (claim.bound for claim in self.all):
            for renaming in range(len(renamings)):
                values = (renamings.applied(renaming, t, value) for _, t, value in bound.binding)
                yield numbers[bound.first, tuple(values)]

    def _number(self, given: int, *, value: bool = True) -> int:
        if (given, value) not in self._numbers:
            predicate = self._given[given]
            (term,) = predicate.invariant.parts
            self._numbers[given, value] = len(self.predicates)
            wanted = Invariant("", (term if value else Not(term),))
            self.predicates.append(Predicate(wanted, predicate.names))
        return self._numbers[given, value]

    def _claim(self, name: str, bound: BoundObligation) -> BoundedClaim:
        kind = bound.obligation.kind
        missed = self._number(bound.goal, value=False)
        everywhere = tuple(map(self._number, bound.lasting))
        somewhere = tuple(self._number(claim.goal) for claim in bound.recurring)
        if bound.premise is not None:
            begins = self._number(bound.premise)
        else:
            begins = _ALWAYS if kind == "always eventually" else _NEVER
        if kind == "eventually always":
            stays = _ALWAYS
            somewhere += (missed,) if bound.must_miss else ()
        else:
            stays = missed
            everywhere += (missed,)
        return BoundedClaim(
            name, bound, begins == _NEVER, begins, stays, missed, everywhere, somewhere
        )
