"""Searches finite instances of a proof for runs that violate its goals and lemmas.

The solver can only say that a conjunct is not inductive. A search says whether it is false, which
no further lemma would mend. Each search tests all goals, all conjuncts of all lemmas and the
absence of runtime errors at once, because compiling the model costs more than a small search.

A check contributes nothing but its sizes and fault budgets. What is searched is an instance of the
proof itself, with its options, axioms and limits, and budgets are only ever lowered. So every run
that the search finds is a run that the proof claims to cover.

For example, a proof of the goal `Safe` with a lemma `Inv` of two conjuncts searches `Node = 2` for
violations of `Safe`, `Inv#0` and `Inv#1`. A run that violates the last becomes `found["Inv", 1]`,
and later searches leave that conjunct out.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from attrs import Factory, evolve, field

from modelcheck.core.model.model import ERROR_KINDS, Claim, Invariant, Model, StepProperty
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, CheckScope, Proof
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.proof import Counterexample, Reach, Searched
from modelcheck.core.results.reasons import Where
from modelcheck.engines.proving.proof_search import (
    LIMITS,
    as_counterexample,
    first_finding,
    is_exhaustive,
    model_to_search,
    search_model,
    simulate_model,
)
from modelcheck.engines.solver.counterexample import SMALL, Example, scopes
from modelcheck.engines.solver.instances import searchable
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import define
from modelcheck.support.limits import Limits

_EXPECTED = Limits(states=5_000_000)
"""The limit of a search for a violation that a check expects. It ends at that violation."""

_FIRST = Limits(states=30_000, seconds=LIMITS.seconds)
"""The limits of the short search that comes before the first report of a failed proof."""

_Sizes = Mapping[str, int]
_Budgets = Mapping[str, int | None]
_Conjuncts = Mapping[str, tuple[str, int | None]]
"""For each property of a search: the goal or lemma that it tests, and its conjunct or None."""


class FalseGoal(Exception):
    """Ends a proof after the violation of a goal has been recorded."""


@define(eq=False)
class Violations:
    """The violations that are known in one proof, and the searches for more.

    No finished search is repeated. If the options say `suggest`, every method raises FalseGoal as
    soon as a goal is violated.

    The prover calls `search_expected` before it asks the solver, and `search_briefly` when a query
    fails. `search_instances` and `search_checks` cost more, and explain a proof that has failed.

    checks    the sizes and budgets of the file's checks, the most promising first
    found     a run for each false conjunct, by the name of its goal or lemma and its index
    searched  the instances in which all goals and lemmas were tested
    """

    task: Task
    checks: Sequence[CheckScope]
    found: dict[tuple[str, int], Counterexample] = Factory(dict)
    searched: list[Searched] = Factory(list)
    _finished: list[object] = field(factory=list, init=False)
    _has_tested: bool = field(default=False, init=False)

    @property
    def _false_names(self) -> set[str]:
        return {name for name, _ in self.found}

    def add(self, runs: Iterable[Counterexample]) -> None:
        """Record runs from initial states. For each conjunct, the first one is kept."""
        for run in runs:
            self.found.setdefault((run.name, run.conjunct), run)
        if self.task.options.suggest and self._false_names.intersection(self.task.proof.goal_names):
            raise FalseGoal

    def reach(self, step: Counterexample) -> Reach:
        """Say whether a counterexample to induction is reachable. Its conjunct is not false.

        If it were, a complete search of its instance would have found the conjunct false.
        """
        is_excluded = any(s.complete and s.instance == step.instance for s in self.searched)
        return Reach.NOT_IN_SCOPE if is_excluded else Reach.UNKNOWN

    def search_expected(self) -> None:
        """Search only for the violations that checks expect of this variant of the protocol."""
        for check in self.checks:
            names = [name for name in self.task.proof.goal_names if name in check.expected_failures]
            if names and not self._needs_more_faults(check):
                self._search(check.sizes, check.budgets, _EXPECTED, names)

    def search_briefly(self, example: Example | None = None) -> None:
        """Test everything in one typical instance, unless that is done. Cost: one compilation.

        example  a counterexample to induction. Its instance is as small as can be and so has the
                 most readable runs. It is searched first, but is not worth a compilation
        """
        if self._has_tested:
            return
        self._has_tested = True
        if example is not None:
            self._search(dict(example.sizes), {}, None, instance=example.proof)
        if check := next((c for c in self.checks if self.task.instances(c.sizes)), None):
            self._search(check.sizes, check.budgets, _FIRST)
        else:
            # Without a suitable check, take the last of the small instances, if there is any.
            for sizes, _ in list(scopes(self.task.proof, self.task.instances, SMALL))[-1:]:
                self._search(sizes, {}, _FIRST)

    def search_checks(self) -> None:
        """Test everything at the sizes and budgets of every check."""
        for check in self.checks:
            self._search(check.sizes, check.budgets, LIMITS)

    def search_instances(self, among: Iterable[tuple[dict[str, int], Proof]]) -> None:
        """Test everything in these instances, with all their faults, until a goal or a step fails.

        An instance is passed over if a smaller one was too large, unless a check is as large.
        """
        too_large: list[_Sizes] = []
        ending = {*self.task.proof.goal_names, NO_RUNTIME_ERRORS.name}
        for sizes, instance in among:
            if self.task.options.deadline.has_expired or self._false_names & ending:
                return
            is_checked = any(_covers(dict(check), sizes) for check in self.task.proof.checked)
            if is_checked or not any(_covers(sizes, other) for other in too_large):
                outcome = self._search(sizes, {}, LIMITS, instance=instance)
                if outcome is not None and not outcome.complete:
                    too_large.append(sizes)

    def repeat_random_runs(self) -> None:
        """Make random runs where the search for lemmas has seen a violation, until one is found.

        Such an instance is often too large for a search to reach the violation.
        """
        while self.task.violated_at and not self.found and not self.task.options.deadline.is_over():
            sizes = self.task.violated_at.pop()
            whole = self.task.instances(sizes)
            if whole is None or (instance := searchable(whole)) is None:
                continue
            shown_sizes = self.task.proof.shown(sizes)
            self.task.on_progress(f"making random runs of {_label(shown_sizes)}")
            model = model_to_search(instance, {})
            tested, conjuncts = self._by_conjunct(model, ())
            names = [*conjuncts, NO_RUNTIME_ERRORS.name]
            if (outcome := simulate_model(tested, self.task.options)) is not None:
                self.add(_runs(shown_sizes, model, outcome, names, conjuncts, self._false_names))

    def _needs_more_faults(self, check: CheckScope) -> bool:
        """Return true if the check allows a fault more often than the proof does."""
        for action in self.task.proof.model.actions:
            budget = check.budgets.get(action.name, action.at_most)
            if action.at_most is not None and (budget is None or budget > action.at_most):
                return True
        return False

    def _search(
        self,
        sizes: _Sizes,
        budgets: _Budgets,
        limits: Limits | None,
        only: Sequence[str] = (),
        instance: Proof | None = None,
    ) -> Outcome | None:
        """Search one instance and record what is found; None if there is nothing to search.

        limits  those of the native engine; None for the reference engine alone
        only    the goals to test; everything if empty

        `budgets` limits faults by name, and `{}` keeps the proof's own budgets. If `instance` is
        None, it is built from the sizes. An instance is `sampled` if its open sets and maps have
        only some of their values: it then need not be symmetric, and no search of it is complete.
        """
        if self.task.options.deadline.has_expired:
            return None
        # An axiom may exclude the sizes.
        if instance is None and (whole := self.task.instances(sizes)):
            instance = searchable(whole)
        if instance is None or (key := (sizes, budgets, instance.capacities)) in self._finished:
            return None
        shown_sizes = self.task.proof.shown(sizes)
        label = _label(shown_sizes)
        interruptions: list[KeyboardInterrupt] = []
        deadline = self.task.options.deadline.interrupted_by(lambda: interruptions)
        options = evolve(self.task.options, deadline=deadline)

        def advance(so_far: Snapshot) -> None:
            try:
                self.task.on_progress(f"searching {label}, {so_far.distinct:,} states")
            except KeyboardInterrupt as interruption:  # the search ends with what it has found
                interruptions.append(interruption)

        model = model_to_search(instance, budgets)
        tested, conjuncts = self._by_conjunct(model, only)
        names = [*conjuncts] if only else [*conjuncts, NO_RUNTIME_ERRORS.name]
        symmetry = not instance.sampled
        outcome = search_model(tested, names, options, limits, advance, symmetry=symmetry)
        if outcome is not None and outcome.stats.distinct and not only:
            pairs = zip(model.actions, instance.model.actions, strict=True)
            has_all_faults = all(one.at_most == other.at_most for one, other in pairs)
            # `outcome.complete` only says that the search ran out of states. To show that a state
            # is unreachable, it must also have met no inferred bound and no error in a property
            # (`is_exhaustive`), and have allowed all the faults that the proof does.
            complete = is_exhaustive(outcome) and has_all_faults and not instance.sampled
            self.searched.append(Searched(shown_sizes, outcome.stats.distinct, complete))
            # Less is needed to make a repetition useless: no test of everything gets larger limits
            # than `LIMITS`. A brief search that was cut off may be repeated with those.
            if (outcome.complete or limits is LIMITS) and not instance.sampled:
                self._finished.append(key)
        try:
            if outcome is not None:
                self.add(_runs(shown_sizes, model, outcome, names, conjuncts, self._false_names))
        finally:
            if interruptions:
                raise interruptions[0]
        return outcome

    def _by_conjunct(self, model: Model, only: Sequence[str]) -> tuple[Model, _Conjuncts]:
        """Make each conjunct of a lemma a property, because a search reports one run for each.

        Returns the model to search, and what its properties stand for. A goal stays whole, and a
        conjunct that is known to be false is left out.
        """
        claims = (claim.name for step in self.task.proof.steps for claim in step.claims)
        properties: list[Invariant | StepProperty] = []
        conjuncts: dict[str, tuple[str, int | None]] = {}
        for name in only or dict.fromkeys(claims):
            claim = model.property(name)
            assert isinstance(claim, Invariant | StepProperty)
            if name in self.task.proof.goal_names:
                properties.append(claim)
                conjuncts[name] = name, None
                continue
            for index, part in enumerate(claim.parts):
                if (name, index) not in self.found:
                    properties.append(evolve(claim, name=f"{name}#{index}", parts=(part,)))
                    conjuncts[properties[-1].name] = name, index
        # A `Claim` is something else: a property such as `linearizable`. It stays because the state
        # has a history of calls only with it.
        of_history = (prop for prop in model.properties if isinstance(prop, Claim))
        return evolve(model, properties=(*properties, *of_history)), conjuncts


def _runs(
    shown_sizes: tuple[tuple[str, str], ...],
    model: Model,
    outcome: Outcome,
    names: Sequence[str],
    conjuncts: _Conjuncts,
    false: set[str],
) -> Iterator[Counterexample]:
    """Yield the violations of an outcome, in terms of the model whose lemmas are not split.

    false  the goals and lemmas that have a false conjunct; this function adds to them
    """
    for result in filter(None, (first_finding(outcome, [name]) for name in names)):
        run = as_counterexample(shown_sizes, outcome.check.model, result)
        name, conjunct = conjuncts.get(run.name, (run.name, None))
        false.add(name)
        yield evolve(
            run, model=model, name=name, conjunct=run.conjunct if conjunct is None else conjunct
        )
    # A goal or lemma also fails where it cannot be evaluated, as `first(log)` for an empty log. The
    # search reports that as a runtime error whose `reason` names the property.
    for error in (outcome[kind] for kind in ERROR_KINDS):
        if not isinstance(error.reason, Where) or error.reason.name not in conjuncts:
            continue
        name, conjunct = conjuncts[error.reason.name]
        # A conjunct may rely on the conjuncts above it to be defined. An inferred bound exists only
        # in this instance, so to exceed one is no error of the protocol.
        is_real = name not in false and error.failure and not error.failure.exceeds_inferred_bound
        if is_real and error.trace is not None:
            met = Counterexample(
                shown_sizes,
                model,
                error.trace,
                name,
                conjunct or 0,
                initial=True,
                reach=Reach.REACHABLE,
            )
            yield evolve(met, result=evolve(error, reason=evolve(error.reason, name=name)))


def _label(shown_sizes: Iterable[tuple[str, str]]) -> str:
    return ", ".join(f"{name} = {size}" for name, size in shown_sizes)


def _covers(sizes: _Sizes, other: _Sizes) -> bool:
    """Return true if `sizes` is at least as large as `other` for every name that both have."""
    return all(sizes.get(name, size) >= size for name, size in other.items())
