"""The parameters for which the search kernel is compiled, and the sizes derived from them.

The kernel reads these values as constants, so LLVM specialises it for each model.
"""

from __future__ import annotations

from attrs import field

from modelcheck.engines.native.compression import STORED_WORDS
from modelcheck.engines.native.kernel.abi import C, Struct
from modelcheck.engines.native.memory import Words, as_bytes
from modelcheck.engines.native.symmetry import NO_SYMMETRY, Symmetry
from modelcheck.support.lazy_attrs import frozen

_WORD_BYTES = 8
_PAGE_BYTES = 1 << 12
_BUFFER_BYTES = 1 << 17
_RECENT_BYTES = 1 << 16
_SEGMENT_BYTES = 1 << 22


def _power_of_two_at_most(number: int) -> int:
    return 1 << (number.bit_length() - 1)


@frozen
class Tuning:
    """Tuning parameters of the search kernel. None selects a default for the width of the state.

    Tests use tiny sizes and a bad hash function, and expect identical results.

    buffer     the number of successors that are looked up in one batch, at least 2
    block      the number of state indices that a thread reserves at once, a power of two
    segment    the number of states in a segment of the arena, a power of two and at least `block`
    recent     the size of each thread's cache of recently seen states, a power of two; 0 for none
    short      a hash table with fewer slots than this uses short indices
    tag_bits   the number of hash bits stored beside a long index, 1 to 24
    same_hash  give every state the same hash
    direct     allow a state of fewer than 64 bits to be the hash table's entry itself
    lines      the number of cache lines in the initial hash table
    listed     a symmetry group with at most this many renamings is tried exhaustively
    wide       states with at least this many words are compressed
    capacity   memory counts as full when the arena holds this many states
    """

    buffer: int | None = None
    block: int = 1024
    segment: int | None = None
    recent: int | None = None
    short: int = 1 << C.SHORT_INDEX_BITS
    tag_bits: int = 24
    same_hash: bool = False
    direct: bool = True
    lines: int = 1 << 11
    listed: int = 4
    wide: int = 5
    capacity: int = (1 << C.INDEX_BITS) - 2


@frozen
class KernelConfig:
    """The model-dependent sizes and options for which the search kernel is compiled.

    words         the length of a packed state in words
    bits          the number of low bits of a state that may be nonzero
    hits          the number of events that the model's functions can report
    actions       the number of counters that `step` keeps
    limits        how many of these counters, the last ones, count states at a limit and not steps
    constraint    true if the model has a constraint, which states may fail to satisfy
    arrives       true if the model's `@arrive` completes each state before it is used
    dictionaries  the length in words of a value in each compression dictionary; None if states
                  are not compressed
    """

    words: int
    bits: int
    hits: int
    actions: int
    constraint: bool = False
    arrives: bool = False
    tuning: Tuning = field(factory=Tuning)
    symmetry: Symmetry = NO_SYMMETRY
    dictionaries: tuple[int, ...] | None = None
    limits: int = 0

    @property
    def compressed(self) -> bool:
        """True if states are stored in compressed form."""
        return self.dictionaries is not None

    @property
    def stored_words(self) -> int:
        """The length of a stored state in words, after any compression."""
        return STORED_WORDS if self.compressed else self.words

    @property
    def stride(self) -> int:
        """The size of a stored state in bytes."""
        return _WORD_BYTES * self.stored_words

    @property
    def direct(self) -> bool:
        """True if the hash table holds the states themselves (plus 1) instead of their indices."""
        return self.tuning.direct and self.words == 1 and self.bits < 64

    @property
    def buffer(self) -> int:
        """The number of successor states that are looked up in one batch."""
        if self.tuning.buffer is not None:
            return self.tuning.buffer
        return min(256 if self.compressed else 1024, max(64, _BUFFER_BYTES // self.stride))

    @property
    def block(self) -> int:
        """The number of state indices that a thread reserves at once."""
        return min(self.tuning.block, self.segment)

    @property
    def segment(self) -> int:
        """The number of states in one segment of the arena that stores them."""
        if self.tuning.segment is not None:
            return self.tuning.segment
        size = _SEGMENT_BYTES // 2 if self.compressed else _SEGMENT_BYTES
        return _power_of_two_at_most(max(1024, size // self.stride))

    @property
    def segment_bits(self) -> int:
        """The base-2 logarithm of the number of states in an arena segment."""
        return self.segment.bit_length() - 1

    @property
    def segment_bytes(self) -> int:
        """The size of an arena segment in bytes: whole pages, with a spare word at the end."""
        return -(-(self.segment * self.stride + _WORD_BYTES) // _PAGE_BYTES) * _PAGE_BYTES

    @property
    def recent(self) -> int:
        """The number of entries in each thread's cache of recently seen states."""
        if self.tuning.recent is not None:
            return self.tuning.recent
        return _power_of_two_at_most(max(16, _RECENT_BYTES // self.recent_stride))

    @property
    def recent_stride(self) -> int:
        """The bytes per entry in the cache of recent states: the state, and usually its hash."""
        return _WORD_BYTES if self.direct and not self.symmetry else self.stride + _WORD_BYTES

    @property
    def counts_length(self) -> int:
        """The length in words of a search's array of counters: see `Thread` in `search.h`."""
        return (self.actions + 2) * self.symmetry.count_words

    @property
    def hit_words(self) -> int:
        """The length in words of the `hits` array, which has one byte for each event."""
        return self.hits // _WORD_BYTES + 1

    @property
    def constants(self) -> dict[str, int]:
        """The values of the C kernel's `extern const` parameters, by name."""
        return {
            "WORDS": self.words,
            "STORED_WORDS": self.stored_words,
            "COMPRESSED": self.compressed,
            "HIT_WORDS": self.hit_words,
            "ACTIONS": self.actions,
            "HAS_CONSTRAINT": self.constraint,
            "ARRIVES": self.arrives,
            "SAME_HASH": self.tuning.same_hash,
            "TAG_BITS": self.tuning.tag_bits,
            "SEGMENT_BITS": self.segment_bits,
            "DIRECT": self.direct,
            "BATCH": self.buffer,
            "BLOCK": self.block,
            "RECENT": self.recent,
            "MEMBERS": self.symmetry.members,
            "COUNT_WORDS": self.symmetry.count_words,
        }

    def allocate_reports(self, context: Struct) -> tuple[memoryview, Words]:
        """Allocate a kernel struct's `hits` and `counts` arrays, which the model's code fills."""
        hits = as_bytes(context.allocate("hits", self.hit_words))
        return hits[: self.hits], context.allocate("counts", self.actions)
