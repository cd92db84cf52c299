"""Makes the runs that test recovery, and gives each liveness property its result.

The first row that applies gives it:

    a run closes a fair loop of the design                          violated
    the steps of a run repeat, and `loops/` proves that they go on  violated
    a run has missed the goal                                       undecided, with its storm
    the design computes with a parameter that the room has raised   undecided, unless searched
    a limit has cut a run short, also in the largest room           undecided
    otherwise                                                       no failure in the runs
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from attrs import evolve

from modelcheck.checking.hangs.recovery.misses import of_lasso, of_misses
from modelcheck.checking.hangs.recovery.rooms import Room, rooms, tight_room
from modelcheck.core.model.model import ERROR_KINDS, Check, ExpectProperty, Liveness, Model
from modelcheck.core.model.terms import Truth
from modelcheck.core.results.expectations import matters, with_results
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.reasons import NotInRuns, RecoveryUntested
from modelcheck.core.results.sample import SimulationResult
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.simulation.simulate import Progress, SimulationOptions
from modelcheck.engines.native.threads import in_cancellable_thread
from modelcheck.engines.native.tier_up import stop_optimising
from modelcheck.engines.search.simulate import Sampler
from modelcheck.engines.search.verdict_cache import cached_runs
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError, listing
from modelcheck.support.limits import INTERRUPTION, Stop
from modelcheck.support.stopping import OutOfTime, stopping_when
from modelcheck.support.text import plural

_LEAST_CALM = 1 << 13
_CALM_PER_STEP = 16
"""A calm phase ends after the greater of so many steps, and this multiple of a run's length."""

_WIDER = 16
"""A storm ends at a state with so many more successors than any ordinary run has met."""


def tested_goals(check: Check) -> list[str]:
    """Return the names of the liveness properties whose recovery is tested."""
    goals = (prop.name for prop in check.model.properties if isinstance(prop, Liveness))
    return [name for name in goals if check.model.constraint is None and matters(check, name)]


def _to_the_end(sampler: Sampler) -> None:
    while not sampler.is_finished:
        sampler.advance()


def with_recovery(
    check: Check,
    first: SimulationResult,
    options: SimulationOptions,
    deadline: Deadline,
    progress: Progress | None = None,
    cache: Path | None = None,
    finish: Callable[[Sampler], None] = _to_the_end,
    *,
    is_searched: bool = False,
) -> SimulationResult:
    """Make as many runs again, for the goals that the `first`, ordinary ones have not refuted.

    finish       advances a sampler until it is finished, or raises OutOfTime
    is_searched  true if the check has been searched, and has no hang that relies on no limit. A
                 tight room may then do. So may one that `computes`: a hang that the design's own
                 value causes, as by too few tries, would have been found
    """
    outcome = first.outcome
    names = [name for name in tested_goals(check) if isinstance(outcome[name].reason, NotInRuns)]
    is_decided = outcome.as_expected is not None and not options.keep_going
    if not (names and first.runs) or is_decided or deadline.is_over() or first.interrupted:
        return first
    fair = {action.name for action in check.model.actions if action.fairness}
    if any(weight == 0 and name in fair for name, weight in options.weights):
        return first  # no run would be fair
    calm = max(_LEAST_CALM, _CALM_PER_STEP * options.steps)
    # Without its limits, a storm can pile up far more messages than the check allows.
    options = evolve(options, runs=first.runs, calm=calm, widest=first.widest + _WIDER)
    test = _Recovery(check, first, names, options, deadline, progress, finish, is_searched).result
    if cache is None or not isinstance(check, LoadedCheck):
        return test()
    # A model does not tell `MAX` from the value of `MAX`, and so does not determine its rooms.
    texts = [source.text for source in check.file.resolved.sources]
    key = repr((evolve(options, seconds=None, threads=1), texts, is_searched))
    return cached_runs(outcome.check, key, cache, test)


