"""Finds the faults behind a symptom of a pipeline with few searches.

The fault of the known run is disabled, and then that of the next, until the property holds.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache
from typing import TYPE_CHECKING

from modelcheck.checking.options import CheckOptions
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Outcome, PropertyResult, holding_in
from modelcheck.core.results.symptom_causes import SymptomCause
from modelcheck.language.loading.file import File, instance_for_verdicts
from modelcheck.support.deadline import Deadline

if TYPE_CHECKING:
    from modelcheck.checking.variants.arguments import ArgumentVariants

_MOST_SEARCHES = 4
"""For one check. The crash and the zombie of two processors take this many."""

_STATES_OF_A_SMALL_CHECK = 3_000
"""A larger check gets only one further search, because its verdict waits for them."""

_GROWTH_BY_A_FAULT = 4
"""A guess at the factor by which one fault multiplies the states."""

_STATES_OF_A_SEARCH = 150_000


def causes_by_elimination(
    file: File,
    outcome: Outcome,
    symptoms: Sequence[PropertyResult],
    options: CheckOptions,
    deadline: Deadline,
) -> tuple[SymptomCause, ...]:
    """Return what is behind each of these violations of `outcome`, which must have traces."""
    searches_left = _MOST_SEARCHES if outcome.stats.distinct <= _STATES_OF_A_SMALL_CHECK else 1

    @cache
    def without(faults: frozenset[str]) -> Outcome | None:
        nonlocal searches_left
        if searches_left == 0 or deadline.is_over():
            return None
        searches_left -= 1
        fewer = options.with_settings(Settings(budgets=dict.fromkeys(sorted(faults), 0)))
        return smaller_variants(file, outcome, fewer, deadline).outcome(())

    return tuple(_cause(symptom, without) for symptom in symptoms)


def smaller_variants(
    file: File, outcome: Outcome, options: CheckOptions, deadline: Deadline
) -> ArgumentVariants:
    """Return the means to search the check of an outcome with fewer faults."""
    from modelcheck.checking.variants.arguments import ArgumentVariants

    return ArgumentVariants(
        lambda changes: instance_for_verdicts(file, outcome.check.name, options.settings, changes),
        Variants(options.search, deadline).within(_STATES_OF_A_SEARCH),
        states=outcome.stats.distinct // _GROWTH_BY_A_FAULT,
    )


def _cause(
    result: PropertyResult, without: Callable[[frozenset[str]], Outcome | None]
) -> SymptomCause:
    name = result.name
    runs = [result.faults]
    # Disabling several faults of one run together would not show which of them is needed.
    while len(runs[-1]) == 1:
        outcome = without(frozenset(fault for run in runs for fault in run))
        if outcome is not None and name in holding_in(outcome):
            if any(outcome.stats.at_limits) or outcome.outside:
                break  # a run that was cut off may have the symptom without these faults
            faults = {action.name for action in outcome.check.model.actions if action.fault}
            taken = (
                action_name
                for action_name, count in outcome.stats.enabled
                if count and action_name in faults
            )
            return SymptomCause(name, tuple(runs), is_complete=True, harmless=tuple(taken))
        if outcome is None or outcome[name].trace is None:
            break
        runs.append(outcome[name].faults)
    return SymptomCause(name, tuple(runs) if runs[-1] else ((),))
