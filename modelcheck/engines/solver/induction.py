"""Builds the queries of a proof by induction: one for each action and each conjunct of a goal.

Each query asks for a violation, so "unsat" proves it:

    base case       a conjunct fails in a state fewer than k steps from an initial one
    inductive step  all the invariants hold in k consecutive states, and a conjunct fails after (or
                    for a step property, in) a further step of the action

Plain induction has k = 1. A query about a conjunct of an invariant assumes the conjuncts above it,
also after the step. A `run` is an `Encoder` that holds the states and assertions of a query so far.

Adding to a run changes it, so a shared one is copied first.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from functools import cached_property, partial

from attrs import evolve, field

from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.model.model import Action, Invariant, StepProperty
from modelcheck.core.model.proof import (
    NO_RUNTIME_ERRORS,
    Goal,
    NoRuntimeErrors,
    Proof,
    ProofStep,
    conjunct_count,
)
from modelcheck.core.model.terms import Term
from modelcheck.core.results.query_subject import (
    BaseCase,
    BaseStep,
    Consequence,
    InductiveStep,
    Subject,
)
from modelcheck.engines.solver.encoder import Encoder, Encoding, SymbolicState, SymbolicStep
from modelcheck.engines.solver.formulas.algebra import (
    TRUTH,
    Expr,
    applied,
    both,
    every,
    implied,
    negated,
    some,
)
from modelcheck.engines.solver.formulas.symbols import Sym
from modelcheck.engines.solver.formulas.system import Transition, is_open, runtime_error
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.query import Query
from modelcheck.support.lazy_attrs import define, frozen


@frozen(eq=False)
class Situation:
    """An induction query with the symbolic states and steps needed to decode a counterexample.

    states  the consecutive symbolic states
    ends    the possible last steps, each with the condition under which it violates the conjunct
    """

    query: Query
    states: tuple[tuple[Sym, ...], ...]
    ends: tuple[tuple[Expr, Transition], ...]


@define(eq=False)
class Induction:
    """Builds the base-case and inductive-step queries for one proof step.

    known   invariants that are assumed, having been proved before
    strict  whether every possible runtime error blocks a step; False for sorts of any size
    memory  shares the encoded steps and conjuncts with the other inductions that use it
    slots   if given, large sets and bags hold at most so many elements, which proves nothing
    """

    proof: Proof
    proof_step: ProofStep
    known: tuple[Invariant, ...] = ()
    strict: bool = False
    memory: Memory | None = None
    slots: int | None = None
    _stepping: dict[str, tuple[Encoder, dict[SymbolicStep, Expr]]] = field(factory=dict, init=False)
    """By action: the run that its queries share, and the result of `_take_one_of` for its steps."""

    @property
    def invariants(self) -> tuple[Invariant, ...]:
        """The invariant goals and the lemmas, which must be inductive together."""
        goals = tuple(goal for goal in self.proof_step.goals if isinstance(goal, Invariant))
        return (*goals, *self.proof_step.lemmas)

    @property
    def assumed_conjuncts(self) -> tuple[Term, ...]:
        """The conjuncts of the induction hypothesis. Every instance has them in this order."""
        return tuple(_parts((*self.known, *self.invariants)))

    @property
    def fingerprint(self) -> str:
        """A digest of all that the queries are built from. Later proof steps are not in it."""
        proof = self.proof
        model = evolve(proof.model, properties=(), stops=None, declared_stops=None)
        assumed = proof.axioms, proof.numbers, proof.nonempty_ranges, proof.fixed, self.known
        return digest((model, is_open(proof.model), assumed, self.proof_step, self.strict))

    def queries(
        self, done: Container[tuple[str, int]] = (), actions: Iterable[Action] | None = None
    ) -> Iterator[Query]:
        """Yield the base-case queries, then the inductive-step queries of each action, lazily.

        An action has no query for a conjunct of an invariant that it cannot change.

        done     the (name, conjunct) pairs that are already proved and need no query
        actions  those that get queries; None for all
        """
        if not self.proof_step.claims:
            return
        for k in range(self.proof_step.k):
            for query in self.base_queries(k):
                if (query.name, query.conjunct) not in done:
                    yield query
        for action in self.proof.model.actions if actions is None else actions:
            for goal, conjunct in _conjuncts(self.proof_step.claims):
                if (goal.name, conjunct) not in done and (
                    found := self.situation(action, goal, conjunct)
                ):
                    yield found.query

    def situation_of(self, about: Subject, name: str, conjunct: int) -> Situation | None:
        """Rebuild one query with its symbolic states; None if it holds trivially."""
        goal = next(goal for goal in self.proof_step.claims if goal.name == name)
        match about:
            case BaseCase() if isinstance(goal, NoRuntimeErrors):
                return self._failing_init()
            case BaseCase(steps):
                assert isinstance(goal, Invariant)
                return _false_at_end(about, self._from_initial(steps), goal, conjunct)
            case BaseStep(steps):
                return self._base_step_situation(goal, conjunct, steps)
            case InductiveStep(action):
                actions = {action.name: action for action in self.proof.model.actions}
                return self.situation(actions[action], goal, conjunct)
            case _:
                raise ValueError(f"an induction has no counterexample about {about}")

    def consequence_queries(self, invariants: Sequence[Invariant]) -> Iterator[Query]:
        """Yield queries that derive each conjunct of `invariants` from the known invariants.

        A conjunct that follows from them needs no induction.
        """
        if self.known and invariants:
            yield from _queries_at_end(Consequence(), self._run(0, self.known), invariants)

    def corollary_queries(self) -> Iterator[Query]:
        """Yield queries that derive all the invariants from the known ones, even if none is."""
        yield from _queries_at_end(Consequence(), self._run(0, self.known), self.invariants)

    def queries_deriving(self, names: Container[str]) -> Iterator[Query]:
        """Yield the queries of a corollary for the named invariants, and `queries` for the rest."""
        derived = [invariant for invariant in self.invariants if invariant.name in names]
        if derived:
            yield from _queries_at_end(Consequence(), self._run(0, self.known), derived)
        if len(derived) < len(self.proof_step.claims):
            yield from self.queries({(goal.name, at) for goal, at in _conjuncts(derived)})

    def derivation_queries(self, name: str, derived: Container[str]) -> Iterator[Query]:
        """Yield queries that derive the invariant `name` from the other goals and lemmas.

        If these hold in a state, so does the invariant, which then needs no queries of its own.
        Nothing is yielded if it is no invariant, or if there are no others.

        derived  the invariants that were derived before. They are not assumed, or two invariants
                 could prove each other
        """
        wanted = [invariant for invariant in self.invariants if invariant.name == name]
        others = [i for i in self.invariants if i.name != name and i.name not in derived]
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

    def _run(self, steps: int, assumed: Sequence[Invariant] = ()) -> Encoder:
        """Create a run of so many steps, in whose states the `assumed` invariants hold."""
        run = Encoder(self._encoding)
        for number in range(steps + 1):
            state = run.add_state()
            if number > 0:
                possible = _steps(run, self.proof.model.actions, run.states[-2])
                run.add([some(run.leads_to(step, state) for step in possible)])
            run.assume(_parts(assumed))
        return run

    def _from_initial(self, steps: int) -> Encoder:
        run = self._run(steps)
        run.add([run.is_initial(run.states[0])])
        return run

    @cached_property
    def _supposed(self) -> Encoder:
        """The k consecutive states that satisfy the induction hypothesis."""
        return self._run(self.proof_step.k - 1, (*self.known, *self.invariants))

    # --- from the initial states ---

    def base_queries(self, steps: int) -> Iterator[Query]:
        """Yield the base-case queries: all conjuncts hold `steps` steps after an initial state."""
        if self.invariants:
            yield from _queries_at_end(BaseCase(steps), self._from_initial(steps), self.invariants)
        is_about_errors = NO_RUNTIME_ERRORS in self.proof_step.claims
        if steps == 0 and is_about_errors and (found := self._failing_init()):
            yield found.query
        # The inductive step covers only steps that follow k states. So step properties and runtime
        # errors need base cases for the first k - 1 steps.
        if steps + 1 < self.proof_step.k:
            for goal, conjunct in _conjuncts(self.proof_step.goals):
                if not isinstance(goal, Invariant):
                    yield self._base_step_situation(goal, conjunct, steps).query

    def _base_step_situation(self, goal: Goal, conjunct: int, steps: int) -> Situation:
        """Build the query for a run of `steps` steps and one more that violates the conjunct."""
        run = self._from_initial(steps)
        actions = self.proof.model.actions
        if isinstance(goal, NoRuntimeErrors):
            return _situation(run, BaseStep(steps), goal, conjunct, _errors(run, actions))
        run.assume(_parts(self.known))
        possible = _steps(run, actions, run.states[-1])
        chosen = self._take_one_of(run, possible)
        ends = [
            (both(chosen[step], _violates(run, step, goal, conjunct)), step) for step in possible
        ]
        return _situation(run, BaseStep(steps), goal, conjunct, ends)

    def _failing_init(self) -> Situation | None:
        """Build the query for a runtime error in a line of `init`; None if none is possible."""
        if not self.proof.model.init:
            return None
        run = self._run(0)
        if (error := run.init_fails(run.states[0])) is False:
            return None
        run.add([run.within_capacities(run.states[0])])
        return _situation(run, BaseCase(), NO_RUNTIME_ERRORS, 0, [(error, None)])

    # --- a step ---

    def situation(self, action: Action, goal: Goal, conjunct: int) -> Situation | None:
        """Build the inductive-step query for an action and a conjunct; None if it is trivial."""
        about = InductiveStep(action.name)
        # This is the step of k-induction (Sheeran, Singh and Stålmarck, "Checking safety properties
        # using induction and a SAT-solver", 2000). Take a shortest run that violates any claim. If
        # the base cases do not cover it, its last step follows k states in which all invariants
        # hold. So each query may assume them all, and prove only one conjunct.
        run = self._supposed.copy()
        if isinstance(goal, NoRuntimeErrors):
            errors = _errors(run, [action])
            return _situation(run, about, goal, conjunct, errors) if errors else None
        steps = suspects = _steps(run, [action], run.states[-1])
        if isinstance(goal, Invariant):
            # The conjunct is assumed before the step, so it still holds if it has not changed.
            suspects = [step for step in steps if run.may_change(step, goal.parts[conjunct])]
        if not suspects:
            return None
        if action.name not in self._stepping:
            self._stepping[action.name] = run, self._take_one_of(run, steps)
        run, chosen = self._stepping[action.name]
        # All conjuncts share the encoded step, but what one assumes must not reach another.
        run = run.copy()
        violations = ((_violates(run, step, goal, conjunct), step) for step in suspects)
        ends = [(both(chosen[s], fails), s) for fails, s in violations if fails is not False]
        if not ends:
            return None
        if isinstance(goal, Invariant):
            # This is not circular: if any conjunct fails after the step, then one is the first to
            # fail, and the query for that conjunct finds the step.
            _assume_after(run, {step: chosen[step] for _, step in ends}, goal.parts[:conjunct])
        return _situation(run, about, goal, conjunct, ends)

    def _take_one_of(self, run: Encoder, steps: Sequence[SymbolicStep]) -> dict[SymbolicStep, Expr]:
        """Return for each step a formula that implies that it is taken.

        The invariants proved earlier then hold after it. They must be asserted before it.
        """
        chosen: dict[SymbolicStep, Expr] = {
            step: len(steps) == 1 or applied(f"{step.after.name} is taken", TRUTH, ())
            for step in steps
        }
        run.add([every(implied(chosen[step], step.transition.taken) for step in steps)])
        _assume_after(run, chosen, _parts(self.known))
        return chosen


def _situation(
    run: Encoder,
    about: Subject,
    goal: Goal,
    conjunct: int,
    ends: Sequence[tuple[Expr, SymbolicStep | None]],
) -> Situation:
    """Build the query whether one of the `ends` is possible: violations, with their steps."""
    query = run.query(about, goal.name, conjunct, some(fails for fails, _ in ends))
    steps = tuple((fails, step.transition) for fails, step in ends if step is not None)
    states = tuple(tuple(state.values) for state in run.states)
    part = goal.parts[conjunct] if isinstance(goal, Invariant) else None
    return Situation(evolve(query, goal=part), states, steps)


def _parts(invariants: Iterable[Invariant]) -> Iterator[Term]:
    return (part for invariant in invariants for part in invariant.parts)


def _conjuncts(goals: Iterable[Goal]) -> Iterator[tuple[Goal, int]]:
    return ((goal, conjunct) for goal in goals for conjunct in range(conjunct_count(goal)))


def _steps(run: Encoder, actions: Iterable[Action], state: SymbolicState) -> list[SymbolicStep]:
    steps = (step for action in actions for step in run.steps(action, state))
    return [step for step in steps if step.transition.taken is not False]


def _assume_after(
    run: Encoder, chosen: dict[SymbolicStep, Expr], conjuncts: Iterable[Term]
) -> None:
    """Assert that conjuncts, which are asserted before the steps, hold after a chosen one."""
    for conjunct in conjuncts:
        changing = (step for step in chosen if run.may_change(step, conjunct))
        after = (implied(chosen[s], run.holds(conjunct, s.after, assumed=True)) for s in changing)
        run.add_hypothesis(conjunct, every(after), is_after=True)


def _violates(
    run: Encoder, step: SymbolicStep, prop: Invariant | StepProperty, conjunct: int
) -> Expr:
    if isinstance(prop, Invariant):
        return broken(run, prop.parts[conjunct], step.after)
    fails: Expr = negated(run.step_holds(prop, conjunct, step))
    return fails


def _errors(run: Encoder, actions: Iterable[Action]) -> list[tuple[Expr, SymbolicStep]]:
    """List the steps after the run that may have a runtime error, each with its condition."""
    last = run.states[-1]
    steps = (step for action in actions for step in run.steps(action, last, strict=True))
    errors = ((runtime_error(step.transition.errors), step) for step in steps)
    possible = [(error, step) for error, step in errors if error is not False]
    if possible:
        run.add([run.within_capacities(last)])
    return possible


def _queries_at_end(
    about: Subject, run: Encoder, invariants: Iterable[Invariant]
) -> Iterator[Query]:
    for invariant in invariants:
        for conjunct in range(len(invariant.parts)):
            yield _false_at_end(about, run, invariant, conjunct).query


def _false_at_end(about: Subject, run: Encoder, invariant: Invariant, conjunct: int) -> Situation:
    """Build the query whether the conjunct is the first that fails in the last state of the run."""
    run = run.copy()
    run.assume(invariant.parts[:conjunct])
    fails = broken(run, invariant.parts[conjunct], run.states[-1])
    return _situation(run, about, invariant, conjunct, [(fails, None)])


def broken(run: Encoder, conjunct: Term, state: SymbolicState) -> Expr:
    """Build the formula that a conjunct is false or undefined in the state."""
    fails: Expr = negated(run.holds(conjunct, state))
    if run.encoding.proof.has_window:  # outside it, the conjunct may well be true
        return both(fails, negated(run.exceeds_inferred_bound(conjunct, state)))
    return fails
