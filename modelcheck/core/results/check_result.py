"""`CheckResult`: the outcome of a check, with the results of the searches that have followed it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TypeAlias

from attrs import asdict, evolve, field

from modelcheck.core.analysis.covering.refusal import Refusal
from modelcheck.core.model.model import (
    ExpectCount,
)
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.core.results.neighbour import Neighbour
from modelcheck.core.results.outcome import Outcome, Stats
from modelcheck.core.results.phase import PhaseDone
from modelcheck.core.results.result import Status
from modelcheck.core.results.sample import SimulationResult
from modelcheck.core.results.symptom_causes import SymptomCause
from modelcheck.support.diagnostics import Diagnostic, Severity
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import INTERRUPTION


@frozen(repr=False, kw_only=True)
class CheckResult(Outcome):
    """An outcome, with what `decide` adds to it, and the `Advice` that is given after that.

    causes             of each unexpected violation whose trace has a fault; None if not searched
    symptom_causes     the faults behind each unexpected violation in a sink of a pipeline
    covering           the covering search; None unless it ran and the own search is unfinished
    simulation         the random runs of a check that asks for them in place of a search
    neighbours         the instances that are larger by one, if it is small and holds
    smaller_instances  None if none was tried
    larger_instances   None if not requested. If one fails, so does this result
    stopped_faults     a gap for each fault budget that a `limit` keeps every run from using up
    untriggered        a gap for each property that holds, but that no check of the file triggers.
                       After random runs, for each that these have not triggered
    phases             those that have run, in the order in which they began
    skipped            a gap for each phase that was due, but that `--skip` names
    file_warnings      the warnings about the file, if `modelcheck.check` has run this check alone.
                       A vacuity error among them makes this result fail
    vacuity_gap        set if that call made vacuity an error, but a limit prevented its analysis
    lacked_solver      true if the solver's process has failed, so that another run may differ
    """

    causes: tuple[Causes, ...] | None = None
    symptom_causes: tuple[SymptomCause, ...] = ()
    covering: Covering | None = None
    simulation: SimulationResult | None = None
    neighbours: tuple[Neighbour, ...] = ()
    smaller_instances: SmallerInstances | None = None
    larger_instances: LargerInstances | None = None
    stopped_faults: tuple[Gap, ...] = ()
    untriggered: tuple[Gap, ...] = ()
    phases: tuple[PhaseDone, ...] = field(default=(), eq=False)
    skipped: tuple[Gap, ...] = ()
    file_warnings: tuple[Diagnostic, ...] = ()
    vacuity_gap: Gap | None = None
    lacked_solver: bool = False

    @classmethod
    def of(cls, outcome: Outcome) -> CheckResult:
        """Return an outcome as a result. If it is a bare one, no later stage has found anything."""
        if isinstance(outcome, CheckResult):
            return outcome
        return cls(**asdict(outcome, recurse=False))

    def cause_without_faults(self, name: str) -> Cause | None:
        """Return the run without faults that the shortest trace of `name` hides, if it is known."""
        return next(
            (causes.without_faults for causes in self.causes or () if causes.name == name), None
        )

    @property
    def was_interrupted(self) -> bool:
        """True if the check is undecided because its search was interrupted."""
        return INTERRUPTION in self.limits and self.as_expected is None

    @property
    def caveats(self) -> Caveats:
        """The caveats of the outcome, and the gaps that are due to limits and vacuity."""
        vacuity = () if self.vacuity_gap is None else (self.vacuity_gap,)
        gaps = (*self.stopped_faults, *self.untriggered, *self.skipped, *vacuity)
        return evolve(super().caveats, gaps=gaps)

    def _restrictions(self) -> Iterator[str]:
        yield from super()._restrictions()
        expects_counts = any(
            isinstance(expectation, ExpectCount) for expectation in self.check.expectations
        )
        if self.larger_instances and expects_counts:
            yield "the expected counts do not apply to larger instances"

    def _status_of_verdict(self) -> Status:
        if self.larger_instances is not None and self.larger_instances.failed is not None:
            return Status.FAIL
        if any(warning.severity is Severity.ERROR for warning in self.file_warnings):
            return Status.FAIL
        if any(neighbour.withholds_pass for neighbour in self.neighbours):
            return Status.UNDECIDED
        return super()._status_of_verdict()


@frozen
class Cause:
    """A set of faults with which a property is violated, each with its budget in the check.

    is_minimal  true if it is known not to fail without any one of them
    command     the command line that shows a trace with only these faults
    outcome     a search whose violation of the property needs exactly these faults
    settings    the fault budgets that `command` sets
    """

    faults: tuple[str, ...]
    is_minimal: bool
    command: str
    outcome: Outcome = field(repr=False)
    settings: Settings = field(default=Settings(), repr=False)


@frozen
class Causes:
    """The smallest known sets of faults with which the property `name` is violated, smallest first.

    is_complete  true if every set of faults is decided, so that there is no other cause
    """

    name: str
    found: tuple[Cause, ...]
    is_complete: bool

    @property
    def without_faults(self) -> Cause | None:
        """The cause that needs no fault at all; None if there is none."""
        return next((cause for cause in self.found if not cause.faults), None)


Sizes: TypeAlias = tuple[int, ...]


@frozen
class LargerInstances:
    """The results of repeating a check with larger sizes (`--grow`).

    start       the sorts, parameters and faults that were raised, with their values in the check
    frontier    the maximal instances that hold, those with the most states first
    failed      the smallest instance that fails, with its outcome
    skipped     the instances without a verdict, each with an error message or its unfinished
                outcome
    left_alone  the numeric parameters that were not raised
    unexamined  the liveness properties of which some of those that hold have only shown that they
                do not hang within the limits
    """

    start: Settings
    frontier: tuple[Sizes, ...]
    failed: tuple[Sizes, Outcome] | None
    skipped: tuple[tuple[Sizes, str | Outcome], ...]
    left_alone: tuple[str, ...] = ()
    unexamined: tuple[str, ...] = ()

    @property
    def names(self) -> tuple[str, ...]:
        """The names of what was raised, in the order of every `Sizes`."""
        return tuple(self.start.numbers)


@frozen
class Proposal:
    """A smaller instance of a check that was too large, with the outcome of searching it.

    sizes    the sizes that differ from the original check
    command  the command line that repeats the search
    """

    sizes: Settings
    command: str
    outcome: Outcome


@frozen
class SmallerInstances:
    """The results of trying smaller instances of a check that was too large for its limits.

    tried   the number of instances searched
    fits    the largest instance whose result was as expected
    failed  the first instance with a safety violation that the check does not expect
    untried  if the time has ended before either was found, the command of an instance to try
    """

    tried: int = 0
    fits: Proposal | None = None
    failed: Proposal | None = None
    untried: str | None = None


@frozen
class Covering:
    """What the covering search has added to a check.

    stats     its counts; None unless it was complete
    refusals  why each set of messages that it has left in the states is not covered
    decided   the names of the results that it has decided
    searched  the number of states that the check's own search has found
    open_goals  each liveness property that the search for bounded liveness has left open, and why
    """

    stats: Stats | None
    refusals: tuple[Refusal, ...]
    decided: tuple[str, ...]
    searched: int
    open_goals: tuple[tuple[str, str], ...] = ()
