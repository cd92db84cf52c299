"""Guesses linear inequalities from steps, such as `credits + in_flight + buffered <= WINDOW`.

A sum that no step increases never exceeds its initial value. This is what remains of a conserved
sum if a message can be lost. Reachable states satisfy countless other inequalities, but those are
seldom inductive, which is why steps are observed and not states.

The sums are grown from single terms: while some step increases a sum, it gets one more term that
this step decreases (Contejean and Devie, 1994). All factors are 1 or -1. Needed by `token_bucket`.

A `Point` has the value of each measure, and a *column* is an index into it. A *change* is the point
after a step minus the point before.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from heapq import heappop, heappush
from itertools import combinations, product
from operator import sub
from typing import TypeAlias

from modelcheck.core.model.terms import Compare
from modelcheck.engines.proving.lemmas.atoms import Operand, Place
from modelcheck.engines.proving.lemmas.equations import (
    Observer,
    Point,
    is_informative,
    merged,
    sides,
)
from modelcheck.engines.proving.lemmas.operands import position_mask
from modelcheck.support.stopping import poll

Total: TypeAlias = frozenset[tuple[int, int]]
"""A sum: the columns of its terms, each with its factor."""

_MOST_TERMS = 8
_MOST_TRIED = 300
"""The number of sums that are grown from one term before it is given up."""

_MOST_PARAMETERS = 2
"""The number of parameters in a bound."""


def inequalities(
    places: tuple[Place, ...], measures: Sequence[Operand], observer: Observer
) -> Iterator[Operand]:
    """Yield upper bounds of sums that observed steps only decrease, about exactly these elements.

    measures  numbers without guards, among them the parameters that may occur in a bound
    """
    steps = observer.in_steps(places, measures)
    changes = [tuple(map(sub, after, before, strict=False)) for before, after in steps]
    totals = decreasing_sums(changes)
    starts = list(observer.at_start(places, measures)) if totals else []
    parameters = [column for column, measure in enumerate(measures) if not measure.reads]
    for total in totals:
        if (bound := _bound(total, starts, parameters)) is None:
            continue
        subtracted, constant = bound
        used = [(factor, measures[column]) for column, factor in sorted(total | subtracted)]
        if is_informative(places, used, constant):
            low, high = sides(merged(used), -constant)
            yield Operand(Compare("<=", (low,), (high,)), uses=position_mask(places))


def decreasing_sums(changes: Sequence[Point]) -> list[Total]:
    """List short sums of several columns that no change increases and some change decreases.

    A sum is left out if another one only adds terms to it, because these are seldom negative.
    """
    # A change of few columns leaves few ways to go on.
    distinct = sorted({c for c in changes if any(c)}, key=lambda change: (-change.count(0), change))
    columns = list(zip(*distinct, strict=True))
    # Of columns that always change alike, one would just be subtracted from the other.
    varying = [
        at for at, column in enumerate(columns) if any(column) and column not in columns[:at]
    ]
    distinct = [tuple(n * (at in varying) for at, n in enumerate(change)) for change in distinct]
    grown = dict.fromkeys(_grown(term, distinct) for term in product(varying, (1, -1)))
    totals = [t for t in grown if len(t) > 1 and any(_value(t, change) for change in distinct)]

    def is_extended(total: Total) -> bool:
        return any(total < t and all(factor > 0 for _, factor in t - total) for t in totals)

    return [total for total in totals if not is_extended(total)]


def _grown(first: tuple[int, int], changes: Sequence[Point]) -> Total:
    """Find a cheapest sum with this term that no change increases; an empty one if none is found.

    A subtracted term costs more than an added one, because it makes the bound weaker.
    """
    waiting = [(0, [first])]
    seen: set[Total] = set()
    while waiting and len(seen) < _MOST_TRIED:
        poll()
        cost, terms = heappop(waiting)
        if (total := frozenset(terms)) in seen:
            continue
        seen.add(total)
        increase = next((change for change in changes if _value(total, change) > 0), None)
        if increase is None:
            return total
        if len(terms) >= _MOST_TERMS:
            continue
        columns = {column for column, _ in terms}
        for column, change in enumerate(increase):
            if change and column not in columns:
                factor, price = (1, 2) if change < 0 else (-1, 3)
                heappush(waiting, (cost + price, [*terms, (column, factor)]))
    return frozenset()


def _bound(
    total: Total, starts: Sequence[Point], parameters: Sequence[int]
) -> tuple[Total, int] | None:
    """Find parameters to subtract so that the sum starts at one constant in all instances."""
    # For each combination of the parameters' values, the initial point with the greatest sum.
    highest: dict[Point, Point] = {}
    for row in sorted(starts, key=lambda row: _value(total, row)):
        highest[tuple(row[column] for column in parameters)] = row
    for size in range(_MOST_PARAMETERS + 1):
        for columns, factors in product(
            combinations(parameters, size), product((-1, 1), repeat=size)
        ):
            subtracted = frozenset(zip(columns, factors, strict=True))
            constants = {_value(total | subtracted, row) for row in highest.values()}
            if len(constants) == 1:
                return subtracted, constants.pop()
    return None


def _value(total: Total, row: Point) -> int:
    return sum(factor * row[column] for column, factor in total)
