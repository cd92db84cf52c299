"""Encodes the conditions of a ranking proof as queries for a violating state or step.

A condition is named after the way in which it fails, and its query describes that failure: "unsat"
proves it. The liveness line holds if all of these are ruled out:

    undefined, negative  an expression has no value, or a number in the rank is below 0
    uncovered            the wait for the goal begins, but the user's `while` expression, which is
                         to hold throughout the wait, is false
    dropped              after a step, a pending goal is neither pending nor reached
    raised               part j + 1 is the first that a step changes and does not fall, while no
                         level up to j is due
    stuck                the goal is pending and false, and no level is due

For in a fair run that waits forever, the parts then come to rest one by one, until no level is due.
`core/model/rank.py` has the full argument. A pair enters `reliable` if either of these is ruled
out:

    disabled             a step keeps the parts of the level, but ends the help of an instance
    in vain              (strong fairness only) an instance helps in one state, but has a useless
                         step in another where these parts are the same

`kept`, a step that leaves the whole rank unchanged, is allowed; ruling it out only saves queries.

`ranking.reached` is the goal, except in `eventually always p`. There it is false, since a state
with `p` does not end the wait. "stuck" tests the goal itself: nothing need be due while `p` holds.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cache, cached_property
from itertools import islice, product
from typing import TypeAlias, assert_never

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model.model import Action, Invariant
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.rank import Ranking, RankObligation, Reliable
from modelcheck.core.model.stuttering import may_change_history
from modelcheck.core.model.terms import Not, Term
from modelcheck.core.results.query_subject import RankCondition
from modelcheck.engines.solver.formulas.algebra import (
    Expr,
    both,
    either,
    every,
    exists,
    for_all,
    implied,
    negated,
    some,
)
from modelcheck.engines.solver.formulas.choices import accepted, alternatives, bind_lets
from modelcheck.engines.solver.formulas.handles import defining_handles
from modelcheck.engines.solver.formulas.renaming import renamed_expr
from modelcheck.engines.solver.formulas.stuttering import stutters
from modelcheck.engines.solver.formulas.symbols import Sym, Unsupported, same
from modelcheck.engines.solver.formulas.system import System, Transition, equals
from modelcheck.engines.solver.formulas.unknowns import unknown
from modelcheck.engines.solver.instances import allowed_state
from modelcheck.engines.solver.query import Query, build_query
from modelcheck.support.lazy_attrs import frozen

State: TypeAlias = Sequence[Sym]

_MOST_GUESSES = 4
"""The most choices of a fair step's arguments that a query spells out for the solver."""


@frozen(eq=False)
class _Change:
    """Formulas for the change of the ranking function from one state to another.

    kept, lowered  for each level: whether the parts up to it stay as they are, or decrease
    raised         for each part: whether it is the first that changes, and does not decrease
    """

    kept: Sequence[Expr]
    lowered: Sequence[Expr]
    raised: Sequence[Expr]


@frozen(eq=False)
class _Fair:
    """A step of a fair action, with variables that a quantifier may bind.

    instance  its arguments after `per`
    helps     for each level: in a result of `_fair_steps`, whether this one step would reach the
              goal or lower the level's parts. In a result of `_helping`, whether it is also taken
              and does not stutter, and its whole fairness instance helps
    """

    step: Transition
    instance: tuple[Sym, ...]
    helps: Sequence[Expr]


