"""The file in which a search keeps its visited states once they no longer fit into memory.

The file holds the states in stored form, level after level, and nothing else. A state's position is
its number in `Levels`. The checksum of each block stays in memory, and every read verifies it.

The file has no name, so the operating system deletes it however the process ends.
"""

from __future__ import annotations

import ctypes
import errno
import logging
import os
import shutil
import tempfile
import threading
from array import array
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

from modelcheck.engines.native.link import kernel_for
from modelcheck.engines.native.memory import Words, allocate, as_bytes, is_in_memory
from modelcheck.engines.native.search.checkpoint import reason
from modelcheck.engines.native.search.levels import Range
from modelcheck.engines.native.search.marks import StatesLost
from modelcheck.engines.native.search.store import Store
from modelcheck.support.cache import user_folder
from modelcheck.support.limits import Stop, StopReason
from modelcheck.support.stopping import poll

_BLOCK_BYTES = 1 << 18
"""A block stays in the processor's cache between being read and being used."""

_BUFFERS_IN_BUDGET = 32
"""The window takes at most one part in this many of the memory, and so do the threads' blocks."""

_SPARED_SHARE = 0.05
_MOST_SPARED_BYTES = 10 << 30
"""How much of a disk is left free for other programs."""

_GROWTH = 10
"""A search on disk serves for about this many times the states that fit into memory."""

_FULL = (errno.ENOSPC, errno.EFBIG, errno.EDQUOT)

_log = logging.getLogger(__name__)


def usable_bytes(folder: Path) -> int:
    """Return how many bytes a search may still write to the folder's disk. Raises OSError."""
    total, _, free = shutil.disk_usage(folder)
    return free - min(int(_SPARED_SHARE * total), _MOST_SPARED_BYTES)


def default_folder(size: int) -> Path | None:
    """Choose among the usual folders that are on a disk with space for `size` bytes, if any is.

    The first that has room for the file to grow is preferred, and else the one with the most space.
    """
    space: dict[Path, int] = {}
    for folder in _usual_folders():
        with suppress(OSError):
            if os.access(folder, os.W_OK | os.X_OK) and not is_in_memory(folder):
                space[folder] = usable_bytes(folder)
                if space[folder] >= _GROWTH * size:
                    return folder
    large_enough = (folder for folder in space if space[folder] >= size)
    return max(large_enough, key=space.__getitem__, default=None)


def _usual_folders() -> Iterator[Path]:
    with suppress(OSError):
        yield Path(tempfile.gettempdir())
    yield Path("/var/tmp")
    if (cache := user_folder()) is not None:  # last, because a home is often on the network
        yield cache


