"""Finds the runs after which a `limit` stops an action while a goal is not met.

An endless retry that a limit hides passes such states. In a large design they may lie deeper than
the search for loops can get from the initial states, so that search also starts from these runs.
Only a loop counts there, and no mere sign of one.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product

from attrs import evolve

from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.analysis.limits import stopped
from modelcheck.core.model.model import Claim, ExpectProperty, Obligation, Reachable
from modelcheck.core.model.terms import And, Exists, Not, Term, Truth
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import dispatch
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError

_MOST_RUNS = 12


def runs_to_limits(
    outcome: Outcome, name: str, options: SearchOptions, deadline: Deadline
) -> list[Trace] | None:
    """Return a shortest such run for each action and line; None if the search is stopped.

    Cost: one search, of at most as many states as that of the outcome.
    """
    if outcome.stats.covered:  # a plain search of this check has not finished
        return []
    model = outcome.check.model
    liveness = liveness_of(model.property(name))
    assert liveness is not None
    stops = filter(None, (stopped(action, outcome.reached_limits) for action in model.actions))
    pairs = product(stops, [term for line in liveness.obligations for term in _pending(line)])
    goals = tuple(Reachable(f"run {n}", (And(pair),)) for n, pair in enumerate(pairs))
    # The history of operations is a part of the state, and only its properties keep it.
    kept = (*(prop for prop in model.properties if isinstance(prop, Claim)), *goals)
    seeking = evolve(model, properties=kept, stops=Truth(True), scenarios=(), inferred=())
    expected = tuple(ExpectProperty(goal.name, "holds") for goal in goals)
    check = evolve(outcome.check, model=seeking, expectations=expected, resized=None)
    names = tuple(goal.name for goal in goals)
    options = evolve(options, keep_going=False, until=names, traced=names, is_reported=False)
    options = evolve(options, shared=None, checkpoint=None, cluster=None)
    try:
        found = dispatch.search(check, options, Control(deadline))
    except SpecError:  # the goals have made the model too large to compile
        return []
    if found.stop_reasons:
        return None
    runs = {trace.states: trace for goal in names if (trace := found[goal].trace) is not None}
    return list(runs.values())[:_MOST_RUNS]


def _pending(line: Obligation) -> Iterator[Term]:
    """Yield conditions on a state in which a line may wait. A premise may have passed already."""
    if line.kind == "eventually always":  # its goal may be true just where the limit ends the loop
        yield Truth(True)
    terms: list[Term] = [Not(line.goal)]
    if line.premise is not None:
        terms.append(And((line.premise, Not(line.goal))))
    for term in terms:
        yield Exists(line.binders, term) if line.binders else term
