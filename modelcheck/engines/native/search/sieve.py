"""Finds the candidates in a store that its file does not have: see `engines/native/kernel/sieve.c`.

The sieve removes the old states from the candidates in three phases:

    enter   puts each candidate into a hash table (`slots`) and a Bloom filter (`filter`)
    strike  looks up each state of the file, and sets the `struck` bit of an equal candidate
    keep    moves the other candidates to the front of their range
"""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Protocol

from modelcheck.engines.native.kernel.abi import Struct, struct
from modelcheck.engines.native.search.levels import Range, chunks, length
from modelcheck.engines.native.search.state_file import StateFile
from modelcheck.engines.native.search.store import Store

_WORD_BYTES = 8
_CHUNK_STATES = 1 << 15
_CHUNK_BYTES = 1 << 22


class InParallel(Protocol):
    """Calls `work` for each item, in several threads, and passes it the number of its thread."""

    def __call__[T](self, work: Callable[[int, T], object], items: Iterable[T]) -> None:
        """Return when all items are done."""


def short_ranges(store: Store, ranges: Iterable[Range]) -> Iterator[Range]:
    """Cut arena ranges into short ones, each within a segment."""
    return chunks(ranges, min(_CHUNK_STATES, store.config.segment))  # both are powers of two


def new_states(store: Store, file: StateFile, since: int, in_parallel: InParallel) -> list[Range]:
    """Return arena ranges with the candidates that the file lacks from position `since` on.

    The candidates keep their order, but move. The store's hash table is left empty.

    Costs one read of that part of the file. Raises StatesLost, and what `in_parallel` raises.
    """
    candidates = list(short_ranges(store, store.used()))
    sieve, words = _in_table(store, length(candidates))
    enter, strike, keep = (
        partial(file.native.function(name, 3), sieve.address)
        for name in ("enter", "strike", "keep")
    )
    ends = dict[int, int]()

    def compact(_: int, chunk: Range) -> None:
        ends[chunk[0]] = chunk[0] + keep(*chunk)

    _zero(store.c.table, words, in_parallel)
    in_parallel(lambda _, chunk: enter(*chunk), candidates)
    in_parallel(
        lambda thread, block: file.scan(thread, block, strike), file.blocks(since, file.count)
    )
    in_parallel(compact, candidates)
    _zero(store.c.table, store.slots, in_parallel)
    return [(first, ends[first]) for first, _ in candidates if first < ends[first]]


def _in_table(store: Store, count: int) -> tuple[Struct, int]:
    """Lay out a sieve in the memory of the store's hash table; return it with its size in words.

    Each of the `count` candidates gets 2 bytes of the filter, 6 of the slots, and one bit.
    """
    filter_words = count // 4 + 1
    struck_words = store.c.next // 64 + 1
    slot_words = min(count * 3 // 4 + 1, store.slots - filter_words - struck_words)
    assert 2 * slot_words > count, "a slot stays empty, so every probe ends"
    sieve = struct("Sieve", store=store.c.address, filter=store.c.table)
    sieve.filter_words = filter_words
    sieve.struck = sieve.filter + _WORD_BYTES * filter_words
    sieve.slots = sieve.struck + _WORD_BYTES * struck_words
    sieve.slot_count = 2 * slot_words
    return sieve, filter_words + struck_words + slot_words


def _zero(address: int, words: int, in_parallel: InParallel) -> None:
    end = address + _WORD_BYTES * words
    starts = range(address, end, _CHUNK_BYTES)
    in_parallel(lambda _, start: ctypes.memset(start, 0, min(_CHUNK_BYTES, end - start)), starts)
