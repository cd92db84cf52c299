"""Builds the trace of a violation that a random run has met."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import field

from modelcheck.lazy_attrs import frozen
from modelcheck.model.failure import Failure
from modelcheck.native import record
from modelcheck.native.lower.events import Events
from modelcheck.native.search.stepper import Record
from modelcheck.native.simulation.replay import Replayer
from modelcheck.native.simulation.shorten import Path
from modelcheck.results.reasons import (
    IN_CONSTRAINT,
    IN_INIT,
    IN_STOPS,
    Evaluated,
    Where,
    in_property,
)
from modelcheck.results.trace import Step, Trace


@frozen(eq=False)
class RunTrace:
    """The trace of a violation found by simulation, with its runtime error and location, if any."""

    trace: Trace = field(repr=False)
    failure: Failure | None = None
    reason: Where | None = None


class TraceBuilder:
    """Converts the random walks of a simulation into traces."""

    def __init__(self, replayer: Replayer) -> None:
        self.model = replayer.model
        self.replayer = replayer
        self.events: Events = replayer.program.events

    def build_initial(self, event: int, state: bytes) -> RunTrace:
        """Build the one-state trace for a candidate initial state in which `init` is undefined."""
        seen = self.replayer.culprit(state, (record.INIT,), kind=event - self.events.initial)
        return RunTrace(Trace((self.replayer.unpack(state),), ()), seen.failure, IN_INIT)

    def path(self, walk: Sequence[tuple[int, bytes]], *, without_loops: bool = False) -> Path:
        """Convert a random walk to a path with labelled steps.

        walk  for each state, the position of the step that led to it, and the packed state
        """
        # Until they are labelled, which is slow, the steps are known by their positions.
        path = Path(tuple(state for _, state in walk), tuple((at,) for at, _ in walk[1:]))
        if without_loops:
            path = path.without_loops()
        steps = zip(path.states, path.labels, strict=False)
        return Path(path.states, tuple(self.replayer.label(state, at) for state, (at,) in steps))

    def trace(self, path: Path) -> Trace:
        """Convert a path to a trace with the same states and steps."""
        steps = [
            self._step(self.replayer.taken(state, label))
            for state, label in zip(path.states, path.labels, strict=False)
        ]
        return Trace(tuple(map(self.replayer.unpack, path.states)), tuple(steps))

    def build(self, event: int, path: Path) -> RunTrace:
        """Convert a path to a trace, adding the violating step or runtime error at its end."""
        trace = self.trace(path)
        last, failure, reason = self._end(event, path.states[-1])
        if last is not None:
            after = () if last.after is None else (last.after,)
            trace = Trace((*trace.states, *after), (*trace.steps, self._step(last)))
        return RunTrace(trace, failure, reason)

    def _step(self, seen: Record) -> Step:
        return Step(self.model.actions[seen.number], seen.arguments, seen.process, seen.result)

    def _end(self, event: int, state: bytes) -> tuple[Record | None, Failure | None, Where | None]:
        """Return the final step, if the event is in a step, and any error with its location."""
        events, replayer = self.events, self.replayer
        if event < events.checking and events.is_of_step(event):
            return replayer.culprit(state, (record.TAKEN,), hit=event), None, None
        if not events.checking <= event < events.deadlock:
            return None, None, None
        whats, kind = replayer.records_of(event)
        seen = replayer.culprit(state, whats, kind=kind)
        match seen.what:
            case record.CONSTRAINT:
                return None, seen.failure, IN_CONSTRAINT
            case record.STATE_PROPERTY:
                return None, seen.failure, in_property(self.model.properties[seen.number].name)
            case record.STOPS:
                return None, seen.failure, IN_STOPS
            case record.GUARD:
                call = self.model.actions[seen.number].call(seen.arguments)
                return None, seen.failure, Where(Evaluated.GUARD, call)
            case _ if seen.property is not None:
                return seen, seen.failure, in_property(self.model.properties[seen.property].name)
            case _:
                return seen, seen.failure, None
