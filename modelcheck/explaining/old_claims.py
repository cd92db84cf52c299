"""`--base`: searches the current design for violations of the claims that a branch has changed.

A branch can hide a bug by weakening the specification. But it may also mean to change it, so this
gives warnings, and no verdict depends on it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from attrs import Factory, evolve

from modelcheck.checking.allowance import Allowance, work_of
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import (
    Check,
    Claim,
    Expectation,
    ExpectHolds,
    ExpectScenario,
    Model,
    is_lemma,
)
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.expectations import should_hold
from modelcheck.core.results.leading_run import leading_first
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.explaining.explanations import search_and_explain
from modelcheck.language.loading.base_claims import (
    ChangedClaim,
    Restored,
    load_base,
    with_claims_of_base,
)
from modelcheck.language.loading.file import File
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.stopping import OutOfTime

_LEAST_STATES = {"native": 1_000_000, "reference": 20_000}
"""The limit of each search by engine, unless the file's own checks are larger."""

_MOST_SEARCHES = 4
"""The searches for one file may do as much work as this many native ones that reach their limit."""


@frozen
class BrokenClaim:
    """A violation that only the claims of the base show.

    outcome   the search of the current design with those claims
    changes   those that were undone for this check
    has_held  false if the search of the base has reached its limit without a violation
    """

    outcome: Outcome
    violation: PropertyResult
    changes: tuple[ChangedClaim, ...]
    has_held: bool


@frozen
class OldClaims:
    """What trying the claims of the base on the current design has found.

    broken     one for each property that has held at the base, and fails now
    lost       the claims that do not fit the design
    rejected   the checks that do not fit it
    undecided  the checks that a limit has stopped
    """

    broken: tuple[BrokenClaim, ...] = ()
    lost: tuple[ChangedClaim, ...] = ()
    rejected: tuple[str, ...] = ()
    undecided: tuple[str, ...] = ()


def compared_with_base(
    file: File,
    outcomes: Sequence[Outcome],
    options: CheckOptions,
    deadline: Deadline,
    *,
    with_removed: bool,
) -> OldClaims:
    """Try the claims of the base that the branch has changed on the current design.

    outcomes      of the file's own checks. Those that have passed are searched as they were
    with_removed  whether the checks that the branch has removed are searched too

    Cost: no search unless a claim has changed. Otherwise one for each check that the change
    concerns, and one of the base for each that fails. A number of states bounds them all.
    """
    if file.base is None or not file.base.has(file.resolved.source):
        return OldClaims()
    try:
        restored = with_claims_of_base(file, file.base)
        if not restored.changes:
            return OldClaims(lost=tuple(restored.lost))
        base = load_base(file.base)
    except SpecError:  # `with_base` warns of a base that does not load
        return OldClaims()
    own_states = max((outcome.stats.distinct for outcome in outcomes), default=0)
    states = max(_LEAST_STATES[options.search.engine], 2 * own_states)
    search = evolve(options.search, stop_at_failure=False, keep_going=False, unexpected_only=True)
    variants = Variants(search, deadline).within(states)
    allowance = Allowance(_MOST_SEARCHES * max(states, _LEAST_STATES["native"]))
    trial = _Trial(base, restored, options.settings, variants, allowance)
    wanted = {outcome.check.name for outcome in outcomes if outcome}
    if with_removed:
        wanted |= set(base) - set(file)
    for name in base:
        if name in wanted and name in set(restored.file):
            trial.try_check(name)
    broken = tuple(trial.broken.values())
    return OldClaims(broken, tuple(restored.lost), tuple(trial.rejected), tuple(trial.undecided))


@define
class _Trial:
    """Searches the checks of the base one after the other, and collects the results.

    broken               by the name of the violated property, which gets only one
    rejected, undecided  the checks that do not fit the design, and those that a limit has stopped
    """

    base: File
    restored: Restored
    settings: Settings
    variants: Variants
    allowance: Allowance
    broken: dict[str, BrokenClaim] = Factory(dict)
    rejected: list[str] = Factory(list)
    undecided: list[str] = Factory(list)

    def try_check(self, name: str) -> None:
        """Search the check `name` of the base on the current design, if a change concerns it."""
        if not (changes := list(self._changes_for(name))):
            return
        try:
            self._compare(name, changes)
        except SpecError:
            self.rejected.append(name)
        except OutOfTime, MemoryError:
            self.undecided.append(name)

    def _changes_for(self, name: str) -> Iterator[ChangedClaim]:
        """Yield the changes of a check and of those that it is `like`, then of all other claims."""
        checks = {change.name: change for change in self.restored.changes if change.kind == "check"}
        like = {check.name: check.like for check in self.restored.file.checks}
        current: str | None = name
        while current is not None:
            if current in checks:
                yield checks[current]
            current = like[current]
        yield from (change for change in self.restored.changes if change.kind != "check")

    def _compare(self, name: str, changes: Sequence[ChangedClaim]) -> None:
        old = self.base.instance(name, self.settings)
        claimed = _claimed_by(old, self.restored.file.instance(name, self.settings))
        if not claimed.expectations:
            return
        if self.allowance.is_spent or self.variants.deadline.is_over():
            self.undecided.append(name)
            return
        now = self._search(claimed)
        violations = [
            result for result in now.results if result.is_refuted and should_hold(old, result.name)
        ]
        if not violations and (now.limits or any(result.at_limit for result in now.results)):
            self.undecided.append(name)
        violations = [result for result in violations if result.name not in self.broken]
        if not violations:
            return
        before = {result.name: result for result in self._search(_claimed_by(old, old)).results}
        for result in leading_first(now, violations):
            # A scenario that only the current check has is not among the old results.
            if result.name in before and before[result.name].verdict not in VIOLATED:
                has_held = before[result.name].verdict is Verdict.HOLDS
                self.broken[result.name] = BrokenClaim(now, result, tuple(changes), has_held)

    def _search(self, check: Check) -> Outcome:
        outcome = search_and_explain(self.variants, check)
        self.allowance.spend(work_of(outcome))
        return outcome


def _claimed_by(old: Check, check: Check) -> Check:
    """Narrow a check to what the old one expects to hold. It expects nothing if that is nothing.

    An expected failure that is gone, or another number of states or steps, hides no bug.
    """
    claims = (prop.name for prop in old.model.properties if not is_lemma(prop))
    names = {name for name in (*claims, "deadlock") if should_hold(old, name)}

    def narrowed(model: Model) -> Model:
        # The history of operations is a part of the state, and only its properties keep it.
        kept = (prop for prop in model.properties if prop.name in names or isinstance(prop, Claim))
        return evolve(model, properties=tuple(kept))

    expectations: list[Expectation] = [ExpectHolds()] if names else []
    expectations += (line for line in check.expectations if isinstance(line, ExpectScenario))
    return evolve(check.with_model(narrowed), expectations=tuple(expectations))
