"""Relative induction queries on a finite instance, for the lemma search.

A query asks which assumptions keep every step from violating a goal. One incremental solver holds
all steps, and is called thousands of times with different assumptions switched on.

The solver has two states, `before` and `after`, and one of three things is the case: a step leads
from one to the other, `after` is an initial state, or a step from `before` has a runtime error.
A *switch* is a Boolean constant that implies a formula, which so counts only in the queries that
assume the switch.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import z3

from modelcheck.core.model.model import Action, Invariant, Model, StepProperty
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Axiom, Goal, NoRuntimeErrors, Proof
from modelcheck.core.model.terms import Arithmetic, Number
from modelcheck.core.model.types import Union
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk
from modelcheck.engines.solver.formulas.algebra import Expr, both, implied, negated, some
from modelcheck.engines.solver.formulas.decode import Decoder
from modelcheck.engines.solver.formulas.listing import listing_for
from modelcheck.engines.solver.formulas.ranges import ranges_in
from modelcheck.engines.solver.formulas.storing import stored
from modelcheck.engines.solver.formulas.symbols import Entries, Members, Sym, Unordered, Unsupported
from modelcheck.engines.solver.formulas.system import System, Transition, runtime_error
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.instances import leaves
from modelcheck.engines.solver.options import ProofOptions

SLOTS = 3
"""The usual number of elements of a listed set or bag: see `formulas/listing.py`."""

_SIZE_LIMITS = (2, 4, 6, 9, 13)
"""Limits, tried in turn, on the records in a state's sets. Small states give simpler lemmas."""

_FINITE: dict[str, Any] = {"auto_config": False, "relevancy": 0, "phase_selection": 3}
_LINEAR: dict[str, Any] = {"arith.solver": 2, "arith.propagate_eqs": False}
"""Z3 options for many small queries. Together they are 2 to 5 times as fast as the defaults.
Those in `_LINEAR` choose the older simplex solver, so they are used only for linear models."""


class StepEncoding:
    """The formulas of a finite instance, which take longer to build than to solve.

    slots     the most elements of a set or bag that has many possible ones. States with more are
              left out, like those beyond an inferred capacity
    formulas  for each invariant, by `id`: the invariant, and that it holds before the step
    """

    def __init__(self, model: Model, slots: int = SLOTS) -> None:
        self.system = System(model)
        space = self.system.space
        space.inferred_apart = True
        space.listing = listing_for(model, slots)
        self.before = self.system.state("s")
        self.after = self.system.state("t")
        space.ranges = ranges_in(model, self.before) | ranges_in(model, self.after)
        self.is_nonlinear = any(map(_is_nonlinear, walk((model.actions, model.properties))))
        self.formulas: dict[int, tuple[Invariant, Expr]] = {}
        self._kept = list(map(stored, self.before, self.before, self.after, strict=False))
        self._steps: dict[str, list[tuple[Transition, Expr]]] = {}

    def steps_of(self, action: Action, options: ProofOptions) -> list[tuple[Transition, Expr]]:
        """Return the action's steps, each with the formula that it leads from `before` to `after`.

        Raises Unsupported and OutOfTime.
        """
        if action.name not in self._steps:
            steps = []
            for step in self.system.steps_of(action, self.before):
                options.check_time()
                values = zip(self._kept, self.before, step.after, self.after, strict=True)
                leads = (
                    keeps if new is old else stored(new, old, to) for keeps, old, new, to in values
                )
                steps.append((step, both(step.taken, *leads)))
            self._steps[action.name] = steps
        return self._steps[action.name]


