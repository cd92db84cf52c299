"""Computes the next state from the old state and the writes of a step.

All writes are relative to the old state, after each `lose` has reset its volatile variables.
Writes to one place combine: numbers and bags add up, and a set first loses everything that
is removed and then gains everything that is added. A second write that does not combine is the
runtime error `two-writes`. Bounds are checked last, on the values after the step.

A step reports its first runtime error in this order: a missing place or a conflicting write, in the
order of execution; then a value out of bounds, in the order of each place's first write.

A state is nested tuples: indexed by variable, in an `each` group then by member, and then by key,
position or field. A union value is `(variant, field, ...)`, so its field i has the index i + 1.

For example, with `x` at 1 and `s` at `{a}`:

    x += 2, x -= 1      x is 2, also if its type is `0..2`
    s += a, s -= a      s is {a}, in either order
    x := 2, x := 2      x is 2
    x := 2, x += 1      two-writes
"""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Callable, Sequence
from itertools import chain
from typing import Any, NamedTuple, TypeAlias

from attrs import Factory

from modelcheck.core.interpreter.bounds import Fits, misfit_failure
from modelcheck.core.interpreter.frame import Failed, Frame, slot, undefined
from modelcheck.core.model.error_text import index_failure, no_field_message, twice_message
from modelcheck.core.model.events import Event, Reply
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.statements import AtField, Lose, Place
from modelcheck.core.model.terms import fields_of
from modelcheck.core.model.types import Bag, Int, Map, Range, Seq, Set, Type, Union
from modelcheck.core.model.values import State, Value, show
from modelcheck.core.model.variables import Owner
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span

PathSegment: TypeAlias = "str | tuple[Value, Type]"
"""One step of a path into a value: a field name, or a key or index with its type."""


class Write(NamedTuple):
    """One executed update statement: its target, its operator and the evaluated value.

    member, slot  for a variable of an `each` group, the member and its position in the group
    path          fields and keys into the variable's value
    value         the new value for `:=`, or else the value to add or remove
    fits          None if the place's type has no bounds that a value could leave
    """

    operator: str
    place: Place
    member: Value | None
    slot: int | None
    path: tuple[PathSegment, ...]
    value: Any
    span: Span | None
    fits: Fits | None


_Target: TypeAlias = tuple[int, ...]
"""A place resolved in the state before the step: the indexes that lead to its value in a State."""


def _covers(outer: _Target, inner: _Target) -> bool:
    """Return true if the place `inner` equals `outer` or is nested inside it."""
    return inner[: len(outer)] == outer


def write_all(base: State, writes: Sequence[Write]) -> State:
    """Apply all writes of a step to a state, and return the new state. Raises Failed."""
    groups: dict[_Target, list[Write]] = {}
    for write in writes:
        target, _ = _resolve(base, write)
        for other, earlier in groups.items():
            if other[0] == target[0] and (_covers(target, other) or _covers(other, target)):
                for earlier_write in earlier:
                    _check_combinable(earlier_write, other, write, target)
        groups.setdefault(target, []).append(write)
    after = base
    for target, group in groups.items():
        # An assignment inside another one agrees with it, and the outer one does the work.
        if not (group[0].path and any(_covers(o, target) for o in groups if o is not target)):
            after = _replaced(after, target, _combined(_get(base, target), group))
    for group in groups.values():
        if group[0].fits is not None:
            # An assignment around this one may have put another variant there.
            now, type_ = _resolve(after, group[0])
            _check_bounds(type_, _get(after, now), group)
    return after


# --- places ------------------------------------------------------------------------


def written_place(base: State, write: Write) -> tuple[_Target, Any]:
    """Return the indexes that lead to the place of a write, and its old value. Raises Failed."""
    target, _ = _resolve(base, write)
    return target, _get(base, target)


def _resolve(base: Sequence[Any], write: Write) -> tuple[_Target, Type]:
    """Return a write's target and its type; a field's type depends on the current variant."""
    variable = write.place.variable
    target: _Target = (variable.position,)
    if write.slot is not None:
        target += (write.slot,)
    type_ = variable.type
    if not write.path:
        return target, type_
    for at, step in zip(write.place.path, write.path, strict=True):
        index, type_ = _enter(type_, _get(base, target), at, step, write.place.span or write.span)
        target += (index,)
    return target, type_


def _enter(
    type_: Type, value: Any, at: object, step: PathSegment, span: Span | None
) -> tuple[int, Type]:
    """Follow one step of a path into a value; return the tuple index and the type there.

    at    the step as the model has it, which for a field has its type
    step  the same step, evaluated
    """
    if isinstance(step, str):
        assert isinstance(type_, Union) and isinstance(at, AtField)
        variant = type_.variants[value[0]]
        index = fields_of(type_, step, at.type)[value[0]]
        if index is None:
            raise undefined(no_field_message(step, variant.name), span)
        return index + 1, variant.fields[index].type
    key, key_type = step
    if isinstance(type_, Map):
        return slot(type_.key, key, key_type, span), type_.value
    assert isinstance(type_, Seq) and isinstance(key, int)
    if not 1 <= key <= len(value):
        raise Failed(index_failure(key, len(value), span))
    return key - 1, type_.element


def _get(value: Any, target: _Target) -> Any:
    for index in target:
        value = value[index]
    return value


