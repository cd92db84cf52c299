"""Adds notes on the states where a `limit` blocks a step, and on verdicts that may depend on it.

A `limit` is a guard that only keeps the model finite, such as `limit term < 3`. The states in
which one blocks a step are the *edge* of the model. The real system could go on there, so a goal
that is missed at the edge may be a false alarm.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from functools import partial

from attrs import evolve

from modelcheck.core.model.model import Model
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.notes import note
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.diagnostics import Diagnostic, listing
from modelcheck.support.stopping import if_time_allows
from modelcheck.support.text import plural

_MOST_STATES = 300
"""The maximum number of states that are explored beyond the end of a trace."""


def with_edge(outcome: Outcome) -> Outcome:
    """Add notes to an outcome on the states that reached a `limit`, and on affected verdicts."""
    model = outcome.check.model
    counts = outcome.stats.at_limits  # the states at any limit, and then those at each limit
    if not any(counts):
        return outcome
    reached = {text: count for text, count in zip(model.limits, counts[1:], strict=True) if count}
    notes = []
    if outcome.complete:
        if len(reached) > 1:
            parts = [f"`{text}` ({count:,})" for text, count in reached.items()]
        else:
            parts = [f"`{text}`" for text in reached]
        states = plural(counts[0], "state")
        headline = f"checked only within the limit {', '.join(parts)}; {states} reached it"
        notes.append(note("at-limit", headline))
    for result in outcome.results:
        if matters(outcome.check, result.name) and (
            limits := _limits_to_blame(result, model, reached)
        ):
            notes.append(_false_alarm(result, limits))
    held = [e.name for e in outcome.results if e.kind == "liveness" and e.verdict is Verdict.HOLDS]
    if held and outcome.verdict == "holds":
        notes.append(note("at-limit", "liveness was checked only for runs within the limits"))
    return evolve(outcome, warnings=(*outcome.warnings, *notes))


def with_edge_of_runs(outcome: Outcome) -> Outcome:
    """Add a note to an outcome for each random run that may miss its goal because of a `limit`."""
    notes = []
    for result in outcome.results:
        if result.origin is None or not result.origin.model.limits:
            continue
        if limits := if_time_allows(partial(_limits_to_blame, result, result.origin.model, ())):
            notes.append(_false_alarm(result, limits))
    return evolve(outcome, warnings=(*outcome.warnings, *notes))


def _false_alarm(result: PropertyResult, limits: Sequence[str]) -> Diagnostic:
    headline = (
        f"the failure of `{result.name}` may be a false alarm caused by the limit "
        f"{listing(limits, 'or')}; see `modelcheck explain at-limit`"
    )
    return evolve(note("at-limit", headline), subject=result.name)


def _limits_to_blame(result: PropertyResult, model: Model, reached: Collection[str]) -> list[str]:
    """Return the limits that may be why a goal is missed; in doubt, all that the search reached."""
    if not result.misses_a_goal:
        return []
    if result.trace is None:
        return list(reached)
    actions = tuple(each for each in model.actions if not each.fault)
    semantics = Semantics(evolve(model, actions=actions))
    loops = result.has_fair_loop
    states = list(result.trace.states[result.trace.loop if loops else -1 :])
    seen = set(states)
    for state in states:  # breadth-first search: the list grows during the loop
        if limits := semantics.limits_at(state):
            return sorted(limits)
        if not loops:
            for step in semantics.successors(state):
                if step.after is not None and step.after not in seen:
                    seen.add(step.after)
                    states.append(step.after)
        if not loops and len(states) > _MOST_STATES:
            return [each for each in reached if each in semantics.model.limits]
    return []
