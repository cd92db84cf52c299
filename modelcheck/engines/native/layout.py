"""The bit layout of values and states in the native engine.

Each type has a width in bits, and each value has exactly one bit pattern of that width, its
*code*. So equal values have equal bits. Unused bits are zero.

Booleans, ranges, sorts, enums, and options of these are *dense*: a value's code is its rank (its
position among the type's values). Records and unions hold the variant's tag, then the fields.
Other options hold a presence bit, then the item. A set over few values, or without a bound, is a
*bit set* with one bit per rank. Other sets, bags and sequences are *lists*: the length, then the
elements, in ascending order except in sequences. A map holds one value per key.

A value of at most 64 bits is *small*: one integer, with its first part in the highest bits, so
that integers compare as the values do (except for collections). A *wide* value is kept in memory,
with its first part in the lowest bits.

For example, a sequence of up to two numbers in 1..4 has 2 bits for its length and 2 for each
element. `[4]` is `01 11 00`, and `[2, 3]` is `10 01 10`. The set `{1, 3}` of such numbers is
`0101`.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property, lru_cache
from itertools import accumulate
from typing import Any, assert_never

from attrs import field

from modelcheck.core.linearizability.numbering import BITS
from modelcheck.core.model.model import Model
from modelcheck.core.model.types import (
    Bag,
    Bool,
    Int,
    Map,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
    Variant,
)
from modelcheck.core.model.values import State, Value, cardinality, key_positions, values_of
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span

WORD = 64
WIDEST_BIT_SET = 256
"""A set over more possible elements than this is stored as a list, unless all of them fit."""

WIDEST_VALUE = 1 << 20
"""The limit on the bits of a value or a state. No search of wider states would ever finish."""


_MOST_KNOWN = 1 << 14


class Unsupported(Exception):
    """Raised for a model that the native engine cannot compile, but the reference engine can run.

    what  the unsupported feature, for a message: "a value of more than 1,048,576 bits"
    span  its location in the file
    """

    def __init__(self, what: str, span: Span | None = None) -> None:
        super().__init__(what)
        self.what = what
        self.span = span


@contextmanager
def placed(span: Span | None) -> Iterator[None]:
    """Attach `span` to any Unsupported raised inside the block that has no location yet."""
    try:
        yield
    except Unsupported as unsupported:
        unsupported.span = unsupported.span or span
        raise


# --- widths ------------------------------------------------------------------------


@lru_cache(maxsize=65536)
def is_dense(type_: Type) -> bool:
    """Return true if a value of the type is encoded as its position among the type's values."""
    match type_:
        case Bool() | Range() | Sort():
            return True
        case Union():
            return type_.is_enum
        case Option(item):
            # A dense code is computed in one register, which must have a spare value for `none`.
            return is_dense(item) and cardinality(item) < 1 << WORD
        case _:
            return False


@lru_cache(maxsize=65536)
def width(type_: Type) -> int:
    """Return the number of bits in a packed value. Raises Unsupported above WIDEST_VALUE."""
    bits = _width(type_)
    if bits > WIDEST_VALUE:
        raise Unsupported(f"a value of more than {WIDEST_VALUE:,} bits")
    return bits


def _width(type_: Type) -> int:
    if is_dense(type_):
        return max(0, cardinality(type_) - 1).bit_length()
    match type_:
        case Union(_, variants):
            return tag_width(type_) + max(
                (variant_width(variant) for variant in variants), default=0
            )
        case Option(item):
            return 1 + width(item)
        case Set(element) if is_bit_set(type_):
            return cardinality(element)
        case Set(element) | Bag(element) | Seq(element):
            return length_width(type_) + capacity(type_) * width(element)
        case Map(key, value):
            return cardinality(key) * width(value)
        case Nothing():
            return 0
        case _:
            raise Unsupported("a record with a field of type `int`")


def variant_width(variant: Variant) -> int:
    """Return the total number of bits in the fields of a union variant."""
    return sum(width(field.type) for field in variant.fields)


def tag_width(union: Union) -> int:
    """Return the number of bits in a union's tag, which identifies the variant."""
    return max(0, len(union.variants) - 1).bit_length()


def is_small(type_: Type) -> bool:
    """Return true if a packed value of the type fits in one 64-bit word."""
    return width(type_) <= WORD


