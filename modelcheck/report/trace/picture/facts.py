"""Lists the values that a row of the diagram shows, one `RowFact` for each variable."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from attrs import evolve

from modelcheck.model.types import Union
from modelcheck.model.values import State, show
from modelcheck.report.trace.cells import Lane, Slot
from modelcheck.report.trace.picture.activity import RowFact
from modelcheck.report.trace.picture.run import Run
from modelcheck.text import visible

LONGEST_NAMED = 48
"""The most characters of a fact in which records have their field names."""


def values(lanes: Sequence[Lane], state: State) -> Iterator[RowFact]:
    """Yield every value of a state."""
    for lane in lanes:
        for slot in lane.slots:
            yield _fact(lane, slot, _text(slot, state))


def initial_values(run: Run, lanes: Sequence[Lane]) -> Iterator[RowFact]:
    """Yield the initial values of the variables that the trace changes."""
    first = run.states[0]
    for lane in (each for each in lanes if not each.channel):
        for slot in lane.slots:
            is_changed = any(slot.value(each) != slot.value(first) for each in run.states)
            if is_changed and not slot.variable.is_process:
                yield _fact(lane, slot, _text(slot, first))


def changes(run: Run, lanes: Sequence[Lane], number: int) -> Iterator[RowFact]:
    """Yield what a step changes, beginning with its own lane.

    If it writes to another lane and changes nothing there, as in a lost update, that is shown too.
    """
    act = run.acts[number]
    before, after = run.states[number - 1 : number + 1]
    assigned = {
        (each.place.variable, each.slot)
        for each in act.observed.written.writes
        if each.operator == ":=" and not each.place.variable.ghost
    }
    for lane in sorted(lanes, key=lambda each: each.head != act.actor):
        shows_equal = not (act.fault or lane.channel or lane.head in (act.actor, *act.changed))
        for slot in lane.slots:
            if slot.variable.is_process:
                known = _locals(slot, before)
                yield from (_fact(lane, slot, e) for e in _locals(slot, after) if e not in known)
            elif slot.value(before) != slot.value(after):
                yield _fact(lane, slot, _text(slot, after, before))
            elif shows_equal and (slot.variable, slot.member) in assigned:
                # Resetting a variable that is still at its initial value is only housekeeping.
                if slot.value(after) == slot.value(run.states[0]):
                    continue
                yield _fact(lane, slot, f"{_text(slot, after)} (again)")


def _fact(lane: Lane, slot: Slot, text: str) -> RowFact:
    variable = slot.variable
    return RowFact("ghost" if variable.ghost else "change", text, lane.head, variable.full_name)


def _text(slot: Slot, after: State, before: State | None = None) -> str:
    named = evolve(slot, field_names=True).named(after, before)
    return named if len(named) <= LONGEST_NAMED else slot.named(after, before)


def _locals(slot: Slot, state: State) -> list[str]:
    """Format the local variables of a process, without its control point."""
    type_ = slot.variable.type
    value = slot.value(state)
    assert isinstance(type_, Union)
    if not isinstance(value, tuple):
        return []
    assert isinstance(value[0], int)
    pairs = zip(type_.variants[value[0]].fields, value[1:], strict=True)
    return [visible(f"{field.name}={show(field.type, part)}") for field, part in pairs]
