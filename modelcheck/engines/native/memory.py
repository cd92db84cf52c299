"""Measures the memory available to the process, and allocates raw memory for machine code."""

from __future__ import annotations

import contextlib
import ctypes
import mmap
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeAlias

import psutil
from attrs import field

from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.control_groups import memory_left
from modelcheck.support.address_space import address_space_limit, left_in_address_space
from modelcheck.support.lazy_attrs import define

SHARE = 0.8
"""The fraction of the available memory that a search may use by default."""

_MEMORY_FILE_SYSTEMS = ("tmpfs", "ramfs", "devtmpfs", "hugetlbfs", "rootfs", "mfs")
_MEMORY_DEVICES = ("/dev/ram", "/dev/zram")

_M_ARENA_MAX = -8
_PAGE = mmap.PAGESIZE
_LINE_PAIR = 128
_MAPPED_FROM = 1 << 16
_HUGE_PAGE = 1 << 21
_NO_RESERVE = mmap.MAP_NORESERVE if sys.platform == "linux" else 0

_reclaimable: Callable[[], int] | None = None
_available_at_fork = 0


def available_memory() -> int:
    """Return the number of bytes that this process can still allocate.

    This is the least of what the machine, the control group and the address space leave free.
    """
    free = [int(psutil.virtual_memory().available)]
    free += [limit for limit in (memory_left(), left_in_address_space()) if limit is not None]
    least = max(0, min(free))
    if _reclaimable is None:
        return least
    # The bound matters when the others have just freed memory, which would then count twice.
    return max(least, min(least + _reclaimable(), _available_at_fork))


def count_as_available(reclaimable: Callable[[], int], at_most: int) -> None:
    """In a worker, add to `available_memory` the bytes that other workers would give up for it.

    at_most  the bytes that were available before any worker started
    """
    global _reclaimable, _available_at_fork
    _reclaimable = reclaimable
    _available_at_fork = at_most


def is_in_memory(folder: Path) -> bool:
    """Return true if the folder is on a file system that keeps its files in memory."""
    real = folder.resolve()
    around = [m for m in psutil.disk_partitions(all=True) if real.is_relative_to(m.mountpoint)]
    # Of several mounts at the same place, the last one hides the others.
    mount = max(reversed(around), key=lambda partition: len(partition.mountpoint), default=None)
    return mount is not None and (
        mount.fstype in _MEMORY_FILE_SYSTEMS or mount.device.startswith(_MEMORY_DEVICES)
    )


def address_space_is_limited() -> bool:
    """Return true if the process has a limit on its address space (`ulimit -v`)."""
    return address_space_limit() is not None


def require_address_space(size: int) -> None:
    """Raise OutOfMemory if `ulimit -v` leaves fewer than `size` bytes."""
    left = left_in_address_space()
    if left is not None and left < size:
        raise OutOfMemory("the limit on the address space is too low")


def share_one_heap() -> None:
    """Under `ulimit -v`, keep glibc from reserving 64 MiB of addresses for each new thread."""
    if sys.platform == "linux" and address_space_is_limited():
        with contextlib.suppress(OSError, AttributeError):  # another C library
            ctypes.CDLL(None).mallopt(_M_ARENA_MAX, 1)


@define(eq=False)
class Region:
    """A zeroed memory mapping of whole pages at a fixed address, freed with this object.

    Pages take memory only when they are written to.
    """

    size: int
    _map: mmap.mmap = field(repr=False)
    address: int

    @classmethod
    def of(cls, size: int, *, reserved: bool = False) -> Region:
        """Map a region of at least `size` bytes. Raises OutOfMemory.

        reserved  most of the region may never be used, so the system should not reserve swap for it
        """
        size = max(1, -(-size // _PAGE)) * _PAGE
        try:
            if sys.platform == "win32":
                memory = mmap.mmap(-1, size)
            else:
                flags = mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS
                memory = mmap.mmap(-1, size, flags=flags | (_NO_RESERVE if reserved else 0))
        except (OSError, ValueError, OverflowError, MemoryError) as error:
            raise OutOfMemory(str(error)) from error
        # Drop the ctypes view at once: while it exists, the mapping cannot be closed.
        address = ctypes.addressof(ctypes.c_char.from_buffer(memory))
        return cls(size, memory, address)

    def use_huge_pages(self, after: int = 0) -> None:
        """Ask the system for 2 MiB pages, where it has them, from byte `after` of the region on."""
        start = -(-after // _HUGE_PAGE) * _HUGE_PAGE
        if start < self.size and hasattr(mmap, "MADV_HUGEPAGE"):
            with contextlib.suppress(OSError):
                self._map.madvise(mmap.MADV_HUGEPAGE, start, self.size - start)

    def close(self) -> None:
        """Unmap the region and return its memory to the system."""
        self._map.close()


Words: TypeAlias = "ctypes.Array[Any]"
"""A ctypes array of signed 64-bit words."""


def allocate(words: int) -> Words:
    """Allocate an array of zeroed words that shares no cache line. Raises OutOfMemory."""
    kind = ctypes.c_int64 * words
    size = 8 * words
    if size >= _MAPPED_FROM:
        return kind.from_buffer(Region.of(size)._map)
    buffer = bytearray(size + 2 * _LINE_PAIR)
    return kind.from_buffer(buffer, -ctypes.addressof(kind.from_buffer(buffer)) % _LINE_PAIR)


def as_bytes(words: Words) -> memoryview:
    """Return a byte view of an array of words, without copying."""
    return memoryview(words).cast("B")


def state_words(code: int, words: int) -> Words:
    """Convert a packed state to the word array that machine code reads, with one spare word."""
    return (ctypes.c_int64 * (words + 1)).from_buffer_copy(code.to_bytes(8 * words + 8, "little"))