class Conditions:
    """Builds the solver queries for the conditions of one ranking function.

    The queries cover every choice of the names that the liveness line binds.

    The encoding of steps may miss a runtime error, and so allow a step that is not taken. The proof
    may count on such a step all the same, since it also shows that no reachable step has an error.

    system    encodes the states, and the one step that violates a condition. The arguments of that
              step are constants, which the solver picks
    possible  encodes fair steps. Their arguments are variables, so that a formula can speak of
              some or of all steps of an action
    certain   encodes the rank, the goal and the like. It misses no runtime error, so an expression
              is true only where it is defined
    state     the symbolic state from which all queries start
    lowering  the actions of which every step is proved to reach the goal or lower the rank.
              `Prover` sets it, having ruled out "kept" and "raised" with `reliable` still empty

    `start` has the assertions that all queries share, and `pending` says that the goal is pending
    in `state`.
    """

    def __init__(self, proof: Proof, ranking: Ranking, assumed: Sequence[Invariant]) -> None:
        self.proof = proof
        self.ranking = ranking
        self.assumed = assumed
        self.system = System(proof.model, strict=False)
        self.certain = System(proof.model, strict=True, space=self.system.space, binds=True)
        self.possible = System(proof.model, strict=False, space=self.system.space, binds=True)
        self.actions = {action.name: action for action in proof.model.actions}
        self.state = tuple(self.system.state("s"))
        self.names: dict[str, Sym] = {}
        self.lowering: set[str] = set()
        self.helping = cache(self._helping)
        self.steps = cache(self._steps)
        with defining_handles(self.system.space.sets):
            self.start = [*self._allowed(self.state), *self._chosen()]
            # The axioms and the parameters' ranges. Entry 0, the state's types, is there already.
            self.start += allowed_state(self.system, proof, self.state)[1:]
            self.pending = self._holds(ranking.pending, self.state)

    def query(
        self, condition: RankObligation, reliable: Reliable, *, without_errors: bool = False
    ) -> Query | None:
        """Build the query for a violation of the condition. Raises Unsupported.

        without_errors  ask only for states in which no fair step has a runtime error

        Return None if the condition holds trivially.
        """
        with defining_handles(self.system.space.sets):
            fails = self._fails(condition, reliable)
            if any(formula is False for formula in fails):
                return None
            if without_errors:
                fails += self._no_fair_step_fails(self.state)
                if condition.kind in ("disabled", "in vain"):
                    fails += self._no_fair_step_fails(self._other[0])
        assertions = [*self.start, *fails, *self.system.space.facts()]
        subject = RankCondition(condition)
        return build_query(subject, self.ranking.name, self.ranking.conjunct, assertions)

    def _fails(self, condition: RankObligation, reliable: Reliable) -> list[Expr]:
        """Return formulas whose conjunction says that the condition is violated."""
        match condition.kind:
            case "undefined" | "negative" | "uncovered":
                # A demand says that `given` implies `wanted`: in all states, or the initial ones.
                demand = self.ranking.demands[condition.demand]
                initial = self.system.initial(self.state)[0] if demand.initial else True
                wanted = self._holds(demand.wanted, self.state)
                return [initial, self._holds(demand.given, self.state), negated(wanted)]
            case "dropped":
                return self._some_step(condition, lambda step: self._drops(step.after))
            case "raised":
                return self._some_step(condition, lambda step: self._raises(step.after, reliable))
            case "stuck":
                false = self._holds(Not(self.ranking.obligation.goal), self.state)
                return [self.pending, false, negated(self._due(reliable))]
            case "disabled":
                return self._disabled(condition)
            case "in vain":
                return self._in_vain(condition)
            case "kept":
                return self._some_step(condition, lambda step: self._keeps(step.after))
            case _:
                assert_never(condition.kind)

    # --- states ---

    def _allowed(self, state: State) -> list[Expr]:
        """Return the formula that the state fits its types, then one for each assumed invariant."""
        invariants = (
            self.system.holds(invariant.parts, state, assumed=True) for invariant in self.assumed
        )
        return [self.system.typed(state), *invariants]

    def _chosen(self) -> Iterator[Expr]:
        """Yield the constraints that put the names of the line's `forall` in their domains."""
        frame = self.certain.frame(self.state)
        for binder in self.ranking.obligation.binders:
            if not (options := alternatives(binder, frame)):
                raise Unsupported("a `forall` over an empty domain")
            value = unknown(binder.type, f"chosen.{binder.name}")
            yield some(both(option.condition, same(value, option.value)) for option in options)
            frame.names[binder.name] = value
            yield accepted(binder, frame)
            bind_lets(binder, frame)
        # Other instances with an error are rejected.
        if frame.reach.failed and variables_read(self.ranking.obligation.binders):
            raise Unsupported("a `forall` that may be undefined for a set or map of any size")
        self.names = frame.names

    @cached_property
    def _other(self) -> tuple[tuple[Sym, ...], Expr]:
        """A second state with equal parameters, and the formula that its goal is pending.

        The formula also requires the state to satisfy its types and the assumed invariants.
        """
        fresh = enumerate(self.system.state("t"))
        # The `fixed` variables stand for parameters that are sets or maps.
        other = tuple(self.state[i] if i in self.proof.fixed else value for i, value in fresh)
        return other, both(*self._allowed(other), self._holds(self.ranking.pending, other))

    def _holds(
        self, term: Term, state: State, after: State | None = None, bound: Sequence[Expr] = ()
    ) -> Expr:
        """Build the formula that the expression is defined and true.

        bound  the variables that the states depend on, and that a quantifier will bind
        """
        frame = self.certain.frame(state, after).inside(dict(self.names))
        frame.reach.bound += bound
        return self.certain.lines((term,), frame)

    def _change(self, state: State, after: State, bound: Sequence[Expr] = ()) -> _Change:
        """Compare the rank in two states. Level 0 has no parts, so it is kept and never lowered."""
        kept: list[Expr] = [True]
        lowered: list[Expr] = [False]
        raised: list[Expr] = []
        for terms in self.ranking.changes:
            no_increase, no_decrease = (self._holds(term, state, after, bound) for term in terms)
            raised.append(both(kept[-1], negated(no_increase)))
            lowered.append(either(lowered[-1], both(kept[-1], no_increase, negated(no_decrease))))
            kept.append(both(kept[-1], no_increase, no_decrease))
        return _Change(kept, lowered, raised)

    # --- any step ---

    def _steps(self, action: str | None) -> list[Transition]:
        assert action is not None
        steps = self.system.steps_of(self.actions[action], self.state)
        return [step for step in steps if step.taken is not False]

    def _some_step(
        self, condition: RankObligation, fails: Callable[[Transition], Expr]
    ) -> list[Expr]:
        """Say that the goal is pending, and that `fails` holds of a step of the action."""
        failing = ((step, fails(step)) for step in self.steps(condition.action))
        cases = (
            # The proved invariants hold after the step too; `[1:]` leaves out the types.
            both(step.taken, wrong, *self._allowed(step.after)[1:])
            for step, wrong in failing
            if wrong is not False
        )
        return [self.pending, some(cases)]

    def _drops(self, after: State) -> Expr:
        """Say that after a step the goal is neither reached nor pending."""
        reached, pending = (
            self._holds(term, after) for term in (self.ranking.reached, self.ranking.pending)
        )
        return both(negated(reached), negated(pending))

    def _keeps(self, after: State) -> Expr:
        """Say that a step leaves the whole rank unchanged, and the goal pending."""
        kept = self._change(self.state, after).kept[-1]
        return both(kept, self._holds(self.ranking.pending, after))

    def _raises(self, after: State, reliable: Reliable) -> Expr:
        """Say that the first part to change does not fall, although no level before it is due."""

        def is_due_before(part: int) -> Expr:
            return self._due([(fair, level) for fair, level in reliable if level <= part])

        cases = (
            both(raised, negated(is_due_before(part)))
            for part, raised in enumerate(self._change(self.state, after).raised)
        )
        return both(some(cases), self._holds(self.ranking.pending, after))

    # --- fair steps ---

    def _no_fair_step_fails(self, state: State) -> Iterator[Expr]:
        """Yield, for each step of a fair action, that it is taken if it is enabled."""
        for action in self.actions.values():
            if action.fairness is not None:
                for step in self.possible.steps_of(action, state):
                    yield for_all(step.variables, implied(step.enabled, step.taken))

    def _fair_steps(self, system: System, fair: str, state: State) -> Iterator[_Fair]:
        """Yield the steps of a fair action, and of those that share its fairness.

        Here `helps` is about the single step, and does not say that it is taken.
        """
        for action in map(self.actions.__getitem__, self.actions[fair].fair_with):
            assert action.fairness is not None
            for step in system.steps_of(action, state):
                if step.taken is not False:
                    reached = self._holds(self.ranking.reached, step.after, None, step.variables)
                    lowered = self._change(state, step.after, step.variables).lowered
                    instance = tuple(step.arguments[i] for i in action.fairness.per)
                    yield _Fair(
                        step, instance, [either(reached, is_lowered) for is_lowered in lowered]
                    )

    def _helping(self, fair: str, later: bool) -> list[_Fair]:
        """List the steps of a fair action from the first state, or if `later` from the second.

        Their `helps` state that the whole fairness instance helps. A stuttering step does not help.
        """
        state = self._other[0] if later else self.state
        rivals = []
        if not _is_one_step(self.actions[fair]):
            rivals = list(self._fair_steps(self.possible, fair, state))
        found = []
        for fair_step in self._fair_steps(self.possible, fair, state):
            forced = both(fair_step.step.taken, self._can_be_forced(fair_step.step, state))
            helps = [
                both(forced, good, self._all_help(fair_step, rivals, level, state))
                for level, good in enumerate(fair_step.helps)
            ]
            found.append(_Fair(fair_step.step, fair_step.instance, helps))
        return found

    def _can_be_forced(self, step: Transition, state: State) -> Expr:
        """Build the formula that a step which makes progress is not a stuttering step."""
        variables = variables_read((self.ranking.parts, self.ranking.reached))
        if not any(variable.ghost or variable.ghost_locals for variable in variables):
            return True  # it has changed an ordinary variable, so the solver is spared a formula
        return negated(self._stutters(step, state))

    def _stutters(self, step: Transition, state: State) -> Expr:
        """Build the formula that a step of a fair action does not count for its fairness."""
        assert step.action.fairness is not None
        # Any step satisfies a `fair process`, even one that changes only ghosts.
        if step.action.fairness.counts_stuttering:
            return False
        return stutters(self.proof.model, step.after, state)

    def _surely_stutters(self, step: Transition, state: State) -> Expr:
        """Like `_stutters`, but false if the step may record a call or return of an operation.

        The states of a proof lack that history, so they cannot show that it is unchanged.
        """
        return False if may_change_history(step.action) else self._stutters(step, state)

    def _all_help(self, one: _Fair, steps: Sequence[_Fair], level: int, state: State) -> Expr:
        """Build the formula that every step of the fairness instance of `one` helps or stutters."""
        return every(
            for_all(
                rival.step.variables,
                implied(
                    both(alike, rival.step.taken),
                    either(rival.helps[level], self._surely_stutters(rival.step, state)),
                ),
            )
            for rival in steps
            if (alike := equals(one.instance, rival.instance)) is not False
        )

    def _due(self, reliable: Sequence[tuple[str, int]]) -> Expr:
        """Say that an instance of one of these fair actions helps at its level."""
        return some(
            exists(fair_step.step.variables, case)
            for fair, level in reliable
            for fair_step in self.helping(fair, later=False)
            for case in self._with_guesses(fair_step.step, self._helps(fair_step, level))
        )

    def _with_guesses(self, step: Transition, helps: Expr) -> Iterator[Expr]:
        """Yield the formula that a step helps, then special cases of it with guessed arguments.

        The cases add nothing to its meaning. But the solver does not find an argument that is only
        compared, such as the `id` of `when id >= counter.next`. The guesses for an argument are
        the variables of its type outside `each`.
        """
        yield helps
        singles = [
            variable for variable in self.proof.model.variables if variable.owner.key is None
        ]
        guesses = []
        for binder, argument in zip(step.action.binders, step.arguments, strict=True):
            values = [
                self.state[variable.position]
                for variable in singles
                if variable.type == binder.type
            ]
            if values and any(argument is variable for variable in step.variables):
                guesses.append([(argument, value) for value in values])
        for guess in islice(product(*guesses), _MOST_GUESSES if guesses else 0):
            yield renamed_expr(helps, list(guess))

    def _helps(self, fair: _Fair, level: int) -> Expr:
        """Return `fair.helps[level]`, or a simpler formula that is equal in reachable states."""
        step = fair.step
        # If every step of these actions makes progress, no quantifier over the other steps of the
        # instance is needed.
        if level == len(self.ranking.parts) and self.lowering.issuperset(step.action.fair_with):
            return both(step.enabled, self._can_be_forced(step, self.state))
        return fair.helps[level]

    def _disabled(self, condition: RankObligation) -> list[Expr]:
        """Say that an instance helps before a step that keeps the level, but not after it."""
        assert condition.fair is not None
        # The negation of (1) in `core/model/rank.py`: an instance helps, a step keeps the goal
        # pending and the rank unchanged up to the level, and then the instance no longer helps. All
        # actions use the same second state, so `later` is encoded only once.
        after, pending = self._other
        level = condition.level
        later = self.helping(condition.fair, later=True)

        def goes_on(one: _Fair) -> Expr:
            # It must be the same instance: weak fairness forces nothing if instances take turns at
            # being enabled. Arguments that are not listed after `per` may change.
            return some(
                exists(
                    later_step.step.variables,
                    both(equals(one.instance, later_step.instance), later_step.helps[level]),
                )
                for later_step in later
            )

        helping = self.helping(condition.fair, later=False)
        ends = some(
            both(fair_step.helps[level], negated(goes_on(fair_step))) for fair_step in helping
        )
        steps = some(both(s.taken, equals(s.after, after)) for s in self.steps(condition.action))
        return [self.pending, steps, pending, self._change(self.state, after).kept[level], ends]

    def _in_vain(self, condition: RankObligation) -> list[Expr]:
        """Say that an instance helps here, but has a step that does not help in another state.

        The goal is pending in both states, and the parts of the level are equal.
        """
        assert condition.fair is not None
        other, pending = self._other
        level = condition.level
        steps = list(self._fair_steps(self.possible, condition.fair, other))
        in_vain = some(
            both(fair_step.helps[level], negated(self._all_help(fair_step, steps, level, other)))
            for fair_step in self.helping(condition.fair, later=False)
        )
        return [self.pending, pending, self._change(self.state, other).kept[level], in_vain]


def _is_one_step(action: Action) -> bool:
    """Return true if each fairness instance of the action has at most one step in a state."""
    assert action.fairness is not None
    return len(action.fair_with) == 1 and len(set(action.fairness.per)) == len(action.binders)
