"""`modelcheck.simulate`."""

from __future__ import annotations

from collections.abc import Mapping

from attrs import evolve

from modelcheck.checking.simulation import planned_runs, require_initial_state, run_simulation
from modelcheck.core.model.model import MOST_RUNS, MOST_STEPS
from modelcheck.core.model.settings import SettingsLike
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.core.results.sample import SimulationResult
from modelcheck.engines.native.simulation.simulate import SEED, STEPS, SimulationOptions
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.frontends.api.arguments import (
    StrPath,
    as_file,
    require_integer,
    require_mapping,
    require_optional_integer,
    require_range,
    require_string,
    thread_count,
)
from modelcheck.frontends.api.reporter import Relay, Reporter
from modelcheck.frontends.api.time_limit import raising_timeout_after
from modelcheck.frontends.running.start import start_of
from modelcheck.language.loading.file import File
from modelcheck.language.loading.long_chains import rejecting_long_chains


@rejecting_long_chains()
def simulate(
    file: File | StrPath,
    name: str | None = None,
    *,
    settings: SettingsLike = None,
    runs: int | None = None,
    seed: int = SEED,
    steps: int = STEPS,
    weights: Mapping[str, float] | None = None,
    start: str | None = None,
    keep_going: bool = False,
    seconds: float | None = None,
    threads: int | None = None,
    reporter: Reporter | None = None,
) -> SimulationResult:
    """Do what `modelcheck simulate` does: make random runs, which can only find violations.

    file        a path, the name of a shipped protocol, or a loaded file
    name        the check; optional if the file has only one
    settings    as for `check`
    runs        by default 10,000, or with `seconds` as many as the time allows
    seed        the same seed gives the same runs
    steps       the greatest length of a run
    weights     how much likelier each named action is, from 0.01 to 100; 0 never takes it
    start       as for `check`
    keep_going  make all runs, even after the outcome of the check is known
    seconds     the time limit, which includes compilation
    threads     by default one per processor
    reporter    gets the number of runs, and after Ctrl-C the result of the runs so far

    The result is true only if the runs find everything that the check expects, so a check that
    expects `holds` is at best undecided. Raises the same errors as `check`. Cost: up to `runs`
    times `steps` steps.

    >>> result = simulate("fencing/fenced_leader", "read_before_fence")
    >>> result.outcome["NoLostUpdate"].verdict.value
    'fails'
    """
    if name is not None:
        require_string("name", name)
    require_mapping("weights", weights)
    require_optional_integer("runs", runs, 1, MOST_RUNS)
    require_integer("seed", seed, 0, 2**64 - 1)
    require_integer("steps", steps, 1, MOST_STEPS)
    require_range("seconds", seconds, 0)
    options = SimulationOptions(
        runs=runs,
        seed=seed,
        steps=steps,
        seconds=seconds,
        threads=thread_count(threads),
        keep_going=keep_going,
        weights=tuple((weights or {}).items()),
    )
    relay = Relay(reporter)
    loaded = as_file(file)
    begun = None
    if start is not None:
        require_string("start", start)
        begun, name = start_of(start, loaded, [] if name is None else [name])
    with raising_timeout_after(seconds):
        check = loaded.instance(_only_check(loaded) if name is None else name, settings)

    def report(finished_runs: int, _steps: int) -> None:
        relay.progress(check.name, finished_runs, planned_runs(check, options, begun))
        if relay.should_stop():
            raise KeyboardInterrupt  # the simulation catches it, and returns what it has found

    result = run_simulation(check, options, report, begun)
    require_initial_state(result)
    result = evolve(result, outcome=explain_runs(result.outcome, Wanted.ALL))
    if result.interrupted and not relay.is_stopped:  # a real Ctrl-C, which must reach the caller
        relay.partial_result(result)
        raise KeyboardInterrupt
    return result


def _only_check(file: File) -> str:
    file.require_checks()
    names = list(file)
    if len(names) > 1:
        raise ValueError(f"say which check: {', '.join(names)}")
    return names[0]
