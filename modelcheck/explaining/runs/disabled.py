"""Says why an action is disabled in a state, such as its first false guard.

Of all choices of the action's arguments, the one that passes the most guards is reported.
"""

from __future__ import annotations

from collections.abc import Container, Iterator
from itertools import islice
from typing import assert_never

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.values import State, Value, key_positions, show
from modelcheck.core.model.variables import Variable
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.runs.cells import Slot, call, owner_name, step_name
from modelcheck.core.results.runs.excerpt import quoted
from modelcheck.core.results.trace import Process, Trace
from modelcheck.engines.reference.attempts import (
    BudgetSpent,
    Changes,
    ChoiceAttempt,
    Elsewhere,
    GuardFalse,
    NothingToChoose,
    attempts,
    furthest,
    furthest_by_process,
)
from modelcheck.engines.reference.blocked import Goal, is_stuck, missed_goal, missed_since
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.blame import blame_guard, blame_message
from modelcheck.explaining.diagnose.never_enabled import NeverEnabled
from modelcheck.explaining.diagnose.untaken_branches import UntakenBranches
from modelcheck.support.stopping import if_time_allows
from modelcheck.support.text import plural

OUTSIDE_CONSTRAINT = "the state violates the constraint, so the run ends here"
_MOST_WAITING = 8
_MOST_DISABLED = 3  # of each kind of step that would help


def why_disabled(semantics: Semantics, action: Action, state: State) -> str:
    """Explain in one line why an action is disabled in a state."""
    return described(action, furthest(list(attempts(semantics, action, state))), state)


def described(action: Action, attempt: ChoiceAttempt, state: State) -> str:
    """Name an attempt to take an action, and say what stops it.

    Example: `acquire(n1)`: `service.granted < MAX` is false (`service.granted` is 2)
    """
    if isinstance(attempt.answer, NothingToChoose):
        return f"`{action.name}`: {obstacle(attempt, state)}"
    shown = call(action.name, action.binders, attempt.arguments)
    return f"`{shown}`: {obstacle(attempt, state)}"


def waiting_processes(
    semantics: Semantics, state: State, moving: Container[Process] = ()
) -> list[str]:
    """Say for each `process` that has not ended what it waits for in a state.

    Example: shipper waits at `ship`, because `paid` is false

    moving  the processes to leave out, because they do not wait for ever
    """
    # Members that wait for the same thing share a line.
    names: dict[str, list[str]] = {}
    for variable, member, reason in _waits(semantics, state):
        if Process(variable.owner.name, member) not in moving:
            names.setdefault(reason, []).append(owner_name(variable, member))
    lines = [
        f"{', '.join(who)} {'waits' if len(who) == 1 else 'wait'} {reason}"
        for reason, who in names.items()
    ]
    if left := len(lines[_MOST_WAITING:]):
        return [*lines[:_MOST_WAITING], f"and {plural(left, 'more waiting step')}"]
    return lines


def _waits(semantics: Semantics, state: State) -> Iterator[tuple[Variable, Value | None, str]]:
    """Yield a process, its member, and the end of a sentence, for each step at which it stands.

    A fault is named only if the process has no action to wait for.
    """
    at_action: set[tuple[Variable, Value | None]] = set()
    for action in sorted(semantics.model.actions, key=lambda action: action.fault):
        if action.control_guard is None:
            continue
        is_here = action.control_guard.condition
        (variable,) = variables_read(is_here)
        key = variable.owner.key
        member: Value | None
        if action.fault:
            for member in [None] if key is None else key_positions(key):
                if (variable, member) in at_action:
                    continue
                names: dict[str, Value] = {} if member is None else {action.binders[0].name: member}
                if semantics.evaluate(is_here, state, names):
                    yield variable, member, f"at `{action.name}`, a fault that need not happen"
            continue
        for attempt in furthest_by_process(action, list(attempts(semantics, action, state))):
            if not isinstance(attempt.answer, Elsewhere):
                member = None if key is None or not attempt.arguments else attempt.arguments[0]
                at_action.add((variable, member))
                yield variable, member, f"at `{action.name}`, because {obstacle(attempt, state)}"


def never_enabled_notes(model: Model, result: PropertyResult) -> tuple[str, ...]:
    """Return notes on the steps that would help, but stay disabled at the end of a trace.

    The end is the trace's loop, or else its last state. The notes are about waiting processes,
    steps and branches that would reach the goal, and messages that nobody receives.
    """
    return if_time_allows(lambda: _never_enabled_notes(model, result)) or ()


def _never_enabled_notes(model: Model, result: PropertyResult) -> tuple[str, ...]:
    trace = result.trace
    assert trace is not None
    semantics = Semantics(model)
    is_goal = missed_goal(model, result)
    notes = tuple(_disabled_notes(semantics, trace, is_goal))
    if is_goal is None:
        return notes
    since = missed_since(model, result)
    blocked_after = result.steps if result.is_blocked and not notes else None
    return (*notes, *branch_notes(semantics, trace, is_goal, since, blocked_after))


