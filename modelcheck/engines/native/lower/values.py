"""Emits equality, ordering and type conversion of lowered values.

A value may have a different type than the place it is written to. `coerce` re-encodes it and checks
its bounds, component by component, in the same order as the reference engine.

The *canonical order* is lexicographic, and compares sets as sorted lists.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from functools import reduce
from typing import Literal, NamedTuple, TypeAlias, assert_never

from attrs import evolve

from modelcheck.core.model.subtypes import agree
from modelcheck.core.model.types import (
    INT,
    NOTHING,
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
from modelcheck.core.model.values import cardinality, misfit, values_of
from modelcheck.core.model.visit import walk
from modelcheck.engines.native.ir import Flag, Operand, signed
from modelcheck.engines.native.layout import (
    WIDEST_BIT_SET,
    WIDEST_VALUE,
    WORD,
    Unsupported,
    capacity,
    contains_collection,
    entry_offset,
    is_bit_set,
    is_small,
    rank,
    width,
)
from modelcheck.engines.native.lower.bits import (
    assemble,
    code_of,
    new_buffer,
    over_words,
    phi_of,
    placeholder,
    read_value,
    word_at,
    write_value,
)
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.enumeration import rank_of, unrank
from modelcheck.engines.native.lower.parts import (
    bit_count,
    bits_value,
    copy_elements,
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
    packed_alike,
    put_element,
    set_bit,
    tag_of,
    word_of,
    zero_of,
)
from modelcheck.engines.native.lower.scope import Memory, Value, Word
from modelcheck.engines.native.record import words_of


def _as_recorded(number: int) -> int:
    return number


class Exceeded(NamedTuple):
    """What a bounds check that fails has exceeded.

    type       the range or collection type
    offending  decodes the number that the code records: to the value for a range, or to the number
               of elements for a capacity
    """

    type: Type
    offending: Callable[[int], int] = _as_recorded


Misfit: TypeAlias = 'Callable[[Literal["range", "capacity"], Operand, Exceeded], None]'
"""A callback that emits the handling of a failed bounds check. It must terminate the block."""


MOST_UNROLLED_KEYS = WORD
"""A map with more keys is built in a loop. It is in memory, unless its values have no bits."""


def join(a: Type, b: Type) -> Type:
    """Return the smallest type that contains the values of both types. Raises Unsupported."""
    if a == b or isinstance(b, Nothing):
        return a
    match a, b:
        case Nothing(), _:
            return b
        case Range(), Range():
            if a.low > a.high:
                return b
            if b.low > b.high:
                return a
            return Range(min(a.low, b.low), max(a.high, b.high))
        case ((Int() | Range()), (Int() | Range())):
            return INT
        case Option(x), Option(y):
            return Option(join(x, y))
        case Set(x, m), Set(y, n):
            element = join(x, y)
            if m is not None and n is not None:
                return Set(element, max(m, n))
            sizes = (cardinality(x) if m is None else m, cardinality(y) if n is None else n)
            return set_type(element, max(sizes))
        case Bag(x, m), Bag(y, n):
            return Bag(join(x, y), None if m is None or n is None else max(m, n))
        case Seq(x, m), Seq(y, n):
            return Seq(join(x, y), None if m is None or n is None else max(m, n))
        case Map(k, x), Map(l, y) if k == l:
            return Map(k, join(x, y))
        case Union(_, variants) as union, Union(_, others) if agree(a, b):
            return evolve(
                union, variants=tuple(map(_joined_variant, variants, others, strict=False))
            )
        case _:
            raise Unsupported("values of several types in one place")


def _joined_variant(a: Variant, b: Variant) -> Variant:
    pairs = zip(a.fields, b.fields, strict=True)
    return evolve(a, fields=tuple(evolve(x, type=join(x.type, y.type)) for x, y in pairs))


def join_all(types: Iterable[Type]) -> Type:
    """Return the `join` of any number of types. Raises Unsupported."""
    first: Type = NOTHING
    return reduce(join, types, first)


def set_type(element: Type, most: int) -> Set:
    """Choose the type of a temporary set of at most `most` elements. Raises Unsupported.

    The result is a bit set, unless the element type has many values and a list is shorter.
    """
    listed = most * width(element)
    count = cardinality(element)
    if count <= max(WIDEST_BIT_SET, min(listed, WIDEST_VALUE)):
        return Set(element)
    if listed > WIDEST_VALUE:
        raise Unsupported(f"a set of more than {WIDEST_VALUE:,} bits")
    return Set(element, most)


# --- equality, order ---


def are_equal(c: Context, a: Value, b: Value) -> Flag:
    """Emit a test that two values of compatible types are equal."""
    f = c.f
    if isinstance(a.type, Int | Range) and isinstance(b.type, Int | Range):
        assert isinstance(a, Word) and isinstance(b, Word)
        return f.icmp("eq", a.operand, b.operand)
    if a.type != b.type:
        wanted = join(a.type, b.type)
        a = retype(c, a, wanted)
        b = retype(c, b, wanted)
    if isinstance(a.type, Nothing):
        return True
    if isinstance(a, Word) or isinstance(b, Word):
        return f.icmp("eq", code_of(c, a), code_of(c, b))
    return equal_bits(c, a, b, width(a.type))


def equal_bits(c: Context, a: Memory, b: Memory, bits: int) -> Flag:
    """Emit a test that the first `bits` bits at two memory locations are equal."""
    f = c.f
    if a.base == b.base and a.offset == b.offset:
        return True

    def compare(index: Operand, different: Operand) -> Operand:
        x = word_at(c, a.base, a.offset, bits, index)
        return f.or_(different, f.xor(x, word_at(c, b.base, b.offset, bits, index)))

    return f.icmp("eq", over_words(c, -(-bits // WORD), 0, compare), 0)


def precedes(c: Context, a: Value, b: Value) -> Flag:
    """Emit a test that `a` is less than `b` in canonical order. Both must have the same type."""
    f = c.f
    type_ = a.type
    if isinstance(type_, Int | Range):
        assert isinstance(a, Word) and isinstance(b, Word)
        return f.icmp("slt", a.operand, b.operand)
    # The first part has the highest bits, so the packed words compare as the values do.
    if is_small(type_) and not contains_collection(type_):
        return f.icmp("ult", code_of(c, a), code_of(c, b))
    match type_:
        case Option():
            return _option_before(c, a, b)
        case Union():
            return _union_before(c, a, b)
        case Set() if is_bit_set(type_):
            return _bit_set_before(c, a, b)
        case Seq() | Set() | Bag():
            return _list_before(c, a, b)
        case Map():
            return _parts_before(c, a, b, entry_at, cardinality(type_.key), equal=False)
        case _:
            raise AssertionError(type_)


def _option_before(c: Context, a: Value, b: Value) -> Flag:
    f = c.f
    left, right = f.widen(is_present(c, a)), f.widen(is_present(c, b))
    both = f.icmp("eq", f.and_(left, right), 1)
    inner = f.choose(
        both,
        lambda: f.widen(precedes(c, item_of(c, a), item_of(c, b))),
        lambda: f.widen(f.icmp("ult", left, right)),
    )
    return c.f.truth(inner)


def _union_before(c: Context, a: Value, b: Value) -> Flag:
    """Emit a less-than of two unions: by variant, and within one variant by its fields."""
    assert isinstance(a.type, Union)
    f = c.f
    tag = tag_of(c, a)
    other = tag_of(c, b)
    result = f.widen(f.icmp("ult", tag, other))
    same = f.icmp("eq", tag, other)
    for number, variant in enumerate(a.type.variants):
        if not variant.fields:
            continue

        def fields(number: int = number, count: int = len(variant.fields)) -> Operand:
            parts = [(field_of(c, a, number, i), field_of(c, b, number, i)) for i in range(count)]
            return _lexicographic(c, parts)

        here = f.both(same, f.icmp("eq", tag, number))
        before = result
        result = f.choose(here, fields, lambda before=before: before)  # type: ignore[misc]
    return c.f.truth(result)


def _lexicographic(c: Context, parts: list[tuple[Value, Value]]) -> Operand:
    """Emit 1 if the first pair that differs is ascending, else 0. There must be a pair."""
    f = c.f
    (x, y) = parts[0]
    rest = parts[1:]
    first = f.widen(precedes(c, x, y))
    if not rest:
        return first
    return f.choose(are_equal(c, x, y), lambda: _lexicographic(c, rest), lambda: first)


def _bit_set_before(c: Context, a: Value, b: Value) -> Flag:
    """Emit a test that bit set `a` precedes `b`, comparing them as sorted lists.

    The set with the least member that the other lacks comes first, unless the other ends there.
    """
    f = c.f
    words = words_of(a.type)

    def first(index: Operand, found: Operand) -> Operand:
        index = f.sub(words - 1, index)
        return f.select(f.icmp("ne", word_of(c, a, index), word_of(c, b, index)), index, found)

    # The lowest word that differs: `over_words` folds over the indices, which `first` reverses.
    at = over_words(c, words, 0, first)
    left, right = word_of(c, a, at), word_of(c, b, at)
    different = f.xor(left, right)
    # `x & -x` is the lowest set bit: here the least element that only one of the sets has.
    least = f.and_(different, f.sub(0, different))
    has = f.icmp("ne", f.and_(left, least), 0)

    def greater(index: Operand, found: Operand) -> Operand:
        word = f.select(has, word_of(c, b, index), word_of(c, a, index))
        return f.or_(found, f.select(f.icmp("sgt", index, at), word, 0))

    # `has` is true if `a` has that element, and `goes_on` if the set without it has a greater one.
    above = f.and_(f.select(has, right, left), f.sub(0, f.shl(least, 1)))
    goes_on = f.icmp("ne", over_words(c, words, above, greater), 0)
    before = f.icmp("eq", f.widen(has), f.widen(goes_on))
    return f.both(f.icmp("ne", different, 0), before)


def _list_before(c: Context, a: Value, b: Value) -> Flag:
    f = c.f
    left = length_of(c, a)
    right = length_of(c, b)
    shorter = f.icmp("slt", left, right)
    return _parts_before(c, a, b, element_at, f.select(shorter, left, right), shorter)


def _parts_before(
    c: Context, a: Value, b: Value, part_at: Callable[..., Value], count: Operand, equal: Flag
) -> Flag:
    """Emit a lexicographic less-than over `count` pairs; the result is `equal` if none differs."""
    f = c.f
    cell = f.alloca(hint="before")
    end = f.label("before")

    def compare(index: str) -> None:
        x, y = part_at(c, a, index), part_at(c, b, index)
        f.store(f.widen(precedes(c, x, y)), cell)
        f.leave_unless(are_equal(c, x, y), end)

    f.loop(0, count, compare)
    f.store(f.widen(equal), cell)
    f.begin(end)
    return f.truth(f.load(cell))


# --- changes of type ---


def retype(c: Context, value: Value, to: Type) -> Value:
    """Emit the conversion of a value to another type that is known to contain it."""
    return coerce(c, value, to, lambda *_: c.f.unreachable())


def coerce(c: Context, value: Value, to: Type, misfit: Misfit) -> Value:
    """Emit the conversion of a value to a compatible type; `misfit` handles exceeded bounds.

    `misfit` gets the kind of error, the number to record, and what was exceeded. The code after the
    conversion runs only if the value fits. A value of type Nothing occurs only in dead code.
    """
    if value.type == to or isinstance(to, Int):
        return value
    if isinstance(value.type, Nothing):
        return placeholder(c, to)
    match to:
        case Range():
            return _to_range(c, value, to, misfit)
        case Option():
            return _to_option(c, value, to, misfit)
        case Set():
            return _to_set(c, value, to, misfit)
        case Bag() | Seq():
            return _to_list(c, value, to, misfit)
        case Map():
            item = to.value
            return map_of(c, to, lambda i: coerce(c, entry_at(c, value, i), item, misfit))
        case Union():
            return _to_union(c, value, to, misfit)
        case Nothing():  # the item type of `none` or `{}`, which no value fits
            bail_out_if(c, wrong=True, happens=lambda: misfit("range", 0, Exceeded(to)))
            return placeholder(c, to)
        case Bool() | Sort() | Int():
            return value
        case _:
            assert_never(to)


def if_fits(c: Context, value: Value, to: Type, then: Callable[[Value], Operand]) -> Operand:
    """Emit `then` applied to the value converted to type `to`, or 0 if the value does not fit."""
    f = c.f
    result = f.cell(0, "fits")
    end = f.label("fits")
    fitting = coerce(c, value, to, lambda *_: f.jump(end))
    if f.reachable:
        f.store(then(fitting), result)
    f.begin(end)
    return f.load(result)


def _to_range(c: Context, value: Value, to: Range, misfit: Misfit) -> Value:
    assert isinstance(value, Word)
    f = c.f
    low = to.low
    high = to.high
    number = value.operand
    source = value.type
    if isinstance(source, Range) and low <= source.low and source.high <= high:
        return Word(to, number)
    # A `Word` holds the number itself. The comparison is unsigned, so it tests both ends at once.
    outside = f.icmp("ugt", f.sub(number, low), high - low) if low <= high else True
    bail_out_if(c, outside, lambda: misfit("range", number, Exceeded(to)))
    return Word(to, number)


def bail_out_if(c: Context, wrong: Flag, happens: Callable[[], None]) -> None:
    """Emit a branch to the error code from `happens` if the flag `wrong` is true.

    `happens` must terminate its block. Code emitted afterwards runs if the flag is false.
    """
    f = c.f
    good = f.label("good")
    f.leave_unless(wrong, good)
    if f.reachable:
        happens()
    f.begin(good)


def _to_option(c: Context, value: Value, to: Option, misfit: Misfit) -> Value:
    source = value.type
    assert isinstance(source, Option)
    if isinstance(source.item, Nothing):
        return zero_of(c, to)
    f = c.f
    arms = list[tuple[Value, str]]()
    no = f.label("none")
    end = f.label("option")
    f.leave_unless(is_present(c, value), no)
    converted = make_some(c, coerce(c, item_of(c, value), to.item, misfit))
    f.leave_with(converted, arms, end)
    f.begin(no)
    f.leave_with(zero_of(c, to), arms, end)
    f.begin(end)
    return phi_of(c, to, arms)


def _to_union(c: Context, value: Value, to: Union, misfit: Misfit) -> Value:
    source = value.type
    assert isinstance(source, Union)
    f = c.f
    arms = list[tuple[Value, str]]()
    end = c.f.label("union")
    tag = tag_of(c, value)
    for number, variant in enumerate(to.variants):
        other = f.label("other")
        f.leave_unless(f.icmp("eq", tag, number), other)
        fields = [
            coerce(c, field_of(c, value, number, i), field.type, misfit)
            for i, field in enumerate(variant.fields)
        ]
        f.leave_with(make_variant(c, to, number, fields), arms, end)
        f.begin(other)
    f.unreachable()
    f.begin(end)
    return phi_of(c, to, arms)


def map_of(c: Context, to: Map, entry: Callable[[Operand], Value]) -> Value:
    """Emit code that builds a map whose value for the key at position i is `entry(i)`."""
    f = c.f
    keys = cardinality(to.key)
    if keys <= MOST_UNROLLED_KEYS:
        return assemble(c, to, [(entry_offset(to, i), entry(i)) for i in range(keys)])
    bits = width(to.value)
    base = new_buffer(c, to)

    def put(index: Operand) -> None:
        value = entry(index)
        write_value(c, base, f.mul(index, bits), value)

    f.loop(0, keys, put)
    return read_value(c, base, 0, to)


def _to_list(c: Context, value: Value, to: Bag | Seq, misfit: Misfit) -> Value:
    """Emit the conversion of a bag or sequence: check its elements in order, then its length."""
    f = c.f
    source = value.type
    assert isinstance(source, Bag | Seq)
    length = length_of(c, value)
    most = capacity(source)
    target_capacity = capacity(to)
    base = new_buffer(c, to)

    def put(i: str) -> None:
        element = coerce(c, element_at(c, value, i), to.element, misfit)
        fits = f.icmp("slt", i, target_capacity)
        f.when(fits, lambda: put_element(c, base, to, i, element))

    # Elements of the same type and layout need no check, and are copied as bits.
    at_once = packed_alike(source, to)
    if not at_once:
        f.loop(0, length, put)
    if most > target_capacity:
        _check_length(c, length, to, misfit)
    if at_once:
        copy_elements(c, base, to, 0, value, 0, length)
    return list_of(c, base, to, length)


def _to_set(c: Context, value: Value, to: Set, misfit: Misfit) -> Value:
    """Emit the conversion of a set, where each side is a bit set or a list.

    Conversion keeps elements distinct and in order, so a list is built by appending. Elements
    beyond its capacity are still checked and counted, but not stored.
    """
    source = value.type
    assert isinstance(source, Set)
    if is_bit_set(source) and is_bit_set(to):
        return _bits_to_bits(c, value, source, to, misfit)
    f = c.f
    if is_bit_set(to):
        words = new_buffer(c, to)

        def add(i: str) -> None:
            element = coerce(c, element_at(c, value, i), to.element, misfit)
            set_bit(c, words, rank_of(c, element))

        f.loop(0, length_of(c, value), add)
        return check_size(c, bits_value(c, words, to), to, misfit)
    base = new_buffer(c, to)
    count = f.cell(0, "count")
    target_capacity = capacity(to)

    def put(element: Value) -> None:
        fitting = coerce(c, element, to.element, misfit)
        at = f.load(count)
        f.when(f.icmp("slt", at, target_capacity), lambda: put_element(c, base, to, at, fitting))
        f.store(f.add(at, 1), count)

    each_element(c, value, put)
    length = f.load(count)
    _check_length(c, length, to, misfit)
    return list_of(c, base, to, length)


def _check_length(c: Context, length: Operand, to: Set | Bag | Seq, misfit: Misfit) -> None:
    is_too_long = c.f.icmp("sgt", length, capacity(to))
    bail_out_if(c, is_too_long, lambda: misfit("capacity", length, Exceeded(to)))


def _bits_to_bits(c: Context, value: Value, source: Set, to: Set, misfit: Misfit) -> Value:
    if source.element != to.element:
        value = _move_bits(c, value, source, to, misfit)
    elif isinstance(value, Word):
        value = Word(to, value.code)
    else:
        value = Memory(to, value.base, value.offset)
    if to.bound is not None and (source.bound is None or source.bound > to.bound):
        return check_size(c, value, to, misfit)
    return value


def _move_bits(c: Context, value: Value, source: Set, to: Set, fails: Misfit) -> Value:
    """Emit the conversion of a bit set by moving each bit to its rank in the new element type."""
    if isinstance(value, Word) and is_small(to) and NOTHING not in walk(to):
        moved = _shift_bits(c, value, source, to, fails)
        if moved is not None:
            return moved
    words = new_buffer(c, to)

    def move(index: Operand) -> None:
        element = coerce(c, unrank(c, source.element, index), to.element, fails)
        set_bit(c, words, rank_of(c, element))

    each_rank(c, value, move)
    return bits_value(c, words, to)


def _shift_bits(c: Context, value: Word, source: Set, to: Set, fails: Misfit) -> Value | None:
    """Convert a bit set with one shift if all ranks differ by a constant; else return None."""
    f = c.f
    members = values_of(source.element)
    # By rank: None if the element fits, else the kind of error, the exceeded type and the value.
    misfits = {i: misfit(to.element, member) for i, member in enumerate(members)}
    wrong = {i: found for i, found in misfits.items() if found is not None}
    # By identity, because equal ranges may stand for different inferred bounds.
    exceeded = {id(type_): type_ for _, type_, _ in wrong.values()}
    moves = {rank(to.element, m) - i for i, m in enumerate(members) if i not in wrong}
    # The code has one place of failure, which can report only one exceeded range.
    if len(moves) != 1 or len(exceeded) > 1 or any(m[0] != "range" for m in wrong.values()):
        return None

    def offending(index: int) -> int:
        _, _, number = wrong[index]
        assert isinstance(number, int)
        return number

    def fail() -> None:
        (type_,) = exceeded.values()
        fails("range", f.lowest_bit(bad), Exceeded(type_, offending))

    bad = f.and_(value.operand, signed(sum(1 << i for i in wrong)))
    if wrong:
        bail_out_if(c, f.icmp("ne", bad, 0), fail)
    by = moves.pop()
    moved = f.shl(value.operand, by) if by >= 0 else f.lshr(value.operand, -by)
    return Word(to, moved)


def check_size(c: Context, value: Value, to: Set, misfit: Misfit) -> Value:
    """Emit a check that a bit set does not exceed the capacity of `to`, and return the set."""
    count = cardinality(to.element)
    if to.bound is None or to.bound >= count:
        return value
    size = bit_count(c, value)
    bail_out_if(c, c.f.icmp("sgt", size, to.bound), lambda: misfit("capacity", size, Exceeded(to)))
    return value


def each_element(c: Context, value: Value, body: Callable[[Value], None]) -> None:
    """Emit a loop that runs `body` for each element of a collection, in stored order."""
    assert isinstance(value.type, Set | Bag | Seq)
    element = value.type.element
    if isinstance(value.type, Set) and is_bit_set(value.type):
        each_rank(c, value, lambda i: body(unrank(c, element, i)))
    else:
        c.f.loop(0, length_of(c, value), lambda i: body(element_at(c, value, i)))


def merge_arms(c: Context, labels: Sequence[str], of: Callable[[int], Value], none: Type) -> Value:
    """Emit one block per label that computes `of(i)`, and merge the results into one value.

    The common type is known only once all blocks are emitted. So each jumps to a second block,
    which is emitted later and converts its value.

    none  the type of the placeholder that is returned if no block produces a value
    """
    f = c.f
    end = c.f.label("merged")
    arms = list[tuple[Value, str]]()
    for number, label in enumerate(labels):
        f.begin(label)
        value = of(number) if f.reachable else None
        if value is not None and f.reachable:
            arms.append((value, f.label("arm")))
            f.jump(arms[-1][1])
    if not arms:
        f.begin(end)
        return placeholder(c, none)
    type_ = join_all(value.type for value, _ in arms)
    met: list[tuple[Value, str]] = []
    for value, label in arms:
        f.begin(label)
        f.leave_with(retype(c, value, type_), met, end)
    f.begin(end)
    return phi_of(c, type_, met)
