"""Represents updates, including those deferred to the end of the step because they may conflict.

Whether `m[i] := 1` and `m[j] := 2` conflict is known only when both have been evaluated, and either
may be inside an `if`. So each saves its operands and an "executed" flag in stack cells, and the
code at the end of the step loads them again.
"""

from __future__ import annotations

from functools import partial
from typing import Any, Literal, TypeAlias

from attrs import evolve

from modelcheck.core.model.statements import Place
from modelcheck.core.model.types import Type
from modelcheck.engines.native.ir import Flag, Operand
from modelcheck.engines.native.lower.bits import Cells
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.scope import Value
from modelcheck.support.lazy_attrs import frozen

Operator: TypeAlias = Literal[":=", "+=", "-="]


@frozen
class Field:
    """A step in an update's path that selects a record or variant field by name and type."""

    name: str
    type: Type


@frozen(eq=False)
class Update:
    """One `:=`, `+=` or `-=` in generated code, with its target's keys and its value evaluated.

    order     a sequence number, greater than that of any earlier update
    span      its source location, or a `OneOf` if that is selected at run time
    executed  true at run time if the update is executed
    member    the group member whose variable is written, if any
    slot      that member's position in the group
    keys      for each step of its path, the value of the key or index, or the field
    """

    order: Operand
    operator: Operator
    place: Place
    span: Any
    executed: Flag
    member: Value | None
    slot: Operand | None
    keys: tuple[Value | Field, ...]
    value: Value


@frozen(eq=False)
class Deferred:
    """An update saved in stack cells, to be applied at the end of the step if it was executed.

    executed  a cell that is nonzero if the update was executed
    slot      a cell with the member's position, or the position itself if it is constant
    """

    write: Update
    executed: str
    member: Cells | None
    slot: str | int | None
    keys: tuple[Cells | Field, ...]
    value: Cells

    @classmethod
    def put(cls, c: Context, write: Update) -> Deferred:
        """Emit code that saves an update's operands in stack cells, and marks it as executed."""
        f = c.f
        keep = partial(Cells.holding, c)
        slot = f.cell(write.slot, "slot") if isinstance(write.slot, str) else write.slot
        waiting = cls(
            write,
            f.alloca(hint="executed"),
            None if write.member is None else keep(write.member),
            slot,
            tuple(key if isinstance(key, Field) else keep(key) for key in write.keys),
            keep(write.value),
        )
        f.store(1, waiting.executed)
        return waiting

    def loaded(self, c: Context) -> Update:
        """Emit code that loads the saved update back from its cells, at the end of the step."""
        f = c.f

        def taken(cell: Cells | Field) -> Value | Field:
            return cell if isinstance(cell, Field) else cell.get()

        return evolve(
            self.write,
            executed=f.icmp("ne", f.load(self.executed), 0),
            member=None if self.member is None else self.member.get(),
            slot=f.load(self.slot) if isinstance(self.slot, str) else self.slot,
            keys=tuple(taken(cell) for cell in self.keys),
            value=self.value.get(),
        )
