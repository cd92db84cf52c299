"""Finds the runs after which a `limit` stops an action while a goal is not met.

An endless retry that a limit hides passes such states. In a large design they may lie deeper than
the search for loops can get from the initial states, so that search also starts from these runs.
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.analysis.limits import stopped
from modelcheck.core.model.model import Claim, ExpectProperty, Reachable
from modelcheck.core.model.terms import And, Exists, Not, Or, Truth
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import dispatch
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError


def runs_to_limits(
    outcome: Outcome, name: str, options: SearchOptions, deadline: Deadline
) -> list[Trace]:
    """Return a shortest such run for each action that has one. They only guide a search.

    Cost: one search, which ends as soon as each action with a reached limit has its run.
    """
    model = outcome.check.model
    liveness = liveness_of(model.property(name))
    assert liveness is not None
    lines = ((line.binders, Not(line.goal)) for line in liveness.obligations)
    is_unmet = Or(tuple(Exists(binders, unmet) if binders else unmet for binders, unmet in lines))
    goals = tuple(
        Reachable(f"{action.name} is stopped", (And((is_stopped, is_unmet)),))
        for action in model.actions
        if (is_stopped := stopped(action, outcome.reached_limits)) is not None
    )
    # The history of operations is a part of the state, and only its properties keep it.
    kept = (*(prop for prop in model.properties if isinstance(prop, Claim)), *goals)
    seeking = evolve(model, properties=kept, stops=Truth(True), scenarios=(), inferred=())
    expected = tuple(ExpectProperty(goal.name, "holds") for goal in goals)
    check = evolve(outcome.check, model=seeking, expectations=expected, resized=None)
    names = tuple(goal.name for goal in goals)
    options = evolve(options, keep_going=False, until=names, traced=names, is_reported=False)
    try:
        found = dispatch.search(
            check, evolve(options, shared=None, checkpoint=None), Control(deadline)
        )
    except SpecError:  # the goals have made the model too large to compile
        return []
    return [trace for goal in names if (trace := found[goal].trace) is not None]
