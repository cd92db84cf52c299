"""Leaves out the needless steps of a run to a violation or a goal, with the reference engine.

`engines/native/simulation/` shrinks far longer runs. But it must compile the model once more, which
takes longer than all of this does for the few dozen steps of a walk.
"""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.core.model.values import State
from modelcheck.core.results.trace import Step, Trace
from modelcheck.engines.reference.confirm import checked_at_end
from modelcheck.engines.reference.replay import instance_of
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.support.stopping import poll

_MOST_STEPS = 40_000
"""The steps that the interpreter takes for one run, in a few seconds."""


def shrunk(semantics: Semantics, trace: Trace, name: str) -> list[State]:
    """Return the states of a run with few of a trace's steps that ends as the trace does.

    name  the property, `deadlock` or kind of runtime error that shows at its end
    """
    shrinker = _Shrinker(semantics, trace, name)
    # A bug often needs no step of some action, although no single one can be left out.
    for action in sorted({step.action.name for step in trace.steps}):
        shrinker.attempt(0, [step for step in shrinker.steps if step.action.name != action])
    length = None
    while length != (length := len(shrinker.steps)):
        for width in (4, 2, 1):
            for at in reversed(range(length)):
                if at < len(shrinker.steps):
                    shrinker.attempt(at, shrinker.steps[at + width :])
    return shrinker.states


class _Shrinker:
    """The shortest run so far. As in a `Trace`, a last step with an error has no state after it."""

    def __init__(self, semantics: Semantics, trace: Trace, name: str) -> None:
        self.states, self.steps = list(trace.states), list(trace.steps)
        self._name = name
        self._is_property = (prop := semantics.model.find_property(name)) is not None
        model = semantics.model if prop is None else evolve(semantics.model, properties=(prop,))
        self._semantics = Semantics(model, semantics.evaluators)
        self._left = _MOST_STEPS

    def attempt(self, kept: int, later: Sequence[Step]) -> None:
        """Try the first steps of the run, and then those of some others that are enabled."""
        self._left -= len(later) + 1
        if self._left < 0:
            return
        poll()
        semantics = self._semantics
        states, steps = self.states[: kept + 1], self.steps[:kept]
        last: ActionInstance | None = None
        for step in later:
            if len(states) == len(steps) or not semantics.is_within_constraint(states[-1]):
                break
            if (taken := instance_of(semantics, states[-1], step)) is not None:
                last = taken
                steps.append(step)
                states += [] if taken.after is None else [taken.after]
        end = checked_at_end(semantics, states, last, expand=not self._is_property)
        if end.is_found(self._name):
            self.states, self.steps = states, steps
