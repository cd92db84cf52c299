"""The result of checking a recorded history, as values. `histories/report.py` formats it."""

from __future__ import annotations

from enum import Enum
from typing import Literal, TypeAlias

from attrs import field

from modelcheck.conformance.histories.operations import HistoryOperation
from modelcheck.conformance.records.ordering import Ordering
from modelcheck.core.model.events import Answer
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Linearizable
from modelcheck.core.model.values import State
from modelcheck.core.results.caveats import Caveats
from modelcheck.core.results.public_result import PublicResult
from modelcheck.core.results.result import Status
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import Stop

HistoryVerdict: TypeAlias = Literal["linearizable", "not linearizable", "undecided"]


class QueuePattern(Enum):
    """The ways in which a history of a queue with distinct values can be wrong."""

    NOT_ENQUEUED = "not enqueued"
    REPEATED = "repeated"
    OVERTAKEN = "overtaken"
    NOT_EMPTY = "not empty"


@frozen
class QueueFault:
    """A dequeue whose result is wrong, and the operations that show it.

    others  the earlier dequeue of a REPEATED value; the enqueues of the OVERTAKEN value and of the
            result; or those of values that keep the queue NOT_EMPTY during the call
    """

    pattern: QueuePattern
    dequeue: HistoryOperation
    others: tuple[HistoryOperation, ...]


@frozen
class HistoryViolation:
    """The furthest return that any order reaches, and that none explains.

    history   all operations on the same key
    keys      the keys that are linearizable one by one, but not together; () if one key fails alone
    position  that of the returning operation in `history`
    possible  the results that it could have had instead, ascending
    states    the states that the object can have just before the return, ascending
    has_all_states  false if `states` and `possible` are only examples
    queue_fault     set if the violation was found without a search. There are no `states` then
    """

    history: tuple[HistoryOperation, ...] = field(repr=False)
    position: int
    possible: tuple[Answer, ...]
    states: tuple[State, ...] = field(repr=False)
    keys: tuple[str, ...] = ()
    has_all_states: bool = True
    queue_fault: QueueFault | None = None

    @property
    def operation(self) -> HistoryOperation:
        """The operation whose return no order explains."""
        return self.history[self.position]


@frozen(repr=False)
class HistoryResult(PublicResult):
    """The result of `modelcheck.check_history`. It is true only if "linearizable" without a gap.

    verdict     "not linearizable" only after a complete search
    claim       the sequential object, under its name
    paths       the files of the history
    operations  the number of calls; `unfinished` of them never returned
    failed      the number of further calls that are known to have had no effect
    keys        the number of distinct keys; 1 without keys
    skipped     the number of lines that are no events, such as those of a nemesis
    states      the number of nodes that the searches visited
    seconds     the time of the searches
    members     the recorded names of the members of each sort, in the model's order
    ordering    how many pairs of events of different callers the times put in order
    violation   set if the history is not linearizable
    obstacle    set if it is undecided: a limit, or a runtime error of the object
    """

    verdict: HistoryVerdict
    claim: Linearizable = field(repr=False)
    paths: tuple[str, ...]
    operations: int = 0
    unfinished: int = 0
    failed: int = 0
    keys: int = 0
    skipped: int = 0
    states: int = 0
    seconds: float = field(default=0.0, eq=False, repr=False)
    members: dict[str, list[str]] = field(factory=dict, hash=False, repr=False)
    ordering: Ordering = Ordering()
    violation: HistoryViolation | None = None
    obstacle: Stop | Failure | None = None
    _caveats: Caveats = field(default=Caveats(), repr=False)

    @property
    def caveats(self) -> Caveats:
        """Timestamps that contradict the order of the lines, and results that are unknown."""
        return self._caveats

    def _status_of_verdict(self) -> Status:
        if self.verdict == "undecided":
            return Status.UNDECIDED
        return Status.PASS if self.verdict == "linearizable" else Status.FAIL
