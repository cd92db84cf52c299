"""Searches the neighbours of a small check that holds: the instances with one number raised by 1.

A size that is one too small often hides a bug. Each search is bounded by its states and its work,
never by time, so its result is the same on every machine. Nothing here can give a pass.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from attrs import Factory, evolve

from modelcheck.checking.allowance import Allowance, stored_states
from modelcheck.checking.hangs.limit_marks import with_limit_marks
from modelcheck.checking.neighbour_choice import (
    Candidate,
    candidates,
    limit_parameters,
    written_settings,
)
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.outgrown_keys import has_outgrown, ranges_of_keys, with_range_errors
from modelcheck.checking.variants.variants import Variants, expecting_to_hold
from modelcheck.core.model.model import (
    Check,
    ErrorKind,
    ExpectError,
    ExpectHolds,
    Model,
    Reachable,
    is_lemma,
    sampling_of,
)
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.visit import walk
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.control import ANY_VIOLATION
from modelcheck.core.results.expectations import expected_failures, wanted, with_results
from modelcheck.core.results.neighbour import Neighbour, NeighbourVerdict, OneMore
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, by_cause
from modelcheck.core.results.without_limits import OUT_OF_WORK
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.acceptances import acceptance_of
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import define
from modelcheck.support.limits import Limits, StopReason

MOST_STATES = 50_000
"""Of a check whose neighbours are searched. Each of them is searched at least as far."""

WORK = 12_000_000
"""A neighbour goes on beyond `MOST_STATES` until it has taken this, in steps times variables."""
_FEWEST_VARIABLES = 6
"""A step of a smaller model takes no less time."""

WORK_OF_ALL = 12_000
"""No further neighbour is begun after this work, about five seconds, unless it has one more member.

