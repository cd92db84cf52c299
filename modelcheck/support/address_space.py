"""The limit on the address space of a process, which `ulimit -v` sets."""

from __future__ import annotations

_NEARLY_FULL = 48 << 20
"""More than it takes to load any library but LLVM."""

_FOR_LLVM = 192 << 20


def address_space_limit() -> int | None:
    """Return the bytes that each process may map; None without a limit."""
    try:
        import resource
    except ImportError:  # Windows
        return None
    soft, _ = resource.getrlimit(resource.RLIMIT_AS)
    return None if soft == resource.RLIM_INFINITY else soft


def left_in_address_space() -> int | None:
    """Return the bytes that this process may still map; None without a limit."""
    if (limit := address_space_limit()) is None:
        return None
    import psutil

    return limit - int(psutil.Process().memory_info().vms)


def is_lack_of_addresses(error: Exception) -> bool:
    """Return true if `ulimit -v` leaves so little that it explains an unexpected error."""
    # Not every failed allocation is a MemoryError. Python may raise SystemError if it has no room
    # for a frame, and Z3 and llvmlite say that their library was not found. A failed assertion,
    # such as a disagreement of the engines, is a bug however little memory is left.
    if isinstance(error, AssertionError) or (left := left_in_address_space()) is None:
        return False
    return left < (_FOR_LLVM if isinstance(error, OSError) else _NEARLY_FULL)
