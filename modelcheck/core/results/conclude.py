"""Builds the `Outcome` of a check from its property results, in the same way for all engines."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.model import ERROR_KINDS, Check, Liveness, Model
from modelcheck.core.results.expectations import check_expectations
from modelcheck.core.results.notes import note
from modelcheck.core.results.outcome import (
    KINDS,
    Outcome,
    PropertyKind,
    PropertyResult,
    Stats,
    Verdict,
)
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import Reason, Stopped, UndecidedReason
from modelcheck.support.diagnostics import Diagnostic
from modelcheck.support.limits import INTERRUPTION, Stop


def why_incomplete(complete: bool, limits: Sequence[Stop]) -> Reason | None:
    """Return the reason why properties without a violation are undecided after a search.

    Returns None if the search was complete.
    """
    if complete:
        return None
    if limits:
        return Stopped(tuple(limits))
    return UndecidedReason.ENDED_EARLY


def conclude(
    check: Check,
    results: tuple[PropertyResult, ...],
    stats: Stats,
    *,
    complete: bool,
    limits: tuple[Stop, ...],
    outside: int,
) -> Outcome:
    """Build the outcome of a search: compare its results with the expectations, and add warnings.

    outside  the number of states that the constraint cut off
    """
    as_expected, unmet = check_expectations(check, results, stats, complete=complete)
    warnings = tuple(_warnings(check.model, results, outside, complete=complete))
    return Outcome(check, stats, complete, limits, results, as_expected, unmet, warnings, outside)


def with_constraint_note(covered: Outcome) -> Outcome:
    """Replace the note about the constraint, once the covering search has given the verdict."""
    if covered.check.model.constraint is None:
        return covered
    # Its states outside the constraint may be unreachable, so the note does not count them.
    new = _constraint_note(0, complete=not covered.outside)
    others = (warning for warning in covered.warnings if warning.id != "within-constraint")
    return evolve(covered, warnings=(*others, new))


def broken_off(check: Check, so_far: Snapshot, limit: Stop = INTERRUPTION) -> Outcome:
    """Build the outcome of a search that was aborted, from its last progress report.

    so_far  the last progress report; its violations have no trace
    limit   the limit or event that stopped the search
    """
    reason = why_incomplete(complete=False, limits=(limit,))
    violated = {result.name: result for result in so_far.violated}
    results = tuple(
        violated.get(result.name, result) for result in all_undecided(check.model, reason)
    )
    stats = Stats(so_far.distinct, so_far.generated, so_far.depth, (), so_far.seconds)
    as_expected, unmet = check_expectations(check, results, stats, complete=False)
    return Outcome(
        check,
        stats,
        complete=False,
        limits=(limit,),
        results=results,
        as_expected=as_expected,
        unmet_expectations=unmet,
    )


def outgrown(
    check: Check, stats: Stats, limits: tuple[Stop, ...], exceeded: tuple[Inferred, ...]
) -> Outcome:
    """Build the outcome of a search in which values did not fit these inferred bounds."""
    results = tuple(all_undecided(check.model, why_incomplete(complete=False, limits=limits)))
    return Outcome(
        check,
        stats,
        complete=False,
        limits=limits,
        results=results,
        as_expected=None,
        exceeded=exceeded,
    )


def all_undecided(model: Model, reason: Reason | None) -> list[PropertyResult]:
    """Return an undecided result for each property, for deadlock, and for each runtime error."""
    kinds: list[tuple[str, PropertyKind]] = [
        *((prop.name, KINDS[type(prop)]) for prop in model.properties),
        ("deadlock", "deadlock"),
        *((kind, kind) for kind in ERROR_KINDS),
    ]
    return [PropertyResult(name, kind, Verdict.UNDECIDED, reason=reason) for name, kind in kinds]


def _warnings(
    model: Model, results: Sequence[PropertyResult], outside: int, *, complete: bool
) -> list[Diagnostic]:
    holding = {result.name for result in results if result.verdict is Verdict.HOLDS}
    warnings = [
        note("no-fairness", f"`{name}`: no action is fair, so a run may stop anywhere", name)
        for name in without_fairness(model)
        if name not in holding
    ]
    if model.constraint is not None:
        warnings.append(_constraint_note(outside, complete=complete))
    return warnings


def _constraint_note(outside: int, *, complete: bool) -> Diagnostic:
    # An unfinished search may not have come to such a state, and a bounded search counts none.
    if complete and not outside:
        return note("constraint-cuts-nothing", "the constraint excluded no state")
    headline = "the verdicts cover only states within the constraint"
    if outside:
        headline += "; it excluded 1 state" if outside == 1 else f"; it excluded {outside} states"
    return note("within-constraint", headline)


def without_fairness(model: Model) -> list[str]:
    """Return the names of the model's liveness properties if no action is fair, otherwise []."""
    if any(action.fairness for action in model.actions):
        return []
    # An assumption may rule out the runs that stop.
    liveness = (prop for prop in model.properties if isinstance(prop, Liveness))
    return [prop.name for prop in liveness if not all(line.assumed for line in prop.obligations)]
