"""The operations of a recorded history, each from its call to its return."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from modelcheck.conformance.records.times import Time
from modelcheck.conformance.tracking.patterns import Pattern
from modelcheck.core.model.values import Value


class HistoryEvent(NamedTuple):
    """The line of a file that records a call or a return, and when that happened.

    time      a timestamp, or the position if the history has no timestamps
    position  among the records of the file. A line may have several
    """

    path: str
    line: int
    time: Time
    position: int = 0

    @property
    def place(self) -> str:
        """The file and the line number: `history.jsonl:2`."""
        return f"{self.path}:{self.line}"


class HistoryOperation(NamedTuple):
    """One call of an operation of the object.

    kind      the operation's position among those of the object
    answer    a pattern for what it returned: `(value,)`, or `()` if the operation has no result
    key       the object that it was called on, as JSON text; None if the history has no keys
    returned  None if it never returned. It may then take effect at any later time, or never
    previous  the call of the caller's last operation that returned, if any. That operation takes
              effect first, even if their timestamps are equal or overlap. See `in_caller_order`
    """

    caller: str
    kind: int
    arguments: tuple[Value, ...]
    called: HistoryEvent
    key: str | None = None
    previous: HistoryEvent | None = None
    returned: HistoryEvent | None = None
    answer: Pattern = ()


def in_caller_order(operations: Iterable[HistoryOperation]) -> list[HistoryOperation]:
    """Set `previous` among these operations. Those of one file come in the order of their calls."""
    last_returned: dict[tuple[str, str], HistoryEvent] = {}
    linked = []
    for each in operations:
        caller = (each.called.path, each.caller)
        linked.append(each._replace(previous=last_returned.get(caller)))
        if each.returned is not None:
            last_returned[caller] = each.called
    return linked
