"""Finds the runs after which a `limit` stops an action while a goal is not met.

An endless retry that a limit hides passes such states. In a large design they may lie deeper than
the search for loops can get from the initial states, so that search also starts from these runs.
Only a loop counts there, and no mere sign of one.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import closing
from itertools import product

from attrs import evolve

from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.analysis.limits import stopped
from modelcheck.core.model.model import Check, Claim, ExpectProperty, Model, Obligation, Reachable
from modelcheck.core.model.terms import And, Exists, Not, Term, Truth
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.progress import Exercised
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import dispatch
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.stopping import OutOfTime, stopping_when

_MOST_RUNS = 12

_COVERING_WORK = 200_000_000
"""In word steps, about two seconds."""


def runs_to_limits(
    outcome: Outcome, name: str, options: SearchOptions, deadline: Deadline
) -> list[Trace] | None:
    """Return a shortest such run for each action and line; None if the search is stopped.

    Cost: one search, of at most as many states as that of the outcome.
    """
    model = outcome.check.model
    goals = _goals(model, outcome.reached_limits, name)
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


def covered_runs_to_limits(
    check: Check, limits: Collection[str], name: str, options: SearchOptions, deadline: Deadline
) -> list[Trace] | None:
    """Like `runs_to_limits`, for a check whose plain search is too large. They may be longer.

    Cost: a covering search, of at most `_COVERING_WORK`.
    """
    from modelcheck.engines.native.tier_up import stop_optimising  # these load LLVM
    from modelcheck.engines.search.covering.rounds import CoveringSearch

    def seeking(model: Model) -> Model:
        return evolve(model, properties=_goals(model, limits, name), stops=Truth(True))

    check = evolve(check.with_model(seeking), expectations=())
    names = tuple(goal.name for goal in check.model.properties)
    options = evolve(options, traced=names, is_reported=False, cache=None)
    search = CoveringSearch(check, options, Exercised(check.model, (), ()))
    slices = search.slices()
    try:
        with stopping_when(deadline.is_over), Budget(deadline).applied(), closing(slices):
            for _ in slices:
                if search.work > _COVERING_WORK or search.found.keys() >= {*names}:
                    break
    except OutOfTime, OutOfMemory:
        return None
    except SpecError, Unsupported:
        return []
    finally:
        stop_optimising()
    found = (search.found[name].trace for name in names if name in search.found)
    return list({trace.states: trace for trace in found if trace}.values())[:_MOST_RUNS]


def _goals(model: Model, limits: Collection[str], name: str) -> tuple[Reachable, ...]:
    liveness = liveness_of(model.property(name))
    assert liveness is not None
    stops = filter(None, (stopped(action, limits) for action in model.actions))
    pairs = product(stops, [term for line in liveness.obligations for term in _pending(line)])
    return tuple(Reachable(f"run {n}", (And(pair),)) for n, pair in enumerate(pairs))


def _pending(line: Obligation) -> Iterator[Term]:
    """Yield conditions on a state in which a line may wait. A premise may have passed already."""
    if line.kind == "eventually always":  # its goal may be true just where the limit ends the loop
        yield Truth(True)
    terms: list[Term] = [Not(line.goal)]
    if line.premise is not None:
        terms.append(And((line.premise, Not(line.goal))))
    for term in terms:
        yield Exists(line.binders, term) if line.binders else term
