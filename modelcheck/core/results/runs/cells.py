"""Splits a state into lanes (the columns of a trace), and formats each lane's cell for a step.

A lane is a group, or one member of the `each` groups over one type; channels
come last. The format of a lane depends on its variables alone, so that all its
cells read alike:

    short   one variable, or two that are no collections or records: their values, in the order
            of the file, all of them whenever one has changed: `1, n1`; the heading has their names
    named   otherwise: what has changed, by name: `log ++ [2], term=3`; of a map only the keys that
            have changed, of a record only the fields, of a set or bag what was added `+` or
            removed `-`
    channel what was sent `+`, delivered `-`, or lost `x` (removed by a fault); of a variable
            that is no set or bag what has changed: `acks[n1]={}`

A row says what its step did, so of a `process` it shows the local variables that the step has set,
and not the control point that comes next; see `Lane.without_control_points`.

One special case is a lane whose first variable is a bool called `up`. It shows
`down` when that is false. When it is true, it shows `up` only if the cell would otherwise
be empty. A step that takes a short lane down does not list its volatile variables: the next `up`
step lists them all. The values that it does list have their names.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Sequence
from itertools import chain
from typing import TypeAlias

from attrs import evolve

from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.terms import Binder
from modelcheck.core.model.types import (
    Bag,
    Bool,
    DeclaredRange,
    Field,
    Int,
    Map,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
    identity,
)
from modelcheck.core.model.values import State, Value, key_positions, show, values_of
from modelcheck.core.model.variables import Variable, is_named_after
from modelcheck.core.model.view import outermost
from modelcheck.core.results.trace import Step
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.text import visible

Cell: TypeAlias = "tuple[str, ...]"
"""Lines of a cell; each may be wrapped further."""


@frozen
class Slot:
    """A variable in one column of a trace.

    member       the member's index in an `each` group
    field_names  whether records are shown with their field names: `Write(by=n1, token=1)`
    as_updates   whether a change of a set or bag is written as in a model: `yes += n1`. The columns
                 of a table have only room for `yes + n1`
    """

    variable: Variable
    member: int | None = None
    field_names: bool = False
    as_updates: bool = False

    def value(self, state: State) -> Value:
        """Return the value of this variable in a state; in an `each` group, the member's value."""
        value = state[self.variable.position]
        if self.member is None:
            return value
        assert isinstance(value, tuple)
        return value[self.member]

    def text(self, state: State) -> str:
        """Format the value of this variable in a state."""
        return visible(show(self.variable.type, self.value(state), self.field_names))

    def named(self, after: State, before: State | None = None) -> str:
        """Format the variable as `term=3`; given the state before, only its change: `yes + n1`."""
        name = self.variable.name
        type_ = self.variable.type
        if self.variable.is_process:
            # `handler at charge`. The lane of a single process already has its name.
            label = "" if self.variable.owner.key is None else f"{name} "
            return label + self.text(after)
        if before is None:
            return f"{name}={self.text(after)}"
        return _changed(name, type_, self.value(before), self.value(after), self)

    def new_locals(self, after: State, before: State | None = None) -> list[str]:
        """Format the local variables of a process, except those that are as they were before."""
        type_ = self.variable.type
        value = self.value(after)
        assert isinstance(type_, Union)
        if not isinstance(value, tuple):
            return []
        assert isinstance(value[0], int)
        pairs = zip(type_.variants[value[0]].fields, value[1:], strict=True)
        texts = (visible(f"{field.name}={show(field.type, part)}") for field, part in pairs)
        known = [] if before is None else self.new_locals(before)
        return [text for text in texts if text not in known]


