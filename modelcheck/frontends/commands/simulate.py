"""The `simulate` command, which runs random simulations of a check and prints the result."""

from __future__ import annotations

from functools import partial

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.checking.simulation import planned_runs, require_initial_state, run_simulation
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.core.results.sample import SimulationResult
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.loader import instance
from modelcheck.frontends.commands.terminal import stages
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.report.checks.report import simulation_report


def simulate(
    options: CheckOptions, out: Console, file: File, name: str, simulation: SimulationOptions
) -> None:
    """Simulate a check and print the result. Raises KeyboardInterrupt after an interruption."""
    if (check := instance(options, out, file, name)) is None:
        return
    with out.guarded(f"simulation of {name} of {file.path}"):
        total = planned_runs(check, simulation, options.search.start)
        with stages(name, "runs") as bar:
            result = run_simulation(
                check,
                simulation,
                lambda runs, steps: bar.show_or_leave(f"{steps:,} steps", runs, total),
                options.search.start,
            )
        require_initial_state(result)
        if result.interrupted and (cause := interruption.acknowledged_stop()):
            # The runs only see an exception, and cannot tell Ctrl-C from `--total-seconds`.
            stops = tuple(cause if stop == cause else stop for stop in result.outcome.limits)
            result = evolve(result, outcome=evolve(result.outcome, limits=stops))
        # Every violation is shown, since `trace` may not find it.
        with out.report_options.guard(f"report of {name} of {file.path}"):
            result = evolve(result, outcome=explain_runs(result.outcome, Wanted.ALL))
        command = partial(_command, options, shipped.called(file.path), result)
        out.add(simulation_report(result, out.report_options, file.path, command))
        if result.interrupted:
            raise KeyboardInterrupt


def _command(options: CheckOptions, path: str, result: SimulationResult, name: str) -> str:
    """Return the shell command that reproduces a violation found by simulation."""
    met = result.outcome[name].origin
    if met is None:
        return ""
    return options.simulation(path, result.outcome.check.name, met, result.weights)
