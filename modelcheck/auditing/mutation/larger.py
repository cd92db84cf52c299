"""Finds the larger instances of the checks, and tries the unchanged protocol in them.

If it violates a property there, or a mutant does that no check notices, the checks are too small to
see that bug. The sizes that are raised are those of `--grow`. A mutant is only blamed for a
property that the unchanged protocol satisfies in the same instance.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import combinations_with_replacement

from attrs import evolve

from modelcheck.auditing.bounds import Bounds, recording
from modelcheck.auditing.mutation.result import CheckViolation, LargerInstance
from modelcheck.auditing.mutation.searcher import MutantSearcher
from modelcheck.auditing.mutation.trials import MutationTarget
from modelcheck.auditing.searches import decide_all
from modelcheck.auditing.settings import AuditSettings
from modelcheck.checking.allowance import COMPILING, stored_states, work_of
from modelcheck.core.model.model import ERROR_KINDS, Check
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import VIOLATED, Outcome, Verdict
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.engines.search.simulate import simulate
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.stopping import OutOfTime

_SHORTEST_RUN_LIMIT = 100
"""A random run may have this many steps, or four times the depth of its check if that is more."""


def larger_instances(
    searcher: MutantSearcher, targets: Sequence[MutationTarget], steps: int
) -> Iterator[MutationTarget]:
    """Yield each larger instance once, except those that a check of the file already covers.

    Each has the claims and the numbers of states of its check, until `search_protocol` knows more.

    steps  by how much the sizes are raised, in total
    """
    checks = {target.check: searcher.file[target.check] for target in targets if target.claims}
    seen = [_identity(checks[target.check], target) for target in targets if target.claims]
    for target in (target for target in targets if target.claims):
        for sizes in _raised(checks[target.check].growth().sizes, steps):
            try:
                identity = _identity(searcher.file.instance(target.check, sizes), target)
            except SpecError:  # an axiom or the type of a parameter rules these sizes out
                continue
            if identity not in seen:
                seen.append(identity)
                yield evolve(target, sizes=sizes, scenarios=frozenset())


def _identity(check: Check, target: MutationTarget) -> object:
    """Return a key that is equal for instances in which the same searches would be made."""
    model = check.model
    settings = model.settings.excluding_faults().excluding_properties()
    budgets = tuple(action.budget for action in model.actions)
    return settings, budgets, target.claims, model.init, model.constraint


def _raised(sizes: Settings, steps: int) -> Iterator[Settings]:
    """Yield the ways to raise the sizes by 1 to `steps` in total, with only the changed sizes."""
    numbers = sizes.numbers
    for total in range(1, steps + 1):
        for names in combinations_with_replacement(numbers, total):
            yield sizes.changes_to(
                {name: numbers[name] + by for name, by in Counter(names).items()}
            )


def search_protocol(
    searcher: MutantSearcher, target: MutationTarget, settings: AuditSettings
) -> tuple[LargerInstance, MutationTarget | None, int]:
    """Search the protocol; also return the target for mutants, if a claim holds, and the work."""
    skipped = LargerInstance(target.check, target.sizes, finished=False)
    states = settings.states_per_instance
    # A larger instance usually has at least twice the states of its check.
    fewest = target.stored if settings.tries_every_mutant else 2 * target.stored
    if searcher.deadline.is_over() or fewest >= states:
        return skipped, None, 0
    # The limit of a search counts the states before symmetry reduction.
    most = states * target.states // target.stored
    bounds: Bounds = {}
    try:
        check = searcher.file.instance(target.check, target.sizes)
        outcome = decide_all(searcher.variants, recording(check, bounds), most)
    except SpecError, OutOfTime, MemoryError:
        return skipped, None, states + COMPILING
    found = _instance_of(target, outcome)
    holding = (r for r in outcome.results if r.verdict is Verdict.HOLDS and r.kind != "reachable")
    claims = target.claims.intersection(result.name for result in holding)
    errors = frozenset(kind for kind in ERROR_KINDS if outcome[kind].verdict is not Verdict.HOLDS)
    if not (outcome.complete and claims):
        return found, None, work_of(outcome)
    larger = evolve(
        target,
        claims=claims,
        errors=errors,
        states=outcome.stats.distinct,
        stored=stored_states(outcome),
        # If the mutants of the check may raise inferred bounds freely, so may those here.
        bounds=tuple(bounds.items()) if target.bounds else (),
    )
    return found, larger, work_of(outcome)


def sample_protocol(
    searcher: MutantSearcher, target: MutationTarget, settings: AuditSettings
) -> LargerInstance | None:
    """Check the safety claims of a larger instance on random runs of the protocol.

    The seed is fixed, so the result is always the same. Return None if no run could be made.

    Cost: compiling the instance, and at most `2 * settings.states` steps.
    """
    steps = max(_SHORTEST_RUN_LIMIT, 4 * target.depth)
    runs = max(1, 2 * settings.states // steps)
    options = SimulationOptions(runs=runs, steps=steps, keep_going=True, liveness=False)
    try:
        check = searcher.file.instance(target.check, target.sizes)
        sample = simulate(check, options, searcher.deadline)
    except SpecError, Unsupported, OutOfMemory, MemoryError:
        return None
    if sample.interrupted:
        raise KeyboardInterrupt
    if not sample.runs:
        return None
    return evolve(_instance_of(target, sample.outcome), runs=sample.runs, most_steps=steps)


def _instance_of(target: MutationTarget, outcome: Outcome) -> LargerInstance:
    """Summarise a search or a simulation of the protocol in a larger instance."""
    violated = [result for result in outcome.results if result.verdict in VIOLATED]
    # A `reachable` property or another missed goal may be tied to the sizes of its check.
    claimed = (r for r in violated if r.name in target.claims and not r.misses_a_goal)
    violations = tuple(CheckViolation.of(result, target.check) for result in claimed)
    errors = tuple(result.name for result in violated if result.kind in ERROR_KINDS)
    return LargerInstance(target.check, target.sizes, outcome.complete, violations, errors=errors)
