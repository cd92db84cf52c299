"""The results of checking liveness obligations, the same for every engine.

The violation of one obligation is a `PropertyResult` whose `part` is that obligation.
"""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.core.model.model import Liveness, Refinement
from modelcheck.core.results.outcome import VIOLATED, PropertyResult, Verdict
from modelcheck.core.results.reasons import AbstractLiveness, TraceTooLong


def order(violation: PropertyResult) -> tuple[bool, bool, int]:
    """Return a sort key for liveness violations: blocking before livelock, then shortest first.

    Only the steps before the loop count, since to compare loops would take a search for each
    member of a `forall`. A livelock that is too long to build comes last.
    """
    steps = violation.steps or 0
    stem = steps if violation.trace is None else violation.trace.loop or 0
    livelocks = violation.verdict is Verdict.LIVELOCKS
    is_too_long = livelocks and isinstance(violation.reason, TraceTooLong)
    return livelocks, is_too_long, stem


def preferred(violations: Sequence[PropertyResult]) -> PropertyResult:
    """Return the liveness violation to report, which is the first in `order`."""
    first = min(violations, key=order)
    # A livelock whose shortest trace is unknown may have a shorter stem than the one that is shown.
    if first.verdict is Verdict.LIVELOCKS and any(map(lacks_shortest_lasso, violations)):
        return evolve(first, shortest=False)
    return first


def lacks_shortest_lasso(result: PropertyResult) -> bool:
    """Return true for a livelock whose length is unknown: only its shortest trace gives that."""
    return result.verdict is Verdict.LIVELOCKS and (result.trace is None or not result.shortest)


def as_reported(liveness: Liveness, result: PropertyResult) -> PropertyResult:
    """Leave the violated obligation out of a property's result, if it has only that one."""
    return result if len(liveness.obligations) > 1 else evolve(result, part=None)


def refined_liveness_result(
    refinement: Refinement, results: Sequence[PropertyResult]
) -> PropertyResult:
    """Build the result of a refinement whose safety part holds.

    results  those of the liveness properties of the abstract model; none is undecided
    """
    if not (violations := [result for result in results if result.verdict in VIOLATED]):
        coverage = tuple(evolve(seen, needed=True) for r in results for seen in r.coverage)
        holding = PropertyResult(refinement.name, "refines", Verdict.HOLDS, coverage=coverage)
        return evolve(holding, is_pending_at_limit=any(r.is_pending_at_limit for r in results))
    first = preferred(violations)
    too_long = isinstance(first.reason, TraceTooLong)
    reason = AbstractLiveness(first.name, first.verdict is Verdict.BLOCKS, too_long)
    return evolve(first, name=refinement.name, kind="refines", reason=reason)
