"""The targets in which mutants are searched, and the result of one trial."""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum, auto

from attrs import evolve

from modelcheck.auditing.bounds import Bounds
from modelcheck.auditing.mutation.result import CheckViolation
from modelcheck.checking.allowance import stored_states
from modelcheck.core.analysis.unread_ghosts import unread_ghosts
from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.model import ERROR_KINDS, is_lemma
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.outcome import PASSING, Outcome
from modelcheck.engines.search.stages.search import is_reducible
from modelcheck.support.lazy_attrs import frozen

OVERFLOWS = frozenset({"range", "capacity", "keeps-growing"})
"""The errors that show only that a bound was exceeded, and not that anything is wrong."""


class MutantEffort(Enum):
    """How far a mutant is searched. Many mutants have far more states than the protocol."""

    FIRST = auto()
    """Up to its first violation, in about three times as many states as the protocol has."""
    ALL = auto()
    """For all its violations, in about three times as many states as the protocol has."""
    BOUNDED = auto()
    """As FIRST, but a small check gets at least a fixed number of states."""
    PERSIST = auto()
    """Up to its first violation, or else to the audit's highest limit on states."""


@frozen(eq=False)
class MutationTarget:
    """An instance in which mutants are searched, with the results of the unchanged protocol.

    claims     the properties that hold in it and are required to, and perhaps `deadlock`
    scenarios  the names of its scenarios
    errors     the kinds of runtime error that the protocol is not known to be free of
    states     its number of states; `stored` is the number after symmetry reduction
    generated  its number of initial states and steps
    depth      the depth of its search
    actions    the names of the actions that are enabled in some state
    has_liveness  whether a claim can depend on fairness
    sizes      the raised sizes of a larger instance; empty for a check
    has_whole_counts  false if its counts or a mutant's may leave out unread ghosts or other stages
    is_by_stages  whether it is searched stage by stage, so that the whole model can have any size
    bounds     the sizes of the inferred bounds that the protocol needs; see `bounds.py`. Empty if
               the search of a mutant raises them as far as it needs
    lemmas     the claims that are lemmas
    """

    check: str
    claims: frozenset[str]
    scenarios: frozenset[str] = frozenset()
    errors: frozenset[str] = frozenset()
    states: int = 0
    stored: int = 0
    generated: int = 0
    depth: int = 0
    actions: frozenset[str] = frozenset()
    has_liveness: bool = True
    sizes: Settings = Settings()
    has_whole_counts: bool = True
    is_by_stages: bool = False
    bounds: tuple[tuple[Inferred, int], ...] = ()
    lemmas: frozenset[str] = frozenset()

    @property
    def is_larger(self) -> bool:
        """True for a larger instance of a check, and false for the check itself."""
        return bool(self.sizes.numbers)

    @classmethod
    def of(cls, outcome: Outcome, bounds: Bounds) -> MutationTarget:
        """Build the target for a check that has passed."""
        holding = [result for result in outcome.results if result.verdict in PASSING]
        required = [result for result in holding if matters(outcome.check, result.name)]
        stats = outcome.stats
        model = outcome.check.model
        return cls(
            outcome.check.name,
            claims=frozenset(r.name for r in required if r.kind not in ("scenario", *ERROR_KINDS)),
            scenarios=frozenset(result.name for result in required if result.kind == "scenario"),
            errors=frozenset(ERROR_KINDS) - {result.name for result in holding},
            states=stats.distinct,
            stored=stored_states(outcome),
            generated=stats.generated,
            depth=stats.depth,
            actions=frozenset(name for name, count in stats.enabled if count),
            has_liveness=any(result.kind in ("liveness", "refines") for result in required),
            has_whole_counts=not (model.pipeline.has_links or unread_ghosts(model).positions),
            is_by_stages=is_reducible(outcome.check),
            bounds=tuple(bounds.items()),
            lemmas=frozenset(prop.name for prop in model.properties if is_lemma(prop)),
        )


@frozen
class Trial:
    """The result of searching one mutant in one target.

    errors  new kinds of runtime error, or the id of the diagnostic that rejects the mutant
    open    the claims and scenarios that have no verdict and, if a search was cut short, the kinds
            of runtime error
    counts  the numbers of distinct and of generated states, if the search was complete
    assumptions  those of the search, such as the limits that cut off its runs
    work    its cost in states
    """

    violations: tuple[CheckViolation, ...] = ()
    errors: tuple[str, ...] = ()
    open: frozenset[str] = frozenset()
    counts: tuple[int, int] | None = None
    assumptions: tuple[str, ...] = ()
    work: int = 0

    @property
    def is_noticed(self) -> bool:
        """True if the check would not pass with this mutant."""
        return bool(self.violations or self.errors)

    @property
    def is_conclusive(self) -> bool:
        """True if the check notices more than an overflow, so that no further search is needed."""
        return bool(self.violations) or not OVERFLOWS.issuperset(self.errors)

    def violates_only(self, names: Collection[str]) -> bool:
        """Return true if nothing is violated that is not among these properties."""
        return all(violation.name in names for violation in self.violations)

    def with_violations_of(self, earlier: Trial | None) -> Trial:
        """Add the violations that only an earlier, longer search has found."""
        known = {violation.name for violation in self.violations}
        more = (v for v in earlier.violations if v.name not in known) if earlier else ()
        return evolve(self, violations=(*self.violations, *more))
