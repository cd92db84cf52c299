"""Replaces a counterexample that relies on a `limit` by one that does not, if there is any.

The shortest way to miss a goal is often to use up a limit, and that run hides every longer one. The
model `with_exits` has no such runs, so one search of it finds the real hangs.
"""

from __future__ import annotations

from collections.abc import Collection
from functools import partial

from attrs import evolve

from modelcheck.checking.hangs.refined_goals import as_liveness, has_verdict_on_goals
from modelcheck.core.analysis.exits import with_exits
from modelcheck.core.model.model import AlwaysPossible, ExpectHolds, Liveness, Model, Refinement
from modelcheck.core.results.control import Control
from modelcheck.core.results.expectations import is_expected, matters, with_results
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.progress import only_counts
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.blocked import point_of_no_return
from modelcheck.engines.search import dispatch
from modelcheck.engines.search.exit_results import without_exits
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.stopping import if_time_allows


def with_real_hangs(outcome: Outcome, options: SearchOptions, control: Control) -> Outcome:
    """Look for real hangs behind the marked results of properties with goals.

    Cost: nothing without such a result, and otherwise one search of at most twice as many states.
    If that does not finish, the marks stay.
    """
    if not hangs_at_limits(outcome, options):
        return outcome
    return as_liveness(partial(_with_real_hangs, options=options, control=control), outcome)


def hangs_at_limits(outcome: Outcome, options: SearchOptions) -> list[str]:
    """Return the properties for which `with_real_hangs` would search."""
    return [
        result.name
        for result in (outcome.results if outcome.complete else ())
        if result.at_limit is not None
        and has_verdict_on_goals(outcome.check.model, result)
        and (matters(outcome.check, result.name) or result.name in options.until)
    ]


def _with_real_hangs(outcome: Outcome, options: SearchOptions, control: Control) -> Outcome:
    names = hangs_at_limits(outcome, options)
    try:
        second = _search_with_exits(outcome, names, options, control)
    except SpecError:  # the exits have made the model too large to compile
        return outcome
    results = (
        _result_to_report(outcome, result, second) if result.name in names else result
        for result in outcome.results
    )
    settled = with_results(outcome, tuple(results))
    if outcome.stats.effort is not None and second.stats.effort is not None:
        effort = outcome.stats.effort.plus(second.stats.effort)
        settled = evolve(settled, stats=evolve(outcome.stats, effort=effort))
    return settled


def _search_with_exits(
    outcome: Outcome, names: Collection[str], options: SearchOptions, control: Control
) -> Outcome:
    model = outcome.check.model
    # The safety properties cost little. They stay, so that a loop also closes in their ghosts.
    kept = (
        prop
        for prop in model.properties
        if prop.name in names or not isinstance(prop, Liveness | AlwaysPossible | Refinement)
    )
    # An exit writes no variable of the model, so the inferred bounds of the first search suffice.
    model = with_exits(evolve(model, properties=tuple(kept), scenarios=(), inferred=()))
    check = evolve(outcome.check, model=model, expectations=(ExpectHolds(),), resized=None)
    options = evolve(
        options, keep_going=True, until=(), traced=tuple(names), shared=None, checkpoint=None
    )
    labelled = control.child(partial(only_counts, checking="for real hangs"))
    return dispatch.search(check, options, labelled)


def _result_to_report(outcome: Outcome, marked: PropertyResult, second: Outcome) -> PropertyResult:
    """Return the result to report, given the `second` search, that of the model with exits."""
    assert marked.at_limit is not None
    verdict = second[marked.name].verdict
    if verdict not in VIOLATED:
        # The property still does not hold: beyond the limit, nothing was searched.
        all_rely = True if verdict is Verdict.HOLDS else None
        return evolve(marked, at_limit=evolve(marked.at_limit, all_rely_on_limit=all_rely))
    model = outcome.check.model
    real = without_exits(model, second[marked.name], second.check.model)
    preferred = real
    if marked.is_blocked and real.has_fair_loop:
        preferred = if_time_allows(partial(_as_blocked, model, real)) or real
    # The goal may be within reach beyond the limit, so calling the real hang `blocks` must not
    # refute `expect P livelocks`.
    for result in (preferred, real):
        if is_expected(outcome.check, result.name, result.steps, result.verdict):
            return result
    return preferred


def _as_blocked(model: Model, livelock: PropertyResult) -> PropertyResult:
    """Call a livelock `blocks` if its goal is out of reach within the limits.

    The goal is reachable only through an exit, such as that of a client which may send requests
    for ever. The notes on a livelock would blame that action for not being fair.
    """
    trace = livelock.trace
    if trace is None or (point := point_of_no_return(model, livelock)) is None:
        return livelock
    stem = trace.loop or 0
    blocked = Trace(trace.states[: stem + 1], trace.steps[:stem], stem)
    shortest = livelock.shortest and point.is_earliest
    return evolve(
        livelock, verdict=Verdict.BLOCKS, steps=point.step, trace=blocked, shortest=shortest
    )
