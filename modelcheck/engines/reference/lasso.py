"""Checks whether one given lasso violates a liveness property, without regard to fairness."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from modelcheck.core.interpreter.choices import choices
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.model import Liveness, Obligation
from modelcheck.core.model.values import Binding, Value
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.semantics import Semantics


def lasso_violates(
    semantics: Semantics, trace: Trace, liveness: Liveness
) -> tuple[Obligation, Binding] | None:
    """Return the first of the `lasso_violations`; None if no line is violated."""
    return next(lasso_violations(semantics, trace, liveness), None)


def lasso_violations(
    semantics: Semantics, trace: Trace, liveness: Liveness
) -> Iterator[tuple[Obligation, Binding]]:
    """Yield each line of the property that the run violates if it repeats its loop for ever.

    The line comes with the values of its `forall` variables. One that is undefined in a state of
    the trace does not count.
    Cost: each line is evaluated in each state, for each choice of its `forall` variables.
    """
    for obligation in liveness.obligations:
        frame = Frame((), {})
        for _ in choices(obligation.binders, semantics.evaluators.of)(frame):
            with suppress(Failed):
                if _violates(semantics, trace, obligation, frame.names):
                    binding = tuple(
                        (b.name, b.type, frame.names[b.name]) for b in obligation.binders
                    )
                    yield obligation, binding


def _meets(semantics: Semantics, trace: Trace, line: Obligation, names: dict[str, Value]) -> bool:
    frame = Frame((), dict(names))
    chosen = choices(line.binders, semantics.evaluators.of)(frame)
    return not any(_violates(semantics, trace, line, frame.names) for _ in chosen)


def _violates(
    semantics: Semantics, trace: Trace, obligation: Obligation, names: dict[str, Value]
) -> bool:
    assert trace.loop is not None, "a lasso has a loop"
    if not all(_meets(semantics, trace, line, names) for line in obligation.on_loop):
        return False
    if obligation.unstable is not None:
        return True
    goal = [semantics.evaluate(obligation.goal, state, names) for state in trace.states]
    if obligation.kind == "eventually always":
        premise = obligation.premise
        triggers = (premise is None or semantics.evaluate(premise, s, names) for s in trace.states)
        return any(triggers) and not all(goal[trace.loop :])
    if obligation.kind == "always eventually":
        return not any(goal[trace.loop :])
    if obligation.premise is None:
        return not any(goal)
    # From inside the loop, the run also comes back to the loop's earlier states.
    return any(
        semantics.evaluate(obligation.premise, state, names)
        and not any(goal[min(number, trace.loop) :])
        for number, state in enumerate(trace.states)
    )
