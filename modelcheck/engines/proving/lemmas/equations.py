"""Guesses linear equations from reachable states, such as `free + count(holders) == SEATS`.

The candidates are the null space of a matrix with a column for each number, size, count and sum,
and a row for each sampled state (Nguyen, Kapur, Weimer and Forrest, 2012). Needed by
`connection_pool`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import reduce
from math import gcd
from operator import mul
from typing import Protocol, TypeAlias

from modelcheck.core.model.terms import (
    Arithmetic,
    Count,
    Equal,
    IsVariant,
    Number,
    Or,
    Sum,
    Term,
    literal,
)
from modelcheck.core.model.types import INT
from modelcheck.engines.proving.lemmas.atoms import Operand, Place
from modelcheck.engines.proving.lemmas.operands import position_mask

Point: TypeAlias = tuple[int, ...]
"""The values of some numbers in one state, for one choice of the elements."""

_MOST_TERMS = 6
_MOST_FACTOR = 3
"""An equation with more terms, or a larger factor, is most likely a coincidence of the sample.
Between just two numbers, as in `cents == 25 * calls`, any factor is plausible."""


class Observer(Protocol):
    """Evaluates numbers in finite instances. Points at which one is undefined are left out."""

    def in_states(self, places: tuple[Place, ...], numbers: Sequence[Operand]) -> Iterable[Point]:
        """Give the points of some reachable states."""

    def at_start(self, places: tuple[Place, ...], numbers: Sequence[Operand]) -> Iterable[Point]:
        """Give the points of some initial states."""

    def in_steps(
        self, places: tuple[Place, ...], numbers: Sequence[Operand]
    ) -> Iterable[tuple[Point, Point]]:
        """Give the points before and after some steps of each action."""


def equations(
    places: tuple[Place, ...], measures: Sequence[Operand], observer: Observer
) -> Iterator[Operand]:
    """Yield equations that hold in the observed states, and mention exactly these elements.

    measures  numbers without guards. Later ones are expressed by earlier ones
    """
    rows = dict.fromkeys((1, *row) for row in observer.in_states(places, measures))
    if rows:
        for constant, *factors in null_space(rows, 1 + len(measures)):
            used = [
                (factor, measure)
                for factor, measure in zip(factors, measures, strict=True)
                if factor
            ]
            is_plausible = len(used) == 2 or max(map(abs, factors)) <= _MOST_FACTOR
            if is_plausible and is_informative(places, used, constant):
                terms = merged(used)
                if len(terms) <= _MOST_TERMS:
                    yield Operand(Equal(*sides(terms, constant)), uses=position_mask(places))


def null_space(rows: Iterable[Sequence[int]], width: int) -> list[list[int]]:
    """Return integer vectors that are a basis of those whose product with every row is 0.

    Each has one column that the others lack, and otherwise only earlier columns.
    """
    basis = [[int(i == j) for j in range(width)] for i in range(width)]
    for row in rows:
        products = [sum(map(mul, vector, row, strict=False)) for vector in basis]
        first = next((index for index, product in enumerate(products) if product), None)
        if first is None:
            continue
        pivot = basis.pop(first)
        scale = products.pop(first)
        for index, product in enumerate(products):
            if product:
                vector = [scale * a - product * b for a, b in zip(basis[index], pivot, strict=True)]
                divisor = gcd(*vector)
                basis[index] = [coefficient // divisor for coefficient in vector]
    return basis


def is_informative(
    places: tuple[Place, ...], used: Sequence[tuple[int, Operand]], constant: int
) -> bool:
    """Return true if a law (an equation or inequality) is worth keeping as a candidate.

    used  its terms, each with its factor

    It must mention all the quantified elements. It must also relate a stored number to another
    term, or relate a sum to more than totals over the same elements.

    A law about counts alone, or about sums over the same elements, usually follows from clauses
    about single elements.
    """
    if reduce(int.__or__, (measure.uses for _, measure in used), 0) != position_mask(places):
        return False
    is_stored = any(is_stored_number(measure) for _, measure in used)
    domains = {tuple(b.domain for b in getattr(measure.term, "binders", ())) for _, measure in used}
    is_sum = any(isinstance(m.term, Sum) for _, m in used) and (len(domains) > 1 or constant != 0)
    return is_sum or (is_stored and len(used) > 1)


def is_stored_number(measure: Operand) -> bool:
    """Return true for a number that the state has, as opposed to a size, a count or a sum."""
    return bool(measure.reads) and not measure.indirect


def merged(used: Sequence[tuple[int, Operand]]) -> list[tuple[int, Term]]:
    """Join the counts of the members that have different variants of one variable.

    `(count n: n.state is A) + (count n: n.state is B)` becomes one count with an `or`.
    """
    terms: dict[object, tuple[int, Term]] = {}
    for factor, measure in used:
        term = measure.term
        key: object = term
        match term:
            case Count(binders, IsVariant(subject) | Equal(subject) as body):
                key = factor, binders, subject
                if isinstance(before := terms.get(key, (0, None))[1], Count):
                    others = before.body.operands if isinstance(before.body, Or) else (before.body,)
                    term = Count(binders, Or((*others, body)), type=INT)
            case _:
                pass
        terms[key] = factor, term
    return list(terms.values())


def sides(terms: Sequence[tuple[int, Term]], constant: int) -> tuple[Term, Term]:
    """Build the sum of the terms with a positive factor, and that of the others, negated."""
    terms = [*terms, (constant, literal(1))]

    def side(sign: int) -> Term:
        summands = [_times(sign * factor, term) for factor, term in terms if sign * factor > 0]
        return reduce(lambda a, b: Arithmetic("+", a, b, type=INT), summands or [literal(0)])

    return side(1), side(-1)


def _times(factor: int, term: Term) -> Term:
    if isinstance(term, Number):
        return literal(factor * term.value)
    return term if factor == 1 else Arithmetic("*", literal(factor), term, type=INT)
