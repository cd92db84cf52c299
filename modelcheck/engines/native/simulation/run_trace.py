"""Builds the trace of a violation that a random run has met.

A run logs only its packed states, and which successor it chose in each. Replaying it gives a path,
and decoding the path gives the trace. If the violation is in a step, the path ends before that
step, and `with_trace` adds it.
"""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native import record
from modelcheck.engines.native.simulation.replay import Replayer
from modelcheck.engines.native.simulation.shorten import PackedPath


def path_of(
    replayer: Replayer, walk: Sequence[tuple[int, bytes]], *, without_loops: bool = False
) -> PackedPath:
    """Convert a random walk to a path with labelled steps.

    walk  for each state, the position of the step that led to it, and the packed state
    """
    # Until they are labelled, which is slow, the steps are known by their positions.
    path = PackedPath(tuple(state for _, state in walk), tuple((at,) for at, _ in walk[1:]))
    if without_loops:
        path = path.without_loops()
    steps = zip(path.states, path.labels, strict=False)
    return PackedPath(path.states, tuple(replayer.label(state, at) for state, (at,) in steps))


def trace_of(replayer: Replayer, path: PackedPath) -> Trace:
    """Convert a path to a trace with the same states and steps."""
    taken = map(replayer.taken, path.states, path.labels, strict=False)
    steps = tuple(map(replayer.stepper.step_of, taken))
    return Trace(tuple(map(replayer.unpack, path.states)), steps)


def with_trace(
    result: PropertyResult, replayer: Replayer, event: int, path: PackedPath
) -> PropertyResult:
    """Add to a result the trace of a path, with the violating step or runtime error at its end."""
    events = replayer.program.events
    trace = trace_of(replayer, path)
    last = path.states[-1]
    # Events are numbered in this order: violated properties, runtime errors (from `checking` on),
    # deadlock, coverage, and errors in `init` (from `initial` on). The first branch is thus for a
    # step property, and the second for a runtime error.
    seen = None
    if event < events.checking and events.is_of_step(event):
        seen = replayer.failing_record(last, (record.TAKEN,), hit=event)
    elif events.checking <= event < events.deadlock or event >= events.initial:
        whats, kind = replayer.records_of(event)
        seen = replayer.failing_record(last, whats, kind=kind)
        result = evolve(result, failure=seen.failure, reason=replayer.stepper.where(seen))
    if seen is not None and seen.what in (record.TAKEN, record.NOT_TAKEN, record.STEP_PROPERTY):
        after = () if seen.after is None else (seen.after,)
        trace = Trace((*trace.states, *after), (*trace.steps, replayer.stepper.step_of(seen)))
    return evolve(result, steps=len(trace.steps), trace=trace)
