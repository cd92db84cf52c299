"""Proves that no step leads from a state to a goal, in a model whose limits are removed."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import NamedTuple

import z3
from attrs import evolve

from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.open_model import OpenModel, TypeBound
from modelcheck.core.model.terms import Binder, Term
from modelcheck.core.model.values import Binding, State
from modelcheck.core.model.visit import dependencies
from modelcheck.core.results.trap import Trap
from modelcheck.engines.solver.formulas.algebra import Expr, both, every, negated, some
from modelcheck.engines.solver.formulas.choices import bind_lets
from modelcheck.engines.solver.formulas.names import name_scope
from modelcheck.engines.solver.formulas.symbols import Sym, Unsupported, lift
from modelcheck.engines.solver.formulas.system import in_order
from modelcheck.engines.solver.main_context import holding_main_context
from modelcheck.engines.solver.trap.budget import Budget, GaveUp, Solver, Unproved
from modelcheck.engines.solver.trap.candidates import Fact, candidates, true_in
from modelcheck.engines.solver.trap.closure import GOAL_IS_FALSE, Closure
from modelcheck.engines.solver.trap.explanation import fact_texts, frozen_guards_of, needed_facts
from modelcheck.engines.solver.trap.steps import Steps
from modelcheck.support.callbacks import never


class TrapGoal(NamedTuple):
    """The lines of a goal, and the quantified names that they read, with their values."""

    lines: tuple[Term, ...]
    binders: tuple[Binder, ...]
    binding: Binding


class Start(NamedTuple):
    """The state in which a trap is sought, and whether only the fair actions must keep it.

    later  lists some states that the trap's actions lead to; called only if plain facts fail
    has_way_out  returns true if those actions are known to lead to the goal; called before `later`
    """

    state: State
    only_fair: bool
    later: Callable[[], Sequence[State]]
    has_way_out: Callable[[], bool] = never


class TooNarrow(Unproved):
    """Raised if a fixed limit or a bound of a type may stop a step, so the trap proves nothing.

    actions  those that may be taken in the trap, although the parameters of their limits are fixed
    bounds   those of types that a step may exceed, which would stop it in place of the limit
    """

    def __init__(self, reason: str, actions: Sequence[str], bounds: Sequence[TypeBound]) -> None:
        super().__init__(reason)
        self.actions = actions
        self.bounds = bounds


@contextmanager
def proving() -> Iterator[None]:
    """Open the block in which a `Prover` may be built and used. Raises Unproved, MemoryError."""
    try:
        with holding_main_context(), name_scope("trap"):
            yield
    except Unsupported as unsupported:
        raise Unproved(unsupported.reason) from None
    except z3.Z3Exception as error:
        if "out of memory" in str(error):
            raise MemoryError from None
        raise


class Prover:
    """Proves traps for one goal of an open model. Its methods raise Unproved and OutOfTime.

    model  the check's own, whose states are given to the methods
    """

    def __init__(self, model: Model, opened: OpenModel, goal: TrapGoal, budget: Budget) -> None:
        self._model = model
        self._budget = budget
        self._read = frozenset(positions_read((goal.lines, goal.binders)))
        self._steps = Steps(opened, self._read)
        lines, binders = self._steps.with_own_values((goal.lines, goal.binders))
        self._goal = goal._replace(lines=lines, binders=binders)

    def require_relaxing_limits(self) -> None:
        """Prove that raising a parameter makes no limit stricter."""
        solver = Solver(self._budget)
        queries = []
        opened = self._steps.opened
        for action in (a for a in opened.model.actions if a.name in opened.unlimited):
            names = dependencies((action.binders, action.guards))
            for name in (name for name in opened.least if name in names):
                queries.append((action.name, name, self._steps.tightening(action, name)))
        solver.add(*self._steps.assumptions(), *self._steps.system.space.facts())
        for action_name, name, tightening in queries:
            if solver.is_possible(tightening):
                raise Unproved(f"a higher `{name}` may make the limit of `{action_name}` stricter")

    def trap(self, start: Start) -> Closure:
        """Prove that a state lies in a trap for all actions, or for the fair ones."""
        actions = [a for a in self._steps.actions if a.fairness is not None or not start.only_fair]
        closure = self._closed(start, actions)
        if limited := [
            action.name for action in actions if self._is_still_limited(closure, action)
        ]:
            raise TooNarrow(f"`{limited[0]}` may reach its limit", limited, ())
        if exceeded := {a.name: bounds for a in actions if (bounds := closure.exceeded(a))}:
            reason = (
                f"`{next(iter(exceeded))}` may exceed a type that does not grow with the limit; "
                "write `int`, or a range such as `0..MAX`"
            )
            bounds = [bound for of_action in exceeded.values() for bound in of_action]
            raise TooNarrow(reason, (), list(dict.fromkeys(bounds)))
        return closure

    def described(self, closure: Closure) -> Trap:
        """Describe a trap that this prover has proved."""
        others = [action for action in self._steps.actions if action not in closure.actions]
        trap = _explained(closure, [a for a in others if self._may_leave(closure, a)])
        return evolve(trap, parameters=self._steps.opened.parameters)

    def _is_still_limited(self, closure: Closure, action: Action) -> bool:
        return action.name in self._steps.opened.limited and closure.is_enabled(action)

    def _may_leave(self, closure: Closure, action: Action) -> bool:
        """Return true unless the kept facts are a trap for this action too."""
        steps = closure.steps_of(action)
        escapes = (closure.breaks(step, closure.kept) for step in steps)
        errors = (closure.fails(step) for step in steps if step.exposed & closure.kept)
        return (
            closure.is_possible(some((*escapes, *errors)), closure.kept)
            or self._is_still_limited(closure, action)
            or bool(closure.exceeded(action))
        )

    def explanation(self, start: Start) -> Trap:
        """Find the trap of a state from which a search has shown the goal to be out of reach."""
        return _explained(self._closed(start, self._steps.actions, heeds_errors=False), [])

    def _closed(
        self, start: Start, actions: Sequence[Action], *, heeds_errors: bool = True
    ) -> Closure:
        goal_is_false = Fact("", self._read, self._is_false)

        def closed(*, is_thorough: bool) -> Closure:
            opened = self._steps.opened.model
            facts = candidates(
                self._model, opened, start.state, self._steps.cone, is_thorough=is_thorough
            )
            if is_thorough:
                facts = true_in(self._model, start.later(), facts)
            closure = Closure(self._steps, [goal_is_false, *facts], actions, self._budget)
            closure.close(heeds_errors=heeds_errors)
            return closure

        try:
            return closed(is_thorough=False)
        except GaveUp:
            raise
        except Unproved:
            if not start.has_way_out():
                with suppress(Unproved):  # the first reason tells the user more
                    return closed(is_thorough=True)
            raise

    def _is_false(self, state: Sequence[Sym]) -> Expr:
        """Build the formula that the goal is false. Where it is undefined, it is not false."""
        frame = self._steps.system.frame(state)
        frame.names |= {name: lift(type_, value) for name, type_, value in self._goal.binding}
        for binder in self._goal.binders:
            bind_lets(binder, frame)
        is_true = every(in_order(self._goal.lines, frame))
        return both(negated(is_true), frame.reach.fine())


def _explained(closure: Closure, unfair: Sequence[Action]) -> Trap:
    """Describe a proved trap, as well as the rest of the budget allows.

    unfair  the actions that may break one of its facts, of which most are not needed
    """
    read = closure.facts[GOAL_IS_FALSE].positions
    about_goal = [number for number in closure.kept if closure.facts[number].positions <= read]
    trap = Trap(fact_texts(closure, about_goal), unfair=tuple(action.name for action in unfair))
    with suppress(GaveUp):
        needed = needed_facts(closure)
        helpful = tuple(
            action.name
            for action in closure.steps.actions
            if unfair
            and action not in closure.actions
            and closure.is_possible(
                some(closure.breaks(step, needed) for step in closure.steps_of(action)), needed
            )
        )
        trap = Trap(fact_texts(closure, needed), unfair=helpful or trap.unfair)
        return Trap(trap.facts, frozen_guards_of(closure, needed), trap.unfair)
    return trap
