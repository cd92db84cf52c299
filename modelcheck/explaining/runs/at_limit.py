"""The notes under a counterexample that relies on a `limit`.

They replace all other notes: whatever else is disabled at the end of such a run follows from the
limit, and naming it would blame the wrong action.
"""

from __future__ import annotations

from functools import partial
from itertools import product

from modelcheck.core.model.model import Model
from modelcheck.core.results.outcome import AtLimit, PropertyResult
from modelcheck.core.results.runs.cells import call
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.attempts import GuardFalse, attempts
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.blame import blame_guard, blame_values
from modelcheck.support.diagnostics import listing
from modelcheck.support.stopping import if_time_allows, polling
from modelcheck.support.text import visible

_TRY_HIGHER = (
    "try a higher limit; if it is used up too, the design may retry forever; "
    "see `modelcheck explain at-limit`"
)
_GIVE_BUDGETS = (
    "finite faults may use up every limit; try fewer members, or give each of them a budget; "
    "see `modelcheck explain at-limit`"
)


def at_limit_notes(model: Model, result: PropertyResult) -> tuple[str, ...]:
    """Name the limits and the actions that they stop, and say what is known beyond this run."""
    at_limit = result.at_limit
    assert at_limit is not None
    limits = listing(at_limit.limits, "or")
    if at_limit.action is None:
        stopped = [f"the limit {limits} may stop a later step"]
    else:
        at_end = result.trace and if_time_allows(partial(_stopped, model, result.trace, at_limit))
        stopped = at_end or [f"later, `{at_limit.action}` is stopped only by the limit {limits}"]
    others = (
        "every counterexample relies on a limit"
        if at_limit.all_rely_on_limit
        else "there may also be a counterexample that relies on no limit"
    )
    *first, last = stopped
    doubt = f"{last}, so this may not be a bug in the design"
    notes = [*first, doubt, others]
    if at_limit.no_trap is not None:
        notes.append(f"it is not proved that the hang lasts with every limit: {at_limit.no_trap}")
    if (unproved := result.without_limits) is not None:
        notes.append(f"it is not proved that it holds without limits: {unproved.why}")
    if (attempt := result.within_limits) is not None and attempt.reason is not None:
        notes.append(f"it is not shown that every wait within the limits ends: {attempt.reason}")
    has_finite = any(action.is_finite for action in model.actions)
    return (*map(visible, notes), _GIVE_BUDGETS if has_finite else _TRY_HIGHER)


def unreached_notes(result: PropertyResult) -> tuple[str, ...]:
    """Return the notes on a `reachable` goal that a limit may have cut off; () for any other."""
    if result.at_limit is None:
        return ()
    limits = listing(result.at_limit.limits, "or")
    cut_off = f"the limit {limits} may have stopped the runs that reach it"
    return (cut_off, "try a higher limit")


def _stopped(model: Model, trace: Trace, at_limit: AtLimit) -> list[str]:
    """Describe one stopped step of each action and limit; none if the trace ends before any."""
    semantics = Semantics(model)
    actions = [action for action in model.actions if not action.fault]
    actions.sort(key=lambda action: action.name != at_limit.action)
    states = trace.states[-1 if trace.loop is None else trace.loop :]
    notes: dict[tuple[str, str], str] = {}
    for action, state in polling(product(actions, states)):
        stopping = semantics.limits_of(action.name, state).intersection(at_limit.limits)
        is_new = any((limit, action.name) not in notes for limit in stopping)
        for attempt in attempts(semantics, action, state) if is_new else ():
            answer = attempt.answer
            if isinstance(answer, GuardFalse) and (limit := answer.guard.limit):
                step = call(action.name, action.binders, attempt.arguments)
                values = blame_values(blame_guard(answer, state))
                note = f"`{step}` is stopped only by the limit `{limit}`{values}"
                notes.setdefault((limit, action.name), note)
    return list(notes.values())