@frozen
class Lane:
    """A column of a trace: the variables of one group, member or channel.

    spelled    always show values with their names, never in the short format
    processes  those of which only the local variables are shown; they are not among the `slots`
    """

    head: str
    slots: tuple[Slot, ...]
    channel: bool = False
    spelled: bool = False
    processes: tuple[Slot, ...] = ()

    @property
    def _up(self) -> Slot | None:
        if self.channel or not self.slots:
            return None
        first = self.slots[0]
        named_up = first.variable.name == "up" and isinstance(first.variable.type, Bool)
        return first if named_up else None

    @property
    def _rest(self) -> tuple[Slot, ...]:
        return self.slots[1:] if self._up else self.slots

    @property
    def _short(self) -> bool:
        rest = self._rest
        plain = len(rest) == 2 and not any(_has_parts(slot.variable.type) for slot in rest)
        return not (self.spelled or self.processes) and (len(rest) <= 1 or plain)

    @property
    def unnamed(self) -> tuple[str, ...]:
        """The names of the variables whose values this column's cells show without a name."""
        return tuple(s.variable.name for s in self._rest if self._short and not self.channel)

    def with_field_names(self) -> Lane:
        """Return this column with its records shown by field name: `Write(by=n1, token=1)`."""
        return evolve(self, slots=tuple(evolve(slot, field_names=True) for slot in self.slots))

    def without_control_points(self, states: Sequence[State]) -> Lane:
        """Return this column with only the local variables of its processes, for these states."""
        variables = tuple(slot for slot in self.slots if not slot.variable.is_process)
        processes = (slot for slot in self.slots if slot.variable.is_process)
        with_locals = tuple(slot for slot in processes if any(map(slot.new_locals, states)))
        return evolve(self, slots=variables, processes=with_locals)

    def public(self, asked: Collection[str] = (), collapsed: Collection[str] = ()) -> Lane:
        """Return this column without its private variables, except those named in `asked`.

        collapsed  the modules all of whose variables count as private
        """

        def is_shown(slot: Slot) -> bool:
            is_hidden = slot.variable.private or any(map(slot.variable.is_within, collapsed))
            return not is_hidden or not set(asked).isdisjoint(_names(self, slot)[2:])

        return evolve(self, slots=tuple(filter(is_shown, self.slots)))

    def is_up(self, state: State) -> bool:
        """Return true unless this column has an `up` variable that is false in the state."""
        return self._up is None or bool(self._up.value(state))

    def cell(self, before: State | None, after: State, *, fault: bool = False) -> Cell:
        """Format a step's changes to this column, () if none; all values if `before` is None."""
        cell = self._whole(after) if before is None else self._change(before, after, fault=fault)
        local = [text for slot in self.processes for text in slot.new_locals(after, before)]
        return (", ".join([*cell, *local]),) if local else cell

    def line(self, before: State | None, after: State, *, fault: bool = False) -> str:
        """Format a step's changes to this column as one line, each value with its name."""
        return ", ".join(evolve(self, spelled=True).cell(before, after, fault=fault))

    def at_first(self, states: Sequence[State]) -> str:
        """Format this column's initial values; named ones only if they change in `states`."""
        if self._short or self.channel:
            return ", ".join(self._whole(states[0]))
        moving = (
            s for s in self._rest if any(s.value(state) != s.value(states[0]) for state in states)
        )
        return ", ".join(slot.named(states[0]) for slot in moving)

    def _whole(self, state: State) -> Cell:
        """Format all values of the lane, as in step 0."""
        if not self.slots:
            return ()
        if self.channel:
            slots = [s for s in self.slots if s.value(state) != () or not _is_set_or_bag(s)]
            if len(self.slots) == 1 and _is_set_or_bag(self.slots[0]):
                return tuple(slot.text(state) for slot in slots)
            return tuple(f"{slot.variable.name}: {slot.text(state)}" for slot in slots)
        up = self._up
        parts = [] if up is None or up.value(state) else ["down"]
        if self._short:
            parts += [slot.text(state) for slot in self._rest]
        else:
            parts += [slot.named(state) for slot in self._rest]
        return (", ".join(parts or ["up"]),)

    def _change(self, before: State, after: State, *, fault: bool) -> Cell:
        """Format what a step has changed in the lane; () if nothing."""
        changed = [slot for slot in self.slots if slot.value(before) != slot.value(after)]
        if not changed:
            return ()
        if self.channel:
            return tuple(
                line for s in changed for line in self._traffic(s, before, after, fault=fault)
            )
        up = self._up
        crashes_or_restarts = up is not None and up in changed
        down = up is not None and not up.value(after)
        rest = [slot for slot in changed if slot is not up]
        if self._short and not down:
            if len(self._rest) == 1 and not crashes_or_restarts:
                (slot,) = rest
                old, new = slot.value(before), slot.value(after)
                return (_changed("", slot.variable.type, old, new, slot),)
            return self._whole(after)
        if self._short:
            if crashes_or_restarts:
                rest = [slot for slot in rest if not slot.variable.volatile]
            return (", ".join(["down", *(slot.named(after) for slot in rest)]),)
        parts = [slot.named(after, before) for slot in rest]
        if crashes_or_restarts:
            parts.insert(0, "down" if down else "up")
        return (", ".join(parts),)

    def _traffic(self, slot: Slot, before: State, after: State, *, fault: bool) -> list[str]:
        """List the messages that entered and left a set or bag; for other types, the change."""
        type_ = slot.variable.type
        if not isinstance(type_, Set | Bag):
            return [slot.named(after, before)]
        old = slot.value(before)
        new = slot.value(after)
        assert isinstance(old, tuple) and isinstance(new, tuple)
        left = Counter(old) - Counter(new)
        entered = Counter(new) - Counter(old)
        prefix = f"{slot.variable.name} " if self._ambiguous(slot) else ""
        gone = "x" if fault else "-"
        return [
            f"{sign} {prefix}{visible(show(type_.element, message, slot.field_names))}"
            for sign, messages in ((gone, left), ("+", entered))
            for message in sorted(messages.elements())
        ]

    def _ambiguous(self, slot: Slot) -> bool:
        """Return true if a message could be mistaken for one in another variable of the channel."""
        others = [s for s in self.slots if s is not slot]
        if not others:
            return False
        mine = slot.variable.type
        assert isinstance(mine, Set | Bag)
        if not isinstance(mine.element, Union):
            return True
        return any(
            isinstance(o.variable.type, Set | Bag)
            and _variant_names(o.variable.type.element) & _variant_names(mine.element)
            for o in others
        )


