"""Passes inferred bounds from a finished check to the larger checks of its file, in memory.

A check with the same parameters, and with more members, more faults or fewer rules, usually has all
runs of the smaller one, and so needs at least its sizes. They count as a guess, on which no verdict
depends: see `engines/search/capacities.py`.
"""

from __future__ import annotations

from math import inf

from attrs import evolve

from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.native.options import SearchOptions
from modelcheck.language.loading.file import LoadedCheck


def note_sizes(check: Check, outcome: Outcome) -> None:
    """Record in its file the sizes with which a search has visited every state of a check."""
    is_exhaustive = outcome.complete and not outcome.stats.covered
    if isinstance(check, LoadedCheck) and is_exhaustive and outcome.sizes:
        check.file.needed_sizes[frozenset(_extent(check).items())] = dict(outcome.sizes)


def with_sizes_of_siblings(check: Check, options: SearchOptions) -> Check:
    """Return the check with the sizes of the finished checks that are no larger."""
    # Which checks have finished depends on the selection and on the workers. That must decide
    # neither whether a search fits a given memory, nor under which key it is stored.
    if options.limits.memory or options.cache or options.checkpoint:
        return check
    if not isinstance(check, LoadedCheck) or not check.file.needed_sizes:
        return check
    own = _extent(check)
    likely: dict[Inferred, int] = {}
    for extent, sizes in tuple(check.file.needed_sizes.items()):  # another thread may add one
        if all(number <= own.get(name, 0) for name, number in extent):
            likely |= {bound: max(size, likely.get(bound, 0)) for bound, size in sizes.items()}
    return evolve(check, likely_sizes=likely)


def _extent(check: LoadedCheck) -> dict[str, float]:
    """Return a check's sizes of sorts and budgets by name, and a 1 for each other setting."""
    settings = check.model.settings
    sorts = {name: n for name, n in check.numbers.items() if check.file.resolved.unset.get(name)}
    # A higher parameter, such as the size of a batch, may well need smaller bounds.
    values = {**settings.values, **check.numbers}
    parameters = (f"{name} = {value}" for name, value in values.items() if name not in sorts)
    removed = (f"without {rule}" for rule in settings.removed_rules)
    budgets = {
        f"action {action.name}": inf if action.at_most is None else action.at_most
        for action in check.model.actions
    }
    return {**sorts, **budgets, **dict.fromkeys((*parameters, *removed), 1)}
