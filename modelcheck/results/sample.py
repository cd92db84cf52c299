"""The results of a simulation (random runs of a model), as data."""

from __future__ import annotations

from modelcheck.lazy_attrs import frozen
from modelcheck.results.outcome import Outcome


@frozen
class Origin:
    """The random run, and the step in it, at which a simulation found a violation.

    run    the number of the run, from 0
    steps  how many steps of it led there, before the trace was shortened
    """

    run: int
    steps: int


@frozen
class SimulationResult:
    """The result of a simulation: the violations found by random runs, and their statistics.

    outcome      never complete, and only `reachable` properties can hold in it; `distinct` and
                 `depth` are 0, because they are not counted
    seed         the seed of the random numbers
    wanted       the number of runs requested; None for as many as the time allows
    most_steps   the maximum length of a run
    runs         the number of runs that reached their end, or the violation that ended the
                 simulation
    steps        the total number of steps of all runs
    longest      the number of steps of the longest run
    lost         the number of runs that found no initial state
    empty        true if the model has no initial state
    origins      for each violation that has a trace: its name, and where it was found
    interrupted  true if the simulation was interrupted
    """

    outcome: Outcome
    seed: int
    wanted: int | None
    most_steps: int
    runs: int
    steps: int
    longest: int
    lost: int = 0
    empty: bool = False
    origins: tuple[tuple[str, Origin], ...] = ()
    interrupted: bool = False

    def origin(self, name: str) -> Origin | None:
        """Return the run and step at which `name` was violated; None if there is no trace."""
        return dict(self.origins).get(name)