def _replaced(whole: Any, path: tuple[int, ...], value: Any) -> Any:
    if not path:
        return value
    parts = list(whole)
    parts[path[0]] = _replaced(whole[path[0]], path[1:], value)
    return tuple(parts)


def place_name(write: Write) -> str:
    """Return the display name of a write's target: `n1.role`, `network.acks[n1]`."""
    variable = write.place.variable
    owner = variable.owner.name
    if write.member is not None and variable.owner.key is not None:
        owner = show(variable.owner.key, write.member)
    steps = (f".{s}" if isinstance(s, str) else f"[{show(s[1], s[0])}]" for s in write.path)
    return f"{owner}.{variable.name}{''.join(steps)}"


# --- combination -------------------------------------------------------------------


def _check_combinable(
    first: Write, first_target: _Target, second: Write, second_target: _Target
) -> None:
    """Raises Failed(two-writes) unless the two writes, to overlapping places, can both happen."""
    if first_target == second_target:
        both_change = first.operator != ":=" and second.operator != ":="
        fine = both_change and not isinstance(second.place.type, Seq)
        if first.operator == second.operator == ":=":
            fine = first.value == second.value
    elif first.operator == second.operator == ":=":
        outer, inner = (first, second) if _covers(first_target, second_target) else (second, first)
        fine = _agree(outer, inner)
    else:
        fine = False
    if not fine:
        name = place_name(first)
        other = place_name(second)
        raise Failed(Failure("two-writes", twice_message(name, other), first.span, second.span))


def _agree(outer: Write, inner: Write) -> bool:
    """Return true if the outer assignment's value contains the inner assignment's value."""
    type_ = outer.place.type
    value = outer.value
    covered = len(outer.path)
    try:
        for at, step in zip(inner.place.path[covered:], inner.path[covered:], strict=True):
            index, type_ = _enter(type_, value, at, step, None)
            value = value[index]
    except Failed:
        return False
    return bool(value == inner.value)


def _combined(old: Any, group: list[Write]) -> Any:
    """The value of a place after all writes to it.

    The writes have passed `_check_combinable`: all assign the same value, or none assigns. The
    value of a change is a collection for a set or bag, but one element for a sequence.
    """
    if group[0].operator == ":=":
        return group[0].value
    added: list[Any] = [write.value for write in group if write.operator == "+="]
    removed = [write.value for write in group if write.operator == "-="]
    type_ = group[0].place.type
    if isinstance(type_, Range | Int):
        return old + sum(added) - sum(removed)
    if isinstance(type_, Set | Bag):
        # The elements are ascending. Bisection looks at only a few of them, which matters along a
        # log, where a set of messages may grow to many thousands.
        # The newest message usually sorts last, and a change there needs only one copy.
        if not removed and len(added) == len(added[0]) == 1 and old[-1:] < added[0]:
            return old + added[0]
        if not added and removed == [old[-1:]]:
            return old[:-1]
        elements = list(old)
        for element in chain(*removed):
            if (position := _position(elements, element)) is not None:
                del elements[position]
        for element in chain(*added):
            if isinstance(type_, Bag) or _position(elements, element) is None:
                insort(elements, element)
        return tuple(elements)
    assert isinstance(type_, Seq) and not removed
    return old + (added[0],)  # noqa: RUF005 - unpacking would copy twice


def _position(ascending: list[Any], element: Value) -> int | None:
    position = bisect_left(ascending, element)
    return position if ascending[position : position + 1] == [element] else None


def _check_bounds(type_: Type, value: Any, group: list[Write]) -> None:
    """Raise Failed if `value`, the result of the writes to one place, does not fit `type_`."""
    write = group[0]
    assert write.fits is not None
    if write.operator != ":=" and isinstance(type_, Set | Bag | Seq):
        # The old elements were checked when they were written.
        added = [write.value for write in group if write.operator == "+="]
        elements = added if isinstance(type_, Seq) else chain(*added)
        is_within_capacity = type_.bound is None or len(value) <= type_.bound
        if is_within_capacity and all(write.fits(type_.element, element) for element in elements):
            return
    elif write.fits(type_, value):
        return
    failure = misfit_failure(type_, value, f"`{place_name(write)}`", "would become", write.span)
    if failure is not None:
        raise Failed(failure)


def reset(state: State, position: int, slots: Sequence[int] | None, initial: Value) -> State:
    """Return the state with one variable set to `initial`; `slots` limits this to some members."""
    old: Any = state[position]
    new = initial
    if slots is not None:
        new = tuple(initial if i in slots else value for i, value in enumerate(old))
    return (*state[:position], new, *state[position + 1 :])


@define(eq=False)
class Written:
    """The effects that a step's statements have collected, before they are applied to the state.

    touched   the owner (and member) of each write; the first determines the acting process
    lost      the `lose` statements that were executed, each with its member (None: all)
    returned  what the step's operation returned, and where
    replies   the returned values with their types, in order
    events    calls, returns and abandoned operations, in order
    history   the number of the history after them; None if there were none
    """

    writes: list[Write] = Factory(list)
    touched: list[tuple[Owner, Value | None]] = Factory(list)
    lost: list[tuple[Lose, Value | None]] = Factory(list)
    returned: list[tuple[tuple[Value, ...], Span | None]] = Factory(list)
    replies: list[Reply] = Factory(list)
    events: list[Event] = Factory(list)
    history: int | None = None


Execution: TypeAlias = Callable[[Frame, Written], None]
