"""Estimates the final number of states of a search from the sizes of its levels so far.

The estimate is a regression on two features, fitted and scored by
`tests/unit/engines/native/search/estimate_fit.py`. It is no guarantee: the growth of a state space
may change at any depth.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from math import exp, log

from modelcheck.support.lazy_attrs import frozen

WEIGHTS = (0.19, 0.67, 0.92)
"""Regression weights for `signs`. The weighted sum is the square root of log(`Estimate.factor`)."""
LEAST_LEVELS = 5
_LATE_FACTOR = 3
_LATE_PACE = 0.9
_MOST_EXPONENT = 30


@frozen
class Estimate:
    """An estimate of the total number of states that an unfinished search would find.

    factor  the total divided by the number of states found so far; at least 1
    early   true if growth has not yet slowed much, so the total may be far larger
    """

    factor: float
    early: bool

    def states(self, so_far: int) -> int:
        """Estimate the total number of states from `so_far`, rounded up to two significant digits.

        Uses integer arithmetic, because a count may be too large for a float.
        """
        total = so_far * round(100 * self.factor) // 100
        unit: int = 10 ** max(0, len(str(total)) - 2)
        return -(-total // unit) * unit  # rounds up


def estimate(
    within: Callable[[int], int], levels: int, now: int, weights: Sequence[float] = WEIGHTS
) -> Estimate | None:
    """Estimate the total size of a breadth-first search; None if too few levels are finished.

    within  maps n, from 0 to `levels`, to the number of states in the first n levels
    levels  the number of finished levels
    now     the number of states found, including those of an unfinished level
    """
    if levels < LEAST_LEVELS:
        return None
    seen = signs(within, levels)
    root = max(0, sum(weight * sign for weight, sign in zip(weights, seen, strict=True)))
    factor = exp(min(root**2, _MOST_EXPONENT))
    early = factor > _LATE_FACTOR or seen[-1] > _LATE_PACE
    return Estimate(max(1, factor * within(levels) / now), early)


def signs(within: Callable[[int], int], levels: int) -> tuple[float, float, float]:
    """Return the regression features: the constant 1, the recent growth rate, and the pace.

    The number of states grows like some power of the depth. The pace is that exponent in the last
    levels, divided by the exponent in the last half of the levels. It is below 1 if growth slows.
    """

    def size(level: int) -> int:
        return max(1, within(level) - within(level - 1))

    def power(since: int) -> float:
        return log(within(levels) / within(since)) / log(levels / since)

    back = max(1, levels // 20)
    growth = log(size(levels) / size(levels - back)) / back
    return 1, growth, power(levels - back) / power(levels // 2)
