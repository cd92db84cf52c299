"""Searches for a run that violates a goal of a proof, at the sizes of the file's checks.

The solver can spend minutes on the lemmas of a false goal, and then only reports that they are not
inductive. A search finds the violation in seconds if it has the right sizes and fault budgets, and
the author of the file has already chosen those for the checks.

A check contributes nothing but these numbers. What is searched is an instance of the proof itself,
with its settings, axioms and limits, and budgets are only ever lowered. So every run that the
search finds is a run that the proof claims to cover.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence

from attrs import Factory, field

from modelcheck.lazy_attrs import define
from modelcheck.model.limits import Limits
from modelcheck.model.proof import CheckScope, Instances, Proof
from modelcheck.proving.proof_search import (
    LIMITS,
    as_counterexample,
    first_finding,
    is_exhaustive,
    search_instance,
)
from modelcheck.results.progress import Snapshot
from modelcheck.results.proof import Counterexample, Searched
from modelcheck.solver.counterexample import SMALL, scopes
from modelcheck.solver.instances import searchable
from modelcheck.solver.queries import ProofOptions

_EXPECTED = Limits(states=5_000_000)
"""The limit of a search for a violation that a check expects. It ends at that violation."""

_Key = tuple[frozenset[tuple[str, int]], frozenset[tuple[str, int | None]]]


@define(eq=False)
class GoalSearch:
    """The searches for a false goal of one proof. No finished search is repeated.

    Each method returns the counterexamples of the first instance that has any, by the position of
    their line in the proof. The result is empty if no goal was found violated.

    checks    the sizes and budgets of the file's checks, the most promising first
    searched  the instances in which all goals were searched for, and none was found violated
    """

    proof: Proof
    instances: Instances
    checks: Sequence[CheckScope]
    on_progress: Callable[[str], None]
    searched: list[Searched] = Factory(list)
    _finished: set[_Key] = field(factory=set, init=False)

    def expected(self, settings: ProofOptions) -> dict[int, Counterexample]:
        """Search only for the violations that checks expect of this variant of the protocol."""
        for check in self.checks:
            names = [name for name in self.proof.goal_names if name in check.expected_failures]
            if names and not self._needs_more_faults(check):
                found = self._search(check.sizes, check.budgets, names, settings, _EXPECTED)
                if found:
                    return found
        return {}

    def in_checks(self, settings: ProofOptions) -> dict[int, Counterexample]:
        """Search for violations of all goals at the sizes and budgets of every check."""
        return self._first(((each.sizes, each.budgets) for each in self.checks), settings)

    def in_small_instances(self, settings: ProofOptions) -> dict[int, Counterexample]:
        """Search for violations of all goals in the smallest instances, with all their faults."""
        small = scopes(self.proof, self.instances, SMALL)
        return self._first(((sizes, {}) for sizes, _ in small), settings)

    def _needs_more_faults(self, check: CheckScope) -> bool:
        """Return true if the check allows a fault more often than the proof does."""
        for action in self.proof.model.actions:
            budget = check.budgets.get(action.name, action.at_most)
            if action.at_most is not None and (budget is None or budget > action.at_most):
                return True
        return False

    def _first(
        self,
        among: Iterable[tuple[Mapping[str, int], Mapping[str, int | None]]],
        settings: ProofOptions,
    ) -> dict[int, Counterexample]:
        for sizes, budgets in among if self.proof.goal_names else ():
            key = frozenset(sizes.items()), frozenset(budgets.items())
            if key in self._finished:
                continue
            found = self._search(sizes, budgets, self.proof.goal_names, settings, LIMITS)
            if found or settings.deadline.has_expired:
                return found
            self._finished.add(key)
        return {}

    def _search(
        self,
        sizes: Mapping[str, int],
        budgets: Mapping[str, int | None],
        names: Sequence[str],
        settings: ProofOptions,
        limits: Limits,
    ) -> dict[int, Counterexample]:
        instance = self.instances(sizes)  # None if an axiom excludes these sizes
        if instance is None or (instance := searchable(instance)) is None:
            return {}
        shown = self.proof.shown(sizes)
        label = ", ".join(f"{name} = {size}" for name, size in shown)

        def advance(so_far: Snapshot) -> None:
            self.on_progress(f"searching {label}, {so_far.distinct:,} states")

        outcome = search_instance(instance, names, settings, limits, advance, budgets)
        if outcome is None:
            return {}
        model = outcome.check.model
        found = {}
        for number, argument in enumerate(self.proof.arguments):
            result = first_finding(outcome, [name for name in argument.names if name in names])
            if result is not None:
                found[number] = as_counterexample(shown, model, result)
        if not found and outcome.stats.distinct and len(names) == len(self.proof.goal_names):
            pairs = zip(model.actions, instance.model.actions, strict=True)
            has_all_faults = all(one.at_most == other.at_most for one, other in pairs)
            complete = is_exhaustive(outcome) and has_all_faults and not instance.sampled
            self.searched.append(Searched(shown, outcome.stats.distinct, complete))
        return found