class Steps:
    """An incremental solver that checks if a step or an initial state can violate a goal.

    It works on a finite instance. Raises Unsupported and OutOfTime.

    encoding  that of the instance, which several solvers can share
    goals  those that are invariants are assumed before each step
    known  invariants that are assumed before and after each step
    only   the name of the one action to encode; None for all
    """

    def __init__(
        self,
        proof: Proof,
        encoding: StepEncoding,
        goals: Sequence[Goal],
        known: Sequence[Invariant],
        options: ProofOptions,
        only: str | None = None,
    ) -> None:
        self._options = options
        given = (goal for goal in goals if isinstance(goal, Invariant))
        errors = NO_RUNTIME_ERRORS in goals
        system = self._system = encoding.system
        before, after = self._before, self._after = encoding.before, encoding.after
        z3_options = _FINITE if encoding.is_nonlinear else _FINITE | _LINEAR
        self._solver = Incremental(options, z3_options, simple=True)
        self._switches: dict[tuple[int, bool], tuple[Goal, Any]] = {}
        self._formulas = encoding.formulas
        self._renaming = _renaming(before, after)
        actions = (action for action in proof.model.actions if only in (None, action.name))
        self._steps = [step for action in actions for step in encoding.steps_of(action, options)]
        self._is_initial = z3.Bool("first")
        self._solver.add(system.typed(before), system.typed(after))
        assumed: list[Invariant | Axiom] = [*known, *given, *proof.axioms]
        self._solver.add(*(system.holds(assumption.parts, before) for assumption in assumed))
        self._solver.add(*(system.holds(invariant.parts, after) for invariant in known))
        self._solver.add(implied(self._is_initial, system.initial(after)[0]))
        bits = list(_members(before))
        self._size_switches = [z3.Bool(f"few{most}") for most in _SIZE_LIMITS if most < len(bits)]
        for size_switch, most in zip(self._size_switches, _SIZE_LIMITS, strict=False):
            self._solver.add(implied(size_switch, z3.AtMost(*bits, most)))
        self._fails: Expr = z3.Bool("fails") if errors else False
        if errors:
            self._solver.add(
                implied(self._fails, some(runtime_error(step.errors) for step, _ in self._steps))
            )
        self._solver.add(
            some([self._is_initial, self._fails, *(taken for _, taken in self._steps)])
        )

    def ask(self, goal: Goal, assumed: Sequence[Invariant]) -> list[int] | None:
        """Check that the goal is inductive relative to the `assumed` invariants.

        Return the indices of the assumptions in the unsat core, or None if there is a
        counterexample.

        Raises OutOfTime, Unsupported.
        """
        switches = [self._switch(invariant, broken=False) for invariant in assumed]
        self._assumptions = [self._switch(goal, broken=True), *switches]
        status = self._solver.check(*self._assumptions)
        if status == z3.sat:
            return None
        if status != z3.unsat:
            raise self._solver.no_answer()
        core = {id(switch) for switch in self._solver.core()}
        return [number for number, switch in enumerate(switches) if id(switch) in core]

    def counterexample(self) -> tuple[State | None, str | None, State]:
        """Return the state before, the action and the state after a step that the last `ask` found.

        Small sets are preferred. If the last state is initial, the first two are None. So is the
        action if it ends in a runtime error.
        """
        model = self._system.model
        found = Decoder(self._solver.model())
        if any(
            self._solver.check(size_switch, *self._assumptions) == z3.sat
            for size_switch in self._size_switches
        ):
            found = Decoder(self._solver.model())
        if found.truth(self._is_initial):
            return None, None, found.state(model, self._after)
        before = found.state(model, self._before)
        action = next((step.action.name for step, leads in self._steps if found.truth(leads)), None)
        return before, action, found.state(model, self._after)

    def _switch(self, goal: Goal, broken: bool) -> Any:
        """Return the literal that assumes a goal before the step, or if `broken` its violation."""
        if (id(goal), broken) not in self._switches:
            # Making a formula may take longer than solving it.
            self._options.check_time()
            switch = z3.Bool(f"switch{len(self._switches)}")
            self._solver.add(implied(switch, self._claim(goal, broken)))
            self._switches[id(goal), broken] = goal, switch
        return self._switches[id(goal), broken][1]

    def _claim(self, goal: Goal, broken: bool) -> Expr:
        if isinstance(goal, NoRuntimeErrors):
            return both(negated(self._is_initial), self._fails)
        if isinstance(goal, StepProperty):
            fails = some(
                both(taken, negated(self._system.step_holds(goal, None, step, self._before)))
                for step, taken in self._steps
            )
            return both(negated(self._is_initial), fails)
        if id(goal) not in self._formulas:
            self._formulas[id(goal)] = goal, self._system.holds(goal.parts, self._before)
        holds = self._formulas[id(goal)][1]
        if not broken:
            return holds
        if self._renaming is None:
            holds = self._system.holds(goal.parts, self._after)
        elif isinstance(holds, z3.ExprRef):  # renaming takes far less time than encoding
            renamed = z3.Z3_substitute(holds.ctx_ref(), holds.as_ast(), *self._renaming)
            holds = z3.BoolRef(renamed, holds.ctx)
        # No state follows a runtime error, so the state after it must break nothing.
        return both(negated(holds), negated(self._fails))


def _is_nonlinear(part: object) -> bool:
    match part:
        case Arithmetic("*", left, right):
            return not isinstance(left, Number) and not isinstance(right, Number)
        case Arithmetic("div" | "mod", _, right):
            return not isinstance(right, Number)
        case _:
            return False


def _renaming(before: Sequence[Sym], after: Sequence[Sym]) -> tuple[int, Any, Any] | None:
    """Return the arguments of `Z3_substitute` that turn one state into the other.

    Return None if a part of the state is a function, because it is too large for a table.
    """
    try:
        old, new = list(leaves(before)), list(leaves(after))
    except Unsupported:
        return None
    array = z3.Ast * len(old)
    return len(old), array(*(t.as_ast() for t in old)), array(*(term.as_ast() for term in new))


def _members(values: Iterable[Sym]) -> Iterator[Any]:
    """Yield the membership bit of every record that a set in the values may contain."""
    for value in values:
        if isinstance(value, Entries):
            yield from _members(value.table.values())
        elif isinstance(value, Unordered) and value.is_listed:
            yield from (used for used, _ in value.items or ())
        elif isinstance(value, Members) and isinstance(value.element, Union):
            yield from value.table.values()
