"""Doing updates: their places found, their values judged, written into the successor."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Literal

from modelcheck.model.error_text import (
    misfit_clause,
)
from modelcheck.model.types import (
    INT,
    Bag,
    Int,
    Range,
    Seq,
    Set,
    Type,
)
from modelcheck.native.ir import Flag, Operand, constant
from modelcheck.native.layout import (
    capacity,
    length_offset,
    length_width,
)
from modelcheck.native.lower.bits import Memory, Value, Word
from modelcheck.native.lower.collections import most_of
from modelcheck.native.lower.meeting import Meeting
from modelcheck.native.lower.places import Step, Target
from modelcheck.native.lower.values import Explain, join
from modelcheck.native.lower.waiting import Gathered


class Putting(Meeting):
    """The code that writes into the successor."""

    def do(self, write: Gathered, group: Sequence[Gathered], step: Step) -> None:
        """One update, its place resolved, its value judged."""
        f = self.f
        end = f.label("written")
        target = self._resolve(write, step, end)
        if target is not None and f.reachable:
            self.put(write, target, group, [True] * len(group), step, end)
        f.begin(end)

    def put(
        self,
        write: Gathered,
        target: Target,
        group: Sequence[Gathered],
        taking_part: Sequence[Flag],
        step: Step,
        end: str,
    ) -> None:
        """What all updates of a group make of their one place; a misfit is noted, then to `end`."""
        parts = self._name_parts(write)

        def misfit(kind: Literal["range", "capacity"], number: Operand, explain: Explain) -> None:
            def describe(shown: Sequence[Any]) -> str:
                part, found = explain(shown[0])
                what = f"`{self._place_name(write, shown[1:])}`"
                return misfit_clause(kind, what, "would become", target.type, part, found)

            shown = [Word(INT, number), *parts]
            self._note(write.order, kind, describe, write.span, shown, step)
            self.f.jump(end)

        if write.operator == ":=":
            fitting = self.coerce(write.value, target.type, misfit)
            self.write(step.out, target.offset, fitting)
            return
        if isinstance(target.type, Seq):
            self._append(target.type, target.offset, group, taking_part, step, misfit)
            return
        old = self.read(step.out, target.offset, target.type)
        new = self._changed(target.type, old, group, taking_part)
        self.write(step.out, target.offset, self.coerce(new, target.type, misfit))

    def _changed(
        self, type_: Type, old: Value, group: Sequence[Gathered], taking_part: Sequence[Flag]
    ) -> Value:
        pairs = [(w, self._masked(p, w.value)) for w, p in zip(group, taking_part, strict=True)]
        added = [value for w, value in pairs if w.operator == "+="]
        removed = [value for w, value in pairs if w.operator == "-="]
        match type_:
            case Range() | Int():
                return self._summed(old, added, removed)
            case Set():
                new = old
                for value in removed:
                    new = self.combine("minus", new, value)
                for value in added:
                    new = self.combine("union", new, value)
                return new
            case Bag():
                element = type_.element
                room = capacity(type_)
                for value in added:
                    assert isinstance(value.type, Bag)
                    element = join(element, value.type.element)
                    room += most_of(value.type)
                return self.bag_change(Bag(element, room), old, removed, added)
            case _:
                raise AssertionError(type_)

    def _summed(self, old: Value, added: list[Value], removed: list[Value]) -> Value:
        f = self.f
        assert isinstance(old, Word)
        total = old.operand
        for value in added:
            assert isinstance(value, Word)
            total = f.add(total, value.operand)
        for value in removed:
            assert isinstance(value, Word)
            total = f.sub(total, value.operand)
        return Word(INT, total)

    def _masked(self, condition: Flag, value: Value) -> Value:
        """The value if the condition holds, else nothing that would change anything."""
        f = self.f
        if condition is True:
            return value
        if isinstance(value.type, Int | Range) and isinstance(value, Word):
            return Word(INT, f.select(condition, value.operand, 0))
        if isinstance(value, Word):
            return Word(value.type, f.select(condition, value.operand, 0))
        zero = self.zero_of(value.type)
        assert isinstance(zero, Memory)
        if not f.reachable:
            return value
        base = f.value(
            f"select i1 {constant(condition)}, ptr {value.base}, ptr {zero.base}", "base"
        )
        return Memory(value.type, base, f.select(condition, value.offset, 0))

    def _append(
        self,
        type_: Seq,
        offset: Operand,
        group: Sequence[Gathered],
        taking_part: Sequence[Flag],
        step: Step,
        misfit: Any,
    ) -> None:
        """The one element that is appended, in place."""
        f = self.f
        for write, takes_part in zip(group, taking_part, strict=True):

            def append(write: Gathered = write) -> None:
                sequence = self.read(step.out, offset, type_)
                length = self.length(sequence)
                element = self.coerce(write.value, type_.element, misfit)
                more = f.add(length, 1)
                self.otherwise(
                    f.icmp("sge", length, capacity(type_)),
                    lambda: misfit("capacity", more, lambda n: (type_, n)),
                )
                if not f.reachable:
                    return
                at = f.add(offset, self._step_to(type_, length))
                self.write(step.out, at, element)
                begins = f.add(offset, length_offset(type_))
                self.write_bits(step.out, begins, length_width(type_), more)

            f.when(takes_part, append)
