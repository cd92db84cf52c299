"""Builds the queries of a proof by induction: one for each action and each line of a goal."""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence

from attrs import Factory, evolve

from modelcheck.lazy_attrs import define, frozen
from modelcheck.model.model import Action, Invariant, StepProperty
from modelcheck.model.proof import (
    NO_RUNTIME_ERRORS,
    Argument,
    Goal,
    NoRuntimeErrors,
    Proof,
    line_count,
)
from modelcheck.model.terms import Read, Term
from modelcheck.model.visit import walk
from modelcheck.results.query_subject import BaseCase, BaseStep, Consequence, InductiveStep, Subject
from modelcheck.solver.formulas.algebra import Expr, both, every, negated, some
from modelcheck.solver.formulas.symbols import Sym, same
from modelcheck.solver.formulas.system import System, Transition, runtime_error
from modelcheck.solver.instances import allowed_state
from modelcheck.solver.queries import Query, build_query


@frozen(eq=False)
class Situation:
    """An induction query with the symbolic states and steps needed to decode a counterexample.

    states  the consecutive symbolic states
    ends    the possible last steps, each with the condition under which it violates the line
    """

    query: Query
    states: tuple[tuple[Sym, ...], ...]
    ends: tuple[tuple[Expr, Transition], ...]


@define(eq=False)
class Shared(System):
    """A `System` that caches the formula of a line for states that agree on what it reads.

    Each query continues from a `copy`, so that it has only the facts about its own formulas.
    """

    _reads: dict[int, tuple[Term, list[int]]] = Factory(dict)
    _lines: dict[tuple[int, ...], tuple[Expr, list[Sym]]] = Factory(dict)
    """Both caches are keyed by `id`, so their values keep the identified objects alive."""

    def copy(self) -> Shared:
        """Return an independent copy that starts with the current formulas and facts."""
        return evolve(self, space=self.space.copy(), lines=dict(self._lines))

    def holds(self, parts: Sequence[Term], state: Sequence[Sym], assumed: bool = False) -> Expr:
        """Build the formula that all lines hold in the state, reusing cached formulas."""
        return every(self._line(part, state, assumed) for part in parts)

    def leaves_alone(self, step: Transition, part: Term, before: Sequence[Sym]) -> bool:
        """Return true if the step writes no variable that the line reads."""
        return all(step.after[each] is before[each] for each in self._positions(part))

    def _positions(self, part: Term) -> list[int]:
        if id(part) not in self._reads:
            reads = {each.variable.position for each in walk(part) if isinstance(each, Read)}
            self._reads[id(part)] = part, sorted(reads)
        return self._reads[id(part)][1]

    def _line(self, part: Term, state: Sequence[Sym], assumed: bool) -> Expr:
        values = [state[each] for each in self._positions(part)]
        key = (assumed, id(part), *map(id, values))
        if key not in self._lines:
            self._lines[key] = System.holds(self, (part,), state, assumed), values
        return self._lines[key][0]


