"""`prove --bounded`: the scenarios of a check, and then the solver's search of its short runs."""

from __future__ import annotations

from collections.abc import Callable

from modelcheck.checking.scenarios import with_scenarios
from modelcheck.checking.search import scenario_results
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.proving import bounded
from modelcheck.engines.search.capacities import with_enough_capacity
from modelcheck.engines.solver.main_context import holding_main_context
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading.long_chains import rejecting_long_chains
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import Limits


@holding_main_context()
@rejecting_long_chains()
def run_bounded(
    check: Check,
    steps: int,
    options: ProofOptions | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> Outcome:
    """Run bounded model checking for `steps` steps with the solver. Raises SpecError.

    Finding no violation proves nothing, so the outcome is never complete. Every run that the solver
    finds is replayed by the reference engine.
    """

    def search(sized: Check, most: int | None = None) -> Outcome:
        return bounded.check(sized, steps if most is None else most, options, progress)

    scenarios = scenario_results(
        check, Limits(), Deadline() if options is None else options.deadline
    )
    return with_scenarios(with_enough_capacity(check, search, probe=search), scenarios)
