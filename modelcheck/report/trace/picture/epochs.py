"""Which numbers of a run are epochs.

An epoch is a number of a named range that a guard compares, by order, with something else that
varies. The range keys no group, and its numbers are only copied or raised by one. A member of a
group has one, and another owner; for at most one it ever falls, which may be the bug. 0 is none.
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
    """The first type that is an epoch in this run, and for each state the epochs by lane."""
    members = [lane for lane in lanes if lane.slots[0].member is not None]
    for name, alike in _compared(model).items():
        found = [
            {lane.head: n for lane in lanes if (n := _of_lane(name, alike, lane, state)) > 0}
            for state in states
        ]
        courses = [[each[lane.head] for each in found if lane.head in each] for lane in lanes]
        falling = sum(course != sorted(course) for course in courses)
        held = any(lane.head in each for lane in members for each in found)
        if held and falling <= 1 < sum(map(bool, courses)):
            return name, found
    return None, [{} for _ in states]


def epoch_in(name: str | None, type_: Type, value: Value) -> int:
    """The greatest number of the named type in a value; 0 if there is none."""
    numbers = (part for of, part in leaves(type_, value) if name and _declared(of) == name)
    return max((each for each in numbers if isinstance(each, int)), default=0)


def leaves(type_: Type, value: Value) -> Iterator[tuple[Type, Value]]:
    """What is in the fields of a value, and in theirs; collections are not looked into."""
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
    found = (
        v if of in alike and isinstance(v, int) else epoch_in(name, of.type, v) for of, v in values
    )
    return max(found, default=0)


def _compared(model: Model) -> dict[str, set[Variable]]:
    """The types that may be epochs, each with the variables of plain ranges that copy it."""
    guards = tuple(s for a in model.actions for s in a.body if isinstance(s, Guard | Bind))
    names: list[str | None] = []
    for node in walk(guards):
        if isinstance(node, Compare):
            left, right = (
                [_declared(each.type) for each in walk(side) if isinstance(each, Read | Name | Get)]
                for side in (node.left, node.right)
            )
            names += left + right if left and right else []
    writes = [each for each in walk(model.actions) if isinstance(each, Assign | Change)]
    others = {_declared(owner.key) for owner in model.owners}
    others |= {_declared(each.place.type) for each in writes if _computes(each)}
    unnamed = [w for w in writes if isinstance(w.place.type, Range) and not _declared(w.place.type)]
    return {
        name: {w.place.variable for w in unnamed if _declared(w.value.type) == name}
        for name in names
        if name and name not in others
    }


def _computes(write: Assign | Change) -> bool:
    """Whether it counts, or adds or takes something that is not 0 or 1."""
    parts = list(walk(write.value, called=False))
    steps = [(str(e.operator), e.right.type) for e in parts if isinstance(e, Arithmetic)]
    steps += [(write.operator[0], write.value.type)] if isinstance(write, Change) else []
    return any(isinstance(each, Count | Sum) for each in parts) or not all(
        operator == "+" and isinstance(by, Range) and by.high <= 1 for operator, by in steps
    )


def _declared(type_: Type | None) -> str | None:
    return type_.declared.name if isinstance(type_, Range) and type_.declared else None
