"""Runs a simulation, and starts it again with larger inferred bounds where a run needs them.

Unlike a search, a simulation claims nothing about the runs that it has not made. So a model without
an end is no error: a run that outgrows the largest bound just ends there.

The bounds start at the generous sizes of `AMPLE`, or at the smallest if the model cannot be
compiled with those.
"""

from __future__ import annotations

from collections.abc import Collection
from functools import cache, partial
from math import inf
from pathlib import Path

from attrs import evolve

from modelcheck.core.model.capacities import AMPLE, SIZES, Inferred
from modelcheck.core.model.model import Check
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.model.values import State
from modelcheck.core.results.conclude import broken_off
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.progress import NOTHING
from modelcheck.core.results.sample import SimulationResult
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.simulation.simulate import (
    LEAST_SECONDS,
    Progress,
    Simulation,
    SimulationOptions,
)
from modelcheck.engines.native.simulation.verdicts import Verdicts
from modelcheck.engines.native.simulation.walks import Walks, compile_walks
from modelcheck.engines.native.tier_up import stop_optimising
from modelcheck.engines.reference.confirm import confirmed
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.search.native import liveness_choices
from modelcheck.engines.search.verdict_cache import cached_runs
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.stopping import OutOfTime, stopping_when

_LEAPS = {"capacity": 2, "range": 4}
"""By how many of `SIZES` a bound is raised at once. Compiling costs more than a wider state."""


def simulate(
    check: Check,
    options: SimulationOptions,
    deadline: Deadline,
    progress: Progress | None = None,
    cache: Path | None = None,
) -> SimulationResult:
    """Check a model on random runs. Raises SpecError, Unsupported, OutOfMemory.

    An interruption ends the simulation, and the result then covers the runs made so far.

    cache  the folder of the verdict cache
    """
    run = partial(_simulate, check, options, deadline, progress)
    if cache is None:
        return run()
    try:
        first, _ = _resized(check, _ample_sizes(check))
    except SpecError:
        return run()
    return cached_runs(first, repr(evolve(options, seconds=None, threads=1)), cache, run)


def _simulate(
    check: Check, options: SimulationOptions, deadline: Deadline, progress: Progress | None
) -> SimulationResult:
    try:
        sampler = Sampler(check, options, deadline, progress)
    except OutOfTime:
        outcome = broken_off(check, NOTHING, deadline.reason)
        return SimulationResult(outcome, options.seed, options.wanted, options.steps)
    while not sampler.is_finished:
        sampler.advance()
    stop_optimising()
    return sampler.verdicts().result()


class Sampler:
    """A simulation together with the sizes of its model's inferred bounds.

    The constructor compiles the model. It raises SpecError, Unsupported, OutOfMemory, OutOfTime.

    simulation         the simulation with the current sizes
    processor_seconds  the processor time of the threads that have made runs, with any sizes

    Call `advance` until `is_finished`; `verdicts` may be called between any two calls. A simulation
    that exceeds bounds ends with them in `too_small`, and the next `advance` replaces it by one
    that begins with the first run again. Exceeding a bound in `_largest` only ends that run.
    """

    def __init__(
        self,
        check: Check,
        options: SimulationOptions,
        deadline: Deadline,
        progress: Progress | None = None,
    ) -> None:
        self.simulation: Simulation
        self._check = check
        self._options = options
        self._deadline = deadline
        self._progress = progress
        self.processor_seconds = 0.0
        inferred = _ample_sizes(check)
        self._largest: frozenset[Inferred] = frozenset()
        try:
            self._start(inferred)
        except SpecError, Unsupported:
            if not inferred:
                raise
            self._start({bound: SIZES[bound.kind][0] for bound in inferred})

    @property
    def is_finished(self) -> bool:
        """True if `advance` has nothing left to do."""
        simulation = self.simulation
        if simulation.interrupted or simulation.out_of_time:
            return True
        return simulation.is_finished and not simulation.too_small

    def verdicts(self) -> Verdicts:
        """Return the verdicts so far. The reference engine confirms each violation among them."""
        model = self.simulation.check.model
        semantics = cache(partial(Semantics, model))
        limited = [a.name for a in model.actions if limits_of(a) and not a.fault]

        def is_limited(state: State) -> bool:
            return any(semantics().limits_of(name, state) for name in limited)

        return Verdicts(self.simulation, confirmed, is_limited)

    def advance(self, seconds: float = inf) -> None:
        """Make runs for up to `seconds`, or compile the model with larger bounds if that is due."""
        simulation = self.simulation
        if not simulation.is_finished:
            before = simulation.processor_seconds
            simulation.run(seconds)
            self.processor_seconds += simulation.processor_seconds - before
            return
        try:
            if self._deadline.is_over():
                raise OutOfTime
            self._enlarge(simulation.too_small)
        except OutOfTime:
            simulation.out_of_time = True
        except KeyboardInterrupt:
            simulation.interrupted = True

    def begin_again(self, runs: int) -> None:
        """Replace the simulation by one with this number of runs, without compiling again."""
        self._options = evolve(self._options, runs=runs)
        self._begin(self.simulation.check, self.simulation.walks)

    def _enlarge(self, small: Collection[Inferred]) -> None:
        """Start again with these bounds raised or, if that is not possible, marked as largest."""
        sizes = self._sizes
        for leap in (True, False):
            larger = {bound: _raised(bound, sizes[bound], leap=leap) for bound in small}
            if any(size > sizes[bound] for bound, size in larger.items()):
                try:
                    return self._start(sizes | larger)
                except SpecError, Unsupported:  # too wide for the arithmetic, or for a state
                    continue
        self._largest |= frozenset(small)
        return self._begin(self.simulation.check, self.simulation.walks)

    def _start(self, sizes: dict[Inferred, int]) -> None:
        """Compile the model with these sizes, and begin a new simulation of it."""
        grace = 0.0 if self._options.seconds is None else LEAST_SECONDS
        with stopping_when(self._deadline.is_over, grace):
            check, sizes = _resized(self._check, sizes)
            choices = liveness_choices if self._options.liveness else None
            walks = compile_walks(check.model, choices, partial(matters, check))
        stop_optimising()  # the code for smaller sizes
        self._sizes = sizes
        self._largest |= {bound for bound, size in sizes.items() if bound.after(size) is None}
        self._begin(check, walks)

    def _begin(self, check: Check, walks: Walks) -> None:
        self.simulation = Simulation(
            check, walks, self._sizes, self._largest, self._options, self._deadline, self._progress
        )


def _ample_sizes(check: Check) -> dict[Inferred, int]:
    return {bound: AMPLE[bound.kind] for bound in check.model.inferred if check.resized}


def _resized(check: Check, sizes: dict[Inferred, int]) -> tuple[Check, dict[Inferred, int]]:
    """Return the check with these sizes, and the sizes that it has got. Raises SpecError."""
    model = check.model
    if sizes and check.resized:
        model, sizes = check.resized(sizes)
    return evolve(check, model=evolve(model, inferred=())), sizes


def _raised(bound: Inferred, size: int, *, leap: bool) -> int:
    """Return a larger size for a bound, or the same size if it is the largest."""
    for _ in range(_LEAPS[bound.kind] if leap else 1):
        size = bound.after(size) or size
    return size