@lru_cache(maxsize=65536)
def is_bit_set(set_: Set) -> bool:
    """Return true if the set is stored as one bit per possible element, and not as a list."""
    bits = width(set_.element)
    count = cardinality(set_.element)
    if count <= WORD or set_.bound is None or set_.bound >= count:
        return True
    if count > WIDEST_BIT_SET:
        return False
    return count <= set_.bound.bit_length() + set_.bound * bits


@lru_cache(maxsize=65536)
def capacity(collection: Set | Bag | Seq) -> int:
    """Return the number of element slots in a collection stored as a list. Raises Unsupported."""
    if collection.bound is None:
        raise Unsupported("a collection without a bound")
    if isinstance(collection, Set):
        return min(collection.bound, cardinality(collection.element))
    return collection.bound


def length_width(collection: Set | Bag | Seq) -> int:
    """Return the number of bits in the length field of a collection stored as a list."""
    return capacity(collection).bit_length()


# --- parts -------------------------------------------------------------------------


def part(whole: int, before: int, bits: int) -> int:
    """Return the offset of a `bits`-wide part that follows `before` bits in a `whole`-bit value."""
    return whole - before - bits if whole <= WORD else before


@lru_cache(maxsize=65536)
def field_offsets(union: Union, variant: int) -> tuple[int, ...]:
    """Return the bit offset of each field of a union variant."""
    whole = width(union)
    tag = tag_width(union)
    widths = [width(field.type) for field in union.variants[variant].fields]
    starts = accumulate(widths, initial=tag)
    return tuple(part(whole, start, bits) for start, bits in zip(starts, widths, strict=False))


def tag_offset(union: Union) -> int:
    """Return the bit offset of a union's variant tag."""
    return part(width(union), 0, tag_width(union))


def length_offset(collection: Set | Bag | Seq) -> int:
    """Return the bit offset of the length field of a collection stored as a list."""
    return part(width(collection), 0, length_width(collection))


def element_offset(collection: Set | Bag | Seq, index: int) -> int:
    """Return the bit offset of element `index` (from 0) of a collection stored as a list."""
    bits = width(collection.element)
    return part(width(collection), length_width(collection) + index * bits, bits)


def entry_offset(map_: Map, index: int) -> int:
    """Return the bit offset of a map's value for the key at position `index`."""
    bits = width(map_.value)
    return part(width(map_), index * bits, bits)


def stride_of(type_: Set | Bag | Seq | Map) -> int:
    """Return the bits from one element or entry to the next; negative in a small value."""
    bits = width(type_.value if isinstance(type_, Map) else type_.element)
    return -bits if is_small(type_) else bits


def contains_collection(type_: Type) -> bool:
    """Return true if the type contains a collection or map, so its codes do not sort as values."""
    match type_:
        case Union(_, variants):
            return any(contains_collection(f.type) for variant in variants for f in variant.fields)
        case Option(item):
            return contains_collection(item)
        case Seq() | Set() | Bag() | Map():
            return True
        case _:
            return False


# --- values ------------------------------------------------------------------------


def pack(type_: Type, value: Any) -> int:
    """Encode a value of the given type as an integer bit pattern."""
    match type_:
        case Bool() | Sort():
            return int(value)
        case Range(low):
            return int(value) - low
        case Nothing() | Int():
            raise ValueError(f"no bits for a value of {type_}")
        case Option(item) if is_dense(type_):
            return 1 + pack(item, value[0]) if value else 0
        case Option(item):
            bits = width(item)
            whole = 1 + bits
            if not value:
                return 0
            return 1 << part(whole, 0, 1) | pack(item, value[0]) << part(whole, 1, bits)
        case Union(_, variants):
            code: int = value[0] << tag_offset(type_)
            offsets = field_offsets(type_, value[0])
            fields = variants[value[0]].fields
            for one, offset, field_value in zip(fields, offsets, value[1:], strict=True):
                code |= pack(one.type, field_value) << offset
            return code
        case Set(element) if is_bit_set(type_):
            return sum(1 << rank(element, element_value) for element_value in value)
        case Set(element) | Bag(element) | Seq(element):
            code = len(value) << length_offset(type_)
            for index, element_value in enumerate(value):
                code |= pack(element, element_value) << element_offset(type_, index)
            return code
        case Map(_, item):
            code = 0
            for index, entry in enumerate(value):
                code |= pack(item, entry) << entry_offset(type_, index)
            return code
        case _:
            assert_never(type_)


