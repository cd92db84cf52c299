"""Warns of vacuous properties, after the checks of a file have run.

All checks of a file are considered together: a line is not vacuous if any check triggers it.

A line `forall m in inbox: A implies B` is *triggered* where A is true. It is *vacuous* if the
inbox is always empty or A is never true, and its condition is not needed if B is always true. The
searches record these facts as the line's `Coverage`. A warning is *certain* if further searching
could not refute it.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import reduce
from operator import or_
from typing import assert_never

from attrs import evolve

from modelcheck.core.analysis.antecedent import VacuityTest
from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.model.model import (
    Action,
    Linearizable,
    Liveness,
    Property,
    Refinement,
    SequentiallyConsistent,
    StepProperty,
    has_only_scenarios,
    is_lemma,
)
from modelcheck.core.model.terms import Exists, Let, Term
from modelcheck.core.results.after_error import unexpected_errors
from modelcheck.core.results.outcome import (
    PASSING,
    VIOLATED,
    Coverage,
    Outcome,
    PropertyResult,
    Vacuity,
    Verdict,
    declared,
)
from modelcheck.core.results.vacuous_lines import places_of, vacuous_lines
from modelcheck.explaining.lint.lint import always_disabled
from modelcheck.explaining.lint.places import at_use, warning_at
from modelcheck.support.diagnostics import Diagnostic, Severity, listing

_SILENT = (Vacuity.NOTHING_TO_CHOOSE, Vacuity.NEVER_TRIGGERED)
"""The kinds of vacuity in which a line is never tested at all."""

_NEVER: dict[type, str] = {
    StepProperty: "no check takes a step that the property applies to",
    Liveness: "its goal is never pending in any check",
    Refinement: "a goal that it claims is never pending in any check",
    Linearizable: "none of its operations returns in any check",
    SequentiallyConsistent: "none of its operations returns in any check",
}
"""What it means for each kind of property that it is never triggered."""

_CHECK_THE_USE = "check the arguments of this `use`, or add a check in which the property matters"


def file_warnings(outcomes: Sequence[Outcome], *, error: bool = False) -> list[Diagnostic]:
    """Return warnings about properties, actions, faults and constraints that no check exercised.

    Returns [] if a limit stopped any check. After an unexpected runtime error, only unused faults
    are reported: anything else may lie behind the step that was not taken.

    error  report as errors the warnings that are certain
    """
    outcomes = [
        outcome for outcome in outcomes if not has_only_scenarios(outcome.check.expectations)
    ]
    if not outcomes or any(outcome.limits for outcome in outcomes):
        return []
    faults = _unused_faults(outcomes)
    warnings = [(warning, True) for warning in _without_faults(faults)]
    if not any(unexpected_errors(outcome) for outcome in outcomes):
        warnings += always_disabled(outcomes, {action.name for action in faults})
        warnings += _vacuous(outcomes)
        warnings += ((warning, True) for warning in _cuts_nothing(outcomes))
    diagnostics = [
        evolve(warning, severity=Severity.ERROR) if error and certain else warning
        for warning, certain in warnings
    ]
    return sorted(diagnostics, key=lambda diagnostic: diagnostic.order)


# --- lines of properties -------------------------------------------------------------


def _vacuous(outcomes: Sequence[Outcome]) -> list[tuple[Diagnostic, bool]]:
    """A warning for each reason and property, and whether it is certain."""
    warnings = []
    model = outcomes[0].check.model
    for prop in declared(outcomes).values():
        results = [
            result for outcome in outcomes for result in outcome.results if result.name == prop.name
        ]
        coverage = _merged_coverage(results)
        if coverage is None:
            continue
        certain = all(result.verdict is not Verdict.UNDECIDED for result in results)
        is_silent = all(line.vacuity in _SILENT for line in coverage)
        for reason, lines in vacuous_lines(prop, coverage).items():
            warning = _warning(prop, lines, reason, whole=is_silent or len(lines) == len(coverage))
            warning = at_use(warning, model, prop.name, _CHECK_THE_USE)
            warnings.append((warning if certain else _as_far_as_seen(warning), certain))
    return warnings


def _as_far_as_seen(warning: Diagnostic) -> Diagnostic:
    """Qualify a warning's notes for a search that ended before the property was decided."""
    return evolve(
        warning, notes=tuple(f"{note}, as far as the searches got" for note in warning.notes)
    )


