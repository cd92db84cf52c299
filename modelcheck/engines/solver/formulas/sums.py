"""Axioms for sums with any number of summands, which `finite_sets.py` collects.

The summands of a sum are a term of a sort of *weights*. The weight of an element is its summand,
and the sum is an uninterpreted function of that term.

Soundness: let the sort be all functions to the integers that are 0 for all but finitely many
elements, and let the sum be what it is. Then every fact below holds. The facts are incomplete, so
a counterexample from the solver may be spurious.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from typing import Any

import z3

from modelcheck.engines.solver.formulas.algebra import (
    NUMBER,
    always,
    applied,
    at_most,
    both,
    choose,
    either,
    equal,
    exists,
    for_all,
    implied,
    less,
    negated,
)

MANY_INSTANCES = "prolific"
"""The name of the facts that have too many instances if a query adds up several sums or sizes."""


def weights_of(sorts: tuple[Any, ...]) -> Any:
    """Return the Z3 sort of the weights of elements that consist of scalars of these sorts."""
    return z3.DeclareSort(f"weights of {', '.join(sort.name() for sort in sorts)}")


def sum_of(weights: Any) -> Any:
    """Build the term for the sum of the weights of all elements."""
    return applied(f"sum of {weights.sort().name()}", NUMBER, [weights])


def weight(element: Sequence[Any], weights: Any) -> Any:
    """Build the term for the summand of one element."""
    return applied(f"one of {weights.sort().name()}", NUMBER, [*element, weights])


def differ(one: Sequence[Any], other: Sequence[Any]) -> Any:
    """Build the formula that two elements, each given by its scalars, are not the same."""
    return negated(both(*map(equal, one, other, strict=False)))


def define(weights: Any, x: Sequence[Any], summand: Any) -> list[Any]:
    """Return the axioms that give each element `x` the weight `summand`, and that bound the sum.

    weights  a function applied to the other constants in `summand` that the axioms generalise
    """
    places = weights.children()
    whole = sum_of(weights)
    y = [applied(f"other!{i}", variable.sort(), ()) for i, variable in enumerate(x)]
    another = z3.substitute(summand, list(zip(x, y, strict=True)))
    # The bounds mention the summand itself, so that they apply to the elements that lemmas name.
    bounds = both(
        at_most(0, whole),
        for_all(x, at_most(summand, whole)),
        for_all([*x, *y], implied(differ(x, y), at_most(summand + another, whole))),
    )
    # A step usually changes the summands of its arguments, so the solver should look at those.
    named = (
        weight([place], weights) == z3.substitute(summand, (x[0], place))
        for place in places
        if [place.sort()] == [variable.sort() for variable in x]
    )
    return [
        always([*places, *x], weight(x, weights) == summand, weight(x, weights)),
        always(places, both(either(exists(x, less(summand, 0)), bounds), *named), whole),
    ]


@cache
def facts(sorts: tuple[Any, ...]) -> list[Any]:
    """Return the axioms about one sum and about two sums over elements of these sorts."""
    f, g = z3.Consts("f g", weights_of(sorts))
    x, y, z = ([z3.Const(f"{name}{i}", sort) for i, sort in enumerate(sorts)] for name in "xyz")

    def gain(element: list[Any]) -> Any:
        return weight(element, f) - weight(element, g)

    gained = sum_of(f) - sum_of(g)
    is_positive = implied(sum_of(f) > 0, exists(x, weight(x, f) > 0))
    # The sum is one of the summands, unless two of them differ from 0.
    two = both(differ(x, y), weight(x, f) != 0, weight(y, f) != 0)
    is_single = exists([*x, *y], either(sum_of(f) == weight(x, f), two))
    # A sum that is no smaller than another makes up for each smaller summand with a larger one.
    makes_up = implied(
        either(gained > 0, both(gained >= 0, exists(y, gain(y) < 0))), exists(x, gain(x) > 0)
    )
    # Two sums differ as one or two of their summands do, unless three of those differ.
    apart = both(differ(x, y), differ(x, z), differ(y, z))
    three = both(apart, gain(x) != 0, gain(y) != 0, gain(z) != 0)
    only_these = for_all(z, implied(both(differ(x, z), differ(y, z)), gain(z) == 0))
    by_two = both(only_these, gained == gain(x) + choose(differ(x, y), gain(y), 0))
    is_near = exists([*x, *y, *z], either(by_two, three))
    return [
        always([f], both(is_positive, is_single), sum_of(f)),
        always([f, g], makes_up, sum_of(f), sum_of(g), name=MANY_INSTANCES),
        always([f, g], is_near, sum_of(f), sum_of(g), name=MANY_INSTANCES),
    ]
