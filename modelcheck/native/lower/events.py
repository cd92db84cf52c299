"""The numbers of the events that machine code reports."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import accumulate

from modelcheck.analysis.antecedent import Line, lines_of
from modelcheck.model.model import Liveness, Property, StepProperty
from modelcheck.results.outcome import Coverage


class Events:
    """The events that code reports, numbered: bytes of `hits`.

    violated, or witnessed  0 .. P-1, by the property's position in the model
    JUDGING   + kind: an error while a new state was judged
    EXPANDING + kind: an error in a guard, or in `stops when`
    STEPPING  + kind: an error in a step, or in a property of a step
    DEADLOCK
    SAID      three for each line: it had something to choose, its condition was true, and it was
              false without its condition
    UNCLEAR   + property: it had no value somewhere
    INITIAL   + kind: an error in `init`
    """

    def __init__(self, properties: Sequence[Property]) -> None:
        count = len(properties)
        # What is owed is known for every state when the search has ended.
        self.lines = [() if isinstance(each, Liveness) else lines_of(each) for each in properties]
        self._by_step = [isinstance(each, StepProperty) for each in properties]
        self._before = [0, *accumulate(map(len, self.lines))]
        self.checking = count
        self.expanding = count + 4
        self.stepping = count + 8
        self.deadlock = count + 12
        self.coverage = count + 13
        self.unclear = self.coverage + 3 * self._before[-1]
        self.initial = self.unclear + count
        self.count = self.initial + 4

    def of_line(self, number: int, index: int) -> int:
        """The first of the three events of a line of a property."""
        return self.coverage + 3 * (self._before[number] + index)

    def coverage_of(self, number: int, was_hit: Callable[[int], bool]) -> tuple[Coverage, ...]:
        """What came up of the lines of a property, of which something has been judged."""
        lines = enumerate(self.lines[number])
        return tuple(self._said(number, index, line, was_hit) for index, line in lines)

    def _said(
        self, number: int, index: int, line: Line, was_hit: Callable[[int], bool]
    ) -> Coverage:
        event = self.of_line(number, index)
        chosen = line.chosen is None or was_hit(event)
        if line.triggered is not None:
            triggered = was_hit(event + 1)
        elif line.chosen is None and not self._by_step[number]:
            triggered = True  # some state is always judged, but perhaps no step
        else:
            triggered = was_hit(event)
        return Coverage(chosen, triggered, line.stronger is None or was_hit(event + 2))