class StateFile:
    """An append-only temporary file of a store's states.

    The kernel sees the file through a *window*: a buffer that has arena indices of its own. The
    buffers count against the store's budget.

    count       the number of states in the file
    block       the number of states that share a checksum
    bytes_read  how much has been read so far

    Raises OutOfMemory. The constructor and the methods raise StatesLost if the disk is full or
    fails, or if the file is damaged, and log the details.
    """

    def __init__(self, folder: Path, store: Store) -> None:
        config = store.config
        threads = len(store.workers)
        self.folder = folder
        self.count = 0
        self.bytes_read = 0
        share = store.budget // _BUFFERS_IN_BUDGET
        self._stride = config.stride
        self.block = max(
            1, min(config.segment, min(_BLOCK_BYTES, share // threads) // config.stride)
        )
        self._window_blocks = max(1, min(config.segment, share // config.stride) // self.block)
        store.reserve((self._window_blocks + threads) * self.block * config.stride)
        self._window = allocate(self._window_blocks * self.block * config.stored_words + 1)
        self._window_index = store.index_of_window(self._window)
        self._buffers = [allocate(self.block * config.stored_words) for _ in range(threads)]
        self.native = kernel_for("sieve", config)
        self._checksum = self.native.function("checksum", 3)
        self._checksums = array("q")
        self._lock = threading.Lock()
        try:
            self._file = tempfile.TemporaryFile(buffering=0, prefix="modelcheck-", dir=folder)  # noqa: SIM115
        except OSError as error:
            raise self._failure("create", error) from None

    def close(self) -> None:
        """Delete the file."""
        with suppress(OSError):  # a late write error, about states that nobody needs any more
            self._file.close()

    @property
    def bytes(self) -> int:
        """The size of the file."""
        return self.count * self._stride

    def append(self, address: int, count: int) -> None:
        """Append the `count` stored states at `address`. No other thread may use the file."""
        rest = memoryview((ctypes.c_char * (count * self._stride)).from_address(address))
        try:
            if usable_bytes(self.folder) < len(rest):
                raise OSError(errno.ENOSPC, "the disk is nearly full")
            self._file.seek(self.bytes)
            while rest:
                rest = rest[self._file.write(rest) :]
        except OSError as error:
            raise self._failure("write", error) from None
        while count:
            if self.count % self.block == 0:
                self._checksums.append(0)
            some = min(count, self.block - self.count % self.block)
            self._checksums[-1] = self._checksum(self._checksums[-1], address, some)
            self.count += some
            address += some * self._stride
            count -= some

    def blocks(self, first: int, end: int) -> range:
        """Return the numbers of the blocks that hold the states in `range(first, end)`."""
        return range(first // self.block, -(-end // self.block)) if first < end else range(0)

    def scan(self, thread: int, block: int, use: Callable[[int, int], int]) -> None:
        """Read a block into the thread's buffer, and pass its address and its length to `use`.

        use  returns the checksum of the states, which it sees before they are verified
        """
        self._read(block, self._buffers[thread], 0, use)

    def batches(self, first: int, end: int) -> Iterator[list[Range]]:
        """Load the states in `range(first, end)` into the window, and yield their arena ranges.

        Each batch replaces the one before. Raises OutOfTime.

        With blocks of 100 states, and a window of two blocks at index w, the states 150 to 420 come
        as (w + 50, w + 200) and (w, w + 120).
        """
        blocks = self.blocks(first, end)
        for lowest in blocks[:: self._window_blocks]:
            poll()
            loaded = range(lowest, min(blocks.stop, lowest + self._window_blocks))
            for block in loaded:
                self._read(block, self._window, (block - lowest) * self.block, self._checksum_of)
            start, stop = loaded.start * self.block, loaded.stop * self.block
            shift = self._window_index - start
            yield [(shift + max(first, start), shift + min(end, stop))]

    def _checksum_of(self, address: int, count: int) -> int:
        return self._checksum(0, address, count)

    def _read(self, block: int, buffer: Words, at: int, use: Callable[[int, int], int]) -> None:
        """Read a block into a buffer, from the place of state number `at` on, and verify it."""
        count = min(self.block, self.count - block * self.block)
        rest = as_bytes(buffer)[at * self._stride : (at + count) * self._stride]
        try:
            with self._lock:
                self.bytes_read += len(rest)
                self._file.seek(block * self.block * self._stride)
                while rest and (size := self._file.readinto(rest)):
                    rest = rest[size:]
        except OSError as error:
            raise self._failure("read", error) from None
        address = ctypes.addressof(buffer) + at * self._stride
        if rest or use(address, count) != self._checksums[block]:
            _log.warning(f"the file of states in `{self.folder}` is damaged")
            raise StatesLost(Stop(StopReason.FILE_DAMAGED))

    def _failure(self, verb: str, error: OSError) -> StatesLost:
        _log.warning(
            f"cannot {verb} the file of states in `{self.folder}`: {reason(error)}; "
            "`--disk` chooses another directory"
        )
        is_full = error.errno in _FULL
        return StatesLost(Stop(StopReason.DISK_FULL if is_full else StopReason.DISK_FAILED))
