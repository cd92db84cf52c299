"""The results of a simulation (random runs of a model), as data."""

from __future__ import annotations

from modelcheck.core.results.caveats import Caveats
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.public_result import PublicResult
from modelcheck.core.results.result import Status
from modelcheck.support.lazy_attrs import frozen


@frozen(repr=False)
class SimulationResult(PublicResult):
    """The result of a simulation: the violations found by random runs, and their statistics.

    It passes only if it finds what the check expects. Without a violation it is undecided.

    outcome      never complete, and only `reachable` properties can hold in it; `distinct` and
                 `depth` are 0, because they are not counted
    seed         the seed of the random numbers
    wanted       the number of runs requested; None for as many as the time allows
    most_steps   the maximum length of a run
    runs         the number of runs that reached their end, or the violation that ended the
                 simulation
    steps        the total number of steps of all runs
    longest      the largest number of steps from an initial state to the end of a run
    lost         the number of runs that found no initial state, which `runs` does not count
    restarts     the number of runs that began in a rare state of an earlier run
    outgrown     the number of runs that ended because a value exceeded the largest inferred bound
    taken        for each action in the order of the file, the number of its steps
    weights      the weights that were given to actions
    empty        true if the model has no initial state
    interrupted  true if the simulation was interrupted
    """

    outcome: Outcome
    seed: int
    wanted: int | None
    most_steps: int
    runs: int = 0
    steps: int = 0
    longest: int = 0
    lost: int = 0
    restarts: int = 0
    outgrown: int = 0
    taken: tuple[tuple[str, int], ...] = ()
    weights: tuple[tuple[str, float], ...] = ()
    empty: bool = False
    interrupted: bool = False

    @property
    def caveats(self) -> Caveats:
        """Those of the outcome."""
        return self.outcome.caveats

    def _status_of_verdict(self) -> Status:
        return self.outcome.status
