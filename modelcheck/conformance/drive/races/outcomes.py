"""Tells the wrong outcomes of a race apart, so that a waiver of one hides no other.

A *symptom* says which part of a reply or of the state differs from a serial run, and how:
`visits.less`. With the *pair* of operations it makes the name of a waiver: `buy/buy:visits.less`. A
run is a new *outcome* if it has a symptom that no earlier run of its pair had.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from http import HTTPStatus
from typing import NamedTuple

from attrs import evolve

from modelcheck.conformance.drive.adapters.python_values import ObservedValue
from modelcheck.conformance.drive.pausing.wire import hidden
from modelcheck.conformance.drive.result import FailedRun
from modelcheck.conformance.drive.schedule import Overlap, Raised
from modelcheck.core.results.caveats import Gap

MOST_OUTCOMES = 4
"""A pair is not tried further once it has this many outcomes that are not waived."""

_CONSTANTS = {"None", "True", "False"}
_STATUS_CODES = {str(status.value) for status in HTTPStatus}


def symptoms(expected: object, actual: object, path: tuple[str, ...]) -> Iterator[str]:
    """Yield a name for each part in which two replies or observations differ.

    path  the name of the operation, or nothing for `observe`; then the keys that lead to the values
    """
    if expected == actual:
        return
    if isinstance(expected, ObservedValue) and isinstance(actual, ObservedValue):
        has_same_keys = expected.parts.keys() == actual.parts.keys()
        # Positions mean nothing in sets, or in lists of different lengths.
        has_parts = actual.container is dict or (actual.container is list and has_same_keys)
        keys = [key for key in expected.parts if has_parts and key in actual.parts]
        keys = [key for key in keys if expected.parts[key] != actual.parts[key]]
        for key in keys:
            word = re.sub(r"\W+", "-", hidden(key)).strip("-")
            is_only_element = actual.container is list and len(actual.parts) == 1
            longer = path if is_only_element else (*path, word)
            yield from symptoms(expected.parts[key], actual.parts[key], longer)
        if keys and has_same_keys:
            return
    yield ".".join([*(path or ["state"]), _kind_of_difference(expected, actual)])


def _kind_of_difference(expected: object, actual: object) -> str:
    if isinstance(actual, Raised):
        return actual.kind.__name__
    if str(actual) in _CONSTANTS or {str(expected), str(actual)} <= _STATUS_CODES:
        return str(actual)
    usual = _size(expected)
    found = _size(actual)
    if usual is None or found is None or usual == found:
        return "differs"
    return "more" if found > usual else "less"


def _size(value: object) -> float | None:
    if not isinstance(value, ObservedValue):
        return None
    return len(value.parts) if value.container else value.number


class OperationPair(NamedTuple):
    """The sorted names of the operations and interruptions of an overlap; there may be three."""

    names: tuple[str, ...]

    def __str__(self) -> str:
        return "/".join(self.names)

    def is_in(self, overlap: Overlap) -> bool:
        """Return true if an overlap includes this pair. For `add/add` that takes two calls."""
        return Counter(self.names) <= Counter(_participants(overlap))


def pair_of(overlap: Overlap) -> OperationPair:
    """Return the pair under which the races of an overlap are reported."""
    names = tuple(sorted(set(_participants(overlap))))
    return OperationPair(names * 2 if len(names) == 1 else names)


def _participants(overlap: Overlap) -> Iterator[str]:
    yield from (call.action for call in (overlap.stopped, *overlap.others))
    for phase in overlap.phases:
        if phase.stop.interruption is not None:
            yield phase.stop.interruption.replace(" ", "-")


class RaceOutcomes:
    """The outcomes that one test has found.

    unstable     a gap for each pair whose serial runs differ from each other
    unconfirmed  by the name of a waiver, a gap for a symptom that did not come again
    """

    def __init__(self, waivers: Sequence[str]) -> None:
        self.unstable: dict[OperationPair, Gap] = {}
        self.unconfirmed: dict[str, Gap] = {}
        self._waivers = frozenset(waivers)
        self._found: dict[OperationPair, list[FailedRun]] = {}
        self._names: set[str] = set()

    @property
    def pairs(self) -> tuple[str, ...]:
        """The names of the pairs that have a race, waived or not."""
        return tuple(map(str, self._found))

    def new_names(self, overlap: Overlap, orders: Iterable[Sequence[str]]) -> tuple[str, ...]:
        """Return the waivers' names for the new symptoms of a run, in the order that fits best.

        orders  the symptoms that the run has when it is compared with each serial order
        """
        included = [pair for pair in self._found if pair.is_in(overlap)]
        candidates = []
        for order in orders:
            new = [s for s in order if self._names.isdisjoint(f"{p}:{s}" for p in included)]
            if not new:
                return ()
            candidates.append(tuple(dict.fromkeys(f"{pair_of(overlap)}:{s}" for s in new)))
        return min(candidates, key=lambda names: (not self._waivers.issuperset(names), len(names)))

    def add(self, pair: OperationPair, outcome: FailedRun) -> None:
        """Record a new outcome that was confirmed."""
        self._found.setdefault(pair, []).append(outcome)
        self._names.update(outcome.waivers)

    def is_closed(self, overlap: Overlap) -> bool:
        """Return true if an overlap would add nothing to the report."""
        if any(pair.is_in(overlap) for pair in self.unstable):
            return True
        # A pair that fails anyway gets no second stop and no third call.
        is_plain = len(overlap.phases) == 1 and len(overlap.others) <= 1
        return any(
            len(self._unwaived(pair)) >= MOST_OUTCOMES or (self._fails(pair) and not is_plain)
            for pair in self._found
            if pair.is_in(overlap)
        )

    def has_findings(self, pair: OperationPair) -> bool:
        """Return true if a pair has a race, even a waived one, or could not be compared."""
        return pair in self._found or pair in self.unstable

    def races(self) -> tuple[FailedRun, ...]:
        """Return the first outcome of each pair that fails, with the others attached."""
        groups = (self._unwaived(pair) for pair in self._found if self._fails(pair))
        return tuple(evolve(first, other_outcomes=tuple(rest)) for first, *rest in groups)

    def gaps(self) -> Iterator[Gap]:
        """Yield what was found, if no pair fails."""
        yield from self.unstable.values()
        yield from (gap for name, gap in self.unconfirmed.items() if name not in self._names)
        for pair, outcomes in self._found.items():
            names = [name for outcome in outcomes for name in outcome.waivers]
            help = ""
            if str(pair) in self._waivers:
                race = outcomes[0].schedule[-1]
                yield Gap(str(pair), f"`{race}` is a race ({', '.join(outcomes[0].waivers)})")
                if len(names) == 1:
                    continue
                help = f"`{pair}` goes wrong in several ways, and each needs a waiver of its own"
            for outcome in outcomes:
                description = f"`{outcome.schedule[-1]}` is a race: {outcome.closest_order.reason}"
                yield from (Gap(name, description, help) for name in outcome.waivers)

    def _unwaived(self, pair: OperationPair) -> list[FailedRun]:
        return [
            outcome
            for outcome in self._found[pair]
            if not self._waivers.issuperset(outcome.waivers)
        ]

    def _fails(self, pair: OperationPair) -> bool:
        return str(pair) not in self._waivers and bool(self._unwaived(pair))