def unpack(type_: Type, code: int) -> Value:
    """Decode an integer bit pattern into a value of the given type."""
    match type_:
        case Bool():
            return bool(code)
        case Sort():
            return code
        case Range(low):
            return code + low
        case Nothing() | Int():
            raise ValueError(f"no bits for a value of {type_}")
        case Option(item) if is_dense(type_):
            return (unpack(item, code - 1),) if code else ()
        case Option(item):
            bits = width(item)
            whole = 1 + bits
            if not _cut(code, part(whole, 0, 1), 1):
                return ()
            return (unpack(item, _cut(code, part(whole, 1, bits), bits)),)
        case Union(_, variants):
            variant = _cut(code, tag_offset(type_), tag_width(type_))
            offsets = field_offsets(type_, variant)
            fields = zip(variants[variant].fields, offsets, strict=True)
            return (variant, *(unpack(f.type, _cut(code, at, width(f.type))) for f, at in fields))
        case Set(element) if is_bit_set(type_):
            return tuple(map(values_of(element).__getitem__, set_bits(code)))
        case Set(element) | Bag(element) | Seq(element):
            length = _cut(code, length_offset(type_), length_width(type_))
            bits = width(element)
            return tuple(
                unpack(element, _cut(code, element_offset(type_, i), bits)) for i in range(length)
            )
        case Map(key, item):
            bits = width(item)
            return tuple(
                unpack(item, _cut(code, entry_offset(type_, i), bits))
                for i in range(cardinality(key))
            )
        case _:
            assert_never(type_)


def set_bits(code: int) -> Iterator[int]:
    """Yield the positions of the bits that are set in a number, ascending."""
    while code:
        lowest = code & -code
        yield lowest.bit_length() - 1
        code ^= lowest


def _cut(code: int, offset: int, bits: int) -> int:
    return code >> offset & ((1 << bits) - 1)


def rank(type_: Type, value: Any) -> int:
    """Return the position of a value in the canonical order of all values of its type."""
    return key_positions(type_)[value]


# --- states ------------------------------------------------------------------------


@frozen
class Entry:
    """The location in a packed state of a variable, a fault counter or the history number.

    name    the name to display
    type    the type of one copy; a range for a counter
    offset  the bit at which the first copy begins; the copies are adjacent
    stride  the number of bits in one copy
    copies  the number of members of the variable's `each` group; None for a single variable
    """

    name: str
    type: Type
    offset: int
    stride: int
    copies: int | None
    is_counter: bool = False

    @property
    def bits(self) -> int:
        """The total number of bits in all copies of the variable."""
        return self.stride * (1 if self.copies is None else self.copies)


@frozen
class StateLayout:
    """The placement of a model's variables in a packed state.

    entries  the location of each item of a `State`, in the same order
    bits     the number of bits in use
    words    the length of a packed state in 64-bit words
    """

    entries: tuple[Entry, ...]
    bits: int
    words: int
    _known: tuple[dict[int, Value], ...] = field(init=False, repr=False, eq=False)

    @_known.default
    def _nothing_known(self) -> tuple[dict[int, Value], ...]:
        return tuple({} for _ in self.entries)

    @cached_property
    def without_counters(self) -> StateLayout:
        """The layout for code that reads no fault counter. It hides what budgets have changed."""
        nothing = Entry("", Nothing(), 0, 0, None)
        return StateLayout(
            tuple(nothing if entry.is_counter else entry for entry in self.entries), 0, self.words
        )

    def pack(self, state: State) -> int:
        """Encode a state as one integer, with the first word in the lowest bits."""
        code = 0
        for entry, value in zip(self.entries, state, strict=True):
            copies: Any = [value] if entry.copies is None else value
            for index, copy in enumerate(copies):
                code |= pack(entry.type, copy) << (entry.offset + index * entry.stride)
        return code

    def table(self) -> str:
        """Format the layout as a text table that shows which bits each variable occupies."""
        plural = "word" if self.words == 1 else "words"
        lines = [f"{self.bits} bits in {self.words} {plural} of 64"]
        rows = [("bits", "each", "copies", "name")]
        for entry in sorted(self.entries, key=lambda entry: entry.offset):
            last = entry.offset + entry.bits - 1
            place = f"{entry.offset}..{last}" if entry.bits else "none"
            copies = "" if entry.copies is None else str(entry.copies)
            rows.append((place, str(entry.stride), copies, entry.name))
        widths = [max(len(row[i]) for row in rows) for i in range(3)]
        for place, stride, copies, name in rows:
            cells = (place.rjust(widths[0]), stride.rjust(widths[1]), copies.rjust(widths[2]))
            lines.append("  ".join((*cells, name)))
        return "\n".join(lines)

    def unpack(self, code: int) -> State:
        """Decode a packed state into its Python values."""
        return tuple(self._entries(code))

    def _entries(self, code: int) -> Iterator[Value]:
        for entry, known in zip(self.entries, self._known, strict=True):
            if entry.copies is None:
                yield _unpacked(entry, known, code, 0)
            else:
                yield tuple([_unpacked(entry, known, code, i) for i in range(entry.copies)])


