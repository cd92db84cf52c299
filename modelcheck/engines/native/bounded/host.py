"""Serves the requests that a kernel makes while it runs: see `kernel/vectors.h`."""

from __future__ import annotations

import ctypes
from collections.abc import Callable
from contextlib import closing
from functools import partial

from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.cancellation import poll_address
from modelcheck.engines.native.jit import NativeFunction
from modelcheck.engines.native.kernel.abi import struct
from modelcheck.engines.native.memory import SHARE, Words, allocate, available_memory
from modelcheck.engines.native.threads import ThreadPool
from modelcheck.support.stopping import OutOfTime, poll

_Vector = ctypes.c_int64 * 3
_ADDRESS, _CAPACITY, _SIZE = range(3)

_FIRST_WORDS = 1 << 10
_LARGE_WORDS = 1 << 20
"""From this size on, an array is worth asking the system how much memory is free."""

_MOST_WORDS = 1 << 31
"""The kernel has 32 bits for twice the number of a node, and for a position in a list."""


class Host:
    """Owns the kernel's vectors, and calls its functions.

    memory  the limit in bytes; None for most of the free memory
    """

    def __init__(self, memory: int | None) -> None:
        self._memory = memory
        self._arrays: dict[int, Words] = {}
        self._bytes = 0
        self._callbacks: list[object] = []
        self._pool: ThreadPool | None = None
        self._error: BaseException | None = None
        self.c = struct("Host", enlarge=self.callback(self._enlarge, 2), poll=poll_address())

    def callback(self, serve: Callable[..., None], arguments: int) -> int:
        """Return the address of a function for the kernel, whose exception `call` raises."""

        def served(*values: int) -> None:
            try:
                serve(*values)
            except BaseException as error:  # the kernel polls next, and so never goes on
                assert self._pool is not None
                self._error = error
                self._pool.cancellation.cancel()

        function = ctypes.CFUNCTYPE(None, *[ctypes.c_int64] * arguments)(served)
        self._callbacks.append(function)
        return ctypes.cast(function, ctypes.c_void_p).value or 0

    def call(self, function: NativeFunction, *arguments: int) -> int:
        """Call the kernel. After an exception, its graphs must begin again. Raises OutOfTime."""
        poll()
        with closing(ThreadPool(1, tick=poll)) as pool:
            self._pool, self._error = pool, None
            try:
                return pool.results([partial(pool.cancellation.call, function, *arguments)])[0]
            except OutOfTime:
                if self._error is None:
                    raise
        raise self._error

    def words_of(self, vector: int) -> list[int]:
        """Return the content of the vector at an address."""
        return list(self._arrays[vector][: _Vector.from_address(vector)[_SIZE]])

    def release(self) -> None:
        """Free all vectors. The kernel must not be called again."""
        self._arrays.clear()

    def _enlarge(self, address: int, wanted: int) -> None:
        vector = _Vector.from_address(address)
        words = max(2 * wanted, _FIRST_WORDS)
        if words >= _LARGE_WORDS:
            left = (
                SHARE * available_memory() if self._memory is None else self._memory - self._bytes
            )
            if words > _MOST_WORDS or 8 * words > left:
                raise OutOfMemory("the search for bounded liveness needs more memory")
        larger = allocate(words)
        ctypes.memmove(larger, vector[_ADDRESS], 8 * vector[_SIZE])
        self._bytes += 8 * (words - vector[_CAPACITY])
        self._arrays[address] = larger
        vector[_ADDRESS], vector[_CAPACITY] = ctypes.addressof(larger), words
