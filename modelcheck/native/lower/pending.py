"""The product of a model with one bit: whether an obligation is pending.

The bit follows from the state that is left and the one that is reached: owed before, or the
premise holds, and not the goal. All of it is known of the states of a finished search, so the
code only looks them up there: for a state, whether it is the premise, whether the goal may still
be owed there, and whether it is a target.

    void @arrive(ptr cur)      set the bit of a successor, whose bit is that of its source
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Invariant, Model, Reachable
from modelcheck.model.terms import Truth
from modelcheck.model.types import Range
from modelcheck.native.ir import Function, Operand
from modelcheck.native.layout import WORD, Entry, Layout
from modelcheck.native.lower.bits import read_bits, write_bits
from modelcheck.native.lower.context import Context
from modelcheck.native.lower.program import Program, context_of, write_program
from modelcheck.native.lower.reporting import report_event
from modelcheck.native.lower.steps import copy_state
from modelcheck.native.symmetry import Symmetry


@frozen
class SearchAddresses:
    """Addresses of what a finished search knows.

    find     a function: of `shared` and a state, the state's index
    shared   its first operand
    premise  bitmaps by index; 0: nowhere
    open     where the goal does not hold
    targets
    """

    find: int
    shared: int
    premise: int
    open: int
    targets: int


def pending_layout(layout: Layout) -> Layout:
    """The layout with a bit more, behind all others."""
    end = max((entry.offset + entry.bits for entry in layout.entries), default=0)
    owed = Entry("owed", Range(0, 1), end, 1, None)
    return Layout((*layout.entries, owed), end + 1, max(layout.words, end // WORD + 1))


def lower_pending(
    model: Model, known: SearchAddresses, level: int, symmetry: Symmetry, *, detailed: bool = False
) -> Program:
    """The code; its one property is violated in the targets. Raises Unsupported."""
    target = Invariant("owed", (Truth(True),))
    c = context_of(evolve(model, properties=(target,)), level, symmetry, detailed=detailed)
    c.layout = pending_layout(c.layout)
    offset = c.layout.entries[-1].offset

    def at(name: str) -> str:
        return c.f.value(f"load ptr, ptr {c.module.address(f'known.{name}', getattr(known, name))}")

    def index_of_state() -> str:
        """In the finished search, which does not know the bit."""
        copy = c.f.alloca(c.layout.words + 1, "base")
        copy_state(c, copy)
        write_bits(c, copy, offset, 1, 0)
        return c.f.value(f"call i64 {at('find')}(ptr {at('shared')}, ptr {copy})")

    def has(bitmap: str, index: str) -> Operand:
        return read_bits(c, at(bitmap), index, 1) if getattr(known, bitmap) else 0

    def judge(c: Context, number: int, _: Invariant | Reachable) -> None:
        pending = c.f.truth(read_bits(c, "%s", offset, 1))
        is_target = c.f.choose(pending, lambda: has("targets", index_of_state()), lambda: 0)
        c.f.when(c.f.truth(is_target), lambda: report_event(c, number))

    f = c.f = Function(c.module, "void @arrive(ptr %s)")
    index = index_of_state()
    begun = f.or_(read_bits(c, "%s", offset, 1), has("premise", index))
    write_bits(c, "%s", offset, 1, f.and_(begun, has("open", index)))
    f.ret()
    c.module.add(f)
    return write_program(c, judge)
