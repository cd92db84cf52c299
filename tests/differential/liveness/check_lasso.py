"""Whether a trace shows what a liveness verdict claims, asked of the semantics alone."""

from __future__ import annotations

from modelcheck.core.model.model import Model, Obligation
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from tests.fuzz.generate.stuttering import stutters


def complaint(model: Model, obligation: Obligation, found: PropertyResult) -> str | None:
    """None if the trace replays, owes the goal and, for a livelock, goes round fairly."""
    trace, semantics = found.trace, Semantics(model)
    wrong = replay(model, trace)
    if wrong is not None:
        return wrong
    names = {name: value for name, _, value in found.binding}
    met = [semantics.evaluate(obligation.goal, state, names) for state in trace.states]
    loop = range(trace.loop, len(trace.states))
    if obligation.kind == "eventually always":
        owes = not all(met[i] for i in loop)
    elif obligation.kind == "always eventually":
        owes = not any(met[i] for i in loop)
    else:
        since = 0
        if obligation.kind == "leads to":
            held = [semantics.evaluate(obligation.premise, s, names) for s in trace.states]
            since = max(
                (i for i in range(trace.loop + 1) if held[i] and not any(met[i:])), default=None
            )
            if since is None:
                return "nothing is owed in the loop"
        owes = not any(met[since:])
    if not owes:
        return "the goal is met"
    return _unfair(semantics, trace) if found.verdict is Verdict.LIVELOCKS else None


def _unfair(semantics: Semantics, trace) -> str | None:
    states = trace.states[trace.loop :]
    enabled = [_enabled(semantics, state) for state in states]
    taken = {
        (step.action.fair_with, _asked(step.action, step.arguments))
        for step, before, after in zip(trace.steps[trace.loop :], states, states[1:], strict=False)
        if _counts(semantics.model, step.action, before, after)
    }
    for action in semantics.model.actions:
        if action.fairness is None:
            continue
        instances = {key for each in enabled for key in each if key[0] == action.fair_with}
        for key in instances - taken:
            if action.fairness.strong or all(key in each for each in enabled):
                return f"the loop starves {key}"
    return None


def _enabled(semantics: Semantics, state) -> set:
    return {
        (each.action.fair_with, _asked(each.action, each.arguments))
        for each in semantics.successors(state)
        if each.after is not None and _counts(semantics.model, each.action, state, each.after)
    }


def _counts(model: Model, action, before, after) -> bool:
    fairness = action.fairness
    if fairness is None:
        return False
    return fairness.counts_stuttering or not stutters(model, before, after)


def _asked(action, arguments) -> tuple:
    return tuple(arguments[position] for position in action.fairness.per)
