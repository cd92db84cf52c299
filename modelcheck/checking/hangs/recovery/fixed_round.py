"""The random runs that a searched check makes before a goal passes without a proof for all limits.

Their number and seed are fixed, so that the verdict is the same on every machine.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from attrs import evolve

from modelcheck.checking.hangs.recovery.runs import with_recovery
from modelcheck.core.model.model import Check, ExpectHolds, Model
from modelcheck.core.model.terms import Truth
from modelcheck.core.results.expectations import with_results
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.reasons import (
    NotInRuns,
    NotRecovered,
    Reason,
    RecoveryUntested,
    Stopped,
)
from modelcheck.core.results.sample import SimulationResult
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.memory import available_memory
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.engines.search.simulate import simulate
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Stop, StopReason

RUNS = 500
_STEPS = 250
"""The most steps before the faults stop."""


class Tested(NamedTuple):
    """What the runs have shown of one goal.

    result     a violation, or else undecided. Its reason is `NotInRuns` only if the runs recovered
    recovered  the number of those runs
    raised     the parameters that were higher for them
    """

    result: PropertyResult
    recovered: int = 0
    raised: tuple[str, ...] = ()


def tested_recovery(
    check: Check, names: Sequence[str], options: SearchOptions, deadline: Deadline
) -> Iterator[Tested]:
    """Yield what the runs show of each of these liveness properties."""
    left = list(names)
    while left:
        try:
            simulated = _simulated(check, left, options, deadline)
        except SpecError, Unsupported:
            uncompiled = RecoveryUntested("the runs cannot be compiled")
            yield from (_open(name, uncompiled) for name in left)
            return
        except OutOfMemory:
            stopped = Stopped((Stop(StopReason.MEMORY, available_memory()),))
            yield from (_open(name, stopped) for name in left)
            return
        # A hang ends the runs, so the other goals need runs of their own.
        results = [simulated.outcome[name] for name in left]
        has_hung = (
            result
            for result in results
            if result.verdict is not Verdict.UNDECIDED or isinstance(result.reason, NotRecovered)
        )
        for result in list(has_hung) or results:
            left.remove(result.name)
            yield _tested(result, simulated)


def _simulated(
    check: Check, names: Sequence[str], options: SearchOptions, deadline: Deadline
) -> SimulationResult:
    def only_goals(model: Model) -> Model:
        goals = tuple(prop for prop in model.properties if prop.name in names)
        return evolve(model, properties=goals, stops=Truth(True), scenarios=(), history=None)

    narrowed = evolve(check.with_model(only_goals), expectations=(ExpectHolds(),))
    runs = SimulationOptions(runs=RUNS, steps=_STEPS, threads=options.threads)
    # The ordinary runs only measure how many successors a state has. They must not check the goals:
    # within the limits, they could only find a hang that relies on one.
    first = simulate(narrowed, evolve(runs, liveness=False), deadline, cache=options.cache)
    results = tuple(
        evolve(result, reason=NotInRuns(first.runs)) if result.name in names else result
        for result in first.outcome.results
    )
    first = evolve(first, outcome=with_results(first.outcome, results))
    return with_recovery(narrowed, first, runs, deadline, cache=options.cache, is_searched=True)


def _tested(result: PropertyResult, simulated: SimulationResult) -> Tested:
    name, counts = result.name, simulated.recoveries
    if result.origin is not None:
        # `simulate` would make other runs, since it has all properties. The check repeats these.
        origin = None if result.endless_loop else evolve(result.origin, is_of_search=True)
        return Tested(evolve(result, origin=origin))
    if stops := simulated.outcome.limits:
        return _open(name, Stopped(stops))
    if not isinstance(result.reason, NotInRuns):
        return Tested(result)
    if counts is None:
        return _open(name, RecoveryUntested("random runs cannot test it here"))
    if name not in counts.goals:
        return _open(name, RecoveryUntested("no random run has had to meet its goal"))
    return Tested(result, counts.recovered, counts.raised)


def _open(name: str, reason: Reason) -> Tested:
    return Tested(PropertyResult(name, "liveness", Verdict.UNDECIDED, reason=reason))
