"""Formats the notes on the actions that a livelock starves although they are `fair`."""

from __future__ import annotations

from collections.abc import Iterable

from modelcheck.core.model.model import Model
from modelcheck.core.model.values import show
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.runs.cells import call, step_name
from modelcheck.core.results.trace import LoopFairness, Trace
from modelcheck.engines.reference.attempts import Changes
from modelcheck.engines.reference.blocked import missed_goal
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.starved import Disabling, disabling_step
from modelcheck.explaining.runs.disabled import obstacle
from modelcheck.support.stopping import if_time_allows
from modelcheck.support.text import first_of, listed, plural, visible

_MOST_INSTANCES = 3  # that one note names
_MOST_CAUSES = 3


def weak_fairness_notes(model: Model, result: PropertyResult) -> tuple[str, ...]:
    """Return notes on the weakly fair actions that a loop starves, and on what disables them.

    Strong fairness would exclude such a loop, even if the real system has it. So the last note says
    what that would assume, and does not advise it. The property may also fail with another loop.
    """
    trace = result.trace
    starved = [fairness for fairness in result.loop_fairness if fairness.taken is None]
    if trace is None or not starved:
        return ()
    causes = if_time_allows(lambda: _causes(model, result, starved))
    if causes is None:
        causes = dict.fromkeys(starved)
    if not causes:
        return ()
    names_by_cause: dict[tuple[str, str] | None, list[str]] = {}
    for fairness, cause in causes.items():
        described = None if cause is None else _described(trace, cause)
        names_by_cause.setdefault(described, []).append(f"`{_name(fairness)}`")
    groups = list(names_by_cause.items())
    notes = [_starved_note(names, cause) for cause, names in groups[:_MOST_CAUSES]]
    if left := sum(len(names) for _, names in groups[_MOST_CAUSES:]):
        notes.append(f"and {plural(left, 'more such action')}")
    return (*notes, _assumption(trace, causes.values()))


def _causes(
    model: Model, result: PropertyResult, starved: list[LoopFairness]
) -> dict[LoopFairness, Disabling | None]:
    """Find what disables each starved action. Those that would reach the goal come first.

    One whose work another step does is left out, unless it would reach a goal that the loop never
    does. Otherwise nothing suggests that it has a part in the hang.
    """
    assert result.trace is not None
    semantics = Semantics(model)
    is_goal = missed_goal(model, result)
    causes = {fairness: disabling_step(semantics, result.trace, fairness) for fairness in starved}

    def would_reach_goal(fairness: LoopFairness) -> bool:
        cause = causes[fairness]
        after = None if cause is None else cause.missed.after
        return is_goal is not None and after is not None and is_goal(after)

    loop = result.trace.states[result.trace.loop :]
    is_ever_met = is_goal is not None and any(map(is_goal, loop))

    def has_part(fairness: LoopFairness) -> bool:
        cause = causes[fairness]
        if cause is None and result.endless_loop is not None and result.endless_loop.growth:
            return False  # it appears during this round, and is still enabled when the next begins
        is_redundant = cause is not None and cause.attempt.answer is Changes.NOTHING
        return not is_redundant or (would_reach_goal(fairness) and not is_ever_met)

    ordered = sorted(filter(has_part, starved), key=would_reach_goal, reverse=True)
    return {fairness: causes[fairness] for fairness in ordered}


def _described(trace: Trace, cause: Disabling) -> tuple[str, str]:
    """Return the name of a disabling step, and what is in the way after it."""
    why = obstacle(cause.attempt, trace.states[cause.number])
    return step_name(trace.steps[cause.number - 1]), f"after step {cause.number}, {why}"


def _starved_note(names: list[str], cause: tuple[str, str] | None) -> str:
    verb, pronoun = ("is", "it") if len(names) == 1 else ("are", "them")
    note = f"{first_of(names, _MOST_INSTANCES)} {verb} enabled again and again but never taken"
    if cause is None:
        return note
    step, why = cause
    return f"{note}, because `{step}` keeps disabling {pronoun}: {why}"


def _assumption(trace: Trace, causes: Iterable[Disabling | None]) -> str:
    """Say what strong fairness would assume of the actions that disable the starved ones."""
    names = (f"`{trace.steps[cause.number - 1].action.name}`" for cause in causes if cause)
    rivals = listed(dict.fromkeys(names)) or "other steps"
    return f"`strongly fair` may hide this: it assumes that {rivals} cannot always come first"


def _name(loop_fairness: LoopFairness) -> str:
    """Format a fairness instance; arguments are named unless they are all those of one action."""
    action = loop_fairness.action
    assert action.fairness is not None
    binders = [action.binders[position] for position in action.fairness.per]
    if len(binders) == len(action.binders) and len(action.fair_with) == 1:
        return call(action.name, binders, loop_fairness.arguments)
    pairs = zip(binders, loop_fairness.arguments, strict=True)
    named = ", ".join(f"{binder.name} = {show(binder.type, value)}" for binder, value in pairs)
    return " or ".join(visible(f"{name}({named})") if named else name for name in action.fair_with)
