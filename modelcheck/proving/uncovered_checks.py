"""Before a proof passes, searches the checks that it does not cover but that expect its goals.

A proof fixes some settings and assumes conditions on the others, and a check may lie outside these.
If a goal fails there, `prove` must not pass while `check` fails. A default proof, whose scope the
tool has chosen, is then violated. A written proof stays true of what it claims, but has a gap.
"""

from __future__ import annotations

from collections.abc import Callable
from fractions import Fraction
from math import inf

from attrs import evolve

from modelcheck.checking.variants.variants import Variants, narrowed_to
from modelcheck.core.model.model import ERROR_KINDS, Check, ExpectError
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.settings import LINES, Settings, value_text
from modelcheck.core.results.caveats import Gap
from modelcheck.core.results.outcome import (
    VIOLATED,
    Outcome,
    PropertyResult,
    Stats,
    Verdict,
    by_cause,
)
from modelcheck.core.results.proof import ProofResult, ProofVerdict, StepResult
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.proving.proof_search import as_counterexample
from modelcheck.engines.proving.self_check import BUDGET
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.resolve.default_proof import differences, expected_verdict
from modelcheck.language.resolve.file import CheckInfo
from modelcheck.language.resolve.instance import sizes_and_budgets
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits, StopReason
from modelcheck.support.stopping import OutOfTime
from modelcheck.support.text import command_line

_MOST_WORK = 40_000_000
"""For each check, in words of successor states: a few processor seconds, and at most 320 MB."""
_LEAST_WORDS = 8
"""A narrower successor takes as long to compute and look up as one of this many words."""
_USUAL_SUCCESSORS = 10
"""The assumed number of successors of a state, if no state has been expanded yet."""


def with_uncovered_check(
    file: File,
    info: CheckInfo,
    result: ProofResult,
    settings: Settings,
    options: ProofOptions,
    progress: Callable[[str], None],
) -> ProofResult:
    """Add to a successful proof what a check shows if it is outside its scope. Raises OutOfTime.

    settings  those that the caller has overridden. They apply to the check too

    Cost: a search within the budget of the self-check. If that does not finish, further ones take
    about `_MOST_WORK` together.
    """
    name = info.name
    claimed = (goal for step in result.proof.steps for goal in step.names)
    goals = [goal for goal in claimed if expected_verdict(info, goal) == "holds"]
    if not goals:
        return result
    progress(f"comparing the proof with the check {name}")
    command = command_line(
        ["modelcheck", "check", shipped.called(file.path), name, *settings.arguments()]
    )
    unfinished = evolve(result, unfinished_checks=(*result.unfinished_checks, name))
    try:
        check = file.instance(name, settings)
        if _is_covered(file, check, result.proof, settings):
            return result
        outcome = _search(narrowed_to(check, goals), options)
    except SpecError as error:
        if settings:  # the caller's settings need not suit every check
            return unfinished
        return _with_gap(result, name, f"is rejected: {error.diagnostics[0].headline}", command)
    errors = [kind for kind in ERROR_KINDS if ExpectError(kind) not in check.expectations]
    relevant = [
        property_result
        for property_result in by_cause(outcome.results)
        if property_result.name in (*goals, *errors)
    ]
    violation = next(
        (property_result for property_result in relevant if property_result.is_refuted),
        None,
    )
    if violation is None:
        if options.deadline.is_over():
            raise OutOfTime
        return (
            result
            if all(property_result.verdict is Verdict.HOLDS for property_result in relevant)
            else unfinished
        )
    if result.proof.chosen is not None and violation.trace is not None:
        return _violated(result, outcome, violation, command)
    verb = "has the runtime error" if violation.name in errors else "violates"
    return _with_gap(result, name, f"{verb} `{violation.name}`", command)


