"""Finds the capacities that a file leaves to the run: a search begins small, and again with more.

An outcome counts only if nothing has outgrown its capacity, so it is that of the unbounded model.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence

from attrs import evolve

from modelcheck.diagnostics import Diagnostic, Label, Refused
from modelcheck.model.capacities import SIZES, Inferred
from modelcheck.model.exceeded import too_small
from modelcheck.model.expectations import judge
from modelcheck.model.limits import INTERRUPTION
from modelcheck.model.model import Check
from modelcheck.model.notes import note
from modelcheck.model.outcome import VIOLATED, Found, Outcome, Verdict
from modelcheck.model.reasons import Reason, Stopped, Undecided


def with_enough_room(check: Check, search: Callable[[Check], Outcome]) -> Outcome:
    """What the search finds with capacities that suffice. Raises Refused if the largest do not."""
    if check.resized is None or not check.model.inferred:
        return search(check)
    sizes = {each: SIZES[each.kind][0] for each in check.model.inferred}
    real, grown = set[str](), list[str]()
    """The kinds of error that the protocol itself has; what has last grown."""
    while True:
        model = check.resized(sizes)
        guessed = tuple(each for each in model.inferred if each.kind not in real)
        outcome = search(evolve(check, model=evolve(model, inferred=guessed)))
        met = (outcome[each.kind] for each in guessed)
        found = next((each for each in met if each.verdict in VIOLATED), None)
        if found is None:
            return _settled(outcome, real, grown)
        small = _too_small(found, sizes)
        if (found.failure is None and not small) or INTERRUPTION in outcome.limits:
            return _settled(outcome, real, grown, doubtful={each.kind for each in guessed})
        if small:
            grown = [f"`{small[0].owner}.{small[0].name}` was still growing{_by(found)}"]
            if found.failure is None:
                grown = [f"a `{found.kind}` error has no trace to tell what lacks room"]
            so_far = _settled(outcome, real, grown, doubtful={each.kind for each in guessed})
            if so_far.verdict == "violated" and not all(e.after(sizes[e]) for e in small):
                return so_far
            sizes |= {each: _larger(each, sizes[each], found) for each in small}
        else:
            real.add(found.kind)


def _too_small(found: Found, sizes: Mapping[Inferred, int]) -> list[Inferred]:
    """The inferred bounds that the error may be due to; [] if it is an error of the protocol.

    An error without a trace names nothing: then all of its kind that can grow.
    """
    if found.failure is None:
        return [each for each in sizes if each.kind == found.kind and each.after(sizes[each])]
    assert found.failure.overflow is not None
    return too_small(found.failure.overflow.type, sizes)


def _by(found: Found) -> str:
    return (
        f", by `{found.trace.steps[-1].action.name}`" if found.trace and found.trace.steps else ""
    )


def _larger(each: Inferred, size: int, found: Found) -> int:
    if larger := each.after(size):
        return larger
    assert found.failure is not None
    diagnostic = Diagnostic(
        "keeps-growing",
        f"`{each.owner}.{each.name}` keeps growing{_by(found)}",
        Label(found.failure.span) if found.failure.span else None,
        notes=(f"after {found.steps:,} steps {found.failure.reason}",),
        help=(
            "hold the action back with a `limit`; if it does end, write the bound into the type",
            "see `modelcheck explain bounds`, and for time `modelcheck explain clock`",
        ),
    )
    raise Refused([diagnostic])


def _settled(
    outcome: Outcome, real: Collection[str], grown: Sequence[str], doubtful: Collection[str] = ()
) -> Outcome:
    """Only the first error of a kind is known. Behind it there may be states that had no room."""

    def stands(found: Found) -> bool:
        witness = Verdict.HOLDS if found.kind == "reachable" else Verdict.FAILS
        is_shown = found.verdict is witness and found.kind not in ("always possible", *doubtful)
        return is_shown or found.verdict is Verdict.UNDECIDED

    check = evolve(outcome.check, model=evolve(outcome.check.model, inferred=()))
    warnings = (
        *outcome.warnings,
        *(note("keeps-growing", each) for each in grown if outcome.limits or doubtful),
    )
    outcome = evolve(outcome, check=check, warnings=warnings)
    if grown and outcome.stats.measured:  # the estimate is of this capacity only
        measured = evolve(outcome.stats.measured, estimate=None)
        outcome = evolve(outcome, stats=evolve(outcome.stats, measured=measured))
    if not (real or doubtful):
        return outcome
    reason: Reason = Undecided.CAPACITY_UNKNOWN
    if not real:
        reason = Stopped(outcome.limits) if outcome.limits else Undecided.CAPACITY_TOO_SMALL
    found = tuple(
        each if stands(each) else Found(each.name, each.kind, Verdict.UNDECIDED, reason=reason)
        for each in outcome.found
    )
    as_expected, unmet = judge(check, found, outcome.stats, complete=False)
    return evolve(outcome, found=found, complete=False, as_expected=as_expected, unmet=unmet)
