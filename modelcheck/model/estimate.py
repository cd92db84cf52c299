"""How large a search will become, from the sizes of its levels so far.

Levels nearly always form a bell: the logarithm of their growth falls steadily. That fall is carried
on, once faster and once slower. Nothing is promised: a model may change its ways at any depth.
"""

from __future__ import annotations

from collections.abc import Callable
from math import exp, inf, log

_FASTER, _SLOWER = 6.0, 0.5
"""Chosen on 53 searches of shipped and benchmark models: six in seven intervals were right."""
_LEAST_LEVELS = 8
_SLICES = 400
_LONGEST = 10
"""If the levels would not end within so many times the depth, no end is in sight."""


def states_to_come(size: Callable[[int], int], levels: int) -> tuple[float, float]:
    """At least and at most how many states the later levels will have; `inf` if nobody knows.

    size  of each level so far, by its depth
    """
    if levels < _LEAST_LEVELS:
        return 0, inf
    window = max(2, levels // 6)
    first, middle, last = (log(max(1, size(levels - 1 - back * window))) for back in (2, 1, 0))
    growth, fall = (last - middle) / window, (2 * middle - first - last) / window**2
    if fall <= 0 <= growth:
        return 0, inf

    def total(fall: float) -> float:
        step = max(1.0, _LONGEST * levels / _SLICES)
        ahead = (step * i for i in range(1, _SLICES + 1))
        logs = [last + growth * k - fall * k * (k + window) / 2 for k in ahead]
        return inf if logs[-1] > 0 or max(logs) > 50 else step * sum(map(exp, logs))

    return total(_FASTER * max(fall, abs(growth) / levels, levels**-2)), total(
        _SLOWER * max(0, fall)
    )
