"""Partitions the states of a distributed search among the machines (the partitions).

Some bits of a state are hashed to one of 4,096 buckets, and each bucket has an owner. Hashing all
bits balances the partitions, but then nearly every step leads to another partition. Hashing a few
bits that steps rarely change keeps most successors local. These bits are learned from a sample of
states, and may turn out to balance badly.
"""

from __future__ import annotations

import ctypes
import heapq
from collections import Counter
from collections.abc import Sequence

from modelcheck.engines.native.kernel.abi import C, Struct, struct
from modelcheck.engines.native.memory import as_bytes, state_words
from modelcheck.engines.native.search.levels import Range, length
from modelcheck.engines.native.search.store import Store, Worker, job_of
from modelcheck.engines.native.threads import stoppable
from modelcheck.support.lazy_attrs import frozen

ALL_BITS = -1

_GROUPS_PER_PARTITION = 8
"""The minimum number of groups per partition. States that agree in the hashed bits form a group."""
_SAMPLES_PER_GROUP = 32
_LEAST_SAMPLE = 1 << 12
_MOST_SAMPLE_BITS = 1 << 26
_STEPPED = 512
_MOST_STEPS = 1 << 13
_CANDIDATES = 64
_NOBODY = -1


@frozen
class Owners:
    """The assignment of states to cluster machines: a hash mask, and the owner of each bucket.

    mask        the bits of a state that determine its bucket
    partitions  for each bucket, the number of the partition that owns it
    """

    mask: int
    partitions: Sequence[int]

    def outbox(self, own: int, store: Store, enough: int, capacity: int) -> Struct:
        """Allocate a thread's kernel `Outbox`, which buffers states owned by other machines.

        Raises OutOfMemory.
        """
        config = store.config
        box = struct("Outbox", own=own, enough=enough, capacity=capacity)
        box.point("mask", state_words(self.mask % (1 << 64 * config.words), config.words))
        table = (ctypes.c_uint32 * C.BUCKETS)(*self.partitions)
        as_bytes(box.allocate("owners", C.BUCKETS // 2))[:] = bytes(table)
        box.allocate("states", capacity * config.words)
        box.allocate("recent", config.compressed * config.recent * (config.words + 1))
        return box


def by_all_bits(shares: Sequence[float]) -> Owners:
    """Partition the states by a hash of all their bits, giving each machine its share."""
    return Owners(ALL_BITS, _assign_buckets([1.0] * C.BUCKETS, shares))


def learned(
    store: Store, ranges: Sequence[Range], shares: Sequence[float], polls: bool = False
) -> Owners:
    """Partition the states by a few bits that steps rarely change, chosen from a sample.

    Falls back to all bits if the states in `ranges` show no suitable ones. Takes about 0.1 s.

    polls  true if a step may take long (see `stoppable`); the function may then raise OutOfTime

    `ranges` are ranges of indices in the store, and `shares` has the fraction of all states that
    each partition should get. Four equal shares ask for groups of at most 1/32 of the sample.
    """
    groups = round(_GROUPS_PER_PARTITION / min(shares))
    bits = store.config.bits
    size = min(max(_LEAST_SAMPLE, _SAMPLES_PER_GROUP * groups), _MOST_SAMPLE_BITS // max(1, bits))
    indices = _evenly(ranges, size)
    if len(indices) < _SAMPLES_PER_GROUP // 4 * groups:
        return by_all_bits(shares)
    states = [store.state(index) for index in indices]
    changes = _changes(store, indices[:: -(-len(indices) // _STEPPED)], polls=polls)
    mask = _chosen(_columns(states, bits), _columns(changes, bits), len(states), groups)
    if mask == ALL_BITS:
        return by_all_bits(shares)
    bucket = store.program.native.function("bucket", 2)
    words = store.config.words
    chooses, *arrays = (state_words(code, words) for code in (mask, *states))
    seen = Counter(bucket(ctypes.addressof(array), ctypes.addressof(chooses)) for array in arrays)
    unseen = len(states) / C.BUCKETS / 4  # with weight 0, they would all go to one partition
    return Owners(mask, _assign_buckets([seen[n] + unseen for n in range(C.BUCKETS)], shares))


def _evenly(ranges: Sequence[Range], count: int) -> list[int]:
    stride = -(-length(ranges) // count)
    return [index for first, end in ranges for index in range(first, end, stride)]


def _changes(store: Store, indices: Sequence[int], *, polls: bool) -> list[int]:
    """Return, for each step from the given states, the mask of the bits that it changes.

    The steps are taken by a thread that owns no state, so every successor lands in its outbox.
    """
    worker = Worker(store.c, store.config)
    size = 8 * store.config.words
    box = Owners(0, [0] * C.BUCKETS).outbox(_NOBODY, store, _NOBODY, _MOST_STEPS)
    worker.c.outbox = box.address
    changes = list[int]()
    store.use_latest_code()
    store.c.stop = store.c.pause = 0
    expand = stoppable(store.program.native.function("expand", 2), polls=polls)
    for index in indices:
        job = job_of([(index, index + 1)], 1)
        source = store.state(index)
        box.count = 0
        status = expand(worker.c.address, job.address)
        sent = ctypes.string_at(box.states, size * box.count)
        after = (sent[at : at + size] for at in range(0, len(sent), size))
        changes += (source ^ int.from_bytes(successor, "little") for successor in after)
        if status or len(changes) >= _MOST_STEPS:
            break
    return changes


def _columns(codes: Sequence[int], bits: int) -> list[int]:
    """Transpose a bit matrix: for each bit, return the bitset of the codes that have it set.

    The first code is the highest bit: `[0b01, 0b01, 0b10]` gives `[0b110, 0b001]`.
    """
    text = "".join(format(code, f"0{bits}b") for code in codes)
    return [int("0" + text[bits - 1 - bit :: bits], 2) for bit in range(bits)]


def _chosen(ones: Sequence[int], changes: Sequence[int], states: int, groups: int) -> int:
    """Greedily choose a mask of bits that splits the sampled states into small groups.

    Each bit chosen separates the most pairs of states per step that it sends to another partition.
    `ones` and `changes` are the `_columns` of the states and of the steps.

    `large` has the groups that still exceed `states / groups`, each as a bitset of states.
    `crossing` is the bitset of the steps that change a chosen bit; they cost nothing a second time.
    Returns ALL_BITS if no candidate splits a group that is too large.
    """
    mask = 0
    crossing = 0
    large = [(1 << states) - 1]

    def worth(bit: int) -> float:
        counts = (((group & ones[bit]).bit_count(), group.bit_count()) for group in large)
        pairs_split = sum(some * (size - some) for some, size in counts)
        return pairs_split / (1 + (changes[bit] & ~crossing).bit_count())

    candidates = heapq.nlargest(_CANDIDATES, range(len(ones)), key=worth)
    while large:
        best = max(candidates, key=worth, default=None)
        if best is None or not worth(best):
            return ALL_BITS
        mask = mask | 1 << best
        crossing = crossing | changes[best]
        halves = (group & side for group in large for side in (ones[best], ~ones[best]))
        large = [half for half in halves if half.bit_count() * groups > states]
    return mask


def _assign_buckets(weights: Sequence[float], shares: Sequence[float]) -> list[int]:
    """Assign buckets to partitions, heaviest first, each to the least loaded for its share."""
    partitions = [0] * len(weights)
    loads = [(0.0, partition) for partition in range(len(shares))]
    for bucket in sorted(range(len(weights)), key=lambda bucket: -weights[bucket]):
        load, partition = loads[0]
        partitions[bucket] = partition
        heapq.heapreplace(loads, (load + weights[bucket] / shares[partition], partition))
    return partitions
