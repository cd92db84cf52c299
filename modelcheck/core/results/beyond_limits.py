"""Says for which runs a goal holds, if the search has reached a limit."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from attrs import evolve

from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.outcome import PASSING, Outcome, Verdict
from modelcheck.core.results.within_limits import WithinLimits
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


def unexamined_goals(outcome: Outcome) -> list[str]:
    """Return the liveness properties that hold in the search of a variant, and nowhere else.

    Only `checking/decide.py` tries the bounded claim, and takes `holds` back if that fails.
    """
    results = outcome.results if outcome.reached_limits else ()
    return [
        result.name
        for result in results
        if result.kind == "liveness" and result.verdict is Verdict.HOLDS
        if not (result.within_limits or (result.without_limits and result.without_limits.is_proved))
    ]


def notes_beyond_limits(outcome: Outcome) -> Iterator[str]:
    """Yield what is known beyond the limits and budgets about the goals that pass."""
    limits = "the limit" if len(outcome.reached_limits) == 1 else "the limits"
    finite = outcome.finite_faults
    has_all_runs = not (outcome.reached_limits or outcome.has_runtime_error)
    proved: list[str] = []
    bounded: dict[tuple[tuple[str, int], ...], list[str]] = {}
    sampled: dict[WithinLimits, list[str]] = {}
    unproved: dict[str, list[str]] = {}
    for result in outcome.results:
        if result.verdict not in PASSING or not matters(outcome.check, result.name):
            continue
        known, within = result.without_limits, result.within_limits
        has_goals = liveness_of(outcome.check.model.find_property(result.name)) is not None
        needs_no_proof = has_all_runs and has_goals
        if needs_no_proof or (known is not None and known.is_proved):
            proved.append(result.name)
        elif result.verdict is Verdict.SAMPLED:
            if within is not None:  # or else `--skip` has left a gap
                sampled.setdefault(evolve(within, run=()), []).append(result.name)
        elif within is not None:
            bounded.setdefault(within.parameters, []).append(result.name)
        elif known is not None or result.is_pending_at_limit:
            why = "" if known is None else f", since {known.why}"
            unproved.setdefault(why, []).append(result.name)
    faults = f"after any finite number of {listing(finite)} faults" if finite else "faults"
    if proved and outcome.reached_limits:
        scope = f"for the same members and {faults}"
        yield f"{_subject(outcome, proved)} also {_hold(proved)} without {limits}, {scope}"
    elif proved and finite:
        yield f"{_subject(outcome, proved)} {_hold(proved)} {faults}"
    for parameters, names in bounded.items():
        yield f"{listing(names)} {_hold(names)} {_bounded_claim(outcome, parameters)}"
    for within, names in sampled.items():
        yield (
            f"{listing(names)} {_be(names)} sampled: no run hangs within {limits}, and "
            f"{within.recovered:,} random runs recovered. Not all runs are examined, "
            f"since {within.reason}"
        )
    for why, names in unproved.items():
        yield f"{_subject(outcome, names)} {_be(names)} not proved beyond {limits}{why}"


def _bounded_claim(outcome: Outcome, parameters: Sequence[tuple[str, int]]) -> str:
    """Say which runs the bounded claim covers."""
    reached = outcome.reached_limits
    noun, pronoun = ("limit", "it") if len(reached) == 1 else ("limits", "them")
    limits = f"the {noun} {listing(reached)}"
    if parameters:
        limits += f", with {', '.join(f'{name} = {value}' for name, value in parameters)}"
    if outcome.finite_faults:
        return f"after any faults that end within {limits}, for waits that begin within {pronoun}"
    return f"for waits that begin within {limits}"


def _hold(names: Sequence[str]) -> str:
    return "holds" if len(names) == 1 else "hold"


def _be(names: Sequence[str]) -> str:
    return "is" if len(names) == 1 else "are"


def _subject(outcome: Outcome, names: Sequence[str]) -> str:
    """Name some properties. Of a refinement, only the liveness is examined beyond the limits."""
    refined = [name for name in names if outcome[name].kind == "refines"]
    plain = listing([name for name in names if name not in refined])
    return " and ".join(
        filter(None, (plain, f"the liveness of {listing(refined)}" if refined else ""))
    )
