"""What a run found: verdicts, counts, traces. Worded for people by `report`."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum
from typing import Literal, TypeAlias

from attrs import field

from modelcheck.diagnostics import Diagnostic
from modelcheck.lazy_attrs import frozen
from modelcheck.model.failure import Failure
from modelcheck.model.limits import Stop, StopReason
from modelcheck.model.model import (
    ERROR_KINDS,
    AlwaysPossible,
    Check,
    Expectation,
    Invariant,
    Linearizable,
    Liveness,
    Obligation,
    Reachable,
    Refinement,
    SequentiallyConsistent,
    StepProperty,
)
from modelcheck.model.terms import Term
from modelcheck.model.types import Type
from modelcheck.model.values import Value
from modelcheck.results.agreement import Agreement, Disagreement
from modelcheck.results.estimate import Estimate
from modelcheck.results.reasons import NeedsOneMachine, Reason, Stopped
from modelcheck.results.trace import LoopFairness, Trace


class Verdict(Enum):
    """Of one property. UNDECIDED is never success."""

    HOLDS = "holds"
    FAILS = "fails"
    BLOCKS = "blocks"
    LIVELOCKS = "livelocks"
    UNDECIDED = "undecided"


VIOLATED = frozenset({Verdict.FAILS, Verdict.BLOCKS, Verdict.LIVELOCKS})


PropertyKind: TypeAlias = Literal[
    "invariant",
    "step",
    "reachable",
    "always possible",
    "liveness",
    "refines",
    "linearizable",
    "sequentially consistent",
    "deadlock",
    "range",
    "capacity",
    "undefined",
    "two-writes",
]


KINDS: dict[type, PropertyKind] = {
    Invariant: "invariant",
    StepProperty: "step",
    Reachable: "reachable",
    AlwaysPossible: "always possible",
    Liveness: "liveness",
    Refinement: "refines",
    Linearizable: "linearizable",
    SequentiallyConsistent: "sequentially consistent",
}
"""Of what is found of a property, by its type."""


class Vacuity(Enum):
    """Why a line that holds says nothing, or less than it seems to."""

    NOTHING_TO_CHOOSE = "nothing to choose"
    """Its quantifier never had anything to go through."""
    NEVER_TRIGGERED = "never triggered"
    """Its condition was never true."""
    CONDITION_NOT_NEEDED = "condition not needed"
    """It was true everywhere without its condition: the property is stronger than it is written."""


@frozen
class Coverage:
    """Which conditions of a line of a property ever held: see `antecedent`."""

    chosen: bool
    triggered: bool
    needed: bool

    @property
    def vacuity(self) -> Vacuity | None:
        """Why it says nothing, None if it says something."""
        if not self.chosen:
            return Vacuity.NOTHING_TO_CHOOSE
        if not self.triggered:
            return Vacuity.NEVER_TRIGGERED
        return None if self.needed else Vacuity.CONDITION_NOT_NEEDED

    def __or__(self, other: Coverage) -> Coverage:
        """What came up here or there."""
        return Coverage(
            self.chosen or other.chosen,
            self.triggered or other.triggered,
            self.needed or other.needed,
        )


@frozen
class PropertyResult:
    """What a property's verdict rests on.

    steps    length of the shortest trace, of a lasso without the loop's return; None without one
    part     the violated line, of liveness the obligation; None if there is only one line
    binding  for a liveness obligation under `forall`, the names and values chosen
    failure  for the four errors
    reason   why it is undecided, where a runtime error happened, why a refinement fails, or why
             there is no trace; `modelcheck.reason_text` puts it into words
    """

    name: str
    kind: PropertyKind
    verdict: Verdict
    steps: int | None = None
    trace: Trace | None = field(default=None, repr=False)
    part: Term | Obligation | None = field(default=None, repr=False)
    binding: tuple[tuple[str, Type, Value], ...] = ()
    failure: Failure | None = None
    reason: Reason | None = None
    coverage: tuple[Coverage, ...] = ()
    """What came up of each line, in the order of the file; () if there is nothing to be asked."""
    loop_fairness: tuple[LoopFairness, ...] = field(default=(), repr=False)
    """Of a livelock: how its loop is fair; filled in by whoever has checked that it is."""
    shortest: bool = True
    """False if a trace with fewer than `steps` steps may exist, as after random runs."""

    @property
    def misses_a_goal(self) -> bool:
        """Whether it is violated because a goal is not reached, which further steps could mend."""
        if self.kind in ("reachable", "always possible"):
            return self.verdict in VIOLATED
        return self.verdict in (Verdict.BLOCKS, Verdict.LIVELOCKS)

    @property
    def triggered(self) -> bool:
        """False if what the property speaks of never came up in any line: it holds vacuously."""
        return not self.coverage or any(line.triggered for line in self.coverage)


def by_cause(found: Iterable[PropertyResult]) -> list[PropertyResult]:
    """The findings, causes before what may follow from them; else in their order."""
    return sorted(found, key=_cause)


def first_cause(found: Iterable[PropertyResult]) -> int:
    """The place of findings by their first cause: lower for what may be why others come."""
    return min((_cause(each) for each in found if each.verdict in VIOLATED), default=_SAFETY)


_ERROR, _SAFETY, _DEADLOCK, _LIVENESS = range(4)


def _cause(found: PropertyResult) -> int:
    if found.verdict not in VIOLATED:
        return _SAFETY
    if found.kind in ERROR_KINDS:
        return _ERROR
    if found.kind == "deadlock":
        return _DEADLOCK
    return _LIVENESS if found.misses_a_goal else _SAFETY


@frozen
class Mark:
    """A `fair` mark, and what becomes of a property without it.

    weakened  with weak fairness in place of strong; None if the mark is weak
    dropped   without any; None if it is not asked, since weak fairness is not enough already
    """

    action: str
    strong: bool
    weakened: PropertyResult | None
    dropped: PropertyResult | None

    @property
    def needed(self) -> Literal["strong", "weak"] | None:
        """The fairness without which the property fails; None if it needs none, or if a limit
        left that undecided.
        """
        if self.weakened is not None and self.weakened.verdict in VIOLATED:
            return "strong"
        if self.dropped is not None and self.dropped.verdict in VIOLATED:
            return "weak"
        return None

    @property
    def undecided(self) -> Reason | None:
        """Why it is not known what becomes of the property; None if it is."""
        for found in (self.weakened, self.dropped):
            if found is not None and found.verdict is Verdict.UNDECIDED:
                return found.reason
        return None


@frozen
class FairnessNeeded:
    """The fairness that a liveness property, which holds, holds thanks to.

    marks        each dropped alone, in the order of the file
    without_any  what becomes of it without any fairness; None if some mark is needed by itself
    """

    name: str
    marks: tuple[Mark, ...]
    without_any: PropertyResult | None


@frozen
class Machines:
    """What the machines of a cluster have done since they last began.

    threads  of all together
    fullest  the name of the one that has least room; it has allocated `bytes` of `allowed`
    uneven   the most states that one has, divided by its share of all
    sent     bytes from machine to machine
    waiting  the share of the time in which a machine has waited for the others
    starting  seconds to connect, start the workers and compile there; also before a loss
    """

    count: int
    threads: int
    fullest: str
    bytes: int
    allowed: int
    uneven: float
    sent: int
    waiting: float
    starting: float


@frozen
class Measured:
    """Statistics of the native engine, for `--stats`.

    threads   that searched
    compile   seconds to make the model machine code
    bits      of a state
    words     of 64 bits that a state takes
    bytes     allocated for states and the table of those seen
    load      the share of the table that is in use
    stored    states within the constraint, up to a renaming of members
    checking  seconds to judge the properties of the whole graph, when the search had ended
    """

    threads: int
    compile: float
    bits: int
    words: int
    bytes: int
    load: float
    stored: int
    checking: float = 0.0
    estimate: Estimate | None = None
    """Of the whole search, if it ended early."""
    machines: Machines | None = None
    """Of the cluster, if one has taken part."""


@frozen
class Stats:
    """Counts as the language page defines them.

    depth     number of states on the longest shortest path; 0 if there is no initial state
    enabled   for each action in the order of the file, how many of its instances were enabled
    """

    distinct: int
    generated: int
    depth: int
    enabled: tuple[tuple[str, int], ...]
    seconds: float = field(default=0.0, eq=False)
    measured: Measured | None = field(default=None, eq=False)
    """None if the engine does not measure."""
    at_limits: tuple[int, ...] = ()
    """In how many expanded states a `limit` holds a step back: any, then each of the model's."""
    cached: bool = field(default=False, eq=False)
    """Whether the search is an earlier one, from the cache of verdicts."""

    def per_second(self, count: int) -> int:
        """In whole numbers: a count may be too large for a float."""
        return count * 10**9 // max(1, round(self.seconds * 1e9))


