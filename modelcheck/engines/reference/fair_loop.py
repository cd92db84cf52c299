"""Verifies the fairness of a livelock's loop, using only its trace.

The enabled instances of fair actions are recomputed in each state of the loop, so that nothing
depends on the engine that found it. A loop that starves an instance is not a counterexample: it
reveals a bug in that engine, and raises UnfairLoop.
"""

from __future__ import annotations

from typing import TypeAlias

from modelcheck.core.model.model import Action, Model, fair_number
from modelcheck.core.model.stuttering import counts_for_fairness
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.trace import LoopFairness, Trace
from modelcheck.engines.reference.semantics import Semantics

_Key: TypeAlias = tuple[int, tuple[Value, ...]]
"""A fairness instance: the action's index, and values for the parameters it is fair for."""


class UnfairLoop(AssertionError):
    """Raised when a livelock's loop starves a fair action, or has a step of a finite fault."""


def loop_fairness(semantics: Semantics, trace: Trace) -> tuple[LoopFairness, ...]:
    """Return the evidence that a trace's loop is fair to each action instance enabled on it.

    Cost: all steps from every state of the loop, in the reference engine. Raises UnfairLoop.
    """
    assert trace.loop is not None, "the trace of a livelock has a loop"
    if finite := [step.action.name for step in trace.steps[trace.loop :] if step.action.is_finite]:
        raise UnfairLoop(f"the loop repeats the finite fault `{finite[0]}`")
    actions = semantics.model.actions
    loop = range(trace.loop, max(trace.loop + 1, len(trace.states) - 1))
    enabled = [_enabled(semantics, trace.states[number]) for number in loop]
    taken = _taken(semantics.model, trace)
    evidence = []
    for key in sorted(frozenset[_Key]().union(*enabled)):
        number, arguments = key
        action = actions[number]
        disabled_in = [state for state, keys in zip(loop, enabled, strict=True) if key not in keys]
        assert action.fairness is not None
        if key in taken:
            evidence.append(LoopFairness(action, arguments, taken[key], None))
        elif disabled_in and not action.fairness.strong:
            evidence.append(LoopFairness(action, arguments, None, disabled_in[0]))
        else:
            raise UnfairLoop(f"the loop is unfair to `{action.name}` with {arguments}")
    return tuple(evidence)


def _enabled(semantics: Semantics, state: State) -> frozenset[_Key]:
    """Return the fairness instances that are enabled in the state."""
    return frozenset(
        _key(semantics.model, instance.action, instance.arguments)
        for instance in semantics.successors(state)
        if instance.after is not None
        and counts_for_fairness(semantics.model, instance.action, state, instance.after)
    )


def _taken(model: Model, trace: Trace) -> dict[_Key, int]:
    """Map each fairness instance that the loop takes to the first step that takes it."""
    taken: dict[_Key, int] = {}
    assert trace.loop is not None
    for number in range(trace.loop, len(trace.steps)):
        step = trace.steps[number]
        if counts_for_fairness(model, step.action, trace.states[number], trace.states[number + 1]):
            taken.setdefault(_key(model, step.action, step.arguments), number + 1)
    return taken


def _key(model: Model, action: Action, arguments: tuple[Value, ...]) -> _Key:
    assert action.fairness is not None
    return fair_number(model.actions, action), tuple(arguments[at] for at in action.fairness.per)
