"""Tells whether a trace still ends in the same failure when some of its values are replaced.

That a property is still false is not enough: if two updates are lost, saving one does not mend the
sum. So everything that the failure depends on must have the same value. In case of doubt the
answer is no, as it is for a trace that shows no failure.
"""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model.model import AlwaysPossible, Invariant, Liveness, StepProperty
from modelcheck.core.model.values import State
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.blocked import is_stuck, predicate
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.enabling_fault import is_violated_at_end


def is_same_failure(semantics: Semantics, trace: Trace, other: Sequence[State]) -> bool:
    """Return true if `other`, which has a state for each state of the trace, fails just as it does.

    The failure is a hang, or a violation of invariants and step properties at the end.
    """
    ends_in_error = len(trace.steps) == len(trace.states)
    # A refinement or a history can be violated by any value.
    if ends_in_error or trace.mapped or semantics.model.history is not None:
        return False
    if trace.loop is not None:
        return other[trace.loop] == other[-1] and _hangs_alike(semantics, trace, other, trace.loop)
    safety = (p for p in semantics.model.properties if isinstance(p, Invariant | StepProperty))
    if violated := [prop for prop in safety if is_violated_at_end(semantics, prop, trace)]:
        return all(_sees_the_same(prop, trace, other) for prop in violated)
    is_deadlock = _is_deadlock(semantics, trace.states[-1])
    return is_deadlock and _hangs_alike(semantics, trace, other, len(trace.steps))


def _sees_the_same(prop: Invariant | StepProperty, trace: Trace, other: Sequence[State]) -> bool:
    """Return true if a property reads the same values at the end of both runs."""
    if isinstance(prop, Invariant):
        return _agree(prop.parts, trace.states[-1], other[-1])
    # What a step returns is in neither of its states.
    pairs = zip(trace.states[-2:], other[-2:], strict=True)
    return not prop.reads_result and all(_agree(prop.parts, *pair) for pair in pairs)


def _is_deadlock(semantics: Semantics, state: State) -> bool:
    stops = semantics.model.stops
    return is_stuck(semantics, state) and not (stops and predicate([stops], {})(state))


def _hangs_alike(semantics: Semantics, trace: Trace, other: Sequence[State], first: int) -> bool:
    """Return true if the goals see the same values, and from `first` on the same steps exist."""
    model = semantics.model
    goals = tuple(p for p in model.properties if isinstance(p, Liveness | AlwaysPossible))

    def possible(state: State) -> set[object]:
        return {(step.action.name, step.arguments) for step in semantics.progress_steps(state)}

    pairs = list(zip(trace.states, other, strict=True))
    # The goal of a `~>` or an `eventually` is pending because of earlier states too.
    return (
        all(_agree(goals, *pair) for pair in pairs)
        and _agree(model.stops, *pairs[-1])
        and all(possible(ours) == possible(theirs) for ours, theirs in pairs[first:])
    )


def _agree(formula: object, one: State, other: State) -> bool:
    """Return true if two states have the same value in each variable that a formula reads."""
    return all(one[v.position] == other[v.position] for v in variables_read(formula))
