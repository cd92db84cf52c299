"""Compares a run with overlapping calls with the serial orders of the same calls.

If no order has the same replies and final state, the runs are repeated to rule out chance.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from attrs import evolve

from modelcheck.conformance.drive.adapters.adapter import Interface
from modelcheck.conformance.drive.pausing.wire import hidden
from modelcheck.conformance.drive.planning.orders import orders
from modelcheck.conformance.drive.races.outcomes import RaceOutcomes, pair_of, symptoms
from modelcheck.conformance.drive.races.serial_runs import RunTranscript, SerialRuns
from modelcheck.conformance.drive.races.timeline import timeline
from modelcheck.conformance.drive.result import FailedRun, RejectedOrder
from modelcheck.conformance.drive.schedule import (
    CallRecord,
    Ending,
    Entry,
    Overlap,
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


class SerialComparison:
    """Checks runs that end in an overlap, and adds what it finds to `outcomes`."""

    def __init__(self, interface: Interface, runs: SerialRuns, outcomes: RaceOutcomes) -> None:
        self._interface = interface
        self._runs = runs
        self._outcomes = outcomes

    def check(self, found: RunTranscript) -> None:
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
        entries = [each.entry for each in records]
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
        differences = (each.symptoms for each in self._orders(found))
        return self._outcomes.new_names(_overlap(found), differences)

    def _orders(self, found: RunTranscript) -> Iterator[RejectedOrder]:
        """Yield each serial order of the last calls. The reason is "" if it explains the run."""
        prefix = _prefix(found)
        # Each compared value has a title for sentences, and a path for the names of symptoms.
        probe: list[tuple[str, tuple[str, ...]]] = [
            (f"a later {each}", (f"later-{each.action}",)) for each in self._runs.probe
        ]
        for order in orders(self._interface, found.records[-1]):
            calls = [each.call for each in order]
            serial = self._runs.serial((*prefix, *(each.input for each in calls)))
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
            yield RejectedOrder(tuple(each.input.text for each in calls), reason, tuple(reasons))

    def _unstable_order(self, found: RunTranscript) -> tuple[Entry, ...] | None:
        """Return serial calls whose results differ from run to run, if there are any."""
        # A reply with few random values may well be the same in one repetition.
        for order in list(orders(self._interface, found.records[-1])) * _REPETITIONS:
            entries = (*_prefix(found), *(each.call.input for each in order))
            if self._runs.run(entries).outcome != self._runs.serial(entries).outcome:
                return entries
        return None

    def _hints(self, record: CallRecord) -> Iterator[str]:
        """Yield the reasons why the adapter, and not the code, may have caused a failure."""
        entry = record.entry
        if isinstance(entry, Overlap) and entry.repeats_caller and self._interface.shared is None:
            yield _ONE_CALLER
        errors = [each.reply.identity for each in _calls(record) if isinstance(each.reply, Raised)]
        if len(set(errors)) < len(errors):
            yield _ONE_EXCEPTION

    def _advice(self, found: RunTranscript) -> Iterator[str]:
        """Suggest `may_abort` if that would explain a run. Changes the endings in its records."""
        names: set[str] = set()
        calls = _calls(found.records[-1])
        for call in calls:
            if isinstance(call.reply, Raised):
                call.ending = Ending.ABORTED
                names.add(call.reply.kind.__name__)
        has_winner = any(each.ending is Ending.RETURNED for each in calls)
        if has_winner and not all(each.reason for each in self._orders(found)):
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
    return tuple(each.input for each in found.records[:-1])


def _overlap(found: RunTranscript) -> Overlap:
    overlap = found.records[-1].entry
    assert isinstance(overlap, Overlap)
    return overlap


def _calls(record: CallRecord) -> list[CallRecord]:
    return [record, *(other for each in record.stops for other in each.others)]
