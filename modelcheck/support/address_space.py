"""The limit on the address space of a process, which `ulimit -v` sets."""

from __future__ import annotations

import sys


def address_space_limit() -> int | None:
    """Return the bytes that each process may map; None without a limit."""
    if sys.platform == "win32":
        return None
    import resource

    soft, _ = resource.getrlimit(resource.RLIMIT_AS)
    return None if soft == resource.RLIM_INFINITY else soft


def left_in_address_space() -> int | None:
    """Return the bytes that this process may still map; None without a limit."""
    if (limit := address_space_limit()) is None:
        return None
    import psutil

    return limit - int(psutil.Process().memory_info().vms)
