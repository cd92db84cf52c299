"""What a kernel is made for, and the sizes that follow."""

from __future__ import annotations

from attrs import field

from modelcheck.lazy_attrs import frozen
from modelcheck.native.compression import STORED_WORDS
from modelcheck.native.kernel.abi import C, Struct
from modelcheck.native.memory import Words, as_bytes
from modelcheck.native.symmetry import NO_SYMMETRY, Symmetry

_WORD_BYTES = 8
_PAGE_BYTES = 1 << 12
_BUFFER_BYTES = 1 << 17
_RECENT_BYTES = 1 << 16
_SEGMENT_BYTES = 1 << 22


def _power_of_two_at_most(number: int) -> int:
    return 1 << (number.bit_length() - 1)


@frozen
class Tuning:
    """Sizes and switches. None is a default for the width of the state.

    A sanity build makes everything small and every hash bad: all results must be the same.

    buffer     successors that are looked up together, at least 2
    block      indices a thread reserves at once, a power of two
    segment    states in a segment of the arena, a power of two and at least `block`
    recent     how many states a thread remembers to have looked up, a power of two; 0 is none
    short      a table of fewer slots has short indices
    tag_bits   of the hash beside a long index, 1 to 24
    same_hash  every state has the same hash
    direct     a state of fewer than 64 bits may itself be the table's entry
    lines      of the first table
    listed     a group of at most so many renamings is tried in full
    wide       states of so many words, or more, are compressed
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


SANITY = Tuning(
    buffer=2,
    block=2,
    segment=8,
    recent=4,
    short=64,
    tag_bits=1,
    same_hash=True,
    direct=False,
    lines=2,
    listed=0,
    wide=2,
)
"""Everything collides, nothing has room."""


@frozen
class Shape:
    """What a kernel is made for.

    words       of a state
    bits        of a state that may be 1, counted from the lowest of the first word
    hits        how many events the model's functions report
    actions     how many counts `step` keeps
    limits      how many of these, the last ones, count states at a limit and not steps
    constraint  whether states may lie outside
    arrives     the model's `@arrive` completes a state before anybody looks at it
    dictionaries  if states are compressed, the words of a value in each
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
        return self.dictionaries is not None

    @property
    def stored_words(self) -> int:
        return STORED_WORDS if self.compressed else self.words

    @property
    def stride(self) -> int:
        """Bytes of a stored state."""
        return _WORD_BYTES * self.stored_words

    @property
    def direct(self) -> bool:
        """The table holds the states themselves, plus 1; it does not know their indices."""
        return self.tuning.direct and self.words == 1 and self.bits < 64

    @property
    def buffer(self) -> int:
        """Entries of a batch."""
        if self.tuning.buffer is not None:
            return self.tuning.buffer
        return min(256 if self.compressed else 1024, max(64, _BUFFER_BYTES // self.stride))

    @property
    def block(self) -> int:
        return min(self.tuning.block, self.segment)

    @property
    def segment(self) -> int:
        """States in a segment of the arena."""
        if self.tuning.segment is not None:
            return self.tuning.segment
        size = _SEGMENT_BYTES // 2 if self.compressed else _SEGMENT_BYTES
        return _power_of_two_at_most(max(1024, size // self.stride))

    @property
    def segment_bits(self) -> int:
        return self.segment.bit_length() - 1

    @property
    def segment_bytes(self) -> int:
        """In whole pages, with the spare word behind the last state."""
        return -(-(self.segment * self.stride + _WORD_BYTES) // _PAGE_BYTES) * _PAGE_BYTES

    @property
    def recent(self) -> int:
        """Entries of the memory of recent states."""
        if self.tuning.recent is not None:
            return self.tuning.recent
        return _power_of_two_at_most(max(16, _RECENT_BYTES // self.recent_stride))

    @property
    def recent_stride(self) -> int:
        """Bytes of an entry of that memory: the state, and its hash unless it is short."""
        return _WORD_BYTES if self.direct and not self.symmetry else self.stride + _WORD_BYTES

    @property
    def counts_length(self) -> int:
        """The words of a search's counts: see `Thread` in `search.h`."""
        return (self.actions + 2) * self.symmetry.count_words

    @property
    def hit_words(self) -> int:
        """The length of an array with a byte for each event."""
        return self.hits // _WORD_BYTES + 1

    @property
    def constants(self) -> dict[str, int]:
        """The values of the kernel's `extern const`s."""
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
        """Give a struct the `hits` and `counts` into which the model reports."""
        hits = as_bytes(context.allocate("hits", self.hit_words))
        return hits[: self.hits], context.allocate("counts", self.actions)
