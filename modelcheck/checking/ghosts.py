"""Searches a check without its unread ghosts, and computes their values along the traces.

A ghost variable only records what happens. It is *unread* if no verdict can depend on it. Storing
it would then only tell apart states that behave alike.
"""

from __future__ import annotations

from collections.abc import Callable

from attrs import evolve

from modelcheck.analysis.unread_ghosts import UnreadGhosts
from modelcheck.model.model import Check, Model
from modelcheck.model.stopping import OutOfTime
from modelcheck.model.values import State, cardinality
from modelcheck.reference.replay import instance_of
from modelcheck.reference.semantics import Semantics
from modelcheck.results.outcome import Outcome, PropertyResult
from modelcheck.results.reasons import NoTimeForTrace
from modelcheck.results.trace import Step, Trace


def without_storing(
    ghosts: UnreadGhosts, check: Check, search: Callable[[Check], Outcome]
) -> Outcome:
    """Run `search` on a check without its unread ghosts, and return an outcome of the whole check.

    The counts are those of the smaller model. The traces are runs of the whole model, except that
    the last state of a lasso may differ in these ghosts from the state that it returns to.
    """
    if not ghosts.positions:
        return search(check)
    outcome = search(evolve(check, model=ghosts.removed_from(check.model)))
    results = (_completed(ghosts, check.model, each) for each in outcome.results)
    return evolve(outcome, check=check, results=tuple(results))


def _completed(ghosts: UnreadGhosts, model: Model, result: PropertyResult) -> PropertyResult:
    if result.trace is None:
        return result
    try:
        return evolve(result, trace=_with_ghosts(ghosts, model, result.trace))
    except OutOfTime:  # the verdict stands
        return evolve(result, trace=None, failure=None, reason=NoTimeForTrace())


def _with_ghosts(ghosts: UnreadGhosts, model: Model, trace: Trace) -> Trace:
    """Take the steps of a trace again in the whole model. Raises OutOfTime."""
    semantics = Semantics(model)
    first = list(trace.states[0])
    for position in ghosts.positions:
        written = model.initial[position].value
        key = model.variables[position].owner.key
        assert written is not None
        value = semantics.evaluate(written, ())
        first[position] = value if key is None else (value,) * cardinality(key)
    states: list[State] = [tuple(first)]
    steps = []
    for step in trace.steps:
        taken = instance_of(semantics, states[-1], step)
        assert taken is not None, "no guard reads an unread ghost"
        # The process of a step may be the owner of the first variable that it writes.
        steps.append(Step(taken.action, step.arguments, taken.process, step.result))
        if len(states) < len(trace.states):
            assert taken.after is not None, "the update of an unread ghost cannot fail"
            states.append(taken.after)
    return evolve(trace, states=tuple(states), steps=tuple(steps))
