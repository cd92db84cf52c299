"""Checks the conditions of a ranking function in one state of a finite instance.

A ranking function proves that a pending liveness goal is reached. It is a tuple of *parts*, which
are compared lexicographically, and *level* j means the first j of them. A fair action, with values
for its `per` arguments, *helps* at a level if it is enabled and each of its steps reaches the goal
or lowers these parts. The caller says which actions are *reliable* at which levels: fairness forces
such a step of theirs in the end. A level is *due* in a state where a reliable action helps at it.

Each condition is named after the way in which it fails:

    undefined, negative, uncovered  a `Demand` on one state is not met, such as "the rank is >= 0"
    dropped   after a step the goal is no longer pending, although it was not reached
    raised    the first part that a step changes does not decrease, and no level before it is due
    stuck     the goal is pending and false, and no level is due
    disabled  a step leaves the parts of a level unchanged, but a fair action stops helping there

`core/model/rank.py` shows that the rule is sound.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TypeAlias

from modelcheck.core.interpreter.choices import choices
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.model import Action, Invariant
from modelcheck.core.model.rank import Ranking, RankObligation, Reliable
from modelcheck.core.model.stuttering import counts_for_fairness, may_change_history
from modelcheck.core.model.terms import And, Not, Term
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.rank import FailedCondition
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.support.lazy_attrs import frozen

Helper: TypeAlias = tuple[str, tuple[Value, ...]]
"""A fairness instance: the name of its representative action, and its `per` arguments."""


@frozen
class RankViolation:
    """A violation of one of a ranking function's proof conditions in a concrete state.

    step     the violating step, if the condition is about steps
    helpers  the fair actions that make progress in that state, reliable or not
    """

    failed_condition: FailedCondition
    step: ActionInstance | None
    helpers: tuple[str, ...]


class RankChecker:
    """Evaluates a ranking function's proof conditions in concrete states.

    names     the current values of the obligation's bound variables
    reliable  the fair actions that the proof relies on, each with its level
    headroom  false where a limit stops a fair action. Such a state says nothing about the design
              without limits, so no condition fails in it, or in a step to it
    """

    def __init__(
        self, semantics: Semantics, ranking: Ranking, reliable: Reliable, headroom: Invariant
    ) -> None:
        self.semantics = semantics
        self.ranking = ranking
        self.reliable = reliable
        self.has_headroom = And(headroom.parts)
        self.names: dict[str, Value] = {}
        self.choices = choices(ranking.obligation.binders, semantics.evaluators.of)
        # Evaluators are cached by the identity of an expression, so build each expression once.
        self.pending = ranking.pending
        self.reached = ranking.reached
        self.changes = ranking.changes
        self.demands = ranking.demands
        self.false = Not(ranking.obligation.goal)

    def violation(self, condition: RankObligation, state: State) -> RankViolation | None:
        """Return how a ranking condition is violated in a state, or None if it holds there.

        The state need not be initial.
        """
        if not self._holds(self.has_headroom, state):
            return None
        for _ in self.choices(frame := Frame(state, {})):
            self.names = dict(frame.names)
            if (found := self._for_choice(condition, state)) is not None:
                return found
        return None

    def _for_choice(self, condition: RankObligation, state: State) -> RankViolation | None:
        """Check a condition for the values in `names`; return None if it holds.

        Except for a demand, a condition applies only where the goal is pending.
        """
        if condition.kind in ("undefined", "negative", "uncovered"):
            demand = self.demands[condition.demand]
            if self._holds(demand.given, state) and not self._holds(demand.wanted, state):
                return self._violation(condition, state, None, demand.about)
        elif not self._holds(self.pending, state):
            pass
        elif condition.kind != "stuck":
            return next(self._failing_steps(condition, state), None)
        elif self._holds(self.false, state) and not self._is_due(len(self.changes), state):
            return self._violation(condition, state, None, None)
        return None

    def _failing_steps(self, condition: RankObligation, state: State) -> Iterator[RankViolation]:
        """Yield each way in which a step of its action violates the condition."""
        ranking = self.ranking
        level = condition.level
        for step in self.semantics.successors(state):
            after = step.after
            if step.action.name != condition.action or after is None:
                continue
            if not self._holds(self.has_headroom, after):
                continue
            if not self._holds(self.pending, after):
                if condition.kind == "dropped" and not self._holds(self.reached, after):
                    lasting = ranking.lasting or ranking.obligation.premise
                    yield self._violation(
                        condition, state, step, lasting or ranking.obligation.goal
                    )
                continue
            part, decreases = self._first_change(state, after)
            if condition.kind == "raised" and part < len(ranking.parts) and not decreases:
                if not self._is_due(part, state):
                    yield self._violation(condition, state, step, ranking.parts[part])
            elif condition.kind == "disabled" and part >= level:
                for helper, taken in self._helping(state, level).items():
                    if helper[0] == condition.fair and helper not in self._helping(after, level):
                        yield self._violation(condition, state, step, None, taken)

    def _first_change(self, state: State, after: State) -> tuple[int, bool]:
        """Return the index of the first rank component that changes, and true if it decreases.

        From (2, 5) to (2, 4) this is `(1, True)`: the step helps at level 2, but not at level 1. If
        nothing changes, the index is the number of parts.
        """
        for part, terms in enumerate(self.changes):
            no_increase, no_decrease = (self._holds(term, state, after) for term in terms)
            if not (no_increase and no_decrease):
                return part, no_increase
        return len(self.changes), False

    def _helping(self, state: State, level: int) -> dict[Helper, ActionInstance]:
        """Return the fairness instances whose steps all make progress, each with one such step."""
        forced: dict[Helper, ActionInstance] = {}
        in_vain: set[Helper] = set()
        for step in self.semantics.successors(state):
            fairness = step.action.fairness
            if fairness is None or step.after is None:
                continue
            helper = (step.action.fair_with[0], tuple(step.arguments[i] for i in fairness.per))
            counts = counts_for_fairness(self.semantics.model, step.action, state, step.after)
            if counts:
                forced.setdefault(helper, step)
            may_be_taken = counts or may_change_history(step.action)
            if may_be_taken and not self._helps(state, step, level):
                in_vain.add(helper)
        return {helper: step for helper, step in forced.items() if helper not in in_vain}

    def _helps(self, state: State, step: ActionInstance, level: int) -> bool:
        assert step.after is not None
        part, decreases = self._first_change(state, step.after)
        return self._holds(self.reached, step.after) or (decreases and part < level)

    def _is_due(self, most: int, state: State) -> bool:
        """Return true if a reliable fair action makes progress at some level up to `most`."""
        reliable = ((fair, level) for fair, level in self.reliable if level <= most)
        return any(name == fair for fair, j in reliable for name, _ in self._helping(state, j))

    def _violation(
        self,
        condition: RankObligation,
        state: State,
        step: ActionInstance | None,
        about: Term | None,
        helper: ActionInstance | None = None,
    ) -> RankViolation:
        ranking = self.ranking
        states = [state] if step is None or step.after is None else [state, step.after]
        ranks = tuple(
            tuple(self._value(part, ranked_state) for part in ranking.parts)
            for ranked_state in states
        )
        binding = tuple((b.name, b.type, self.names[b.name]) for b in ranking.obligation.binders)
        helped: tuple[Action, tuple[Value, ...]] | None = None
        if helper is not None:
            helped = helper.action, helper.arguments
        helpers = tuple(name for name, _ in self._helping(state, len(ranking.parts)))
        return RankViolation(
            FailedCondition(condition, ranking, binding, about, ranks, helped), step, helpers
        )

    def _holds(self, term: Term, state: State, after: State | None = None) -> bool:
        return bool(self._value(term, state, after))

    def _value(self, term: Term, state: State, after: State | None = None) -> Value | None:
        try:
            value: Value = self.semantics.evaluators.of(term)(Frame(state, dict(self.names), after))
        except Failed:
            return None
        return value
