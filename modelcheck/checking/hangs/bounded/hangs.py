"""Turns the real states of a fair part into a violation that the reference engine has confirmed."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

from attrs import evolve

from modelcheck.checking.hangs.bounded.instance import RaisedInstance
from modelcheck.checking.hangs.limit_marks import marked_in
from modelcheck.checking.hangs.recovery.misses import proved_round
from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model.model import Check, Liveness, Model, fair_number
from modelcheck.core.model.stuttering import counts_for_fairness
from modelcheck.core.model.values import State
from modelcheck.core.results.graph import NOT_TAKEN
from modelcheck.core.results.lasso import FairInstance, Taken, Where, fair_loop
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.trace import Step, Trace
from modelcheck.engines.native.bounded.claims import BoundedClaim
from modelcheck.engines.reference.blocked import Goal, point_of_no_return, predicate
from modelcheck.engines.reference.confirm import confirmed
from modelcheck.engines.reference.lasso import lasso_violates
from modelcheck.engines.reference.replay import instance_of, replay_loop
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import poll, polling

_MOST_ROUNDS = 3
"""Of a loop, after which the ghosts that the search has left out may have stopped changing."""


def run_through(model: Model, states: Sequence[State]) -> Trace:
    """Return a run with these states, which takes an action wherever a fault would do too."""
    semantics = Semantics(model)
    steps = []
    for before, after in polling(pairwise(states)):
        fitting = (step for step in semantics.successors(before) if step.after == after)
        steps.append(min(fitting, key=lambda step: step.action.fault).step)
    return Trace(tuple(states), tuple(steps))


def lasso_in(
    instance: RaisedInstance, claim: BoundedClaim, stem: Sequence[State], part: Sequence[State]
) -> Trace:
    """Return a run of `instance.searched` along a stem, and then round a fair loop in the part."""
    graph = _Part(instance.searched, part)

    def in_part(holds: Goal) -> Where:
        return lambda number: holds(part[number])

    conditions = (instance.claims.predicates[number] for number in claim.somewhere)
    visits = [
        in_part(predicate(c.invariant.parts, {name: v for name, (_, v) in c.names.items()}))
        for c in conditions
    ]
    edges = fair_loop(graph, lambda number: number != NOT_TAKEN, part.index(stem[-1]), visits)
    actions, start = instance.searched.actions, run_through(instance.searched, stem)
    steps = (Step(actions[e.action], e.arguments, e.process, e.result) for e in edges)
    states = (*stem, *(part[edge.target] for edge in edges))
    lasso = Trace(states, (*start.steps, *steps), len(start.steps))
    confirmed(instance.searched, _result(claim, instance.searched, lasso))
    return lasso


def violation(
    check: Check, instance: RaisedInstance, claim: BoundedClaim, lasso: Trace
) -> PropertyResult | None:
    """Return the result for such a lasso; None if no model that a report can show has it."""
    low = evolve(instance.low, inferred=())
    own = _in_model(low, _first_state(instance, lasso.states[0]), lasso)
    goal = low.property(claim.name)
    assert isinstance(goal, Liveness)
    if own is not None and lasso_violates(Semantics(low), own, goal):
        result = confirmed(low, _result(claim, low, own))
        return _blocked(low, result) or result
    result, bound = _result(claim, instance.searched, lasso), claim.bound
    model = instance.searched
    return proved_round(check, result, bound.line, bound.binding, model, lasso, Deadline())


def _blocked(model: Model, lasso: PropertyResult) -> PropertyResult | None:
    """Cut a lasso at a state from which no action leads to the goal, whatever the limits."""
    run = lasso.trace
    # The search for that state leaves out the steps that change only ghosts.
    if any(v.ghost or v.ghost_locals for v in variables_read(lasso.part)):
        return None
    if run is None or (end := point_of_no_return(model, lasso)) is None:
        return None
    trace = Trace(run.states[: end.step + 1], run.steps[: end.step], end.step)
    blocked = evolve(lasso, verdict=Verdict.BLOCKS, steps=end.step, trace=trace, loop_fairness=())
    return blocked if marked_in(model, blocked).at_limit is None else None


def _result(claim: BoundedClaim, model: Model, lasso: Trace) -> PropertyResult:
    goal = model.property(claim.name)
    assert isinstance(goal, Liveness)
    # As for random runs, the verdict is `fails`: some other state may block the goal.
    return PropertyResult(
        claim.name,
        "liveness",
        Verdict.FAILS,
        steps=len(lasso.steps) - lasso.loops,
        trace=lasso,
        part=goal.obligations[claim.bound.line],
        binding=claim.bound.binding,
        shortest=False,
        covered_model=model,
    )


def _first_state(instance: RaisedInstance, raised: State) -> State:
    """Return the initial state of the check for one whose maps may have more keys."""
    own, others = (Semantics(model).initial_states() for model in (instance.low, instance.searched))
    # By condition 1, the two models have the same choices.
    return next(
        state for (state, _), (other, _) in zip(own, others, strict=True) if other == raised
    )


def _in_model(model: Model, first: State, lasso: Trace) -> Trace | None:
    """Take the steps of a lasso in the check's own model. None if a limit stops one on its loop."""
    assert lasso.loop is not None
    semantics = Semantics(model)
    actions = {action.name: action for action in model.actions}
    states, steps = [first], list[Step]()

    def take(wanted: Sequence[Step]) -> bool:
        for step in polling(wanted):
            own = evolve(step, action=actions[step.action.name])
            taken = instance_of(semantics, states[-1], own)
            if taken is None or taken.after is None:
                return False
            states.append(taken.after)
            steps.append(taken.step)
        return True

    if not take(lasso.steps[: lasso.loop]):
        return None
    for _ in range(_MOST_ROUNDS):
        start = len(steps)
        if not take(lasso.steps[lasso.loop :]):
            return None
        trace = Trace(tuple(states), tuple(steps), start)
        if replay_loop(model, trace) is None:
            lasting = [action.name for action in model.actions if not action.fault]
            is_stopped = any(semantics.limits_of(a, s) for s in states[start:] for a in lasting)
            has_error = any(i.failure for s in states[start:] for i in semantics.successors(s))
            return None if is_stopped or has_error else trace
    return None


