"""The notes on a deadlock: who waits for what, and why the protocol may not stop here."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import Bind, Guard
from modelcheck.core.model.terms import Binder, Values
from modelcheck.core.model.types import END, Union
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import conjuncts
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.attempts import (
    ChoiceAttempt,
    GuardFalse,
    NothingToChoose,
    attempts,
    furthest,
    furthest_by_process,
)
from modelcheck.engines.reference.blocked import predicate
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.blame import blame, blame_guard, blame_message
from modelcheck.explaining.diagnose.never_enabled import is_channel
from modelcheck.explaining.diagnose.pending_goals import PendingGoal, pending_goals
from modelcheck.explaining.diagnose.settled import settled_condition
from modelcheck.explaining.runs.disabled import branch_notes, described, waiting_processes
from modelcheck.explaining.runs.idle_limits import idle_limit_notes

_MOST_DISABLED = 6


def deadlock_notes(model: Model, trace: Trace) -> tuple[str, ...]:
    """Explain why no action can be taken after a trace, beginning with the processes that wait."""
    semantics = Semantics(model)
    state = trace.states[-1]
    pending = next(pending_goals(model, trace), None)
    waiting = waiting_processes(semantics, state)
    # Faults do not count: the environment need not help.
    actions = [
        action for action in model.actions if not action.fault and action.control_guard is None
    ]
    has_processes = any(action.control_guard is not None for action in model.actions)
    if has_processes:
        # A module serves the processes, and is idle because they are.
        actions = [action for action in actions if not action.is_of_module]
    return (
        *(waiting or (["every process has ended"] if has_processes else [])),
        *_disabled_actions(semantics, actions, state),
        *idle_limit_notes(model, state),
        *_skipped_branch(semantics, trace, pending),
        *_stop_condition(model, state, pending),
    )


def _disabled_actions(semantics: Semantics, actions: list[Action], state: State) -> Iterator[str]:
    """Yield why the actions that are closest to being enabled are not, and name the others."""
    found: list[tuple[tuple[int, ...], Action, ChoiceAttempt]] = []
    for action in actions:
        tried = list(attempts(semantics, action, state))
        waiting = [attempt for attempt in furthest_by_process(action, tried) if _has_begun(attempt)]
        shown = _distinct(action, waiting, state) or [furthest(tried)]
        # One action with many members must not take the place of all others.
        found += (
            ((number > 0, *_distance(semantics, action, attempt, state)), action, attempt)
            for number, attempt in enumerate(shown)
        )
    # That a channel is empty is no news: the trace shows where its messages went.
    found = [entry for entry in found if not _lacks_a_message(entry[2])] or found
    found.sort(key=lambda entry: entry[0])
    closest = sorted(found[:_MOST_DISABLED], key=lambda entry: entry[0][1:])
    for _, action, attempt in closest:
        yield described(action, attempt, state)
    explained = {action.name for _, action, _ in closest}
    others = dict.fromkeys(f"`{a.name}`" for _, a, _ in found if a.name not in explained)
    if others:
        yield f"also disabled: {', '.join(others)}; `modelcheck why-not` says why"


def _distance(
    semantics: Semantics, action: Action, attempt: ChoiceAttempt, state: State
) -> tuple[int, ...]:
    """Rank an attempt: last if it meets no condition, and otherwise by how many it lacks."""
    values = [False]
    if isinstance(attempt.answer, GuardFalse):
        values = list(_conditions(semantics, action, Frame(state, dict(attempt.answer.names))))
    has_message = any(
        _takes_a_message(binder) for binder in action.binders[: len(attempt.arguments)]
    )
    met = values.count(True) + has_message
    waits = has_message or _has_begun(attempt)
    return not (met or waits), action.is_of_module, values.count(False), not waits, -met


def _conditions(semantics: Semantics, action: Action, frame: Frame) -> Iterator[bool]:
    """Yield the value of each conjunct of the guards, also of those below a false one."""
    of = semantics.evaluators.of
    with suppress(Failed):  # the rest relies on a condition that is false
        for guard in action.guards:
            if isinstance(guard, Bind):
                frame.names[guard.name] = of(guard.value)(frame)
            elif isinstance(guard, Guard):
                yield from (bool(of(part)(frame)) for part in conjuncts(guard.condition))


def _distinct(action: Action, tried: list[ChoiceAttempt], state: State) -> list[ChoiceAttempt]:
    """Of the attempts that one guard stops with the same values, keep the first."""
    parameters = [binder.name for binder in action.binders]
    first: dict[object, ChoiceAttempt] = {}
    for attempt in tried:
        answer = attempt.answer
        reason = (
            blame_message(blame_guard(answer, state), parameters)
            if isinstance(answer, GuardFalse)
            else answer
        )
        first.setdefault(reason, attempt)
    return list(first.values())


def _lacks_a_message(attempt: ChoiceAttempt) -> bool:
    match attempt.answer:
        case NothingToChoose(binder, ruled_out=False):
            return _takes_a_message(binder)
    return False


def _takes_a_message(binder: Binder) -> bool:
    return isinstance(binder.domain, Values) and is_channel(binder.domain.term, private=True)


def _has_begun(attempt: ChoiceAttempt) -> bool:
    """Return true if the first guard holds. It usually tests whether it is this action's turn."""
    return attempt.passed > len(attempt.arguments)


def _skipped_branch(
    semantics: Semantics, trace: Trace, pending: PendingGoal | None
) -> Iterator[str]:
    """Yield a note on an `if` that has kept the run from a pending goal."""
    if pending is not None:
        yield from branch_notes(semantics, trace, pending.is_goal, pending.since)


def _is_unfinished(model: Model, state: State) -> bool:
    """Return true if a process that has an end has not reached it.

    A process without an end, such as a server, may well wait for ever for its next request.
    """
    for variable in model.variables:
        if isinstance(variable.type, Union) and variable.is_process:
            variants = enumerate(variable.type.variants)
            ends = {number for number, variant in variants if END in variant.next_actions}
            value: Any = state[variable.position]
            members = [value] if variable.owner.key is None else value
            if ends and any(point not in ends for point, *_ in members):
                return True
    return False


def _stop_condition(model: Model, state: State, pending: PendingGoal | None) -> Iterator[str]:
    """Yield the false part of `stops when`, and the advice to write that line unless it hangs."""
    # The protocol's own line cannot overrule that of a module.
    unmet = [line for line in model.stop_lines.of_modules if not predicate([line], {})(state)]
    stops = model.declared_stops or next(iter(unmet), None)
    if stops is not None:
        try:
            why = blame(stops, Frame(state, {}), private=model.shows_private)
        except Failed:  # the search reports that as a runtime error of its own
            return
        yield f"`stops when` does not hold: {blame_message(why)}"
    if pending is not None:
        if model.declared_stops is None:
            yield f"the goal of `{pending.name}` is still pending, so the protocol hangs here"
        return
    if unmet or _is_unfinished(model, state):
        return
    if (condition := settled_condition(model, state)) is not None:
        edit = "add this line" if model.stop_lines.own is None else "replace `stops when` with"
        yield (
            f"every liveness goal is met; if the protocol may stop here, {edit}:\n"
            f"  stops when {condition}"
        )
    elif stops is None:
        yield "if the protocol may stop here, add `stops when ...` or `expect holds, deadlock`"
