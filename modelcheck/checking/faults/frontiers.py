"""Finds the combinations of fault budgets with which each property holds, and is violated.

A larger budget only adds runs: a model cannot read the counter of a fault, no fault is fair, and
neither a deadlock nor a blocked goal is resolved by a fault. So a violation remains one with larger
budgets, and a property that holds also holds with smaller ones. One search therefore decides many
combinations. The exception is `reachable`, which more runs can only help, and which is left out.

`audit` uses this for the fault tolerance of a check that passes, and `check` for the causes of a
failure.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from typing import TypeAlias

from modelcheck.checking.allowance import COMPILING, Allowance, work_of
from modelcheck.checking.faults.lattice import Lattice, Point
from modelcheck.core.model.model import ERROR_KINDS
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import VIOLATED, Outcome, Verdict
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.stopping import OutOfTime

Budgets: TypeAlias = tuple[int | None, ...]
"""How often each of the varied faults may happen, in their order; None is any number."""


def budget_settings(faults: Sequence[str], budgets: Budgets) -> Settings:
    """Return the settings that give each of the faults its budget."""
    return Settings(budgets=dict(zip(faults, budgets, strict=True)))


class FrontierSearch(ABC):
    """Fills a lattice of fault budgets with verdicts, within an allowance.

    levels     for each fault that is varied, the budgets to try, in ascending order
    names      the properties of the lattice
    allowance  is spent by the searches. What it does not cover stays undecided
    states     the number of states after which `_search` gives up
    """

    def __init__(
        self, levels: Mapping[str, Budgets], names: Sequence[str], allowance: Allowance, states: int
    ) -> None:
        self.varied = tuple(levels)
        self.levels = tuple(levels.values())
        self.allowance = allowance
        self.states = states
        self.lattice = Lattice([len(each) for each in self.levels], names, self._decide)

    @abstractmethod
    def _decide(self, point: Point) -> dict[str, Verdict]:
        """Return the verdicts at a point, for which `_attempt` searches."""

    @abstractmethod
    def _search(self, budgets: Budgets, *, traces: bool) -> Outcome:
        """Search the check with these budgets. Raises SpecError, OutOfTime, MemoryError."""

    def _budgets(self, point: Point) -> Budgets:
        return tuple(own[index] for own, index in zip(self.levels, point, strict=True))

    def _attempt(self, budgets: Budgets, *, traces: bool) -> Outcome | None:
        """Search with these budgets and spend the allowance; None if that was not possible."""
        try:
            outcome = self._search(budgets, traces=traces)
        except (SpecError, OutOfTime, MemoryError):  # a number may keep growing with more faults
            self.allowance.spend(COMPILING)
            return None
        violated = {each.name for each in outcome.results if each.verdict in VIOLATED}
        is_finished = outcome.complete or violated.issuperset(self.lattice.names)
        unfinished = 0 if is_finished else self.states + COMPILING
        self.allowance.spend(max(work_of(outcome), unfinished))
        if self.allowance.left < unfinished:  # the next search would probably be as long
            self.allowance.spend(self.allowance.left)
        return outcome


def verdicts_of(outcome: Outcome) -> dict[str, Verdict]:
    """Return the verdicts of a search. Nothing holds if it has a runtime error, or may have one.

    A step with an error is not taken, so the search has not seen what follows it.
    """
    verdicts = {each.name: each.verdict for each in outcome.results}
    if all(verdicts.get(kind) is Verdict.HOLDS for kind in ERROR_KINDS):
        return verdicts
    return {n: Verdict.UNDECIDED if v is Verdict.HOLDS else v for n, v in verdicts.items()}
