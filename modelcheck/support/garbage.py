"""Makes Python's garbage collector run rarely while our code runs in the user's process.

Syntax trees and expressions have no cycles, and the imports alone make 200,000 objects. With the
default threshold, looking for cycles among them takes a twentieth of a check.
"""

from __future__ import annotations

import gc

OBJECTS_BETWEEN_COLLECTIONS = 500_000

_users_threshold: int | None = None
"""The threshold to restore; None while it is the user's."""


def collect_rarely() -> None:
    """Raise the collector's threshold. A higher one stays, and so does 0, which turns it off."""
    global _users_threshold
    if 0 < (current := gc.get_threshold()[0]) < OBJECTS_BETWEEN_COLLECTIONS:
        _users_threshold = current
        gc.set_threshold(OBJECTS_BETWEEN_COLLECTIONS)


def collect_as_before() -> None:
    """Restore the user's threshold, unless the user has set another one meanwhile."""
    global _users_threshold
    if _users_threshold is not None and gc.get_threshold()[0] == OBJECTS_BETWEEN_COLLECTIONS:
        gc.set_threshold(_users_threshold)
    _users_threshold = None
