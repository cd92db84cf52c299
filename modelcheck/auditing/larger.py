"""Searches larger instances for the mutants that no check notices.

If one of them violates a property there, the checks are too small to see that bug. The sizes that
are raised are those of `--grow`. A mutant is only blamed for a property that the unchanged protocol
satisfies in the same instance.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import combinations_with_replacement
from math import inf

from attrs import evolve

from modelcheck.auditing.bench import Bench, Effort, Target
from modelcheck.auditing.fates import Examined, group_of
from modelcheck.auditing.result import (
    AuditSettings,
    LargerInstance,
    LargerViolation,
    Violation,
)
from modelcheck.auditing.workers import Workers
from modelcheck.diagnostics import SpecError
from modelcheck.model.model import ERROR_KINDS, Check
from modelcheck.model.settings import Settings
from modelcheck.model.stopping import OutOfTime
from modelcheck.results.outcome import VIOLATED, Verdict

_WORK = 3
"""Unless the audit is thorough, all larger instances together get this many times `states`."""
_SHARE = 4
"""Unless the audit is thorough, a larger instance may have `states` divided by this."""
_COMPILING = 20_000
"""The number of states that are searched in the time that compiling a model takes."""


def try_larger(
    workers: Workers, targets: Sequence[Target], found: dict[int, Examined], settings: AuditSettings
) -> tuple[list[LargerInstance], dict[int, LargerViolation]]:
    """Return the larger instances, and for each mutant that one of them kills, the violation.

    The smallest instances are searched first, so those that are skipped are the largest.
    """
    bench = workers.bench
    # That an expected failure is lost does not show the bug itself, which may need a larger check.
    waiting = [
        index
        for index, each in found.items()
        if each.has_passed
        and (settings.thorough or not each.lost)
        and not bench.mutants[index].environment
    ]
    work = inf if settings.thorough else _WORK * settings.states
    states = settings.states if settings.thorough else max(1, settings.states // _SHARE)
    tasks = [(each, states) for each in _larger_targets(bench, targets, settings.larger)]
    searched = workers.map("larger instances", _search_protocol, tasks)
    instances = [instance for instance, _ in searched]
    usable = [(n, target) for n, (_, target) in enumerate(searched) if target is not None]
    killed: dict[int, LargerViolation] = {}
    for number, target in sorted(usable, key=lambda each: each[1].stored):
        waiting = [each for each in waiting if each not in killed]
        group = group_of(found, waiting)
        work -= len(waiting) * target.stored + (len(waiting) - len(group)) * _COMPILING
        if work < 0:
            instances[number] = evolve(instances[number], unfinished=len(waiting))
            continue
        trials = workers.map(
            f"mutants in a larger {target.check}",
            Bench.trial,
            [(each, target, group, Effort.FIRST) for each in waiting],
        )
        for index, trial in zip(waiting, trials, strict=True):
            if trial.violations:
                killed[index] = LargerViolation(target.sizes, trial.violations[0])
        unfinished = sum(bool(each.open) and not each.is_noticed for each in trials)
        instances[number] = evolve(instances[number], unfinished=unfinished)
    return instances, killed


def _larger_targets(bench: Bench, targets: Sequence[Target], steps: int) -> Iterator[Target]:
    """Yield each larger instance once, except those that a check of the file already covers."""
    checks = {each.check: bench.file[each.check] for each in targets if each.claims}
    seen = [_identity(checks[each.check], each) for each in targets if each.claims]
    for target in (each for each in targets if each.claims):
        for sizes in _raised(checks[target.check].growth().sizes, steps):
            try:
                identity = _identity(bench.file.instance(target.check, sizes), target)
            except SpecError:  # an axiom or the type of a parameter rules these sizes out
                continue
            if identity not in seen:
                seen.append(identity)
                yield evolve(target, sizes=sizes, scenarios=frozenset())


def _identity(check: Check, target: Target) -> object:
    model = check.model
    settings = model.settings.excluding_faults()
    budgets = tuple(each.at_most for each in model.actions)
    return settings, budgets, target.claims, model.init, model.constraint


def _raised(sizes: Settings, steps: int) -> Iterator[Settings]:
    numbers = sizes.numbers
    for total in range(1, steps + 1):
        for names in combinations_with_replacement(numbers, total):
            yield sizes.changes_to(
                {name: numbers[name] + by for name, by in Counter(names).items()}
            )


def _search_protocol(
    bench: Bench, target: Target, states: int
) -> tuple[LargerInstance, Target | None]:
    """Search the unchanged protocol; also return the target for mutants, if any claim holds."""
    skipped = LargerInstance(target.check, target.sizes, finished=False)
    if bench.is_over() or target.stored >= states:
        return skipped, None
    # The limit of a search counts the states before symmetry reduction.
    most = states * target.states // target.stored
    try:
        outcome = bench.verdicts(bench.file.instance(target.check, target.sizes), most)
    except (SpecError, OutOfTime, MemoryError):
        return skipped, None
    # A `reachable` property or another missed goal may be tied to the sizes of its check.
    claimed = [e for e in outcome.results if e.name in target.claims and e.kind != "reachable"]
    violations = tuple(
        Violation.of(each, target.check)
        for each in claimed
        if each.verdict in VIOLATED and not each.misses_a_goal
    )
    claims = frozenset(each.name for each in claimed if each.verdict is Verdict.HOLDS)
    errors = frozenset(e for e in ERROR_KINDS if outcome[e].verdict is not Verdict.HOLDS)
    seen = tuple(each for each in ERROR_KINDS if outcome[each].verdict in VIOLATED)
    found = LargerInstance(target.check, target.sizes, outcome.complete, violations, errors=seen)
    if not (outcome.complete and claims):
        return found, None
    stats = outcome.stats
    stored = stats.measured.stored if stats.measured else stats.distinct
    return found, evolve(target, claims=claims, errors=errors, states=stats.distinct, stored=stored)
