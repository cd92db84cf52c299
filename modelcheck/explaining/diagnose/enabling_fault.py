"""Finds what a fault makes a process forget, so that it votes again, say, or pays twice.

One write at a time is undone, and the later steps are taken again. If one of them is disabled, and
the remaining steps do not violate the property without it, then the violation needs that write.

That is true of nearly every fault in a shortest trace, such as a suspicion that starts an election.
It points at a mistake only if the fault takes back a write, and the process then repeats it.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.next_state import reset
from modelcheck.core.model.model import Invariant, Model, Property, StepProperty
from modelcheck.core.model.values import State
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.runs.cells import Slot, shown_lanes
from modelcheck.core.results.runs.explained import MOST_STEPS
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.replay import selector
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.message import applies_to, last_step_frame
from modelcheck.support.lazy_attrs import frozen


@frozen
class EnablingWrite:
    """A fault's write to the variable `slot` of a lane. The steps are given by their numbers."""

    fault: int
    lane: str
    slot: Slot
    enabled: int


def enabling_write(model: Model, result: PropertyResult) -> EnablingWrite | None:
    """Return the write of a fault that enables a step which a violation needs; None if none does.

    Of several, it is the one that enables the latest step, which is the nearest to the harm.
    """
    trace = result.trace
    if trace is None or len(trace.steps) > MOST_STEPS:
        return None
    # Other kinds cannot be evaluated on a changed run. A shortest run needs each of its steps.
    is_evaluated = isinstance(model.find_property(result.name), Invariant | StepProperty)
    if not (is_evaluated or (result.shortest and trace.loop is None)):
        return None
    found = _enabling_writes(Semantics(model), result, trace)
    return max(found, key=lambda write: (write.enabled, write.fault), default=None)


def _enabling_writes(
    semantics: Semantics, result: PropertyResult, trace: Trace
) -> Iterator[EnablingWrite]:
    # The trace of a blocked goal may go on after the step that blocks it.
    last = result.steps if result.is_blocked and result.steps is not None else len(trace.steps)
    slots = [(lane.head, slot) for lane in shown_lanes(semantics.model) for slot in lane.slots]
    for number, step in enumerate(trace.steps[: max(last - 1, 0)], start=1):
        if not step.action.fault:
            continue
        before, after = trace.states[number - 1 : number + 1]
        for lane, slot in slots:
            # Where a process stands says nothing that the next row does not.
            if not _is_taken_back(trace, number, slot) or slot.variable.is_process:
                continue
            members = None if slot.member is None else [slot.member]
            undone = reset(after, slot.variable.position, members, slot.value(before))
            enabled = _needed_step(semantics, result, trace, number, undone)
            if enabled and enabled <= last and _acts_again(trace, number, slot, enabled):
                yield EnablingWrite(number, lane, slot, enabled)


def _is_taken_back(trace: Trace, fault: int, slot: Slot) -> bool:
    """Return true if a fault gives a variable a value that it has had before."""
    *earlier, before, after = map(slot.value, trace.states[: fault + 1])
    return after != before and after in earlier


def _acts_again(trace: Trace, fault: int, slot: Slot, enabled: int) -> bool:
    """Return true if a step repeats the forgotten action, with another result or as the harm."""
    step = trace.steps[enabled - 1]
    # A variable that a service holds for several members, such as a lock, is meant to change hands.
    if enabled == len(trace.states) or (slot.member is None and step.process.member is not None):
        return False
    values = [slot.value(state) for state in trace.states]
    written = max(number for number in range(1, fault) if values[number] != values[number - 1])
    if trace.steps[written - 1].action.name != step.action.name:
        return False
    new = values[enabled]
    return new != values[enabled - 1] and (new != values[written] or enabled == len(trace.steps))


def _needed_step(
    semantics: Semantics, result: PropertyResult, trace: Trace, fault: int, state: State
) -> int | None:
    """Return the first step that is disabled if the run goes on from `state` after a fault.

    None if there is none, or if the property is violated all the same.
    """
    first = None
    for number, step in enumerate(trace.steps[fault:], start=fault + 1):
        action = step.action
        # A runtime error may have come before all arguments were chosen.
        missing = [None] * (len(action.binders) - len(step.arguments))
        select = selector(action, (*step.arguments, *missing))
        if (instance := next(semantics.steps_of(action.name, state, select), None)) is not None:
            if instance.after is None:  # a runtime error
                return None
            one_step = Trace((state, instance.after), (instance.step,))
            if is_violated_at_end(semantics, semantics.model.find_property(result.name), one_step):
                return None
            state = instance.after
        elif semantics.limits_of(action.name, state, select):
            return None  # a `limit` is no part of the design
        elif first is None:
            first = number
        # The runs have met again, as after a restart that only takes back a crash.
        if number < len(trace.states) and state == trace.states[number]:
            return None
    return first


def is_violated_at_end(semantics: Semantics, prop: Property | None, trace: Trace) -> bool:
    """Return true if an invariant or a step property is false or undefined where a trace ends."""
    if isinstance(prop, Invariant):
        frame = Frame(trace.states[-1], {})
    elif isinstance(prop, StepProperty) and applies_to(prop, trace.steps[-1]):
        frame = last_step_frame(prop, trace)
    else:
        return False
    with suppress(Failed):
        return not all(semantics.evaluators.of(part)(frame) for part in prop.parts)
    return True
