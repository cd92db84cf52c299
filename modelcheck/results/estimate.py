"""How large a search will become, from the sizes of its levels so far.

A regression on two signs, fitted and scored by `benchmarks/estimate.py`. Nothing is promised: a
model may change its ways at any depth.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from math import exp, log

from modelcheck.lazy_attrs import frozen

WEIGHTS = (0.19, 0.67, 0.92)
"""Of the signs. Their sum is the root of the logarithm of the factor."""
LEAST_LEVELS = 5
_LATE_FACTOR, _LATE_PACE = 3, 0.9
_MOST_EXPONENT = 30


@frozen
class Estimate:
    """Of a whole search.

    factor  how many times the states that it has found so far; at least 1
    early   its growth has not yet slowed much, so it may become far larger
    """

    factor: float
    early: bool

    def states(self, so_far: int) -> int:
        """To two digits. A count may be too large for a float."""
        total = so_far * round(100 * self.factor) // 100
        unit: int = 10 ** max(0, len(str(total)) - 2)
        return -(-total // unit) * unit


def estimate(
    within: Callable[[int], int], levels: int, now: int, weights: Sequence[float] = WEIGHTS
) -> Estimate | None:
    """None while there are too few levels.

    within  how many states the first so many levels have together, from 0 to `levels`
    levels  how many are finished
    now     the states found, with those of a level that is not finished
    """
    if levels < LEAST_LEVELS:
        return None
    seen = signs(within, levels)
    root = max(0, sum(weight * sign for weight, sign in zip(weights, seen, strict=True)))
    factor = exp(min(root**2, _MOST_EXPONENT))
    early = factor > _LATE_FACTOR or seen[-1] > _LATE_PACE
    return Estimate(max(1, factor * within(levels) / now), early)


def signs(within: Callable[[int], int], levels: int) -> tuple[float, float, float]:
    """1; how fast the last levels grew; and the pace, which is below 1 if growth slows.

    The states so far grow like some power of the depth. The pace is that power in the last
    levels, divided by that in the last half.
    """

    def size(level: int) -> int:
        return max(1, within(level) - within(level - 1))

    def power(since: int) -> float:
        return log(within(levels) / within(since)) / log(levels / since)

    back = max(1, levels // 20)
    growth = log(size(levels) / size(levels - back)) / back
    return 1, growth, power(levels - back) / power(levels // 2)
