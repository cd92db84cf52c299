"""Builds the trace of a violation that a random run has met."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import field

from modelcheck.lazy_attrs import frozen
from modelcheck.model.failure import Failure
from modelcheck.model.model import ERROR_KINDS, Model, StepProperty
from modelcheck.native import record
from modelcheck.native.lower.events import Events
from modelcheck.native.search.stepper import Record
from modelcheck.native.simulation.replay import Label, Replayer
from modelcheck.native.simulation.shorten import Path, Shortener
from modelcheck.results.reasons import (
    IN_CONSTRAINT,
    IN_INIT,
    IN_STOPS,
    Evaluated,
    Where,
    in_property,
)
from modelcheck.results.trace import Step, Trace


@frozen
class Occurrence:
    """The point in a simulation at which an event occurred: run, step and stage.

    stage  BEFORE, CHECKED or STEPPED, as in `kernel/walk.c`
    state  for a runtime error in `init`: the packed candidate initial state that raised it
    """

    run: int
    step: int
    stage: int
    state: int | None = None

    @property
    def place(self) -> tuple[int, int, int]:
        """The run, step and stage as a tuple, which sorts occurrences in simulation order."""
        return self.run, self.step, self.stage


@frozen(eq=False)
class RunTrace:
    """The trace of a violation found by simulation, with its runtime error and location, if any."""

    trace: Trace = field(repr=False)
    failure: Failure | None = None
    reason: Where | None = None


class TraceBuilder:
    """Converts the random walks of a simulation into traces. Raises Unsupported."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.replayer = Replayer(model)
        self.events: Events = self.replayer.program.events

    def build_initial(self, event: int, state: int) -> RunTrace:
        """Build the one-state trace for a candidate initial state in which `init` is undefined."""
        packed = state.to_bytes(8 * self.replayer.program.layout.words, "little")
        seen = self.replayer.culprit(packed, (record.INIT,), kind=event - self.events.initial)
        return RunTrace(Trace((self.replayer.unpack(packed),), ()), seen.failure, IN_INIT)

    def path(self, walk: Sequence[tuple[int, bytes]]) -> Path:
        """Convert a random walk to a path with labelled steps, removing its loops.

        walk  for each state, the position of the step that led to it, and the packed state
        """
        last = {state: index for index, (_, state) in enumerate(walk)}
        at = last[walk[0][1]]
        states, labels = [walk[0][1]], list[Label]()
        while at < len(walk) - 1:
            position, after = walk[at + 1]
            labels.append(self.replayer.label(states[-1], position))
            states.append(after)
            at = last[after]
        return Path(tuple(states), tuple(labels))

    def shortener(self, event: int, path: Path, starts: Sequence[bytes]) -> Shortener:
        """Return a `Shortener` for a path that leads to `event`."""
        return Shortener(self.replayer, event, path, starts)

    def build(self, event: int, path: Path) -> RunTrace:
        """Convert a path to a trace, adding the violating step or runtime error at its end."""
        states = [self.replayer.unpack(state) for state in path.states]
        steps = [
            self._step(self.replayer.taken(state, label))
            for state, label in zip(path.states, path.labels, strict=False)
        ]
        last, failure, reason = self._end(event, path.states[-1])
        if last is not None:
            steps.append(self._step(last))
            if last.after is not None:
                states.append(last.after)
        return RunTrace(Trace(tuple(states), tuple(steps)), failure, reason)

    def _step(self, seen: Record) -> Step:
        return Step(self.model.actions[seen.number], seen.arguments, seen.process, seen.result)

    def _end(self, event: int, state: bytes) -> tuple[Record | None, Failure | None, Where | None]:
        """Return the final step, if the event is in a step, and any error with its location."""
        events, replayer = self.events, self.replayer
        if events.checking <= event < events.checking + len(ERROR_KINDS):
            seen = replayer.culprit(
                state, (record.STATE_PROPERTY, record.CONSTRAINT), kind=event - events.checking
            )
            if seen.what == record.CONSTRAINT:
                return None, seen.failure, IN_CONSTRAINT
            return None, seen.failure, in_property(self.model.properties[seen.number].name)
        if events.expanding <= event < events.expanding + len(ERROR_KINDS):
            whats = (record.GUARD, record.STOPS)
            seen = replayer.culprit(state, whats, kind=event - events.expanding)
            if seen.what == record.STOPS:
                return None, seen.failure, IN_STOPS
            call = self.model.actions[seen.number].call(seen.arguments)
            return None, seen.failure, Where(Evaluated.GUARD, call)
        if events.stepping <= event < events.stepping + len(ERROR_KINDS):
            whats = (record.NOT_TAKEN, record.STEP_PROPERTY)
            seen = replayer.culprit(state, whats, kind=event - events.stepping)
            if seen.property is None:
                return seen, seen.failure, None
            where = self.model.properties[seen.property].name
            return seen, seen.failure, in_property(where)
        if event < events.checking and self._is_of_steps(event):
            return replayer.culprit(state, (record.TAKEN,), hit=event), None, None
        return None, None, None

    def _is_of_steps(self, event: int) -> bool:
        return isinstance(self.model.properties[event], StepProperty)
