"""Says whether this process may fork workers."""

from __future__ import annotations

import sys
import threading


def can_fork() -> bool:
    """Return true on Linux in a process without threads. A fork is not safe otherwise."""
    return sys.platform == "linux" and threading.active_count() == 1
