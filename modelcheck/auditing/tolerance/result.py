"""The fault tolerance of a check, as data."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeAlias

from attrs import field

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult
from modelcheck.support.lazy_attrs import frozen

Budgets: TypeAlias = tuple[int | None, ...]
"""A combination of budgets."""


def budget_settings(faults: Sequence[str], budgets: Budgets) -> Settings:
    """Return the settings that give each of the faults its budget."""
    return Settings(budgets=dict(zip(faults, budgets, strict=True)))


@frozen
class BudgetViolation:
    """A combination of fault budgets with which a property is violated.

    minimal  true if the property holds with every smaller combination of the budgets tried
    outcome  the search with these budgets, which has the trace; None if the audit had no
             time or allowance left for it
    may_be_at_limit  true if a goal is missed in a search that reached a `limit`. Only `outcome`
             tells whether the limit is the cause
    """

    budgets: Budgets
    minimal: bool
    outcome: Outcome | None = field(repr=False)
    may_be_at_limit: bool = False

    def result(self, name: str) -> PropertyResult | None:
        """Return the violation of the property `name` with its trace; None if there is none."""
        result = None if self.outcome is None else self.outcome[name]
        return result if result and result.verdict in VIOLATED else None


@frozen
class Frontier:
    """The fault budgets with which one property holds, and those with which it does not.

    name       a property, `deadlock`, or a kind of runtime error
    holds      the largest combinations with which it was shown to hold; it also holds with less
    violations  the smallest combinations with which it is violated; more faults violate it too
    unknown    the smallest combinations that have no verdict, because the search did not finish,
               a runtime error cuts off runs, or the model is rejected with these budgets
    within_limits  the largest combinations without a violation, if a `limit`, the constraint or
               one of `Tolerance.parameters` may cut off runs there. The property is not known to
               hold in those runs
    """

    name: str
    holds: tuple[Budgets, ...]
    violations: tuple[BudgetViolation, ...]
    unknown: tuple[Budgets, ...]
    within_limits: tuple[Budgets, ...]


@frozen
class Tolerance:
    """The fault tolerance of one check: its sizes and parameters, with other fault budgets.

    faults     the faults whose budgets were varied
    levels     for each of these, the budgets that were tried, in ascending order
    fixed      the faults that kept the check's budget, because there are too many to vary all
    frontiers  one for each property other than `reachable` and lemmas, then for deadlock and each
               runtime error
    parameters  those that set a budget and that the model also reads. They keep their values, and
               so may cut off the runs with more faults
    max_occurrences  for each fault that can take effect only finitely often, the most times that
               it changes an ordinary variable in a run. Only given where a property holds with any
               number of the fault, because "any number" then means at most this many
    unknown_max_occurrences  the faults for which it is not known whether there is such a maximum
    is_cut_short  the audit's allowance was spent before all budgets were decided
    """

    check: str
    faults: tuple[str, ...]
    levels: tuple[Budgets, ...]
    fixed: tuple[str, ...]
    frontiers: tuple[Frontier, ...]
    parameters: tuple[str, ...] = ()
    max_occurrences: tuple[tuple[str, int], ...] = ()
    unknown_max_occurrences: tuple[str, ...] = ()
    is_cut_short: bool = False

    def __getitem__(self, name: str) -> Frontier:
        """Return the frontier of the property `name`. Raises KeyError."""
        return {frontier.name: frontier for frontier in self.frontiers}[name]
