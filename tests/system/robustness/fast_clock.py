"""Runs modelcheck as a starved process sees the world: wall time passes 1,000 times too fast.

python -m tests.system.robustness.fast_clock prove FILE -j 1
"""

from __future__ import annotations

import time
from collections.abc import Callable

_FACTOR = 1000


def _sped_up(clock: Callable[[], float]) -> Callable[[], float]:
    start = clock()
    return lambda: start + _FACTOR * (clock() - start)


if __name__ == "__main__":
    time.monotonic = _sped_up(time.monotonic)
    time.perf_counter = _sped_up(time.perf_counter)

    # Some modules take the clock when they are imported, so this comes last.
    from modelcheck.frontends.cli import entry_point

    entry_point()
