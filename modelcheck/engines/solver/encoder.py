"""Encodes each step and each conjunct of a model once, and assembles queries from these pieces.

A piece is stored under a digest of the code that it encodes, which leaves out comments and source
positions. So all conjuncts of a proof share it, and so do the rounds of `prove --watch` unless an
edit has changed that code. Each piece keeps its own axioms about finite sets, and a query gets only
those of the pieces that it uses.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Sequence
from contextlib import nullcontext
from typing import Any

import z3
from attrs import Factory, evolve

from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.model.model import Action, StepProperty
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Range
from modelcheck.core.results.query_subject import Subject
from modelcheck.engines.solver.formulas.algebra import Expr, both, operands_of
from modelcheck.engines.solver.formulas.finite_sets import FiniteSets, facts_of
from modelcheck.engines.solver.formulas.handles import defining_handles
from modelcheck.engines.solver.formulas.listing import listing_for
from modelcheck.engines.solver.formulas.names import name_scope
from modelcheck.engines.solver.formulas.path_condition import INFERRED_BOUND
from modelcheck.engines.solver.formulas.ranges import ranges_in
from modelcheck.engines.solver.formulas.space import Space
from modelcheck.engines.solver.formulas.symbols import Sym
from modelcheck.engines.solver.formulas.system import (
    System,
    Transition,
    equals,
    is_open,
    runtime_error,
)
from modelcheck.engines.solver.instances import allowed_state
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.query import Hypothesis, Query, build_query
from modelcheck.support.lazy_attrs import define, frozen


@frozen(eq=False)
class SymbolicState:
    """A symbolic state: an arbitrary one, or the result of a step from an arbitrary one.

    name    distinguishes it from the other states of a query
    origin  the digest of the action whose step has led to it; "" for an arbitrary state
    """

    name: str
    values: Sequence[Sym]
    origin: str = ""


@frozen(eq=False)
class SymbolicStep:
    """A transition with the states before and after it."""

    transition: Transition
    before: SymbolicState
    after: SymbolicState


class Encoding:
    """The pieces that have been encoded for the model of a proof.

    strict  whether every possible runtime error blocks a step; False for sorts of any size
    memory  keeps the pieces for later versions of the model
    slots   for a finite instance, the most elements of a listed set or bag. That is much faster
            than a table, but no verdict may rest on it: see `formulas/listing.py`
    """

    def __init__(
        self, proof: Proof, strict: bool, memory: Memory | None = None, slots: int | None = None
    ) -> None:
        self.proof = proof
        self.strict = strict
        model = proof.model
        self._is_open = is_open(model)
        self._listing = None if slots is None else listing_for(model, slots)
        self._ranges: dict[int, Range] | None = None if slots is None else {}
        # This is keyed by `id`, so its values keep the identified objects alive.
        self._reads: dict[int, tuple[set[int], Term]] = {}
        self._pieces: dict[Hashable, tuple[Any, FiniteSets]] = {}
        if memory is not None:
            # Any piece may depend on this part of the model. The rest is in the keys of the pieces.
            common = evolve(model, actions=(), properties=(), stops=None, declared_stops=None)
            budgets = tuple(
                (action.name, action.counter, action.at_most) for action in model.counters
            )
            context = digest((common, budgets, self._is_open, strict))
            # These are the pieces of the last version if `context` is unchanged, and otherwise
            # none.
            self._pieces = memory.latest(("pieces", model.name, proof.name), context, dict)

    def reads(self, conjunct: Term) -> set[int]:
        """Return the positions of the variables that a conjunct reads, also through `let`s."""
        if id(conjunct) not in self._reads:
            self._reads[id(conjunct)] = positions_read(conjunct), conjunct
        return self._reads[id(conjunct)][0]

    def piece[T](
        self, label: str, code: Hashable, build: Callable[[System], T]
    ) -> tuple[T, FiniteSets]:
        """Return what `build` gives, with its axioms. It is called only for a new piece.

        label  distinguishes the piece from the others in a query
        code   the digests of the code that `build` encodes, unless the label has them
        """
        if (label, code) not in self._pieces:
            space = Space(self._is_open, inferred_apart=True, probed=self.proof.model.probed)
            space.listing = self._listing
            space.ranges = self._ranges or {}
            # The formulas of a finite instance must be exact, and facts are not.
            with name_scope(label), nullcontext() if self.strict else defining_handles(space.sets):
                value = build(System(self.proof.model, self.strict, space))
            # Later pieces use the bounds of the state's numbers to enumerate shorter intervals.
            if isinstance(value, SymbolicState) and self._ranges is not None:
                self._ranges |= ranges_in(self.proof.model, value.values)
            self._pieces[label, code] = value, space.sets
        return self._pieces[label, code]


@define(eq=False)
class Encoder:
    """Collects the consecutive states and the assertions of one query, and the axioms they need.

    The methods that encode raise Unsupported. Each hypothesis should be an assertion of its own,
    so that `Memory` can tell which ones an answer rests on.

    hypotheses  the assertions that only assume a conjunct
    """

    encoding: Encoding
    states: tuple[SymbolicState, ...] = ()
    hypotheses: tuple[Hypothesis, ...] = ()
    _assertions: list[Expr] = Factory(list)
    _sets: dict[FiniteSets, None] = Factory(dict)

    def copy(self) -> Encoder:
        """Return an independent encoder that starts with what this one has collected."""
        return evolve(self, assertions=list(self._assertions), sets=dict(self._sets))

    def add(self, assertions: Iterable[Expr]) -> None:
        """Add assertions to the query."""
        self._assertions += [assertion for assertion in assertions if assertion is not True]

    def add_hypothesis(self, conjunct: Term, assertion: Expr, *, is_after: bool = False) -> None:
        """Add an assertion that says only that a conjunct of an invariant holds in some state."""
        if assertion is not True:
            self.hypotheses += (Hypothesis(len(self._assertions), conjunct, is_after),)
            self._assertions.append(assertion)

    def query(self, about: Subject, name: str, conjunct: int, violation: Expr) -> Query:
        """Build the query whether the violation is possible together with the assertions."""
        assertions = [*self._assertions, *facts_of(self._sets), violation]
        return evolve(build_query(about, name, conjunct, assertions), hypotheses=self.hypotheses)

    def _piece[T](self, label: str, code: Hashable, build: Callable[[System], T]) -> T:
        value, sets = self.encoding.piece(label, code, build)
        self._sets[sets] = None
        return value

    # --- states ---

    def add_state(self) -> SymbolicState:
        """Append an arbitrary state to `states`, assert its types, and return it.

        The axioms read only what no step changes, so they are asserted of the first state alone.
        """
        proof = self.encoding.proof
        number = len(self.states)
        name = f"s{number or ''}"
        state = self._piece(name, None, lambda system: SymbolicState(name, system.state(name)))

        def allowed(system: System) -> list[Expr]:
            if number > 0:
                return [system.typed(state.values)]
            types, *axioms = allowed_state(system, proof, state.values)
            if isinstance(types, bool) or system.strict:  # a finite instance has too many parts
                return [types, *axioms]
            return [*operands_of(types, z3.Z3_OP_AND), *axioms]

        code = digest(proof.axioms), digest(proof.numbers), digest(proof.nonempty_ranges)
        self.add(self._piece(f"{name} allowed", code, allowed))
        self.states += (state,)
        return state

    def is_initial(self, state: SymbolicState) -> Expr:
        """Build the formula that an arbitrary state is initial."""
        return self._piece(f"{state.name} initial", None, lambda s: s.initial(state.values)[0])

    def init_fails(self, state: SymbolicState) -> Expr:
        """Build the formula that `init` has a runtime error in an arbitrary state."""

        def build(system: System) -> Expr:
            return runtime_error(evolve(system, strict=True).initial(state.values)[1])

        return self._piece(f"{state.name} init fails", None, build)

    def within_capacities(self, state: SymbolicState) -> Expr:
        """Build the formula that the large sets and bags of a state are within their capacities."""
        return self._piece(f"{state.name} fits", None, lambda s: s.within_capacities(state.values))

    def holds(self, conjunct: Term, state: SymbolicState, assumed: bool = False) -> Expr:
        """Build the formula that one conjunct of an invariant is defined and true.

        assumed  whether it is a hypothesis. An inexact formula is then weaker, and not stronger
        """
        label = f"{state.name} {'assumes' if assumed else 'has'} "
        code = digest(conjunct)
        return self._piece(
            label + code[:12],
            (state.origin, code),
            lambda system: system.holds((conjunct,), state.values, assumed),
        )

    def exceeds_inferred_bound(self, conjunct: Term, state: SymbolicState) -> Expr:
        """Build the formula that a finite instance is too small to evaluate the conjunct."""

        def build(system: System) -> Expr:
            frame = system.frame(state.values)
            frame.truth(conjunct)
            return frame.reach.failed.get(INFERRED_BOUND, False)

        code = digest(conjunct)
        return self._piece(f"{state.name} exceeds {code[:12]}", (state.origin, code), build)

    def assume(self, conjuncts: Iterable[Term]) -> None:
        """Assert conjuncts of invariants in the last state."""
        for conjunct in conjuncts:
            self.add_hypothesis(conjunct, self.holds(conjunct, self.states[-1], assumed=True))

    # --- steps ---

    def steps(
        self, action: Action, state: SymbolicState, *, strict: bool = False
    ) -> list[SymbolicStep]:
        """Return the steps of an action from an arbitrary state.

        strict  whether they must know every runtime error, even if the encoding is not strict
        """
        strict = strict or self.encoding.strict
        label = f"{state.name} {'strict ' * strict}step {action.name}"
        code = digest(action)

        def build(system: System) -> list[SymbolicStep]:
            transitions = evolve(system, strict=strict).steps_of(action, state.values)
            return [
                SymbolicStep(
                    transition, state, SymbolicState(f"{label} {number}", transition.after, code)
                )
                for number, transition in enumerate(transitions)
            ]

        return self._piece(label, code, build)

    def leads_to(self, step: SymbolicStep, state: SymbolicState) -> Expr:
        """Build the formula that a step is taken, and that an arbitrary state is its result."""
        return self._piece(
            f"{step.after.name} is {state.name}",
            step.after.origin,
            lambda _: both(step.transition.taken, equals(step.after.values, state.values)),
        )

    def may_change(self, step: SymbolicStep, conjunct: Term) -> bool:
        """Return false if the step writes no variable that the conjunct of an invariant reads.

        The conjunct then has the same value, or the same runtime error, before and after the step,
        because an expression depends on nothing but the variables that it reads and the parameters.
        `state_after` passes on the very object of each variable that no statement writes.
        """
        before, after = step.before.values, step.after.values
        return any(
            after[position] is not before[position] for position in self.encoding.reads(conjunct)
        )

    def step_holds(self, prop: StepProperty, conjunct: int, step: SymbolicStep) -> Expr:
        """Build the formula that a step obeys a step property, up to and with this conjunct."""
        code = digest(prop)
        return self._piece(
            f"{step.after.name} obeys {code[:12]} {conjunct}",
            (step.after.origin, code),
            lambda system: system.step_holds(prop, conjunct, step.transition, step.before.values),
        )
