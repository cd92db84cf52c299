"""Values that outlive the pass of a loop, or the arm of a choice, in which they were found."""

from __future__ import annotations

from modelcheck.model.types import Bool, Type
from modelcheck.native.ir import Operand
from modelcheck.native.layout import WORD, width
from modelcheck.native.lower.bits import Bits, Value, Word


class Kept:
    """Room for values of a type, by default for one."""

    def __init__(self, bits: Bits, type_: Type, rows: int = 1) -> None:
        self._bits, self.type = bits, type_
        # Not cleared: that would happen in every pass of the loop.
        self.words = 1 if isinstance(bits.nothing(type_), Word) else width(type_) // WORD + 2
        self._base = bits.f.alloca(rows * self.words, "kept")

    def _row(self, row: Operand) -> str:
        return self._bits.f.word(self._base, self._bits.f.mul(row, self.words))

    def put(self, value: Value, row: Operand = 0) -> None:
        bits, to = self._bits, self._row(row)
        if isinstance(value, Word) and not isinstance(value.type, Bool):
            bits.f.store(value.operand, to)
        elif isinstance(value, Word):
            bits.f.store(bits.f.widen(value.flag), to)
        else:
            bits.write(to, 0, value)

    def get(self, row: Operand = 0) -> Value:
        bits, type_, base = self._bits, self.type, self._row(row)
        empty = bits.nothing(type_)
        if not isinstance(empty, Word):
            return bits.read(base, 0, type_)
        code = bits.f.load(base)
        return Word(type_, bits.f.truth(code) if isinstance(type_, Bool) else code)
