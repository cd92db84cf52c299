"""Turns a failed run into what its report shows: the calls, and the effects that differ."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from modelcheck.conformance.drive.pausing.wire import hidden
from modelcheck.conformance.drive.races.timeline import timeline
from modelcheck.conformance.drive.redelivery.broker import (
    DeliveryRun,
    during_pause,
    has_called_acknowledge,
    has_returned,
)
from modelcheck.conformance.drive.redelivery.memory.worker_memory import memory_waiver
from modelcheck.conformance.drive.redelivery.schedules import DeliverySchedule
from modelcheck.conformance.drive.result import (
    CallSegment,
    EffectKind,
    FailedDelivery,
    FailedRun,
    Role,
    WrongEffect,
)
from modelcheck.conformance.drive.schedule import CallRecord, Raised, calls_of
from modelcheck.support.text import clipped, listed

_LONGEST_VALUE = 200


def shown(text: str) -> str:
    """Shorten a value or a message, and hide its secrets."""
    return clipped(hidden(text), _LONGEST_VALUE)


def outcome(reply: object) -> str:
    """Say how a call has ended: "returns 200"."""
    if isinstance(reply, Raised):
        message = f" ({shown(reply.message)})" if reply.message else ""
        return f"raises {reply.kind.__name__}{message}"
    return "returns" if str(reply) == "None" else f"returns {shown(str(reply))}"


def failed_run(
    schedule: DeliverySchedule, run: DeliveryRun, clean: DeliveryRun, effects: Sequence[WrongEffect]
) -> FailedRun:
    """Describe a run that has other effects than the clean one, or in which a call hangs."""
    inputs = tuple(map(str, calls_of(record.entry for record in run.records)))
    calls = (*run.scheduled, *_shown_recovery(run))
    return FailedRun(
        model=None,
        trace=None,
        inputs=inputs,
        found_after=len(inputs),
        reproduced=True,
        schedule=schedule.texts,
        timeline=tuple(event for call in calls for event in _events(call)),
        pair=schedule.name,
        notes=tuple(dict.fromkeys(_advice(run, clean, effects))),
        delivery=FailedDelivery(
            schedule.call.action, schedule.fault, tuple(effects), run.unacknowledged
        ),
    )


def lost_memory(variables: Sequence[str]) -> str:
    """Say what a failed run would have needed from the first worker's process."""
    waivers = json.dumps(list(map(memory_waiver, variables)), ensure_ascii=False)
    return (
        f"the second worker is a new process, which has lost what was in "
        f"{listed(f'`{name}`' for name in variables)}; if that stands for something outside "
        f"the process, keep it with `waive={waivers}`"
    )


def segment(call: CallRecord, detail: str, role: Role = Role.ORDINARY) -> CallSegment:
    """Return an event of a call."""
    input_ = call.input
    caller = input_.caller or input_.action
    return CallSegment(input_.text, caller, is_fault=False, role=role, detail=detail)


def _shown_recovery(run: DeliveryRun) -> Iterable[CallRecord]:
    """Return the calls after the fault, without the repetitions that lead nowhere."""
    if run.unacknowledged or not run.is_settled:
        return {(call.input, call.ending, call.reply): call for call in run.recovery}.values()
    return run.recovery[: next(round_.end for round_ in run.rounds if round_.state == run.state)]


def _events(call: CallRecord) -> Iterator[CallSegment]:
    if not call.stops:
        yield segment(call, outcome(call.reply) if call.ending else "does not return")
        return
    events = timeline([call], lambda _: True, outcome)
    if len(call.stops) == 1:
        yield from events
        return
    yield from events[:-1]
    yield evolve(events[-1], detail="is killed there", stack=())
    for other in during_pause(call):
        if other.was_blocked and other.ending:
            yield segment(other, f"continues and {outcome(other.reply)}")


def _advice(run: DeliveryRun, clean: DeliveryRun, effects: Sequence[WrongEffect]) -> Iterator[str]:
    """Yield why a message did not come again, and mistakes of an adapter that explain a run."""
    kinds = {effect.kind for effect in effects}
    if run.unacknowledged:
        yield (
            "if a lock or a claim expires in production, add an operation that expires it; if this "
            "error acknowledges the message, catch it in the adapter"
        )
    if EffectKind.LOST in kinds:
        usual = {record.reply for record in clean.records}
        for call in (*run.records, *during_pause(run.scheduled[-1])):
            if has_called_acknowledge(call):
                if not has_returned(call):
                    yield f"{call.input} had acknowledged the message, so it is not delivered again"
            elif has_returned(call) and call.reply not in usual:
                yield (
                    f"{call.input} {outcome(call.reply)}, which counts as an acknowledgement; if "
                    "the sender would try again, raise an exception in the adapter"
                )
    if EffectKind.REORDERED in kinds:
        yield "if the order does not matter, sort the values in `observe`"
    if EffectKind.DIFFERENT in kinds:
        yield "if this is a serial id, a worker's name or a count of attempts, do not observe it"
