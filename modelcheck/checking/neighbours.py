"""Searches the neighbours of a small check that holds: one more member, and one more fault.

A size that is one too small often hides a bug. Each search has a limit on states and none on time,
so its result is the same on every machine. Nothing here can give a pass.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.checking.search import search
from modelcheck.checking.variants.variants import expecting_to_hold, in_memory
from modelcheck.core.model.model import Action, Check, ExpectHolds, Model, Reachable, is_lemma
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.control import ANY_VIOLATION, Control
from modelcheck.core.results.expectations import expected_failures, wanted
from modelcheck.core.results.neighbour import Neighbour, NeighbourVerdict, OneMore
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, by_cause
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.small_searches import MOST_INTERPRETED, interpreted_if_small
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import LoadedCheck, check_info
from modelcheck.language.parse import tree
from modelcheck.support.acceptances import acceptance_of
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import Limits, StopReason

MOST_STATES = 50_000
"""Of a check whose neighbours are searched, and of each of them."""

_MOST_STATES_OF_REFERENCE = 2_000
"""The same if the user has asked for the reference engine, which is that much slower."""

_GROWTH = {OneMore.MEMBER: 4, OneMore.DEFAULT_BUDGET: 2, OneMore.OWN_BUDGET: 2}
"""By about this factor a neighbour has more states. It only chooses the way to search."""


class _Candidate(NamedTuple):
    raised: OneMore
    change: Settings


def has_neighbours(outcome: Outcome) -> bool:
    """Return true if a check holds, is small, and has no comment that accepts its size."""
    check = outcome.check
    is_small_pass = outcome.verdict == "holds" and outcome.stats.distinct <= MOST_STATES
    if not (is_small_pass and outcome.as_expected) or outcome.stats.with_kept_messages:
        return False
    if not isinstance(check, LoadedCheck) or check.settings is None or check.span is None:
        return False
    return acceptance_of("check-too-small", check.span) is None


def neighbours_of(
    outcome: Outcome, options: SearchOptions, control: Control
) -> tuple[Neighbour, ...]:
    """Search the neighbours of an outcome that `has_neighbours`, except those the file rules out.

    Cost: a search of about `MOST_STATES` states at most, for each sort and each fault budget.
    """
    most = _MOST_STATES_OF_REFERENCE if options.engine == "reference" else MOST_STATES
    options = evolve(
        in_memory(options),
        limits=Limits(states=most, memory=options.limits.memory),
        keep_going=False,
        until=(ANY_VIOLATION,),
        unexpected_only=True,
        traced=None,
        caches_unfinished=True,
        loops_of=tuple(prop.name for prop in outcome.check.model.properties),
    )
    check = outcome.check
    assert isinstance(check, LoadedCheck) and check.settings is not None
    searches = _NeighbourSearches(
        check, check.settings, outcome.stats.distinct, options, control.child()
    )
    members = list(_more_members(check))
    faults = list(dict.fromkeys(_more_faults(outcome, check)))
    found = [*map(searches.of_one, members), *searches.of_faults(faults)]
    return tuple(neighbour for neighbour in found if neighbour is not None)


def _more_members(check: LoadedCheck) -> Iterator[_Candidate]:
    for name, size in check.numbers.items():
        if check.file.resolved.unset.get(name):  # true for a sort, and false for a parameter
            yield _Candidate(OneMore.MEMBER, Settings({name: size + 1}))


def _more_faults(outcome: Outcome, check: LoadedCheck) -> Iterator[_Candidate]:
    written = _written_settings(check).budgets
    for fault, budget in outcome.used_budgets.items():
        action = next(action for action in check.model.actions if action.name == fault)
        parameter = written[fault] if fault in written else _declared_budget(check, fault)
        if isinstance(parameter, str) and parameter in check.numbers:
            # A budget that is set directly would bypass an axiom on its parameter.
            yield _Candidate(OneMore.OWN_BUDGET, Settings({parameter: budget + 1}))
        else:
            is_default = fault not in written and _is_shipped(action)
            raised = OneMore.DEFAULT_BUDGET if is_default else OneMore.OWN_BUDGET
            yield _Candidate(raised, Settings(budgets={fault: budget + 1}))


def _written_settings(check: LoadedCheck) -> Settings:
    """Return what the `check` block sets, with what the user has overridden."""
    return check_info(check.file, check.name).settings | (check.settings or Settings())


def _declared_budget(check: LoadedCheck, fault: str) -> str | None:
    """Return `F` if the file declares this fault with `at most F`."""
    for declaration in check.file.syntax.declarations:
        match declaration:
            case tree.Action(name=name, at_most=tree.Upper(parameter)) if name.name == fault:
                return parameter
            case _:
                pass
    return None


def _is_shipped(action: Action) -> bool:
    return action.span is not None and shipped.is_library(action.span.source)


def _without_goals_and_lemmas(model: Model) -> Model:
    """Neither says anything about a larger instance: both serve to examine the model itself."""
    kept = (p for p in model.properties if not (isinstance(p, Reachable) or is_lemma(p)))
    return evolve(model, properties=tuple(kept))


@frozen
class _NeighbourSearches:
    """Searches the neighbours of a check that has these overridden settings and so many states."""

    check: LoadedCheck
    settings: Settings
    states: int
    options: SearchOptions
    control: Control

    def of_faults(self, faults: Sequence[_Candidate]) -> list[Neighbour | None]:
        """Search with one more of each fault, and first with all at once if that may be small."""
        growth = _GROWTH[OneMore.OWN_BUDGET] ** len(faults)
        are_budgets = all(candidate.change.budgets for candidate in faults)
        # No fault has to happen, so each run of a neighbour is a run with all budgets raised.
        if len(faults) > 1 and are_budgets and growth * self.states <= MOST_STATES:
            budgets = {name: n for one in faults for name, n in one.change.budgets.items()}
            together = self._search(Settings(budgets=budgets), growth)
            if together is not None and together.verdict == "holds":
                return [Neighbour(*candidate, NeighbourVerdict.HOLDS) for candidate in faults]
        return [self.of_one(candidate) for candidate in faults]

    def of_one(self, candidate: _Candidate) -> Neighbour | None:
        """Search a neighbour; None if the file excludes it, or has it as a check of its own."""
        raised, change = candidate
        if self._is_a_check(change) or (outcome := self._search(change, _GROWTH[raised])) is None:
            return None
        violations = _real_violations(outcome)
        if not violations:
            return Neighbour(raised, change, _verdict_without_violation(outcome))
        if self._is_expected(change, violations):
            return Neighbour(raised, change, NeighbourVerdict.STATED)
        command = CheckOptions(settings=self.settings | change).command(
            shipped.called(self.check.file.path), self.check.name, violations[0].name
        )
        ((name, number),) = change.numbers.items()
        sizes = (other.settings.numbers.get(name, 0) for other in self.check.file.checks)
        return Neighbour(
            raised,
            change,
            NeighbourVerdict.VIOLATED,
            violations[0],
            outcome,
            command,
            has_overrides=bool(self.settings),
            is_size_in_use=any(size >= number for size in sizes),
        )

    def _search(self, change: Settings, growth: int) -> Outcome | None:
        """Return None if an axiom or a type excludes the instance, or the engine rejects it."""
        try:
            instance = self.check.file.instance(self.check.name, self.settings | change)
            # The change explains a violation, and no recent edit or setting of a stage does.
            instance = evolve(instance, blames_edits=False, blames_stages=False)
            variant = expecting_to_hold(instance.with_model(_without_goals_and_lemmas))

            def run(options: SearchOptions) -> Outcome:
                return search(variant, options, self.control)

            if growth * self.states <= MOST_INTERPRETED:
                return interpreted_if_small(run, self.options, MOST_INTERPRETED)
            return run(self.options)
        except SpecError:
            return None

    def _is_a_check(self, change: Settings) -> bool:
        """Return true if the file has this very instance, whose own result then counts."""
        settings = _written_settings(self.check) | change
        file = self.check.file
        same = (other.name for other in file.checks if other.settings == settings)
        return any(_says_whether_it_holds(file[name]) for name in same)

    def _is_expected(self, change: Settings, violations: Sequence[PropertyResult]) -> bool:
        """Return true if a check of the same design with this size expects such a violation."""
        names = {violation.name for violation in violations}
        file = self.check.file
        for other in file.checks:
            if names.intersection(expected_failures(other.expectations)):
                model = file[other.name].model
                budgets = {action.name: action.at_most for action in model.actions}
                numbers = {**model.settings.values, **budgets}
                has_size = all(numbers.get(name) == n for name, n in change.numbers.items())
                is_alike = has_size and _design(model) == _design(self.check.model)
                if is_alike and not self._fails_without(change, other.name):
                    return True
        return False

    def _fails_without(self, change: Settings, name: str) -> bool:
        """Return true if the check `name` also fails with one fewer than `change` has.

        Its failure is then due to another of its numbers, such as a quorum that is too low.
        """
        fewer = change.changes_to({raised: n - 1 for raised, n in change.numbers.items()})
        other = evolve(self, check=self.check.file[name], settings=Settings())
        outcome = other._search(fewer, growth=1)
        return outcome is not None and bool(_real_violations(outcome))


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
    real = [r for r in violated if r.is_refuted and r.kind not in ("range", "capacity")]
    if any(result.kind in ("range", "capacity") for result in violated):
        # A step that overflows is not taken, which may be all that causes a hang.
        real = [r for r in real if not (r.misses_a_goal or r.kind == "deadlock")]
    return by_cause(real)


def _verdict_without_violation(outcome: Outcome) -> NeighbourVerdict:
    if outcome.verdict == "holds":
        return NeighbourVerdict.HOLDS
    if outcome.stop_reasons - {StopReason.STATES}:
        return NeighbourVerdict.STOPPED
    return NeighbourVerdict.TOO_LARGE if outcome.stop_reasons else NeighbourVerdict.UNDECIDED
