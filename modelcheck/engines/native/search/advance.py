"""The three ways in which an attempt to find a level can end: finished, full or stopped."""

from __future__ import annotations

from enum import Enum, auto
from typing import TypeAlias

from modelcheck.core.results.reasons import Stopped
from modelcheck.support.limits import Stop, StopReason

NO_LIMIT = (1 << 63) - 1
"""The number of states that stands for no limit: the largest that the kernel can compare."""


class _Signal(Enum):
    FINISHED = auto()
    FULL = auto()


FINISHED = _Signal.FINISHED
"""The work is done. After any other result, the level that was begun may lack states."""

FULL = _Signal.FULL
"""The states do not fit. Nothing is lost, so the work can go on wherever there is more space."""

FOUND_ENOUGH = Stop(StopReason.INTERRUPTED, 0)
"""Stops a store within a level that is not needed. It is no limit, and reaches no outcome."""

NOT_NEEDED = Stop(StopReason.INTERRUPTED, 1)
"""The same once other work has decided the check. The store may then stop within a state."""

Advance: TypeAlias = _Signal | Stopped
"""FINISHED, FULL, or `Stopped` with the limits that end the search."""


class Ended(Exception):
    """Raised in place of returning `Stopped`, by work that is several calls below `advance`."""

    def __init__(self, *stops: Stop) -> None:
        super().__init__(*stops)
        self.stops = stops