def _variant_names(type_: Type) -> set[str]:
    return {variant.name for variant in type_.variants} if isinstance(type_, Union) else set()


def _is_set_or_bag(slot: Slot) -> bool:
    return isinstance(slot.variable.type, Set | Bag)


def _has_parts(type_: Type) -> bool:
    return isinstance(type_, Set | Bag | Seq | Map) or bool(_record_fields(type_))


def _record_fields(type_: Type) -> tuple[Field, ...]:
    """Return the fields of a record that has several; () for any other type."""
    if not isinstance(type_, Union) or len(type_.variants) != 1 or type_.is_process:
        return ()
    fields = type_.variants[0].fields
    return fields if len(fields) > 1 else ()


def _changed(place: str, type_: Type, before: Value, after: Value, slot: Slot) -> str:
    """Format a changed value: `term=3`, `yes + n1`, or `votes[n2]=true`; `place` may be ""."""
    if isinstance(type_, Map):
        assert isinstance(before, tuple) and isinstance(after, tuple)
        return ", ".join(
            _changed(f"{place}[{show(type_.key, key)}]", type_.value, old, new, slot)
            for key, old, new in zip(values_of(type_.key), before, after, strict=True)
            if old != new
        )
    if isinstance(type_, Set | Bag | Seq) and (
        changes := _difference(type_, before, after, slot.field_names)
    ):
        if slot.as_updates and not isinstance(type_, Seq):
            return visible(", ".join(f"{place} {sign}= {text}" for sign, text in changes))
        return visible(" ".join([place, *chain(*changes)]).lstrip())
    whole = visible(f"{place}={show(type_, after, slot.field_names)}".removeprefix("="))
    if not (fields := _record_fields(type_)):
        return whole
    assert isinstance(before, tuple) and isinstance(after, tuple)
    parts = [
        _changed(f"{place or slot.variable.name}.{field.name}", field.type, old, new, slot)
        for field, old, new in zip(fields, before[1:], after[1:], strict=True)
        if old != new
    ]
    # If most of a small record is new, it reads better as one value.
    return parts[0] if len(parts) == 1 else min(whole, ", ".join(parts), key=len)


