"""The states and steps that a trace may lead to."""

from __future__ import annotations

from attrs import Factory

from modelcheck.core.model.failure import Failure
from modelcheck.core.results.graph import Edge
from modelcheck.core.results.reasons import Reason
from modelcheck.support.lazy_attrs import define, frozen


@frozen(eq=False)
class TraceTarget:
    """The end point of a trace: a state of the graph, or a step from that state.

    step     the step with which a trace ends; None where it ends in the state
    failure  the runtime error that occurs there, if any
    reason   what the trace does not show: where the error happened, or why a refinement fails
    """

    state: int
    step: Edge | None = None
    failure: Failure | None = None
    reason: Reason | None = None


@define(eq=False)
class Targets:
    """A collection of trace targets that keeps only those nearest to the initial states.

    All of them are `steps` steps away.
    """

    steps: int | None = None
    nearest: list[TraceTarget] = Factory(list)

    def add(self, depth: int, target: TraceTarget) -> None:
        """Add a trace target whose state is at `depth`, unless a nearer one is known."""
        steps = depth if target.step is None else depth + 1
        if self.steps is None or steps < self.steps:
            self.steps = steps
            self.nearest = []
        if steps == self.steps:
            self.nearest.append(target)

    def __bool__(self) -> bool:
        return bool(self.nearest)
