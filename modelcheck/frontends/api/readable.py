"""Converts states and traces to plain Python values, and traces to text, for API users.

    >>> import modelcheck
    >>> file = modelcheck.load("fencing/fenced_leader")
    >>> outcome = modelcheck.check(file["read_before_fence"])
    >>> trace = outcome["NoLostUpdate"].trace
    >>> state = state_as_dict(outcome.check.model, trace.states[3])
    >>> state["n1.role"], state["store.value"], state["service.holder"]
    (Waiting(1, 0), 0, 'n1')

A search keeps a state as nested tuples without names. What is here is for
reading a few of them, and would be slow for all.
"""

from __future__ import annotations

from collections.abc import Iterator

from attrs import field

from modelcheck.core.model.model import Model
from modelcheck.core.model.plain import Plain, plain
from modelcheck.core.model.types import Int
from modelcheck.core.model.values import State
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.runs.cells import named_slots, step_name
from modelcheck.core.results.trace import Step, Trace
from modelcheck.explaining.diagnose.proof_variables import with_proof_variables
from modelcheck.explaining.runs.results import explain_result, with_short_message
from modelcheck.report.trace.violation import report
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.text import WIDTH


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
    return with_short_message(outcome.check.model, outcome[name]).message


@deep_recursion()
def describe_trace(outcome: Outcome, name: str, *, full: bool = False, width: int = WIDTH) -> str:
    """Format the trace of a property or runtime error as a table, without a final newline.

    full  whole states instead of what has changed

    Raises KeyError if the check has no result for `name`.
    """
    return report(outcome, explain_result(outcome.check, outcome[name]), full=full, width=width)
