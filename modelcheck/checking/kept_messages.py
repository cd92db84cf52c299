"""Decides a check that is too large, or only its invariants, by a search in which messages stay.

This is trusted code. `core/analysis/kept_messages/__init__.py` has the conditions and the argument.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeAlias

from attrs import evolve

from modelcheck.checking.empty_check import nothing_to_check
from modelcheck.checking.too_large import LEAST_SECONDS_TO_TRY
from modelcheck.checking.variants.variants import narrowed_to
from modelcheck.core.analysis.kept_messages.deadlock import NEVER_STUCK, never_stuck
from modelcheck.core.analysis.kept_messages.errors import hides_no_error
from modelcheck.core.analysis.kept_messages.variant import (
    carried_over,
    keeping_messages,
    kept_sets,
    meets_condition,
    only_loses,
    removals,
    unseen_limits,
)
from modelcheck.core.model.model import Check, Invariant, Model, Reachable, StepProperty
from modelcheck.core.results.check_result import CheckResult, KeptMessages
from modelcheck.core.results.conclude import conclude
from modelcheck.core.results.control import ANY_VIOLATION
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.outcome import (
    VIOLATED,
    Outcome,
    PropertyResult,
    Stats,
    Verdict,
    error_results,
    holding_in,
    violated_in,
)
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError

Search: TypeAlias = Callable[[Check, SearchOptions], Outcome]
"""Searches a check as `Variants.find_violation` does. Raises SpecError."""

_RECOMPUTED_NOTES = ("within-constraint", "constraint-cuts-nothing")
"""The ids of the notes that depend on the counts of a search."""


def may_be_decided(outcome: Outcome) -> bool:
    """Return true if an unfinished check has an open property that kept messages may decide."""
    return bool(_open_properties(outcome, kept_sets(outcome.check.model)))


def may_exclude_errors(model: Model) -> bool:
    """Return true if a model meets the conditions for ruling out deadlock and runtime errors."""
    kept = kept_sets(model)
    # The verdict of a sink or a module says that its properties were triggered, perhaps by a
    # duplicate. Besides, a pipeline is searched by stages.
    if not kept or model.summaries or model.pipeline.stages:
        return False
    return _has_all_safety(model, carried_over(model, kept)) and hides_no_error(model, kept)


def search_with_kept_messages(
    first: Outcome, check: Check, options: SearchOptions, search: Search, *, with_errors: bool
) -> KeptMessages | None:
    """Find what holds even if messages are never removed; None without a search.

    first        the outcome of the unfinished search of `check`
    options      their time limit is for all searches together
    with_errors  try to rule out deadlock and runtime errors too

    A property that a duplicate violates ends the search, which then starts again without it.
    """
    model = first.check.model
    kept = kept_sets(model)
    names = _open_properties(first, kept)
    with_errors = with_errors and may_exclude_errors(model) and _has_all_safety(model, names)
    limits = options.limits
    deadline = Deadline(limits.seconds)
    options = evolve(options, until=(ANY_VIOLATION,), traced=())
    latest = None
    while names or with_errors:
        if (seconds := deadline.remaining()) is not None and seconds < LEAST_SECONDS_TO_TRY:
            break
        options = evolve(options, limits=evolve(limits, seconds=seconds))
        # A runtime error or a rejection may be due to `NEVER_STUCK` or a goal alone.
        may_retry = with_errors
        try:
            outcome = search(variant_of(check, kept, names, with_errors=with_errors), options)
        except SpecError:  # such as a number that duplicates raise without end
            if not may_retry:
                break
        else:
            latest = _result(model, kept, outcome)
            if latest.holding or latest.excludes_errors or outcome.limits:
                break
            has_error = any(result.verdict in VIOLATED for result in error_results(outcome))
            violated = violated_in(outcome)
            if not may_retry and (has_error or not violated):
                break
            names = [name for name in names if name not in violated]
        with_errors = False
    return latest


def variant_of(
    check: Check, kept: frozenset[int], names: Sequence[str], *, with_errors: bool
) -> Check:
    """Return the check of the variant with these properties, and `with_errors` also `NEVER_STUCK`.

    The variant then has the goals too, but only so that it meets their runtime errors.
    """
    if with_errors:
        goals = (prop.name for prop in check.model.properties if isinstance(prop, Reachable))
        names = [*names, *goals, NEVER_STUCK]
        # `with_model` builds the invariant again whenever an inferred bound is raised.
        check = check.with_model(
            lambda model: evolve(model, properties=(*model.properties, never_stuck(model, kept)))
        )
    variant = check.with_model(partial(keeping_messages, kept=kept, names=names))
    # Without a position, the variant does not pass its larger capacities on to the real check.
    return evolve(narrowed_to(variant, names), span=None)


def whole_verdict(
    first: Outcome, kept: KeptMessages, *, is_nested: bool = False
) -> CheckResult | None:
    """Return the result of a check if kept messages decide all but its goals and its scenarios.

    first      the outcome of the check's own search, which must have reached every goal
    is_nested  true if the variant was searched during that search, whose time then includes it

    Returns None if anything stays open or is violated. The counts are those of the variant.
    """
    if not kept.excludes_errors:
        return None
    decided = {*kept.holding, *(result.name for result in error_results(first))}
    results: list[PropertyResult] = []
    for result in first.results:
        is_reached_goal = result.kind == "reachable" and result.verdict is Verdict.HOLDS
        if is_reached_goal or result.kind == "scenario":
            results.append(result)
        elif result.name in decided and result.verdict not in VIOLATED:
            results.append(kept.outcome[result.name])
        else:
            return None
    seconds = first.stats.seconds + (0 if is_nested else kept.outcome.stats.seconds)
    cached = first.stats.cached and kept.outcome.stats.cached
    stats = evolve(_counts(first, kept), seconds=seconds, cached=cached)
    outside = kept.outcome.outside
    whole = conclude(first.check, tuple(results), stats, complete=True, limits=(), outside=outside)
    if nothing_to_check(whole) is not None:  # the check's own search would be rejected
        return None
    earlier = (warning for warning in first.warnings if warning.id not in _RECOMPUTED_NOTES)
    warnings = (*whole.warnings, *earlier)
    return evolve(CheckResult.of(whole), warnings=warnings, kept_messages=kept)


def _counts(first: Outcome, kept: KeptMessages) -> Stats:
    """Return the counts of the variant, for the actions and limits of the real model."""
    stats = kept.outcome.stats
    # The variant does not say whether a loss is enabled, and an unfinished search may not either.
    real = {name: count for name, count in first.stats.enabled if count}
    enabled = (
        (name, real[name] if name in kept.losses else count)
        for name, count in stats.enabled
        if name in real or name not in kept.losses
    )
    at_limits: tuple[int, ...] = ()
    if limits := first.check.model.limits:  # the variant lacks those of the losses
        by_text = dict(zip(kept.outcome.check.model.limits, stats.at_limits[1:], strict=True))
        at_limits = (sum(stats.at_limits[:1]), *(by_text.get(text, 0) for text in limits))
    return evolve(
        stats,
        enabled=tuple(enabled),
        at_limits=at_limits,
        with_kept_messages=True,
        effort=first.stats.effort,
    )


def _open_properties(outcome: Outcome, kept: frozenset[int]) -> list[str]:
    """Return the undecided properties that the check is about, if they carry over."""
    names = carried_over(outcome.check.model, kept)
    undecided = (name for name in names if outcome[name].verdict is Verdict.UNDECIDED)
    return [name for name in undecided if matters(outcome.check, name)]


def _has_all_safety(model: Model, names: Sequence[str]) -> bool:
    """Return true if all invariants and step properties of a model are among the names."""
    safety = (prop for prop in model.properties if isinstance(prop, Invariant | StepProperty))
    return all(prop.name in names for prop in safety)


def _holding(outcome: Outcome, kept: frozenset[int]) -> list[str]:
    """Return the properties of the variant whose verdict `holds` says something about the model."""
    # The model is resolved again when an inferred bound is raised. The condition must be true of
    # the one that was searched in the end.
    model = outcome.check.model
    if not (outcome.complete and meets_condition(model, kept)):
        return []
    holding = holding_in(outcome, even_vacuously=True)  # as in the search of the check itself
    valid = {*carried_over(model, kept), NEVER_STUCK}
    return [prop.name for prop in model.properties if prop.name in holding and prop.name in valid]


def _result(model: Model, kept: frozenset[int], outcome: Outcome) -> KeptMessages:
    holding = _holding(outcome, kept)
    deleted = list(removals(model, kept))
    losses = dict.fromkeys(action.name for action, _ in deleted if only_loses(action, kept))
    return KeptMessages(
        holding=tuple(name for name in holding if name != NEVER_STUCK),
        excludes_errors=NEVER_STUCK in holding and _has_all_safety(model, holding),
        removals=tuple(removal for action, removal in deleted if action.name not in losses),
        losses=tuple(losses),
        unseen_limits=unseen_limits(model, kept),
        outcome=outcome,
    )