def branch_notes(
    semantics: Semantics, trace: Trace, is_goal: Goal, since: int, blocked_after: int | None = None
) -> Iterator[str]:
    """Yield a note on an `if` that has skipped the way to a goal which is pending `since` a state.

    Example: `finish` would reach the goal in step 2, but `row.owned` is false (since step 1)

    blocked_after  the step after which the goal is out of reach, if no other reason for that is
                   known. Then weaker reasons count too: an untaken `else`, and a branch that only
                   keeps the goal within reach
    """
    branches = UntakenBranches(semantics, trace, is_goal, since)
    verb = "would reach"
    branch = branches.reaching(or_else=blocked_after is not None)
    if branch is None and blocked_after is not None:
        verb = "would lead to"
        branch = branches.keeping_goal_in_reach(blocked_after)
    if branch is not None:
        in_step = "" if branch.number is None else f" in step {branch.number}"
        changed = f" (since step {branch.since})" if branch.since else ""
        step = step_name(branch.step)
        yield f"`{step}` {verb} the goal{in_step}, but {branch.condition}{changed}"


def _disabled_notes(semantics: Semantics, trace: Trace, is_goal: Goal | None) -> Iterator[str]:
    never = NeverEnabled(semantics, trace)
    yield from waiting_processes(semantics, trace.states[-1], never.moving)
    reaching = [] if is_goal is None else never.reaching(is_goal)
    named, reasons = set[str](), set[str]()
    for steps, what in ((reaching, "would reach the goal"), (never.receiving(), "has a message")):
        # What a process waits for has been said.
        others = (step for step in steps if step.action.control_guard is None)
        for action, attempt, number in islice(others, _MOST_DISABLED):
            name = call(action.name, action.binders, attempt.arguments)
            why = obstacle(attempt, trace.states[number])
            is_at_limit = isinstance(attempt.answer, GuardFalse) and attempt.answer.guard.limit
            if is_at_limit and action.fairness is None:
                why = "it is at its limit, and without the limit it is still not `fair`"
            if name not in named and why not in reasons:
                named.add(name)
                reasons.add(why)
                at = f"after step {number}, " if trace.loops and number else ""
                yield f"`{name}` {what}, but stays disabled: {at}{why}"
    for step, reason in islice(never.ignoring(), _MOST_DISABLED):
        if step.action.name not in named:
            named.add(step.action.name)
            yield f"`{step_name(step)}` has a message, but changes nothing: {reason}"


def blocked_notes(model: Model, result: PropertyResult) -> tuple[str, ...]:
    """Return the `never_enabled_notes` of a blocked goal, if its trace shows how the run ends."""
    trace = result.trace
    if trace is None or not (trace.loops or is_stuck(Semantics(model), trace.states[-1])):
        return ()
    return never_enabled_notes(model, result)


def obstacle(attempt: ChoiceAttempt, state: State) -> str:
    """Describe in a phrase why an attempt to take an action failed, or that it succeeded."""
    answer = attempt.answer
    match answer:
        case BudgetSpent(0):
            return "its fault budget is 0"
        case BudgetSpent(most):
            return f"its fault budget of {most} is used up"
        case Elsewhere(_, variable, member):
            return _process_position(variable, member, state)
        case NothingToChoose(binder, ruled_out, given):
            if given is not None and binder.domain.span is not None:
                value = f"`{show(binder.type, given)}`"
                if ruled_out:
                    return f"{value} does not satisfy the `where` of `{binder.name}`"
                return f"{value} is not in {quoted(binder.domain.span)}"
            if ruled_out:
                return f"no `{binder.name}` satisfies its `where`"
            nothing = f"there is no `{binder.name}` to choose"
            domain = binder.domain.span
            return nothing if domain is None else f"{nothing}, because {quoted(domain)} is empty"
        case GuardFalse():
            return blame_message(blame_guard(answer, state))
        case Failure(reason=reason):
            return f"it raises a runtime error: {reason}" if attempt.enabled else reason
        case Changes.NOTHING:
            return "it changes nothing"
        case Changes.ONLY_GHOSTS:
            return "it changes only ghost variables"
        case Changes.THE_STATE:
            return "it can be taken"
        case _:
            assert_never(answer)


def _process_position(variable: Variable, member: Value | None, state: State) -> str:
    """Say where a process is: "h1 is at charge (k=k1)"."""
    owner = variable.owner
    slot = Slot(variable)
    if owner.key is not None and member is not None:
        slot = Slot(variable, key_positions(owner.key)[member])
    return f"{owner_name(variable, member)} is {show(variable.type, slot.value(state))}"
