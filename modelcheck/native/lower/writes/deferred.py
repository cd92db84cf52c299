"""Updates that are deferred to the end of the step, since they may conflict."""

from __future__ import annotations

from typing import Any, Literal, TypeAlias

from attrs import evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.model.statements import Place
from modelcheck.model.types import Type
from modelcheck.native.ir import Flag, Operand
from modelcheck.native.lower.bits import Cells
from modelcheck.native.lower.context import Context
from modelcheck.native.lower.scope import Value

Operator: TypeAlias = Literal[":=", "+=", "-="]


@frozen
class Field:
    """Into a record, or into a union whose form has a field of that name and type."""

    name: str
    type: Type


@frozen(eq=False)
class Update:
    """An update: whether it is executed, and with what.

    order  greater than that of any update before it
    span   where it stands, or one of several places
    keys   of its path: the value of each key or index, or the field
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
    """An update with all that it needs in cells, since it may not be executed.

    executed  a cell: whether it was
    slot      a cell, or the slot if it is known
    """

    write: Update
    executed: str
    member: Cells | None
    slot: str | int | None
    keys: tuple[Cells | Field, ...]
    value: Cells

    @classmethod
    def put(cls, c: Context, write: Update) -> Deferred:
        """The update is executed."""
        f = c.f

        def keep(value: Value) -> Cells:
            kept = Cells(c, value.type)
            kept.put(value)
            return kept

        slot = write.slot
        if isinstance(slot, str):
            slot = f.alloca(hint="slot")
            f.store(write.slot or 0, slot)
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

    def taken_up(self, c: Context) -> Update:
        """The update, at the end of the step."""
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