def _unpacked(entry: Entry, known: dict[int, Value], state: int, copy: int) -> Value:
    """Decode one copy of an entry, with a cache: variables take few values, each many times."""
    code = _cut(state, entry.offset + copy * entry.stride, entry.stride)
    value = known.get(code)
    if value is None:
        value = unpack(entry.type, code)
        if len(known) < _MOST_KNOWN:
            known[code] = value
    return value


def layout_of(model: Model) -> StateLayout:
    """Compute the bit layout of a model's states. Raises Unsupported."""
    # The caches may hold equal types of an earlier model, and comparing those is slow.
    for cached in (is_dense, width, is_bit_set, capacity, field_offsets):
        cached.cache_clear()
    wanted: list[tuple[str, Type, int | None]] = [
        (v.full_name, v.type, None if v.owner.key is None else cardinality(v.owner.key))
        for v in model.variables
    ]
    for action in model.counters:
        assert action.at_most is not None
        wanted.append((f"{action.name} so far", Range(0, action.at_most), None))
    if model.history is not None:
        wanted.append(("history", Range(0, (1 << BITS) - 1), None))
    for variable in model.variables:
        with placed(variable.span):
            width(variable.type)
    sizes = [width(type_) * (1 if n is None else n) for _, type_, n in wanted]
    if sum(sizes) > WIDEST_VALUE:
        widest = max(model.variables, key=lambda variable: sizes[variable.position])
        raise Unsupported(f"a state of {sum(sizes):,} bits", widest.span)
    offsets = _place(sizes)
    counters = {action.counter for action in model.counters}
    entries = tuple(
        Entry(name, type_, offsets[position], width(type_), n, position in counters)
        for position, (name, type_, n) in enumerate(wanted)
    )
    return StateLayout(entries, sum(sizes), max(1, -(-sum(sizes) // WORD)))


def _place(sizes: Sequence[int]) -> list[int]:
    """Assign an offset to each size, avoiding word boundaries if that costs no extra word.

    Sizes above a word start at a boundary. The others go, largest first, into the first gap that
    holds them: `[40, 40, 20]` gives `[0, 64, 40]`. If that fails, all are packed in order without
    gaps: `[40, 40, 40]` gives `[0, 40, 80]`.
    """
    words = max(1, -(-sum(sizes) // WORD))
    offsets = [0] * len(sizes)
    large = [i for i, size in enumerate(sizes) if size > WORD]
    small = [i for i, size in enumerate(sizes) if size <= WORD]
    free: list[list[int]] = []  # the first free bit and the end of each gap
    at = 0
    for i in large:
        offsets[i] = at
        end = at + sizes[i]
        at = -(-end // WORD) * WORD
        if at > end:
            free.append([end, at])
    free += [[start, start + WORD] for start in range(at, words * WORD, WORD)]
    for i in sorted(small, key=lambda i: -sizes[i]):
        gap = next((g for g in free if g[1] - g[0] >= sizes[i]), None)
        if gap is None:
            return [0, *accumulate(sizes)][:-1]
        offsets[i] = gap[0]
        gap[0] += sizes[i]
    return offsets if at <= words * WORD else [0, *accumulate(sizes)][:-1]
