"""Joins the outcome of a check's unfinished search with what the searches beside it have found."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from attrs import evolve

from modelcheck.checking.empty_check import no_step
from modelcheck.checking.hangs.limit_marks import marked_goal
from modelcheck.core.analysis.covering.refusal import Refusal
from modelcheck.core.model.model import Check, ExpectCount
from modelcheck.core.results.check_result import CheckResult, Covering
from modelcheck.core.results.conclude import with_constraint_note
from modelcheck.core.results.disagreement import EnginesDisagree
from modelcheck.core.results.expectations import with_results
from modelcheck.core.results.notes import note
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Stats, Verdict
from modelcheck.support.diagnostics import Diagnostic, SpecError


class Findings(NamedTuple):
    """What the covering search and that for bounded liveness have found.

    decided    by the covering search
    concluded  its outcome; None unless it is complete
    goals      the results of liveness properties, which replace all but a violation
    reasons    why a liveness property has no bounded claim
    """

    decided: Mapping[str, PropertyResult]
    concluded: Outcome | None
    refusals: tuple[Refusal, ...]
    goals: Mapping[str, PropertyResult]
    reasons: Mapping[str, str]


def joined(
    check: Check, outcome: Outcome, findings: Findings, matters: Callable[[str], bool]
) -> CheckResult:
    """Return the result of the check. Raises EnginesDisagree, and SpecError if it has no step.

    matters  given the name of a result, returns true if a pass needs it decided
    """
    own, concluded = findings.decided, findings.concluded
    for result in (r for r in outcome.results if r.name in own and r.steps is not None):
        if own[result.name].steps is None and not (result.origin and result.origin.after):
            raise EnginesDisagree(check, f"the covering search has missed `{result.name}`")
    added = {r.name: own[r.name] for r in outcome.results if r.name in own and is_open(r)}
    if concluded is not None:
        added = {name: marked_goal(concluded, result) for name, result in added.items()}
    added |= {name: r for name, r in findings.goals.items() if not outcome[name].is_refuted}
    results = tuple(added.get(result.name, result) for result in outcome.results)
    traced = (r for r in added.values() if r.trace is not None and r.verdict in VIOLATED)
    whole = evolve(outcome, results=results, warnings=(*outcome.warnings, *map(_note, traced)))
    if concluded is not None:
        # A pass must be whole, since only then are its faults and its vacuity examined.
        has_open = any(is_open(result) and matters(result.name) for result in results)
        whole = _with_counts(whole, concluded, is_whole=not (expects_count(check) or has_open))
    whole = with_results(whole, results)
    if (nothing := no_step(whole)) is not None:
        raise SpecError([nothing])
    covering = Covering(
        None if concluded is None else concluded.stats,
        findings.refusals,
        tuple(added),
        outcome.stats.distinct,
        tuple((name, why) for name, why in findings.reasons.items() if is_open(whole[name])),
    )
    return evolve(CheckResult.of(whole), covering=covering)


def expects_count(check: Check) -> bool:
    """Return true if a check expects a count, which only its own search has."""
    return any(isinstance(expectation, ExpectCount) for expectation in check.expectations)


def is_open(result: PropertyResult) -> bool:
    """Return true if a result is undecided."""
    return result.verdict is Verdict.UNDECIDED


def _note(result: PropertyResult) -> Diagnostic:
    finder = "search for bounded liveness" if result.kind == "liveness" else "covering search"
    text = f"the {finder} found `{result.name}`; a shorter trace may exist"
    return note("maybe-not-shortest", text, result.name)


def _with_counts(outcome: Outcome, concluded: Outcome, *, is_whole: bool) -> Outcome:
    """Add the counts of a complete covering search, or if it decides all, put them in place."""
    own, covered = outcome.stats, concluded.stats
    if is_whole:
        stats: Stats = evolve(covered, seconds=own.seconds, effort=own.effort)
        whole = evolve(outcome, stats=stats, complete=True, limits=(), outside=concluded.outside)
        return with_constraint_note(whole)
    # What holds is qualified by all the limits and faults that any run meets.
    counts = dict(own.enabled)
    enabled = counts | {name: counts.get(name) or count for name, count in covered.enabled}
    reached = own.at_limits or covered.at_limits
    at_limits = tuple(
        mine or theirs for mine, theirs in zip(reached, covered.at_limits, strict=True)
    )
    return evolve(outcome, stats=evolve(own, enabled=tuple(enabled.items()), at_limits=at_limits))