@frozen
class Outcome:
    """The result of a check.

    complete  every reachable state was visited and expanded
    limits    the limits or other events that stopped the search, empty if none
    found     one for each property of the model, in the order of the file, then deadlock and the
              four errors
    as_expected  True, False, or None where something listed is not decided
    unmet     the expectations that did not come out, with what came instead; among them `holds`,
              which a check that lists no failure expects too
    warnings  what qualifies the verdict
    """

    check: Check
    stats: Stats
    complete: bool
    limits: tuple[Stop, ...]
    found: tuple[PropertyResult, ...]
    as_expected: bool | None
    unmet: tuple[tuple[Expectation, str], ...] = ()
    warnings: tuple[Diagnostic, ...] = ()
    outside: int = 0
    """How many states the constraint has cut off."""
    needs: tuple[FairnessNeeded, ...] | None = None
    """For each liveness property that holds what it needs; None if that was not asked."""
    compared: Agreement | Disagreement | None = None
    """How it goes with a bounded search and the proofs; None if that was not asked."""
    grown: LargerInstances | None = None
    """What became of larger instances; None if that was not asked."""
    smaller: SmallerInstances | None = None
    """What became of smaller instances; None if none was looked for."""

    @property
    def verdict(self) -> Literal["holds", "violated", "unfinished"]:
        """Of the check as a whole, whatever was expected."""
        if any(f.verdict in VIOLATED for f in self.found):
            return "violated"
        if not self.complete or any(f.verdict is Verdict.UNDECIDED for f in self.found):
            return "unfinished"
        return "holds"

    @property
    def stop_reasons(self) -> frozenset[StopReason]:
        """What stopped the search, or the check of some property after the search."""
        reasons = {stop.reason for stop in self.limits}
        for each in self.found:
            if isinstance(each.reason, Stopped):
                reasons |= {stop.reason for stop in each.reason.stops}
            elif isinstance(each.reason, NeedsOneMachine):
                reasons.add(StopReason.MEMORY)
        return frozenset(reasons)

    def __getitem__(self, name: str) -> PropertyResult:
        """What was found of the property (or error kind) `name`."""
        for each in self.found:
            if each.name == name:
                return each
        raise KeyError(name)


Sizes: TypeAlias = tuple[int, ...]


@frozen
class LargerInstances:
    """What became of larger instances.

    names     of the sorts, parameters and faults, in the order of all sizes
    frontier  the instances that hold and lie below no other such, those with most states first
    failed    the smallest that fails, with its outcome
    skipped   those without a verdict, each with an error message or its unfinished outcome
    left_alone  the number parameters that were not raised
    """

    names: tuple[str, ...]
    frontier: tuple[Sizes, ...]
    failed: tuple[Sizes, Outcome] | None
    skipped: tuple[tuple[Sizes, str | Outcome], ...]
    left_alone: tuple[str, ...] = ()


@frozen
class Proposal:
    """A smaller instance that was searched.

    sizes    those that differ
    command  that searches it again
    """

    sizes: dict[str, int]
    command: str
    outcome: Outcome


@frozen
class SmallerInstances:
    """What became of smaller instances of a check that was too large for its limits.

    tried   how many were searched
    fits    the largest of them that came out as expected
    failed  the first with a violation that the check does not expect
    """

    tried: int = 0
    fits: Proposal | None = None
    failed: Proposal | None = None