class _Recovery:
    def __init__(
        self,
        check: Check,
        first: SimulationResult,
        names: Sequence[str],
        options: SimulationOptions,
        deadline: Deadline,
        progress: Progress | None,
        finish: Callable[[Sampler], None],
        is_searched: bool,
    ) -> None:
        self._finish = finish
        self._is_searched = is_searched
        self._check = check
        self._first = first
        self._names = names
        self._options = options
        self._deadline = deadline
        self._progress = progress

    def result(self) -> SimulationResult:
        """Return the first result with what these runs add to it."""
        first, deadline = self._first, self._deadline
        try:
            with stopping_when(deadline.is_over):
                room, sampler = self._in_best_room()
            found = {name: self._of_goal(name, room, sampler) for name in self._names}
        except OutOfTime:
            return _stopped(first, deadline.reason)
        except KeyboardInterrupt:
            return _stopped(evolve(first, interrupted=True), INTERRUPTION)
        simulation = sampler.simulation
        results = tuple(found.get(result.name, result) for result in first.outcome.results)
        recoveries = evolve(
            simulation.tally().recoveries,
            raised=room.names,
            longest_storm=sampler.simulation.options.steps,
        )
        whole = evolve(first, outcome=with_results(first.outcome, results), recoveries=recoveries)
        if simulation.interrupted:
            return _stopped(evolve(whole, interrupted=True), INTERRUPTION)
        return _stopped(whole, deadline.reason) if simulation.out_of_time else whole

    def _in_best_room(self) -> tuple[Room, Sampler]:
        """Make the runs in the first room that cuts none short, or else in the last that works."""
        if self._is_searched and (room := tight_room(self._check)) is not None:
            with suppress(SpecError, Unsupported):
                sampler = self._simulated(room)
                simulation = sampler.simulation
                # A run may miss its goal only because the room is tight, so a larger one decides.
                is_short = simulation.misses or simulation.tally().recoveries.cut
                if simulation.is_over() or not (is_short or sampler.verdicts().violated):
                    return room, sampler
        best = None
        for room in rooms(self._check):
            with suppress(SpecError, Unsupported):
                sampler = self._simulated(room)
                # Another bound of the model may be too low for the room.
                if not set(ERROR_KINDS).isdisjoint(sampler.verdicts().violated):
                    break
                best, simulation = (room, sampler), sampler.simulation
                is_over = simulation.end is not None or simulation.misses or simulation.is_over()
                if is_over or not simulation.tally().recoveries.cut:
                    break
        return best or (Room(self._check), self._simulated(Room(self._check)))

    def _simulated(self, room: Room) -> Sampler:
        def only_goals(model: Model) -> Model:
            goals = tuple(prop for prop in model.properties if prop.name in self._names)
            return evolve(model, properties=goals, stops=Truth(True), scenarios=())

        def report(runs: int, steps: int) -> None:
            if self._progress is not None:
                self._progress(self._first.runs + runs, self._first.steps + steps)

        expected = tuple(
            expectation
            for expectation in self._check.expectations
            if not isinstance(expectation, ExpectProperty) or expectation.name in self._names
        )
        check = evolve(room.check.with_model(only_goals), expectations=expected)
        steps = min(self._options.steps, room.storm or self._options.steps)
        sampler = Sampler(check, evolve(self._options, steps=steps), self._deadline, report)
        self._finish(sampler)
        stop_optimising()
        return sampler

    def _of_goal(self, name: str, room: Room, sampler: Sampler) -> PropertyResult:
        simulation, own = sampler.simulation, self._first.outcome[name]
        result, end = sampler.verdicts().of(name), simulation.end
        misses = [
            miss
            for miss in simulation.misses
            if simulation.name_of(miss.event) == name
            and (end is None or miss.met.place <= end.place)
        ]
        if result.origin is not None:
            result = of_lasso(self._check, room, result, self._deadline)
        elif misses:
            examine = partial(of_misses, self._check, own, simulation, misses, self._deadline)
            with stopping_when(self._deadline.is_over):
                result = in_cancellable_thread(examine)
        elif isinstance(result.reason, NotInRuns):
            room = room._replace(computes=room.computes and not self._is_searched)
            return evolve(own, reason=_untested(room, sampler) or own.reason)
        if (origin := result.origin) is None:
            return result
        origin = evolve(origin, most_steps=self._options.steps, after=self._first.runs)
        return evolve(result, origin=origin)


def _untested(room: Room, sampler: Sampler) -> RecoveryUntested | None:
    """Return why runs without a miss of some goal say too little about it, if they do."""
    simulation = sampler.simulation
    if errors := [name for name in sampler.verdicts().violated if name in ERROR_KINDS]:
        return RecoveryUntested(f"a longer run has the runtime error `{errors[0]}`")
    if simulation.end is not None:
        return RecoveryUntested("another goal has ended the runs")
    if room.computes:  # `when tries < MAX` would give the room more tries than the design has
        return RecoveryUntested(f"the design itself reads {listing(room.names, 'or')}")
    if cut := simulation.tally().recoveries.cut:
        return RecoveryUntested(f"a limit or a bound has cut {plural(cut, 'run')} short")
    return None


def _stopped(result: SimulationResult, stop: Stop) -> SimulationResult:
    return evolve(result, outcome=evolve(result.outcome, limits=(stop,)))
