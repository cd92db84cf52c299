"""Emits cancellation polls in long loops: see `engines/native/cancellation.py`.

Only code that may run for long polls, so the search of an ordinary model is not slowed down. Work
is estimated statically, as a weight: see `code_size`.
"""

from __future__ import annotations

from modelcheck.engines.native.cancellation import poll_address
from modelcheck.engines.native.lower.context import Context

LONG = 1 << 17
"""The least weight of a loop that polls. One that is just below takes about 0.1 ms, and the kernel
checks its `stop` flag after a few thousand states at the latest."""

_BETWEEN_POLLS = 1 << 12
"""The total weight of the loop iterations that run between two polls."""

_WORDS_OF_ONE_OPERATION = 32
"""Weights count an operation on a collection as one. In a wider state it may cost much more."""


def is_long(c: Context, weight: int) -> bool:
    """Return true if code of this estimated cost runs long enough to need cancellation polls."""
    return weight * max(1, c.layout.words // _WORDS_OF_ONE_OPERATION) >= LONG


def write_poll(c: Context, weight: int, countdown: str | None = None) -> None:
    """Emit a periodic cancellation poll at the start of a loop iteration that costs `weight`.

    The first pass in each call of the function polls, since many short calls add up too.

    countdown  the cell that counts down to the next poll, if several functions share one
    """
    f = c.f
    countdown = countdown or f.countdown()
    left = f.sub(f.load(countdown), min(max(1, weight), _BETWEEN_POLLS))
    f.store(left, countdown)

    def call() -> None:
        c.module.polls = True
        function = f.value(f"load ptr, ptr {c.module.address('POLL', poll_address())}")
        f.line(f"call void {function}() cold")
        f.store(_BETWEEN_POLLS, countdown)

    f.when(f.icmp("sle", left, 0), call)
