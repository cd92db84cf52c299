"""Says which liveness properties hold without the limits, and which may depend on one."""

from __future__ import annotations

from collections.abc import Iterator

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


def notes_beyond_limits(outcome: Outcome) -> Iterator[str]:
    """Yield what is known beyond the limits about the liveness properties that hold within them."""
    limits = "the limit" if len(outcome.reached_limits) == 1 else "the limits"
    proved: list[str] = []
    recovers: list[str] = []
    unproved: dict[tuple[str, bool], list[str]] = {}
    for result in outcome.results:
        if result.verdict is not Verdict.HOLDS or not matters(outcome.check, result.name):
            continue
        known = result.without_limits
        if result.kind == "liveness" and (
            not outcome.reached_limits or (known and known.is_proved)
        ):
            recovers.append(result.name)
        if known is not None and known.is_proved:
            proved.append(result.name)
        elif known is not None or result.is_pending_at_limit:
            why = "" if known is None else f", since {known.why}"
            may_retry = result.is_pending_at_limit or bool(faults_at_limit(outcome))
            unproved.setdefault((why, may_retry), []).append(result.name)
    if recovers and (faults := outcome.finite_faults):
        verb = "holds" if len(recovers) == 1 else "hold"
        yield f"{listing(recovers)} {verb} after any finite number of {listing(faults)} faults"
    if proved:
        verb = "holds" if len(proved) == 1 else "hold"
        yield f"{listing(proved)} also {verb} without {limits}, for the same members and faults"
    for (why, may_retry), names in unproved.items():
        retries = "; endless retries are not excluded" if may_retry else ""
        retries += ", and the faults may have been cut short" if outcome.finite_faults else ""
        verb = "is" if len(names) == 1 else "are"
        yield f"{listing(names)} {verb} not proved beyond {limits}{why}{retries}"