def _difference(
    type_: Set | Bag | Seq, before: Value, after: Value, field_names: bool
) -> list[tuple[str, str]]:
    """List a collection's change as signs and elements; [] if the new value should be shown.

    That is the case if a sequence was not just appended to, or if several elements were removed and
    none is left.
    """
    assert isinstance(before, tuple) and isinstance(after, tuple)
    if isinstance(type_, Seq):
        is_appended = after[: len(before)] == before
        return [("++", show(type_, after[len(before) :], field_names))] if is_appended else []
    if not after and len(before) > 1:
        return []
    old = Counter(before)
    new = Counter(after)
    changes = [("-", tuple((old - new).elements())), ("+", tuple((new - old).elements()))]
    if isinstance(type_.element, Range | Int):  # `acks + 2` would read as arithmetic
        return [(sign, show(type_, items)) for sign, items in changes if items]
    return [(sign, show(type_.element, x, field_names)) for sign, items in changes for x in items]


# --- the lanes of a model ------------------------------------------------------------


def lanes(model: Model, prefix: str = "") -> tuple[Lane, ...]:
    """Return the trace columns (lanes) of a model: groups in file order, then channels.

    `each` groups over one type share their members' lanes.
    """
    slots: dict[str, list[Slot]] = {}
    channels: list[Lane] = []
    group_of: dict[object, str] = {}
    for owner in model.owners:
        variables = [v for v in model.visible_variables if v.owner == owner]
        if not variables:
            continue
        if owner.kind == "channel":
            lane_slots = tuple(Slot(v) for v in variables)
            channels.append(Lane(prefix + owner.name, lane_slots, channel=True))
        elif owner.key is None:
            slots.setdefault(owner.name, []).extend(Slot(v) for v in variables)
        else:
            group = group_of.setdefault(identity(owner.key), owner.name)
            for key, position in key_positions(owner.key).items():
                head = member_name(group, owner.key, key)
                slots.setdefault(head, []).extend(Slot(v, position) for v in variables)
    return (*(Lane(prefix + head, tuple(own)) for head, own in slots.items()), *channels)


def named_slots(model: Model) -> dict[str, Slot]:
    """Return the variables by their names in a trace, such as `n1.role`, group by group."""
    found: dict[str, Slot] = {}
    for owner in model.owners:
        variables = [variable for variable in model.visible_variables if variable.owner == owner]
        if owner.key is None:
            found |= {variable.full_name: Slot(variable) for variable in variables}
            continue
        for member, position in key_positions(owner.key).items():
            head = member_name(owner.name, owner.key, member)
            found |= {f"{head}.{variable.name}": Slot(variable, position) for variable in variables}
    return found


def merged_lanes(model: Model, prefix: str = "") -> tuple[Lane, ...]:
    """Return the lanes of a model, with one lane for a group `bank` and a module's client `Bank`.

    Such a member only has private variables. It exists to give the group a name as a value.
    """
    every = {lane.head: lane for lane in lanes(model, prefix)}
    groups = [h for h, lane in every.items() if lane.slots[0].variable.owner.kind == "single"]
    for head, lane in list(every.items()):
        if lane.slots[0].member is None or lane.public().slots:
            continue
        if group := next((group for group in groups if is_named_after(head, group)), None):
            every[group] = evolve(every[group], slots=every[group].slots + lane.slots)
            del every[head]
    return tuple(every.values())


def shown_lanes(model: Model, prefix: str = "", only: Collection[str] = ()) -> tuple[Lane, ...]:
    """Return the lanes as reports show them: without private variables, unless they are asked for.

    only  as for `chosen`; if it names a private variable, that is shown
    """
    every = merged_lanes(model, prefix)
    shown = every if model.shows_private else [lane.public(only, model.collapsed) for lane in every]
    return tuple(lane for lane in chosen(shown, only) if lane.slots)


def chosen(every: Sequence[Lane], only: Collection[str]) -> tuple[Lane, ...]:
    """Filter trace columns and their variables by the names in `only`; keep all if it is empty.

    only  names such as `n1`, `Node`, `n1.role`, `Node.role`, `service`, `service.holder`
    """
    if not only:
        return tuple(every)
    kept = []
    for lane in every:
        slots = tuple(slot for slot in lane.slots if not set(only).isdisjoint(_names(lane, slot)))
        if slots:
            kept.append(evolve(lane, slots=slots))
    return tuple(kept)


