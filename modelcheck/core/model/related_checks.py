"""Describes the checks that are related to a given one: larger instances, and baselines."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Set
from typing import TypeAlias

from attrs import field

from modelcheck.core.model.model import Check
from modelcheck.core.model.settings import Settings, Undone
from modelcheck.support.lazy_attrs import frozen


@frozen
class Growth:
    """The sizes and parameters that can be raised to enlarge the instance of a check.

    sizes       the sorts, parameters and fault budgets to raise, with their values in the check
    left_alone  the number parameters that are not known to be upper bounds
    derived     the names that each computed parameter reads, as `TOP = MAX + 1` reads `MAX`
    """

    sizes: Settings
    left_alone: tuple[str, ...] = ()
    derived: Mapping[str, Set[str]] = field(factory=dict, eq=False)

    def sources_of(self, names: Iterable[str]) -> list[str]:
        """Return the `sizes` to raise so that these sorts and parameters grow, in file order."""
        found = set(names)
        while more := {n for name in found for n in self.derived.get(name, ())} - found:
            found |= more
        return [name for name in self.sizes.values if name in found]


Baseline: TypeAlias = tuple[Undone, Callable[[], Check | None]]
"""A possible cause of a violation, and a function that builds the check without it.

The function returns None, or raises SpecError, if there is no such check.
"""
