"""Searches each mutant in the audited checks, and decides what has become of it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial

from attrs import Factory, evolve

from modelcheck.auditing.allowance import COMPILING, Allowance
from modelcheck.auditing.bench import Bench, Effort, Group, Target, Trial
from modelcheck.auditing.controls import has_control, trial_by_control
from modelcheck.auditing.guarantees import MustFail
from modelcheck.auditing.mutants import Mutant, Mutation
from modelcheck.auditing.result import Fate, MutantResult, Violation
from modelcheck.auditing.switch import can_be_switched
from modelcheck.auditing.workers import Workers
from modelcheck.diagnostics import SpecError
from modelcheck.lazy_attrs import define, frozen
from modelcheck.lint.accepted import acceptance_of
from modelcheck.model.stopping import OutOfTime
from modelcheck.results.expectations import is_listed
from modelcheck.results.outcome import VIOLATED, Outcome

MOST_COMPARED = 200_000
"""Mutants are compared with the protocol in checks with at most this many stored states."""
LARGE = 20_000
"""A check with more stored states than this takes seconds for all the mutants that reach it."""
_BATCH = 4


@define
class Examined:
    """What is known of a well-typed mutant so far.

    can_share      it can be compiled together with others
    trials         its trial in each check in which it was searched
    is_equivalent  None until it has been compared with the protocol
    lost           the failures that a check expects, and that the mutant does not have
    may_be_lost    a search for an expected failure ended without a verdict
    """

    can_share: bool
    trials: dict[str, Trial] = Factory(dict)
    is_equivalent: bool | None = None
    lost: tuple[Violation, ...] = ()
    may_be_lost: bool = False

    @property
    def has_passed(self) -> bool:
        """True if all its searches were complete, and found nothing."""
        return not any(each.is_noticed or each.open for each in self.trials.values())

    @property
    def fate(self) -> Fate:
        """The fate that follows from what is known."""
        if self.lost or any(each.violations for each in self.trials.values()):
            return Fate.KILLED
        if any(each.is_conclusive for each in self.trials.values()):
            return Fate.ERROR
        if any(each.errors for each in self.trials.values()):
            return Fate.OVERFLOW
        if self.is_equivalent is None or not self.has_passed or self.may_be_lost:
            return Fate.UNDECIDED
        return Fate.EQUIVALENT if self.is_equivalent else Fate.SURVIVED

    def result(self, bench: Bench, index: int) -> MutantResult:
        """Summarise the trials of the mutant with this index."""
        violations = tuple(each for trial in self.trials.values() for each in trial.violations)
        errors = dict.fromkeys(each for trial in self.trials.values() for each in trial.errors)
        mutant = bench.mutants[index]
        assumed = dict.fromkeys(e for trial in self.trials.values() for e in trial.assumptions)
        return MutantResult(
            mutant,
            self.fate,
            violations,
            tuple(errors),
            lost=self.lost,
            assumptions=tuple(assumed),
            is_complete=not any(trial.open or trial.errors for trial in self.trials.values()),
        )


def group_of(found: dict[int, Examined], indexes: Sequence[int]) -> Group:
    """Return those of the mutants that can be compiled together."""
    return tuple(each for each in indexes if found[each].can_share)


def broken(found: dict[int, Examined]) -> set[str]:
    """Return the names of all that some mutant was seen to violate."""
    trials = (trial for examined in found.values() for trial in examined.trials.values())
    return {violation.name for trial in trials for violation in trial.violations}


@frozen(eq=False)
class Plan:
    """How far the mutants are searched.

    outcomes     those of the checks as they are written
    allowance    for the mutants that are not safeguards. If it has no bound, each mutant is treated
                 as a safeguard
    is_in_doubt  true while a finding may depend on further mutants in this target. These are then
                 searched beyond the allowance, which therefore never causes or hides that finding
    decisive     the ordinary mutants that alone can cause a finding. No allowance skips them
    """

    outcomes: Sequence[Outcome]
    allowance: Allowance
    is_in_doubt: Callable[[Target], bool]
    decisive: Collection[Mutant] = ()

    def needs_a_verdict(self, mutant: Mutant) -> bool:
        """Return true for a mutant that is searched in all checks, whatever it costs."""
        return mutant.is_safeguard or not self.allowance.is_bounded

    def too_large_to_compare(
        self, targets: Sequence[Target], mutant: Mutant | None = None
    ) -> list[str]:
        """Return the checks with too many states to compare a mutant, or an ordinary one."""
        is_needed = self.needs_a_verdict(mutant) if mutant else not self.allowance.is_bounded
        most = MOST_COMPARED if is_needed else min(LARGE, MOST_COMPARED)
        return [each.check for each in targets if each.claims and each.stored > most]


def split_by_size(targets: Sequence[Target]) -> tuple[list[Target], list[Target]]:
    """Return the main targets, and the large ones that add no claim, action or scenario to them.

    Both lists are in ascending order of size.
    """
    main: list[Target] = []
    large: list[Target] = []
    for each in sorted(targets, key=lambda each: each.stored):
        claims = frozenset[str]().union(*(smaller.claims for smaller in main))
        actions = frozenset[str]().union(*(smaller.actions for smaller in main))
        adds_nothing = each.claims <= claims and each.actions <= actions and not each.scenarios
        (large if each.stored > LARGE and adds_nothing else main).append(each)
    return main, large


def examine(
    workers: Workers,
    plan: Plan,
    targets: Sequence[Target],
    found: dict[int, Examined],
    indexes: Sequence[int],
) -> None:
    """Search each well-typed one of these mutants until a check notices it; add it to `found`.

    `targets` are in ascending order of size.
    """
    new = _well_typed(workers, indexes)
    found |= new
    _search(workers, plan, targets, found, list(new))
    _compare(workers, plan, targets, found, list(new))


def _compare(
    workers: Workers,
    plan: Plan,
    targets: Sequence[Target],
    found: dict[int, Examined],
    indexes: Sequence[int],
) -> None:
    """Decide which of these mutants are equivalent to the protocol, if no check notices them."""
    mutants = workers.bench.mutants
    passed = [index for index in indexes if found[index].has_passed]
    comparisons = [
        (index, targets, found[index].trials, plan.too_large_to_compare(targets, mutants[index]))
        for index in passed
    ]
    answers = workers.map("equivalent mutants", _is_equivalent, comparisons)
    for index, answer in zip(passed, answers, strict=True):
        found[index].is_equivalent = answer


def confirm_survivors(
    workers: Workers, plan: Plan, targets: Sequence[Target], found: dict[int, Examined]
) -> None:
    """Search the mutants that would be reported as findings in further targets."""
    mutants = workers.bench.mutants
    reported = [
        index
        for index, each in found.items()
        if each.fate in (Fate.SURVIVED, Fate.OVERFLOW, Fate.UNDECIDED)
        and plan.needs_a_verdict(mutants[index])
        and not (mutants[index].environment or _is_accepted(mutants[index]))
    ]
    _search(workers, plan, targets, found, reported)


def confirm_hollow(
    workers: Workers, plan: Plan, targets: Sequence[Target], found: dict[int, Examined]
) -> None:
    """Search the unnoticed mutants in the targets that they have skipped, while there is doubt."""
    mutants = workers.bench.mutants
    for target in targets:
        waiting = [
            index
            for index, each in found.items()
            if target.check not in each.trials
            and not _is_settled(mutants[index], each, frozenset())
        ]
        group = group_of(found, waiting)
        waiting.sort(key=lambda each: each not in group)  # the others must be compiled one by one
        tasks = [(index, target, group, Effort.BOUNDED) for index in waiting]
        stage, is_in_doubt = f"mutants in {target.check}", partial(plan.is_in_doubt, target)
        trials = workers.map_within(stage, Bench.trial, tasks, Allowance(0), 1, is_in_doubt)
        for index, trial in zip(waiting, trials, strict=False):
            found[index].trials[target.check] = trial


def search_awaited(
    workers: Workers,
    plan: Plan,
    targets: Sequence[Target],
    found: dict[int, Examined],
    awaited: Callable[[], list[int]],
) -> None:
    """Search undecided mutants as far as a named rule, for as long as the verdict awaits them."""
    if not plan.allowance.is_bounded:  # they have been searched so already
        return
    first = awaited()
    for target in targets if first else ():
        waiting = [e for e in awaited() if found[e].trials.get(target.check, Trial()).open]
        group = group_of(found, waiting)
        tasks = [(index, target, group, Effort.PERSIST) for index in waiting]
        stage = f"mutants in {target.check}"
        trials = workers.map_within(
            stage, Bench.trial, tasks, Allowance(0), 1, lambda: bool(awaited())
        )
        for index, trial in zip(waiting, trials, strict=False):
            found[index].trials[target.check] = trial
    _compare(workers, plan, targets, found, first)


def search_beyond_lemmas(
    workers: Workers, plan: Plan, targets: Sequence[Target], found: dict[int, Examined]
) -> None:
    """Search on for the named rules without which only lemmas have failed so far.

    A search ends at its first violation, and a lemma usually fails before the property behind it.
    """
    mutants = workers.bench.mutants
    lemmas = frozenset[str]().union(*(target.lemmas for target in targets))
    rules = [
        index
        for index in found
        if (rule := mutants[index].rule)
        and not has_control(rule, plan.outcomes)
        and not _is_accepted(mutants[index])
    ]
    for target in targets:
        waiting = [
            index
            for index in rules
            if (names := broken({index: found[index]}))
            and names <= lemmas
            and (target.check not in found[index].trials or found[index].trials[target.check].open)
        ]
        without_lemmas = evolve(target, claims=target.claims - lemmas)
        tasks = [(index, without_lemmas, (), Effort.PERSIST) for index in waiting]
        trials = workers.map(f"mutants in {target.check}", Bench.trial, tasks)
        for index, trial in zip(waiting, trials, strict=True):
            earlier = found[index].trials.get(target.check)
            found[index].trials[target.check] = trial.with_violations_of(earlier)


def confirm_too_small(
    workers: Workers,
    plan: Plan,
    targets: Sequence[Target],
    found: dict[int, Examined],
    killed: Collection[int],
) -> list[int]:
    """Search the mutants that a larger instance has killed in the checks that they have skipped.

    Return those that these do not notice either. Only for them are the checks too small.
    """
    mutants = workers.bench.mutants
    skipped_controls = [index for index in killed if not plan.needs_a_verdict(mutants[index])]
    try_controls(workers, plan.outcomes, found, skipped_controls)
    killed = [index for index in killed if not (index in skipped_controls and found[index].lost)]
    reported = [e for e in killed if acceptance_of("check-too-small", mutants[e].span) is None]
    _search(workers, evolve(plan, allowance=Allowance()), targets, found, reported)
    return [e for e in killed if not any(trial.is_noticed for trial in found[e].trials.values())]


def _search(
    workers: Workers,
    plan: Plan,
    targets: Sequence[Target],
    found: dict[int, Examined],
    waiting: list[int],
) -> None:
    """Search these mutants in one target after the other, until they are noticed."""
    mutants = workers.bench.mutants
    for index in waiting:
        if rule := mutants[index].rule:
            shown = ((e.check, trial_by_control(rule, e, plan.outcomes)) for e in targets)
            found[index].trials |= {check: trial for check, trial in shown if trial}
    for target in targets:
        waiting = [e for e in waiting if not _is_settled(mutants[e], found[e], target.lemmas)]
        new = [index for index in waiting if target.check not in found[index].trials]
        _search_in(workers, plan, target, found, new)


def _search_in(
    workers: Workers, plan: Plan, target: Target, found: dict[int, Examined], indexes: list[int]
) -> None:
    """Search mutants in one target. Those beyond the allowance get a trial without a verdict."""
    mutants, stage = workers.bench.mutants, f"mutants in {target.check}"
    group = group_of(found, indexes)

    def task(index: int) -> tuple[int, Target, Group, Effort]:
        effort = Effort.PERSIST if plan.needs_a_verdict(mutants[index]) else Effort.BOUNDED
        return index, target, group, Effort.FIRST if mutants[index].environment else effort

    needed = [e for e in indexes if plan.needs_a_verdict(mutants[e]) or mutants[e] in plan.decisive]
    tasks = list(map(task, needed))
    for index, trial in zip(needed, workers.map(stage, Bench.trial, tasks), strict=True):
        found[index].trials[target.check] = trial
    # Last come those that must be compiled one by one, and before them those that yield no remark.
    others = sorted(
        (index for index in indexes if index not in needed),
        key=lambda index: (index not in group, mutants[index].environment),
    )
    tasks = list(map(task, others))
    most = 3 * target.stored + COMPILING
    is_in_doubt = partial(plan.is_in_doubt, target)
    trials = workers.map_within(stage, Bench.trial, tasks, plan.allowance, most, is_in_doubt)
    for index, trial in zip(others, trials, strict=False):
        found[index].trials[target.check] = trial
        plan.allowance.spend(trial.work)
    for index in others:
        found[index].trials.setdefault(target.check, Trial(open=target.claims | target.scenarios))
    plan.allowance.spend(COMPILING if group else 0)


def _is_accepted(mutant: Mutant) -> bool:
    return acceptance_of(mutant.finding, mutant.span) is not None


def _is_settled(mutant: Mutant, examined: Examined, lemmas: frozenset[str]) -> bool:
    """Return true if a mutant needs no search in further checks."""
    trials = list(examined.trials.values())
    if mutant.environment or _is_accepted(mutant):
        return any(trial.is_noticed for trial in trials)
    # A named rule must be needed for more than a lemma.
    if mutant.rule:
        trials = [e for e in trials if not e.violations or not e.violates_only(lemmas)]
    # An overflow would be reported, and a larger check may leave room for a property to fail.
    return any(trial.is_conclusive for trial in trials)


def _well_typed(workers: Workers, indexes: Sequence[int]) -> dict[int, Examined]:
    """Find the well-typed mutants. Resolving is slow, so most of them are resolved together."""
    mutants = workers.bench.mutants
    # Dropping a test can unbind a name, and that error is reported far from its cause.
    doubtful = [
        index
        for index in indexes
        if not can_be_switched(mutants[index])
        or (mutants[index].may_be_ill_typed and mutants[index].kind is not Mutation.COMPARISON)
    ]
    # A named rule is removed by a setting, and its mutant has the syntax tree of the protocol.
    rejected = _ill_typed(workers, [index for index in doubtful if not mutants[index].rule])
    together = tuple(i for i in indexes if can_be_switched(mutants[i]) and i not in rejected)
    (shared,) = workers.map("types of mutants", _shareable, [(together,)])
    rejected |= _ill_typed(workers, sorted(set(together).difference(shared, doubtful)))
    return {index: Examined(index in shared) for index in indexes if index not in rejected}


def _ill_typed(workers: Workers, indexes: Sequence[int]) -> set[int]:
    answers = workers.map("types of mutants", _is_well_typed, [(each,) for each in indexes])
    return {index for index, answer in zip(indexes, answers, strict=True) if not answer}


def _is_well_typed(bench: Bench, index: int) -> bool:
    # A stopped audit cannot end as clean, so it may leave mutants out.
    return not bench.is_over() and bench.is_well_typed(index)


def _shareable(bench: Bench, group: Group) -> Group:
    """Those mutants of a group that the resolver accepts behind a switch."""
    if not group or bench.is_over():
        return ()
    if (blamed := bench.unshareable(group)) is None:
        return group
    if blamed:
        return _shareable(bench, tuple(index for index in group if index not in blamed))
    half = len(group) // 2
    return (*_shareable(bench, group[:half]), *_shareable(bench, group[half:])) if half else ()


def _is_equivalent(
    bench: Bench,
    index: int,
    targets: Sequence[Target],
    trials: dict[str, Trial],
    too_large: Collection[str],
) -> bool | None:
    """Return true if a mutant is shown to have the protocol's runs; None if the audit must end.

    An equivalent mutant is no finding, so this must be exact in every check. Neither equal numbers
    of states nor equal runs in smaller checks show that the runs of a large check are the same.
    """
    mutant = bench.mutants[index]
    if mutant.kind is Mutation.FAIRNESS:
        return False
    compared = []
    for target in (each for each in targets if each.claims):
        # Another mutant that shares the code may have forced the search to store an unread ghost.
        counts = None if target.has_unread_ghosts else trials[target.check].counts
        if mutant.adds_steps and counts == (target.states, target.generated):
            continue  # it has all steps of the protocol, and no more
        # A fault that changes no variable still adds states, because it is counted.
        if not mutant.environment and counts is not None and counts[0] != target.states:
            return False
        compared.append(target)
    try:
        return not any(each.check in too_large for each in compared) and all(
            bench.is_equivalent(index, each) for each in compared
        )
    except (OutOfTime, MemoryError):
        return None
    except SpecError:
        return False


def try_controls(
    workers: Workers,
    outcomes: Sequence[Outcome],
    found: dict[int, Examined],
    indexes: Collection[int],
) -> None:
    """Search these survivors in the checks that expect a failure, and record which ones lose it.

    Such a check does not pass with the mutant, just as a `reachable` property would not.
    """
    mutants = workers.bench.mutants
    unfinished: set[int] = set()
    for control, is_monotone in sorted(_controls(outcomes), key=lambda each: each[0].states):
        waiting = [
            index
            for index, each in found.items()
            if index in indexes
            and each.fate is Fate.SURVIVED
            and not mutants[index].environment
            and mutants[index].kind is not Mutation.FAIRNESS
            and not (is_monotone and mutants[index].adds_steps)
        ]
        group = group_of(found, waiting)
        tasks = [(each, control, group) for each in waiting]
        answers = workers.map(f"mutants in {control.check}", Bench.lost_failures, tasks)
        for index, lost in zip(waiting, answers, strict=True):
            found[index].lost = tuple(lost or ())
            if lost is None:
                unfinished.add(index)
            if not lost and workers.bench.is_over():  # its search may have been cut short
                found[index].trials[control.check] = Trial(open=control.claims)
    for index in unfinished:  # only now, so that the later checks could still kill them
        found[index].may_be_lost = True


def _controls(outcomes: Sequence[Outcome]) -> Iterator[tuple[Target, bool]]:
    """Yield each check that expects failures, and whether more steps would keep them all."""
    for outcome in outcomes:
        violated = (each for each in outcome.results if each.verdict in VIOLATED)
        if expected := [each for each in violated if is_listed(outcome.check, each.name)]:
            names = frozenset(each.name for each in expected)
            control = Target(outcome.check.name, names, states=outcome.stats.distinct)
            yield control, all(each.kind in ("invariant", "step") for each in expected)


def try_to_break(
    workers: Workers,
    targets: Sequence[Target],
    found: dict[int, Examined],
    must_fail: MustFail,
    work: float,
) -> None:
    """Search noticed mutants further, until each of these properties is violated.

    A mutant is not searched further once a check has noticed it. But a property that only a later
    check requires, or that fails only later, must not look as if nothing breaks it. The new trials
    are added to `found`.

    work  about this many states are searched in each target, though at least a few mutants
    """
    for target in targets:
        wanted = target.claims.intersection(must_fail.unbroken(broken(found)))
        waiting = [
            index
            for index, each in found.items()
            if each.fate in (Fate.KILLED, Fate.ERROR, Fate.OVERFLOW)
            and (target.check not in each.trials or wanted & each.trials[target.check].open)
        ]
        group = group_of(found, waiting)
        waiting.sort(key=lambda each: each not in group)  # the others must be compiled one by one
        del waiting[int(max(_BATCH, min(len(waiting), work / (3 * target.stored + 1)))) :]
        while wanted and waiting:
            # A fixed batch size gives the same result with any number of workers.
            batch, waiting = waiting[:_BATCH], waiting[_BATCH:]
            tasks = [(index, target, group, Effort.ALL) for index in batch]
            trials = workers.map(f"properties in {target.check}", Bench.trial, tasks)
            for index, trial in zip(batch, trials, strict=True):
                earlier = found[index].trials.get(target.check)
                if earlier is None or trial.violations:
                    found[index].trials[target.check] = trial.with_violations_of(earlier)
            wanted = wanted.intersection(must_fail.unbroken(broken(found)))
