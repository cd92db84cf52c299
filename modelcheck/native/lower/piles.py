"""What a step adds to a place, or takes from it, put together as it goes."""

from __future__ import annotations

from modelcheck.model.types import INT, Bag, Set, Type
from modelcheck.native.ir import Operand
from modelcheck.native.layout import WORD, Unsupported, is_bit_set, width
from modelcheck.native.lower.bits import Value, Word
from modelcheck.native.lower.collections import LONGEST_LIST, Collections, set_type


class Piles:
    """A pile for each of so many places: numbers add up, sets are united, a bag keeps every
    occurrence.
    """

    def __init__(self, of: Collections, type_: Type, most: int, rows: int) -> None:
        """For values of the type, which have at most so many elements together."""
        self._of, self.type = of, _together(type_, most)
        listed = isinstance(self.type, Bag)
        listed = listed or (isinstance(self.type, Set) and not is_bit_set(self.type))
        # A list begins with a word for its length.
        self._head = int(listed)
        self.words = self._head + (1 if self.type == INT else width(self.type) // WORD + 2)
        self._base = of.f.alloca(rows * self.words, "pile")

    def _row(self, row: Operand) -> str:
        return self._of.f.word(self._base, self._of.f.mul(row, self.words))

    def empty(self, row: Operand) -> None:
        # What is behind the length of a list counts for nothing.
        self._of.zero(self._row(row), self._head or self.words)

    def put(self, value: Value, row: Operand) -> None:
        """One value more."""
        of, f, to, base = self._of, self._of.f, self.type, self._row(row)
        if self._head:
            assert isinstance(to, Set | Bag)
            room, distinct = f.word(base, 1), isinstance(to, Set)

            def insert(each: Value) -> None:
                of.insert(room, base, to, of.retype(each, to.element), distinct=distinct)

            of.each_element(value, insert)
        elif isinstance(to, Set):
            of.write(base, 0, of.retype(of.combine("union", of.bits_value(base, to), value), to))
        else:
            assert isinstance(value, Word)
            f.store(f.add(f.load(base), value.operand), base)

    def get(self, row: Operand) -> Value:
        """All of them together."""
        of, f, to, base = self._of, self._of.f, self.type, self._row(row)
        if self._head:
            assert isinstance(to, Set | Bag)
            return of.finished(f.word(base, 1), base, to)
        if isinstance(to, Set):
            return of.bits_value(base, to)
        return Word(to, f.load(base))


def _together(type_: Type, most: int) -> Type:
    """The type of values of a type together."""
    match type_:
        case Set(element):
            return set_type(element, most)
        case Bag(element):
            if most > LONGEST_LIST:
                raise Unsupported(f"a bag to which a step may add {most} values")
            return Bag(element, most)
        case _:
            return INT
