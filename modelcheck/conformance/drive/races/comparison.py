"""Compares a run with overlapping calls with the serial orders of the same calls.

If no order has the same replies and final state, the runs are repeated to rule out chance.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from typing import Final

from attrs import evolve

from modelcheck.conformance.drive.adapters.adapter import Interface
from modelcheck.conformance.drive.pausing.pauses import Breakpoint
from modelcheck.conformance.drive.pausing.wire import hidden
from modelcheck.conformance.drive.planning.orders import orders
from modelcheck.conformance.drive.races.outcomes import (
    OperationPair,
    RaceOutcomes,
    pair_of,
    symptoms,
)
from modelcheck.conformance.drive.races.racer import Avoided, Plan
from modelcheck.conformance.drive.races.serial_runs import RunTranscript, SerialRuns
from modelcheck.conformance.drive.races.timeline import timeline
from modelcheck.conformance.drive.result import FailedRun, RejectedOrder
from modelcheck.conformance.drive.schedule import (
    CallRecord,
    Ending,
    Entry,
    Input,
    Overlap,
    Phase,
    Raised,
    calls_of,
)
from modelcheck.core.results.caveats import Gap
from modelcheck.support.text import clipped

_REPETITIONS = 3
_LONGEST_VALUE = 200

_ONE_CALLER = (
    "these calls have the same caller, as after a double click; if a caller makes one call at a "
    "time, or has only one connection, declare that in the adapter: `shared = False`"
)
_ONE_EXCEPTION = (
    "two calls raised the same exception object, so one may only be passing on the other's error; "
    "Django's test client does that unless it is created with `raise_request_exception=False`"
)


class SerialOracle:
    """Checks each run against the serial orders of its calls, and adds its findings to `outcomes`.

    schedules            the number of runs that were checked
    pairs                those that were tried with one stop and at most one other call
    has_repeated_caller  true if two calls of one caller have overlapped
    kept_apart           the operations that waited for the connection of their own caller
    """

    def __init__(
        self, interface: Interface, calls: Sequence[Input], runs: SerialRuns, outcomes: RaceOutcomes
    ) -> None:
        self.schedules = 0
        self.pairs: set[OperationPair] = set()
        self.has_repeated_caller = False
        self.kept_apart: dict[str, None] = {}
        self._interface: Final = interface
        self._calls: Final = calls
        self._runs: Final = runs
        self._outcomes: Final = outcomes

    def attempt(self, plan: Plan, entry: Input | Overlap) -> CallRecord:
        """Make the calls of a plan's prefix and then an entry; return the record of the entry.

        Raises Avoided, which makes the caller give up the plan, if it has nothing more to show.
        """
        if isinstance(entry, Input):
            return self._runs.serial((*plan.prefix, entry)).records[-1]
        if self._outcomes.is_closed(entry):
            raise Avoided
        found = self._runs.run((*plan.prefix, entry))
        record = found.records[-1]
        if isinstance(reached := record.entry, Overlap):
            self._count(record, reached)
            self._check(found)
        return record

    def second_phases(self, plan: Plan, first: Overlap) -> Iterator[tuple[Hashable, Phase]]:
        """Yield the second stops after `first` that are not closed, with a key for their kind."""
        for phase in self.phases(first.stopped):
            both = Overlap(first.stopped, (*first.phases, phase))
            is_deferred = self.is_deferred(both)
            if is_deferred == self.is_deferred(first) and not self._outcomes.is_closed(both):
                callers = [call.caller == first.stopped.caller for call in phase.others]
                yield (phase.stop, *callers, *(call.action for call in phase.others)), phase

    def phases(self, call: Input) -> Iterator[Phase]:
        """Yield the ways to stop a call: each declared interruption, and a pause for each call.

        The contact of the `Breakpoint` is chosen when the plan is run.
        """
        for interrupt in self._interface.interrupts.get(call.action, ()):
            yield Phase(Breakpoint(1, interrupt.interruption))
        if call.action not in self._interface.atomic:
            for other in self._calls:
                phase = Phase(Breakpoint(), (other,))
                if (
                    self._interface.shared is not False
                    or not Overlap(call, (phase,)).repeats_caller
                ):
                    yield phase

    def is_deferred(self, overlap: Overlap) -> bool:
        """Return true for calls of one caller, which the adapter may not have been written for."""
        return overlap.repeats_caller and self._interface.shared is None

    def _count(self, record: CallRecord, overlap: Overlap) -> None:
        """Note what a run has tried."""
        self.schedules += 1
        if len(overlap.phases) == 1 and len(overlap.others) <= 1:
            self.pairs.add(pair_of(overlap))
        if overlap.repeats_caller:
            self.has_repeated_caller = True
            others = (other for stop in record.stops for other in stop.others)
            self.kept_apart |= {o.input.action: None for o in others if o.lacked_connection}

    def _check(self, found: RunTranscript) -> None:
        """Record a new outcome, or a gap if the results vary. Raises AdapterFailure."""
        if not (names := self._new_names(found)):
            return
        overlap = _overlap(found)
        pair = pair_of(overlap)
        hints = list(self._hints(found.records[-1]))
        if (entries := self._unstable_order(found)) is not None:
            description = f"two serial runs of {', '.join(map(str, entries)) or 'no call'} differ"
            help = (
                "reset all state in `__init__`, and return no time, random id or counter that "
                "goes on from run to run"
            )
            self._outcomes.unstable[pair] = Gap(str(pair), description, "; ".join([help, *hints]))
            return
        for _ in range(_REPETITIONS):
            again = self._runs.run((*_prefix(found), overlap))
            if again.records[-1].stops and self._new_names(again):
                outcome = evolve(
                    self.failed(found.records),
                    orders=tuple(self._orders(found)),
                    pair=str(pair),
                    waivers=names,
                    notes=(*hints, *self._advice(again)),
                )
                self._outcomes.add(pair, outcome)
                return
        description = f"no serial order explained `{overlap}` once, but that did not come again"
        help = "; ".join(["the code may have a race that depends on timing", *hints])
        self._outcomes.unconfirmed |= {name: Gap(name, description, help) for name in names}

    def failed(self, records: Sequence[CallRecord]) -> FailedRun:
        """Describe the calls of a run for a report."""
        entries = [record.entry for record in records]
        inputs = tuple(map(str, calls_of(entries)))
        return FailedRun(
            model=None,
            trace=None,
            inputs=inputs,
            found_after=len(inputs),
            reproduced=None,
            notes=tuple(self._hints(records[-1])),
            schedule=tuple(map(str, entries)) if records[-1].stops else (),
            timeline=timeline(records, lambda call: str(call.reply) != "None", reply_phrase),
        )

    def _new_names(self, found: RunTranscript) -> tuple[str, ...]:
        differences = (order.symptoms for order in self._orders(found))
        return self._outcomes.new_names(_overlap(found), differences)

    def _orders(self, found: RunTranscript) -> Iterator[RejectedOrder]:
        """Yield each serial order of the last calls. The reason is "" if it explains the run."""
        prefix = _prefix(found)
        # Each compared value has a title for sentences, and a path for the names of symptoms.
        probe: list[tuple[str, tuple[str, ...]]] = [
            (f"a later {call}", (f"later-{call.action}",)) for call in self._runs.probe
        ]
        for order in orders(self._interface, found.records[-1]):
            calls = [step.call for step in order]
            serial = self._runs.serial((*prefix, *(call.input for call in calls)))
            replies = [
                ((call.input.text, (f"{call.input.action}-reply",)), alone.reply, call.reply)
                for call, alone in zip(calls, serial.records[len(prefix) :], strict=True)
                if call.ending is Ending.RETURNED
            ]
            states = zip(probe or [("`observe`", ())], serial.state, found.state, strict=True)
            reasons: dict[str, str] = {}
            for (title, path), expected, actual in (*replies, *states):
                for symptom in symptoms(expected, actual, path):
                    reasons.setdefault(
                        symptom,
                        f"{title} would {reply_phrase(expected, 'return', 'raise')}, "
                        f"but {reply_phrase(actual, 'returned', 'raised')}",
                    )
            reason = "; ".join(dict.fromkeys(reasons.values()))
            yield RejectedOrder(tuple(call.input.text for call in calls), reason, tuple(reasons))

    def _unstable_order(self, found: RunTranscript) -> tuple[Entry, ...] | None:
        """Return serial calls whose results differ from run to run, if there are any."""
        # A reply with few random values may well be the same in one repetition.
        for order in list(orders(self._interface, found.records[-1])) * _REPETITIONS:
            entries = (*_prefix(found), *(step.call.input for step in order))
            if self._runs.run(entries).outcome != self._runs.serial(entries).outcome:
                return entries
        return None

    def _hints(self, record: CallRecord) -> Iterator[str]:
        """Yield the reasons why the adapter, and not the code, may have caused a failure."""
        entry = record.entry
        if isinstance(entry, Overlap) and entry.repeats_caller and self._interface.shared is None:
            yield _ONE_CALLER
        errors = [call.reply.identity for call in _calls(record) if isinstance(call.reply, Raised)]
        if len(set(errors)) < len(errors):
            yield _ONE_EXCEPTION

    def _advice(self, found: RunTranscript) -> Iterator[str]:
        """Suggest `may_abort` if that would explain a run."""
        *prefix, last = found.records
        names = {
            call.reply.kind.__name__ for call in _calls(last) if isinstance(call.reply, Raised)
        }
        aborted = _with_errors_as_aborts(last)
        has_winner = any(call.ending is Ending.RETURNED for call in _calls(aborted))
        reasons = (
            order.reason for order in self._orders(found._replace(records=(*prefix, aborted)))
        )
        if has_winner and not all(reasons):
            yield (
                "the call that raises has no effect; if callers expect that in a conflict, declare "
                f"it in the adapter: `may_abort = ({', '.join(sorted(names))},)`"
            )


def reply_phrase(reply: object, returns: str = "returns", raises: str = "raises") -> str:
    """Put one of two verbs before a reply, which is an exception or a value."""
    if isinstance(reply, Raised):
        message = f" ({clipped(hidden(reply.message), _LONGEST_VALUE)})" if reply.message else ""
        return f"{raises} {reply.kind.__name__}{message}"
    return f"{returns} {clipped(hidden(str(reply)), _LONGEST_VALUE)}"


def _prefix(found: RunTranscript) -> tuple[Entry, ...]:
    return tuple(record.input for record in found.records[:-1])


def _overlap(found: RunTranscript) -> Overlap:
    overlap = found.records[-1].entry
    assert isinstance(overlap, Overlap)
    return overlap


def _calls(record: CallRecord) -> list[CallRecord]:
    return [record, *(other for stop in record.stops for other in stop.others)]


def _with_errors_as_aborts(record: CallRecord) -> CallRecord:
    stops = (evolve(s, others=tuple(map(_with_errors_as_aborts, s.others))) for s in record.stops)
    ending = Ending.ABORTED if isinstance(record.reply, Raised) else record.ending
    return evolve(record, ending=ending, stops=tuple(stops))
