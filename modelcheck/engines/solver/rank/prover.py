"""Runs a liveness proof `by rank`: chooses its conditions, and has the solver prove them.

The user does not name the reliable actions; this file finds them. A fault with a budget happens
finitely often, so it is exempt from `raised` and `disabled`. `conditions.py` lists the conditions.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping, Sequence
from typing import Literal

from attrs import Factory, evolve

from modelcheck.core.analysis.members import is_unbounded
from modelcheck.core.analysis.rising import is_infinite
from modelcheck.core.model.model import Action, Invariant
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.rank import Ranking, RankObligation, Reliable
from modelcheck.core.model.values import State
from modelcheck.engines.solver.counterexample import (
    LARGER_CAPACITIES,
    LARGEST,
    scopes,
    smallest,
    solvers_sizes,
)
from modelcheck.engines.solver.formulas.decode import Decoder
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.instances import with_capacities
from modelcheck.engines.solver.options import SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.engines.solver.rank.conditions import Conditions
from modelcheck.engines.solver.rank.unlimited import Unlimited
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import define, frozen

STUCK = RankObligation("stuck")


@frozen(eq=False)
class Example:
    """A counterexample to a ranking condition: a state of a finite instance that violates it.

    `proof`, `ranking` and `assumed` are those of the instance.
    """

    sizes: Mapping[str, int]
    proof: Proof
    ranking: Ranking
    assumed: Sequence[Invariant]
    state: State


@define(eq=False)
class Prover:
    """Proves one conjunct of a liveness property with its ranking function, using the solver.

    assumed     invariants that are proved of the design without limits
    unlimited   what becomes of the limits
    reliable    the pairs of a fair action and a level at which it is shown to be reliable
    answers     the latest query and answer for each condition that was checked
    needed      the conditions that the proof rests on so far
    unreliable  for a fair action that may lower the rank as a whole: the condition that it fails,
                or why the solver cannot count on it
    """

    task: Task
    ranking: Ranking
    assumed: Sequence[Invariant]
    unlimited: Unlimited = Unlimited()
    reliable: Reliable = ()
    answers: dict[RankObligation, tuple[Query, Answer]] = Factory(dict)
    needed: list[RankObligation] = Factory(list)
    unreliable: dict[str, RankObligation | str] = Factory(dict)
    _conditions: dict[Hashable, Conditions] = Factory(dict)
    """The builders of queries: under None for any size, otherwise by an instance's sizes."""
    _examples: dict[tuple[RankObligation, Reliable, bool], Example | None] = Factory(dict)

    def failed_condition(self) -> RankObligation | None:
        """Run the proof and return the first unproved condition, or None. Raises Unsupported."""
        actions = self.task.proof.model.actions
        parts = len(self.ranking.parts)
        self._conditions[None] = self._conditions_of(self.task.proof, self.ranking, self.assumed)
        # The numbers are those of the proof rule in `core/model/rank.py`. (3) comes first, because
        # the other queries take for granted that the rank is defined and that the goal stays
        # pending.
        first = [RankObligation(demand.kind, i) for i, demand in enumerate(self.ranking.demands)]
        first += [RankObligation("dropped", action=action.name) for action in actions]
        if (unproved := self._first_unproved(first)) is not None:
            return unproved
        # Most actions lower the rank with every step, which makes the later queries few and small.
        unbounded = self._unbudgeted()
        # A quick query without an answer leaves its action suspected, which only costs queries. No
        # action is reliable yet, so one outside `raising` satisfies (4) without any due level.
        keeping = self._suspected("kept")
        raising = self._suspected("raised")
        self._conditions[None].lowering = {*unbounded} - {*keeping, *raising}
        # Most ranks need no level but the last.
        self._add_reliable(parts, keeping)
        if not raising and self._first_unproved([STUCK], quickly=True) is None:
            return None
        if raising or self.unreliable:  # a step that helps at any level helps at the last
            for level in range(parts):
                self._add_reliable(level, unbounded)
        # (4) and (5) only ask that some level is due. So overlooking a reliable action can make the
        # proof fail, but cannot make it wrong.
        raised = [RankObligation("raised", action=name) for name in raising]
        return self._first_unproved([*raised, STUCK])

    def _suspected(self, kind: Literal["kept", "raised"]) -> list[str]:
        """Return the actions that may keep, or raise, the rank: a quick query does not rule it out.

        Faults with a budget are left out.
        """
        conditions = {name: RankObligation(kind, action=name) for name in self._unbudgeted()}
        return [name for name, c in conditions.items() if self._first_unproved([c], quickly=True)]

    def _unbudgeted(self) -> list[str]:
        """Return the names of the actions that can happen infinitely often: they have no budget."""
        actions = self.task.proof.model.actions
        return [
            action.name for action in actions if action.at_most is None and not action.is_finite
        ]

    def _first_unproved(
        self, obligations: Sequence[RankObligation], *, quickly: bool = False
    ) -> RankObligation | None:
        """Return the first unproved condition. If there is none, record all of them as needed."""
        unproved = next(
            (obligation for obligation in obligations if not self._is_proved(obligation, quickly)),
            None,
        )
        if unproved is None:
            self.needed += obligations
        return unproved

    def _is_proved(self, condition: RankObligation, quickly: bool) -> bool:
        query = self._conditions[None].query(condition, self.reliable)
        if query is None:
            self.answers.pop(condition, None)
            return True
        self.task.on_progress(f"{self.ranking.name}: {query.about}")
        # Some queries are expected to fail, which a small instance shows sooner than the solver.
        answer = ask(query, evolve(self.task.options, effort=SolverEffort.BOUNDED))
        if answer.status == "unknown" and not quickly and self.example(condition) is None:
            answer = ask(query, self.task.options)
        self.answers[condition] = query, answer
        return answer.status == "unsat"

    def _add_reliable(self, level: int, keeping: Sequence[str]) -> None:
        """Record the fair actions that are reliable at the level.

        keeping  the actions without a budget that may leave the parts of that level unchanged
        """
        for action in self.task.proof.model.actions:
            # Actions that share their fairness (`fair one of`) are represented by the first.
            if action.fairness is not None and action.name == action.fair_with[0]:
                try:
                    why_not = self._why_unreliable(action, level, keeping)
                except Unsupported as unsupported:
                    why_not = unsupported.reason
                if why_not is None:
                    self.reliable += ((action.name, level),)
                elif level == len(self.ranking.parts):
                    self.unreliable[action.name] = why_not

    def _why_unreliable(
        self, action: Action, level: int, keeping: Sequence[str]
    ) -> RankObligation | str | None:
        """Return None if the action is reliable at the level, or else an unproved condition."""
        assert action.fairness is not None
        fair = action.name
        sharing = [
            other_action
            for other_action in self.task.proof.model.actions
            if other_action.name in action.fair_with
        ]
        in_vain = RankObligation("in vain", fair=fair, level=level)
        is_strong = action.fairness.strong and all(map(self._has_finitely_many_instances, sharing))
        if is_strong and self._first_unproved([in_vain]) is None:
            return None
        steps = [
            RankObligation("disabled", action=name, fair=fair, level=level) for name in keeping
        ]
        return self._first_unproved(steps)

    def _has_finitely_many_instances(self, action: Action) -> bool:
        """Return true if a run has finitely many choices of the arguments after `per`.

        Otherwise the action may be enabled again and again, but never twice with the same
        arguments, and strong fairness would force no step.
        """
        assert action.fairness is not None
        bounds = self.unlimited.bounds
        variables = self.task.proof.model.variables
        if not bounds and not any(is_unbounded(variable.type) for variable in variables):
            return True  # then a run has finitely many states
        return not any(is_infinite(action.binders[i].type, bounds) for i in action.fairness.per)

    # --- results ---

    def proved(self) -> Iterator[tuple[Query, Answer]]:
        """Yield the queries on which the proof rests, with their answers."""
        return (
            self.answers[obligation] for obligation in self.needed if obligation in self.answers
        )

    def example(self, condition: RankObligation) -> Example | None:
        """Find a counterexample to the condition in the smallest finite instance, or None."""
        key = condition, self.reliable, self._is_refuted(condition)
        if key not in self._examples and not self.task.options.deadline.has_expired:
            # A finite instance sees runtime errors that the query for any size leaves to the proof
            # that there are none. A state with such an error fails no condition of the real proof,
            # so it is shown only as a last resort, and only if the solver has refuted that query.
            found = (
                self._example_in(condition, *candidate, without_errors=without_errors)
                for without_errors in ((True, False) if self._is_refuted(condition) else (True,))
                for candidate in self._candidates(condition)
            )
            self._examples[key] = next(filter(None, found), None)
        return self._examples.get(key)

    def _is_refuted(self, condition: RankObligation) -> bool:
        return condition in self.answers and self.answers[condition][1].status == "sat"

    def _candidates(self, condition: RankObligation) -> Iterator[tuple[dict[str, int], Proof]]:
        """Yield the small instances, then instances that fit the solver's own counterexample."""
        small = list(scopes(self.task.proof, self.task.instances))
        yield from small
        if not self._is_refuted(condition):
            return
        own = solvers_sizes(self.task.proof, self.answers[condition][0], self.task.options)
        if own is not None and (instance := self.task.instances(own)) is not None:
            small.insert(0, (own, instance))
            yield own, instance
        # An instance's `capacities` bound the types that the proof leaves unbounded, and may be too
        # small for the counterexample.
        for least in LARGER_CAPACITIES:
            for sizes, instance in small[:LARGEST]:
                if instance.capacities:
                    yield sizes, with_capacities(instance, least)

    def _example_in(
        self,
        condition: RankObligation,
        sizes: Mapping[str, int],
        proof: Proof,
        *,
        without_errors: bool,
    ) -> Example | None:
        """Find a state of one finite instance that violates the condition, or None."""
        if proof.has_window and not without_errors:  # the error may be that a key is outside it
            return None
        key = (*sizes.items(), *proof.capacities)
        try:
            if key not in self._conditions:
                self._conditions[key] = self._conditions_in(proof)
            conditions = self._conditions[key]
            query = conditions.query(condition, self.reliable, without_errors=without_errors)
            solution = query and smallest(query, [conditions.state], Incremental(self.task.options))
            if solution is None:
                return None
            state = Decoder(solution).state(conditions.proof.model, conditions.state)
        except Unsupported:
            return None
        return Example(sizes, conditions.proof, conditions.ranking, conditions.assumed, state)

    def _conditions_in(self, instance: Proof) -> Conditions:
        own = self.ranking
        ranking = next(
            candidate
            for step in instance.steps
            for candidate in step.rankings
            if (candidate.span, candidate.name, candidate.conjunct)
            == (own.span, own.name, own.conjunct)
        )
        names = [invariant.name for invariant in self.assumed]
        invariants = (prop for prop in instance.model.properties if isinstance(prop, Invariant))
        return self._conditions_of(
            instance, ranking, [invariant for invariant in invariants if invariant.name in names]
        )

    def _conditions_of(
        self, proof: Proof, ranking: Ranking, assumed: Sequence[Invariant]
    ) -> Conditions:
        proof = self.unlimited.applied_to(proof)
        return Conditions(proof, ranking, [*assumed, self.unlimited.headroom(proof.model)])
