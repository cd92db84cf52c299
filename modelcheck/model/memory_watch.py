"""`MemoryWatch`: the memory limit of work that keeps its states as Python objects."""

from __future__ import annotations

_STATES_PER_MEASUREMENT = 64


class MemoryWatch:
    """Tells when the process has grown by more than a limit since the work began.

    Python objects share their parts, so their size cannot be added up as the native engine does.

    limit  in bytes; None is no limit
    """

    def __init__(self, limit: int | None) -> None:
        self._most = None if limit is None else _resident() + limit
        self._calls = 0

    def is_exceeded(self) -> bool:
        """Return true if the limit is exceeded. Call this for each state; few calls measure."""
        self._calls += 1
        if self._most is None or self._calls % _STATES_PER_MEASUREMENT:
            return False
        return _resident() > self._most


def _resident() -> int:
    import psutil

    return int(psutil.Process().memory_info().rss)
