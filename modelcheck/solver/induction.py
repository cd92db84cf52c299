"""Builds the queries of a proof by induction: one for each action and each line of a goal."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from functools import cached_property, partial

from attrs import field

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
from modelcheck.model.terms import Term
from modelcheck.results.query_subject import BaseCase, BaseStep, Consequence, InductiveStep, Subject
from modelcheck.solver.encoder import Encoder, Encoding, Point, Step
from modelcheck.solver.formulas.algebra import (
    TRUTH,
    Expr,
    applied,
    both,
    every,
    implied,
    negated,
    some,
)
from modelcheck.solver.formulas.symbols import Sym
from modelcheck.solver.formulas.system import Transition, equals, runtime_error
from modelcheck.solver.memory import Memory
from modelcheck.solver.queries import Query


@frozen(eq=False)
class Situation:
    """An induction query with the symbolic states and steps needed to decode a counterexample.

    states  the consecutive symbolic states
    ends    the possible last steps, each with the condition under which it violates the line
    """

    query: Query
    states: tuple[tuple[Sym, ...], ...]
    ends: tuple[tuple[Expr, Transition], ...]


@frozen(eq=False)
class _Run:
    """Consecutive symbolic states, with an encoder that has the assertions about them."""

    encoder: Encoder
    states: Sequence[Point]

    def copy(self) -> _Run:
        """Return a run of the same states that can get further assertions."""
        return _Run(self.encoder.copy(), self.states)

    def situation(
        self, about: Subject, each: Goal, line: int, ends: Sequence[tuple[Expr, Step | None]]
    ) -> Situation:
        """Build the query whether one of the `ends` is possible: violations, with their steps."""
        query = self.encoder.query(about, each.name, line, some(fails for fails, _ in ends))
        steps = tuple((fails, step.transition) for fails, step in ends if step is not None)
        return Situation(query, tuple(tuple(state.values) for state in self.states), steps)


@define(eq=False)
class Induction:
    """Builds the base-case and inductive-step queries for one argument of a proof.

    known   invariants that are assumed, having been proved before
    strict  passed to `System`; False for sorts of any size
    memory  shares the encoded steps and lines with the other inductions that use it
    slots   passed to `Encoding`
    """

    proof: Proof
    argument: Argument
    known: tuple[Invariant, ...] = ()
    strict: bool = False
    memory: Memory | None = None
    slots: int | None = None
    _stepping: dict[str, tuple[_Run, dict[Step, Expr]]] = field(factory=dict, init=False)

    @property
    def invariants(self) -> tuple[Invariant, ...]:
        """The invariant goals and the lemmas, which must be inductive together."""
        goals = tuple(goal for goal in self.argument.goals if isinstance(goal, Invariant))
        return (*goals, *self.argument.lemmas)

    def queries(self, done: Container[tuple[str, int]] = ()) -> Iterator[Query]:
        """Yield the base-case queries, then the inductive-step queries of each action, lazily.

        There is no query for an action and a line of an invariant that the action cannot change.

        done  the (name, line) pairs that are already proved and need no query
        """
        if not self.argument.claims:
            return
        for k in range(self.argument.k):
            for query in self.base_queries(k):
                if (query.name, query.line) not in done:
                    yield query
        for action in self.proof.model.actions:
            for each, line in _lines(self.argument.claims):
                if (each.name, line) not in done and (found := self.situation(action, each, line)):
                    yield found.query

    def situation_of(self, about: Subject, name: str, line: int) -> Situation | None:
        """Rebuild one query with its symbolic states; None if the line trivially holds there."""
        each = next(goal for goal in self.argument.claims if goal.name == name)
        match about:
            case BaseCase() if isinstance(each, NoRuntimeErrors):
                return self._failing_init()
            case BaseCase(steps):
                assert isinstance(each, Invariant)
                return _false_at_end(about, self._from_initial(steps), each, line)
            case BaseStep(steps):
                return self._base_step_situation(each, line, steps)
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
            yield from _queries_at_end(Consequence(), self._run(0, self.known), invariants)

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
            run = self._run(0, (*self.known, *others))
            yield from _queries_at_end(Consequence(of_lemmas=True), run, wanted)

    # --- runs ---

    @cached_property
    def _encoding(self) -> Encoding:
        make = partial(Encoding, self.proof, self.strict, self.memory, self.slots)
        if self.memory is None:
            return make()
        # The encoding keeps its proof alive, so the `id` is not reused.
        return self.memory.latest("encoding", (id(self.proof), self.strict), make)

    def _run(self, steps: int, assumed: Sequence[Invariant] = ()) -> _Run:
        """Create a run of so many steps, in whose states the `assumed` invariants hold."""
        encoder = Encoder(self._encoding)
        states: list[Point] = []
        for number in range(steps + 1):
            state = encoder.state(number)
            if states:
                possible = _steps(encoder, self.proof.model.actions, states[-1])
                transitions = (each.transition for each in possible)
                encoder.add(
                    [some(both(e.taken, equals(e.after, state.values)) for e in transitions)]
                )
            encoder.add(encoder.holds(part, state, True) for e in assumed for part in e.parts)
            states.append(state)
        return _Run(encoder, states)

    def _from_initial(self, steps: int) -> _Run:
        run = self._run(steps)
        run.encoder.add([run.encoder.is_initial(run.states[0])])
        return run

    @cached_property
    def _supposed(self) -> _Run:
        """The k consecutive states that satisfy the induction hypothesis."""
        return self._run(self.argument.k - 1, (*self.known, *self.invariants))

    # --- from the initial states ---

    def base_queries(self, steps: int) -> Iterator[Query]:
        """Yield the base-case queries: every line holds `steps` steps after an initial state."""
        if self.invariants:
            yield from _queries_at_end(BaseCase(steps), self._from_initial(steps), self.invariants)
        is_about_errors = NO_RUNTIME_ERRORS in self.argument.claims
        if steps == 0 and is_about_errors and (found := self._failing_init()):
            yield found.query
        if steps + 1 < self.argument.k:
            for goal, line in _lines(self.argument.goals):
                if not isinstance(goal, Invariant):
                    yield self._base_step_situation(goal, line, steps).query

    def _base_step_situation(self, each: Goal, line: int, steps: int) -> Situation:
        """Build the query for a run of `steps` steps followed by a step that violates the line."""
        run, actions = self._from_initial(steps), self.proof.model.actions
        if isinstance(each, NoRuntimeErrors):
            return run.situation(BaseStep(steps), each, line, _errors(run, actions))
        encoder, last = run.encoder, run.states[-1]
        encoder.add(encoder.holds(part, last, True) for e in self.known for part in e.parts)
        possible = _steps(encoder, actions, last)
        chosen = self._take_one_of(encoder, possible)
        ends = [(both(chosen[e], _violates(encoder, e, each, line)), e) for e in possible]
        return run.situation(BaseStep(steps), each, line, ends)

    def _failing_init(self) -> Situation | None:
        """Build the query for a runtime error in a line of `init`; None if none is possible."""
        if not self.proof.model.init:
            return None
        run = self._run(0)
        if (error := run.encoder.init_fails(run.states[0])) is False:
            return None
        run.encoder.add([run.encoder.within_capacities(run.states[0])])
        return run.situation(BaseCase(), NO_RUNTIME_ERRORS, 0, [(error, None)])

    # --- a step ---

    def situation(self, action: Action, each: Goal, line: int) -> Situation | None:
        """Build the inductive-step query for one action and line; None if it holds trivially."""
        about, run = InductiveStep(action.name), self._supposed.copy()
        if isinstance(each, NoRuntimeErrors):
            errors = _errors(run, [action])
            return run.situation(about, each, line, errors) if errors else None
        steps = suspects = _steps(run.encoder, [action], run.states[-1])
        if isinstance(each, Invariant):
            # The line is assumed before the step, so it still holds if it has not changed.
            suspects = [step for step in steps if run.encoder.may_change(step, each.parts[line])]
        if not suspects:
            return None
        if action.name not in self._stepping:
            self._stepping[action.name] = run, self._take_one_of(run.encoder, steps)
        run, chosen = self._stepping[action.name]
        run = run.copy()
        violations = ((_violates(run.encoder, step, each, line), step) for step in suspects)
        ends = [(both(chosen[e], fails), e) for fails, e in violations if fails is not False]
        if not ends:
            return None
        if isinstance(each, Invariant):
            _assume_after(run.encoder, {e: chosen[e] for _, e in ends}, each.parts[:line])
        return run.situation(about, each, line, ends)

    def _take_one_of(self, encoder: Encoder, steps: Sequence[Step]) -> dict[Step, Expr]:
        """Return for each step a formula that implies that it is taken.

        The invariants proved earlier then hold after it. They must be asserted before it.
        """
        chosen: dict[Step, Expr] = {
            each: len(steps) == 1 or applied(f"{each.after.name} is taken", TRUTH, ())
            for each in steps
        }
        encoder.add([every(implied(chosen[each], each.transition.taken) for each in steps)])
        _assume_after(encoder, chosen, (part for each in self.known for part in each.parts))
        return chosen


def _lines(goals: Iterable[Goal]) -> Iterator[tuple[Goal, int]]:
    return ((each, line) for each in goals for line in range(line_count(each)))


def _steps(encoder: Encoder, actions: Iterable[Action], state: Point) -> list[Step]:
    steps = (step for action in actions for step in encoder.steps(action, state))
    return [each for each in steps if each.transition.taken is not False]


def _assume_after(encoder: Encoder, chosen: dict[Step, Expr], lines: Iterable[Term]) -> None:
    """Assert that lines, which are asserted before the steps, hold after a chosen one."""
    for line in lines:
        changing = (each for each in chosen if encoder.may_change(each, line))
        encoder.add(
            [every(implied(chosen[e], encoder.holds(line, e.after, True)) for e in changing)]
        )


def _violates(encoder: Encoder, step: Step, each: Invariant | StepProperty, line: int) -> Expr:
    if isinstance(each, Invariant):
        return broken(encoder, each.parts[line], step.after)
    fails: Expr = negated(encoder.step_holds(each, line, step))
    return fails


def _errors(run: _Run, actions: Iterable[Action]) -> list[tuple[Expr, Step]]:
    """List the steps after the run that may have a runtime error, each with its condition."""
    encoder, last = run.encoder, run.states[-1]
    steps = (step for action in actions for step in encoder.steps(action, last, strict=True))
    errors = ((runtime_error(step.transition.errors), step) for step in steps)
    possible = [(error, step) for error, step in errors if error is not False]
    if possible:
        encoder.add([encoder.within_capacities(last)])
    return possible


def _queries_at_end(about: Subject, run: _Run, invariants: Iterable[Invariant]) -> Iterator[Query]:
    for each in invariants:
        for line in range(len(each.parts)):
            yield _false_at_end(about, run, each, line).query


def _false_at_end(about: Subject, run: _Run, each: Invariant, line: int) -> Situation:
    """Build the query whether the line is the first that fails in the last state of the run."""
    run = run.copy()
    encoder, last = run.encoder, run.states[-1]
    encoder.add(encoder.holds(part, last, True) for part in each.parts[:line])
    return run.situation(about, each, line, [(broken(encoder, each.parts[line], last), None)])


def broken(encoder: Encoder, line: Term, state: Point) -> Expr:
    """Build the formula that a line is false or undefined in the state."""
    fails: Expr = negated(encoder.holds(line, state))
    return fails