def _merged_coverage(results: Sequence[PropertyResult]) -> tuple[Coverage, ...] | None:
    """Merge each line's coverage over all checks; None if unknown or the property never holds.

    `results` are those of one property. Each has a `Coverage` for every line, or () if none was
    recorded. A fact such as "triggered" is true in the merged coverage if it is in any check.
    """
    known = [result.coverage for result in results if result.coverage]
    unknown = any(result.verdict in VIOLATED and not result.coverage for result in results)
    holds = any(result.verdict in PASSING for result in results)
    if not holds or unknown or not known:
        return None
    return tuple(reduce(or_, column) for column in zip(*known, strict=True))


def _warning(
    prop: Property, lines: Sequence[VacuityTest], reason: Vacuity, *, whole: bool
) -> Diagnostic:
    """Build the warning about the lines of a property that are vacuous for the same reason.

    whole  whether no other line of the property says anything
    """
    if whole:
        what = f"{'the liveness of ' * isinstance(prop, Refinement)}`{prop.name}` holds"
    elif len(lines) == 1:
        what = f"a line of `{prop.name}` holds"
    else:
        what = f"{len(lines)} lines of `{prop.name}` hold"
    help_: tuple[str, ...] = ()
    match reason:
        case Vacuity.NOTHING_TO_CHOOSE:
            names = dict.fromkeys(name for line in lines for name in _chosen(line.chosen))
            missing = f"a {listing(names, 'or')}" if names else "anything"
            why = f"only because there is never {missing} to choose"
            note = "the collection that it quantifies over is empty in every state of every check"
        case Vacuity.NEVER_TRIGGERED:
            why = "only because it is never triggered"
            note = _NEVER.get(type(prop), "its condition is false in every state of every check")
            if (goals := liveness_of(prop)) and any(
                o.has_assumed_premise for o in goals.obligations
            ):
                note += ", in a fair run that meets what its `if` assumes"
            if isinstance(prop, StepProperty) and all(line.triggered is not None for line in lines):
                note = "its condition is false for every step of every check"
        case Vacuity.CONDITION_NOT_NEEDED:
            if isinstance(prop, Liveness):
                why = "trivially, because its goal is always true"
                note = "the goal is true in every state of every check"
                help_ = ("write it as an invariant, which is stronger and cheaper to check",)
            else:
                is_one = whole or len(lines) == 1
                why = "even without " + ("its condition" if is_one else "their conditions")
                where = "for every step" if isinstance(prop, StepProperty) else "in every state"
                note = f"its conclusion is true {where} of every check"
                help_ = (
                    "a step or a check in which the condition matters may be missing; "
                    "otherwise remove the condition",
                )
                if is_lemma(prop):
                    help_ = ("a proof may still need it; add a larger check in which it matters",)
        case _:
            assert_never(reason)
    return warning_at(
        "vacuous" if reason in _SILENT else "condition-not-needed",
        f"{what} {why}",
        places_of(prop, lines, reason),
        notes=(note,),
        help=help_,
        subject=prop.name,
    )


def _chosen(term: Term | None) -> list[str]:
    """The names of the outermost quantifier."""
    match term:
        case Exists(binders):
            return [binder.name for binder in binders]
        case Let(_, _, body):
            return _chosen(body)
        case _:
            return []


# --- unused faults -------------------------------------------------------------------


def _unused_faults(outcomes: Sequence[Outcome]) -> list[Action]:
    """Return the file's faults if every check sets all fault budgets to zero, otherwise []."""
    budgets = [
        action.at_most for outcome in outcomes for action in outcome.check.model.actions
        if action.fault
    ]  # fmt: skip
    if any(budget != 0 for budget in budgets):
        return []
    return [
        action
        for action in outcomes[0].check.model.actions
        if action.fault and not action.is_of_module
    ]


def _without_faults(faults: Sequence[Action]) -> list[Diagnostic]:
    """Return one warning for the whole file that no check allows these faults; [] if none."""
    if not faults:
        return []
    return [
        warning_at(
            "without-faults",
            "no search lets a fault happen",
            (action.span for action in faults),
            notes=("the properties may hold only because no fault happens",),
            help=("add a check in which faults happen, or remove them from the file",),
        )
    ]


# --- the constraint ------------------------------------------------------------------


def _cuts_nothing(outcomes: Sequence[Outcome]) -> list[Diagnostic]:
    """Return a warning if the constraint is true in every state of every check."""
    constraint = outcomes[0].check.model.constraint
    complete = all(outcome.complete for outcome in outcomes)
    if constraint is None or not complete or any(outcome.outside for outcome in outcomes):
        return []
    return [
        warning_at(
            "constraint-cuts-nothing",
            "the constraint is true in every state of every check",
            [constraint.span],
            help=("remove it, or add a check in which it excludes some states",),
        )
    ]
