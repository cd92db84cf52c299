"""Relative induction queries on a finite instance, for the lemma search.

A query asks which assumptions keep every step from violating a goal. One incremental solver holds
all steps, and is called thousands of times with different assumptions switched on.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import z3

from modelcheck.model.model import Invariant, StepProperty
from modelcheck.model.proof import Goal, NoRuntimeErrors, Proof
from modelcheck.model.types import Union
from modelcheck.model.values import State
from modelcheck.solver.formulas.algebra import Expr, both, formula, implied, negated, some
from modelcheck.solver.formulas.decode import Decoder
from modelcheck.solver.formulas.symbols import Entries, Members, Sym, same
from modelcheck.solver.formulas.system import System, Transition, runtime_error
from modelcheck.solver.queries import Incremental, ProofOptions

_FEW = (2, 4, 6, 9, 13)
"""Limits, tried in turn, on the records in a state's sets. Small states give simpler lemmas."""


class NoAnswer(Exception):
    """Raised when the solver or the lemma search gives no answer within its time limit."""


class Steps:
    """An incremental solver that checks if a step or an initial state can violate a goal.

    It works on a finite instance. Raises Unsupported and NoAnswer.

    given  invariants that are assumed before each step
    known  invariants that are assumed before and after each step
    errors  whether the absence of runtime errors is among the goals that will be asked about
    """

    def __init__(
        self,
        proof: Proof,
        given: Sequence[Invariant],
        known: Sequence[Invariant],
        settings: ProofOptions,
        *,
        errors: bool = False,
    ) -> None:
        self._model = proof.model
        self._settings = settings
        system = self._system = System(proof.model)
        system.space.inferred_apart = True
        before, after = self._before, self._after = system.state("s"), system.state("t")
        self._solver = Incremental(settings, simple=True)
        self._switches: dict[tuple[int, bool], tuple[Goal, Any]] = {}
        kept = [same(a, b) for a, b in zip(before, after, strict=True)]
        self._steps: list[tuple[Transition, Expr]] = []
        for step in system.steps(before):
            if settings.deadline.has_expired:
                raise NoAnswer
            values = zip(kept, before, step.after, after, strict=True)
            leads = (keeps if new is old else same(new, to) for keeps, old, new, to in values)
            self._steps.append((step, both(step.taken, *leads)))
        self._first = z3.Bool("first")
        self._add(system.typed(before), system.typed(after))
        self._add(*(system.holds(each.parts, before) for each in (*known, *given)))
        self._add(*(system.holds(each.parts, before) for each in proof.axioms))
        self._add(*(system.holds(each.parts, after) for each in known))
        self._add(implied(self._first, system.initial(after)[0]))
        self._few = [z3.Bool(f"few{most}") for most in _FEW]
        bits = list(_members(before))
        for few, most in zip(self._few, _FEW, strict=True):
            self._add(implied(few, z3.AtMost(*bits, most) if bits else True))
        self._fails: Expr = z3.Bool("fails") if errors else False
        if errors:
            self._add(implied(self._fails, some(runtime_error(e.errors) for e, _ in self._steps)))
        self._add(some([self._first, self._fails, *(taken for _, taken in self._steps)]))

    def ask(self, goal: Goal, assumed: Sequence[Invariant]) -> list[int] | None:
        """Check that the goal is inductive relative to the `assumed` invariants.

        Return the indices of the assumptions in the unsat core, or None if there is a
        counterexample.

        Raises NoAnswer, Unsupported.
        """
        switches = [self._switch(each, False) for each in assumed]
        self._assumptions = [self._switch(goal, True), *switches]
        status = self._solver.check(*self._assumptions)
        if status == z3.sat:
            return None
        if status != z3.unsat:
            raise NoAnswer
        core = {id(each) for each in self._solver.core()}
        return [number for number, each in enumerate(switches) if id(each) in core]

    def before(self) -> State | None:
        """Return the source state of a counterexample to the last `ask`, preferring small sets.

        Return None if the counterexample is an initial state.
        """
        self._found = Decoder(self._solver.model())
        for few in self._few:
            if self._solver.check(few, *self._assumptions) == z3.sat:
                self._found = Decoder(self._solver.model())
                break
        decoder = self._found
        return None if decoder.truth(self._first) else decoder.state(self._model, self._before)

    def after(self) -> State:
        """Return the target (or initial) state of the counterexample that `before` chose."""
        return self._found.state(self._model, self._after)

    def _switch(self, each: Goal, broken: bool) -> Any:
        """Return the literal that assumes a goal before the step, or if `broken` its violation."""
        if (id(each), broken) not in self._switches:
            # Making a formula may take longer than solving it.
            if self._settings.deadline.has_expired:
                raise NoAnswer
            switch = z3.Bool(f"switch{len(self._switches)}")
            self._add(implied(switch, self._claim(each, broken)))
            self._switches[id(each), broken] = each, switch
        return self._switches[id(each), broken][1]

    def _claim(self, each: Goal, broken: bool) -> Expr:
        system = self._system
        if isinstance(each, NoRuntimeErrors):
            return both(negated(self._first), self._fails)
        if isinstance(each, StepProperty):
            fails = some(
                both(taken, negated(system.step_holds(each, None, step, self._before)))
                for step, taken in self._steps
            )
            return both(negated(self._first), fails)
        holds = system.holds(each.parts, self._after if broken else self._before)
        # No state follows a runtime error, so the state after it must break nothing.
        return both(negated(holds), negated(self._fails)) if broken else holds

    def _add(self, *truths: Expr) -> None:
        self._solver.add(*(formula(each) for each in truths))


def _members(values: Iterable[Sym]) -> Iterator[Any]:
    """Yield the membership bit of every record that a set in the values may contain."""
    for each in values:
        if isinstance(each, Entries):
            yield from _members(each.table.values())
        elif isinstance(each, Members) and isinstance(each.element, Union):
            yield from each.table.values()
