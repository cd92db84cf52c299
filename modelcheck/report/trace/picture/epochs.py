"""Infers which numbers in a trace are epochs (such as terms or fencing tokens), to colour them.

An epoch is a number of a named range type that a guard compares, by order, with another varying
value. The range is not the key of a group, and its numbers are only copied or incremented. At least
two lanes hold an epoch, one of them a member of a group. The epoch decreases in at most one lane,
which may be the bug. 0 means no epoch.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from modelcheck.model.model import Model
from modelcheck.model.statements import Assign, Bind, Change, Guard
from modelcheck.model.terms import Arithmetic, Compare, Count, Get, Name, Read, Sum
from modelcheck.model.types import Option, Range, Type, Union
from modelcheck.model.values import State, Value
from modelcheck.model.variables import Variable
from modelcheck.model.visit import walk
from modelcheck.report.trace.cells import Lane


def epochs_of(
    model: Model, lanes: Sequence[Lane], states: Sequence[State]
) -> tuple[str | None, list[dict[str, int]]]:
    """Return the name of the trace's epoch type, or None, and each state's epochs by lane."""
    members = [lane for lane in lanes if lane.slots[0].member is not None]
    for name, alike in _compared(model).items():
        epochs = [
            {lane.head: n for lane in lanes if (n := _of_lane(name, alike, lane, state)) > 0}
            for state in states
        ]
        courses = [[each[lane.head] for each in epochs if lane.head in each] for lane in lanes]
        falling = sum(course != sorted(course) for course in courses)
        held = any(lane.head in each for lane in members for each in epochs)
        holders = sum(map(bool, courses))
        if held and falling <= 1 and holders > 1:
            return name, epochs
    return None, [{} for _ in states]


def epoch_in(name: str | None, type_: Type, value: Value) -> int:
    """The greatest number of the named type in a value; 0 if there is none."""
    numbers = (part for of, part in leaves(type_, value) if name and declared_name(of) == name)
    return max((each for each in numbers if isinstance(each, int)), default=0)


def leaves(type_: Type, value: Value) -> Iterator[tuple[Type, Value]]:
    """Yield the (type, value) leaves of nested records and options; collections count as leaves."""
    if isinstance(type_, Union) and not type_.is_enum:
        assert isinstance(value, tuple) and isinstance(value[0], int)
        for field, part in zip(type_.forms[value[0]].fields, value[1:], strict=True):
            yield from leaves(field.type, part)
    elif isinstance(type_, Option):
        assert isinstance(value, tuple)
        for item in value:
            yield from leaves(type_.item, item)
    else:
        yield type_, value


def _of_lane(name: str, alike: set[Variable], lane: Lane, state: State) -> int:
    values = ((s.variable, s.value(state)) for s in lane.slots if not s.variable.ghost)
    epochs = (
        v if of in alike and isinstance(v, int) else epoch_in(name, of.type, v) for of, v in values
    )
    return max(epochs, default=0)


def _compared(model: Model) -> dict[str, set[Variable]]:
    """The types that may be epochs, each with the variables of plain ranges that copy it."""
    guards = tuple(s for a in model.actions for s in a.body if isinstance(s, Guard | Bind))
    names: list[str | None] = []
    for node in walk(guards):
        if isinstance(node, Compare):
            left, right = (
                [
                    declared_name(each.type)
                    for each in walk(side)
                    if isinstance(each, Read | Name | Get)
                ]
                for side in (node.left, node.right)
            )
            names += left + right if left and right else []
    writes = [each for each in walk(model.actions) if isinstance(each, Assign | Change)]
    others = {declared_name(owner.key) for owner in model.owners}
    others |= {declared_name(each.place.type) for each in writes if _computes(each)}
    unnamed = [
        w for w in writes if isinstance(w.place.type, Range) and not declared_name(w.place.type)
    ]
    return {
        name: {w.place.variable for w in unnamed if declared_name(w.value.type) == name}
        for name in names
        if name and name not in others
    }


def _computes(write: Assign | Change) -> bool:
    """Return true if a write uses counting, or any arithmetic other than adding 0 or 1."""
    parts = list(walk(write.value, called=False))
    steps = [(str(e.operator), e.right.type) for e in parts if isinstance(e, Arithmetic)]
    steps += [(write.operator[0], write.value.type)] if isinstance(write, Change) else []
    return any(isinstance(each, Count | Sum) for each in parts) or not all(
        operator == "+" and isinstance(by, Range) and by.high <= 1 for operator, by in steps
    )


def declared_name(type_: Type | None) -> str | None:
    """Return the name of a named range type; None for any other type."""
    return type_.declared.name if isinstance(type_, Range) and type_.declared else None