def lane_names(model: Model) -> list[str]:
    """Return all names by which `chosen` can select a model's trace columns and variables."""
    with_proof_variables = evolve(model, actions_with_proof_updates=None)  # as traces have them
    every = merged_lanes(with_proof_variables)
    names = (n for lane in every for slot in lane.slots for n in _names(lane, slot))
    return list(dict.fromkeys([*model.collapsed, *names]))


def _names(lane: Lane, slot: Slot) -> tuple[str, ...]:
    """The names by which one may ask for a variable in its lane, the widest first."""
    owner = slot.variable.owner.name
    name = slot.variable.name
    return lane.head, owner, f"{lane.head}.{name}", f"{owner}.{name}"


def member_name(group: str, key: Type, member: Value) -> str:
    """Return the display name of a group member: `n1`, `Left`, or for a number `Slot 1`."""
    shown = show(key, member)
    return shown if isinstance(key, Sort | Union) else f"{group} {shown}"


def owner_name(variable: Variable, member: Value | None) -> str:
    """Return the name of the lane that has a variable; in an `each` group, that of the member."""
    owner = variable.owner
    if owner.key is None or member is None:
        return owner.name
    return member_name(owner.name, owner.key, member)


# --- steps ---------------------------------------------------------------------------


def call(name: str, binders: Sequence[Binder], arguments: Sequence[Value]) -> str:
    """Format an action with its arguments: `accept(Write(n1, 1, 1))`.

    A step on which evaluation failed early has only the arguments chosen so far: `accept(n1, ...)`.
    """
    if not binders:
        return name
    shown = [show(b.type, value) for b, value in zip(binders, arguments, strict=False)]
    if len(arguments) < len(binders):
        shown.append("...")
    return visible(f"{name}({', '.join(shown)})")


def step_name(step: Step) -> str:
    """Format a step of a trace as its action's name with the arguments."""
    return call(step.action.name, step.action.binders, step.arguments)


def named_step(step: Step, field_names: bool) -> str:
    """Format a step with names for its numbers and Booleans: `invoke(n1, attempt=0)`.

    With `field_names`, the fields of its records are named too.
    That is for display only; `why-not` and scenarios read the form of `step_name`.
    """
    binders = step.action.binders
    if len(step.arguments) < len(binders) or not binders:
        return step_name(step)
    shown = named_arguments(step, field_names=field_names)
    return f"{step.action.name}({', '.join(shown)})"


def named_arguments(step: Step, *, field_names: bool) -> list[str]:
    """Format each argument of a step as `named_step` does."""
    binders = step.action.binders
    shown = []
    for binder, name, value in zip(binders, _labels(binders), step.arguments, strict=True):
        prefix = f"{name}=" if _needs_name(binder.type) else ""
        shown.append(visible(prefix + show(binder.type, value, field_names)))
    return shown


def signature(action: Action) -> str:
    """Format an action with the names of its parameters; "" if its arguments need no names."""
    if not any(_needs_name(binder.type) for binder in action.binders):
        return ""
    return f"{action.name}({', '.join(_labels(action.binders))})"


def _needs_name(type_: Type) -> bool:
    """Return true if a value of the type does not say what it is, as `n1` or `Write(...)` do."""
    if isinstance(type_, Set | Bag | Seq):
        return _needs_name(type_.element)
    if isinstance(type_, Option):
        return _needs_name(type_.item)
    return isinstance(type_, Bool | Int | Range)


def _labels(binders: Sequence[Binder]) -> list[str]:
    """Name parameters for a reader: one of a single letter by its type, if that is unambiguous."""

    def label(binder: Binder) -> str:
        type_ = binder.type
        named = type_.declared if isinstance(type_, Range | Int) else type_
        if len(binder.name) > 1 or not isinstance(named, DeclaredRange | Sort | Union):
            return binder.name
        return re.sub(r"(?<=[a-z])(?=[A-Z])", "_", named.name).lower() or binder.name

    labels = [label(binder) for binder in binders]
    pairs = zip(binders, labels, strict=True)
    return [text if labels.count(text) == 1 else binder.name for binder, text in pairs]


def short_name(model: Model, action: str) -> str:
    """Return an action's name as a trace shows it: without the modules inside a collapsed one."""
    module = outermost(action)
    return f"{module}.{action.rpartition('.')[2]}" if module in model.collapsed else action
