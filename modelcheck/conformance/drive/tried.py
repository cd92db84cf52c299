"""What a test without a model has tried. A pass claims no more than this.

The report shows it under the result line:

    deposit   returns 200       changes the state  paused at 2 contacts
    withdraw  returns 200, 409  changes the state  paused at 4 contacts
    not tried: separate processes; anything between two contacts, such as a race in memory
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from modelcheck.conformance.drive.pausing.pauses import ContactPoint
from modelcheck.conformance.drive.pausing.wire import hidden
from modelcheck.conformance.drive.schedule import CallRecord, Ending, Raised
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.text import clipped, plural

NEVER_TRIED = ("separate processes", "anything between two contacts, such as a race in memory")

_LONGEST_REPLY = 200
_WIDEST_REPLIES = 28


@frozen
class TriedOperation:
    """What the calls of one method of the adapter did, and where they were stopped.

    replies         the distinct values that it returned, as text without secrets
    errors          the names of the exceptions that it raised without being interrupted
    changes_state   true if some call was seen to change the state
    paused_at       the number of distinct contacts at which it was paused
    interrupted_at  the same for kills, lost connections and other interruptions
    """

    name: str
    replies: tuple[str, ...]
    errors: tuple[str, ...]
    changes_state: bool
    paused_at: int
    interrupted_at: int


@frozen
class Tried:
    """The facts about the runs of a test without a model.

    schedules  the number of runs that were compared with undisturbed ones
    scope      phrases that say which states and kinds of schedule these runs covered
    not_tried  phrases for what a reader might expect them to cover
    waived_pairs  the pairs of operations that had a race, but did not fail because of a waiver
    """

    schedules: int
    operations: tuple[TriedOperation, ...]
    scope: tuple[str, ...] = ()
    not_tried: tuple[str, ...] = NEVER_TRIED
    waived_pairs: tuple[str, ...] = ()


class CallTally:
    """Collects the replies and stops of calls, by operation."""

    def __init__(self) -> None:
        self._replies: defaultdict[str, dict[object, None]] = defaultdict(dict)
        self._paused: defaultdict[str, set[ContactPoint | None]] = defaultdict(set)
        self._interrupted: defaultdict[str, set[ContactPoint | None]] = defaultdict(set)

    def add(self, record: CallRecord) -> None:
        """Count a call that has ended, and those that were made at its stops."""
        name = record.input.action
        if record.ending is Ending.RETURNED:
            self._replies[name][record.reply] = None
        for stop in record.stops:
            points = self._interrupted if stop.stop.interruption else self._paused
            points[name].add(stop.stop.point)
            for other in stop.others:
                self.add(other)

    def operation(self, name: str, *, changes_state: bool) -> TriedOperation:
        """Return the facts about an operation."""
        replies = self._replies[name]
        values = (hidden(str(reply)) for reply in replies if not isinstance(reply, Raised))
        return TriedOperation(
            name,
            tuple(dict.fromkeys(clipped(value, _LONGEST_REPLY) for value in values)),
            tuple(reply.kind.__name__ for reply in replies if isinstance(reply, Raised)),
            changes_state,
            len(self._paused[name]),
            len(self._interrupted[name]),
        )


def tried_lines(tried: Tried) -> Iterator[str]:
    """Yield a row for each operation, and then what was and was not tried."""
    rows = [_cells(operation) for operation in tried.operations]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    for row in rows:
        yield "  ".join(map(str.ljust, row, widths, strict=False)).rstrip()
    for title, phrases in ("tried", tried.scope), ("not tried", tried.not_tried):
        if phrases:
            yield f"{title}: {'; '.join(phrases)}"


def _cells(operation: TriedOperation) -> tuple[str, ...]:
    outcomes = [
        f"{verb} {clipped(', '.join(values), _WIDEST_REPLIES)}"
        for verb, values in (("returns", operation.replies), ("raises", operation.errors))
        if values
    ]
    counts = {"paused": operation.paused_at, "interrupted": operation.interrupted_at}
    stops = [f"{verb} at {plural(count, 'contact')}" for verb, count in counts.items() if count]
    return (
        operation.name,
        "; ".join(outcomes) or "no reply",
        "changes the state" if operation.changes_state else "changes nothing",
        ", ".join(stops) or "never paused",
    )