@define(eq=False)
class Induction:
    """Builds the base-case and inductive-step queries for one argument of a proof.

    known   invariants that are assumed, having been proved before
    strict  passed to `System`; False for sorts of any size
    """

    proof: Proof
    argument: Argument
    known: tuple[Invariant, ...] = ()
    strict: bool = False

    @property
    def invariants(self) -> tuple[Invariant, ...]:
        """The invariant goals and the lemmas, which must be inductive together."""
        goals = tuple(goal for goal in self.argument.goals if isinstance(goal, Invariant))
        return (*goals, *self.argument.lemmas)

    @property
    def to_prove(self) -> tuple[Goal, ...]:
        """All goals and lemmas of the argument."""
        return (*self.argument.goals, *self.argument.lemmas)

    @property
    def properties(self) -> tuple[Invariant | StepProperty, ...]:
        """The goals and lemmas that the file declares, without the implicit `NoRuntimeErrors`."""
        return tuple(each for each in self.to_prove if not isinstance(each, NoRuntimeErrors))

    def queries(self, done: Container[tuple[str, int]] = ()) -> Iterator[Query]:
        """Yield the base-case queries, then the inductive-step queries of each action, lazily.

        done  the (name, line) pairs that are already proved and need no query
        """
        if not self.to_prove:
            return
        for k in range(self.argument.k):
            for query in self.base_queries(k):
                if (query.name, query.line) not in done:
                    yield query
        supposed, states, assertions = self.supposed()
        for action in self.proof.model.actions:
            system = supposed.copy()
            steps = self._steps(system, action, states[-1]) if self.properties else []
            if NO_RUNTIME_ERRORS in self.to_prove:
                found = self._failing_step(supposed.copy(), states, assertions, action)
                if found is not None:
                    yield found.query
            for each in self.properties:
                own = system.copy()
                for line in range(len(each.parts)):
                    if (each.name, line) not in done:
                        found = self._situation(own, states, assertions, steps, each, line)
                        if found is not None:
                            yield found.query

    def situation_of(self, about: Subject, name: str, line: int) -> Situation | None:
        """Rebuild one query with its symbolic states; None if the line trivially holds there."""
        each = next(goal for goal in self.to_prove if goal.name == name)
        match about:
            case BaseCase() if isinstance(each, NoRuntimeErrors):
                return self._failing_init()
            case BaseCase(steps):
                assert isinstance(each, Invariant)
                return self.base_situation(each, line, steps)
            case BaseStep(steps):
                return self.base_step_situation(each, line, steps)
            case InductiveStep(action):
                actions = {action.name: action for action in self.proof.model.actions}
                return self.situation(actions[action], each, line)
            case _:
                raise ValueError(f"an induction has no counterexample about {about}")

    def consequence_queries(self, invariants: Sequence[Invariant]) -> Iterator[Query]:
        """Yield queries that try to derive each line of `invariants` from the proved invariants.

        A line that follows from them needs no induction.
        """
        if self.known and invariants:
            system, state, assertions = self.start()
            assertions += [system.holds(known.parts, state, assumed=True) for known in self.known]
            yield from self._queries_of_state(Consequence(), system, state, assertions, invariants)

    def derivation_queries(self, name: str, derived: Container[str]) -> Iterator[Query]:
        """Yield queries that derive the invariant `name` from the other goals and lemmas.

        If these hold in a state, so does the invariant, which then needs no queries of its own.
        Nothing is yielded if it is no invariant, or if there are no others.

        derived  the invariants that were derived before. They are not assumed, or two invariants
                 could prove each other
        """
        wanted = [each for each in self.invariants if each.name == name]
        others = [e for e in self.invariants if e.name != name and e.name not in derived]
        if wanted and others:
            system, state, assertions = self.start()
            for each in (*self.known, *others):
                assertions.append(system.holds(each.parts, state, assumed=True))
            about = Consequence(of_lemmas=True)
            yield from self._queries_of_state(about, system, state, assertions, wanted)

    def _queries_of_state(
        self,
        about: Subject,
        system: Shared,
        state: Sequence[Sym],
        assertions: Sequence[Expr],
        invariants: Sequence[Invariant] | None = None,
    ) -> Iterator[Query]:
        for each in invariants or self.invariants:
            own = system.copy()
            for line in range(len(each.parts)):
                fails = broken(own, each.parts, line, state)
                yield build_query(about, each.name, line, [*assertions, fails, *own.space.facts()])

    # --- from the initial states ---

    def base_queries(self, steps: int) -> Iterator[Query]:
        """Yield the base-case queries: every line holds `steps` steps after an initial state."""
        if self.invariants:
            system, state, assertions = self.start()
            last = self.walk(system, state, steps, assertions)[-1]
            yield from self._queries_of_state(BaseCase(steps), system, last, assertions)
        if steps == 0 and NO_RUNTIME_ERRORS in self.to_prove and (found := self._failing_init()):
            yield found.query
        if steps + 1 < self.argument.k:
            for goal in self.argument.goals:
                if not isinstance(goal, Invariant):
                    for line in range(line_count(goal)):
                        yield self.base_step_situation(goal, line, steps).query

    def base_situation(self, each: Invariant, line: int, steps: int) -> Situation:
        """Build the query for a run of `steps` steps that ends in a state violating the line."""
        system, state, assertions = self.start()
        states = self.walk(system, state, steps, assertions)
        assertions.append(broken(system, each.parts, line, states[-1]))
        query = build_query(BaseCase(steps), each.name, line, [*assertions, *system.space.facts()])
        return Situation(query, tuple(tuple(s) for s in states), ())

    def base_step_situation(self, each: Goal, line: int, steps: int) -> Situation:
        """Build the query for a run of `steps` steps followed by a step that violates the line."""
        system, state, assertions = self.start()
        states = self.walk(system, state, steps, assertions)
        if isinstance(each, NoRuntimeErrors):
            ends = _errors(system, self.proof.model.actions, states[-1])
            assertions.append(system.within_capacities(states[-1]))
        else:
            last = system.steps(states[-1])
            ends = [(self.breaks(system, each, line, step, states[-1]), step) for step in last]
        assertions.append(some(condition for condition, _ in ends))
        query = build_query(BaseStep(steps), each.name, line, [*assertions, *system.space.facts()])
        return Situation(query, tuple(tuple(s) for s in states), tuple(ends))

    def walk(
        self, system: System, state: list[Sym], steps: int, assertions: list[Expr]
    ) -> list[list[Sym]]:
        """Return the symbolic states of a run from an initial state, extending `assertions`."""
        initial, _ = system.initial(state)
        assertions.append(initial)
        states = [state]
        for number in range(steps):
            states.append(self.next_state(system, states[-1], number, assertions))
        return states

    # --- a step ---

    def start(self) -> tuple[Shared, list[Sym], list[Expr]]:
        """Create a system, an arbitrary state, and the assertions of its types and the axioms."""
        system = Shared(self.proof.model, self.strict)
        system.space.inferred_apart = True
        state = system.state("s")
        return system, state, allowed_state(system, self.proof, state)

    def suppose(self, system: System, state: Sequence[Sym], assertions: list[Expr]) -> None:
        """Add the induction hypothesis for the state to `assertions`, with proved invariants."""
        for each in (*self.known, *self.invariants):
            assertions.append(system.holds(each.parts, state, assumed=True))

    def supposed(self) -> tuple[Shared, list[list[Sym]], list[Expr]]:
        """Create k consecutive symbolic states that satisfy the induction hypothesis.

        Return the system, the states and the assertions about them.
        """
        system, state, assertions = self.start()
        states = [state]
        self.suppose(system, state, assertions)
        for number in range(self.argument.k - 1):
            states.append(self.next_state(system, states[-1], number, assertions))
            self.suppose(system, states[-1], assertions)
        return system, states, assertions

    def situation(self, action: Action, each: Goal, line: int) -> Situation | None:
        """Build the inductive-step query for one action and line; None if it holds trivially."""
        system, states, assertions = self.supposed()
        if isinstance(each, NoRuntimeErrors):
            return self._failing_step(system, states, assertions, action)
        steps = self._steps(system, action, states[-1])
        return self._situation(system, states, assertions, steps, each, line)

    def _steps(self, system: Shared, action: Action, state: Sequence[Sym]) -> list[Transition]:
        steps = [each for each in system.steps_of(action, state) if each.taken is not False]
        for step in steps:
            for known in self.known:
                system.holds(known.parts, step.after, assumed=True)  # once, not in each copy
        return steps

    def _situation(
        self,
        system: Shared,
        states: Sequence[Sequence[Sym]],
        assertions: Sequence[Expr],
        steps: Sequence[Transition],
        each: Invariant | StepProperty,
        line: int,
    ) -> Situation | None:
        ends = []
        for step in steps:
            # The line is assumed before the step, and has the same value after it.
            if isinstance(each, Invariant) and system.leaves_alone(
                step, each.parts[line], states[-1]
            ):
                continue
            condition = self.breaks(system, each, line, step, states[-1])
            if condition is not False:
                ends.append((condition, step))
        if not ends:
            return None
        all_ = [*assertions, some(condition for condition, _ in ends), *system.space.facts()]
        query = build_query(InductiveStep(steps[0].action.name), each.name, line, all_)
        return Situation(query, tuple(tuple(s) for s in states), tuple(ends))

    def breaks(
        self,
        system: System,
        each: Invariant | StepProperty,
        line: int,
        step: Transition,
        state: Sequence[Sym],
    ) -> Expr:
        """Build the formula that the step is taken and violates the line.

        The invariants proved earlier are assumed to hold after the step.
        """
        taken = step.taken
        if taken is False:
            return False
        if isinstance(each, StepProperty):
            fails = negated(system.step_holds(each, line, step, state))
        else:
            fails = broken(system, each.parts, line, step.after)
        if fails is False:
            return False
        after = every(system.holds(known.parts, step.after, assumed=True) for known in self.known)
        return both(taken, after, fails)

    def next_state(
        self, system: System, state: Sequence[Sym], number: int, assertions: list[Expr]
    ) -> list[Sym]:
        """Create a symbolic successor of the state, adding the transition to `assertions`."""
        after = system.state(f"s{number + 1}")
        assertions.append(system.typed(after))
        assertions.append(related(system, state, after))
        return after

    # --- runtime errors ---

    def _failing_init(self) -> Situation | None:
        """Build the query for a runtime error in a line of `init`; None if none is possible."""
        if not self.proof.model.init:
            return None
        system, state, assertions = self.start()
        _, failed = System(system.model, True, system.space).initial(state)
        error = runtime_error(failed)
        if error is False:
            return None
        assertions += [system.within_capacities(state), error]
        query = build_query(
            BaseCase(), NO_RUNTIME_ERRORS.name, 0, [*assertions, *system.space.facts()]
        )
        return Situation(query, (tuple(state),), ())

    def _failing_step(
        self,
        system: System,
        states: Sequence[Sequence[Sym]],
        assertions: Sequence[Expr],
        action: Action,
    ) -> Situation | None:
        """Build the query for a runtime error in a step of the action; None if none is possible."""
        ends = _errors(system, [action], states[-1])
        if not ends:
            return None
        error = both(system.within_capacities(states[-1]), some(each for each, _ in ends))
        all_ = [*assertions, error, *system.space.facts()]
        query = build_query(InductiveStep(action.name), NO_RUNTIME_ERRORS.name, 0, all_)
        return Situation(query, tuple(tuple(s) for s in states), tuple(ends))


def _errors(
    system: System, actions: Sequence[Action], state: Sequence[Sym]
) -> list[tuple[Expr, Transition]]:
    """The steps of the actions that may have a runtime error, each with the condition for it."""
    strict = System(system.model, True, system.space)  # only a strict one knows every error
    steps = (step for action in actions for step in strict.steps_of(action, state))
    errors = ((runtime_error(step.errors), step) for step in steps)
    return [(error, step) for error, step in errors if error is not False]


def related(system: System, before: Sequence[Sym], after: Sequence[Sym]) -> Expr:
    """Build the transition relation: the formula that some step leads from `before` to `after`."""
    return some(both(step.taken, equals(step.after, after)) for step in system.steps(before))


def equals(one: Sequence[Sym], other: Sequence[Sym]) -> Expr:
    """Build the formula that two symbolic states are equal."""
    return every(same(a, b) for a, b in zip(one, other, strict=True))


def broken(system: System, parts: Sequence[Term], line: int, state: Sequence[Sym]) -> Expr:
    """Build the formula that a line is false or undefined while the lines before it hold."""
    earlier = system.holds(parts[:line], state, assumed=True)
    return both(earlier, negated(system.holds(parts[line : line + 1], state)))
