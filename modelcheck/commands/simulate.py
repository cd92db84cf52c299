"""The `simulate` command, which runs random simulations of a check and prints the result."""

from __future__ import annotations

from functools import partial
from typing import Any

from attrs import evolve

from modelcheck import api, shipped
from modelcheck.commands.console import Console
from modelcheck.commands.loader import instance
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import (
    line_width,
    walking,
)
from modelcheck.diagnose.empty_check import no_initial_state
from modelcheck.diagnostics import SpecError
from modelcheck.native.simulation.simulate import SimulationOptions
from modelcheck.report import simulation
from modelcheck.report.words import relevant_results
from modelcheck.results.outcome import VIOLATED
from modelcheck.results.sample import SimulationResult


def simulate(options: Options, out: Console, file: api.File, name: str, **given: Any) -> None:
    """Simulate a check and print the result. Raises KeyboardInterrupt after an interruption.

    given  runs, seed, steps and weights
    """
    given |= {"seconds": options.limits.seconds, "keep_going": options.search.keep_going}
    how = SimulationOptions(threads=options.search.threads, **given)
    if (check := instance(options, out, file, name)) is None:
        return
    with out.guarded(f"simulation of {name} of {file.path}"):
        with walking(name, how.wanted) as advance:
            result = api.simulate(check, how, advance)
        outcome, path = result.outcome, shipped.called(file.path)
        if result.empty and (nothing := no_initial_state(evolve(outcome, complete=True))):
            raise SpecError([nothing])
        out.tally(outcome.status)
        out.files[file.path] = {"checks": [simulation.record(result)]}
        with out.guarded(f"report of {name} of {file.path}"):
            out.say(simulation.line(result, line_width()))
            violated = [each for each in relevant_results(outcome) if each.verdict in VIOLATED]
            command = partial(_command, options, path, result)
            out.show_findings(outcome, violated, command, simulation.origin)
        if result.interrupted:
            raise KeyboardInterrupt


def _command(options: Options, path: str, result: SimulationResult, name: str) -> str:
    """Return the shell command that reproduces a violation found by simulation."""
    met = result.outcome[name].origin
    if met is None:
        return ""
    return options.simulation(path, result.outcome.check.name, met, result.weights)