def _search(check: Check, options: ProofOptions) -> Outcome:
    """Search a few states, which shows what one costs, and then as many as `_MOST_WORK` allows.

    Only counts of whole levels are used. They are the same on every machine and for any threads.
    """
    searching = SearchOptions(
        limits=BUDGET, threads=options.threads, cache=options.cache, caches_unfinished=True
    )
    variants = Variants(searching, options.deadline)
    outcome = variants.find_violation(check)
    work_left = _MOST_WORK
    # A limit on states also counts those that symmetry reduction skips, and their share grows with
    # the depth. So a search may reach its limit with most of the work left, and is then repeated.
    while outcome.verdict == "undecided" and outcome.stop_reasons == {StopReason.STATES}:
        states = _affordable_states(outcome.stats, work_left)
        if states <= outcome.stats.distinct:
            break
        outcome = variants.with_options(limits=Limits(states=states)).search(check)
        work_left -= _work_done(outcome.stats)
    has_hang = any(r.kind == "liveness" and r.verdict in VIOLATED for r in outcome.results)
    if has_hang and outcome.reached_limits:
        # The search for a hang that relies on no limit has at most twice as many states.
        enough = Limits(states=(BUDGET.states or 0) + 2 * outcome.stats.distinct)
        return variants.with_options(limits=enough).search_and_mark(check)
    return outcome


def _affordable_states(sample: Stats, work: int) -> int:
    """Return the number of states that `work` can expand, if they are like the sample's."""
    measured = sample.measured
    if measured is None or not measured.stored:
        return 0
    expanded = measured.stored - measured.frontier
    work_per_state = Fraction(_USUAL_SUCCESSORS * max(measured.words, _LEAST_WORDS))
    if expanded > 0:
        work_per_state = Fraction(max(1, _work_done(sample)), expanded)
    stored_share = Fraction(measured.stored, sample.distinct)
    return work // (stored_share * work_per_state)


def _work_done(stats: Stats) -> int:
    """Return the work of a native search, in the unit of `_MOST_WORK`."""
    measured = stats.measured
    if measured is None or not measured.stored:
        return 0
    # `distinct` and `generated` count all states, but only those left by symmetry reduction cost.
    successors = stats.generated * measured.stored // stats.distinct
    return successors * max(measured.words, _LEAST_WORDS)


def _is_covered(file: File, check: Check, proof: Proof, settings: Settings) -> bool:
    """Return true if every run of a check is certainly one that the proof speaks of."""
    changed = differences(file.resolved, proof.settings, check.model.settings)
    if changed - {*proof.general, *LINES}:
        return False
    # A check that breaks an axiom or another condition on the sizes has been rejected already.
    sizes, _ = sizes_and_budgets(file.resolved, check.name, as_overrides(settings).settings)
    if not all(condition.is_met(sizes) for condition in proof.nonempty_ranges):
        return False
    budgets = {a.name: inf if a.at_most is None else a.at_most for a in check.model.actions}
    # A ranking function may rely on a fault with an open budget to stop eventually.
    endless = {action.name for action in check.model.actions if action.budget is None}
    goes_on = any(a.is_finite and a.name in endless for a in proof.model.actions)
    if goes_on and any(step.rankings for step in proof.steps):
        return False
    return all(
        budgets.get(fault.name, 0) <= (fault.at_most or 0) for fault in proof.assumed_budgets
    )


def _with_gap(result: ProofResult, name: str, failure: str, command: str) -> ProofResult:
    description = f"the settings of the check `{name}`; that check {failure}"
    gap = Gap(name, description, f"run `{command}`")
    return evolve(result, failing_checks=(*result.failing_checks, gap))


def _violated(
    result: ProofResult, outcome: Outcome, violation: PropertyResult, command: str
) -> ProofResult:
    """Replace the result of a default proof's line with the violation in a check."""
    model = outcome.check.model
    instance = tuple((name, value_text(value)) for name, value in model.settings.values.items())
    run = as_counterexample(instance, model, violation)
    result = evolve(result, violated_check=outcome.check.name)
    reason = (
        f"it fails in the check `{outcome.check.name}`, which the proof's own settings and "
        f"assumptions exclude; run `{command}`"
    )

    def violated(step: StepResult) -> StepResult:
        return StepResult(
            step.proof_step, ProofVerdict.VIOLATED, step.queries, (run,), reason=reason
        )

    if run.failure is not None:
        return evolve(result, runtime_errors=violated(result.runtime_errors))
    return evolve(result, goal_results=tuple(map(violated, result.goal_results)))
