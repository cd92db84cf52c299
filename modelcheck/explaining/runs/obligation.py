"""Explains a violated liveness property: since when its goal is pending, and why it is missed.

A line of the property *blocks* if the run comes to a state from which no actions lead to the goal.
It *livelocks* if the goal stays reachable, but a fair loop misses it.
"""

from __future__ import annotations

from itertools import pairwise

from modelcheck.core.interpreter.choices import choices
from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import Liveness, Model, Obligation
from modelcheck.core.model.terms import Not, Term
from modelcheck.core.model.values import Value, show
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.runs.excerpt import Mark
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.blocked import (
    bound_names,
    pending_since,
    predicate,
    violated_obligation,
)
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.fair_loop import left_out
from modelcheck.explaining.runs.at_limit import at_limit_notes
from modelcheck.explaining.runs.disabled import blocked_notes, never_enabled_notes
from modelcheck.explaining.runs.endless_loop import loop_notes
from modelcheck.explaining.runs.fair_loop import weak_fairness_notes
from modelcheck.explaining.runs.trap import trap_notes
from modelcheck.support.diagnostics import listing
from modelcheck.support.text import first_of, visible

_MOST_LOSSES = 4

_NEVER = {
    "leads to": "never true after that",
    "always eventually": "from some step on, never true again",
    "eventually": "never true",
    "eventually always": "never stays true forever",
}
"""The label of a missed goal, by the kind of its obligation."""


def explain_liveness(
    model: Model, prop: Liveness, result: PropertyResult
) -> tuple[tuple[Mark, ...], tuple[str, ...]]:
    """Return the source marks and the notes that explain a violated liveness property."""
    obligation = violated_obligation(prop, result)
    bound = ", ".join(f"{name} = {visible(show(t, value))}" for name, t, value in result.binding)
    notes = (*([f"with {bound}"] if bound else []), *missed_goal_notes(model, obligation, result))
    if obligation is None or obligation.goal.span is None:
        whole = (obligation or prop).span
        return () if whole is None else (Mark(whole),), notes
    label = _NEVER[obligation.kind]
    if result.verdict is Verdict.BLOCKS:
        label = f"unreachable after step {result.steps}" if result.steps else "unreachable"
    marks = [Mark(obligation.goal.span, label)]
    if (premise := obligation.premise) is not None and premise.span is not None:
        marks.append(Mark(premise.span, _since(obligation, result), primary=False))
    assumed = (line.span for line in obligation.assumed if line.span is not None)
    marks += [Mark(span, "true of this run", primary=False) for span in assumed]
    return tuple(marks), notes


def missed_goal_notes(
    model: Model, obligation: Obligation | None, result: PropertyResult
) -> tuple[str, ...]:
    """Return notes that explain how a goal is missed: it blocks, livelocks or meets a `limit`.

    obligation  the violated obligation, if it is known
    """
    if result.endless_loop is not None and result.trace is not None:
        claim, *repair = loop_notes(result.endless_loop, result.trace)
        return (claim, *_cause_notes(model, obligation, result), *repair)
    if result.at_limit is not None:
        return at_limit_notes(model, result)
    if result.is_beyond_limits:  # other notes would blame the action that the limit stops
        return trap_notes(result)
    return _cause_notes(model, obligation, result)


def _cause_notes(
    model: Model, obligation: Obligation | None, result: PropertyResult
) -> tuple[str, ...]:
    """Say what stays disabled at the end of a run of `model`, and what fairness does not force."""
    trace = result.trace
    if result.is_blocked:
        notes = blocked_notes(model, result)
        return (*notes, *trap_notes(result, notes))
    if trace is None or trace.loop is None:
        return ()
    semantics = Semantics(model)
    idle, stuttering = left_out(semantics, trace)
    if not (trace.loops or idle or stuttering):
        # Only a step beyond a limit could follow, and no fairness would force that step.
        unforced_actions = (a.name for a in model.actions if not (a.fault or a.fairness))
        idle = [name for name in unforced_actions if semantics.limits_of(name, trace.states[-1])]
    are = f"{'is' if len(idle) == 1 else 'are'} not `fair`"
    unforced = "would change only ghost variables there, and fairness does not force such a step"
    ghosts = (f"{listing(stuttering)} {unforced}",) if stuttering else ()
    if not trace.loops:
        stays = "the run may stay in the last state forever"
        fair = (action.name for action in model.actions if action.fairness)
        held = [name for name in fair if semantics.limits_of(name, trace.states[-1])]
        if held and result.at_limit is None:  # these would go on, to no avail
            stays = f"apart from {listing(held)} beyond the limit, {stays}"
        disabled = never_enabled_notes(model, result)
        if idle and disabled:
            # An action that could end the wait, such as a new request, may be no part of the cause.
            possible = f"{listing(idle)} could still be taken, but {are}"
            caution = "add `fair` only to a step that the real system is sure to take"
            return (*disabled, f"{stays}; {possible}; {caution}", *ghosts)
        return (f"{stays}, since {listing(idle)} {are}" if idle else stays, *ghosts, *disabled)
    weak = weak_fairness_notes(model, result)
    if obligation is not None and (note := _unstable_note(obligation, result, trace)) is not None:
        return (note, *weak)
    if obligation is not None and (undone := _undone(obligation, result, trace)) is not None:
        return (f"the goal is reached again and again, and step {undone} undoes it", *weak)
    unfair = (f"{listing(idle)} could be taken on the loop, but {are}",) if idle else ()
    return (*never_enabled_notes(model, result), *weak, *unfair, *ghosts)


def _unstable_note(obligation: Obligation, result: PropertyResult, trace: Trace) -> str | None:
    """Say when each choice of an `exists` loses the goal; None if none has it on the loop."""
    if (unstable := obligation.unstable) is None:
        return None
    frame = Frame((), bound_names(obligation, result))
    losses = []
    for _ in choices(unstable.binders, Evaluators().of)(frame):
        if (step := _first_loss(Not(unstable.goal), dict(frame.names), trace)) is not None:
            chosen = (f"{b.name} = {show(b.type, frame.names[b.name])}" for b in unstable.binders)
            losses.append(f"{visible(', '.join(chosen))} in step {step}")
    if not losses:
        return None
    return (
        f"no choice keeps the goal: on each round it is lost for {first_of(losses, _MOST_LOSSES)}"
    )


def _undone(obligation: Obligation, result: PropertyResult, trace: Trace) -> int | None:
    """The first step of the loop that leaves the goal; None if the loop never reaches it."""
    return _first_loss(obligation.goal, bound_names(obligation, result), trace)


def _first_loss(goal: Term, names: dict[str, Value], trace: Trace) -> int | None:
    # The goal of a refinement is about the abstract states.
    seen = trace.mapped or trace.states
    loop = trace.loop or 0
    met = map(predicate([goal], names), seen[loop:])
    changes = enumerate(pairwise(met), loop + 1)
    return next((step for step, change in changes if change == (True, False)), None)


def _since(obligation: Obligation, result: PropertyResult) -> str:
    """Describe from which state on the goal of a `~>` is pending."""
    since = None if result.trace is None else pending_since(obligation, result)
    if result.trace is not None and obligation.premise and obligation.kind == "eventually always":
        is_triggered = predicate([obligation.premise], bound_names(obligation, result))
        states = enumerate(result.trace.mapped or result.trace.states)
        since = next((number for number, state in states if is_triggered(state)), None)
    if since is None:
        return ""
    return "true in the initial state" if since == 0 else f"true after step {since}"
