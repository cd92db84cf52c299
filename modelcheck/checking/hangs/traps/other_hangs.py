"""Searches for a further hang, which relies only on the limits of some actions.

The shortest hang often uses up a limit on retries, and has no trap. It hides a longer one in which
only a source or a clock reaches its limit.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from attrs import evolve

from modelcheck.checking.hangs.limit_marks import with_limit_marks
from modelcheck.checking.hangs.real_hangs import with_real_hangs
from modelcheck.checking.hangs.traps.unrelated_actions import unrelated_actions
from modelcheck.core.model.model import ExpectHolds, ExpectProperty, Model
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.model.statements import Guard, Statement
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome, PropertyResult
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.deadline import Deadline

_MOST_SEARCHES = 4
"""For the further candidates of one property."""


def unrelated_hang(
    outcome: Outcome, marked: PropertyResult, options: SearchOptions, deadline: Deadline
) -> PropertyResult | None:
    """Return a hang in which only unrelated actions reach a limit. It needs no `at_limit` mark.

    options  those of the search that has given the outcome

    Cost: nothing without such actions, and otherwise at most one search, as in `real_hangs.py`.
    """
    idle = unrelated_actions(outcome.check.model, marked.name)
    if idle.isdisjoint(_stopped_actions(outcome)):
        return None
    return _relying_on(idle, outcome, marked, options, deadline)


def further_candidates(
    outcome: Outcome, marked: PropertyResult, options: SearchOptions, deadline: Deadline
) -> Iterator[PropertyResult]:
    """Yield other hangs at a limit, which may have a trap although the marked one has none.

    Cost: nothing unless limits stop several actions, and then one search for each choice of them.
    """
    idle = unrelated_actions(outcome.check.model, marked.name)
    stopped = [name for name in _stopped_actions(outcome) if name not in idle]
    if len(stopped) < 2:
        return
    # One source beside several retries, or one retry beside several sources.
    pairs = ((frozenset([name]), frozenset(stopped) - {name}) for name in stopped)
    choices = list(dict.fromkeys(choice for pair in pairs for choice in pair))
    traces = [marked.trace]
    for choice in choices[:_MOST_SEARCHES]:
        found = _relying_on(idle | choice, outcome, marked, options, deadline)
        if found is not None and found.trace not in traces:
            traces.append(found.trace)
            yield evolve(found, at_limit=marked.at_limit, shortest=False)


def _stopped_actions(outcome: Outcome) -> list[str]:
    """Return the actions with a limit that the search has reached; no faults."""
    return [
        action.name
        for action in outcome.check.model.actions
        if not action.fault and any(g.limit in outcome.reached_limits for g in limits_of(action))
    ]


def _relying_on(
    names: Collection[str],
    outcome: Outcome,
    marked: PropertyResult,
    options: SearchOptions,
    deadline: Deadline,
) -> PropertyResult | None:
    """Return a hang that would be real if the limits of these actions were plain guards."""
    model = outcome.check.model
    # A constraint that ends a run for an unrelated action ends it for the others too.
    if marked.trace is None or model.constraint is not None or deadline.is_over():
        return None
    alone = with_limit_marks(_alone(outcome, marked, _with_plain_guards(model, names)))
    found = with_real_hangs(alone, options, Control(deadline))[marked.name]
    if found.at_limit is not None or found.trace is None:
        return None
    actions = {action.name: action for action in model.actions}
    steps = (evolve(step, action=actions[step.action.name]) for step in found.trace.steps)
    return evolve(found, trace=evolve(found.trace, steps=tuple(steps)))


def _with_plain_guards(model: Model, names: Collection[str]) -> Model:
    """Return the model with `when` for `limit` in some actions. It has the same runs."""

    def plain(line: Statement) -> Statement:
        return evolve(line, limit=None) if isinstance(line, Guard) else line

    actions = (
        evolve(action, body=tuple(map(plain, action.body))) if action.name in names else action
        for action in model.actions
    )
    return evolve(model, actions=tuple(actions))


def _alone(outcome: Outcome, result: PropertyResult, model: Model) -> Outcome:
    """Return the outcome for one property in a model with fewer limits, before it is marked."""
    own = (
        expectation
        for expectation in outcome.check.expectations
        if isinstance(expectation, ExpectProperty) and expectation.name == result.name
    )
    check = evolve(outcome.check, model=model, expectations=tuple(own) or (ExpectHolds(),))
    total, *counts = outcome.stats.at_limits
    by_limit = dict(zip(outcome.check.model.limits, counts, strict=True))
    stats = evolve(outcome.stats, at_limits=(total, *(by_limit[text] for text in model.limits)))
    return evolve(outcome, check=check, stats=stats, results=(evolve(result, at_limit=None),))
