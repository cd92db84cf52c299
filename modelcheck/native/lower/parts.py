"""Taking values apart and putting them together by their type: unions, options, lists, maps."""

from __future__ import annotations

from collections.abc import Callable

from modelcheck.model.types import (
    Bag,
    Map,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Type,
    Union,
)
from modelcheck.native.ir import Flag, Operand
from modelcheck.native.layout import (
    WORD,
    capacity,
    element_offset,
    entry_offset,
    field_offsets,
    is_dense,
    is_small,
    length_offset,
    length_width,
    part,
    tag_offset,
    tag_width,
    width,
)
from modelcheck.native.lower.bits import Bits, Memory, Value, Word
from modelcheck.native.record import words_of


class Parts(Bits):
    """Parts of values."""

    # --- unions, options ---

    def tag(self, value: Value) -> Operand:
        """The number of a union value's form."""
        assert isinstance(value.type, Union)
        bits = tag_width(value.type)
        if is_dense(value.type):
            return self.code(value)
        return self._cut_bits(value, tag_offset(value.type), bits)

    def _cut_bits(self, value: Value, offset: int, bits: int) -> Operand:
        if isinstance(value, Memory):
            return self.read_bits(value.base, self.f.add(value.offset, offset), bits)
        return self.f.mask(self.f.lshr(self.code(value), offset), bits) if bits else 0

    def field(self, value: Value, form: int, index: int) -> Value:
        """A field of a union value that is known to have the form."""
        assert isinstance(value.type, Union)
        offset = field_offsets(value.type, form)[index]
        return self.cut(value, offset, value.type.forms[form].fields[index].type)

    def make(self, union: Union, form: int, fields: list[Value]) -> Value:
        """A union value; the fields have the types of the form's."""
        if is_dense(union):
            return Word(union, form)
        offsets = field_offsets(union, form)
        number = Word(Range(0, len(union.forms) - 1), form)
        return self.build(union, [(tag_offset(union), number), *zip(offsets, fields, strict=True)])

    def is_present(self, value: Value) -> Flag:
        """Whether an option has an item."""
        assert isinstance(value.type, Option)
        if is_dense(value.type):
            return self.f.icmp("ne", self.code(value), 0)
        whole = width(value.type)
        return self.f.icmp("ne", self._cut_bits(value, part(whole, 0, 1), 1), 0)

    def item(self, value: Value) -> Value:
        """The item of an option that has one."""
        assert isinstance(value.type, Option)
        item = value.type.item
        if isinstance(item, Nothing):
            return Word(item, 0)
        if is_dense(value.type):
            return self.from_code(item, self.f.sub(self.code(value), 1))
        return self.cut(value, part(width(value.type), 1, width(item)), item)

    def present(self, item: Value) -> Value:
        """An option with an item."""
        type_ = Option(item.type)
        if is_dense(type_):
            return Word(type_, self.f.add(self.code(item), 1))
        whole, bits = width(type_), width(item.type)
        one = Word(Range(0, 1), 1)
        return self.build(type_, [(part(whole, 0, 1), one), (part(whole, 1, bits), item)])

    def absent(self, type_: Option) -> Value:
        """`none`"""
        return self.zero_of(type_)

    def zero_of(self, type_: Type) -> Value:
        """The value whose bits are all zero."""
        if is_small(type_):
            return self.from_code(type_, 0)
        return Memory(type_, self.constant_bits(0, width(type_)), 0)

    # --- lists: length and elements ---

    def length(self, value: Value) -> Operand:
        """How many elements a list of them has."""
        assert isinstance(value.type, Set | Bag | Seq)
        return self._cut_bits(value, length_offset(value.type), length_width(value.type))

    def element(self, value: Value, index: Operand) -> Value:
        """An element of a list, from 0; the index must be inside its capacity."""
        f, type_ = self.f, value.type
        assert isinstance(type_, Set | Bag | Seq)
        if capacity(type_) == 0:
            return self.nothing(type_.element)
        if isinstance(index, int):
            return self.cut(value, element_offset(type_, index), type_.element)
        first, bits = element_offset(type_, 0), width(type_.element)
        step = f.mul(index, bits)
        back = width(type_) <= WORD
        at = f.sub(first, step) if back else f.add(first, step)
        return self.cut(value, at, type_.element)

    def entry(self, value: Value, index: Operand) -> Value:
        """The value of a map at key number `index`."""
        f, type_ = self.f, value.type
        assert isinstance(type_, Map)
        if isinstance(index, int):
            return self.cut(value, entry_offset(type_, index), type_.value)
        first, bits = entry_offset(type_, 0), width(type_.value)
        step = f.mul(index, bits)
        at = f.sub(first, step) if width(type_) <= WORD else f.add(first, step)
        return self.cut(value, at, type_.value)

    # --- to be written out: lists and bit sets ---

    def put_element(self, base: str, to: Set | Bag | Seq, index: Operand, element: Value) -> None:
        """Element `index` into room that is zero there."""
        f, bits = self.f, width(to.element)
        if isinstance(index, int):
            self.write(base, element_offset(to, index), element)
            return
        step = f.mul(index, bits)
        first = element_offset(to, 0)
        at = f.sub(first, step) if width(to) <= WORD else f.add(first, step)
        self.write(base, at, element)

    def list_of(self, base: str, to: Set | Bag | Seq, length: Operand) -> Value:
        """The list whose elements have been put into a buffer."""
        self.write_bits(base, length_offset(to), length_width(to), length)
        return self.read(base, 0, to)

    def set_bit(self, base: str, index: Operand) -> None:
        """Bit `index` to one."""
        f = self.f
        pointer = f.word(base, f.lshr(index, 6))
        f.store(f.or_(f.load(pointer), f.shl(1, f.and_(index, 63))), pointer)

    def bits_value(self, base: str, to: Set) -> Value:
        """The set whose bits have been put into a buffer."""
        return self.read(base, 0, to)

    def word_of(self, value: Value, index: Operand) -> Operand:
        """Word `index` of a bit set."""
        if isinstance(value, Word):
            return value.operand
        return self.word_at(value.base, value.offset, width(value.type), index)

    def bit_count(self, value: Value) -> Operand:
        """How many elements a bit set has."""
        f = self.f
        return self.over_words(
            words_of(value.type), 0, lambda i, n: f.add(n, f.popcount(self.word_of(value, i)))
        )

    def each_rank(self, value: Value, body: Callable[[Operand], None]) -> None:
        """The ranks of a bit set's elements, ascending."""
        f, words = self.f, words_of(value.type)

        def ranks(index: Operand) -> None:
            self._each_bit(self.word_of(value, index), f.shl(index, 6), body)

        if words == 1:
            ranks(0)
        else:
            f.loop(0, words, ranks)

    def _each_bit(self, word: Operand, base: Operand, body: Callable[[Operand], None]) -> None:
        f = self.f
        if word == 0:
            return
        cell = f.alloca(hint="left")
        f.store(word, cell)
        head, inside, end = f.label("head"), f.label("bit"), f.label("done")
        f.begin(head)
        left = f.load(cell)
        f.branch(f.icmp("ne", left, 0), inside, end)
        f.begin(inside)
        f.store(f.and_(left, f.sub(left, 1)), cell)
        body(f.add(f.lowest_bit(left), base))
        f.jump(head)
        f.begin(end)
