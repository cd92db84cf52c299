"""Explains in sentences why the result of an operation in a history is wrong.

Call these functions inside `naming_members`, so that values are shown with their recorded names.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, assert_never

from modelcheck.conformance.histories.operations import HistoryOperation
from modelcheck.conformance.histories.result import HistoryViolation, QueueFault, QueuePattern
from modelcheck.conformance.tracking.patterns import (
    UNKNOWN,
    Entries,
    Pattern,
    is_value,
    show_pattern,
)
from modelcheck.core.model import types
from modelcheck.core.model.model import SequentialObject
from modelcheck.core.model.values import show, values_of
from modelcheck.support.text import clipped

_MOST_LISTED = 3
_LONGEST_PART = 60


def queue_reason(declared: SequentialObject, fault: QueueFault, *, with_paths: bool) -> str:
    """Describe a violation of a queue, as the rest of a sentence about its dequeue."""

    def line(operation: HistoryOperation) -> str:
        return operation.called.place if with_paths else f"line {operation.called.line}"

    def enqueued(enqueue: HistoryOperation) -> str:
        [(_, type_)] = declared.operations[enqueue.kind].parameters
        return f"{show(type_, enqueue.arguments[0])} (enqueued at {line(enqueue)})"

    match fault.pattern:
        case QueuePattern.NOT_ENQUEUED:
            return "no `enqueue` of that value was called before"
        case QueuePattern.REPEATED:
            return f"the `dequeue` at {line(fault.others[0])} has returned that value too"
        case QueuePattern.OVERTAKEN:
            return f"{enqueued(fault.others[0])} entered earlier and cannot have left yet"
        case QueuePattern.NOT_EMPTY:
            values = [enqueued(each) for each in fault.others[:_MOST_LISTED]]
            values += ["a later value"] if len(fault.others) > _MOST_LISTED else []
            return f"at every moment of that call the queue holds {' or '.join(values)}"
        case _:
            assert_never(fault.pattern)


def result_notes(declared: SequentialObject, violation: HistoryViolation) -> Iterator[str]:
    """Yield what a timeline does not show: a partly known result, and where a long one differs."""
    answer = violation.operation.answer
    type_ = declared.operations[violation.operation.kind].result
    if type_ is None:
        return
    if not is_value(answer):
        yield f"the recorded result is {show_pattern(type_, answer[0])}"
    found = (_difference(type_, answer[0], each[0]) for each in violation.possible if each)
    if differences := [each for each in found if each is not None]:
        is_only = violation.has_all_states and len(violation.possible) == 1
        which = "the only possible one" if is_only else "a possible one"
        yield f"the result differs from {which} {max(differences)[1]}"


def _difference(type_: types.Type, recorded: Pattern, possible: Any) -> tuple[int, str] | None:
    """Return how many parts of two maps or sequences agree before one differs, and that one."""
    if recorded is UNKNOWN:
        return None
    if isinstance(type_, types.Option) and recorded and possible:
        return _difference(type_.item, recorded[0], possible[0])
    if isinstance(type_, types.Map):
        known = recorded.known if isinstance(recorded, Entries) else dict(enumerate(recorded))
        for position in sorted(known):
            if known[position] != possible[position]:
                key = show(type_.key, values_of(type_.key)[position])
                parts = _contrast(type_.value, known[position], possible[position])
                return position, f"at the key {key}: {parts}"
    if isinstance(type_, types.Seq):
        pairs = enumerate(zip(recorded, possible, strict=False))
        same = next((n for n, (a, b) in pairs if a != b), min(len(recorded), len(possible)))
        if same:
            parts = _contrast(type_, tuple(recorded[same:]), possible[same:])
            return same, f"from position {same + 1} on: {parts}"
    return None


def _contrast(type_: types.Type, recorded: Pattern, possible: Any) -> str:
    first, second = show_pattern(type_, recorded), show(type_, possible)
    return f"{clipped(first, _LONGEST_PART)} instead of {clipped(second, _LONGEST_PART)}"
