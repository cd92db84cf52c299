"""Emits ranking and unranking: between a value and its position among the values of its type.

This is only used for types of at most a million values: map keys, the elements of bit sets, and
types that are iterated over.

Lists are ordered lexicographically. So for each element of a list, the lists that precede it are
the prefix that ends before that element, and all lists that continue it with a smaller element.

For example, the subsets of {a, b} have the ranks {} 0, {a} 1, {a, b} 2 and {b} 3. Records and maps
are ranked as numbers whose digits are the ranks of their fields or entries.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from itertools import accumulate
from typing import assert_never

from modelcheck.core.model.types import Bag, Map, Nothing, Option, Seq, Set, Type, Union, Variant
from modelcheck.core.model.values import cardinality, values_of, variant_cardinality
from modelcheck.engines.native.ir import Operand, low_bits
from modelcheck.engines.native.layout import (
    WORD,
    Unsupported,
    contains_collection,
    entry_offset,
    is_bit_set,
    is_dense,
    is_small,
    pack,
    stride_of,
    width,
)
from modelcheck.engines.native.lower.bits import (
    code_of,
    constant_value,
    from_code,
    new_buffer,
    offset_of,
    placeholder,
    read_value,
    write_value,
)
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.parts import (
    bits_value,
    each_rank,
    element_at,
    entry_at,
    field_of,
    is_present,
    item_of,
    length_of,
    list_of,
    make_some,
    make_variant,
    put_element,
    set_bit,
    tag_of,
)
from modelcheck.engines.native.lower.scope import Memory, Value

_MOST_IN_TABLE = 4096


def rank_of(c: Context, value: Value) -> Operand:
    """Emit the position of a value in the canonical order of all values of its type."""
    f = c.f
    type_ = value.type
    if is_dense(type_):
        return code_of(c, value)
    match type_:
        case Option():
            return f.choose(
                is_present(c, value),
                lambda: f.add(1, rank_of(c, item_of(c, value))),
                lambda: 0,
            )
        case Union(_, variants):
            bases = _bases(variants)
            return _by_variant(
                c, value, lambda variant: _rank_in(c, value, variant, bases[variant])
            )
        case Map() | Set() | Bag() | Seq() if cardinality(type_) == 1:
            return 0  # If that value is empty, the type of its elements can be too large to rank.
        case Map():
            return _rank_of_map(c, value, type_)
        case Set() | Bag() | Seq():
            return _rank_of_list(c, value, type_)
        case _:
            return 0  # The type is Nothing, so this code is unreachable.


def _rank_in(c: Context, value: Value, variant: int, base: int) -> Operand:
    assert isinstance(value.type, Union)
    if variant_cardinality(value.type.variants[variant]) == 0:
        return 0  # No value has this variant, and its other fields can be too large to rank.
    f = c.f
    total: Operand = 0
    for index, field in enumerate(value.type.variants[variant].fields):
        scaled = f.mul(total, cardinality(field.type))
        total = f.add(scaled, rank_of(c, field_of(c, value, variant, index)))
    return f.add(total, base)


def _by_variant(c: Context, value: Value, of: Callable[[int], Operand]) -> Operand:
    """Emit `of(variant)` for the variant that a union value has at run time."""
    assert isinstance(value.type, Union)
    f = c.f
    variants = value.type.variants
    tag = tag_of(c, value)
    if isinstance(tag, int):
        return of(tag)
    # Ranking a collection takes a loop, which must not run on the bits of another variant.
    result = of(0) if not contains_collection(value.type) else 0
    for variant in range(len(variants)):
        here = f.icmp("eq", tag, variant)
        if contains_collection(value.type):
            before = result
            result = f.choose(
                here,
                lambda variant=variant: of(variant),  # type: ignore[misc]
                lambda before=before: before,  # type: ignore[misc]
            )
        elif variant > 0:
            # The fields' bits can be read safely whatever the variant, so no branch is needed.
            result = f.select(here, of(variant), result)
    return result


def _rank_of_map(c: Context, value: Value, type_: Map) -> Operand:
    f = c.f
    cell = f.cell(0, "rank")
    count = cardinality(type_.value)

    def add(index: str) -> None:
        rank = rank_of(c, entry_at(c, value, index))
        f.store(f.add(f.mul(f.load(cell), count), rank), cell)

    f.loop(0, cardinality(type_.key), add)
    return f.load(cell)


def _rank_of_list(c: Context, value: Value, type_: Set | Bag | Seq) -> Operand:
    """Emit the rank of a collection, as the sum of the lists that each element passes over.

    Among the subsets of {a, b}, the b of {b} passes over the prefix {} and the two sets that begin
    with a, so the rank is 3. The table also counts elements below `least`, which cannot follow the
    prefix; their share is subtracted.
    """
    f = c.f
    lists = _Lists(c, type_)
    rank = f.cell(0, "rank")

    def add(element: Operand) -> None:
        before = f.sub(lists.before(element), lists.before(f.load(lists.least)))
        f.store(f.add(f.load(rank), f.add(before, 1)), rank)
        lists.go_on(element)

    if isinstance(type_, Set) and is_bit_set(type_):
        each_rank(c, value, add)
    else:
        f.loop(0, length_of(c, value), lambda i: add(rank_of(c, element_at(c, value, i))))
    return f.load(rank)


# --- unranking ---


def unrank(c: Context, type_: Type, index: Operand) -> Value:
    """Emit the value at position `index` among the values of a type. The index must be valid."""
    f = c.f
    if isinstance(index, int) and not 0 <= index < cardinality(type_):
        return placeholder(c, type_)  # this code is unreachable
    if isinstance(index, int) and cardinality(type_) <= _MOST_IN_TABLE:
        return constant_value(c, type_, values_of(type_)[index])
    if is_dense(type_):
        return from_code(c, type_, index)
    match type_:
        case Nothing():
            return placeholder(c, type_)
        case Option(item) if is_small(type_):
            # This needs a branch: for `none`, the item's position would be out of range.
            chosen = f.choose(
                f.icmp("eq", index, 0),
                lambda: 0,
                lambda: code_of(c, make_some(c, unrank(c, item, f.sub(index, 1)))),
            )
            return from_code(c, type_, chosen)
        case Union(_, variants) if is_small(type_):
            code: Operand = 0
            for number, base in enumerate(_bases(variants)[:-1]):
                made = _unrank_variant(c, type_, number, f.sub(index, base))
                code = f.select(f.icmp("uge", index, base), made, code)
            return from_code(c, type_, code)
        case _:
            return _looked_up(c, type_, index)


def _unrank_variant(c: Context, union: Union, number: int, index: Operand) -> Operand:
    if variant_cardinality(union.variants[number]) == 0:
        return 0
    f = c.f
    fields = list[Value]()
    for field in reversed(union.variants[number].fields):
        count = cardinality(field.type)
        fields.append(unrank(c, field.type, f.urem(index, count)))
        index = f.udiv(index, count)
    return code_of(c, make_variant(c, union, number, fields[::-1]))


def at_rank(c: Context, type_: Type, rank: Operand) -> Value:
    """Emit the value at a position among its type's values, from a table if that is faster."""
    return (unrank if is_dense(type_) else _looked_up)(c, type_, rank)


