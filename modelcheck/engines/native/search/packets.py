"""Serialises states into machine-independent packets: see `engines/native/kernel/packet.c`.

A packet has at most 512 KiB of states. Packing takes each thread 2 MiB, which no budget counts.

Packets carry states to checkpoints and between the machines of a cluster. To *absorb* a packet is
to unpack it and insert its states into a store.
"""

from __future__ import annotations

import ctypes
import threading
from collections.abc import Iterable, Iterator

from modelcheck.engines.native.jit import NativeFunction
from modelcheck.engines.native.kernel.abi import KernelStatus, struct
from modelcheck.engines.native.link import kernel_alone
from modelcheck.engines.native.memory import allocate
from modelcheck.engines.native.search.levels import Range, chunks
from modelcheck.engines.native.search.store import Store, Worker
from modelcheck.engines.native.threads import ThreadPool, stoppable

PACKET_WORDS = 1 << 16

_local = threading.local()


def bytes_address(data: bytes) -> int:
    """Return the memory address of a `bytes` object's contents, for passing to native code."""
    return ctypes.cast(ctypes.c_char_p(data), ctypes.c_void_p).value or 0


def most_states(words: int) -> int:
    """Return the maximum number of states in a packet, for states of `words` words."""
    return max(1, PACKET_WORDS // words)


class Packer:
    """One thread's buffers for packing states of `words` words into packets. Raises OutOfMemory.

    most    the maximum number of states in a packet
    states  the address of a buffer for that many states
    """

    def __init__(self, words: int) -> None:
        self.words = words
        self.most = most_states(words)
        size = self.most * words
        self._arrays = allocate(size + 1), allocate(size), allocate(size * 5 // 4 + 3)
        self.states, self._scratch, self._out = map(ctypes.addressof, self._arrays)
        self._native = kernel_alone("packet")
        self._pack: NativeFunction = self._native.function("pack", 5)

    def pack(self, address: int, count: int, *, in_order: bool = False) -> bytes:
        """Pack `count` states at `address` into one packet.

        `count` is at most `most`. Unless `in_order` is set, the input is overwritten and its order
        is lost.
        """
        scratch = 0 if in_order else self._scratch
        return ctypes.string_at(
            self._out, self._pack(address, count, self.words, scratch, self._out)
        )


def own_packer(words: int) -> Packer:
    """Return the `Packer` of the calling thread, which must belong to the pool of one search."""
    if not hasattr(_local, "packer"):
        _local.packer = Packer(words)
    packer: Packer = _local.packer
    assert packer.words == words
    return packer


def packed(
    store: Store, ranges: Iterable[Range], pool: ThreadPool, *, in_order: bool = False
) -> Iterator[bytes]:
    """Pack the stored states in the given arena ranges into packets, in parallel."""
    words = store.config.words

    def pack(chunk: Range) -> bytes:
        packer = own_packer(words)
        (first, end) = chunk
        store.copy_states(first, end, packer.states)
        return packer.pack(packer.states, end - first, in_order=in_order)

    return pool.map(pack, chunks(ranges, most_states(words)))


class Absorbing:
    """A shared queue of packets whose states several threads insert into a store."""

    def __init__(self, store: Store, packets: Iterable[bytes]) -> None:
        self._store = store
        self._packets = iter(packets)
        self._lock = threading.Lock()
        self._native = kernel_alone("packet")
        self._inboxes = {worker: struct("Inbox") for worker in store.workers}

    def absorb(self, worker: Worker) -> int:
        """Unpack packets and insert their states until none are left; return a kernel status.

        As with a kernel function, call it again unless it returns DONE.
        """
        inbox = self._inboxes[worker]
        words = self._store.config.words
        unpack = self._native.function("unpack", 3)
        absorb = stoppable(self._store.program.native.function("absorb", 2))
        while (status := absorb(worker.c.address, inbox.address)) == KernelStatus.DONE:
            with self._lock:
                packet = next(self._packets, None)
            if packet is None:
                break
            if not inbox.states:
                inbox.allocate("states", most_states(words) * words + 1)
            inbox.count = unpack(bytes_address(packet), words, inbox.states)
            inbox.done = 0
        return status
