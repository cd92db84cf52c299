"""Says which liveness properties hold without the limits, and which may depend on one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.support.diagnostics import listing


def faults_at_limit(outcome: Outcome) -> list[str]:
    """Return the faults without a budget that a `limit` has stopped.

    Nothing forces a fault to happen, so no goal counts as pending at such a limit.
    """
    faults = (a for a in outcome.check.model.actions if a.fault and a.at_most is None)
    reached = outcome.reached_limits
    return [fault.name for fault in faults if any(g.limit in reached for g in limits_of(fault))]


def finite_faults_at_limit(outcome: Outcome) -> list[str]:
    """Return those of them that are finite. The search has then not tried every number of them."""
    finite = {action.name for action in outcome.check.model.actions if action.is_finite}
    return [name for name in faults_at_limit(outcome) if name in finite]


def notes_beyond_limits(outcome: Outcome) -> Iterator[str]:
    """Yield what is known beyond the limits and budgets about the liveness properties that hold."""
    limits = "the limit" if len(outcome.reached_limits) == 1 else "the limits"
    finite = outcome.finite_faults
    has_all_runs = not (outcome.reached_limits or outcome.has_runtime_error)
    proved: list[str] = []
    unproved: dict[tuple[str, bool], list[str]] = {}
    for result in outcome.results:
        if result.verdict is not Verdict.HOLDS or not matters(outcome.check, result.name):
            continue
        known = result.without_limits
        has_goals = liveness_of(outcome.check.model.find_property(result.name)) is not None
        needs_no_proof = has_all_runs and has_goals
        if needs_no_proof or (known is not None and known.is_proved):
            proved.append(result.name)
        elif known is not None or result.is_pending_at_limit:
            why = "" if known is None else f", since {known.why}"
            may_retry = result.is_pending_at_limit or bool(faults_at_limit(outcome))
            unproved.setdefault((why, may_retry), []).append(result.name)
    verb = "holds" if len(proved) == 1 else "hold"
    faults = f"after any finite number of {listing(finite)} faults" if finite else "faults"
    if proved and outcome.reached_limits:
        scope = f"for the same members and {faults}"
        yield f"{_subject(outcome, proved)} also {verb} without {limits}, {scope}"
    elif proved and finite:
        yield f"{_subject(outcome, proved)} {verb} {faults}"
    for (why, may_retry), names in unproved.items():
        doubts = "; endless retries are not excluded" if may_retry else ""
        doubts += "; the faults may have been cut short" if finite else ""
        verb = "is" if len(names) == 1 else "are"
        yield f"{_subject(outcome, names)} {verb} not proved beyond {limits}{why}{doubts}"


def _subject(outcome: Outcome, names: Sequence[str]) -> str:
    """Name some properties. Of a refinement, only the liveness is examined beyond the limits."""
    refined = [name for name in names if outcome[name].kind == "refines"]
    plain = listing([name for name in names if name not in refined])
    return " and ".join(
        filter(None, (plain, f"the liveness of {listing(refined)}" if refined else ""))
    )
