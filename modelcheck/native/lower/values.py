"""Operations on values by their type: unions, options, equality, order, and changes of type.

A value may have a narrower type than the place it goes to: `coerce` re-codes
it, and judges what does not fit, part by part in the order in which the meaning
judges.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Literal, TypeAlias, assert_never

from modelcheck.model.types import (
    INT,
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
)
from modelcheck.model.values import cardinality, misfit, values_of
from modelcheck.native.ir import Flag, Operand, signed
from modelcheck.native.layout import (
    WIDEST_BIT_SET,
    WIDEST_VALUE,
    WORD,
    Unsupported,
    capacity,
    contains_sequence,
    entry_offset,
    is_bit_set,
    is_small,
    rank,
    width,
)
from modelcheck.native.lower.bits import Memory, Value, Word
from modelcheck.native.lower.ranks import Ranks
from modelcheck.native.record import words_of

Explain: TypeAlias = "Callable[[int], tuple[Type, int]]"
"""From the number recorded where a part does not fit to the part's type, and the number that does
not fit it: for a range the value, for a capacity how many elements there are."""

Misfit: TypeAlias = 'Callable[[Literal["range", "capacity"], Operand, Explain], None]'
"""Called where a part does not fit, to write what happens then; it must end the block."""


WRITTEN_OUT = WORD
"""A map of more keys is made in a loop. It is in memory, unless its values have no bits."""


def join(a: Type, b: Type) -> Type:
    """The least type that has the values of both."""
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
        case _:
            raise Unsupported("values of several types in one place")


def set_type(element: Type, most: int) -> Set:
    """The type of a set that comes about in a term and has at most so many elements.

    It has a bit for each value there is, unless they are many and a list is shorter.
    """
    listed, count = most * width(element), cardinality(element)
    if count <= max(WIDEST_BIT_SET, min(listed, WIDEST_VALUE)):
        return Set(element)
    if listed > WIDEST_VALUE:
        raise Unsupported(f"a set of more than {WIDEST_VALUE:,} bits")
    return Set(element, most)


class Values(Ranks):
    """Making, asking and converting values."""

    # --- equality, order ---

    def equal(self, a: Value, b: Value) -> Flag:
        """Whether two values, whose types have a join, are equal."""
        f = self.f
        if isinstance(a.type, Int | Range) and isinstance(b.type, Int | Range):
            assert isinstance(a, Word) and isinstance(b, Word)
            return f.icmp("eq", a.operand, b.operand)
        if a.type != b.type:
            wanted = join(a.type, b.type)
            a, b = self.retype(a, wanted), self.retype(b, wanted)
        if isinstance(a.type, Nothing):
            return True
        if isinstance(a, Word) or isinstance(b, Word):
            if isinstance(a.type, Bool):
                return f.not_(self.differ(a, b))
            return f.icmp("eq", self.code(a), self.code(b))
        return self.equal_bits(a, b, width(a.type))

    def differ(self, a: Value, b: Value) -> Flag:
        assert isinstance(a, Word) and isinstance(b, Word)
        if isinstance(a.flag, bool) and isinstance(b.flag, bool):
            return a.flag != b.flag
        if isinstance(a.flag, bool):
            a, b = b, a
        if isinstance(b.flag, bool):
            return self.f.not_(a.flag) if b.flag else a.flag
        return self.f.value(f"xor i1 {a.flag}, {b.flag}", "c")

    def equal_bits(self, a: Memory, b: Memory, bits: int) -> Flag:
        """Whether two places hold the same bits."""
        f = self.f
        if a.base == b.base and a.offset == b.offset:
            return True

        def compare(index: Operand, different: Operand) -> Operand:
            x = self.word_at(a.base, a.offset, bits, index)
            return f.or_(different, f.xor(x, self.word_at(b.base, b.offset, bits, index)))

        return f.icmp("eq", self.over_words(-(-bits // WORD), 0, compare), 0)

    def before(self, a: Value, b: Value) -> Flag:
        """Whether the one value precedes the other, of the same type, in canonical order."""
        f, type_ = self.f, a.type
        if isinstance(type_, Int | Range):
            assert isinstance(a, Word) and isinstance(b, Word)
            return f.icmp("slt", a.operand, b.operand)
        if is_small(type_) and not contains_sequence(type_):
            return f.icmp("ult", self.code(a), self.code(b))
        match type_:
            case Option():
                return self._option_before(a, b)
            case Union():
                return self._union_before(a, b)
            case Set() if is_bit_set(type_):
                return self._bit_set_before(a, b)
            case Seq() | Set() | Bag():
                return self._list_before(a, b)
            case Map():
                return self._map_before(a, b, type_)
            case _:
                raise AssertionError(type_)

    def _option_before(self, a: Value, b: Value) -> Flag:
        f = self.f
        left, right = f.widen(self.is_present(a)), f.widen(self.is_present(b))
        both = f.icmp("eq", f.and_(left, right), 1)
        inner = f.choose(
            both,
            lambda: f.widen(self.before(self.item(a), self.item(b))),
            lambda: f.widen(f.icmp("ult", left, right)),
        )
        return self.f.truth(inner)

    def _union_before(self, a: Value, b: Value) -> Flag:
        assert isinstance(a.type, Union)
        f, tag, other = self.f, self.tag(a), self.tag(b)
        result = f.widen(f.icmp("ult", tag, other))
        same = f.icmp("eq", tag, other)
        for number, form in enumerate(a.type.forms):
            if not form.fields:
                continue

            def fields(number: int = number, count: int = len(form.fields)) -> Operand:
                parts = [(self.field(a, number, i), self.field(b, number, i)) for i in range(count)]
                return self._lexicographic(parts)

            here = f.both(same, f.icmp("eq", tag, number))
            before = result
            result = f.choose(here, fields, lambda before=before: before)  # type: ignore[misc]
        return self.f.truth(result)

    def _lexicographic(self, parts: list[tuple[Value, Value]]) -> Operand:
        f = self.f
        (x, y), rest = parts[0], parts[1:]
        first = f.widen(self.before(x, y))
        if not rest:
            return first
        return f.choose(self.equal(x, y), lambda: self._lexicographic(rest), lambda: first)

    def _bit_set_before(self, a: Value, b: Value) -> Flag:
        """The one with the least member that the other lacks, unless the other ends there."""
        f, words = self.f, words_of(a.type)

        def first(index: Operand, found: Operand) -> Operand:
            index = f.sub(words - 1, index)
            return f.select(
                f.icmp("ne", self.word_of(a, index), self.word_of(b, index)), index, found
            )

        at = self.over_words(words, 0, first)
        left, right = self.word_of(a, at), self.word_of(b, at)
        different = f.xor(left, right)
        least = f.and_(different, f.sub(0, different))
        has = f.icmp("ne", f.and_(left, least), 0)

        def greater(index: Operand, found: Operand) -> Operand:
            word = f.select(has, self.word_of(b, index), self.word_of(a, index))
            return f.or_(found, f.select(f.icmp("sgt", index, at), word, 0))

        above = f.and_(f.select(has, right, left), f.sub(0, f.shl(least, 1)))
        goes_on = f.icmp("ne", self.over_words(words, above, greater), 0)
        before = f.icmp("eq", f.widen(has), f.widen(goes_on))
        return f.both(f.icmp("ne", different, 0), before)

    def _list_before(self, a: Value, b: Value) -> Flag:
        f, left, right = self.f, self.length(a), self.length(b)
        shorter = f.icmp("slt", left, right)

        def elements(index: Operand) -> tuple[Value, Value]:
            return self.element(a, index), self.element(b, index)

        return self._parts_before(f.select(shorter, left, right), elements, shorter)

    def _map_before(self, a: Value, b: Value, type_: Map) -> Flag:
        def entries(index: Operand) -> tuple[Value, Value]:
            return self.entry(a, index), self.entry(b, index)

        return self._parts_before(cardinality(type_.key), entries, False)

    def _parts_before(
        self, count: Operand, parts: Callable[[Operand], tuple[Value, Value]], equal: Flag
    ) -> Flag:
        """What the first two parts say that differ; `equal` if none do."""
        f = self.f
        cell, end = f.alloca(hint="before"), f.label("before")

        def compare(index: str) -> None:
            x, y = parts(index)
            further = f.label("further")
            f.store(f.widen(self.before(x, y)), cell)
            f.branch(self.equal(x, y), further, end)
            f.begin(further)

        f.loop(0, count, compare)
        f.store(f.widen(equal), cell)
        f.begin(end)
        return f.truth(f.load(cell))

    # --- changes of type ---

    def retype(self, value: Value, to: Type) -> Value:
        """The value in a type that is known to have it."""

        def never(kind: str, number: Operand, explain: Explain) -> None:
            self.f.unreachable()

        return self.coerce(value, to, never)

    def coerce(self, value: Value, to: Type, misfit: Misfit) -> Value:
        """The value in another type of the same form; `misfit` writes what else happens."""
        if value.type == to or isinstance(to, Int):
            return value
        if isinstance(value.type, Nothing):
            return self.nothing(to)
        match to:
            case Range():
                return self._to_range(value, to, misfit)
            case Option():
                return self._to_option(value, to, misfit)
            case Set():
                return self._to_set(value, to, misfit)
            case Bag() | Seq():
                return self._to_list(value, to, misfit)
            case Map():
                return self._to_map(value, to, misfit)
            case Union():
                return self._to_union(value, to, misfit)
            case Bool() | Sort() | Int() | Nothing():
                return value
            case _:
                assert_never(to)

    def _to_range(self, value: Value, to: Range, misfit: Misfit) -> Value:
        assert isinstance(value, Word)
        f, low, high, number = self.f, to.low, to.high, value.operand
        source = value.type
        if isinstance(source, Range) and low <= source.low and source.high <= high:
            return Word(to, number)
        outside = f.icmp("ugt", f.sub(number, low), high - low) if low <= high else True
        self.otherwise(outside, lambda: misfit("range", number, lambda n: (to, n)))
        return Word(to, number)

    def otherwise(self, wrong: Flag, happens: Callable[[], None]) -> None:
        """Go on if not `wrong`; else what `happens`, which ends its block."""
        f = self.f
        bad, good = f.label("bad"), f.label("good")
        f.branch(wrong, bad, good)
        f.begin(bad)
        if f.reachable:
            happens()
        f.begin(good)

    def _to_option(self, value: Value, to: Option, misfit: Misfit) -> Value:
        source = value.type
        assert isinstance(source, Option)
        if isinstance(source.item, Nothing):
            return self.absent(to)
        f, arms = self.f, list[tuple[Value, str]]()
        yes, no, end = f.label("some"), f.label("none"), f.label("option")
        f.branch(self.is_present(value), yes, no)
        f.begin(yes)
        converted = self.present(self.coerce(self.item(value), to.item, misfit))
        self._arm(arms, converted, end)
        f.begin(no)
        self._arm(arms, self.absent(to), end)
        f.begin(end)
        return self.phi(to, arms)

    def _arm(self, arms: list[tuple[Value, str]], value: Value, end: str) -> None:
        if self.f.reachable:
            arms.append((value, self.f.block))
        self.f.jump(end)

    def _to_union(self, value: Value, to: Union, misfit: Misfit) -> Value:
        source = value.type
        assert isinstance(source, Union)
        f, arms, end = self.f, list[tuple[Value, str]](), self.f.label("union")
        tag = self.tag(value)
        for number, form in enumerate(to.forms):
            here, other = f.label("form"), f.label("other")
            f.branch(f.icmp("eq", tag, number), here, other)
            f.begin(here)
            fields = [
                self.coerce(self.field(value, number, i), field.type, misfit)
                for i, field in enumerate(form.fields)
            ]
            self._arm(arms, self.make(to, number, fields), end)
            f.begin(other)
        f.unreachable()
        f.begin(end)
        return self.phi(to, arms)

    def _to_map(self, value: Value, to: Map, misfit: Misfit) -> Value:
        return self.map_of(to, lambda i: self.coerce(self.entry(value, i), to.value, misfit))

    def map_of(self, to: Map, entry: Callable[[Operand], Value]) -> Value:
        """A map of what is at each key number."""
        f, keys = self.f, cardinality(to.key)
        if keys <= WRITTEN_OUT:
            return self.build(to, [(entry_offset(to, i), entry(i)) for i in range(keys)])
        bits, base = width(to.value), self.buffer(to)

        def put(index: Operand) -> None:
            value = entry(index)
            self.write(base, f.mul(index, bits), value)

        f.loop(0, keys, put)
        return self.read(base, 0, to)

    def _to_list(self, value: Value, to: Bag | Seq, misfit: Misfit) -> Value:
        """Elements in their order, which a change of type does not touch; then the length."""
        f, source = self.f, value.type
        assert isinstance(source, Bag | Seq)
        length, most, room = self.length(value), capacity(source), capacity(to)
        base = self.buffer(to)

        def put(i: str) -> None:
            element = self.coerce(self.element(value, i), to.element, misfit)
            fits = f.icmp("slt", i, room)
            f.when(fits, lambda: self.put_element(base, to, i, element))

        f.loop(0, length, put)
        if most > room:
            self._judge_length(length, to, misfit)
        return self.list_of(base, to, length)

    def _to_set(self, value: Value, to: Set, misfit: Misfit) -> Value:
        source = value.type
        assert isinstance(source, Set)
        if is_bit_set(source) and is_bit_set(to):
            return self._bits_to_bits(value, source, to, misfit)
        f = self.f
        if is_bit_set(to):
            words = self.buffer(to)

            def add(i: str) -> None:
                element = self.coerce(self.element(value, i), to.element, misfit)
                self.set_bit(words, self.rank_of(element))

            f.loop(0, self.length(value), add)
            return self.judge_size(self.bits_value(words, to), to, misfit)
        base = self.buffer(to)
        count = f.alloca(hint="count")
        f.store(0, count)
        room = capacity(to)

        def put(element: Value) -> None:
            fitting = self.coerce(element, to.element, misfit)
            at = f.load(count)
            f.when(f.icmp("slt", at, room), lambda: self.put_element(base, to, at, fitting))
            f.store(f.add(at, 1), count)

        self.each_element(value, put)
        length = f.load(count)
        self._judge_length(length, to, misfit)
        return self.list_of(base, to, length)

    def _judge_length(self, length: Operand, to: Set | Bag | Seq, misfit: Misfit) -> None:
        self.otherwise(
            self.f.icmp("sgt", length, capacity(to)),
            lambda: misfit("capacity", length, lambda n: (to, n)),
        )

    def _bits_to_bits(self, value: Value, source: Set, to: Set, misfit: Misfit) -> Value:
        if source.element != to.element:
            value = self._move_bits(value, source, to, misfit)
        elif isinstance(value, Word):
            value = Word(to, value.code)
        else:
            value = Memory(to, value.base, value.offset)
        if to.bound is not None and (source.bound is None or source.bound > to.bound):
            return self.judge_size(value, to, misfit)
        return value

    def _move_bits(self, value: Value, source: Set, to: Set, fails: Misfit) -> Value:
        """Each element's bit to its rank in the other type."""
        if isinstance(value, Word) and is_small(to):
            moved = self._shift_bits(value, source, to, fails)
            if moved is not None:
                return moved
        words = self.buffer(to)

        def move(index: Operand) -> None:
            element = self.coerce(self.unrank(source.element, index), to.element, fails)
            self.set_bit(words, self.rank_of(element))

        self.each_rank(value, move)
        return self.bits_value(words, to)

    def _shift_bits(self, value: Word, source: Set, to: Set, fails: Misfit) -> Value | None:
        """The same at once, if all ranks differ by one number."""
        f = self.f
        members = values_of(source.element)
        misfits = {i: misfit(to.element, member) for i, member in enumerate(members)}
        wrong = {i: found for i, found in misfits.items() if found is not None}
        moves = {rank(to.element, m) - i for i, m in enumerate(members) if i not in wrong}
        if len(moves) != 1 or any(kind != "range" for kind, _, _ in wrong.values()):
            return None

        def explain(index: int) -> tuple[Type, int]:
            _, type_, number = wrong[index]
            assert isinstance(number, int)
            return type_, number

        bad = f.and_(value.operand, signed(sum(1 << i for i in wrong)))
        self.otherwise(f.icmp("ne", bad, 0), lambda: fails("range", f.lowest_bit(bad), explain))
        by = moves.pop()
        moved = f.shl(value.operand, by) if by >= 0 else f.lshr(value.operand, -by)
        return Word(to, moved)

    def judge_size(self, value: Value, to: Set, misfit: Misfit) -> Value:
        """A bit set whose bound may be exceeded."""
        count = cardinality(to.element)
        if to.bound is None or to.bound >= count:
            return value
        size, bound = self.bit_count(value), to.bound
        self.otherwise(
            self.f.icmp("sgt", size, bound),
            lambda: misfit("capacity", size, lambda n: (to, n)),
        )
        return value

    def each_element(self, value: Value, body: Callable[[Value], None]) -> None:
        """The elements of a set, ascending."""
        assert isinstance(value.type, Set | Bag | Seq)
        element = value.type.element
        if isinstance(value.type, Set) and is_bit_set(value.type):
            self.each_rank(value, lambda i: body(self.unrank(element, i)))
        else:
            self.f.loop(0, self.length(value), lambda i: body(self.element(value, i)))
