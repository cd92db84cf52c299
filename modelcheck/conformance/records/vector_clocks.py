"""Vector clocks (Fidge 1988, Mattern 1989), and the test that they describe one possible run."""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import NamedTuple, TypeAlias

from modelcheck.conformance.records.errors import BadValue
from modelcheck.conformance.records.json_lines import JsonLine
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.stopping import polling

VectorClock: TypeAlias = Mapping[str, int]
"""For each process, how many of its events are known. Entries of 0 are left out."""

_RULE = (
    "a process raises its own entry at each event, and takes the larger of both entries when it "
    "receives a message"
)


def vector_clock(data: Mapping[str, object]) -> VectorClock:
    """Convert a JSON object. Raises BadValue."""
    clock = {}
    for process, count in data.items():
        if type(count) is not int or count < 0:
            message = f"the entry of `{process}` in the vector clock is not a count"
            raise BadValue(message, 'write it as {"web-1": 3, "web-2": 0}', process)
        if count:
            clock[process] = count
    return clock


def happens_before(first: VectorClock, second: VectorClock) -> bool:
    """Return true if `second` has seen all that `first` has, and more."""
    return first != second and _unseen(first, second) is None


def _unseen(first: VectorClock, second: VectorClock) -> str | None:
    """Return a process of which `first` has seen more than `second`, if any."""
    return next((each for each, count in first.items() if count > second.get(each, 0)), None)


class _Stamped(NamedTuple):
    """The clock of one line. The line is read again if a diagnostic needs it."""

    clock: VectorClock
    read: Callable[[int, int], JsonLine]
    offset: int
    number: int

    @property
    def line(self) -> JsonLine:
        return self.read(self.offset, self.number)


class Causality:
    """Collects the vector clocks of all lines, and keeps them in memory."""

    def __init__(self) -> None:
        self._of_process: dict[str, list[_Stamped]] = defaultdict(list)

    def add(
        self, line: JsonLine, process: str, clock: VectorClock, read: Callable[[int, int], JsonLine]
    ) -> None:
        """Add a line. `read` finds it by its offset and number. Raises BadValue."""
        if process not in clock:
            message = f"the vector clock has no count for its own process `{process}`"
            raise BadValue(message, "name processes in one way, and count their events from 1")
        self._of_process[process].append(_Stamped(clock, read, line.offset, line.number))

    def silent_processes(self) -> set[str]:
        """Return the names in clocks that no line has as its process. One may be misspelt."""
        names = {name for lines in self._of_process.values() for e in lines for name in e.clock}
        return names - self._of_process.keys()

    def require_consistency(self) -> None:
        """Raise SpecError unless an event that has seen another has also seen what that one has.

        Otherwise the two would count as concurrent, and the search could put them in any order.
        The time is proportional to the number of lines times the square of that of the processes.
        """
        counts = {}
        for process, lines in self._of_process.items():
            # The lines of one process may be in several files, which come in any order.
            lines.sort(key=lambda each: (each.clock[process], sum(each.clock.values())))
            counts[process] = [each.clock[process] for each in lines]
        for process, lines in self._of_process.items():
            for position, later in enumerate(polling(lines)):
                if position:
                    _require_seen(lines[position - 1], later)
                for other, count in later.clock.items():
                    if other != process and (seen := bisect_right(counts.get(other, ()), count)):
                        earlier = self._of_process[other][seen - 1]
                        _require_seen(earlier, later)
                        if earlier.clock == later.clock:
                            raise _contradiction(earlier, later, "each has seen the other")


def _require_seen(earlier: _Stamped, later: _Stamped) -> None:
    if (process := _unseen(earlier.clock, later.clock)) is not None:
        counts = f"{later.clock.get(process, 0)} here, and {earlier.clock[process]} there"
        reason = f"this event has seen that one, but the entry of `{process}` is {counts}"
        raise _contradiction(earlier, later, reason)


def _contradiction(earlier: _Stamped, later: _Stamped, reason: str) -> SpecError:
    other = earlier.line
    headline = f"the vector clock contradicts that of {other.path}:{other.number}"
    at = later.line.label("time")
    return SpecError([Diagnostic("time-order", headline, at, notes=(reason,), help=(_RULE,))])
