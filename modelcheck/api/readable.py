"""Converts states and traces to plain Python values, and traces to text, for API users.

    >>> import modelcheck
    >>> file = modelcheck.load("fencing/fenced_leader")
    >>> outcome = modelcheck.check(file["read_before_fence"])
    >>> trace = outcome["NoLostUpdate"].trace
    >>> state = modelcheck.state_as_dict(outcome.check.model, trace.states[3])
    >>> state["n1.role"], state["store.value"], state["service.holder"]
    (Waiting(1, 0), 0, 'n1')

A search keeps a state as nested tuples without names. What is here is for
reading a few of them, and would be slow for all.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TypeAlias, assert_never

from attrs import field

from modelcheck.diagnose.message import message_of
from modelcheck.diagnose.proof_variables import with_proof_variables
from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Model
from modelcheck.model.types import (
    Bag,
    Bool,
    Int,
    Map,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
)
from modelcheck.model.values import State, Value, show, values_of
from modelcheck.recursion import (
    deep_recursion,
)
from modelcheck.report.trace.cells import named_slots, step_name
from modelcheck.report.trace.violation import report
from modelcheck.results.outcome import Outcome
from modelcheck.results.trace import Step, Trace
from modelcheck.text import WIDTH

Key: TypeAlias = "bool | int | str | Record | None"
"""A key of a map, which holds no collections."""

Plain: TypeAlias = "bool | int | str | Record | tuple[Plain, ...] | dict[Key, Plain] | None"
"""A model value as plain Python data:

    bool, number     as such
    sort's member    its name: "n1"
    enum             the variant's name: "Red"
    record, union    a Record
    option           None, or the item
    set, bag         a tuple in canonical order; of a bag with repeats
    sequence         a tuple
    map              a dict
"""


@frozen(repr=False)
class Record:
    """A record, or a variant of a union, as a Python value with its fields by name.

    >>> write = Record("Write", {"by": "n1", "token": 2})
    >>> write
    Write(n1, 2)
    >>> write.name, write["token"]
    ('Write', 2)
    """

    name: str
    # A dict has no hash. Records with the same name then collide, and equality tells them apart.
    fields: Mapping[str, Plain] = field(factory=dict, hash=False)

    def __getitem__(self, name: str) -> Plain:
        return self.fields[name]

    def __repr__(self) -> str:
        """Format the record in the syntax of the modelling language."""
        return _written(self)


def plain(type_: Type, value: Value) -> Plain:
    """Convert a model value of the given type to plain Python data."""
    match type_:
        case Bool():
            return bool(value)
        case Int() | Range():
            assert isinstance(value, int)
            return int(value)
        case Sort():
            return show(type_, value)
        case Union(_, forms):
            assert isinstance(value, tuple) and isinstance(value[0], int)
            form = forms[value[0]]
            if type_.is_enum:
                return form.name
            pairs = zip(form.fields, value[1:], strict=True)
            return Record(form.name, {f.name: plain(f.type, v) for f, v in pairs})
        case Option(item):
            assert isinstance(value, tuple)
            return plain(item, value[0]) if value else None
        case Set(element) | Bag(element) | Seq(element):
            assert isinstance(value, tuple)
            return tuple(plain(element, v) for v in value)
        case Map(key, item):
            assert isinstance(value, tuple)
            return {
                _key(key, k): plain(item, v) for k, v in zip(values_of(key), value, strict=True)
            }
        case Nothing():
            return None
        case _:
            assert_never(type_)


def _key(type_: Type, value: Value) -> Key:
    key = plain(type_, value)
    assert not isinstance(key, tuple | dict), "keys hold no collections"
    return key


def _written(value: Plain) -> str:
    match value:
        case bool():
            return "true" if value else "false"
        case int() | str():
            return str(value)
        case None:
            return "none"
        case Record(name, fields):
            inside = ", ".join(map(_written, fields.values()))
            return f"{name}({inside})" if fields else name
        case tuple():
            return f"[{', '.join(map(_written, value))}]"
        case dict():
            pairs = (f"{_written(k)}: {_written(v)}" for k, v in value.items())
            return f"{{{', '.join(pairs)}}}"
        case _:
            assert_never(value)


def state_as_dict(model: Model, state: State) -> dict[str, Plain]:
    """Convert a state to a dict from variable names, such as `n1.role`, to Python values.

    Owners in the order of the file, of an `each` group member by member. How many steps the
    bounded faults have taken stands under their names: `faults.crash`. The `proof` variables of a
    check are left out, since a state alone does not have their values; `walk` computes them.
    """
    slots = named_slots(model).items()
    named = {name: plain(slot.variable.type, slot.value(state)) for name, slot in slots}
    for fault in model.counters:
        assert fault.counter is not None
        named[f"faults.{fault.name}"] = plain(Int(), state[fault.counter])
    return named


@frozen
class Position:
    """A position of a trace: a state, and the step that led to it.

    number     0 for the initial state, then that of the step
    step       None for the initial state
    text       the step as a trace shows it: `accept(Write(n1, 1, 1))`, or `init`
    arguments  of the step, by the names of the action's parameters
    state      as `state_as_dict` has it
    changed    the variables that the step changed, with their new values
    taken      false for the last step of a trace that ends with a runtime error: it cannot
               be taken, and `state` is the one before it
    """

    number: int
    step: Step | None = field(repr=False)
    text: str
    arguments: dict[str, Plain]
    state: dict[str, Plain] = field(repr=False)
    changed: dict[str, Plain]
    taken: bool = True


def walk(model: Model, trace: Trace) -> Iterator[Position]:
    """Yield each position of a trace, from the initial state on, with values by name.

    If the trace ends in a cycle, `trace.loop` is the position to which it returns.
    """
    model, trace = with_proof_variables(model, trace)
    state = state_as_dict(model, trace.states[0])
    yield Position(0, None, "init", {}, state, {})
    for number, step in enumerate(trace.steps, start=1):
        before = state
        taken = number < len(trace.states)
        if taken:
            state = state_as_dict(model, trace.states[number])
        changed = {name: value for name, value in state.items() if value != before[name]}
        yield Position(
            number, step, step_name(step), arguments_as_dict(step), state, changed, taken
        )


def arguments_as_dict(step: Step) -> dict[str, Plain]:
    """Return the arguments of a step as a dict, keyed by the action's parameter names.

    If the step's evaluation failed early, only the arguments chosen by then are included.
    """
    pairs = zip(step.action.binders, step.arguments, strict=False)
    return {binder.name: plain(binder.type, value) for binder, value in pairs}


# --- text ----------------------------------------------------------------------------


@deep_recursion()
def violation_message(outcome: Outcome, name: str) -> str | None:
    """Return what went wrong in the words of the violated property `name`: its `otherwise` line.

    None if the property is not violated, or has no message for the line that is false.
    Raises KeyError if the check has no result for `name`.
    """
    return message_of(outcome.check.model, outcome[name])


@deep_recursion()
def describe_trace(outcome: Outcome, name: str, *, full: bool = False, width: int = WIDTH) -> str:
    """Format the trace of a property or runtime error as a table, without a final newline.

    full  whole states instead of what has changed

    Raises KeyError if the check has no result for `name`.
    """
    return report(outcome, outcome[name], full=full, width=width)
