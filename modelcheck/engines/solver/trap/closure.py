"""Finds the largest set of facts that no step can break, by dropping those that one can.

This is the Houdini algorithm (Flanagan and Leino, 2001), begun in a state that is not initial.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import Any, NamedTuple

import z3

from modelcheck.core.model.model import Action
from modelcheck.core.model.open_model import TypeBound
from modelcheck.engines.solver.formulas.algebra import (
    Expr,
    both,
    either,
    equal,
    every,
    implied,
    negated,
    some,
    term_of,
)
from modelcheck.engines.solver.formulas.path_condition import INFERRED_BOUND
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.formulas.system import Transition, runtime_error
from modelcheck.engines.solver.trap.budget import Budget, Solver, Unproved
from modelcheck.engines.solver.trap.candidates import Fact
from modelcheck.engines.solver.trap.steps import Steps, grows

GOAL_IS_FALSE = 0
"""The number of the fact that must stay."""


class Step(NamedTuple):
    """A symbolic step, with what it does to the facts, which are given by their numbers.

    changed  for each fact that it may change, the formula that the fact is true afterwards
    exposed  the facts about the variables that its action may write
    """

    transition: Transition
    changed: dict[int, Expr]
    exposed: frozenset[int]


class Closure:
    """Asks which of some facts a step can break. Every query assumes those that are `kept`.

    facts  the first is that the goal is false
    """

    def __init__(
        self, steps: Steps, facts: Sequence[Fact], actions: Sequence[Action], budget: Budget
    ) -> None:
        self.steps = steps
        self.solver = Solver(budget)
        self.facts = [facts[GOAL_IS_FALSE]]
        self._formulas = [facts[GOAL_IS_FALSE].of(steps.state)]
        for fact in facts[1:]:
            self._add(fact)
        self._assumed = [z3.Bool(f"fact {number}") for number in range(len(self.facts))]
        self._stays = [z3.Bool(f"stays {number}") for number in range(len(self.facts))]
        self._numbers = {flag.ast.value: number for number, flag in enumerate(self._assumed)}
        self.kept = set(range(len(self.facts)))
        self.solver.add(
            *steps.assumptions(), *map(implied, self._assumed, self._formulas, strict=False)
        )
        self._axioms: dict[int, Any] = {}
        self.actions = actions
        self._of_action: dict[str, list[Step]] = {}

    def _add(self, fact: Fact) -> None:
        try:
            formula = fact.of(self.steps.state)
        except Unsupported:  # such as a bag of sequences
            return
        if formula is not True:
            self.facts.append(fact)
            self._formulas.append(formula)

    def steps_of(self, action: Action) -> list[Step]:
        """Return the steps of an action, with their effects on the facts that are still kept."""
        if action.name not in self._of_action:
            written = self.steps.written[action.name]
            exposed = frozenset(n for n in self.kept if self.facts[n].positions & written)
            self._of_action[action.name] = [
                Step(transition, dict(self._changes(transition, exposed)), exposed)
                for transition in self.steps.of(action)
            ]
            self.add_axioms()
        return self._of_action[action.name]

    def add_axioms(self) -> None:
        """Assert the axioms about finite sets that the formulas so far have added."""
        for axiom in map(term_of, self.steps.system.space.facts()):
            if axiom.get_id() not in self._axioms:
                self._axioms[axiom.get_id()] = axiom  # Z3 would reuse the id of a freed formula
                self.solver.add(axiom)

    def _changes(self, step: Transition, numbers: Collection[int]) -> Iterator[tuple[int, Expr]]:
        before = self.steps.state
        for number in sorted(numbers):
            fact = self.facts[number]
            if any(step.after[position] is not before[position] for position in fact.positions):
                after = fact.of(step.after)
                if after is not True and not term_of(after).eq(term_of(self._formulas[number])):
                    yield number, after

    def is_possible(self, formula: Expr, facts: Collection[int]) -> bool:
        """Return true if a formula can hold in a state in which these facts do."""
        return self.solver.is_possible(formula, [self._assumed[n] for n in sorted(facts)])

    def core(self) -> set[int]:
        """Return the facts that the last formula, which was not possible, contradicts."""
        return {self._numbers[flag.ast.value] for flag in self.solver.core}

    def breaks(self, step: Step, facts: Collection[int]) -> Expr:
        """Build the formula that a step is taken, and makes one of these facts false."""
        broken = some(negated(after) for number, after in step.changed.items() if number in facts)
        return both(step.transition.taken, broken)

    def close(self, *, heeds_errors: bool) -> None:
        """Drop facts until no step of the actions can break one. Raises Unproved.

        heeds_errors  if false, a step with a runtime error is simply not taken
        """
        self.add_axioms()
        if self.is_possible(negated(self._formulas[GOAL_IS_FALSE]), self.kept - {GOAL_IS_FALSE}):
            raise Unproved("with a higher limit, the goal may be true at the end of the run")
        size = None
        while size != len(self.kept):
            size = len(self.kept)
            for action in self.actions:
                for step in self.steps_of(action):
                    self._drop_broken(step)
                    if heeds_errors:
                        self._drop_if_failing(step)

    def _drop_broken(self, step: Step) -> None:
        while numbers := [number for number in step.changed if number in self.kept]:
            # Z3 cannot evaluate a quantifier in a model, but it can evaluate a flag for it.
            flags = every(equal(self._stays[number], step.changed[number]) for number in numbers)
            broken = some(negated(self._stays[number]) for number in numbers)
            if not self.is_possible(both(step.transition.taken, flags, broken), self.kept):
                return
            lost = {number for number in numbers if self.solver.is_false(self._stays[number])}
            if not lost:  # the solver could not tell, so it gets one fact at a time
                lost = {n for n in numbers if self.is_possible(self.breaks(step, [n]), self.kept)}
            if not lost:
                return
            self._drop(lost, f"`{step.transition.action.name}` may reach the goal")

    def _drop_if_failing(self, step: Step) -> None:
        """Assume the worst of a step with an error that no wider type would remove.

        A limit may be all that prevents the error, as in `limit i < len(INPUT)`. What the step
        would do beyond the limit is then unknown.
        """
        if step.exposed & self.kept and self.is_possible(self.fails(step), self.kept):
            name = step.transition.action.name
            self._drop(step.exposed, f"`{name}` may have a runtime error beyond the limit")

    def _drop(self, lost: Collection[int], reason: str) -> None:
        if GOAL_IS_FALSE in lost:
            raise Unproved(reason)
        self.kept.difference_update(lost)

    def fails(self, step: Step) -> Expr:
        """Build the formula that a step has a runtime error, other than exceeding a bound."""
        error = runtime_error(step.transition.errors)
        return error is not False and both(error, *self.steps.switches.values())

    def is_enabled(self, action: Action) -> bool:
        """Return true if the guards of an action may hold in the trap, or may have an error."""
        steps = [step.transition for step in self.steps_of(action)]
        cases = (either(step.enabled, some(step.errors.values())) for step in steps)
        return self.is_possible(some(cases), self.kept)

    def exceeded(self, action: Action) -> list[TypeBound]:
        """Return the bounds that an action may exceed, except those that grow with a parameter."""
        overflow = some(
            s.transition.errors.get(INFERRED_BOUND, False) for s in self.steps_of(action)
        )
        switches = self.steps.switches

        def may_exceed(bounds: Collection[Any]) -> bool:
            others = (negated(switch) for bound, switch in switches.items() if bound not in bounds)
            return bool(bounds) and self.is_possible(both(overflow, *others), self.kept)

        fixed = [bound for bound in switches if not grows(bound)]
        return [bound for bound in fixed if may_exceed([bound])] if may_exceed(fixed) else []
