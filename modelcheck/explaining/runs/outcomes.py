"""Explains those runs of a check that a report shows.

Only `short_message`, `explanation` and `edits` are filled in, on which no verdict depends. An
outcome that has all that is wanted is returned as it is, so a front end may ask again at no cost.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any, TypeAlias, cast

from attrs import evolve

from modelcheck.core.model.model import Check, ExpectScenario
from modelcheck.core.results.check_result import Cause, Causes, CheckResult, Proposal
from modelcheck.core.results.expectations import should_hold
from modelcheck.core.results.leading_run import preferred_run
from modelcheck.core.results.neighbour import Neighbour
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.core.results.selection import most_relevant, unexpected_violations
from modelcheck.support.stopping import if_time_allows

if TYPE_CHECKING:
    from modelcheck.core.results.runs.explained import Edits
    from modelcheck.explaining.diagnose.baseline_search import SearchedBaselines

_Explain: TypeAlias = Callable[[Check, PropertyResult], PropertyResult]


def explain_runs[AnyOutcome: Outcome](outcome: AnyOutcome, wanted: Wanted) -> AnyOutcome:
    """Return an outcome in which the `wanted` runs are explained. It may read Git."""
    searched: SearchedBaselines = []
    explain = partial(_explained, searched=searched)
    outcome = _with_every(outcome, _with_short_message)
    unexpected = unexpected_violations(outcome)
    for violation in unexpected:
        # A violation that an edit is blamed for leads, and that decides even the result line.
        check = preferred_run(outcome, violation).outcome.check
        if wanted >= Wanted.UNEXPECTED or (len(unexpected) > 1 and _has_edits(check)):
            outcome = _with_preferred(outcome, violation, explain)
    if wanted >= Wanted.LEADING:
        for violation in unexpected_violations(outcome)[:1]:
            outcome = _with_preferred(outcome, violation, explain)
        if outcome.as_expected is False and outcome.edits is None:
            outcome = evolve(outcome, edits=_edits(outcome, searched))
    if wanted >= Wanted.ALL:
        outcome = _with_every(outcome, explain)
    if wanted >= Wanted.PAGES:
        outcome = _with_every(outcome, _for_a_page)
    return _with_other_instances(outcome, wanted)


def explain_leading_run[AnyOutcome: Outcome](outcome: AnyOutcome) -> AnyOutcome:
    """Explain the run that every view shows first, even if it is expected or a witness."""
    for result in most_relevant(outcome):
        outcome = _with_preferred(outcome, result, _explained)
    return outcome


def keeping_explanations(earlier: CheckResult, outcome: CheckResult) -> CheckResult:
    """Give the runs without faults their explanations back, after more causes were searched."""

    def of_cause(name: str, cause: Cause) -> Outcome:
        known = earlier.cause_without_faults(name)
        if known is None or known.outcome[name].trace is not cause.outcome[name].trace:
            return cause.outcome
        return _with_explanation(cause.outcome, known.outcome[name])

    return _with_causes(outcome, of_cause)


def _explained(
    check: Check, result: PropertyResult, searched: SearchedBaselines | None = None
) -> PropertyResult:
    from modelcheck.explaining.runs.results import explain_result

    return explain_result(check, result, searched=searched)


def _with_short_message(check: Check, result: PropertyResult) -> PropertyResult:
    from modelcheck.explaining.runs.results import with_short_message

    return with_short_message(check.model, result)


def _has_edits(check: Check) -> bool:
    from modelcheck.explaining.diagnose.deciding_step import has_edits

    return has_edits(check)


def _updated[Value](value: Value, **fields: Any) -> Value:
    """Do as `evolve` does, but keep the object itself if nothing in it is new."""

    def is_same(old: object, new: object) -> bool:
        if isinstance(old, tuple) and isinstance(new, tuple):
            return all(map(is_same, old, new, strict=False))
        return old is new

    is_unchanged = all(is_same(getattr(value, name), new) for name, new in fields.items())
    return value if is_unchanged else cast(Value, evolve(cast(Any, value), **fields))


def _attached(result: PropertyResult, explained: PropertyResult) -> PropertyResult:
    """Take only the explanation from a result, so that a faulty one cannot alter a verdict."""
    return _updated(
        result, short_message=explained.short_message, explanation=explained.explanation
    )


def _with_explanation[AnyOutcome: Outcome](
    outcome: AnyOutcome, explained: PropertyResult
) -> AnyOutcome:
    results = (_attached(r, explained) if r.name == explained.name else r for r in outcome.results)
    return _updated(outcome, results=tuple(results))


def _with_causes[AnyOutcome: Outcome](
    outcome: AnyOutcome, change: Callable[[str, Cause], Outcome]
) -> AnyOutcome:
    """Replace the search of each cause. `change` also gets the name of the violated property."""
    if not isinstance(outcome, CheckResult) or outcome.causes is None:
        return outcome

    def of_property(causes: Causes) -> Causes:
        found = (_updated(cause, outcome=change(causes.name, cause)) for cause in causes.found)
        return _updated(causes, found=tuple(found))

    return _updated(outcome, causes=tuple(map(of_property, outcome.causes)))


def _with_every[AnyOutcome: Outcome](outcome: AnyOutcome, explain: _Explain) -> AnyOutcome:
    """Explain each violation and witness of a check, and the run of each of its causes."""

    def of_cause(name: str, cause: Cause) -> Outcome:
        found = cause.outcome[name]
        # For the faults of the check's own trace, no further search was made.
        is_own = found.trace is not None and found.trace is explained[name].trace
        shown = explained[name] if is_own else explain(cause.outcome.check, found)
        return _with_explanation(cause.outcome, shown)

    results = (
        _attached(result, explain(outcome.check, result))
        if result.verdict in VIOLATED or result.trace is not None
        else result
        for result in outcome.results
    )
    explained = _updated(outcome, results=tuple(results))
    return _with_causes(explained, of_cause)


def _with_preferred[AnyOutcome: Outcome](
    outcome: AnyOutcome, result: PropertyResult, explain: _Explain
) -> AnyOutcome:
    """Explain the run that is shown for a result: its own, or one that needs no fault."""
    run = preferred_run(outcome, outcome[result.name])
    explained = explain(run.outcome.check, run.result)
    if run.cause is None:
        return _with_explanation(outcome, explained)
    found = _with_explanation(run.outcome, explained)
    return _with_causes(outcome, lambda _, cause: found if cause is run.cause else cause.outcome)


def _for_a_page(check: Check, result: PropertyResult) -> PropertyResult:
    from modelcheck.explaining.runs.guards import with_guard_values

    explanation = result.explanation
    if explanation is None or explanation.trace is None:
        return result
    trace = (
        if_time_allows(partial(with_guard_values, check, explanation.trace)) or explanation.trace
    )
    return _updated(result, explanation=_updated(explanation, trace=trace))


def _edits(outcome: Outcome, searched: SearchedBaselines) -> Edits:
    from modelcheck.core.results.runs.explained import Edits
    from modelcheck.explaining.diagnose.deciding_step import changed_since_base, edit_behind_failure

    check = outcome.check
    changed = tuple(changed_since_base(check))
    runs = [preferred_run(outcome, result).result for result in unexpected_violations(outcome)]
    have_traces = bool(runs) and all(
        r.trace is not None and should_hold(check, r.name) for r in runs
    )
    if have_traces or not changed or _has_failed_scenario(outcome):
        return Edits(changed)
    # No trace narrows down the suspects. That takes too long for every save, but not for CI.
    return Edits(changed, edit_behind_failure(check, searched))


def _has_failed_scenario(outcome: Outcome) -> bool:
    """The search of a baseline runs no scenario, and so cannot tell what repairs one."""
    return any(isinstance(unmet, ExpectScenario) for unmet in outcome.unmet_expectations)


def _with_other_instances[AnyOutcome: Outcome](outcome: AnyOutcome, wanted: Wanted) -> AnyOutcome:
    """Explain what the searches with other sizes have found, as far as the report shows it."""
    if not isinstance(outcome, CheckResult):
        return outcome

    def of_proposal(proposal: Proposal | None) -> Proposal | None:
        # The text has only a line about it.
        shown = Wanted.ALL if wanted >= Wanted.ALL else Wanted.LINE
        return proposal and _updated(proposal, outcome=explain_runs(proposal.outcome, shown))

    if (smaller := outcome.smaller_instances) is not None:
        smaller = _updated(
            smaller, fits=of_proposal(smaller.fits), failed=of_proposal(smaller.failed)
        )
    if (larger := outcome.larger_instances) is not None and larger.failed is not None:
        sizes, failed = larger.failed
        larger = _updated(larger, failed=(sizes, explain_runs(failed, wanted)))
    neighbours = list(outcome.neighbours)
    objection = next((n for n in neighbours if n.withholds_pass), None)
    if wanted >= Wanted.LEADING and objection is not None:
        neighbours = [_with_violation(n) if n is objection else n for n in neighbours]
    return _updated(
        outcome, smaller_instances=smaller, larger_instances=larger, neighbours=tuple(neighbours)
    )


def _with_violation(neighbour: Neighbour) -> Neighbour:
    if neighbour.outcome is None or neighbour.violation is None:
        return neighbour
    violation = _explained(neighbour.outcome.check, neighbour.violation)
    return _updated(neighbour, violation=_attached(neighbour.violation, violation))