The unit is the time to build and compile one node of a model. A search costs these nodes, and:"""
_WORK_PER_UNIT = 8_000
_WORK_OF_HANGS = 2_000
"""One unit for so much of `WORK`, and this for each property that is examined beyond the limits
in vain. The latter never keeps a neighbour from being tried that could withhold the pass."""
_SHARE_OF_BOUNDS = 1 / 3
"""Another upper bound is raised only within this share, since that seldom finds anything."""

_MOST_STATES_OF_REFERENCE = 2_000
"""In place of both, if the user has asked for the reference engine, which is that much slower."""

_OVERFLOWS: tuple[ErrorKind, ...] = ("range", "capacity")
"""The errors of a type that was sized for the check, and is too small for its neighbour."""


def has_neighbours(outcome: CheckResult) -> bool:
    """Return true if a check holds, is small, and has no comment that accepts its size."""
    check = outcome.check
    # A check that the covering search has decided is small, unless its own search shows otherwise.
    states = outcome.covering.searched if outcome.covering else outcome.stats.distinct
    if not (outcome.passes_search and states <= MOST_STATES and outcome.as_expected):
        return False
    if not isinstance(check, LoadedCheck) or check.settings is None or check.span is None:
        return False
    return acceptance_of("check-too-small", check.span) is None


def neighbours_of(
    outcome: Outcome, variants: Variants, *, with_notes: bool = True
) -> tuple[Neighbour, ...]:
    """Search the neighbours of an outcome that `has_neighbours`, except those the file rules out.

    with_notes  false to leave out those that cannot withhold the pass

    Cost: usually one search for each size and parameter, and one for all fault budgets, within
    `WORK_OF_ALL`. Those that can withhold the pass come first.
    """
    options = variants.options
    most = _MOST_STATES_OF_REFERENCE if options.engine == "reference" else MOST_STATES
    work = WORK // max(len(outcome.check.model.variables), _FEWEST_VARIABLES)
    variants = variants.with_options(
        limits=Limits(states=most, least_work=work, memory=options.limits.memory),
        keep_going=False,
        until=(ANY_VIOLATION,),
        unexpected_only=True,
        traced=None,
        caches_unfinished=True,
        samples_states=False,
        loops_of=tuple(prop.name for prop in outcome.check.model.properties),
    )
    check = outcome.check
    assert isinstance(check, LoadedCheck) and check.settings is not None
    searches = _NeighbourSearches(check, check.settings, outcome, variants)
    listed = [one for one in candidates(outcome, check) if with_notes or one.raised.can_object]
    found: dict[Candidate, Neighbour | None] = {}
    faults = [one for one in listed if one.change.budgets]
    for one in sorted(listed, key=lambda one: not one.raised.can_object):
        if one in faults and searches.may_begin(one):
            for fault in searches.holding_together(faults):
                found[fault] = Neighbour(fault.raised, fault.change, NeighbourVerdict.HOLDS)
            faults = []
        if one not in found:
            found[one] = searches.of_one(one)
    return tuple(neighbour for one in listed if (neighbour := found[one]) is not None)


@define(eq=False)
class _NeighbourSearches:
    """Searches the neighbours of a check, which has these overridden settings and this outcome."""

    check: LoadedCheck
    settings: Settings
    outcome: Outcome
    variants: Variants
    has_proved_in_vain: bool = False
    spent_on_hangs: int = 0
    allowance: Allowance = Factory(lambda: Allowance(WORK_OF_ALL))  # copies share it

    def may_begin(self, candidate: Candidate) -> bool:
        """Return true if enough of the budget is left for this kind of neighbour."""
        if candidate.raised.can_object:
            return candidate.raised is OneMore.MEMBER or not self.allowance.is_spent
        kept = (1 - _SHARE_OF_BOUNDS) * WORK_OF_ALL if candidate.raised is OneMore.BOUND else 0
        return self.allowance.left - self.spent_on_hangs > kept

    def _charge(self, outcome: Outcome) -> Outcome:
        model, stats = outcome.check.model, outcome.stats
        steps = stats.generated * stored_states(outcome) // max(1, stats.distinct)
        searching = steps * max(len(model.variables), _FEWEST_VARIABLES) // _WORK_PER_UNIT
        self.allowance.spend(sum(1 for _ in walk((model.actions, model.properties))) + searching)
        return outcome

    def holding_together(self, faults: Sequence[Candidate]) -> Sequence[Candidate]:
        """Raise several budgets at once, to compile only once. Return those that are thus decided.

        No fault has to happen, so each run of a neighbour is a run with all budgets raised.
        """
        # The counts of this search could not tell whether a limit has stopped one of the faults.
        faults = [one for one in faults if not self._limits_of(one)]
        if len(faults) < 2:
            return ()
        budgets = {name: n for one in faults for name, n in one.change.budgets.items()}
        # It saves a compilation for each of them, and so may take as long as they would together.
        together = evolve(self, variants=_with_work_times(len(faults), self.variants))
        found = together._search_within_limits(Settings(budgets=budgets), OneMore.OWN_BUDGET)
        if found is None or found[0].verdict != "holds":  # a hang may be due to any of them
            return ()
        return faults if self.variants.with_hangs(found[0]).verdict == "holds" else ()

    def of_one(self, candidate: Candidate) -> Neighbour | None:
        """Search a neighbour; None if the file excludes it, or has it as a check of its own."""
        raised, change, _ = candidate
        if self._is_a_check(change):
            return None
        if not self.may_begin(candidate):
            return Neighbour(raised, change, NeighbourVerdict.NOT_TRIED)
        if (found := self._search_within_limits(change, raised)) is None:
            return None
        outcome, limits = found
        if raised is not OneMore.BOUND and not _real_violations(outcome):
            outcome = self._beyond_limits(outcome, raised)
        violations = _real_violations(outcome)
        if not violations:
            return Neighbour(raised, change, self._verdict(candidate, outcome), limits)
        if self._is_expected(change, violations):
            return Neighbour(raised, change, NeighbourVerdict.STATED, limits)
        command = CheckOptions(settings=self.settings | change | limits).command(
            shipped.called(self.check.file.path), self.check.name, violations[0].name
        )
        ((name, number),) = change.numbers.items()
        file = self.check.file
        sizes = (file[other.name].numbers.get(name, 0) for other in file.checks)
        return Neighbour(
            raised,
            change,
            NeighbourVerdict.VIOLATED,
            limits,
            violations[0],
            outcome,
            command,
            is_sort=file.resolved.unset.get(name, False),
            has_overrides=bool(self.settings),
            is_size_in_use=not change.budgets and any(size >= number for size in sizes),
        )

    def _search_within_limits(
        self, change: Settings, raised: OneMore
    ) -> tuple[Outcome, Settings] | None:
        """Search an instance, and raise the limits that only it reaches. Also return these.

        A limit that suffices for the check is often used up by one more member or fault. A second
        search then costs far less than the proofs beyond that limit, and tries the new runs too.
        """
        outcome = self._search(change, raised)
        if outcome is None:
            return None
        if raised is OneMore.BOUND:
            return outcome, Settings()
        new = set(outcome.reached_limits) - set(self.outcome.reached_limits)
        names = [name for name in limit_parameters(self.check, new) if name not in change.values]
        if names and not outcome.stop_reasons and not _real_violations(outcome):
            step = len(change.numbers)
            limits = Settings({name: self.check.numbers[name] + step for name in names})
            higher = self._search(change | limits, raised)
            if higher is not None and _is_conclusive(higher):
                return higher, limits
        return outcome, Settings()

    def _search(self, change: Settings, raised: OneMore) -> Outcome | None:
        """Return None if an axiom or a type excludes the instance, or the engine rejects it."""
        try:
            instance = self.check.file.instance(self.check.name, self.settings | change)
            # The change explains a violation, and no recent edit or setting of a stage does.
            instance = evolve(instance, blames_edits=False, blames_stages=False)
            variant = expecting_to_hold(instance.with_model(lambda m: self._narrowed(m, raised)))
            # An expected error does not end the search, so a violation behind it is still found.
            expected = (*variant.expectations, *map(ExpectError, _OVERFLOWS))
            growth = 4 if raised is OneMore.MEMBER else 2  # it only selects the engine
            variant = evolve(variant, expectations=expected, likely_sizes=dict(self.outcome.sizes))
            variants = self.variants
            if raised is OneMore.BOUND:  # it can only give a note, so it gets one short search
                variants = _with_work_times(0, variants)
            likely = growth * self.outcome.stats.distinct
            outcome = self._charge(variants.search(variant, likely))
            # Keys that have grown with the change are no other bound: they may be one too few.
            if has_outgrown(outcome, same := ranges_of_keys(self.check.model)):
                variant = variant.with_model(lambda model: with_range_errors(model, same))
                outcome = self._charge(variants.search(variant, likely))
        except SpecError:
            return None
        return with_limit_marks(_expecting_to_hold(outcome))

    def _narrowed(self, model: Model, raised: OneMore) -> Model:
        """Leave out the properties about which a neighbour can show nothing new."""
        # Goals and lemmas serve to examine the model itself.
        kept = [p for p in model.properties if not (isinstance(p, Reachable) or is_lemma(p))]
        if raised is OneMore.LIMIT:
            results = self.outcome.results
            proved = {r.name for r in results if r.without_limits and r.without_limits.is_proved}
            kept = [prop for prop in kept if prop.name not in proved]
        return evolve(model, properties=tuple(kept))

    def _beyond_limits(self, outcome: Outcome, raised: OneMore) -> Outcome:
        """Look for real hangs behind those at a limit, and where it can pay, for traps and loops.

        The check has looked for those at every higher limit itself. And a proof that has failed for
        one neighbour will hardly succeed for the next, so it is not repeated for a mere note.
        """
        is_worth_it = raised in (OneMore.MEMBER, OneMore.DEFAULT_BUDGET) or (
            raised is OneMore.OWN_BUDGET and not self.has_proved_in_vain
        )
        too_large = [r.name for r in self.outcome.results if r.without_limits == OUT_OF_WORK]
        examined = self.variants.with_hangs(outcome, proves=is_worth_it, too_large=too_large)
        attempts = (result.without_limits for result in examined.results)
        self.spent_on_hangs += _WORK_OF_HANGS * sum(bool(a and not a.is_proved) for a in attempts)
        self.has_proved_in_vain |= is_worth_it and any(r.at_limit for r in examined.results)
        return examined

    def _verdict(self, candidate: Candidate, outcome: Outcome) -> NeighbourVerdict:
        """Return the verdict of a neighbour without a violation."""
        if outcome.stop_reasons - {StopReason.STATES}:
            return NeighbourVerdict.STOPPED
        if outcome.stop_reasons:
            return NeighbourVerdict.TOO_LARGE
        # A state counts the faults, so a further one that could happen would add states.
        own = self.outcome.stats  # the count of a covering search cannot show that
        may_be_equal = bool(own.covered) or outcome.stats.distinct == own.distinct
        is_stopped = may_be_equal and self._limits_of(candidate) & set(outcome.reached_limits)
        if outcome.verdict != "holds" or is_stopped:
            return NeighbourVerdict.UNDECIDED
        return NeighbourVerdict.HOLDS

    def _limits_of(self, candidate: Candidate) -> set[str | None]:
        """Return the `limit` lines of the fault whose budget a candidate raises."""
        faults = (action for action in self.check.model.actions if action.name == candidate.fault)
        return {guard.limit for fault in faults for guard in limits_of(fault)}

    # --- what the file says about a neighbour ---

    def _is_a_check(self, change: Settings) -> bool:
        """Return true if the file has this very instance, whose own result then counts."""
        settings = written_settings(self.check) | change
        file = self.check.file
        searched = (other for other in file.checks if not sampling_of(other.expectations))
        same = (other.name for other in searched if other.settings == settings)
        return any(_says_whether_it_holds(file[name]) for name in same)

    def _is_expected(self, change: Settings, violations: Sequence[PropertyResult]) -> bool:
        """Return true if a check of the same design with this size expects such a violation."""
        names = {violation.name for violation in violations}
        return any(
            not self._fails_without(change, other) for other in self._checks_of_size(change, names)
        )

    def _checks_of_size(self, change: Settings, names: set[str]) -> Iterator[str]:
        """Yield the checks of the same design and size that expect one of these to fail."""
        file = self.check.file
        for other in file.checks:
            if names.intersection(expected_failures(other.expectations)):
                check = file[other.name]
                budgets = {action.name: action.at_most for action in check.model.actions}
                numbers = {**check.numbers, **budgets}
                has_size = all(numbers.get(name) == n for name, n in change.numbers.items())
                if has_size and _design(check.model) == _design(self.check.model):
                    yield other.name

    def _fails_without(self, change: Settings, name: str) -> bool:
        """Return true if the check `name` also fails with one fewer than `change` has.

        Its failure is then due to another of its numbers, such as a quorum that is too low.
        """
        fewer = change.changes_to({raised: n - 1 for raised, n in change.numbers.items()})
        other = evolve(self, check=self.check.file[name], settings=Settings())
        outcome = other._search(fewer, OneMore.OWN_BUDGET)
        return outcome is not None and bool(_real_violations(self.variants.with_hangs(outcome)))


def _with_work_times(factor: int, variants: Variants) -> Variants:
    """Return searches that may do this multiple of the work beyond their limit on states."""
    limits = variants.options.limits
    return variants.with_options(limits=evolve(limits, least_work=factor * limits.least_work))


def _expecting_to_hold(outcome: Outcome) -> Outcome:
    """Drop the expected errors, which a report of the outcome must not show."""
    check = evolve(outcome.check, expectations=(ExpectHolds(),))
    return with_results(evolve(outcome, check=check), outcome.results)


def _is_conclusive(outcome: Outcome) -> bool:
    """Return true if a search has found a violation, or that all holds and no hang is in doubt."""
    is_in_doubt = any(result.is_pending_at_limit for result in outcome.results)
    return bool(_real_violations(outcome)) or (outcome.verdict == "holds" and not is_in_doubt)


def _says_whether_it_holds(check: Check) -> bool:
    """Return false for a check that only follows scenarios, or only expects goals to be missed."""
    goals = {prop.name for prop in check.model.properties if isinstance(prop, Reachable)}
    must_hold = ExpectHolds() in wanted(check.expectations)
    return must_hold or not goals.issuperset(expected_failures(check.expectations))


def _design(model: Model) -> tuple[dict[str, object], frozenset[str]]:
    """Return the settings that choose between designs, as opposed to those that size one."""
    switches = {name: v for name, v in model.settings.values.items() if type(v) is not int}
    return dict(switches), frozenset(model.settings.removed_rules)


def _real_violations(outcome: Outcome) -> list[PropertyResult]:
    """Return the violations that are not due to a `limit`, a range or a capacity being too low."""
    violated = [result for result in outcome.results if result.verdict in VIOLATED]
    real = [r for r in violated if r.is_refuted and r.kind not in _OVERFLOWS]
    if any(result.kind in _OVERFLOWS for result in violated):
        # A step that overflows is not taken, which may be all that keeps a run from its goal.
        real = [result for result in real if not result.misses_a_goal]
    return by_cause(real)
