"""Replays a counterexample of the solver in the reference engine.

The two must agree on every step and on what the last one breaks. Otherwise we have a bug.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from typing import Any

from attrs import evolve

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Invariant, Property, StepProperty
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Proof
from modelcheck.core.model.values import State
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.proof import Counterexample, Reach
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.safety import step_frame
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.engines.solver.counterexample import Example


class Disagreement(AssertionError):
    """Raised when the solver and an explicit engine disagree, which is a bug in modelcheck."""


def replayed(proof: Proof, example: Example) -> Counterexample:
    """Replay the solver's example, and return it as a counterexample. Raises Disagreement."""
    semantics = Semantics(example.proof.model)
    pairs = pairwise(example.states)
    steps = tuple(_step_between(semantics, before, after).step for before, after in pairs)
    start = Counterexample(
        proof.shown(dict(example.sizes)),
        example.proof.model,
        Trace(example.states, steps),
        example.name,
        example.conjunct,
        initial=example.initial,
        reach=Reach.REACHABLE if example.initial else Reach.UNKNOWN,
    )
    is_error = example.name == NO_RUNTIME_ERRORS.name
    if is_error and example.action is None:
        return _with_failing_init(start, semantics)
    if example.initial and (example.states[0], None) not in semantics.initial_states():
        raise Disagreement("a state is initial for the solver only")
    if is_error:
        return _with_failing_step(start, semantics, example)
    return _with_violation(start, semantics, example)


def _with_violation(
    start: Counterexample, semantics: Semantics, example: Example
) -> Counterexample:
    trace = start.trace
    last = None
    if example.action is not None:
        last = _last_step(semantics, example)
        assert last.after is not None
        trace = Trace((*trace.states, last.after), (*trace.steps, last.step))
    prop = semantics.model.property(example.name)
    conjunct = first_false_conjunct(semantics, prop, trace.states, last)
    if conjunct is None or conjunct > example.conjunct:
        raise Disagreement(f"`{example.name}` is violated for the solver only")
    return evolve(start, trace=trace)


def _with_failing_init(start: Counterexample, semantics: Semantics) -> Counterexample:
    for state, failure in semantics.initial_states():
        if failure is not None and not failure.exceeds_inferred_bound:
            return _with_failure(start, Trace((state,), ()), failure)
    raise Disagreement("`init` has a runtime error for the solver only")


def _with_failing_step(
    start: Counterexample, semantics: Semantics, example: Example
) -> Counterexample:
    for instance in semantics.successors(example.states[-1]):
        failure = instance.failure
        if (
            instance.action.name != example.action
            or failure is None
            or failure.exceeds_inferred_bound
        ):
            continue
        trace = start.trace
        if instance.enabled:  # otherwise the error is in a guard, and there is no step to show
            trace = Trace(trace.states, (*trace.steps, instance.step))
        call = instance.action.call(instance.arguments)
        return evolve(_with_failure(start, trace, failure), action=call)
    raise Disagreement(f"`{example.action}` has a runtime error for the solver only")


def _with_failure(start: Counterexample, trace: Trace, failure: Failure) -> Counterexample:
    kind = failure.kind
    steps = len(trace.steps)
    result = PropertyResult(kind, kind, Verdict.FAILS, steps, trace, failure=failure)
    return evolve(start, trace=trace, result=result)


def _step_between(semantics: Semantics, before: State, after: State) -> ActionInstance:
    for instance in semantics.successors(before):
        if instance.after == after:
            return instance
    raise Disagreement("a step is possible for the solver only")


def _last_step(semantics: Semantics, example: Example) -> ActionInstance:
    for instance in semantics.successors(example.states[-1]):
        if instance.action.name == example.action and instance.arguments == example.arguments:
            if instance.after == example.after:
                return instance
            raise Disagreement(f"`{example.action}` leads to a different state for the solver")
    raise Disagreement(f"`{example.action}` is possible for the solver only")


def first_false_conjunct(
    semantics: Semantics, prop: Property, states: Sequence[State], last: ActionInstance | None
) -> int | None:
    """Return the index of the first conjunct that fails in the last state or step, if any."""
    assert isinstance(prop, Invariant | StepProperty)
    frames = [Frame(states[-1], {})]
    if isinstance(prop, StepProperty):
        assert last is not None
        edge: Any = last  # it has the arguments and the result that a frame asks for
        own = prop.events_of(last.action.name)
        frames = [step_frame(states[-2], edge, states[-1], event) for event in own]
    for index, part in enumerate(prop.parts):
        try:
            if not all(map(semantics.evaluators.of(part), frames)):
                return index
        except Failed as failed:
            return None if failed.failure.leaves_window else index
    return None
