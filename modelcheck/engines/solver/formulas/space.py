"""The context that the formulas of one proof or search share: axioms about finite sets."""

from __future__ import annotations

from collections.abc import Callable
from itertools import combinations
from math import comb
from typing import Any

from attrs import Factory

from modelcheck.core.model.model import Probed
from modelcheck.core.model.types import Bag, Int, Range, Seq, Set, Sort, Type
from modelcheck.core.model.visit import dependence
from modelcheck.engines.solver.formulas.algebra import Expr, counted, every, less, some
from modelcheck.engines.solver.formulas.finite_sets import FiniteSets, Whole, facts_of
from modelcheck.engines.solver.formulas.listing import Listing
from modelcheck.engines.solver.formulas.scalars import value_of
from modelcheck.engines.solver.formulas.symbols import (
    Members,
    Unsupported,
    is_small,
    skeletons,
    universe,
)
from modelcheck.support.lazy_attrs import define

_MOST_MAJORITIES = 40
"""A majority is encoded as a disjunction of minimal majorities if there are at most this many."""


@define(eq=False)
class Space:
    """The context shared by the formulas of one encoding: its options and finite-set axioms.

    is_open  whether the state has a type of unbounded or open size
    inferred_apart  whether exceeding an inferred bound is told apart from a runtime error
    sets     the unbounded sets whose size, majority or greatest member has been encoded
    ranges   the bounds of the state's integer constants, by Z3 id; may be empty
    listing  which sets and bags are approximated by a few slots; None for an exact encoding
    probed   the inferred bounds whose overflow is being looked for, with their sizes
    calls    for `call_once_per_state`: the calls that were encoded in each state, with that state
    exemptions  gives the condition under which a number or a length may exceed a bound of a type
             without a runtime error. The number is None if it is too costly to compute
    """

    is_open: bool = False
    inferred_apart: bool = False
    sets: FiniteSets = Factory(FiniteSets)
    ranges: dict[int, Range] = Factory(dict)
    listing: Listing | None = None
    probed: Probed = ()
    calls: dict[tuple[int, ...], tuple[dict[Any, Any], object]] = Factory(dict)
    exemptions: Callable[[Int | Range | Set | Bag | Seq, Expr | None], Expr] | None = None

    def open_sets(self, over: Type, what: str) -> FiniteSets:
        """Return the finite-set axiomatisation, which only a proof for any size may use.

        Raises Unsupported elsewhere, because formulas about a finite instance must be exact.
        """
        if not self.is_open and dependence(over) is None:
            raise Unsupported(f"{what} with this many possible values")
        return self.sets

    def majority(self, members: Members, of: Type, bound: list[Any]) -> Expr:
        """Build the formula that the set has more than half of the values of the type `of`."""
        if is_small(of):
            values = universe(of)
            return _more_than_half([members.table.get(v, False) for v in values])
        skeleton, *_ = skeletons(of, "m")
        whole = whole_of(of)
        if whole is None:
            raise Unsupported("a majority of an unbounded union type")
        has = members.has(skeleton.value)
        return has is not False and self.sets.majority(skeleton.value, has, whole, bound)

    def facts(self) -> list[Any]:
        """Return the axioms about the sizes, majorities and greatest members encoded so far."""
        return facts_of([self.sets])


def whole_of(of: Type) -> Whole | None:
    """Return the universe of all values of a sort or bounded range; None for other types."""
    match of:
        case Sort(_, size):
            return Whole() if size is None else Whole(0, size - 1)
        case Range(low, high):
            return Whole(low, high)
        case Int(low, high) if low is not None and high is not None:
            return Whole(value_of(low), value_of(high))
    return None


def _more_than_half(bits: list[Expr]) -> Expr:
    needed = len(bits) // 2 + 1
    if comb(len(bits), needed) <= _MOST_MAJORITIES:
        return some(every(chosen) for chosen in combinations(bits, needed))
    return less(len(bits) // 2, counted(bits))
