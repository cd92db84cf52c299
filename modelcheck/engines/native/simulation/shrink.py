"""Shrinks the run of a violation: first its faults, then its members and steps.

A fault that a run does not need makes its reader suspect the wrong part of the design. But the
steps after a fault depend on it, so it can seldom just be deleted. Instead, new random runs look
for the same violation without that fault, and the first that finds it takes the run's place.

A hang needs its loop to close again, which few edits allow. So new runs first look for it after
ever longer storms, with the scheduler of a calm phase, whose loops are short.

All budgets count work, not seconds, so a run shrinks to the same trace on every machine. The new
runs get a part of the work that has found the violation, since a rare one is rare again.
"""

from __future__ import annotations

from collections.abc import Callable

from attrs import evolve, field

from modelcheck.engines.native.simulation.shorten import Shortener
from modelcheck.engines.native.simulation.simulate import Occurrence, Simulation, SimulationOptions
from modelcheck.support.lazy_attrs import define

_RUNNING_WORK = 1 << 17, 1 << 21
_TIMES_FINDING = 64
_SHARE_OF_FINDING = 0.5
"""The work of the new runs is a multiple of that which has found the violation, within this range.
If finding took longer, they get a share of that."""

_LAST_EDITING_WORK = 1 << 19
_EDITING_WORK = 1 << 16
"""Budgets in units of `Replayer.work`: for the edits of the best run, and of each on the way."""

_MOST_REPLAYING_WORK = 1 << 22
"""After this, no further run is shortened. Deleting steps is quadratic if a bug needs many."""

_FRESH_STARTS = 2
_LEAST_STEPS = 50

_SHORT_STORMS = (6, 12, 24, 48, 96)
_CALM_STEPS = 2000


@define(eq=False)
class Shrinker[S: Shortener]:
    """Shrinks the run that has led to an event.

    shortener_of  returns the shortener for an occurrence of the event in a simulation; None if the
                  occurrence is no violation after all
    best          the shortener with the best path so far, also if the work is interrupted
    """

    simulation: Simulation
    event: int
    shortener_of: Callable[[Simulation, Occurrence], S | None]
    best: S
    _work: float = field(default=0.0, init=False)  # what is left for new runs
    _replaying_limit: int = field(default=0, init=False)
    _attempts: int = field(default=0, init=False)
    _options: SimulationOptions = field(init=False)  # of the runs that have found the best path

    def shrink(self) -> None:
        """Improve `best` until the budgets are spent. Raises OutOfTime."""
        finding = self.simulation.work_until(self.simulation.met[self.event])
        self._options = self.simulation.options
        least, most = _RUNNING_WORK
        self._work = max(least, min(_TIMES_FINDING * finding, most), _SHARE_OF_FINDING * finding)
        self._replaying_limit = self.best.replayer.work + _MOST_REPLAYING_WORK
        if not self._found_after_short_storm():
            self.best.shorten(_EDITING_WORK)
        self._leave_out_faults()
        # Another run may need a fault less often, or begin in a better initial state.
        for _ in range(_FRESH_STARTS):
            self._try_again(self._options_with(set(self.best.faults)), self._work)
        if self._may_replay():
            self.best.shorten(_LAST_EDITING_WORK)
        self.best.finish()

    def _may_replay(self) -> bool:
        return self.best.replayer.work < self._replaying_limit

    def _found_after_short_storm(self) -> bool:
        """Seek a hang whose faults end sooner than those of the best run; true if one is better."""
        if self.event not in self.simulation.walks.claims:
            return False
        actions = self.simulation.check.model.actions
        steps = enumerate(self.best.path.labels, 1)
        end = max((n for n, label in steps if actions[label[0]].fault), default=0)
        for storm in (storm for storm in _SHORT_STORMS if storm < end):
            options = evolve(self._options, steps=storm, calm=_CALM_STEPS)
            if self._try_again(options, self._work / len(_SHORT_STORMS)):
                self._options = options
                return True
        return False

    def _leave_out_faults(self) -> None:
        """Run again without each fault of the best run, and without those that it lacks."""
        needed = set[int]()
        while doubtful := [fault for fault in self.best.faults if fault not in needed]:
            others = set(self.best.faults) - {doubtful[-1]}
            # One more share is kept for the fresh starts.
            if not self._try_again(self._options_with(others), self._work / (len(doubtful) + 1)):
                needed.add(doubtful[-1])

    def _try_again(self, options: SimulationOptions, work: float) -> bool:
        """Seek the event in other runs; return true if one is better."""
        if not self._may_replay():
            return False
        again = self.simulation.seeking(self.event, options, int(work))
        self._work -= again.tally().work
        met = again.met.get(self.event)
        if met is None or (other := self.shortener_of(again, met)) is None:
            return False
        other.shorten(_EDITING_WORK)
        if other.cost(other.path) >= other.cost(self.best.path):
            return False
        self.best = other
        return True

    def _options_with(self, faults: set[int]) -> SimulationOptions:
        """Return the options for new runs, not much longer than the best, with these faults."""
        self._attempts += 1
        options = self._options
        actions = enumerate(self.simulation.check.model.actions)
        barred = {action.name: 0.0 for n, action in actions if action.fault and n not in faults}
        return evolve(
            options,
            seed=(options.seed + self._attempts) % (1 << 64),
            steps=min(options.steps, max(_LEAST_STEPS, 2 * len(self.best.path))),
            weights=tuple((dict(options.weights) | barred).items()),
        )
