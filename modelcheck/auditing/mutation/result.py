"""The results of the mutants and of the larger instances, as data."""

from __future__ import annotations

from enum import Enum

from modelcheck.auditing.mutation.mutants import Mutant
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import PropertyKind, PropertyResult, Verdict
from modelcheck.support.lazy_attrs import frozen


class MutantVerdict(Enum):
    """Whether and how the audited checks notice a mutant."""

    KILLED = "killed"
    """A property or scenario that a check requires to hold is violated, there is a deadlock, or a
    failure that a check expects does not occur."""
    ERROR = "error"
    """A check finds a runtime error other than an overflow or rejects the mutant, but finds no
    violation of a property."""
    OVERFLOW = "overflow"
    """A value exceeds its range or capacity, or keeps growing, and no property is seen violated."""
    EQUIVALENT = "equivalent"
    """Nothing is violated, and the mutant has the same runs as the protocol in every check, except
    perhaps in those of `Audit.large`."""
    SURVIVED = "survived"
    """Complete searches of the checks find no violation; equivalence was not shown."""
    UNFINISHED = "unfinished"
    """No violation was found, but a search did not finish, or was beyond the audit's allowance."""


@frozen
class CheckViolation:
    """A property, scenario or deadlock that is violated in a check.

    steps  the length of the shortest trace; None if there is no trace, as for `reachable`
    """

    name: str
    kind: PropertyKind
    verdict: Verdict
    steps: int | None
    check: str

    @classmethod
    def of(cls, result: PropertyResult, check: str) -> CheckViolation:
        """Summarise a violated property of a check, without its trace."""
        return cls(result.name, result.kind, result.verdict, result.steps, check)


@frozen
class LargerViolation:
    """A violation that needs a larger instance than any check has.

    sizes  the sorts, parameters and fault budgets in which the instance is larger than its check
    """

    sizes: Settings
    violation: CheckViolation


@frozen
class MutantResult:
    """The result of one mutant.

    violations  what it violates in the smallest check that kills it, and perhaps in others
    errors      the kinds of runtime error that it has, or the ids of the diagnostics that reject it
    larger      for a mutant that no check notices, a larger instance that does
    lost        the failures that a check expects and that it does not have, as verdicts `holds`
    assumptions  those of its searches, such as the limits that cut off its runs
    is_complete  each of its searches has decided every property, and has met no runtime error
    """

    mutant: Mutant
    verdict: MutantVerdict
    violations: tuple[CheckViolation, ...] = ()
    errors: tuple[str, ...] = ()
    larger: LargerViolation | None = None
    lost: tuple[CheckViolation, ...] = ()
    assumptions: tuple[str, ...] = ()
    is_complete: bool = False

    @property
    def is_survivor(self) -> bool:
        """True if it has survived, and changes the protocol rather than a fault or a channel."""
        return self.verdict is MutantVerdict.SURVIVED and not self.mutant.environment

    @property
    def only_overflows(self) -> bool:
        """True if it is a bug in the protocol that only a bound notices, and no property."""
        return self.verdict is MutantVerdict.OVERFLOW and not self.mutant.environment

    @property
    def is_missed(self) -> bool:
        """True if it is a bug in the protocol that no property notices."""
        return self.is_survivor or self.only_overflows

    @property
    def is_open(self) -> bool:
        """True if it is a bug in the protocol, and it is undecided whether a property notices."""
        return self.verdict is MutantVerdict.UNFINISHED and not (
            self.mutant.environment or self.larger
        )

    @property
    def is_unnoticed(self) -> bool:
        """True if the checks in which this mutant was searched pass with it."""
        return self.verdict in (MutantVerdict.SURVIVED, MutantVerdict.EQUIVALENT)


@frozen
class LargerInstance:
    """A larger instance of a check, in which the protocol and the unnoticed mutants are tried.

    finished    false if the protocol itself has no verdict there, so that no mutant was tried
    violations  the safety properties of the check that the protocol itself violates there
    unfinished  the number of mutants whose search there did not finish or was skipped
    errors      the kinds of runtime error that the protocol itself has there. A step with an error
                is not taken, so it proves nothing that a mutant violates no property there
    runs        the number of random runs of the protocol, made because its search did not finish
    most_steps  the maximum length of these runs
    """

    check: str
    sizes: Settings
    finished: bool
    violations: tuple[CheckViolation, ...] = ()
    unfinished: int = 0
    errors: tuple[str, ...] = ()
    runs: int = 0
    most_steps: int = 0

    @property
    def needs_a_sample(self) -> bool:
        """True if random runs may show a violation that is a finding, and that no search has seen.

        A violation with more faults is no finding: it describes the design's fault tolerance.
        """
        return not (self.finished or self.violations or self.sizes.budgets)
