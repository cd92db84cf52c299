"""How many worker processes this machine can afford. Whoever starts workers asks here."""

from __future__ import annotations

from modelcheck.engines.native.memory import SHARE, available_memory

_BYTES_PER_WORKER = 256 << 20

_MOST_WORKERS = 16
"""Each worker may start a thread for every core, and the system limits the number of threads."""


def process_count(
    wanted: int, memory: int | None = None, *, bytes_each: int = _BYTES_PER_WORKER
) -> int:
    """Return how many of the `wanted` processes to start; at least one.

    memory  the bytes for all of them; by default most of what the machine or container has free
    """
    if memory is None:
        memory = int(SHARE * available_memory())
    return max(1, min(wanted, memory // bytes_each, _MOST_WORKERS))
