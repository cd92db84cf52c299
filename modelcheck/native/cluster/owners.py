"""Decides which part owns a state.

Some bits of a state choose one of 4,096 buckets, and each bucket has an owner. If all bits choose,
the parts are even, and nearly every step leads to another part. A few bits that steps seldom change
keep most successors at home. They are learned from a sample of states, and may turn out wrong.
"""

from __future__ import annotations

import ctypes
import heapq
from collections import Counter
from collections.abc import Sequence

from modelcheck.lazy_attrs import frozen
from modelcheck.native.kernel.abi import C, Struct, struct
from modelcheck.native.memory import as_bytes, state_words
from modelcheck.native.search.levels import Range
from modelcheck.native.search.store import Store, Worker, job_of
from modelcheck.native.threads import stoppable

ALL_BITS = -1

_GROUPS_A_PART = 8
"""States that agree in the chosen bits stay together. A part is to get so many groups at least."""
_SAMPLE_A_GROUP = 32
_LEAST_SAMPLE, _MOST_SAMPLE_BITS = 1 << 12, 1 << 26
_STEPPED, _MOST_STEPS = 512, 1 << 13
_CANDIDATES = 64
_NOBODY = -1


@frozen
class Owners:
    """Of each bucket, its part.

    mask  the bits of a state that choose its bucket
    """

    mask: int
    parts: Sequence[int]

    def outbox(self, own: int, store: Store, enough: int, capacity: int) -> Struct:
        """The kernel's `Outbox` for a thread of a part. Raises OutOfMemory."""
        shape, box = store.shape, struct("Outbox", own=own, enough=enough, capacity=capacity)
        box.point("mask", state_words(self.mask % (1 << 64 * shape.words), shape.words))
        table = (ctypes.c_uint32 * C.BUCKETS)(*self.parts)
        as_bytes(box.allocate("owners", C.BUCKETS // 2))[:] = bytes(table)
        box.allocate("states", capacity * shape.words)
        box.allocate("recent", shape.compressed * shape.recent * (shape.words + 1))
        return box


def by_all_bits(shares: Sequence[float]) -> Owners:
    """Each part gets its share of the states, whatever they are."""
    return Owners(ALL_BITS, _dealt([1.0] * C.BUCKETS, shares))


def learned(
    store: Store, ranges: Sequence[Range], shares: Sequence[float], polls: bool = False
) -> Owners:
    """By few bits, if the states of these ranges show some that would do. Takes about 0.1 s.

    polls  whether a step may take long: see `stoppable`. Then it raises OutOfTime
    """
    groups, bits = round(_GROUPS_A_PART / min(shares)), store.shape.bits
    size = min(max(_LEAST_SAMPLE, _SAMPLE_A_GROUP * groups), _MOST_SAMPLE_BITS // max(1, bits))
    indices = _evenly(ranges, size)
    if len(indices) < _SAMPLE_A_GROUP // 4 * groups:
        return by_all_bits(shares)
    states = [_code(store, index) for index in indices]
    changes = _changes(store, indices[:: -(-len(indices) // _STEPPED)], polls=polls)
    mask = _chosen(_columns(states, bits), _columns(changes, bits), len(states), groups)
    if mask == ALL_BITS:
        return by_all_bits(shares)
    bucket, words = store.program.native.function("bucket", 2), store.shape.words
    chooses, *arrays = (state_words(code, words) for code in (mask, *states))
    seen = Counter(bucket(ctypes.addressof(each), ctypes.addressof(chooses)) for each in arrays)
    unseen = len(states) / C.BUCKETS / 4  # or else these would all go to one part
    return Owners(mask, _dealt([seen[each] + unseen for each in range(C.BUCKETS)], shares))


def _evenly(ranges: Sequence[Range], count: int) -> list[int]:
    stride = -(-sum(end - first for first, end in ranges) // count)
    return [index for first, end in ranges for index in range(first, end, stride)]


def _code(store: Store, index: int) -> int:
    return sum(word << 64 * number for number, word in enumerate(store.state(index)))


def _changes(store: Store, indices: Sequence[int], *, polls: bool) -> list[int]:
    """For steps from these states, the bits that they change. A thread that owns nothing steps."""
    worker, size = Worker(store.c, store.shape), 8 * store.shape.words
    box = Owners(0, [0] * C.BUCKETS).outbox(_NOBODY, store, _NOBODY, _MOST_STEPS)
    worker.c.outbox, changes = box.address, list[int]()
    store.use_latest_code()
    store.c.stop = store.c.pause = 0
    expand = stoppable(store.program.native.function("expand", 2), polls=polls)
    for index in indices:
        job, source, box.count = job_of([(index, index + 1)], 1), _code(store, index), 0
        status = expand(worker.c.address, job.address)
        sent = ctypes.string_at(box.states, size * box.count)
        after = (sent[at : at + size] for at in range(0, len(sent), size))
        changes += (source ^ int.from_bytes(each, "little") for each in after)
        if status or len(changes) >= _MOST_STEPS:
            break
    return changes


def _columns(codes: Sequence[int], bits: int) -> list[int]:
    """For each bit, the set of the codes that have it, as the bits of a number."""
    text = "".join(format(code, f"0{bits}b") for code in codes)
    return [int("0" + text[bits - 1 - bit :: bits], 2) for bit in range(bits)]


def _chosen(ones: Sequence[int], changes: Sequence[int], states: int, groups: int) -> int:
    """Bits that split the states into small groups. Each is the one that splits most for the
    steps that it sends elsewhere. `ones` and `changes` are columns, of states and of steps."""
    mask, crossing, large = 0, 0, [(1 << states) - 1]

    def worth(bit: int) -> float:
        counts = (((group & ones[bit]).bit_count(), group.bit_count()) for group in large)
        pairs_split = sum(some * (size - some) for some, size in counts)
        return pairs_split / (1 + (changes[bit] & ~crossing).bit_count())

    candidates = heapq.nlargest(_CANDIDATES, range(len(ones)), key=worth)
    while large:
        best = max(candidates, key=worth, default=None)
        if best is None or not worth(best):
            return ALL_BITS
        mask, crossing = mask | 1 << best, crossing | changes[best]
        halves = (group & side for group in large for side in (ones[best], ~ones[best]))
        large = [each for each in halves if each.bit_count() * groups > states]
    return mask


def _dealt(weights: Sequence[float], shares: Sequence[float]) -> list[int]:
    """The heaviest bucket first, each to the part that has least for its share."""
    parts, loads = [0] * len(weights), [(0.0, part) for part in range(len(shares))]
    for bucket in sorted(range(len(weights)), key=lambda each: -weights[each]):
        load, part = loads[0]
        parts[bucket] = part
        heapq.heapreplace(loads, (load + weights[bucket] / shares[part], part))
    return parts