def _looked_up(c: Context, type_: Type, index: Operand) -> Value:
    """Emit the value at position `index` of a type, from a lookup table if the type is small."""
    if cardinality(type_) > _MOST_IN_TABLE:
        match type_:
            case Map():
                return _unrank_map(c, type_, index)
            case Set() | Bag() | Seq():
                return _unrank_list(c, type_, index)
            case Option() | Union() if is_small(type_):
                return unrank(c, type_, index)
            case _:
                raise Unsupported(f"a choice among values of {width(type_):,} bits")
    bits = width(type_)
    codes = _all_codes(type_)
    words = max(1, -(-bits // WORD))
    table = c.module.table(
        [code >> (WORD * i) & low_bits(WORD) for code in codes for i in range(words)] + [0]
    )
    if bits <= WORD:
        return from_code(c, type_, c.f.fetch(table, index))
    return Memory(type_, table, c.f.mul(index, words * WORD))


def _unrank_map(c: Context, type_: Map, index: Operand) -> Value:
    f = c.f
    base = new_buffer(c, type_)
    keys = cardinality(type_.key)
    count = cardinality(type_.value)
    left = f.cell(index, "left")

    def put(back: str) -> None:
        digits = f.load(left)
        key = f.sub(keys - 1, back)
        entry = unrank(c, type_.value, f.urem(digits, count))
        write_value(c, base, offset_of(c, entry_offset(type_, 0), stride_of(type_), key), entry)
        f.store(f.udiv(digits, count), left)

    f.loop(0, keys, put)
    return read_value(c, base, 0, type_)


def _unrank_list(c: Context, type_: Set | Bag | Seq, index: Operand) -> Value:
    """Emit the inverse of `_rank_of_list`.

    `left` is the part of the rank that the prefix does not account for. Each round appends the
    greatest element that passes over at most that many lists, until nothing is left.
    """
    f = c.f
    lists = _Lists(c, type_)
    base = new_buffer(c, type_)
    left = f.cell(index, "left")
    head = f.label("head")
    end = f.label("listed")
    f.begin(head)
    f.leave_unless(f.icmp("ne", f.load(left), 0), end)
    smaller = lists.before(f.load(lists.least))
    wanted = f.add(f.sub(f.load(left), 1), smaller)
    element = lists.last_within(wanted)
    if isinstance(type_, Set) and is_bit_set(type_):
        set_bit(c, base, element)
    else:
        at = f.load(lists.length)
        put_element(c, base, type_, at, unrank(c, type_.element, element))
    f.store(f.sub(wanted, lists.before(element)), left)
    lists.go_on(element)
    f.jump(head)
    f.begin(end)
    if isinstance(type_, Set) and is_bit_set(type_):
        return bits_value(c, base, type_)
    return list_of(c, base, type_, f.load(lists.length))


class _Lists:
    """A cursor over a list's prefix, which counts the lists that extend the prefix.

    length  a cell with the number of elements in the prefix
    least   a cell with the rank of the least element that may follow
    """

    def __init__(self, c: Context, type_: Set | Bag | Seq) -> None:
        f = self._f = c.f
        self._type = type_
        self._elements = cardinality(type_.element)
        self._longest = self._elements if type_.bound is None else type_.bound
        if isinstance(type_, Set):
            self._longest = min(self._longest, self._elements)
        self._table = c.module.table(_smaller(type_, self._elements, self._longest))
        self.length = f.cell(0, "length")
        self.least = f.cell(0, "least")

    def before(self, element: Operand) -> Operand:
        """Emit the number of lists that continue the prefix with a rank below `element`."""
        f = self._f
        row = f.mul(f.load(self.length), self._elements + 1)
        return f.fetch(self._table, f.add(row, element))

    def last_within(self, most: Operand) -> Operand:
        """Emit the greatest element rank for which `before` is at most `most`, by binary search."""
        f = self._f
        result: Operand = 0
        for power in reversed(range(self._elements.bit_length())):
            further = f.add(result, 1 << power)
            further = f.select(f.icmp("ugt", further, self._elements), self._elements, further)
            result = f.select(f.icmp("ule", self.before(further), most), further, result)
        return result

    def go_on(self, element: Operand) -> None:
        """Emit code that extends the prefix by the element with this rank."""
        f = self._f
        f.store(f.add(f.load(self.length), 1), self.length)
        if isinstance(self._type, Bag):
            f.store(element, self.least)
        elif isinstance(self._type, Set):
            f.store(f.add(element, 1), self.least)


@lru_cache(maxsize=256)
def _smaller(type_: Set | Bag | Seq, elements: int, longest: int) -> tuple[int, ...]:
    """Build the table for `_Lists.before`: one row per prefix length, one column per element.

    A last column has the row's total. For the subsets of {a, b} the rows are (0, 2, 3) and (0, 1,
    2): two sets begin with a, and one with b. The rows are built from the last to the first.
    """
    rows: list[int] = []
    # For each rank, the number of possible tails that use no element of a lower rank.
    tails = [1] * (elements + 1)
    for _ in range(longest):
        match type_:
            case Set():
                goes_on = tails[1:]
            case Bag():
                goes_on = tails[:-1]
            case Seq():
                goes_on = tails[:1] * elements
            case _:
                assert_never(type_)
        row = list(accumulate(goes_on, initial=0))
        tails = [1 + row[-1] - smaller for smaller in row]
        rows = row + rows
    return tuple(rows) or (0,)


def _bases(variants: tuple[Variant, ...]) -> list[int]:
    """Return the rank of each variant's first value, followed by the total number of values."""
    return list(accumulate(map(variant_cardinality, variants), initial=0))


@lru_cache(maxsize=64)
def _all_codes(type_: Type) -> tuple[int, ...]:
    return tuple(pack(type_, value) for value in values_of(type_))
