"""Runs the scenarios and the random runs of a check."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from attrs import evolve

from modelcheck.diagnostics import SpecError
from modelcheck.loading.long_chains import rejecting_long_chains
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check
from modelcheck.recursion import under_users_limit
from modelcheck.running.search import scenario_results

if TYPE_CHECKING:
    from modelcheck.native.simulation.simulate import SimulationOptions
    from modelcheck.results.sample import SimulationResult


@rejecting_long_chains()
def run_simulation(
    check: Check,
    options: SimulationOptions | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> SimulationResult:
    """Simulate random runs of a check, which can find violations only.

    The result is true only if the runs find everything that the check expects, so a check that
    expects `holds` is at best undecided. Raises SpecError for an invalid model or an unknown action
    in the weights. By default it makes 10,000 runs of at most 1,000 steps.

    progress  called now and then with the runs and steps so far

    >>> sampled = run_simulation(load("fencing/fenced_leader")["read_before_fence"])
    >>> sampled.outcome["NoLostUpdate"].verdict.value
    'fails'
    """
    from modelcheck.checking.search import rejecting_uncompiled
    from modelcheck.checking.simulate import simulate
    from modelcheck.diagnose.limit_notes import with_edge_of_runs
    from modelcheck.diagnose.scenarios import with_scenarios
    from modelcheck.diagnose.why_not import unknown_action
    from modelcheck.native.simulation.simulate import SimulationOptions

    progress = under_users_limit(progress)
    options = options or SimulationOptions()
    actions = check.model.actions
    if unknown := dict(options.weights).keys() - {each.name for each in actions}:
        raise SpecError(unknown_action(name, actions) for name in sorted(unknown))
    deadline = Deadline(options.seconds)
    scenarios = scenario_results(check, Limits(), deadline)
    with rejecting_uncompiled():
        sampled = simulate(check, options, deadline, progress)
    outcome = with_edge_of_runs(sampled.outcome)
    return evolve(sampled, outcome=with_scenarios(outcome, scenarios))
