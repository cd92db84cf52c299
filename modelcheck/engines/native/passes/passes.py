"""Passes over the states that a search has stored, by one thread or several."""

from __future__ import annotations

import ctypes
from collections import deque
from collections.abc import Callable, Sequence
from functools import partial
from itertools import cycle
from typing import Protocol

from modelcheck.engines.native.kernel.abi import C, KernelStatus, Struct, struct
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.memory import Region
from modelcheck.engines.native.passes.monitor import PassMonitor
from modelcheck.engines.native.search.levels import Range, chunks, length
from modelcheck.engines.native.search.store import Store
from modelcheck.engines.native.threads import ThreadPool, stoppable
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.stopping import OutOfTime

CHUNK = 1 << 14
_CHUNKS_OF_A_THREAD = 8
"""A short pass is cut into smaller chunks, so that its threads end at about the same time."""
_FEW = 1 << 11
"""A pass over at most this many states uses a single thread."""
_WORD_BYTES = 8
_PAGE_BYTES = 4096
_OFFSETS = cycle(range(0, _PAGE_BYTES, 64))


class ThreadData(Protocol):
    """One thread's data for a pass. `c` is the first argument of the kernel's function."""

    c: Struct


class Pass:
    """One thread's buffers for a pass over the stored states: a kernel `Pass`."""

    def __init__(self, config: KernelConfig) -> None:
        self.c = struct("Pass")
        self.c.allocate("out", C.TOGETHER * config.words + 1)
        self.c.allocate("buffer", config.words + 1)
        self.hits, self.counts = config.allocate_reports(self.c)


class Passes:
    """Runs kernel functions over ranges of stored states, in parallel and under a deadline.

    A KeyboardInterrupt stops the threads and propagates.

    code    has the kernel functions
    called  further code that they call
    """

    def __init__(
        self,
        store: Store,
        places: Sequence[ThreadData],
        monitor: PassMonitor,
        code: TieredCode,
        *called: TieredCode,
    ) -> None:
        self.code = code
        self._tier_up = store.tier_up(code, *called)
        self._can_resume = False
        self.store = store
        self.places = places
        self.monitor = monitor
        self.pool = ThreadPool(len(places), self._stop, self._tick)
        store.c.stop = 0
        for place in places:
            place.c.store = store.c.address

    def close(self) -> None:
        """Shut down the threads that run the passes."""
        self.pool.close()

    def go(
        self,
        name: str,
        ranges: Sequence[Range],
        *,
        down: bool = False,
        alone: bool = False,
        enlarge: Callable[[], None] | None = None,
    ) -> None:
        """Run the kernel function `name` over all states in `ranges`, from the end if `down`.

        alone    use a single thread, with the first of `places`
        enlarge  enlarges whatever is full, while no thread runs. It is given for a function that
                 can be resumed by another call with the same arguments

        Raises OutOfTime, and what `enlarge` raises.
        """
        self.monitor.check()
        self.store.c.stop = 0
        self.monitor.total = total = length(ranges)
        self.monitor.done = 0
        self._can_resume = enlarge is not None
        places = self.places[:1] if alone or total <= _FEW else self.places
        size = CHUNK if len(places) == 1 else total // (_CHUNKS_OF_A_THREAD * len(places)) + 1
        left = deque(chunks(ranges, min(size, CHUNK)))
        take = left.pop if down else left.popleft
        begun = dict[ThreadData, Range]()

        def work(place: ThreadData) -> int:
            while True:
                try:
                    first, stop = begun.pop(place) if place in begun else take()
                except IndexError:
                    return KernelStatus.DONE
                function = stoppable(self.code.native.function(name, 3))
                if function(place.c.address, first, stop) != KernelStatus.DONE:
                    begun[place] = first, stop
                    self._stop()
                    return KernelStatus.STOPPED
                self.monitor.done += stop - first

        while True:
            self.pool.run([partial(work, place) for place in places])
            self.store.c.stop = 0
            self._tier_up.tick()
            self.monitor.check()
            if not begun:
                return
            if enlarge is None:
                raise OutOfTime
            enlarge()

    def _tick(self) -> None:
        native = self.code.native
        self._tier_up.tick()
        if self.monitor.is_over():
            self._stop()
            self.pool.cancellation.cancel()
        elif self._can_resume and native is not self.code.native:
            self._stop()  # one call may do most of the work, and is resumed with the faster code

    def _stop(self) -> None:
        self.store.c.stop = 1


class Bitmap:
    """One bit per stored state, in native memory that counts against the store's budget.

    It has `size` bits, initially clear. Raises OutOfMemory.
    """

    def __init__(self, store: Store, size: int) -> None:
        self.words = -(-size // 64)
        self._store = store
        # Bitmaps that all began at the start of a page would evict each other from the cache.
        offset = next(_OFFSETS) if self.words > _PAGE_BYTES else 0
        self._bytes = _WORD_BYTES * (self.words + 1)
        store.reserve(self._bytes)
        self._region = Region.of(offset + self._bytes)
        self.address = self._region.address + offset

    def close(self) -> None:
        """Free the bitmap, and return its bytes to the store's budget."""
        self._region.close()
        self._store.reserve(-self._bytes)

    def __getitem__(self, index: int) -> bool:
        return bool(
            ctypes.c_uint8.from_address(self.address + (index >> 3)).value >> (index & 7) & 1
        )

    @property
    def bits(self) -> int:
        """The whole bitmap as an integer, in which bit i belongs to index i."""
        return int.from_bytes(ctypes.string_at(self.address, 8 * self.words), "little")

    @bits.setter
    def bits(self, bits: int) -> None:
        ctypes.memmove(self.address, bits.to_bytes(8 * self.words, "little"), 8 * self.words)

    def __bool__(self) -> bool:
        """Return true if any bit is set."""
        return any(ctypes.string_at(self.address, 8 * self.words).lstrip(b"\0")[:1])

    def count(self, first: int, stop: int) -> int:
        """Return the number of set bits at the indices in `range(first, stop)`."""
        begin = first >> 3
        end = -(-stop // 8)
        bits = int.from_bytes(ctypes.string_at(self.address + begin, end - begin), "little")
        return (bits >> (first & 7) & ((1 << (stop - first)) - 1)).bit_count()