class _Part:
    """The steps among some states, as `fair_loop` asks for them. No step is a finite fault."""

    def __init__(self, model: Model, states: Sequence[State]) -> None:
        self.instances: list[FairInstance] = []
        self._model = model
        self._semantics = Semantics(model)
        self._states = states
        self._numbers = {state: number for number, state in enumerate(states)}
        self._instances: dict[FairInstance, int] = {}
        self._steps: dict[int, list[Taken]] = {}

    def steps(self, state: int) -> Sequence[Taken]:
        """Return the steps from a state. The target of one that leaves the part is `NOT_TAKEN`."""
        if state not in self._steps:
            poll()
            self._steps[state] = self._steps_from(self._states[state])
        return self._steps[state]

    def enabled_in(self, state: int) -> frozenset[int]:
        """Return the numbers of the fairness instances that are enabled in a state."""
        return frozenset(instance for _, instance in self.steps(state) if instance is not None)

    def _steps_from(self, state: State) -> list[Taken]:
        model, found = self._model, list[Taken]()
        for number, action in enumerate(model.actions):
            for step in () if action.is_finite else self._semantics.steps_of(action.name, state):
                assert step.after is not None, "no state of a part is cut"
                instance = None
                if action.fairness and counts_for_fairness(model, action, state, step.after):
                    arguments = tuple(step.arguments[at] for at in action.fairness.per)
                    owner = fair_number(model.actions, action)
                    instance = self._number(FairInstance(owner, arguments, action.fairness.strong))
                found.append(
                    (step.edge(number, self._numbers.get(step.after, NOT_TAKEN)), instance)
                )
        return found

    def _number(self, instance: FairInstance) -> int:
        if instance not in self._instances:
            self._instances[instance] = len(self.instances)
            self.instances.append(instance)
        return self._instances[instance]
