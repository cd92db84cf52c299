"""Repeats the random runs of a check that has failed, with fewer members.

Shrinking keeps the instance, in which a majority of five still takes three members. What this finds
is advice: the verdict and its trace remain those of the check's own size.
"""

from __future__ import annotations

from modelcheck.checking.options import CheckOptions
from modelcheck.checking.simulation import run_simulation
from modelcheck.core.results.check_result import CheckResult, Proposal, SmallerInstances
from modelcheck.core.results.selection import unexpected_violations
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.engines.native.simulation.walker import SERIES
from modelcheck.explaining.smaller_instances import fewer_members
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError


def shorter_with_fewer_members(
    result: CheckResult, options: CheckOptions, deadline: Deadline
) -> SmallerInstances | None:
    """Return a smaller instance in which the leading violation takes fewer steps, if runs find it.

    It makes as many runs as have found the violation, and at least one series.
    """
    check = result.check
    violation = unexpected_violations(result)[0]
    origin = violation.origin
    if origin is None or not isinstance(check, LoadedCheck):
        return None
    if (sizes := fewer_members(check)) is None:
        return None
    reduced = options.with_settings(sizes)
    runs = SimulationOptions(
        max(SERIES, origin.run + 1), origin.seed, origin.most_steps, threads=options.search.threads
    )
    try:
        smaller = check.file.instance(check.name, reduced.settings)
        outcome = run_simulation(smaller, runs, deadline=deadline).outcome
    except SpecError:  # the file may name a member that this instance lacks
        return None
    again = next((found for found in outcome.results if found.name == violation.name), None)
    if again is None or not again.is_refuted or (again.steps or 0) >= (violation.steps or 0):
        return None
    command = reduced.command_for(shipped.called(check.file.path), outcome, again.name)
    return SmallerInstances(1, failed=Proposal(sizes, command, outcome))
